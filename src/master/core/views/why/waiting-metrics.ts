/**
 * Counts the frameworks that wait for offers, by role and reason, for metrics. The reason is the most frequent obstacle
 * that /why finds on a sample of the agents. Computed on request.
 */
import type { Framework, MasterState } from '../../state.js';
import { ObstacleCount, type ObstacleReason } from './obstacles.js';
import { openOffersOf } from '../../offers/offer-table.js';

/** A framework counts as waiting if it has had no offer for this time. */
const WAITING_MS = 5_000;

type Reason = ObstacleReason | 'paused' | 'no-agents' | 'not-examined';

interface Waiting {
  readonly framework: Framework;
  readonly frameworkId: string;
  readonly role: string;
  readonly sinceMs: number;
}

/** Yields metrics about waiting frameworks. Yields empty objects while working, so that the caller can pause. */
export function* waitingMetrics(state: MasterState, nowMs: number): Generator<Record<string, number>> {
  const counts = new Map<string, number>();
  const add = ({ role }: Waiting, reason: Reason): void => {
    const name = `master/waiting_frameworks/role_${role}/reason_${reason}`;
    counts.set(name, (counts.get(name) ?? 0) + 1);
  };
  const standstill = state.allocator.isPaused ? 'paused' : state.agents.size === 0 ? 'no-agents' : null;
  const open = new Set<Waiting>();
  for (const one of waitingFrameworks(state, nowMs)) {
    const hasOffer = openOffersOf(one.framework).some(({ role }) => role === one.role);
    const reason = hasOffer ? 'unanswered' : standstill;
    if (reason === null) open.add(one);
    else add(one, reason);
  }
  for (const sample of state.allocator.sampleWaiting([...open], nowMs)) {
    yield {};
    if (sample === null) continue;
    const { clients, verdicts } = sample;
    const count = new ObstacleCount(state, clients[0]!.framework, state.counters.total.nonRevocable, false);
    count.add(verdicts);
    const [main] = count.obstacles();
    if (main === undefined) continue;
    for (const one of clients) {
      open.delete(one);
      // A framework is not waiting if all its resource requests are satisfied.
      if (main.reason !== 'met') add(one, main.reason);
    }
  }
  for (const one of open) add(one, 'not-examined');
  yield Object.fromEntries(counts);
}

/**
 * Lists active frameworks that have had no recent offer, longest wait first. A framework gets one entry for each role
 * in which it has not suppressed offers, unless its stated demand there is met.
 */
function waitingFrameworks({ allocator, frameworks }: MasterState, nowMs: number): Waiting[] {
  const waiting: Waiting[] = [];
  for (const framework of frameworks.values()) {
    const { id: frameworkId, active, lastOfferMs, reregisteredMs, roles, suppressedRoles } = framework;
    const sinceMs = lastOfferMs ?? reregisteredMs;
    if (!active || nowMs - sinceMs < WAITING_MS) continue;
    for (const role of roles) {
      if (suppressedRoles.has(role) || allocator.queue.wantedTasks({ frameworkId, role }) === 0) continue;
      waiting.push({ framework, frameworkId, role, sinceMs });
    }
  }
  return waiting.sort((a, b) => a.sinceMs - b.sinceMs);
}
