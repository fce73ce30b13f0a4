/**
 * Jobs that the backup lacks. They get a description without a program, so they can be listed, awaited and stopped like
 * any other, but start nothing.
 */
import { defined } from '../../../base/defined.js';
import { MeteError } from '../../../base/errors.js';
import { MAX_INDICES, parseIndices, printIndices } from '../../../base/index-set.js';
import { withChanges } from '../../../protocol/live-fields.js';
import type { JobSpec } from '../../../protocol/messages/job.js';
import { labelValue } from '../../../protocol/messages/preemption-labels.js';
import { SERVICE_LABEL } from '../../../protocol/messages/service-label.js';
import { HOLDER_LABEL } from '../../../protocol/messages/task-signals.js';
import type { StoredJob } from '../../../protocol/stored/jobs.js';
import type { JobNote, JobRun } from '../../../protocol/stored/job-runs.js';
import { quantitiesToRecord } from '../../../resources/quantities.js';
import { SPEC_HASH_LABEL } from '../changed-fields.js';
import { checkJob, MAX_COUNT } from '../check-job.js';
import { startAfresh } from '../instance-calls.js';
import { addJob } from '../lifecycle.js';
import { isNumberName, newJobId, skipNumbers, takeNumbers } from '../numbers.js';
import { hasIndex, isLost, isService, numbersOf } from '../policies.js';
import { amend, type ControllerState, type Job, wantedCount } from '../state.js';
import { matchCount } from '../update.js';
import { changeSpec } from '../versions.js';
import { type Attempt, latestHash, latestRun } from './evidence.js';
import { noteInputsUsed } from './replay.js';
import { stampIn } from './task-stamp.js';

/** What the label of a task and a note both know of a job. */
function fieldsOf({ role, user, amounts, labels }: Attempt): JobNote['fields'] {
  const own = (labels ?? [])
    .filter(({ key }) => !key.startsWith('mete.'))
    .map(({ key, value = '' }) => [key, value] as const);
  return defined({
    role: role === '*' ? undefined : role,
    user,
    resources: amounts && quantitiesToRecord(amounts),
    labels: Object.fromEntries(own),
  });
}

/** Agents report labels as they have stored them, so an outline is checked like a submission. */
function checkedOutline(name: string, run: JobRun | null): JobSpec {
  if (run?.outline.name !== name || !isLost(run.outline)) return { name };

  try {
    checkJob({ ...run.outline, command: 'true' });
    return run.outline;
  } catch (error) {
    if (error instanceof MeteError) return { name };
    throw error;
  }
}

export function isOfService({ labels }: Attempt): boolean {
  return labelValue(labels ?? [], SERVICE_LABEL) !== undefined;
}

/** Gives a description the indices that have begun, since not every source says how many it had. */
function withIndices(spec: JobSpec, attempts: readonly Attempt[]): JobSpec {
  const begun = attempts.map(({ index }) => index);
  if (begun.every((index) => hasIndex(spec, index))) return spec;

  const count = begun.reduce((most, index) => Math.max(most, index + 1), 0);
  if (isService(spec) || spec.gang === true || spec.count !== undefined)
    return { ...spec, count: Math.min(count, MAX_COUNT) };

  const indices = new Set([...(parseIndices(spec.indices ?? '') ?? []), ...begun]);
  return { ...spec, indices: printIndices([...indices].sort((a, b) => a - b).slice(0, MAX_INDICES)) };
}

/** An agent that reports late may have further indices of a lost job. */
export function widenLost(state: ControllerState, job: Job, attempts: readonly Attempt[]): void {
  const spec = isLost(job.stored.spec) ? withIndices(job.stored.spec, attempts) : job.stored.spec;
  if (spec === job.stored.spec) return;

  amend(state, job, { spec });
  matchCount(state, job);
}

/** The fields of a job that was submitted at this time and sequence number, and has not changed. */
export function begunAt(
  atMs: number,
  at: number,
): Pick<StoredJob, `${'created' | 'changed'}${'Ms' | 'Sequence'}` | 'runSequence'> {
  return { createdMs: atMs, changedMs: atMs, createdSequence: at, changedSequence: at, runSequence: at };
}

/** REQUIRES: there is a note or an attempt, and all are of the latest run. `ports`: their names, for a service. */
export function addLostJob(
  state: ControllerState,
  name: string,
  note: JobNote | null,
  attempts: readonly Attempt[],
  ports: string[] = [],
): Job {
  const run = latestRun(note, attempts);
  const witness = attempts.findLast(({ labels }) => labels !== null) ?? attempts.at(-1);
  const fields = note?.fields ?? fieldsOf(witness!);
  const labels = { ...fields.labels, ...defined({ [SPEC_HASH_LABEL]: latestHash(note, attempts) ?? undefined }) };
  const hasHolders = attempts.some((one) => one.index > 0 && labelValue(one.labels ?? [], HOLDER_LABEL) !== undefined);
  const kind: Partial<JobSpec> = attempts.some(isOfService)
    ? { restart: 'always', ports }
    : { requeue: false, ...(hasHolders ? { gang: true, firstOnly: true } : {}) };
  const spec = withChanges(withIndices({ ...checkedOutline(name, run), ...fields, labels, ...kind }, attempts), {});

  const createdMs = run?.beginMs ?? attempts.reduce((first, one) => Math.min(first, one.startedMs), state.nowMs);
  const sequence = run?.sequence ?? attempts.reduce((first, one) => Math.min(first, one.sequence), Infinity);
  const given = run?.number ?? (isNumberName(name) ? Number(name) : 0);
  skipNumbers(state, given);
  const number = given === 0 || state.numbering.isNumberTaken(given) ? takeNumbers(state, numbersOf(spec)) : given;
  const owner = defined({ principal: state.principal ?? undefined, key: run?.key });
  const job = addJob(state, {
    spec,
    id: witness?.labels == null ? newJobId(state, number) : stampIn(witness.labels).jobId,
    number,
    ...owner,
    revision: run?.revision ?? 1,
    version: 1,
    ...begunAt(createdMs, sequence),
  });

  amend(state, job, {});
  matchCount(state, job);
  return job;
}

/** Gives a lost one-time job its description back. Its results stay, and the indices without one start. */
export function describeAgain(state: ControllerState, job: Job, spec: JobSpec): void {
  const count = wantedCount(job);
  changeSpec(state, job, spec);
  if (spec.tasks !== undefined) amend(state, job, { agentCount: count });
  noteInputsUsed(state, job);

  const unstarted = [...job.instances.values()].filter(
    ({ phase, ended, isCancelled }) => phase === 'failed' && ended === null && !isCancelled,
  );
  if (unstarted.length > 0) startAfresh(state, job, unstarted);
  else matchCount(state, job);
}
