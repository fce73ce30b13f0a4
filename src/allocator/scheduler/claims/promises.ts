/**
 * Preserves promised start times across a failover. The master stores each waiting job's start time and agents, and the
 * next leader claims those agents again. Agents rejoin the claim one by one as they reregister. Meanwhile the promised
 * time does not change.
 */
import type { AllocatorState } from '../../state.js';
import type { SchedulerCache, Claim, Entry, Placement, Host } from '../model.js';
import { reorder } from '../requests/task-classes.js';
import { isQueued, type QueuedRecord } from '../requests/records.js';
import type { PromisedStart } from '../table.js';
import { addClaim, claimOf, endClaim, hasParts, newClaim, takeAgents } from './claims.js';

/** After a failover, the job controller submits its requests again within about this time. */
const RESTATE_MS = 5000;

const REPORT_LAG_MS = 1000;

export function hasPromises({ scheduler }: AllocatorState): boolean {
  for (const { isPromised, owner } of scheduler.cache?.claims ?? [])
    if (isPromised && isQueued(owner.record)) return true;
  return false;
}

/**
 * Lists the promised start times to store for the next leader. The list includes promises inherited from the previous
 * leader, if their request has yet to be resubmitted or their agents have yet to reregister.
 */
export function promisesOf({ scheduler, clockMs }: AllocatorState): PromisedStart[] {
  const recovered = [...scheduler.recovered].filter(({ agentsByMs }) => agentsByMs > clockMs);
  const promises = recovered.map(({ promise }) => promise);

  for (const { owner, parts, fromMs, isPromised, awaitsAgents } of scheduler.cache?.claims ?? []) {
    const { client, record, sinceMs } = owner;
    if (!isPromised || awaitsAgents || !isQueued(record)) continue;

    promises.push({
      frameworkId: client.framework.id,
      role: client.role.name,
      request: record.id,
      sinceMs,
      fromMs,
      parts: parts.map(({ host, tasks }) => ({ agentId: host.agent.id, tasks })),
    });
  }
  return promises;
}

/**
 * Restores the start times that the previous leader promised to waiting jobs. The agents on which these jobs are to
 * start have `waitMs` to reregister.
 */
export function recoverPromises(
  { scheduler, clockMs }: AllocatorState,
  promises: readonly PromisedStart[],
  waitMs: number,
): void {
  for (const promise of promises) {
    scheduler.recovered.add({
      promise,
      requestByMs: clockMs + RESTATE_MS,
      agentsByMs: clockMs + waitMs,
      hasClaim: false,
    });
  }
}

/**
 * After a failover, claims agents again for the jobs to which the previous leader promised a start time.
 *
 * Returns the agents on which this pass must start nothing. They were promised to a job that has not resubmitted its
 * request yet, so the scheduler does not know how much to keep free there.
 */
export function keepRecoveredPromises(state: AllocatorState, cache: SchedulerCache): Host[] {
  const { scheduler, clockMs } = state;
  const undecided: Host[] = [];

  for (const recovered of scheduler.recovered) {
    const { promise, requestByMs, agentsByMs } = recovered;
    const back = placementsOf(state, cache, promise);
    const record = recordOf(state, promise);
    if (record === undefined && clockMs < requestByMs) for (const { host } of back) undecided.push(host);

    const owner = record?.identity.sinceMs === promise.sinceMs ? cache.entries.get(record.identity.serial) : undefined;
    const claim =
      owner === undefined ? null : recovered.hasClaim ? claimOf(owner) : beginClaimOf(cache, owner, clockMs);
    if (claim === null) {
      if (recovered.hasClaim || clockMs >= agentsByMs) scheduler.recovered.delete(recovered);
      continue;
    }

    keepOn(cache, claim, back, promise.fromMs);
    recovered.hasClaim = true;
    claim.awaitsAgents = back.length < promise.parts.length && clockMs < agentsByMs;
    if (claim.awaitsAgents) continue;

    scheduler.recovered.delete(recovered);
    cache.unassigned.add(claim);
  }
  return undecided;
}

function recordOf({ frameworks, scheduler }: AllocatorState, promise: PromisedStart): QueuedRecord | undefined {
  const client = frameworks.get(promise.frameworkId)?.clients.get(promise.role);
  return client && scheduler.queues.byClient.get(client)?.byId.get(promise.request);
}

function placementsOf({ agents }: AllocatorState, { hostOf }: SchedulerCache, { parts }: PromisedStart): Placement[] {
  return parts.flatMap(({ agentId, tasks }) => {
    const host = hostOf.get(agents.indexOf(agentId));
    return host?.isOfferable === true ? [{ host, tasks }] : [];
  });
}

/**
 * Creates a claim for the request. A claim group has only one claim at a time, so any existing claim of the group is
 * ended. Returns null if the request is not waiting, or needs a resource that no registered agent has yet.
 */
function beginClaimOf(cache: SchedulerCache, owner: Entry, nowMs: number): Claim | null {
  const { taskClass, shape } = owner;
  if (taskClass === null || shape.kinds === null) return null;
  if (taskClass.claimGroup.claim !== null) endClaim(cache, taskClass.claimGroup.claim);

  const claim = newClaim('start', owner, nowMs);
  addClaim(cache, claim);
  reorder(owner);
  return claim;
}

function keepOn(cache: SchedulerCache, claim: Claim, placements: readonly Placement[], promisedMs: number): void {
  // The promised start may rely on running tasks reaching their time limits. The old leader counted each limit from the
  // task's launch, but the new leader counts from the slightly later start that the agent reports. So a task may now
  // end just after the promised start. If so, move the claim's start to that task's end.
  const ends = placements.flatMap(({ host }) => host.ends).filter(({ endMs }) => endMs < promisedMs + REPORT_LAG_MS);
  const fromMs = ends.reduce((latest, { endMs }) => Math.max(latest, endMs), promisedMs);
  if (fromMs === claim.fromMs && hasParts(claim, placements)) return;

  claim.fromMs = fromMs;
  claim.isPromised = true;
  takeAgents(cache, claim, placements);
}
