/** What preemption knows about a task: its labels, how long it has run, and when it last saved its work. */
import { parseDuration } from '../../../base/duration.js';
import { labelValue, PREEMPTION_LABELS } from '../../../protocol/messages/preemption-labels.js';
import type { TaskStatus } from '../../../protocol/messages/task.js';
import { Resources } from '../../../resources/resources.js';
import { isSelfOrAncestor } from '../../../resources/role-name.js';
import type { MasterState, RecordedStatus, Task } from '../state.js';
import { ResourceSum } from '../resource-sums.js';
import { hasReleasedResources } from '../usage.js';
import type { Cause, PreemptionState } from './model.js';

const NUMBER = /^-?\d{1,15}(\.\d+)?$/;

export function isLive(task: Task): boolean {
  return task.agent !== null && !hasReleasedResources(task.state);
}

export function sumOf(tasks: readonly Task[]): Resources {
  if (tasks.length <= 1) return tasks[0]?.resources ?? Resources.EMPTY;
  const sum = new ResourceSum();
  for (const { resources } of tasks) sum.add(resources);
  return sum.total();
}

function labelOf({ extras }: Task, name: keyof typeof PREEMPTION_LABELS): string | undefined {
  return labelValue(extras.labels, PREEMPTION_LABELS[name]);
}

/** Parses a label's value; null if it is not a number. */
function numberOf(text: string | undefined): number | null {
  return text !== undefined && NUMBER.test(text) ? Number(text) : null;
}

/** A task's current priority. A job's priority can change while its tasks run, so it is read from the queue. */
export function priorityOf({ allocator }: MasterState, task: Task): number {
  const client = { frameworkId: task.framework.id, role: task.role };
  return allocator.queue.priorityOfTask(client, task.name) ?? numberOf(labelOf(task, 'priority')) ?? 0;
}

/** The key of the task's gang, if any. It includes the role, since a gang cannot span roles. */
export function gangOf(task: Task): string | undefined {
  const name = labelOf(task, 'gang');
  return name === undefined ? undefined : `${task.role} ${name}`;
}

export function isLent(task: Task): boolean {
  return labelOf(task, 'lent') !== undefined;
}

/** The running time that earlier runs of the task lost. */
export function inheritedMs(task: Task): number {
  return 1000 * Math.max(0, numberOf(labelOf(task, 'lostSeconds')) ?? 0);
}

/** The preemptors that displaced earlier runs of this task. */
export function formerPreemptors(task: Task): string[] {
  return labelOf(task, 'preemptedFor')?.split(' ') ?? [];
}

/**
 * Formats a preemptor as an entry of the `preemptedFor` label. The text is for people; the master uses only the number
 * of entries.
 */
export function preemptorLabel({ frameworkId, role, request, name }: Cause): string {
  return `${frameworkId}:${role}:${request.priority ?? 0}${name === undefined ? '' : `:${name}`}`.replaceAll(' ', '_');
}

/**
 * How long a task is safe from preemption after its relaunch: `waitMs` times the number of its earlier preemptions.
 * This prevents preemption loops (invariant P5 in docs/internals/preemption.md).
 */
export function respiteMs({ settings }: PreemptionState, task: Task): number {
  return formerPreemptors(task).length * settings.waitMs;
}

/**
 * How long a task must run before it can be preempted. Returns Infinity if its labels forbid preemption, or are
 * invalid.
 */
export function minRuntimeMs({ settings }: PreemptionState, task: Task): number {
  const { minRuntimeMs: least, protectedRoles } = settings;
  if (task.extras.labels === undefined) return least;
  if (protectedRoles?.some((role) => isSelfOrAncestor(role, task.role)) === false) return least;
  if ((labelOf(task, 'preemptible') ?? 'true') !== 'true') return Infinity;
  const text = labelOf(task, 'minRuntime') ?? '0';
  const seconds = numberOf(text);
  return Math.max(least, seconds === null ? (parseDuration(text) ?? Infinity) : 1000 * seconds);
}

function isCheckpoint({ labels }: RecordedStatus): boolean {
  return labelValue(labels, PREEMPTION_LABELS.checkpoint) !== undefined;
}

function timeOf({ timestamp }: RecordedStatus, nowMs: number): number {
  return Math.min(nowMs, timestamp === undefined ? Infinity : 1000 * timestamp);
}

/** When a task started and last checkpointed. For tasks from before a failover, this is read from their statuses. */
export function progressOf(
  { progress }: PreemptionState,
  task: Task,
  nowMs: number,
): { readonly startedMs: number; savedMs: number } {
  const known = progress.get(task);
  if (known !== undefined) return known;
  const [first] = task.statuses;
  const startedMs = first === undefined ? nowMs : timeOf(first, nowMs);
  const saved = task.statuses.findLast(isCheckpoint);
  return { startedMs, savedMs: saved === undefined ? startedMs : timeOf(saved, nowMs) };
}

/**
 * Records the task's start time and, if `status` reports a checkpoint, the time of that checkpoint. Call this before
 * adding `status` to `task.statuses`, where it may replace the older status from which the start time is read.
 */
export function noteProgress(preemption: PreemptionState, task: Task, status: TaskStatus, nowMs: number): void {
  const known = progressOf(preemption, task, nowMs);
  if (isCheckpoint(status)) known.savedMs = Math.max(known.savedMs, timeOf(status, nowMs));
  preemption.progress.set(task, known);
}

/** The running time that is lost if the task is killed at this time. */
export function lostMs(preemption: PreemptionState, task: Task, atMs: number): number {
  return Math.max(0, atMs - progressOf(preemption, task, atMs).savedMs);
}
