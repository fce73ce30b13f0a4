/**
 * The records of the agent's checkpoint and their keys. Keys follow the paths of Mesos' meta directory without
 * redundant parts: a container id is unique, so the key of a run needs no framework id.
 *
 *     agent.info, lineage, cluster                        resources.info, resources.target, drain_config, boot_id
 *     resources.changes/N                                 (changes since resources.info was written)
 *     frameworks/F/framework.info
 *     operations/U                                        volume_uses/V
 *     runs/C/executor.info                                runs/C/forked.pid
 *     runs/C/tasks/T/task.info                            runs/C/tasks/T/updates/N, runs/C/tasks/T/acks/N
 *
 * A `Checkpoint` effect is plain data. The driver of the core writes those of a turn before it performs any other
 * effect of the turn, so a crash cannot undo anything visible outside. Unlike in Mesos, all frameworks are recorded.
 * The tasks of one without `checkpoint` end with the agent, and only their records let its next run report that.
 */
import type { CheckpointOf, CheckpointRecord } from '../../protocol/stored/checkpoint.js';
import type { FrameworkId } from '../../protocol/schema/schema.js';
import type { StatusUpdate, TaskInfo, TaskStatus } from '../../protocol/messages/task.js';
import type { Effects } from './events.js';
import { agentIdOf, type AgentState, type Executor, type Framework, type Task } from './state.js';
import { MAX_REMEMBERED, type UpdateStream } from './status-updates.js';

export const KEYS = {
  form: 'form',
  boot: 'boot_id',
  agent: 'agent.info',
  lineage: 'lineage',
  cluster: 'cluster',
  resources: 'resources.info',
  resourcesTarget: 'resources.target',
  resourceChanges: 'resources.changes/',
  drain: 'drain_config',
  frameworks: 'frameworks/',
  operations: 'operations/',
  volumeUses: 'volume_uses/',
  runs: 'runs/',
} as const;

/** Digits of an update number, so that keys sort numerically. */
const DIGITS = 8;

export function frameworkKey(id: FrameworkId): string {
  return `frameworks/${id}/framework.info`;
}

/** Key prefix of a run; ends with a slash. */
export function runPath(containerId: string): string {
  return `runs/${containerId}/`;
}

/** Key of an executor's process, the only record that must not survive a reboot. */
export function processKey(containerId: string): string {
  return `${runPath(containerId)}forked.pid`;
}

export function taskPath(runOf: string, taskId: string): string {
  return `${runOf}tasks/${taskId}/`;
}

export function resourceChangeKey(n: number): string {
  return numbered(KEYS.resourceChanges, n);
}

function numbered(path: string, n: number): string {
  return `${path}${String(n).padStart(DIGITS, '0')}`;
}

/** Writes a record. Null removes it, or everything below a key that ends with a slash. */
export function checkpoint(effects: Effects, key: string, record: CheckpointRecord | null): void {
  effects.push({ type: 'Checkpoint', key, record });
}

/** The identity of a registered agent. */
export function checkpointAgent(state: AgentState, effects: Effects): void {
  if (agentIdOf(state) === '') return;
  checkpoint(effects, KEYS.agent, { type: 'AGENT', agentInfo: state.info, endpoint: state.config.endpoint });

  const { newBootId: bootId } = state.config;
  if (bootId !== null) checkpoint(effects, KEYS.boot, { type: 'BOOT', bootId });
}

/** Checkpoints a new or changed framework. */
export function checkpointFramework(framework: Framework, effects: Effects): void {
  framework.stored = true;
  checkpoint(effects, frameworkKey(framework.id), { type: 'FRAMEWORK', frameworkInfo: framework.info });
}

export function forgetFramework(framework: Framework, effects: Effects): void {
  if (framework.stored) checkpoint(effects, frameworkKey(framework.id), null);
  framework.stored = false;
}

function devicesField({ deviceIds = [] }: Task | Executor): { deviceIds?: string[] } {
  return deviceIds.length === 0 ? {} : { deviceIds: [...deviceIds] };
}

export function checkpointExecutor(executor: Executor, effects: Effects): void {
  const { path, framework, info, directory, user, generated, everSentTask, mounts = [] } = executor;
  const record: CheckpointOf<'EXECUTOR'> = {
    type: 'EXECUTOR',
    frameworkId: framework.id,
    executorInfo: info,
    directory,
    generated,
    sentTask: everSentTask,
    ...(user === null ? {} : { user }),
    ...devicesField(executor),
    ...(mounts.length === 0 ? {} : { mounts: [...mounts] }),
  };
  checkpoint(effects, `${path}executor.info`, record);
}

export function checkpointProcess(executor: Executor, pid: number, startTicks: number, effects: Effects): void {
  checkpoint(effects, processKey(executor.containerId), { type: 'PROCESS', pid, startTicks });
}

/** Removes an executor and its tasks from the checkpoint. */
export function forgetExecutor(executor: Executor, effects: Effects): void {
  checkpoint(effects, executor.path, null);
}

/** Drops the `data` of a task or a status, which may be large and is only needed by its receiver. */
export function withoutData<T extends TaskInfo | TaskStatus>(message: T): T {
  if (message.data === undefined) return message;
  const { data: _data, ...rest } = message;
  return rest as T;
}

/** Checkpoints a task at its delivery to the executor. */
export function checkpointTask(task: Task, effects: Effects): void {
  const { path } = task.executor;
  const record: CheckpointOf<'TASK'> = { type: 'TASK', taskInfo: withoutData(task.info), ...devicesField(task) };
  checkpoint(effects, `${taskPath(path, task.id)}task.info`, record);
}

/** Checkpoints the pending updates of a task again, below its present run. */
export function moveStream(stream: UpdateStream, { executor, id }: Task, effects: Effects): void {
  stream.path = taskPath(executor.path, id);
  stream.stored = 0;
  for (const update of stream.pending) checkpointUpdate(stream, update, effects);
}

/** Checkpoints the next update of a stream. */
export function checkpointUpdate(stream: UpdateStream, update: StatusUpdate, effects: Effects): void {
  const { path } = stream;
  if (path === null) return;
  checkpoint(effects, numbered(`${path}updates/`, stream.stored++), { type: 'UPDATE', update });
}

/** Checkpoints the acknowledgement of the oldest pending update of a running task. */
export function checkpointAcknowledgement(stream: UpdateStream, uuid: Uint8Array, effects: Effects): void {
  const { path } = stream;
  if (path === null) return;
  const n = stream.stored - stream.pending.length - 1;
  checkpoint(effects, numbered(`${path}acks/`, n), { type: 'ACKNOWLEDGEMENT', uuid });
  if (n < MAX_REMEMBERED) return;
  checkpoint(effects, numbered(`${path}updates/`, n - MAX_REMEMBERED), null);
  checkpoint(effects, numbered(`${path}acks/`, n - MAX_REMEMBERED), null);
}

/** Removes a task whose terminal update is acknowledged. */
export function forgetTask({ path }: UpdateStream, effects: Effects): void {
  if (path !== null) checkpoint(effects, path, null);
}
