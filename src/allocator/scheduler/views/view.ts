/**
 * Reports when waiting requests are planned to start. If a request has a claim (resources kept free for it), the claim
 * gives the start time. Otherwise the time is estimated.
 */
import type { AgentRecord } from '../../agents/agent-record.js';
import { requestsOf } from '../../demand/demand.js';
import type { Client, RequestRecord } from '../../model.js';
import { isOfferable } from '../../program/send.js';
import type { AllocatorState } from '../../state.js';
import { claimOf } from '../claims/claims.js';
import type { Entry, Estimate } from '../model.js';
import { isBefore } from '../order.js';
import { withMargin } from '../pass/offers.js';
import { estimatesOf, isOutOfReach } from './estimates.js';

export interface PlannedStartView {
  /** The time by which the request's first tasks are expected to have started, on the allocator's clock. */
  readonly startMs: number;
  /** True if later requests cannot delay the start; false if it is an estimate. */
  readonly isPromised: boolean;
}

/** Whether any waiting request has a duration. */
export function isPlanning({ scheduler }: AllocatorState): boolean {
  for (const { durationMs } of scheduler.cache?.classes.values() ?? []) if (durationMs < Infinity) return true;
  return false;
}

/** The cache entry of a waiting request. Null if the request no longer waits, or is not in the cache yet. */
export function entryOf({ scheduler }: AllocatorState, record: RequestRecord | undefined): Entry | null {
  const entry =
    record?.identity && record.wanted > 0 ? scheduler.cache?.entries.get(record.identity.serial) : undefined;
  return entry === undefined || entry.taskClass === null ? null : entry;
}

/**
 * Whether request `a` is shown as starting before request `b` of the same user and tier. Normally queue order decides.
 * But if both are in the same claim group, and one of them holds the group's claim, that one comes first.
 */
export function startsBefore(a: Entry, b: Entry): boolean {
  const { claimGroup } = a.taskClass!;
  const first = claimGroup === b.taskClass!.claimGroup ? claimGroup.claim?.owner : undefined;
  return b !== first && (a === first || isBefore(a, b));
}

/** Whether all these agents are still active. One may have been lost or deactivated since the last pass. */
function isUsable(state: AllocatorState, { hosts }: Pick<Estimate, 'hosts'>): boolean {
  return hosts.every(({ agent }) => state.agents.get(agent.id) === agent && isOfferable(state, agent));
}

/** The start time and agents of a request's claim; null if it has no claim, or the time is unknown. */
export function claimedStartOf(state: AllocatorState, entry: Entry): (Estimate & PlannedStartView) | null {
  const claim = claimOf(entry);
  if (claim === null || claim.fromMs === Infinity) return null;

  const startMs = withMargin(claim);
  const start = {
    startMs,
    // If the promised time has already passed, a task on the claimed agents has not ended on time. The promise was
    // missed, so report the time only as an estimate.
    isPromised: claim.isPromised && startMs >= state.clockMs,
    tasks: entry.shape.gangSize,
    hosts: claim.parts.map(({ host }) => host).sort((a, b) => a.rank - b.rank),
    isAfterOthers: false,
  };
  return isUsable(state, start) ? start : null;
}

export function startOf(state: AllocatorState, entry: Entry): (Estimate & PlannedStartView) | null {
  if ((claimOf(entry)?.parts.length ?? 0) > 0) return claimedStartOf(state, entry);
  if (isOutOfReach(state.scheduler.cache!, entry)) return null;

  const estimate = estimatesOf(state, state.scheduler.cache!).get(entry.serial);
  if (estimate === undefined || !isUsable(state, estimate)) return null;

  return { ...estimate, startMs: withMargin({ fromMs: estimate.startMs }), isPromised: false };
}

/**
 * The planned start time of a request; null if it has none. The time comes from the request's claim, or else from an
 * estimate. `isPromise` turns the estimate off, so that a request without a claim gives null.
 */
export function viewOf(
  state: AllocatorState,
  record: RequestRecord | undefined,
  isPromise = false,
): PlannedStartView | null {
  const entry = entryOf(state, record);
  const start = entry === null ? null : isPromise ? claimedStartOf(state, entry) : startOf(state, entry);
  return start === null ? null : { startMs: start.startMs, isPromised: start.isPromised };
}

/**
 * The earliest planned start among the client's waiting requests. If `index` is given, only that request is considered.
 * Returns null if no start is planned.
 */
export function plannedStartOf(state: AllocatorState, client: Client, index?: number): PlannedStartView | null {
  if (!state.scheduler.clients.has(client)) return null;

  const all = requestsOf(state, client) ?? [];
  const starts = (index === undefined ? all : all.slice(index, index + 1)).flatMap((one) => viewOf(state, one) ?? []);
  return starts.sort((a, b) => a.startMs - b.startMs)[0] ?? null;
}

/**
 * Returns a predicate: does the agent have free resources that the client cannot use, because waiting requests have
 * claimed them?
 */
export function heldForPlans({ scheduler }: AllocatorState): (client: Client, agent: AgentRecord) => boolean {
  return (client, { index }) => {
    const hasClaims = (scheduler.cache?.hostOf.get(index)?.parts.length ?? 0) > 0;
    return scheduler.withheld.has(index) || (hasClaims && scheduler.clients.has(client));
  };
}
