/**
 * The demand of the jobs (docs/run/queue.md). It is derived from their instances: once in a turn, the master gets
 * the requests of each job that has changed.
 */
import type { DemandRequestMessage, QueuedRequestMessage } from '../../protocol/messages/demand.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import type { AgentId } from '../../protocol/schema/schema.js';
import { msOf } from '../../framework/task/core/template.js';
import { call } from '../../framework/driver/core/calls.js';
import type { ControllerEffects } from './events.js';
import { keepsFailingOn, recentlyFailedOn } from './failing-agents.js';
import { addLayout } from './layout.js';
import { requestOf } from './needs.js';
import { joinRoles } from './permissions.js';
import { mayKeepPlaces, placesOf } from './places.js';
import { isService, maxPerAgentOf, volumeMbOf } from './policies.js';
import { withholdsVolumes } from './volumes/first-volumes.js';
import { type ControllerState, type Instance, isStartable, type Job, lastRunOf, roleOf } from './state.js';
import { agentsKeptByVolumes } from './volumes.js';
import { agentOfRequest } from '../../base/request-id.js';

/** The number of requests in one call. */
const REQUESTS_PER_CALL = 1000;

/** The users of a role share it fairly. A principal is one user, whatever accounts its jobs name. */
function shareUserOf({ stored }: Job): string {
  return stored.principal === undefined ? (stored.spec.user ?? '') : '';
}

/** The agent of each launched task, if the scheduler spreads or limits them. */
function agentsOfTasks({ stored: { spec }, instances }: Job): AgentId[] {
  if (!isService(spec) && maxPerAgentOf(spec) === undefined) return [];

  const agents: AgentId[] = [];
  for (const { task, phase } of instances.values()) if (task !== null && phase !== 'storing') agents.push(task.agentId);
  return agents;
}

/** Work that was preempted has a respite after its next start. */
function isProtected({ preemptible, minRuntime }: JobSpec, next: Instance | undefined): boolean {
  return (
    preemptible === false || (minRuntime !== undefined && msOf(minRuntime) > 0) || next?.ended?.cause === 'preempted'
  );
}

/** Instances that are bound to an agent wait for that one. The others need disk for their volume, too. */
function tasksIn(spec: JobSpec, id: string): DemandRequestMessage {
  const request = requestOf(spec);
  const agentId = agentOfRequest(id) as AgentId | null;
  if (agentId !== null) return { ...request, agentId };
  if (spec.volume === undefined) return request;
  const disk = (request.resources['disk'] ?? 0) + volumeMbOf(spec.volume.size);
  return { ...request, resources: { ...request.resources, disk } };
}

/**
 * The request with the name of the job counts its running tasks. Instances whose launch is being stored still wait,
 * since their offer is open. A job without waiting or running instances has no request.
 */
function requestsOf(state: ControllerState, job: Job): QueuedRequestMessage[] {
  const { counts, stored, placement } = job;
  const { spec } = stored;
  const { name } = spec;
  const maxPerAgent = maxPerAgentOf(spec);
  const runningOn = agentsOfTasks(job);
  const { running: runningTasks, kept } = placesOf(job);
  // The instances of a range start in one task.
  const running =
    Math.ceil((counts.starting + counts.trailing) / (job.rangeSize ?? 1)) + counts.running + counts.stopping;
  const ids = new Set(isStartable(job) ? [...placement.waiting.keys(), ...kept.keys()] : []);
  if (withholdsVolumes(state, job)) for (const id of ids) if (agentOfRequest(id) === null) ids.delete(id);
  const waitingIds = new Set(ids);
  if (running + runningOn.length > 0) ids.add(name);
  // The scheduler keeps other jobs off fixed ports only while a request names them.
  if (spec.hostPorts !== undefined && counts.delayed + counts.ready + counts.queued > 0) ids.add(name);
  const hasMore = counts.queued > 0 || (maxPerAgent !== undefined && counts.ready > 0);
  const isAwaited = state.followers.has(name) && counts.ready === 0;
  // The end of a task may let more instances or a follower wait. Its place is held until they are in the queue.
  const isLimited = ((hasMore && isStartable(job)) || isAwaited) && !isService(spec);
  const failing = isService(spec) ? keepsFailingOn(job, 'blamed') : [];
  const recent = isService(spec) ? keepsFailingOn(job, 'inRow') : recentlyFailedOn(job);
  return [...ids].map((id) => {
    const waiting = waitingIds.has(id) ? placement.waiting.get(id) : undefined;
    const [first] = waiting ?? [];
    const last = first?.failedOn ?? null;
    const ofRetry = last === null ? [] : [...recent.filter((agentId) => agentId !== last), last];
    const tasks = tasksIn(spec, id);
    const request: QueuedRequestMessage = {
      resources: tasks.resources,
      role: roleOf(job),
      id,
      count: waiting?.size ?? 0,
      user: shareUserOf(job),
      sinceMs: lastRunOf(job)?.startedMs ?? stored.createdMs,
      running: id === name ? running : 0,
      service: isService(spec),
      runningOn: id === name || !isService(spec) ? runningOn : [],
      avoided: failing,
      failedOn: spec.gang === true || isService(spec) ? recent : ofRetry,
      excluded: [...placement.excluded.keys(), ...(id === name && first !== undefined ? agentsKeptByVolumes(job) : [])],
    };
    if (mayKeepPlaces(spec)) {
      request.runningTasks = id === name ? runningTasks : [];
      request.keptFor = kept.get(id)?.map(({ taskId }) => taskId) ?? [];
      request.keptOn = kept.get(id)?.map(({ agentId }) => agentId) ?? [];
    }
    if (spec.nice !== undefined) request.nice = spec.nice;
    if (isProtected(spec, first)) request.protected = true;
    if (isLimited) request.limited = true;
    if (id === name && (job.withFormerLimit?.size ?? 0) > 0) request.movesLimits = true;
    if (maxPerAgent !== undefined) request.maxPerAgent = maxPerAgent;
    if (spec.gpuModel !== undefined) request.gpuModel = spec.gpuModel;
    if (spec.hostPorts !== undefined) request.ports = Object.values(spec.hostPorts);

    // A spread would give each request a hidden class of its own in Node 20, which makes reading it ten times slower.
    Object.assign(request, tasks);
    addLayout(job, request);
    return request;
  });
}

/** After a subscription the master has no requests. */
export function restateDemand(state: ControllerState): void {
  for (const job of state.jobs.values()) {
    job.placement.stated = [];
    state.changedDemand.add(job);
  }
  state.failing.isChanged = true;
}

export function hasDemandToState({ changedDemand, failing, driver }: ControllerState): boolean {
  return changedDemand.size > 0 || (failing.isChanged && driver.phase === 'SUBSCRIBED');
}

/** Sends the requests of the jobs that have changed. */
export function stateDemand(state: ControllerState, effects: ControllerEffects): void {
  const { driver, changedDemand, failing } = state;
  if (changedDemand.size === 0 && !failing.isChanged) return;
  // Equally old jobs, as those of one file, start in the order of their requests, also after a failover.
  const jobs = [...changedDemand].sort((a, b) => (a.stored.number ?? 0) - (b.stored.number ?? 0));
  changedDemand.clear();
  if (driver.phase !== 'SUBSCRIBED') return;
  const requests: QueuedRequestMessage[] = [];
  const removed: { role: string; id: string }[] = [];
  const waiting = jobs.filter((job) => job.ready.size > 0 && isStartable(job));
  joinRoles(state, waiting, effects);
  for (const job of jobs) {
    const own = state.jobs.get(job.stored.spec.name) === job ? requestsOf(state, job) : [];
    const keys = new Set(own.map(({ role, id }) => `${role} ${id}`));
    for (const before of job.placement.stated) if (!keys.has(`${before.role} ${before.id}`)) removed.push(before);
    job.placement.stated = own.map(({ role, id }) => ({ role, id }));
    for (const request of own) requests.push(request);
  }
  if (requests.length + removed.length === 0 && !failing.isChanged) return;
  failing.isChanged = false;
  const agents = [...failing.agents].flatMap(([agentId, { reason }]) => (reason === '' ? [] : [{ agentId, reason }]));
  for (let at = 0; at === 0 || at < Math.max(requests.length, removed.length); at += REQUESTS_PER_CALL) {
    const part = <T>(list: readonly T[]): T[] => list.slice(at, at + REQUESTS_PER_CALL);
    const queue = { removed: part(removed), requests: part(requests), failing: agents };
    call(driver, { type: 'REQUEST', requests: [], queue }, effects);
  }
}
