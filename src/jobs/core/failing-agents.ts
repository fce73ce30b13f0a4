/**
 * Agents that jobs avoid (docs/run/queue.md): where an instance has just failed, where a job that succeeds elsewhere
 * keeps failing at once, and where a job could not use an offer. All of it is forgotten after a while.
 */
import { backoffMs } from '../../base/backoff.js';
import type { AgentId } from '../../protocol/schema/schema.js';
import type { ControllerEffects } from './events.js';
import { updateRequest } from './instances.js';
import { isKnownHealthy } from './lost-agents.js';
import { isService } from './policies.js';
import { type ControllerState, hasTask, type Instance, type InstanceTask, type Job } from './state.js';
import { timerOf } from './timers.js';

/** A task that ends within this time has failed at once. */
const AT_ONCE_MS = 10_000;

/** All jobs avoid an agent after so many such failures in a row of a job that has succeeded elsewhere. */
const FAILURES_TO_AVOID = 3;

/** A service that has failed at once so often in a row on an agent prefers other ones. */
const FAILURES_TO_MOVE = 2;

/** The time for which all jobs avoid an agent; it doubles while nothing succeeds there. */
const FIRST_MS = 60_000;
const LONGEST_MS = 3_600_000;

/** A retry waits so long for another agent, and a job remembers its failures for this time. */
const AVOID_MS = 600_000;

/** A retry avoids at most so many agents besides its own last one. */
const RECENT_AGENTS = 16;

/** A job gets no offer of an agent for this time after it could not use one. */
const EXCLUDE_MS = 5_000;

/** Counts the end of a task that has finished or failed on this agent. */
export function noteEnd(
  state: ControllerState,
  instance: Instance,
  { agentId, runningMs }: InstanceTask,
  hasFailed: boolean,
  effects: ControllerEffects,
): void {
  const { job } = instance;
  const { placement } = job;
  const { failing, nowMs } = state;
  const isAtOnce = hasFailed && nowMs - (runningMs ?? nowMs) < AT_ONCE_MS;
  const before = placement.failures.get(agentId);
  if (hasFailed) {
    if (!isService(job.stored.spec)) instance.failedOn = agentId;
    const inRow = isAtOnce ? (before?.inRow ?? 0) + 1 : 0;
    const isBlamed = isAtOnce && (!isService(job.stored.spec) || runsWellElsewhere(state, instance, agentId));
    const blamed = isBlamed ? (before?.blamed ?? 0) + 1 : 0;
    placement.failures.delete(agentId);
    placement.failures.set(agentId, { inRow, blamed, hasSucceededSince: false, untilMs: nowMs + AVOID_MS });
    awaitExpiry(job, nowMs + AVOID_MS, effects);
  } else if (before !== undefined) {
    placement.failures.set(agentId, { ...before, inRow: 0, blamed: 0, hasSucceededSince: true });
  }
  if (isAtOnce) {
    const record = failing.agents.get(agentId) ?? { count: 0, reason: '', times: 0 };
    failing.agents.set(agentId, record);
    record.count++;
    checkAgent(state, job, agentId, effects);
    return;
  }
  if ((failing.agents.get(agentId)?.reason ?? '') !== '') failing.isChanged = true;
  failing.agents.delete(agentId);
  placement.succeededOn = agentId;
  for (const other of placement.failures.keys()) checkAgent(state, job, other, effects);
}

/** Whether the same version of a service is healthy on another agent, and has outlasted a failure at once. */
function runsWellElsewhere(state: ControllerState, { job, revision }: Instance, agentId: AgentId): boolean {
  for (const other of job.instances.values()) {
    if (!hasTask(other) || other.revision !== revision || other.task.agentId === agentId) continue;
    if (isKnownHealthy(state, other) && state.nowMs - (other.task.runningMs ?? state.nowMs) >= AT_ONCE_MS) return true;
  }
  return false;
}

/**
 * The agents on which a service keeps failing at once, the most recent last. While it runs well nowhere, the cause may
 * be its own, such as a database that is down. So only `blamed` failures outweigh the spreading of its instances.
 */
export function keepsFailingOn({ placement }: Job, count: 'inRow' | 'blamed'): AgentId[] {
  return [...placement.failures].filter(([, own]) => own[count] >= FAILURES_TO_MOVE).map(([agentId]) => agentId);
}

/** The agents on which the latest task of the job has failed, the most recent last. Its retries avoid them. */
export function recentlyFailedOn({ placement }: Job): AgentId[] {
  const failed = [...placement.failures].filter(([, { hasSucceededSince }]) => !hasSucceededSince);
  return failed.slice(-RECENT_AGENTS).map(([agentId]) => agentId);
}

/** Failures may be those of the work. So an agent is blamed only if the same job succeeds on another one. */
function checkAgent(state: ControllerState, job: Job, agentId: AgentId, effects: ControllerEffects): void {
  const record = state.failing.agents.get(agentId);
  if (record === undefined || record.reason !== '' || record.count < FAILURES_TO_AVOID) return;
  const { succeededOn, failures } = job.placement;
  const worksElsewhere = succeededOn !== null && succeededOn !== agentId;
  const failsHere = (failures.get(agentId)?.blamed ?? 0) >= FAILURES_TO_AVOID;
  if (!worksElsewhere || !failsHere) return;
  record.reason = `${record.count} tasks in a row failed at once`;
  state.failing.isChanged = true;
  const atMs = state.nowMs + backoffMs(record.times++, FIRST_MS, LONGEST_MS);
  effects.push({ type: 'SetTimer', timer: timerOf('failing', agentId), atMs });
  effects.push({ type: 'Log', level: 'warn', text: 'jobs avoid an agent', fields: { agentId, reason: record.reason } });
}

/** The agent gets work again. */
export function endAvoidance({ failing }: ControllerState, agentId: string): void {
  const record = failing.agents.get(agentId as AgentId);
  if (record === undefined) return;
  record.reason = '';
  failing.isChanged = true;
}

/** The job could not use an offer of the agent. */
export function exclude(state: ControllerState, job: Job, agentId: AgentId, effects: ControllerEffects): void {
  job.placement.excluded.set(agentId, state.nowMs + EXCLUDE_MS);
  state.changedDemand.add(job);
  awaitExpiry(job, state.nowMs + EXCLUDE_MS, effects);
}

function awaitExpiry(job: Job, atMs: number, effects: ControllerEffects): void {
  if (atMs >= job.placement.expiryMs) return;
  job.placement.expiryMs = atMs;
  effects.push({ type: 'SetTimer', timer: timerOf('avoid', job.stored.spec.name), atMs });
}

/** Forgets the agents that a job has avoided for long enough. */
export function expireAvoided(state: ControllerState, job: Job, effects: ControllerEffects): void {
  let nextMs = Infinity;
  const isOver = (untilMs: number): boolean => {
    if (untilMs > state.nowMs) nextMs = Math.min(nextMs, untilMs);
    return untilMs <= state.nowMs;
  };
  const { placement } = job;
  const { excluded, failures } = placement;
  for (const [agentId, untilMs] of excluded) if (isOver(untilMs)) excluded.delete(agentId);
  const forgotten = new Set([...failures].filter(([, { untilMs }]) => isOver(untilMs)).map(([agentId]) => agentId));
  for (const agentId of forgotten) failures.delete(agentId);
  for (const instance of forgotten.size === 0 ? [] : job.instances.values()) {
    if (instance.failedOn === null || !forgotten.has(instance.failedOn)) continue;
    instance.failedOn = null;
    updateRequest(state, instance);
  }
  state.changedDemand.add(job);
  placement.expiryMs = Infinity;
  awaitExpiry(job, nextMs, effects);
}

/** Whether an agent fails, and the master may not have been told yet. */
export function isNewlyFailing({ failing }: ControllerState, agentId: AgentId): boolean {
  return failing.isChanged && (failing.agents.get(agentId)?.reason ?? '') !== '';
}
