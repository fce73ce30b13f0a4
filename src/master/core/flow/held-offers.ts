/**
 * Offers that frameworks hold. They do not expire by default, so one is rescinded if it is old, and work that waits has
 * the better claim to it (src/allocator/offers/reclaim.ts). `--offer-timeout` replaces this rule.
 */
import type { Reviver } from '../../../allocator/offers/reclaim.js';
import type { OpenOffers } from '../../../allocator/scheduler/pass/open-offers.js';
import { PROMPT_RESPONSES } from '../../../protocol/messages/scheduler.js';
import type { Framework, MasterState, Offer } from '../state.js';
import { LATELY_MS, RESPONSE_MS } from './window.js';

/** No offer is rescinded for waiting work before it is this old. */
export const HOLD_MS = 10_000;

/** Whether a framework holds offers, has lately done so, or has yet to show that it does not. */
export function holdsOffers({ capabilities, conduct, offers }: Framework, nowMs: number): boolean {
  if (capabilities.has(PROMPT_RESPONSES)) return false;

  const [oldest] = offers;
  return nowMs - conduct.heldMs < LATELY_MS || nowMs - (oldest?.madeMs ?? nowMs) > RESPONSE_MS;
}

export function* openOffers({ frameworks }: MasterState): Generator<OpenOffers> {
  for (const { id: frameworkId, offers, conduct } of frameworks.values()) {
    if (offers.size === 0) continue;
    for (const [role, amounts] of conduct.offered) yield { frameworkId, role, amounts };
  }
}

function oldOffers({ offers, nowMs }: MasterState): Offer[] {
  const old: Offer[] = [];
  for (const offer of offers.values()) {
    if (nowMs - offer.madeMs < HOLD_MS) break;
    if (!offer.isForDemand) old.push(offer);
  }
  return old;
}

/** The clients that have revived, and have been offered all that is free. */
function* revivers({ flow, frameworks, nowMs }: MasterState): Generator<Reviver> {
  for (const { frameworkId, client, window, claim } of flow.recipients.values()) {
    if (claim === null || window.isFull) continue;

    const [oldest] = frameworks.get(frameworkId)!.offers;
    yield { client, agents: claim.agents, isHolder: nowMs - (oldest?.madeMs ?? nowMs) >= RESPONSE_MS };
  }
}

/** At a tick: rescinds the old offers that go to waiting work. */
export function reclaimOffers(state: MasterState, rescind: (offer: Offer) => void): void {
  const { settings, flow, frameworks, allocator, nowMs } = state;
  const isOn = settings.adaptiveOffers && settings.offerTimeoutMs === undefined && !allocator.isPaused;
  const old = isOn ? oldOffers(state) : [];
  if (old.length === 0) {
    flow.waiting = new Set();
    return;
  }

  const { transfers, waiting } = allocator.steering.reclaim(old, revivers(state), flow.waiting, openOffers(state));
  flow.waiting = waiting;

  for (const { client, offers } of transfers) {
    for (const offer of offers) rescind(offer);

    // Another holder with a small share would win the agent, and keep it for as long again.
    const given = [...new Set(offers.map(({ agentId }) => agentId))];
    for (const other of flow.recipients.values()) {
      if (other.client === client || !holdsOffers(frameworks.get(other.frameworkId)!, nowMs)) continue;
      for (const agentId of given) allocator.steering.keepFrom(other.client, agentId, nowMs + HOLD_MS);
    }

    // The need of a reviver is unknown, so it gets twice as many agents each time, until it declines one.
    const reviver = flow.recipients.get(client);
    if (reviver !== undefined) reviver.claim = { agents: 2 * given.length, given };
  }
}
