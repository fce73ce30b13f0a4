/** How a simulated framework asks for offers and responds to them. */
import type { CommandInfo, Label } from '../../../protocol/messages/common.js';
import type { DemandMessage } from '../../../protocol/messages/demand.js';
import type { OfferMessage } from '../../../protocol/messages/offer.js';
import type { TaskInfo } from '../../../protocol/messages/task.js';
import type { OfferId, TaskId } from '../../../protocol/schema/schema.js';
import { offeredBy, roomFor } from '../../../resources/offered.js';
import { countLaunched, demandOfBacklog, isRunningOut, isUnstated, requestOf } from './backlog-demand.js';
import { type AssignedTask, jobFor, takeForOffer, takeJob } from './backlog.js';
import type { FrameworkOutlet, LaunchedTask, SimulatedFramework } from './framework-state.js';
import { ordinalOfHost } from './simulated-agent.js';
import { sleepCommand } from './sleep-task.js';
import { countPorts, portsOf, takePort } from './task-ports.js';
import type { TaskBatch } from './workload.js';

export function stateDemand(framework: SimulatedFramework): DemandMessage {
  const { role, behavior } = framework.plan;
  framework.stated = demandOfBacklog(framework.backlog, behavior);
  return { [role]: framework.stated.map((stated) => requestOf(stated, behavior)) };
}

/**
 * Handles new work at a place of the backlog: uses held offers, and revives offers if some were declined or suppressed.
 */
export function reviveIfNeeded(
  framework: SimulatedFramework,
  wasIdle: boolean,
  place: number,
  atMs: number,
  outlet: FrameworkOutlet,
): void {
  if (framework.offers.size > 0) respondToOffers(framework, [...framework.offers.values()], atMs, outlet);
  const {
    backlog,
    isSuppressed,
    hasFilters,
    plan: { behavior },
    stated,
  } = framework;
  if (backlog.count === 0) return;
  const isNews =
    behavior.statesDemand === true
      ? isUnstated(stated, backlog, Math.min(place, backlog.waiting.length - 1), behavior)
      : wasIdle && hasFilters && behavior.revives !== 'never';
  if (isSuppressed || isNews) revive(framework, outlet);
}

export function revive(framework: SimulatedFramework, outlet: FrameworkOutlet): void {
  const { statesDemand = false } = framework.plan.behavior;
  framework.isSuppressed = false;
  framework.hasFilters = false;
  outlet.call({ type: 'REVIVE', ...(statesDemand ? { demand: stateDemand(framework) } : {}) });
}

/** Launches tasks that fit into each offer, and declines unused offers unless it keeps them. */
export function respondToOffers(
  framework: SimulatedFramework,
  offers: readonly OfferMessage[],
  atMs: number,
  outlet: FrameworkOutlet,
): void {
  const { placement, holdMs, poolMs, statesDemand = false } = framework.plan.behavior;
  if (!statesDemand && (placement === 'together' || placement === 'gathered')) {
    respondWithWholeJobs(framework, placement === 'gathered' ? [...framework.offers.values()] : offers, atMs, outlet);
    return;
  }

  const unused: OfferId[] = [];
  let isAsStated = true;
  for (let i = 0; i < offers.length; i++) {
    const offer = offers[i]!;
    if (offer.gang !== undefined || offer.request !== undefined) {
      if (offer.request === undefined) isAsStated = false;
      if (framework.offers.has(offer.id)) launchJob(framework, offer, atMs, outlet);
      continue;
    }
    const most = maxTasksOn(framework, offer, offers.length - i);
    const taken = takeForOffer(framework.backlog, offer, most, statesDemand);
    if (statesDemand && !countLaunched(framework.stated, offer, taken)) isAsStated = false;
    if (taken.length > 0) launch(framework, [offer], [taken], atMs, outlet);
    else if (holdMs !== Infinity && poolMs === undefined) unused.push(offer.id);
  }
  if (unused.length > 0) decline(framework, unused, outlet);
  if (!statesDemand) suppressIfIdle(framework, outlet);
  else if (framework.backlog.count > 0) {
    if (!isAsStated || isRunningOut(framework.stated, framework.backlog)) revive(framework, outlet);
  }
  // An offer for withdrawn tasks would be followed by others.
  else if (unused.length > 0) suppressIfIdle(framework, outlet);
}

/** `offersLeft` includes this offer. */
function maxTasksOn({ plan, backlog }: SimulatedFramework, offer: OfferMessage, offersLeft: number): number {
  const { tasksPerOffer, placement, usesOneAgentIn, takesPorts = false } = plan.behavior;
  if (usesOneAgentIn !== undefined && ordinalOfHost(offer.hostname) % usesOneAgentIn !== 0) return 0;

  const most = takesPorts ? Math.min(tasksPerOffer, countPorts(portsOf(offer))) : tasksPerOffer;
  return placement === 'spread' ? Math.min(most, Math.ceil(backlog.count / offersLeft)) : most;
}

/** Launches jobs in their order, while the offers have an agent for each task. Offers of one agent are combined. */
function respondWithWholeJobs(
  framework: SimulatedFramework,
  offers: readonly OfferMessage[],
  atMs: number,
  outlet: FrameworkOutlet,
): void {
  const { backlog, plan } = framework;
  const agents = new Set(Map.groupBy(offers, ({ agentId }) => agentId).values());
  while (backlog.count > 0) {
    const { needs, left } = backlog.waiting[0]!;
    const fitting = [...agents].filter((own) => roomFor(offeredBy(combined(own)), needs) > 0);
    if (fitting.length < left) break;

    for (const own of fitting.slice(0, left)) {
      agents.delete(own);
      const taken = own.map((_, i) => (i === 0 ? takeForOffer(backlog, combined(own), 1) : []));
      launch(framework, own, taken, atMs, outlet);
    }
  }
  if (plan.behavior.placement === 'gathered' && backlog.count > 0) return;

  const unused = [...agents].flat().map(({ id }) => id);
  if (unused.length > 0) decline(framework, unused, outlet);
  suppressIfIdle(framework, outlet);
}

function combined(offers: readonly OfferMessage[]): OfferMessage {
  return offers.length === 1 ? offers[0]! : { ...offers[0]!, resources: offers.flatMap(({ resources }) => resources) };
}

function suppressIfIdle(framework: SimulatedFramework, outlet: FrameworkOutlet): void {
  const { plan, backlog, isSuppressed } = framework;
  if (!plan.behavior.suppresses || isSuppressed || backlog.count > 0) return;
  framework.isSuppressed = true;
  outlet.call({ type: 'SUPPRESS' });
}

export function decline(framework: SimulatedFramework, offerIds: OfferId[], outlet: FrameworkOutlet): void {
  for (const id of offerIds) framework.offers.delete(id);
  framework.hasFilters = true;
  outlet.call({ type: 'DECLINE', offerIds, filters: { refuseSeconds: framework.plan.behavior.refuseSeconds } });
}

/** Answers an offer that is for one job, together with the other offers of its gang. */
function launchJob(framework: SimulatedFramework, first: OfferMessage, atMs: number, outlet: FrameworkOutlet): void {
  const { backlog } = framework;
  const { gang } = first;
  const offers = gang === undefined ? [first] : [...framework.offers.values()].filter((offer) => offer.gang === gang);
  const job = jobFor(backlog, offers);
  if (job !== null) {
    launch(framework, offers, takeJob(backlog, job, offers), atMs, outlet);
    return;
  }
  decline(
    framework,
    offers.map(({ id }) => id),
    outlet,
  );
  suppressIfIdle(framework, outlet);
}

/** Accepts offers, each with its tasks. */
function launch(
  framework: SimulatedFramework,
  offers: readonly OfferMessage[],
  taken: readonly (readonly AssignedTask[])[],
  atMs: number,
  outlet: FrameworkOutlet,
): void {
  const prefix = framework.taskPrefix ?? framework.plan.name;
  const { taskLabels = 0, takesPorts = false } = framework.plan.behavior;
  const taskInfos: TaskInfo[] = [];
  const gang = offers[0]!.gang === undefined ? undefined : { tasks: new Set<TaskId>(), lost: 0 };
  /** Tasks of a job share their description, so that it is sent once. */
  let job: { batch: TaskBatch; name: string; command: CommandInfo } | undefined;
  for (const [i, offer] of offers.entries()) {
    const { id, agentId } = offer;
    const ports = takesPorts ? portsOf(offer) : null;
    framework.offers.delete(id);
    let task: LaunchedTask | undefined;
    for (const { batch, resources } of taken[i]!) {
      const taskId = `${prefix}.${++framework.taskNumber}` as TaskId;
      if (framework.sharesRecords !== true || task?.batch !== batch) {
        task = { batch, agentId, launchedMs: atMs, runningMs: null, gang, started: undefined };
      }
      gang?.tasks.add(taskId);
      framework.tasks.set(taskId, task);
      outlet.stepped('launched', task, atMs);
      if (job?.batch !== batch) job = { batch, name: `job ${batch.job}`, command: sleepCommand(batch.lengthMs) };
      const info: TaskInfo = { name: job.name, taskId, agentId, resources, command: job.command };
      if (taskLabels > 0) info.labels = labelsOf(taskId, taskLabels);
      if (ports !== null) info.resources = [...resources, takePort(ports, framework.random)];
      taskInfos.push(info);
    }
  }
  const operations = [{ type: 'LAUNCH' as const, launch: { taskInfos } }];
  const filters = { refuseSeconds: framework.plan.behavior.refuseSeconds };
  framework.hasFilters = true;
  outlet.call({ type: 'ACCEPT', offerIds: offers.map(({ id }) => id), operations, filters });
}

function labelsOf(taskId: TaskId, count: number): Label[] {
  return Array.from({ length: count }, (_, i) => ({ key: `key${i}`, value: i === 0 ? taskId : `value${i}` }));
}
