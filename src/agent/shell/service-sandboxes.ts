/** The sandboxes of services. A crash loop makes one for each start, so only the latest of an instance are kept. */
import { dirname } from 'node:path';
import { RecentMap } from '../../base/recent-map.js';
import { labelValue } from '../../protocol/messages/preemption-labels.js';
import { SERVICE_LABEL } from '../../protocol/messages/service-label.js';
import { type AgentState, allFrameworks, type Executor, type Task } from '../core/state.js';

const KEPT_SANDBOXES = 10;
const MAX_INSTANCES = 10_000;

export interface SurplusSandbox {
  readonly sandbox: string;
  /** The directory to remove. */
  readonly tree: string;
}

/** The task of an executor that runs an instance of a service. */
export function serviceTaskOf({
  framework,
  launched,
  terminated,
  completed,
  restartedTask,
}: Executor): Task | undefined {
  if (framework.info.runsJobs !== true) return undefined;

  const [task = restartedTask] = [...launched.values(), ...terminated.values(), ...completed];
  return labelValue(task?.info.labels, SERVICE_LABEL) === undefined ? undefined : task;
}

/** A command has an executor of its own, whose directory goes with its last run. */
function directoryOf({ directory, restartedTask }: Executor): SurplusSandbox {
  return { sandbox: directory, tree: restartedTask === undefined ? dirname(dirname(directory)) : directory };
}

/** Returns a function that finds the sandboxes that have become surplus. Those from before a restart expire by age. */
export function createSurplusFinder(state: AgentState): () => SurplusSandbox[] {
  const seen = new WeakSet<Executor>();
  const kept = new RecentMap<string, SurplusSandbox[]>(MAX_INSTANCES);

  return () =>
    allFrameworks(state)
      .flatMap(({ completedExecutors }) => completedExecutors)
      .flatMap((executor) => {
        const task = seen.has(executor) ? undefined : serviceTaskOf(executor);
        seen.add(executor);
        if (task === undefined) return [];

        const instance = `${executor.framework.id} ${task.info.name}`;
        const directories = [...(kept.get(instance) ?? []), directoryOf(executor)];
        kept.set(instance, directories.slice(-KEPT_SANDBOXES));
        return directories.slice(0, -KEPT_SANDBOXES);
      });
}
