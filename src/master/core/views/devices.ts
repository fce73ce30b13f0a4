/** Lists an agent's devices as JSON, with the task that uses each device. */
import type { DeviceJson } from '../../../protocol/master-responses.js';
import type { DeviceReport } from '../../../protocol/messages/agent.js';
import type { Agent, MasterState } from '../state.js';
import type { Visibility } from './visibility.js';

function holderOf(state: MasterState, device: DeviceReport, visibility: Visibility): Partial<DeviceJson> {
  const { frameworkId, taskId, executorId } = device;
  const framework = frameworkId === undefined ? undefined : state.frameworks.get(frameworkId);
  if (framework === undefined || visibility?.framework(framework) === false) return {};
  const task = taskId === undefined ? undefined : framework.tasks.get(taskId);
  if (task !== undefined && visibility?.task(task) !== false) return { framework_id: framework.id, task_id: task.id };
  if (executorId === undefined) return {};
  const executor = [...framework.executors].find(({ info }) => info.executorId === executorId);
  if (executor === undefined || visibility?.executor(executor) === false) return {};
  return { framework_id: framework.id, executor_id: executor.info.executorId };
}

export function viewDevices(state: MasterState, agent: Agent, visibility: Visibility): DeviceJson[] {
  const unused = agent.link === null ? 'unknown' : 'free';
  return (agent.devices ?? []).map((device) => {
    const { resource, id, model, memoryMb, isLost, frameworkId } = device;
    const use = frameworkId === undefined ? unused : 'used';
    const memory = memoryMb === undefined ? {} : { memory_mb: memoryMb };
    return { resource, id, model, ...memory, state: isLost ? 'lost' : use, ...holderOf(state, device, visibility) };
  });
}
