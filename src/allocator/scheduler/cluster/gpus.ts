/**
 * Counts GPUs by model on agents that have several models. The agent chooses a task's GPUs, and reports its choice
 * later. Until then the scheduler assumes the worst: that the task took the model that a waiting request needs.
 */
import { hasModel } from '../../../resources/devices.js';
import type { SchedulerCache, Gpu, Host, Shape } from '../model.js';

const MATCHES = new WeakMap<readonly Gpu[], Map<string, readonly Gpu[]>>();

function matching(gpus: readonly Gpu[], wanted: string): readonly Gpu[] {
  const byModel = MATCHES.get(gpus) ?? new Map<string, readonly Gpu[]>();
  const found = byModel.get(wanted) ?? gpus.filter(({ model }) => hasModel(model, wanted));
  MATCHES.set(gpus, byModel.set(wanted, found));
  return found;
}

/**
 * Whether the tasks can use only some of the agent's GPUs: they require a GPU model, the agent has several models, and
 * not all of its GPUs match.
 */
export function usesSomeGpus({ gpuModel }: Shape, { gpus }: Host): boolean {
  return gpuModel !== null && gpus !== null && matching(gpus, gpuModel).length < gpus.length;
}

/**
 * How many GPUs of the required model the agent has, free or not, in thousandths (2 GPUs are 2000). REQUIRES: only some
 * of its GPUs have that model (`usesSomeGpus`).
 */
export function gpusOfModel({ gpuModel }: Shape, { gpus }: Host): number {
  return 1000 * matching(gpus!, gpuModel!).length;
}

/**
 * How many GPUs of the required model are certainly free on the agent, in thousandths. A GPU that is allocated, but not
 * yet reported as busy, is assumed to have that model. REQUIRES: only some GPUs have it (`usesSomeGpus`).
 */
export function freeGpusOfModel({ names }: SchedulerCache, { gpuModel }: Shape, { gpus, total, free }: Host): number {
  let allocated = 0;
  for (let at = names.indexOf('gpus'); at < total.length; at += names.length) allocated += total[at]! - free[at]!;

  const unreported = allocated - 1000 * gpus!.filter(({ isFree }) => !isFree).length;
  const reported = 1000 * matching(gpus!, gpuModel!).filter(({ isFree }) => isFree).length;
  return Math.max(0, reported - Math.max(0, unreported));
}

/**
 * Whether both shapes require a GPU model, and some GPU of the agent satisfies both. REQUIRES:
 * `usesSomeGpus(first, host)` is true.
 */
export function shareGpus(first: Shape, second: Shape, { gpus }: Host): boolean {
  if (second.gpuModel === null) return false;

  const own = matching(gpus!, first.gpuModel!);
  return matching(gpus!, second.gpuModel).some((gpu) => own.includes(gpu));
}

/** How many tasks can run on one agent with this amount of matching GPUs. */
export function tasksWithGpus({ names }: SchedulerCache, { kinds, amounts, least }: Shape, gpus: number): number {
  const at = kinds!.indexOf(names.indexOf('gpus'));
  if (gpus < least[at]!) return 0;

  return amounts[at] === 0 ? Infinity : Math.floor(gpus / amounts[at]!);
}
