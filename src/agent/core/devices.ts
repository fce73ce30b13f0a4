/**
 * Assigns devices to tasks and executors, frees them, and reports them to the master (device-state.ts has the
 * invariants).
 *
 * The master only counts devices. It reuses those of a removed framework while its processes still run, and it does not
 * know which models are free. So a launch waits, in TASK_STAGING, until suitable devices are free. Progress: a launch
 * for which the agent has enough working devices starts when their holders have ended, since later launches cannot take
 * the devices that it waits for. Any other launch ends at once.
 */
import { MeteError } from '../../base/errors.js';
import type { DeviceReport } from '../../protocol/messages/agent.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import { type Device, hasModel, modelKey, modelsText } from '../../resources/devices.js';
import { resourcesToMessages } from '../../resources/message-form.js';
import { checkpointExecutor } from './checkpoint.js';
import {
  deviceCounts,
  devicesOfTask,
  freeDevices,
  hold,
  isActive,
  isTask,
  variablesIn,
  workingResources,
} from './device-state.js';
import type { Effects, EventOf } from './events.js';
import { deliver, executorExited } from './executors.js';
import { startExecutor } from './launch.js';
import { log, sendToMaster } from './send.js';
import {
  agentIdOf,
  type AgentState,
  type DeviceHolder,
  type DeviceState,
  droppedState,
  type Executor,
  type Task,
} from './state.js';
import { updateByAgent } from './task-status.js';

type Consumer = Task | Executor;

/** What a task or an executor needs of one kind of devices. */
interface Need {
  readonly consumer: Consumer;
  readonly resource: string;
  readonly count: number;
  /** As for `modelPattern`; absent: any. */
  readonly model: string | undefined;
}

/** Those with a model come first, since the others can take what is left. */
function needsOf(all: readonly Device[], consumers: readonly Consumer[]): Need[] {
  const needs = consumers.flatMap((consumer) =>
    [...deviceCounts(all, consumer.info.resources)].map(([resource, count]) => {
      const model = consumer.info.labels?.find(({ key }) => key === modelKey(resource))?.value;
      return { consumer, resource, count, model };
    }),
  );
  return needs.sort((a, b) => Number(a.model === undefined) - Number(b.model === undefined));
}

function suits({ resource, model }: Need, device: Device): boolean {
  try {
    return device.resource === resource && (model === undefined || hasModel(modelsText([device]), model));
  } catch (error) {
    if (error instanceof MeteError) return false;
    throw error;
  }
}

/**
 * Removes suitable devices from `free`, also if there are too few. It prefers the model with the most free devices: so
 * a task gets equal devices if it can, and scarce ones stay for tasks that name them.
 */
function takeFor(need: Need, free: Set<Device>): Device[] {
  const suitable = [...free].filter((device) => suits(need, device));
  const counts = new Map<string, number>();
  for (const { model } of suitable) counts.set(model, (counts.get(model) ?? 0) + 1);
  const peers = ({ model }: Device): number => counts.get(model) ?? 0;
  const taken = suitable.toSorted((a, b) => peers(b) - peers(a)).slice(0, need.count);
  for (const device of taken) free.delete(device);
  return taken;
}

/** The first need that these devices cannot meet together with the earlier ones. */
function unmetBy(devices: readonly Device[], needs: readonly Need[]): Need | undefined {
  const left = new Set(devices);
  return needs.find((need) => takeFor(need, left).length < need.count);
}

/** Ends the tasks of a launch that can never get its devices. If lost devices are the cause, it is not their fault. */
function refuse(state: AgentState, executor: Executor, needs: readonly Need[], unmet: Need, effects: Effects): void {
  const own = state.devices.all.filter(({ isWithheld }) => isWithheld !== true);
  const working = own.filter((device) => device.isLost !== true && suits(unmet, device)).length;
  const ofModel = unmet.model === undefined ? '' : ` of the model ${unmet.model}`;
  const text = `The task needs ${unmet.count} ${unmet.resource}${ofModel}, but the agent has ${working} that work`;
  const { framework } = executor;
  const to = unmetBy(own, needs) === undefined ? droppedState(framework) : 'TASK_FAILED';
  for (const { id, deviceIds } of [...executor.queued.values()]) {
    if (deviceIds !== undefined) continue;
    updateByAgent(state, framework, id, to, 'REASON_CONTAINER_LAUNCH_FAILED', text, executor.id, effects);
  }
}

/** A command gets the variables. A task of a custom executor has no process of its own, so they end its labels. */
function withVariables(info: TaskInfo, variables: Readonly<Record<string, string>>): TaskInfo {
  const entries = Object.entries(variables);
  const { command, labels = [] } = info;
  if (command === undefined) {
    const others = labels.filter(({ key }) => !Object.hasOwn(variables, key));
    return { ...info, labels: [...others, ...entries.map(([key, value]) => ({ key, value }))] };
  }
  const others = (command.environment?.variables ?? []).filter(({ name }) => !Object.hasOwn(variables, name));
  const environment = { variables: [...others, ...entries.map(([name, value]) => ({ name, value }))] };
  return { ...info, command: { ...command, environment } };
}

function tellTask(state: AgentState, task: Task): void {
  const own = devicesOfTask(state.devices, task);
  task.info = withVariables(task.info, variablesIn(state, task.executor, task.info.container, own));
}

/** Gives an executor and its queued tasks their devices, all or none. Returns whether it waits no longer. */
function serve(state: AgentState, executor: Executor, free: Set<Device>, effects: Effects): boolean {
  const { devices } = state;
  const isStarted = executor.deviceIds !== undefined;
  const tasks = [...executor.queued.values()].filter(({ deviceIds }) => deviceIds === undefined);
  if (tasks.length === 0 || (executor.state !== 'REGISTERING' && executor.state !== 'RUNNING')) {
    const exit = { type: 'ExecutorExited', at: state.nowMs, containerId: executor.containerId, status: -1 } as const;
    if (!isStarted) executorExited(state, exit, effects);
    return true;
  }
  const consumers = isStarted ? tasks : [executor, ...tasks];
  const needs = needsOf(devices.all, consumers);
  const unmet = unmetBy(
    devices.all.filter(({ isLost, isWithheld }) => isLost !== true && isWithheld !== true),
    needs,
  );
  if (unmet !== undefined) {
    refuse(state, executor, needs, unmet, effects);
    return serve(state, executor, free, effects);
  }
  const grants = needs.map((need) => ({ need, taken: takeFor(need, free) }));
  if (grants.some(({ need, taken }) => taken.length < need.count)) return false;
  for (const consumer of consumers) {
    const own = grants.filter(({ need }) => need.consumer === consumer).flatMap(({ taken }) => taken);
    hold(
      devices,
      consumer,
      own.map(({ id }) => id),
    );
  }
  for (const task of tasks) tellTask(state, task);
  if (isStarted) {
    if (grants.length > 0) confine(state, executor, effects);
    deliver(state, executor, effects);
  } else {
    if (needs.some(({ consumer }) => consumer === executor)) checkpointExecutor(executor, effects);
    startExecutor(
      state,
      executor,
      tasks.map(({ info }) => info),
      effects,
    );
  }
  return true;
}

function confine({ config }: AgentState, { containerId }: Executor, effects: Effects): void {
  if (config.deniesDevices) effects.push({ type: 'ConfineDevices', containerId });
}

function freeEnded(state: AgentState, effects: Effects): void {
  const { devices } = state;
  const shrunk = new Set<Executor>();
  for (const [id, holder] of devices.holders) {
    if (typeof holder === 'string' || isActive(holder)) continue;
    devices.holders.delete(id);
    devices.isReported = false;
    if (isTask(holder) && !holder.executor.generated && isActive(holder.executor)) shrunk.add(holder.executor);
  }
  for (const executor of shrunk) confine(state, executor, effects);
}

function holderFields(holder: DeviceHolder | undefined): Partial<DeviceReport> {
  if (holder === undefined || typeof holder === 'string') return {};
  if (isTask(holder)) return { frameworkId: holder.executor.framework.id, taskId: holder.id };
  return { frameworkId: holder.framework.id, executorId: holder.id };
}

/** Reports the devices and their holders to the master, and the resources without the lost devices. */
function report(state: AgentState, effects: Effects): void {
  const { all, holders } = state.devices;
  // A task keeps a device that its agent has given up in a restart.
  const listed = all.filter(({ id, isWithheld }) => isWithheld !== true || holders.has(id));
  const devices = listed.map(({ resource, id, model, memoryMb, isLost = false }): DeviceReport => {
    const memory = memoryMb === undefined ? {} : { memoryMb };
    return { resource, id, model, isLost, ...memory, ...holderFields(holders.get(id)) };
  });
  const totalResources = resourcesToMessages(workingResources(state));
  sendToMaster(state, { type: 'UPDATE_AGENT', agentId: agentIdOf(state), totalResources, devices }, effects);
}

/** Called after each event of an agent with devices. */
export function settleDevices(state: AgentState, effects: Effects): void {
  const { devices } = state;
  freeEnded(state, effects);
  if (devices.waiting.size > 0) {
    const free = new Set(freeDevices(devices));
    for (const executor of devices.waiting) if (serve(state, executor, free, effects)) devices.waiting.delete(executor);
  }
  if (state.exited) return;
  if (state.phase === 'RUNNING' && !devices.isReported) report(state, effects);
  devices.isReported = state.phase === 'RUNNING';
}

/** Tasks keep devices that are lost: only they can tell whether they still work. */
export function devicesChecked(state: AgentState, checked: readonly Device[], effects: Effects): void {
  const { devices } = state;
  const wereLost = new Set(devices.all.filter(({ isLost }) => isLost === true).map(({ id }) => id));
  devices.all = checked;
  for (const { id, isLost = false } of checked) {
    if (isLost === wereLost.has(id)) continue;
    log(effects, isLost ? 'warn' : 'info', isLost ? 'a device is lost' : 'a device works again', { id });
    devices.isReported = false;
  }
}

export function standaloneHolds({ holders }: DeviceState, { containerId, ids }: EventOf<'StandaloneDevices'>): void {
  for (const [id, holder] of holders) if (holder === containerId) holders.delete(id);
  for (const id of ids) holders.set(id, containerId);
}

/**
 * Gives devices to recovered tasks and executors that have no record of them, since a former release started them.
 * `cdiNamesOf`: those that the container of a task or executor was created with.
 */
export function adoptDevices(state: AgentState, cdiNamesOf: (containerId: string) => readonly string[]): void {
  const { devices } = state;
  const all = [...state.containers.values()].flatMap((executor) => [executor, ...executor.launched.values()]);
  const unknown = all.filter(({ deviceIds = [] }) => deviceIds.length === 0);
  const free = new Set(freeDevices(devices));
  const namesOf = (consumer: Consumer): readonly string[] => {
    if (!isTask(consumer)) return cdiNamesOf(consumer.containerId);
    return cdiNamesOf(consumer.statuses.at(-1)?.containerStatus?.containerId ?? consumer.executor.containerId);
  };
  const needs = needsOf(devices.all, unknown).map((need) => ({ need, names: namesOf(need.consumer) }));
  for (const { need, names } of needs.sort((a, b) => b.names.length - a.names.length)) {
    const named = [...free].filter(({ cdiName = '' }) => names.includes(cdiName));
    const taken = takeFor(need, new Set(named.length > 0 ? named : free));
    for (const device of taken) free.delete(device);
    hold(devices, need.consumer, [...(need.consumer.deviceIds ?? []), ...taken.map(({ id }) => id)]);
  }
}
