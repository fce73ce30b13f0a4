/**
 * Offers that frameworks hold. They do not expire by default, so one is rescinded if it is old, and work that waits has
 * the better claim to it (src/allocator/offers/reclaim.ts). `--offer-timeout` replaces this rule.
 */
import type { Reviver } from '../../../allocator/offers/reclaim.js';
import type { OpenOffers } from '../../../allocator/scheduler/pass/open-offers.js';
import { PROMPT_RESPONSES } from '../../../protocol/messages/scheduler.js';
import type { Framework, MasterState, Offer } from '../state.js';
import type { Recipient } from './records.js';
import { LATELY_MS, RESPONSE_MS } from './window.js';

/** No offer is rescinded for waiting work before it is this old. */
export const HOLD_MS = 10_000;

/** Whether a framework holds offers, or has yet to show that it does not (any more). */
export function holdsOffers({ capabilities, conduct, offers }: Framework, nowMs: number): boolean {
  if (capabilities.has(PROMPT_RESPONSES)) return false;

  const [oldest] = offers;
  return conduct.heldMs > -Infinity || nowMs - (oldest?.madeMs ?? nowMs) >= RESPONSE_MS;
}

export function hasUsableOffer({ conduct, client }: Recipient): boolean {
  return (conduct.offered.get(client.role.name)?.get('cpus') ?? 0) > 0;
}

/** Whether its REVIVE still counts. That of a client with offers to use does so only for a while. */
function hasClaim(recipient: Recipient, nowMs: number): boolean {
  return (
    recipient.claim !== null && (!hasUsableOffer(recipient) || nowMs - recipient.offerWindow.revivedMs < LATELY_MS)
  );
}

/** Whether a client keeps offers that it could use, and has asked for no more. */
export function isStocked({ frameworks, nowMs }: MasterState, recipient: Recipient): boolean {
  if (!hasUsableOffer(recipient) || hasClaim(recipient, nowMs)) return false;

  const [oldest] = frameworks.get(recipient.frameworkId)!.offers;
  return recipient.conduct.heldMs === Infinity || nowMs - oldest!.madeMs >= 2 * RESPONSE_MS;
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

/** The clients that have revived, and whose windows would let more offers through. */
function* revivers({ flow, frameworks, nowMs }: MasterState): Generator<Reviver> {
  for (const recipient of flow.recipients.values()) {
    const { frameworkId, client, offerWindow, claim, pacedBy } = recipient;
    if (!hasClaim(recipient, nowMs) || offerWindow.isFull) continue;

    const isHolder = hasUsableOffer(recipient) && holdsOffers(frameworks.get(frameworkId)!, nowMs);
    yield { client, agents: claim!.agents, isHolder, getsFreeAgents: pacedBy === null };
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

    // Idle clients have the smallest shares, and would win the agents. A holder would keep them for as long again.
    const given = [...new Set(offers.map(({ agentId }) => agentId))];
    for (const other of flow.recipients.values()) {
      if (other.client === client) continue;

      const keptMs = holdsOffers(frameworks.get(other.frameworkId)!, nowMs) ? HOLD_MS : 1;
      for (const agentId of given) allocator.steering.keepFrom(other.client, agentId, nowMs + keptMs);
    }

    for (const agentId of given) flow.freed.add(agentId);

    const reviver = flow.recipients.get(client);
    if (reviver === undefined) {
      flow.reclaimedMs = nowMs;
      continue;
    }

    // The need of a reviver is unknown, so it gets twice as many agents each time, up to an event.
    reviver.claim = { agents: Math.min(2 * given.length, flow.first), given, givenMs: nowMs };
    reviver.offerWindow.credit = Math.max(reviver.offerWindow.credit, flow.first);
    if (reviver.sweep !== null) reviver.sweep.pause = null;
  }
}
