/**
 * The devices of an agent and their holders.
 *
 * Invariants: a device has at most one holder. A task holds its devices from before its delivery until it is terminal,
 * an executor from before its start until it has exited. Both are checkpointed with the ids of their devices.
 */
import type { Resource } from '../../protocol/messages/common.js';
import { type Device, deviceVariables, type DeviceView } from '../../resources/devices.js';
import { withAtMost } from '../../resources/limit-scalar.js';
import type { Resources } from '../../resources/resources.js';
import { hasImage } from '../../protocol/container-images.js';
import type { ContainerInfo } from '../../protocol/messages/container.js';
import type { AgentState, DeviceHolder, DeviceState, Executor, Task } from './state.js';

export function isTask(holder: DeviceHolder): holder is Task {
  return typeof holder !== 'string' && 'stage' in holder;
}

/** How many devices of each kind these resources have, among the kinds that the agent has. */
export function deviceCounts(all: readonly Device[], resources: readonly Resource[] = []): Map<string, number> {
  const counts = new Map<string, number>();
  for (const { name, scalar = 0 } of resources) {
    if (scalar > 0 && all.some(({ resource }) => resource === name)) counts.set(name, (counts.get(name) ?? 0) + scalar);
  }
  return new Map([...counts].map(([name, amount]) => [name, Math.ceil(amount)]));
}

export function freeDevices({ all, holders }: DeviceState): Device[] {
  return all.filter(({ id, isLost, isWithheld }) => isLost !== true && isWithheld !== true && !holders.has(id));
}

/**
 * The resources of the agent without its lost devices. A lost device counts until its task or executor has ended: the
 * master subtracts what these use, and would else withhold one that works.
 */
export function workingResources({ devices: { all, holders }, config }: AgentState): Resources {
  const own = all.filter(({ isWithheld }) => isWithheld !== true);
  const counted = own.filter(({ id, isLost }) => isLost !== true || typeof holders.get(id) === 'object');
  let total = config.resources;
  for (const name of new Set(own.map(({ resource }) => resource))) {
    total = withAtMost(total, name, counted.filter(({ resource }) => resource === name).length);
  }
  return total;
}

/** Free devices for a container that does not wait for any. Throws if there are too few. */
export function pickDevices(devices: DeviceState, resources: readonly Resource[]): Device[] {
  return [...deviceCounts(devices.all, resources)].flatMap(([name, count]) => {
    const free = freeDevices(devices).filter(({ resource }) => resource === name);
    if (free.length < count) throw new Error(`The container needs ${count} ${name}, but ${free.length} are free`);
    return free.slice(0, count);
  });
}

/** The devices of a task. */
export function devicesOfTask({ all, holders }: DeviceState, task: Task): Device[] {
  return all.filter(({ id }) => holders.get(id) === task);
}

/** The devices of an executor and its tasks. */
export function devicesOfContainer({ all, holders }: DeviceState, executor: Executor): Device[] {
  return all.filter(({ id }) => {
    const holder = holders.get(id);
    return holder !== undefined && (isTask(holder) ? holder.executor : holder) === executor;
  });
}

/** The variables of processes with these devices in a container of an executor. */
export function variablesIn(
  { devices, config }: AgentState,
  { generated }: Executor,
  container: ContainerInfo | undefined,
  own: readonly Device[],
): Record<string, string> {
  let view: DeviceView = 'all';
  if (container?.type === 'DOCKER' || hasImage(container)) view = 'own';
  else if (config.deniesDevices) view = generated ? 'own' : 'some';
  return deviceVariables(devices.all, own, view);
}

/** The variables of an executor, for the devices that it and its tasks have now. */
export function executorDeviceVariables(state: AgentState, executor: Executor): Record<string, string> {
  if (state.devices.all.length === 0) return {};
  return variablesIn(state, executor, executor.info.container, devicesOfContainer(state.devices, executor));
}

/** Gives devices to a task or an executor. */
export function hold(devices: DeviceState, holder: Task | Executor, ids: readonly string[]): void {
  holder.deviceIds = ids;
  for (const id of ids) devices.holders.set(id, holder);
  if (ids.length > 0) devices.isReported = false;
}

export function isActive(holder: Task | Executor): boolean {
  if (!isTask(holder)) return holder.state !== 'TERMINATED';
  return (holder.stage === 'QUEUED' || holder.stage === 'LAUNCHED') && isActive(holder.executor);
}
