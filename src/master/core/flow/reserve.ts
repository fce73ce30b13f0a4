/**
 * The reserve: while others have lately launched or revived, a tenth of the agents is kept from frameworks that hold
 * offers beyond their share. So work that arrives finds an agent without a rescind.
 */
import type { MasterState } from '../state.js';
import { hasUsableOffer, holdsOffers, isStocked, openOffers } from './held-offers.js';
import { isWithinBudget } from './timing.js';
import type { Turn, Turns } from './turns.js';

const RESERVE = 1 / 10;

/** A client without a usable offer may have this part of the free agents, so many such clients still leave some. */
const FIRST_PART = 1 / 8;

function reserveOf({ agents }: MasterState): number {
  return Math.floor(agents.size * RESERVE);
}

/** Sets the `cap` of the clients that hold offers. */
export function capHolders(state: MasterState, turns: Turns): void {
  keepReserve(state, turns);
  if (!isWithinBudget(state)) keepPacedShares(state, turns);
}

/** Under Mesos, a client without filters is offered its share in each batch. Pacing must not leave that to holders. */
function keepPacedShares(state: MasterState, { all }: Turns): void {
  const stocked = all.filter(({ recipient }) => isStocked(state, recipient));
  if (stocked.length === 0) return;

  const paced = all.filter(({ recipient: { conduct, offerWindow } }) => {
    return conduct.refuseMs === 0 && conduct.heldMs === -Infinity && offerWindow.size === Infinity;
  });
  if (paced.length === 0) return;

  const clients = stocked.map(({ recipient }) => recipient.client);
  const others = paced.map(({ recipient }) => recipient.frameworkId);
  const lacks = state.allocator.steering.lackingShares(clients, others, openOffers(state));
  const together = lacks.reduce((sum, lack) => sum + lack, 0);

  stocked.forEach((turn, at) => {
    const agents = Math.floor(Math.min(lacks[at]!, together) * state.agents.size);
    turn.cap = Math.min(turn.cap, Math.max(0, agents));
    turn.getsSpare = false;
  });
}

function keepReserve(state: MasterState, turns: Turns): void {
  const { flow, frameworks, allocator } = state;
  const { steering } = allocator;
  const reserve = reserveOf(state);
  if (reserve === 0) return;

  const holders = turns.all.filter(({ recipient: { frameworkId } }) => {
    const hasOthers = flow.askers.size > Number(flow.askers.has(frameworkId));
    return hasOthers && holdsOffers(frameworks.get(frameworkId)!, state.nowMs);
  });
  if (holders.length === 0) return;

  const free = steering.freeAgents().size;
  const part = Math.floor(Math.max(0, free - reserve) / holders.length);
  const isPlenty = holders.every(({ allowed }) => Math.max(allowed, flow.first) <= part);
  if (isPlenty) for (const turn of holders) turn.cap = part;
  else capAtShares(state, holders, free);
}

/**
 * The holders get what they lack of their shares, those that lack most first. If they lack nothing together, because
 * some have too much, half of the reserve stays free.
 */
function capAtShares(state: MasterState, holders: readonly Turn[], free: number): void {
  const { flow, agents, allocator } = state;
  const clients = holders.map(({ recipient }) => recipient.client);
  const lacks = allocator.steering.lackingShares(clients, flow.askers, openOffers(state));
  const inOrder = holders.map((turn, at) => ({ turn, lack: lacks[at]! * agents.size })).sort((a, b) => b.lack - a.lack);

  const lacking = Math.ceil(inOrder.reduce((sum, { lack }) => sum + lack, 0));
  let together = Math.max(lacking, free - Math.ceil(reserveOf(state) / 2));
  let left = free;
  for (const { turn, lack } of inOrder) {
    const { recipient } = turn;
    const first = hasUsableOffer(recipient) ? 0 : Math.min(flow.first, Math.max(1, Math.ceil(left * FIRST_PART)));
    const rescinded = recipient.claim?.givenMs === state.nowMs ? recipient.claim.given.length : 0;

    turn.cap = Math.max(first, rescinded, Math.min(together, Math.ceil(lack)));
    together -= turn.cap;
    left -= turn.cap;
  }
}

/** Offers the free agents beyond the reserve to the holders that have reached their cap. */
export function offerSpare(state: MasterState, turns: Turns): void {
  if (!turns.all.some(({ offered, cap, allowed, getsSpare }) => getsSpare && offered >= cap && offered < allowed))
    return;

  const free = state.allocator.steering.freeAgents();
  const spare = free.size - reserveOf(state);
  if (spare > 0) turns.visit(free, ({ allowed, getsSpare }) => (getsSpare ? allowed : 0), spare);
}
