/** What history and agents say has happened to the jobs of one name. All sources lead to these records. */
import { hasEnded, outcomeOf } from '../../../framework/task/core/outcome.js';
import type { Task } from '../../../master/core/state.js';
import { indicesOf } from '../../../master/core/tasks/ranges.js';
import { labelValue } from '../../../protocol/messages/preemption-labels.js';
import { rangeIdsOf, rangeOf } from '../../../protocol/messages/ranges.js';
import type { TaskStatus } from '../../../protocol/messages/task.js';
import type { VolumeUse } from '../../../protocol/messages/volume-use.js';
import type { AgentId, FrameworkId, TaskId } from '../../../protocol/schema/schema.js';
import { sequenceIn } from '../../../protocol/task-sequence.js';
import { type JobNote, type JobRun, type Labels, type Mark, runIn } from '../../../protocol/stored/job-runs.js';
import type { Quantities } from '../../../resources/quantities.js';
import { SPEC_HASH_LABEL } from '../changed-fields.js';
import { numberLabelOf, stampIn } from './task-stamp.js';

/** An index has begun with this task. */
export interface Attempt {
  /** As lists have it, so each index of a range has its own. */
  readonly id: TaskId;
  readonly sequence: number;
  readonly index: number;
  readonly principal: string | null;
  readonly role: string;
  readonly agentId: AgentId;
  readonly startedMs: number;
  /** Null if it is not known. */
  readonly end: TaskStatus | null;
  /** Null unless an agent has reported the task. */
  readonly labels: Labels | null;
  readonly hostname?: string | undefined;
  readonly frameworkId?: FrameworkId;
  readonly user?: string | undefined;
  readonly amounts?: Quantities;
}

export interface Evidence {
  /** By index. Releases until 0.7.0 noted the uses of volumes in the history, and not on the agents. */
  readonly volumeUses: Map<number, Pick<VolumeUse, 'taskId' | 'labels'> & Pick<Attempt, 'agentId'>>;
  readonly attempts: Map<TaskId, Attempt>;
  /** The latest one. */
  note: JobNote | null;
  /** Those of the run of `note`, in order. */
  marks: Mark[];
  /** The latest job of this name that has left the registry. */
  removal: { readonly sequence: number; readonly isDeleted: boolean } | null;
  /** The latest start that its job, a follower, has caught up with (followers.ts); 0: none. */
  takenStart: number;
  /** If that start is unknown: the last launch that the follower has taken for former results; 0: none. */
  lastOvertaken: number;
  /** Its job has repeated the calls in `note` and `marks`. */
  isReplayed: boolean;
  /** A job has taken this evidence, so it must not return after its removal. */
  isTaken: boolean;
}

export interface AllEvidence {
  /** By the name of the job. */
  readonly evidence: Map<string, Evidence>;
  /** Each needs a controller. */
  readonly principals: Set<string | null>;
  /** The highest number that a job may have had. */
  lastNumber: number;
  /** The highest sequence number that is known from before the restore. */
  lastSequence: number;
}

export function evidenceFor({ evidence }: AllEvidence, name: string): Evidence {
  if (!evidence.has(name))
    evidence.set(name, {
      volumeUses: new Map(),
      attempts: new Map(),
      note: null,
      marks: [],
      removal: null,
      takenStart: 0,
      lastOvertaken: 0,
      isReplayed: false,
      isTaken: false,
    });
  return evidence.get(name)!;
}

function noteNumbers(all: AllEvidence, number: number, ...sequences: number[]): void {
  all.lastNumber = Math.max(all.lastNumber, number);
  all.lastSequence = Math.max(all.lastSequence, ...sequences);
}

export function addRemoval(
  all: AllEvidence,
  name: string,
  number: number,
  removal: NonNullable<Evidence['removal']>,
): void {
  evidenceFor(all, name).removal = removal;
  noteNumbers(all, number, removal.sequence);
}

/** A master may have called a task lost whose agent knows its real end. */
function certaintyOf({ end }: Attempt): number {
  if (end === null) return 0;
  return outcomeOf(end) === 'lost' ? 1 : 2;
}

export function addAttempt(all: AllEvidence, name: string, attempt: Attempt): void {
  const { attempts } = evidenceFor(all, name);
  all.principals.add(attempt.principal);
  noteNumbers(all, stampIn(attempt.labels ?? []).number, attempt.sequence, runOfAttempt(attempt)?.sequence ?? 0);

  const known = attempts.get(attempt.id);
  if (known === undefined) return void attempts.set(attempt.id, attempt);

  const best = certaintyOf(attempt) > certaintyOf(known) ? attempt : known;
  attempts.set(attempt.id, { ...best, labels: known.labels ?? attempt.labels });
}

function addVolumeUses({ volumeUses }: Evidence, { run: { number }, specHash, marks }: JobNote): void {
  const labels = [numberLabelOf(number), ...(specHash === null ? [] : [{ key: SPEC_HASH_LABEL, value: specHash }])];
  for (const { taskId, agentId } of marks.filter((mark) => mark.type === 'launched')) {
    volumeUses.set(rangeIdsOf(taskId)!.first, { taskId, agentId, labels });
  }
}

/** REQUIRES: notes come in the order of their writes. */
export function addNote(all: AllEvidence, note: JobNote): void {
  const { run, principal, fields, changedMs, changedSequence } = note;
  const evidence = evidenceFor(all, run.outline.name);
  all.principals.add(principal);
  noteNumbers(all, run.number, run.sequence, note.after);
  if (note.isOfService === true) return addVolumeUses(evidence, note);

  const { note: former } = evidence;
  // A master that was restored earlier may have noted the state of its backup.
  if (former !== null && (run.sequence - former.run.sequence || changedSequence - former.changedSequence) < 0) return;

  if (former?.run.sequence !== run.sequence) evidence.marks = [];
  evidence.note = note;
  for (const mark of note.marks) {
    if (mark.type !== 'launched') {
      evidence.marks.push(mark);
      continue;
    }

    const { taskId: id, agentId } = mark;
    const place = { id, agentId, index: rangeIdsOf(id)!.first, principal, role: fields.role ?? '*' };
    addAttempt(all, run.outline.name, {
      ...place,
      sequence: sequenceIn(id),
      startedMs: changedMs,
      end: null,
      labels: null,
    });
  }
}

/** The indices that a task of a job has begun. Only the TASK_RUNNING of a range says which these are. */
export function attemptsIn(task: Task): Attempt[] {
  const { framework, role, agentId, user, resources, extras } = task;
  const { labels = [] } = extras;
  const { first } = rangeIdsOf(task.id)!;
  const isSplit = task.statuses.some(({ state }) => state === 'TASK_RUNNING');
  const namesItsIndices = isSplit || rangeOf({ taskId: task.id, labels }) === null;
  const owner = { principal: framework.info.principal ?? null, frameworkId: framework.id, role, user };

  return indicesOf(task).map(({ id, state, statuses, startedMs }, offset) => {
    const last = statuses.at(-1);
    const end = namesItsIndices && last?.state === state && hasEnded(last) ? { ...last, taskId: id } : null;
    return {
      id,
      sequence: sequenceIn(id),
      index: first + offset,
      agentId,
      startedMs,
      end,
      labels,
      amounts: resources.scalarQuantities(),
      ...owner,
    };
  });
}

export function runOfAttempt({ labels }: Attempt): JobRun | null {
  return labels === null ? null : runIn(labels);
}

/** The latest run that a note or a label names; of equal ones, the outline of the latest task. */
export function latestRun(note: JobNote | null, attempts: readonly Attempt[]): JobRun | null {
  const runs = [note?.run ?? null, ...attempts.map(runOfAttempt)].filter((run) => run !== null);
  return runs.reduce<JobRun | null>((latest, run) => (run.sequence >= (latest?.sequence ?? 0) ? run : latest), null);
}

/** The `workHashOf` of the latest description; null if no source has it. */
export function latestHash(note: JobNote | null, attempts: readonly Attempt[]): string | null {
  const labelled = attempts.findLast(({ labels }) => labels !== null);
  if (note !== null && (labelled === undefined || labelled.sequence < note.run.sequence)) return note.specHash;
  return labelValue(labelled?.labels ?? [], SPEC_HASH_LABEL) ?? null;
}
