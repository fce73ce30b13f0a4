/** What the container of an executor may use: the sum over the executor and its tasks, as in Mesos. */
import { MIB } from '../../base/size.js';
import { resourceLimits } from '../../containers/amounts.js';
import type { ResourceLimits } from '../../containers/cgroups/cgroup-files.js';
import type { Executor } from '../core/state.js';
import { executorResources } from '../core/views.js';

/** The executor itself, and tasks without `limits`, count with their requests. */
export function executorLimits(executor: Executor): ResourceLimits {
  const held = executorResources(executor);
  const requests = { cpus: held.get('cpus') / 1000, memoryBytes: Math.floor((held.get('mem') / 1000) * MIB) };
  const tasks = [...executor.queued.values(), ...executor.launched.values()];
  if (tasks.every(({ info }) => info.limits === undefined)) return requests;

  const all = tasks.map(({ info }) => resourceLimits(info.resources ?? [], info.limits));
  let { cpus: maxCpus, memoryBytes: maxMemoryBytes } = requests;
  for (const task of all) {
    maxCpus += (task.maxCpus ?? task.cpus) - task.cpus;
    maxMemoryBytes += (task.maxMemoryBytes ?? task.memoryBytes) - task.memoryBytes;
  }

  // A quota would also throttle the tasks that have no CPU limit.
  const needsQuota = all.every((task) => task.needsQuota === true);
  return { ...requests, maxCpus, maxMemoryBytes, needsQuota };
}
