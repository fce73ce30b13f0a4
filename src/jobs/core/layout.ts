/**
 * Jobs whose instances get their size when they are placed: with `exclusive`, `allMemory` or `tasks`. The request states
 * what the job needs, the scheduler resolves that on the agents that it chooses, and an instance takes its whole offer.
 */
import { cached } from '../../base/cached.js';
import { needsOf, type TaskTemplate } from '../../framework/task/core/template.js';
import type { QueuedRequestMessage } from '../../protocol/messages/demand.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import { toMilli } from '../../resources/amount.js';
import {
  addQuantities,
  NO_QUANTITIES,
  quantitiesFromRecord,
  quantitiesToRecord,
  subtractQuantities,
} from '../../resources/quantities.js';
import type { Resources } from '../../resources/resources.js';
import { requestOf } from './needs.js';
import { agentRangeOf } from './policies.js';
import { type Job, mayRun } from './state.js';
import { templateOf } from './task.js';

type Layout = NonNullable<QueuedRequestMessage['layout']>;

/** The resources of which an instance takes all that services leave. */
export function wholeOf({ exclusive, allMemory }: JobSpec): string[] {
  return [...(exclusive === true ? ['cpus', 'gpus'] : []), ...(allMemory === true ? ['mem'] : [])];
}

/** Null if each instance has the job's `resources`. */
export const layoutOf = cached((spec: JobSpec): Layout | null => {
  const whole = wholeOf(spec);
  if (spec.tasks === undefined) return whole.length === 0 ? null : { whole };

  const [minAgents, maxAgents] = agentRangeOf(spec.tasks);
  return { whole, perAgent: requestOf(spec).resources, minAgents, maxAgents };
});

/** What one of `tasks` needs. */
export function needsOfTask({ resources }: NonNullable<JobSpec['tasks']>): Record<string, number> {
  return Object.fromEntries(Object.entries({ cpus: 1, ...resources }).filter(([, amount]) => amount > 0));
}

/** For how many of `tasks` resources are enough. */
export function tasksIn(tasks: NonNullable<JobSpec['tasks']>, resources: Resources): number {
  const counts = Object.entries(needsOfTask(tasks)).map(([name, amount]) => resources.get(name) / toMilli(amount));
  return Math.floor(Math.min(tasks.count, ...counts));
}

/** The template of a job with the amounts that an instance takes of an offer. */
export function templateOn(spec: JobSpec, offered: Resources): TaskTemplate {
  const template = templateOf(spec);
  if (layoutOf(spec) === null) return template;

  const least = needsOf(template);
  const names = [...wholeOf(spec), ...(spec.tasks === undefined ? [] : Object.keys(needsOfTask(spec.tasks)))];
  const amounts = names.map((name) => [name, Math.max(least.amount(name), offered.amount(name))] as const);
  return { ...template, resources: { ...template.resources, ...Object.fromEntries(amounts) } };
}

/** What the instances that may run hold together beyond these amounts each. */
function surplusOf({ instances }: Job, each: Readonly<Record<string, number>>): Record<string, number> {
  const nominal = quantitiesFromRecord(each);
  let surplus = NO_QUANTITIES;
  for (const instance of instances.values()) {
    if (instance.size === null || !mayRun(instance)) continue;
    surplus = addQuantities(surplus, subtractQuantities(quantitiesFromRecord(instance.size), nominal));
  }
  return quantitiesToRecord(surplus);
}

/** Adds the layout of a job to one of its requests. With `tasks`, the request is for those instead of instances. */
export function addLayout(job: Job, request: QueuedRequestMessage): void {
  const { spec } = job.stored;
  const layout = layoutOf(spec);
  if (layout === null) return;

  if (spec.tasks !== undefined) {
    request.resources = needsOfTask(spec.tasks);
    request.count = request.count === 0 ? 0 : spec.tasks.count;
  }
  request.layout = layout;
  if ((request.running ?? 0) > 0) request.surplus = surplusOf(job, request.resources);
}
