/**
 * Filtering and scoring: which agents a request may use, how many of its tasks fit there, and which agent it prefers.
 */
import { hasPort } from '../../../resources/task-resources.js';
import { attributeValue, isExcluded } from '../../filters/exclusion-masks.js';
import {
  type SchedulerCache,
  type Claim,
  type TaskClass,
  LONGEST_LOAN_MS,
  type Placement,
  type Host,
  type Shape,
} from '../model.js';
import { priorityClassOf, outranks } from '../order.js';
import type { QueuedRecord } from '../requests/records.js';
import { freeGpusOfModel, gpusOfModel, shareGpus, tasksWithGpus, usesSomeGpus } from './gpus.js';
import { needOn, tasksWith } from './needs.js';
import { countsAgents, pack } from './packing.js';
import { sectionsFor, sumOf } from './sections.js';

/**
 * Whether the agent is active, meets the request's constraints, and is compatible with the framework's capabilities.
 * Ignores free resources.
 */
export function suits(shape: Shape, host: Host): boolean {
  return host.isOfferable && matches(shape, host);
}

/** Like `suits`, but the agent need not be active. */
function matches({ lacks, sample, client }: Shape, host: Host): boolean {
  if ((host.bars & lacks) !== 0 || sample.excludes?.(host.agent) === true) return false;
  if (sample.near !== undefined && attributeValue(host.agent, sample.near) === null) return false;

  return client.framework.constraints?.roles.includes(client.role.name) !== true || !isExcluded(client, host.agent);
}

/** Whether the agent's port ranges include every port number that the tasks require, free or not. */
export function hasPorts({ ports }: Shape, { profile }: Host): boolean {
  return ports.length === 0 || ports.every((port) => hasPort(profile.total, port));
}

/**
 * Whether the tasks' fixed ports are free on the agent, and not kept for a restarting service. The scheduler cannot
 * predict when a port will become free, so it never claims an agent on which a required port is busy.
 */
export function hasFreePorts({ ports, entries }: TaskClass, { agent, parts }: Host): boolean {
  const places = parts.filter(({ claim }) => claim.kind === 'place' && !outranks(entries[0]!, claim.owner));
  const isKept = (port: number): boolean => places.some(({ claim }) => claim.owner.shape.ports.includes(port));

  // A service that is restarting on this agent may take its ports even if another service has also claimed them.
  // Otherwise two restarting services that need the same port would block each other.
  const hasPlace = parts.some(({ claim }) => claim.kind === 'place' && claim.owner === entries[0]);
  return ports.every((port) => hasPort(agent.available, port) && (hasPlace || !isKept(port)));
}

/** How many more tasks the class's placement rules allow on an agent, regardless of free resources. */
export function allowedOn(taskClass: TaskClass, host: Host): number {
  const { id } = host.agent;
  if (taskClass.excluded.size > 0 && taskClass.excluded.has(id)) return 0;
  if (taskClass.avoided.size > 0 && !taskClass.isService && taskClass.avoided.has(id)) return 0;
  if (taskClass.ports.length > 0 && !hasFreePorts(taskClass, host)) return 0;

  const isUsable = (host.isOfferable || taskClass.lastResorts.has(id)) && matches(taskClass, host);
  return isUsable ? taskClass.maxPerAgent - (taskClass.running?.get(id) ?? 0) : 0;
}

/** Whether the tasks stay off this agent until it answers pings again. */
export function awaitsPing({ silent }: TaskClass, host: Host): boolean {
  return silent.size > 0 && silent.has(host.agent.id);
}

/**
 * The earliest time, at or after `startMs`, at which a task can start without overlapping the agent's maintenance
 * window. Returns Infinity if the task must wait for a window that has no end.
 */
export function afterMaintenance({ durationMs }: Shape, { maintenance }: Host, startMs: number): number {
  if (maintenance === null) return startMs;

  // A task without a duration has no known end, so only its start must lie outside the maintenance window.
  const endMs = durationMs === Infinity ? startMs : startMs + durationMs;
  return endMs < maintenance.startMs
    ? startMs
    : Math.max(startMs, maintenance.startMs + (maintenance.durationMs ?? Infinity));
}

/**
 * The agent's value of the attribute that a gang names in `near`: for `near: 'rack'`, the agent's rack. Agents with the
 * same value form a group, and the whole gang must run in one group. Returns '' without `near` or without the
 * attribute.
 */
export function groupOf({ sample: { near } }: Shape, host: Host): string {
  return near === undefined ? '' : (attributeValue(host.agent, near) ?? '');
}

/**
 * Whether the claim accepts tasks of this shape as borrowers, whatever their duration. A request that may preempt lends
 * its claimed resources only to tasks that it could preempt, so that it can take the resources back.
 */
export function admits({ borrowers }: Claim, shape: Shape): boolean {
  return borrowers === null || borrowers === 'any' || (!shape.isProtected && borrowers.has(priorityClassOf(shape)));
}

/**
 * Whether a task may run on resources that are claimed for another request. The task must pass `admits`, and be short:
 *
 * - If the claim has a start time, the task must end by then (backfill).
 * - Otherwise the claim must be lending, and the task may last at most `LONGEST_LOAN_MS`.
 */
export function mayBorrow(claim: Claim, shape: Shape, nowMs: number, durationMs: number): boolean {
  const { fromMs, isLending } = claim;
  const isShort = fromMs < Infinity ? nowMs + durationMs <= fromMs : isLending && durationMs <= LONGEST_LOAN_MS;
  return isShort && admits(claim, shape);
}

/** Whether the claimed resources are currently off limits to the task class's first request. */
export function binds(claim: Claim, { entries, durationMs }: TaskClass, nowMs: number): boolean {
  const head = entries[0]!;
  if (claim.owner === head) return claim.kind === 'successor';

  return !mayBorrow(claim, head.shape, nowMs, durationMs) && !outranks(head, claim.owner);
}

/**
 * How much of one resource the tasks can use on the agent now: the free amount (`host.free[at]`), minus any amount that
 * is off limits because of a claim.
 */
export function usableAt(host: Host, at: number, taskClass: TaskClass, nowMs: number): number {
  let amount = host.free[at]!;
  for (const { claim, kept } of host.parts) if (kept[at]! > 0 && binds(claim, taskClass, nowMs)) amount -= kept[at]!;
  return amount;
}

/**
 * How many tasks of the class's first request can start on an agent now. `quotaLeft` is the role's remaining quota for
 * each resource in `Shape.kinds`, or null if no quota applies.
 */
export function tasksNow(
  cache: SchedulerCache,
  taskClass: TaskClass,
  host: Host,
  nowMs: number,
  quotaLeft: readonly number[] | null,
): number {
  const { kinds, least } = taskClass;
  const sections = sectionsFor(cache, taskClass, host);

  let tasks = Infinity;
  for (let i = 0; i < least.length; i++) {
    let sum = 0;
    for (const section of sections) {
      const usable = usableAt(host, section + kinds![i]!, taskClass, nowMs);
      sum += section === 0 && quotaLeft !== null ? Math.min(usable, quotaLeft[i]!) : usable;
    }
    if (sum < least[i]!) return 0;

    tasks = Math.min(tasks, Math.floor(tasksWith(cache, taskClass, host, i, sum)));
  }

  if (usesSomeGpus(taskClass, host)) {
    tasks = Math.min(tasks, tasksWithGpus(cache, taskClass, usableGpus(cache, taskClass, host, nowMs)));
  }

  if (afterMaintenance(taskClass, host, nowMs) > nowMs || awaitsPing(taskClass, host)) return 0;
  return Math.max(0, Math.min(tasks, allowedOn(taskClass, host)));
}

/**
 * How many GPUs of the required model the tasks can use now: the agent's free GPUs, minus any that are off limits
 * because of a claim. REQUIRES: only some of the agent's GPUs have that model (`usesSomeGpus`).
 */
function usableGpus(cache: SchedulerCache, taskClass: TaskClass, host: Host, nowMs: number): number {
  const sections = sectionsFor(cache, taskClass, host);
  let gpus = freeGpusOfModel(cache, taskClass, host);
  for (const { claim, kept } of host.parts) {
    const isKept = binds(claim, taskClass, nowMs) && shareGpus(taskClass, claim.owner.shape, host);
    if (isKept) gpus -= sumOf(kept, sections, cache.names.indexOf('gpus'));
  }
  return gpus;
}

/**
 * Whether a task that uses this agent exclusively would exceed its role's quota limit, even if the role ran nothing
 * else. REQUIRES: the shape has a layout.
 */
export function isAboveLimit(cache: SchedulerCache, shape: Shape, host: Host): boolean {
  const limits = cache.quotas.get(shape.quotaRole)?.limits;
  if (limits === undefined || sectionsFor(cache, shape, host).length > 1) return false;

  return shape.kinds!.some(
    (kind, at) => shape.layout!.isWhole[at]! && needOn(cache, shape, host, at, 1) > limits[kind]!,
  );
}

/** How many tasks fit on the agent if it is idle. With `besideServices`, its services are assumed to keep running. */
export function tasksOnEmpty(cache: SchedulerCache, shape: Shape, host: Host, besideServices: boolean): number {
  const { kinds, layout } = shape;
  if (kinds === null || !hasPorts(shape, host) || (layout !== null && isAboveLimit(cache, shape, host))) return 0;

  const sections = sectionsFor(cache, shape, host);
  let tasks = usesSomeGpus(shape, host) ? tasksWithGpus(cache, shape, gpusOfModel(shape, host)) : Infinity;
  for (let i = 0; i < kinds.length; i++) {
    const amount = sumOf(host.total, sections, kinds[i]!) - (besideServices ? host.services[kinds[i]!]! : 0);
    tasks = Math.min(tasks, Math.floor(tasksWith(cache, shape, host, i, amount)));
  }
  return Math.max(0, tasks);
}

/** How many more tasks of the class the agent could run once all batch work there has ended. */
export function capacityOn(cache: SchedulerCache, taskClass: TaskClass, host: Host): number {
  const tasks = tasksOnEmpty(cache, taskClass, host, true);
  return tasks === 0 ? 0 : Math.max(0, Math.min(tasks, allowedOn(taskClass, host)));
}

/**
 * Lists the agents on which tasks fit, with the number of tasks that fit on each. Returns one list for each group of
 * agents, such as a rack (see `groupOf`).
 */
export function candidateGroups(shape: Shape, hosts: Iterable<Host>, tasksOn: (host: Host) => number): Placement[][] {
  const groups = new Map<string, Placement[]>();
  for (const host of hosts) {
    const tasks = tasksOn(host);
    if (tasks === 0) continue;

    const group = groupOf(shape, host);
    if (!groups.has(group)) groups.set(group, []);
    groups.get(group)!.push({ host, tasks });
  }
  return [...groups.values()];
}

/** Whether these agents have capacity for one task of the request, or for all its tasks if it is a gang. */
export function isEnough(shape: Shape, hosts: Iterable<Host>, tasksOn: (host: Host) => number): boolean {
  if (countsAgents(shape))
    return candidateGroups(shape, hosts, tasksOn).some((candidates) => pack(shape, candidates) !== null);

  const sums = new Map<string, number>();
  for (const host of hosts) {
    const tasks = tasksOn(host);
    if (tasks === 0) continue;

    const group = groupOf(shape, host);
    const sum = (sums.get(group) ?? 0) + tasks;
    if (sum >= shape.gangSize) return true;

    sums.set(group, sum);
  }
  return false;
}

/** Whether the class's first request would fit once all batch work in the cluster has ended. The result is cached. */
export function hasCapacity(cache: SchedulerCache, taskClass: TaskClass): boolean {
  // The cached result is not invalidated when a port becomes free. So always recompute it for tasks that need fixed
  // ports.
  if (taskClass.ports.length > 0) taskClass.hasCapacity = null;

  return (taskClass.hasCapacity ??= isEnough(taskClass, cache.hosts, (host) => capacityOn(cache, taskClass, host)));
}

/**
 * Whether the agent has too little free of a special resource that the tasks need. Any resource other than cpus and
 * memory is special, such as GPUs. Resources that the shape `except` also needs are not checked.
 */
export function lacksSpecial(cache: SchedulerCache, shape: Shape, host: Host, tasks: number, except?: Shape): boolean {
  const sections = sectionsFor(cache, shape, host);
  return shape.kinds!.some((kind, at) => {
    if (!cache.isSpecial[kind]! || except?.kinds?.includes(kind) === true) return false;

    const isOfModel = cache.names[kind] === 'gpus' && usesSomeGpus(shape, host);
    const free = isOfModel ? freeGpusOfModel(cache, shape, host) : sumOf(host.free, sections, kind);

    // Compare with the requested amount, even if the job takes whole agents. Take such a job that requests 1 GPU, on an
    // agent with 3 of 4 GPUs free. It must not count as lacking GPUs: a claim that lacks GPUs may keep only special
    // resources free (`keptBy` in claims/claims.ts), so other jobs could take the agent's cpus again and again.
    return free < Math.max(shape.least[at]!, tasks * shape.amounts[at]!);
  });
}

/**
 * Whether starting a task of `second` on the agent could delay `first`. For example, a task that takes only cpus does
 * not delay a job that waits for a GPU of that agent.
 */
export function competes(cache: SchedulerCache, first: TaskClass, second: Shape, host: Host): boolean {
  return capacityOn(cache, first, host) > 0 && !lacksSpecial(cache, first, host, 1, second);
}

/**
 * Scores an agent for spreading a service; the agent with the lowest score is chosen. The score is the number of the
 * service's instances on the agent, plus a large penalty if the service should avoid the agent. Other failures only
 * break ties: they add less than 1, and the latest adds the most.
 */
export function spreadScore({ avoided, running, entries }: TaskClass, { agent: { id } }: Host): number {
  const { failedOn } = (entries[0]!.record as QueuedRecord).queued;
  const recency = (failedOn.indexOf(id) + 1) / (failedOn.length + 1);

  return (avoided.has(id) ? 2 ** 30 : 0) + (running!.get(id) ?? 0) + recency;
}
