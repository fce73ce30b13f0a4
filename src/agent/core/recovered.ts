/**
 * Reconstructs the state of a former run from its checkpoint records (checkpoint.ts). Invalid records are skipped and
 * reported; the caller decides whether to continue.
 */
import type { AgentOperation } from '../../protocol/messages/agent.js';
import type { VolumeUse } from '../../protocol/messages/volume-use.js';
import type { CheckpointOf, CheckpointRecord, CheckpointType } from '../../protocol/stored/checkpoint.js';
import type { Resource } from '../../protocol/messages/common.js';
import type { AgentInfo, FrameworkInfo } from '../../protocol/messages/framework.js';
import type { DrainConfig } from '../../protocol/messages/operator-shapes.js';
import type { ContainerId, FrameworkId } from '../../protocol/schema/schema.js';
import type { ExecutorInfo, StatusUpdate, TaskInfo } from '../../protocol/messages/task.js';
import { KEYS, resourceChangeKey } from './checkpoint.js';

export interface RecoveredTask {
  readonly info: TaskInfo;
  /** Oldest first. Only the latest are kept for a task with very many. */
  readonly updates: readonly StatusUpdate[];
  /** Number of the first of `updates`, counted from the task's first update. */
  readonly firstUpdate: number;
  /** Number of acknowledged `updates`. */
  readonly acknowledged: number;
  readonly deviceIds?: readonly string[];
}

export interface RecoveredExecutor {
  readonly containerId: ContainerId;
  readonly info: ExecutorInfo;
  readonly directory: string;
  readonly user: string | null;
  readonly generated: boolean;
  readonly sentTask: boolean;
  readonly mounts?: readonly string[];
  readonly deviceIds?: readonly string[];
  /** Null if the agent crashed before it recorded the process. */
  readonly forked: { readonly pid: number; readonly startTicks: number } | null;
  readonly tasks: readonly RecoveredTask[];
}

export interface RecoveredFramework {
  readonly info: FrameworkInfo & { readonly id: FrameworkId };
  readonly executors: readonly RecoveredExecutor[];
}

export interface RecoveredAgent {
  /** Null if the agent was never registered. */
  readonly agentInfo: AgentInfo | null;
  /** The address at which executors reconnect to the agent. */
  readonly endpoint: string | null;
  readonly bootId: string | null;
  /** Absent in work directories of versions before 0.4.0. */
  readonly tokens?: CheckpointOf<'LINEAGE'>;
  readonly clusterId?: string;
  readonly volumeUses?: readonly VolumeUse[];
  readonly resources: readonly Resource[];
  /** Changes of `resources`, oldest first. */
  readonly resourceChanges: readonly CheckpointOf<'RESOURCES_CHANGE'>[];
  readonly drainConfig: DrainConfig | null;
  readonly frameworks: readonly RecoveredFramework[];
  readonly operations: readonly AgentOperation[];
  /** Skipped records with the reason. */
  readonly errors: readonly string[];
}

export type CheckpointEntry = readonly [key: string, record: CheckpointRecord];

interface TaskDraft {
  record: CheckpointOf<'TASK'> | null;
  readonly updates: Map<number, StatusUpdate>;
  readonly acks: Set<number>;
}

interface RunDraft {
  executor: CheckpointOf<'EXECUTOR'> | null;
  forked: CheckpointOf<'PROCESS'> | null;
  readonly tasks: Map<string, TaskDraft>;
}

interface Draft {
  readonly single: Map<string, CheckpointRecord>;
  readonly resourceChanges: Map<string, CheckpointOf<'RESOURCES_CHANGE'>>;
  readonly frameworks: Map<string, FrameworkInfo>;
  readonly runs: Map<string, RunDraft>;
  readonly operations: AgentOperation[];
  readonly volumeUses: VolumeUse[];
  readonly errors: string[];
}

/** Reconstructs the state from checkpoint records. `unreadable` lists records that could not be read. */
export function recoverAgent(entries: Iterable<CheckpointEntry>, unreadable: readonly string[] = []): RecoveredAgent {
  const errors = [...unreadable];
  const draft: Draft = {
    single: new Map(),
    resourceChanges: new Map(),
    frameworks: new Map(),
    runs: new Map(),
    operations: [],
    volumeUses: [],
    errors,
  };
  for (const [key, record] of entries) if (!sort(draft, key, record)) draft.errors.push(`${key}: unexpected record`);
  const agent = only(draft, KEYS.agent, 'AGENT');
  const resources = only(draft, KEYS.resourcesTarget, 'RESOURCES') ?? only(draft, KEYS.resources, 'RESOURCES');
  const tokens = only(draft, KEYS.lineage, 'LINEAGE');
  const cluster = only(draft, KEYS.cluster, 'CLUSTER');
  return {
    agentInfo: agent?.agentInfo ?? null,
    endpoint: agent?.endpoint ?? null,
    bootId: only(draft, KEYS.boot, 'BOOT')?.bootId ?? null,
    ...(tokens === null ? {} : { tokens }),
    ...(cluster === null ? {} : { clusterId: cluster.clusterId }),
    ...(draft.volumeUses.length === 0 ? {} : { volumeUses: draft.volumeUses }),
    resources: resources?.resources ?? [],
    resourceChanges: changesOf(draft),
    drainConfig: only(draft, KEYS.drain, 'DRAIN')?.config ?? null,
    frameworks: frameworksOf(draft),
    operations: draft.operations,
    errors: draft.errors,
  };
}

/** The changes in order, up to the first missing one. */
function changesOf({ resourceChanges: records, errors }: Draft): CheckpointOf<'RESOURCES_CHANGE'>[] {
  const changes: CheckpointOf<'RESOURCES_CHANGE'>[] = [];
  for (let n = 0; n < records.size; n++) {
    const change = records.get(resourceChangeKey(n));
    if (change === undefined) {
      errors.push(`${resourceChangeKey(n)}: missing record`);
      break;
    }
    changes.push(change);
  }
  return changes;
}

function only<K extends CheckpointType>(draft: Draft, key: string, type: K): CheckpointOf<K> | null {
  const record = draft.single.get(key);
  if (record === undefined) return null;
  if (record.type === type) return record as CheckpointOf<K>;
  draft.errors.push(`${key}: unexpected record type ${record.type}`);
  return null;
}

/** Assigns a record by its key; returns false if the key is invalid. */
function sort(draft: Draft, key: string, record: CheckpointRecord): boolean {
  const [kind, id, ...rest] = key.split('/');
  if (id === undefined) {
    draft.single.set(key, record);
    return true;
  }
  if (kind === 'resources.changes') {
    if (record.type !== 'RESOURCES_CHANGE') return false;
    draft.resourceChanges.set(key, record);
    return true;
  }
  if (kind === 'volume_uses') {
    if (record.type !== 'VOLUME_USE') return false;
    draft.volumeUses.push(record.use);
    return true;
  }
  if (kind === 'frameworks') {
    if (record.type !== 'FRAMEWORK' || record.frameworkInfo.id !== id) return false;
    draft.frameworks.set(id, record.frameworkInfo);
    return true;
  }
  if (kind === 'operations') {
    if (record.type !== 'OPERATION') return false;
    draft.operations.push(record.operation);
    return true;
  }
  if (kind !== 'runs') return false;
  let run = draft.runs.get(id);
  if (run === undefined) draft.runs.set(id, (run = { executor: null, forked: null, tasks: new Map() }));
  return sortRun(run, rest, record);
}

function sortRun(run: RunDraft, [what, taskId, ...rest]: readonly string[], record: CheckpointRecord): boolean {
  if (what === 'executor.info' && record.type === 'EXECUTOR') run.executor = record;
  else if (what === 'forked.pid' && record.type === 'PROCESS') run.forked = record;
  else if (what === 'tasks' && taskId !== undefined) return sortTask(run, taskId, rest, record);
  else return false;
  return true;
}

function sortTask(run: RunDraft, taskId: string, [what, number]: readonly string[], record: CheckpointRecord): boolean {
  let task = run.tasks.get(taskId);
  if (task === undefined) run.tasks.set(taskId, (task = { record: null, updates: new Map(), acks: new Set() }));
  const n = Number(number);
  if (what === 'task.info' && record.type === 'TASK' && record.taskInfo.taskId === taskId) task.record = record;
  else if (what === 'updates' && record.type === 'UPDATE' && Number.isInteger(n)) {
    task.updates.set(n, record.update);
  } else if (what === 'acks' && record.type === 'ACKNOWLEDGEMENT' && Number.isInteger(n)) task.acks.add(n);
  else return false;
  return true;
}

function frameworksOf(draft: Draft): RecoveredFramework[] {
  const executors = new Map<string, RecoveredExecutor[]>();
  for (const [containerId, run] of draft.runs) {
    const { executor } = run;
    if (executor === null || !draft.frameworks.has(executor.frameworkId)) {
      const missing = executor === null ? 'executor.info' : `framework ${executor.frameworkId}`;
      draft.errors.push(`runs/${containerId}: missing ${missing}`);
      continue;
    }
    const list = executors.get(executor.frameworkId) ?? [];
    executors.set(executor.frameworkId, list);
    list.push(executorOf(draft, containerId as ContainerId, executor, run));
  }
  return [...draft.frameworks].map(([id, info]) => ({
    info: { ...info, id: id as FrameworkId },
    executors: executors.get(id) ?? [],
  }));
}

function executorOf(
  draft: Draft,
  containerId: ContainerId,
  executor: CheckpointOf<'EXECUTOR'>,
  run: RunDraft,
): RecoveredExecutor {
  const { executorInfo: info, directory, user = null, generated, sentTask, mounts } = executor;
  const forked = run.forked === null ? null : { pid: run.forked.pid, startTicks: run.forked.startTicks };
  const tasks: RecoveredTask[] = [];
  for (const [taskId, task] of run.tasks) {
    const recovered = taskOf(task);
    if (recovered === null) draft.errors.push(`runs/${containerId}/tasks/${taskId}: incomplete records`);
    else tasks.push(recovered);
  }
  const held = { ...devicesIn(executor), ...(mounts && { mounts }) };
  return { containerId, info, directory, user, generated, sentTask, forked, tasks, ...held };
}

function devicesIn({ deviceIds }: CheckpointOf<'EXECUTOR' | 'TASK'>): Pick<RecoveredTask, 'deviceIds'> {
  return deviceIds === undefined ? {} : { deviceIds };
}

/** Validates that updates are numbered without gaps and acknowledged in order; null if not. */
function taskOf({ record, updates, acks }: TaskDraft): RecoveredTask | null {
  if (record === null) return null;
  const numbers = [...updates.keys()].sort((a, b) => a - b);
  const first = numbers[0] ?? 0;
  const inOrder = numbers.every((n, i) => n === first + i);
  const acknowledged = numbers.findIndex((n) => !acks.has(n));
  const count = acknowledged < 0 ? numbers.length : acknowledged;
  if (!inOrder || acks.size !== count) return null;
  const ordered = numbers.map((n) => updates.get(n)!);
  return { info: record.taskInfo, updates: ordered, firstUpdate: first, acknowledged: count, ...devicesIn(record) };
}
