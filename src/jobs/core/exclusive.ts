/**
 * Jobs with `exclusive`: an instance takes all cpus and GPUs of its agent that services leave. A request has fixed
 * amounts, so such a job has one for each size of agent. When an instance starts by one, it leaves all.
 */
import { mayRunOn, needsOf, type TaskTemplate } from '../../framework/task/core/template.js';
import type { QueuedRequestMessage } from '../../protocol/messages/demand.js';
import type { AgentId } from '../../protocol/schema/schema.js';
import type { AgentFacts } from './agent-watch.js';
import { countOf } from './policies.js';
import { type ControllerState, type Job, roleOf } from './state.js';
import { templateOf } from './task.js';

type Size = Readonly<Record<'cpus' | 'gpus', number>>;

/** It follows the id of a request, for all sizes but the smallest. */
const SIZE_SUFFIX = /\/size\/[^/]*$/;

/** Null if an instance cannot run there. */
function sizeOn(job: Job, facts: AgentFacts | undefined): Size | null {
  const template = templateOf(job.stored.spec);
  if (facts === undefined || !mayRunOn(template, facts)) return null;
  const usable = facts.total.nonRevocable().allocatableTo(roleOf(job));
  const left = (name: keyof Size): number => Math.round(1000 * usable.amount(name) - facts.services[name]) / 1000;
  const size = { cpus: left('cpus'), gpus: left('gpus') };
  const needs = needsOf(template);
  return size.cpus > 0 && size.cpus >= needs.amount('cpus') && size.gpus >= needs.amount('gpus') ? size : null;
}

/** The template of a job with the amounts that it takes on an agent; null if it cannot run there. */
export function templateOn({ agents }: ControllerState, job: Job, agentId: AgentId): TaskTemplate | null {
  const template = templateOf(job.stored.spec);
  if (job.stored.spec.exclusive !== true) return template;
  const size = sizeOn(job, agents?.get(agentId));
  return size === null ? null : { ...template, resources: { ...template.resources, ...size } };
}

/** The suitable agents by size, the smallest first. */
function sizesOf({ agents }: ControllerState, job: Job): { size: Size; key: string; ids: AgentId[] }[] {
  const sizes = new Map<string, { size: Size; key: string; ids: AgentId[] }>();
  for (const [id, facts] of agents ?? []) {
    const size = sizeOn(job, facts);
    if (size === null) continue;
    const key = `${size.cpus}-${size.gpus}`;
    const group = sizes.get(key) ?? { size, key, ids: [] };
    group.ids.push(id);
    sizes.set(key, group);
  }
  return [...sizes.values()].sort((a, b) => a.size.gpus - b.size.gpus || a.size.cpus - b.size.cpus);
}

/** The requests that stand for one of an exclusive job. */
export function bySize(state: ControllerState, job: Job, request: QueuedRequestMessage): QueuedRequestMessage[] {
  const sizes = request.count === 0 ? [] : sizesOf(state, job);
  if (sizes.length === 0) return [request];
  return sizes.map(({ size: { cpus, gpus }, key }, i) => ({
    ...request,
    ...(i === 0 ? {} : { id: `${request.id}/size/${key}`, running: 0 }),
    resources: { ...request.resources, cpus, ...(gpus === 0 ? {} : { gpus }) },
    excluded: [...(request.excluded ?? []), ...sizes.slice(i + 1).flatMap(({ ids }) => ids)],
  }));
}

/** The id of the request in which the instances wait, from that in an offer. */
export function withoutSize(id: string): string {
  return id.replace(SIZE_SUFFIX, '');
}

/** Why a waiting exclusive gang cannot start, however long it waits; empty if it can. */
export function sizeObstacle(state: ControllerState, job: Job): string {
  const { spec } = job.stored;
  if (spec.exclusive !== true || spec.gang !== true || job.ready.size === 0) return '';
  const most = Math.max(0, ...sizesOf(state, job).map(({ ids }) => ids.length));
  return most >= countOf(spec) ? '' : `it needs ${countOf(spec)} agents of one size; there are at most ${most}`;
}
