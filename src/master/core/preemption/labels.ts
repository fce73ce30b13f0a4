/**
 * Adds labels to a task when it is launched. They record its priority, its gang or task group, how often its earlier
 * runs were preempted, and how much run time those runs lost.
 */
import type { Label } from '../../../protocol/messages/common.js';
import type { MessageOf } from '../../../protocol/messages/messages.js';
import type { OperationMessage } from '../../../protocol/messages/offer.js';
import { labelValue, PREEMPTION_LABELS } from '../../../protocol/messages/preemption-labels.js';
import type { TaskInfo } from '../../../protocol/messages/task.js';
import { tasksOf } from '../offers/accept.js';
import type { Framework, MasterState, Offer, Task } from '../state.js';
import type { Cause, Inheritance, PreemptionState } from './model.js';
import { preemptorLabel, formerPreemptors, inheritedMs } from './task-facts.js';
import { findAcceptable } from '../offers/offer-table.js';

/**
 * For each framework, the master remembers at most this many preempted tasks that have not been relaunched. Beyond
 * that, it forgets the oldest.
 */
const MAX_INHERITANCES = 10_000;

/**
 * Labels that only the master may set. A framework could otherwise forge them to protect its tasks from preemption,
 * regardless of `protectedRoles`.
 */
const OF_MASTER: ReadonlySet<string> = new Set([PREEMPTION_LABELS.preemptedFor, PREEMPTION_LABELS.lostSeconds]);

/** Remembers the preemption count and lost time of a preempted task, so that its relaunch inherits them. */
export function bequeath({ inheritances }: PreemptionState, task: Task, cause: Cause, lostMs: number): void {
  const { framework, name, role, resources } = task;
  const list = inheritances.get(framework) ?? [];
  const preemptors = [...formerPreemptors(task), preemptorLabel(cause)];
  list.push({ name, role, resources, preemptors, lostMs: lostMs + inheritedMs(task), isShared: false });
  if (list.length > MAX_INHERITANCES) list.shift();
  inheritances.set(framework, list);
}

function hasSameAmounts({ resources = [] }: TaskInfo, { resources: former }: Inheritance): boolean {
  const amounts = new Map<string, number>();
  for (const { name, scalar = 0 } of resources) amounts.set(name, (amounts.get(name) ?? 0) + scalar);
  return [...former.scalarQuantities()].every(([name, milli]) => Math.round(1000 * (amounts.get(name) ?? 0)) === milli);
}

/**
 * If this task replaces a preempted task, returns the preempted task's record. Tasks are matched by name. Some
 * frameworks rename a task when they relaunch it, so the fallback is the first preempted task with the same resources.
 * Jobs need no fallback, because they reuse their task names.
 */
function inherit(list: Inheritance[], task: TaskInfo, { role, framework }: Offer): Inheritance | undefined {
  const named = list.findIndex((one) => one.role === role && one.name === task.name);
  if (named >= 0) return list.splice(named, 1)[0];
  if (framework.usesQueue) return undefined;

  const alike = list.find((one) => !one.isShared && one.role === role && hasSameAmounts(task, one));
  if (alike !== undefined) alike.isShared = true;
  return alike;
}

function labelled(own: PreemptionState, offer: Offer, task: TaskInfo, priority: number, gang?: string): TaskInfo {
  const inherited = inherit(own.inheritances.get(offer.framework) ?? [], task, offer);
  const defaults = [
    [PREEMPTION_LABELS.priority, priority === 0 ? undefined : String(priority)],
    [PREEMPTION_LABELS.gang, gang],
    [PREEMPTION_LABELS.lent, offer.planned?.untilMs === undefined ? undefined : 'true'],
    [PREEMPTION_LABELS.preemptedFor, inherited?.preemptors.join(' ')],
    [PREEMPTION_LABELS.lostSeconds, inherited === undefined ? undefined : String(Math.round(inherited.lostMs / 1000))],
  ] as const;
  const given = task.labels ?? [];
  const kept = given.filter(({ key }) => !OF_MASTER.has(key));
  const added = defaults.flatMap(([key, value]): Label[] => {
    return value === undefined || labelValue(kept, key) !== undefined ? [] : [{ key, value }];
  });
  return added.length === 0 && kept.length === given.length ? task : { ...task, labels: [...kept, ...added] };
}

/**
 * Adds the preemption labels to the tasks of an ACCEPT. Priority and gang labels that the framework has set are kept.
 */
export function labelTasks(state: MasterState, framework: Framework, call: MessageOf<'ACCEPT'>): MessageOf<'ACCEPT'> {
  const { preemption: own } = state;
  if (own === null || call.operations === undefined) return call;
  const offers = call.offerIds.flatMap((id) => findAcceptable(state, id) ?? []);
  if (offers.length < call.offerIds.length || offers.some((offer) => offer.framework !== framework)) return call;
  const priorityOf = (offer: Offer): number => {
    const planned = offer.planned && state.allocator.preemption.plannedPriority(offer, offer.planned);
    return planned ?? own.priorities.get(offer) ?? 0;
  };
  const [offer] = offers.sort((a, b) => priorityOf(b) - priorityOf(a));
  if (offer === undefined) return call;
  const isUsed = offers.some((one) => own.freed.has(one)) && call.operations.some((one) => tasksOf(one).length > 0);
  if (isUsed) own.unused.delete(framework);
  const priority = priorityOf(offer);
  const operations = call.operations.map((operation, at): OperationMessage => {
    const { launch, launchGroup } = operation;
    if (operation.type === 'LAUNCH' && launch !== undefined) {
      const taskInfos = launch.taskInfos.map((task) => labelled(own, offer, task, priority, offer.gang?.id));
      return { ...operation, launch: { ...launch, taskInfos } };
    }
    if (launchGroup === undefined) return operation;
    const tasks = launchGroup.taskGroup.tasks.map((task) => labelled(own, offer, task, priority, `${offer.id}.${at}`));
    return { ...operation, launchGroup: { ...launchGroup, taskGroup: { tasks } } };
  });
  return { ...call, operations };
}
