/** The parts of the laws that hold at each moment of a play. */
import { ANSWER_MS, HOLD_MS, INTERVAL_MS, LATELY_MS, REOFFER_MS, RESCIND_CHECK_MS } from './bounds.js';
import type { Agent, Client, Ledger, Offer, Watcher } from './ledger.js';
import { behaviorOf } from './play.js';

/** `check` begins with the number of the law. */
export type Report = (check: string, client: Client, text: string) => void;

export function isHolder({ longestHoldMs }: Client): boolean {
  return longestHoldMs > ANSWER_MS;
}

function activeMs({ launches, revives }: Client): number {
  return Math.max(launches.at(-1) ?? -Infinity, revives.at(-1) ?? -Infinity);
}

function othersOf({ clients }: Ledger, client: Client): Client[] {
  return clients.filter((other) => other !== client);
}

/** The free agents that nothing keeps from a client: no filter, quota or waiting demand, and not law 4. */
function agentsFor(ledger: Ledger, client: Client): Agent[] {
  const { nowMs, agents } = ledger;
  const others = othersOf(ledger, client);
  if (ledger.isBoundByQuota(client) || others.some((other) => other.statesDemand && ledger.asks(other))) return [];
  if (client.rescinds.length > 0) return [];

  const hasAnswered = client.accepts.length > 0 || client.refusals.size > 0;
  const hasOld = [...client.offers].some(({ madeMs }) => nowMs - madeMs >= INTERVAL_MS);
  const mayHold = client.longestHoldMs >= INTERVAL_MS || hasOld || (!hasAnswered && client.revives.length === 0);

  // Under Mesos, a neighbour without filters would be offered its share of these agents.
  const hasNoFilter = (other: Client) => !other.isSuppressed && behaviorOf(other.member).refuseSeconds === 0;
  if (mayHold && agents.size > ledger.play.offerBudget && others.some(hasNoFilter)) return [];

  // A declined agent goes to the others before it comes back.
  const turnMs = others.some(({ isSuppressed }) => !isSuppressed) ? LATELY_MS.most : 0;
  const free = [...agents.values()].filter((agent) => {
    if (mayHold && nowMs - (agent.rescindedMs ?? -Infinity) <= HOLD_MS) return false;
    if (agent.returnedMs === nowMs || ledger.freeCpus(agent) < 1 || !ledger.mayHave(client, agent)) return false;
    return (client.refusals.get(agent)?.atMs ?? -Infinity) + Math.max(turnMs, INTERVAL_MS) < nowMs;
  });

  const isTenthKept = mayHold && others.some((other) => nowMs - activeMs(other) < LATELY_MS.most);
  return isTenthKept && free.length <= Math.floor(agents.size / 10) ? [] : free;
}

/** Law 2, and the order of law 3. Events that only hand on what has just come back are those of law 4. */
function wholeEvents(ledger: Ledger, report: Report): Watcher {
  const { firstOffers, reservedFor } = ledger.play;
  const check = (event: Offer[]): void => {
    const { client } = event[0];
    const isSmall = event.length < firstOffers;
    if (client.statesDemand || (!isSmall && reservedFor !== client.member.role)) return;
    if (event.every(({ agent }) => ledger.nowMs - agent.returnedMs <= REOFFER_MS)) return;

    const left = agentsFor(ledger, client);
    if (isSmall && left.length > 0) {
      report('2-small-event', client, `gets ${event.length} agents, although ${left[0].name} is there, too`);
    }
    if (left.some((agent) => agent.reservedFor !== undefined)) {
      report('3-reserved-first', client, 'gets other agents before its reserved one');
    }
  };
  return { after: ({ events }) => events.forEach(check) };
}

/** Law 4: when, for whom and how many held offers are rescinded. */
function rescinds(ledger: Ledger, report: Report): Watcher {
  const { roles, firstOffers } = ledger.play;
  /** Rescinded offers whose agents have not reached a client that waits. */
  const open = new Map<Agent, { holder: Client; atMs: number }>();
  let needed = 0;

  return {
    beforeRescind({ client, agent, madeMs }) {
      if (client.statesDemand) return;

      const { nowMs } = ledger;
      agent.rescindedMs = nowMs;
      if (nowMs - madeMs < HOLD_MS) report('4-early-rescind', client, `loses ${agent.name} after ${nowMs - madeMs} ms`);

      const waiting = othersOf(ledger, client).filter((other) => ledger.asks(other));
      const isEntitled = (other: Client) =>
        other.used.cpus < (roles[other.member.role]?.guarantee ?? 0) ||
        ledger.share(other, client) <= ledger.share(client, other);
      if (waiting.length === 0) report('4-needless-rescind', client, `loses ${agent.name}, but none waits`);
      else if (!open.has(agent) && !waiting.some(isEntitled)) {
        report('4-unfair-rescind', client, `loses ${agent.name} to a higher share`);
      }

      // A REVIVE does not say how much is needed, and earns a whole event.
      needed = waiting.reduce(
        (sum, other) => sum + Math.max(other.statesDemand ? 0 : firstOffers, ledger.waitingTasks(other)),
        0,
      );
      open.set(agent, { holder: client, atMs: nowMs });
    },

    after({ events, rescinded }) {
      const held = rescinded.filter(({ client }) => !client.statesDemand);
      const { size } = new Set(held.map(({ agent }) => agent));
      if (size > needed) report('4-many-rescinds', held[0].client, `loses ${size} agents; ${needed} are needed`);
      if (open.size === 0) return;

      for (const { agent, client } of events.flat()) {
        if (ledger.asks(client) && open.get(agent)?.holder !== client) open.delete(agent);
      }

      // A rescind also frees quota or kept agents, so the one who waits may get as many other agents instead.
      const served = events.flat().filter(({ client, cpus }) => cpus > 0 && ledger.asks(client));
      if (served.length >= size) for (const { agent } of held) open.delete(agent);
    },

    sample() {
      for (const [agent, { holder, atMs }] of open) {
        if (!othersOf(ledger, holder).some((other) => ledger.asks(other))) open.delete(agent);
        else if (ledger.nowMs - atMs > passingMs(ledger)) {
          report('4-vain-rescind', holder, `has lost ${agent.name} at ${atMs}, and none that waits has got it`);
        }
      }
    },
  };
}

/** A declined agent reaches a client after one answer of each other one, and the next allocation. */
function passingMs({ clients }: Ledger): number {
  return clients.reduce((sum, client) => sum + (isHolder(client) ? 0 : client.longestHoldMs), 2 * INTERVAL_MS);
}

/** Law 4: a client that has asked, and whose role has nothing, gets an agent on which its task fits. */
function starvation(ledger: Ledger, report: Report): Watcher {
  const { clients, agents, play } = ledger;
  const waits = new Map<Client, Map<Agent, { sinceMs: number; wasHeld: boolean }>>();

  const isStarving = (client: Client): boolean =>
    ledger.asks(client) &&
    ledger.waitingTasks(client) > 0 &&
    // The master cannot know that a framework which declines usable offers still waits.
    (client.statesDemand || client.refusals.size === 0) &&
    clients.every(({ member, used }) => member.role !== client.member.role || used.cpus === 0) &&
    client.offers.size === 0 &&
    !ledger.isBoundByQuota(client);

  const isDue = (client: Client, agent: Agent): boolean => {
    const { cpus } = client.member;
    const task = { cpus, mem: cpus * play.taskMem };
    const yields = ({ client: holder }: Offer) =>
      !isHolder(holder) || ledger.share(client, holder, task) < ledger.share(holder, client);
    return play.agentCpus - agent.used.cpus >= cpus && ledger.mayHave(client, agent) && [...agent.offers].every(yields);
  };

  const follow = (client: Client): void => {
    const { nowMs } = ledger;
    const before = waits.get(client);
    const due = [...agents.values()].filter((agent) => isDue(client, agent));
    waits.set(client, new Map(due.map((agent) => [agent, before?.get(agent) ?? { sinceMs: nowMs, wasHeld: false }])));

    const declinedMs = passingMs(ledger);
    const heldMs = declinedMs + clients.filter(isHolder).length * (HOLD_MS + RESCIND_CHECK_MS);
    // The scheduler may keep a part of an agent free for a larger task of another client.
    const mayBeKept = othersOf(ledger, client).some((other) => other.statesDemand && ledger.asks(other));
    for (const [agent, wait] of waits.get(client)) {
      wait.wasHeld ||= [...agent.offers].some((offer) => isHolder(offer.client) || nowMs - offer.madeMs > ANSWER_MS);
      if (mayBeKept && agent.used.cpus > 0) wait.sinceMs = nowMs;
      if (nowMs - wait.sinceMs <= (wait.wasHeld ? heldMs : declinedMs + ANSWER_MS)) continue;

      report(
        wait.wasHeld ? '4-starved-by-holding' : '4-starved-by-declining',
        client,
        `waits for ${agent.name} since ${wait.sinceMs}`,
      );
    }
  };

  return {
    after({ events }) {
      for (const [{ client }] of events) waits.delete(client);
    },
    sample() {
      for (const client of clients) {
        if (isStarving(client)) follow(client);
        else waits.delete(client);
      }
    },
  };
}

/** Law 4: a client that holds offers beyond its share does not get the last free agent while another one is active. */
function keptTenth(ledger: Ledger, report: Report): Watcher {
  const { play, agents } = ledger;
  const check = (event: Offer[]): void => {
    const { client } = event[0];
    const [oldest] = client.offers;
    if (agents.size < 10 || oldest === undefined || ledger.nowMs - oldest.madeMs <= ANSWER_MS) return;
    if (
      play.roles[client.member.role]?.guarantee > 0 ||
      event.every(({ cpus, agent }) => cpus < play.agentCpus || agent.reservedFor)
    )
      return;

    const active = othersOf(ledger, client).find((other) => ledger.nowMs - activeMs(other) < LATELY_MS.least);
    if (active === undefined) return;

    const [own, other] = [client, active].map(({ member }) => play.roles[member.role]?.weight ?? 1);
    const heldCpus = event.reduce((sum, { cpus }) => sum - cpus, client.offered.cpus);
    if (heldCpus <= (agents.size * play.agentCpus * own) / (own + other)) return;

    const isHeld = (agent: Agent) =>
      ledger.freeCpus(agent) < 1 && [...agent.offers].some((one) => isHolder(one.client));
    if ([...agents.values()].every(isHeld)) {
      report('4-nothing-kept', client, `gets the last agent, although ${active.member.name} is active`);
    }
  };
  return { after: ({ events }) => events.forEach(check) };
}

export const WATCHERS = [wholeEvents, rescinds, starvation, keptTenth];
