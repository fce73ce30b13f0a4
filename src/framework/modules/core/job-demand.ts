/**
 * The demand that a job states to the master. The first task on an agent also needs the resources of the executor, so
 * there are two requests, each for as many tasks as there are steps of work left.
 */
import type { DemandMessage } from '../../../protocol/messages/demand.js';
import type { ExecutorInfo } from '../../../protocol/messages/task.js';
import { type RequiredAttributes, requiring } from '../../task/core/attributes.js';
import { rolesOf, type SchedulerConfig } from '../../driver/core/scheduler-state.js';
import type { WorkSplitter } from './work-splitter.js';

/** The parts of a job's state that determine its demand. */
interface WaitingJob {
  readonly config: {
    readonly scheduler: Pick<SchedulerConfig, 'frameworkInfo'>;
    readonly needs: { readonly cpus: number; readonly memMb: number; readonly gpus?: number };
    readonly constraints?: RequiredAttributes;
    readonly executor: Pick<ExecutorInfo, 'resources'>;
    readonly priority?: number;
    readonly durationMs?: number;
  };
  readonly splitter: Pick<WorkSplitter, 'unassignedUnits'> & {
    readonly shape: Pick<WorkSplitter['shape'], 'stepUnits'>;
  };
  readonly waiting: readonly unknown[];
  readonly speculationWanted: number;
}

/** More tasks than a job runs until it states its demand again. */
const MAX_TASKS = 100_000;

/** The tasks that could start now. */
function countTasks({ splitter, waiting, speculationWanted }: WaitingJob): number {
  const steps = Math.ceil(splitter.unassignedUnits / (splitter.shape.stepUnits ?? 1));
  return Math.min(steps + waiting.length + speculationWanted, MAX_TASKS);
}

export function jobDemand(state: WaitingJob): DemandMessage {
  const { needs, constraints, executor, scheduler, priority, durationMs } = state.config;
  const [role = '*'] = rolesOf(scheduler.frameworkInfo);
  const task = new Map([['cpus', needs.cpus], ['mem', needs.memMb], ['gpus', needs.gpus ?? 0]]);
  const first = new Map(task);
  for (const { name, scalar = 0 } of executor.resources ?? []) first.set(name, (first.get(name) ?? 0) + scalar);
  const count = countTasks(state);
  const more = {
    ...requiring(constraints),
    ...(priority === undefined ? {} : { priority }),
    ...(durationMs === undefined ? {} : { durationMs }),
  };
  const requests = [first, task].flatMap((amounts) => {
    const resources = Object.fromEntries([...amounts].filter(([, amount]) => amount > 0));
    return count === 0 || Object.keys(resources).length === 0 ? [] : [{ resources, count, ...more }];
  });
  return { [role]: requests };
}
