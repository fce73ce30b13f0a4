/** The devices that an agent has reported. The scheduler needs them to count the agent's GPUs by model. */
import { hasModel, modelKey, modelsText } from '../../../resources/devices.js';
import type { Agent, MasterState } from '../state.js';

type Devices = NonNullable<Agent['devices']>;

function workingGpus(devices: Devices): Devices {
  return devices.filter(({ resource, isLost }) => resource === 'gpus' && !isLost);
}

/**
 * Resets the devices of an agent that has just registered. If it has several GPU models, no GPU counts as free until
 * the agent reports its devices.
 */
export function awaitDevices(state: MasterState, agent: Agent): void {
  const models = agent.info.attributes?.find(({ name }) => name === modelKey('gpus'))?.text?.split(',') ?? [];
  const isKnown = agent.devices !== undefined;
  agent.devices = undefined;

  // Call the allocator only if it may have old GPUs to forget, or the agent has several models. For speed, new agents
  // are added to the allocator in batches, and this call would flush the current batch early (allocator-batches.ts).
  const gpus = models.map((model) => ({ model, isFree: false }));
  if (isKnown || gpus.length > 1) state.allocator.queue.setGpus(agent.id, gpus);
}

export function setDevices({ allocator }: MasterState, agent: Agent, devices: Devices): void {
  agent.devices = devices;

  const gpus = workingGpus(devices).map((gpu) => {
    return { model: modelsText([gpu]), isFree: (gpu.taskId ?? gpu.executorId) === undefined };
  });
  allocator.queue.setGpus(agent.id, gpus);
}

/** The working GPUs of an agent that match the wanted model; null if it has not reported its devices. */
export function gpusWithModel({ devices }: Agent, wanted: string): Devices | null {
  return devices === undefined ? null : workingGpus(devices).filter((gpu) => hasModel(modelsText([gpu]), wanted));
}
