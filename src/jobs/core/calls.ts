/** The calls of users. A change takes effect at once, and is answered when it is stored. */
import { type JobChanges, withChanges } from '../../protocol/live-fields.js';
import { unmetCondition } from './after.js';
import { adjust, redescribe, submit } from './apply.js';
import { countFault } from './check-job.js';
import {
  badRequest,
  type Change,
  conflict,
  type ControllerEffects,
  isDryRun,
  isSubmission,
  type JobCalled,
  namesOf,
  type Refusal,
} from './events.js';
import { cancel, requeue, sendSignal, startAfresh } from './instance-calls.js';
import { recreateJob, removeJob, stopJob } from './lifecycle.js';
import { outputRefusal } from './output-files.js';
import { countOf, isBatch, isLost, isOutdated, isService } from './policies.js';
import { noteDeletion } from './restore/deletions.js';
import { noteSoon } from './restore/take-notes.js';
import { retryOf } from './retry.js';
import { reopenRun, runIfDue, startRun } from './schedule.js';
import {
  amend,
  type ControllerState,
  hasTasks,
  isBetweenRuns,
  isIdle,
  isOver,
  type Job,
  lastRunOf,
  latestSpecOf,
  noteChanged,
} from './state.js';
import { continueUpdateSoon, rollBack, startUpdate } from './update.js';
import { changeSpec, isCompatible, previousOf, restoredSpec } from './versions.js';
import { useVolumes } from './volumes/calls.js';
import { outdatedText } from './volumes/later-versions.js';
import { rivalsText } from './volumes/texts.js';

/** The calls that need no description. */
const ENDING_CALLS: readonly Change['type'][] = ['STOP', 'CANCEL', 'SIGNAL', 'REMOVE', 'USE_VOLUMES'];

export function handleCall(state: ControllerState, event: JobCalled, effects: ControllerEffects): void {
  const { request, call, credential } = event;
  const outcome = isSubmission(call) ? submit(state, call, effects) : (change(state, call, effects) ?? []);
  if ('status' in outcome) {
    effects.push({ type: 'AnswerJobCall', request, name: namesOf(call)[0] ?? '', ...outcome, applied: [] });
    return;
  }
  const names = call.type === 'CREATE' ? outcome.map((applied) => applied.name) : namesOf(call);
  const name = names[0] ?? '';
  const isSigned = isSubmission(call) ? !isDryRun(call) : credential !== undefined;
  const signed = isSigned ? names.flatMap((each) => state.jobs.get(each) ?? []) : [];

  const unchanged = new Set(outcome.filter(({ action }) => action === 'unchanged').map((one) => one.name));
  const isChanged = ({ stored }: Job): boolean => !unchanged.has(stored.spec.name);

  // As in `submit`, a loop statement would slow down the calls after a large file.
  signed.filter((job) => job.stored.credential !== credential).forEach((job) => amend(state, job, { credential }));
  const changed = isSubmission(call) ? signed.filter(isChanged) : names.flatMap((each) => state.jobs.get(each) ?? []);
  if (call.type !== 'USE_VOLUMES') changed.forEach((job) => noteChanged(state, job));
  state.continuations.push({ type: 'answer', request, name, applied: outcome });
}

export function change(state: ControllerState, call: Change, effects: ControllerEffects): Refusal | null {
  const job = state.jobs.get(call.name);
  if (job === undefined) return { status: 404, message: `there is no job ${call.name}; mete jobs lists them` };
  if (isLost(job.stored.spec) && !ENDING_CALLS.includes(call.type)) {
    return badRequest(`a restore has lost the description of job ${call.name}; submit it again`);
  }

  runIfDue(state, job, effects); // a change must not drop a run that is due
  continueUpdateSoon(state, job, effects);
  switch (call.type) {
    case 'SCALE':
      return scale(state, job, call.count, effects);
    case 'STOP':
      if (job.stored.stopped !== true && !(call.ifActive === true && isOver(job))) stopJob(state, job);
      return null;
    case 'CANCEL':
      return cancel(state, job, call.indices);
    case 'ADJUST':
      return setFields(state, job, call.changes, effects);
    case 'HOLD':
    case 'RELEASE':
      return setHold(state, job, call.type === 'HOLD', effects);
    case 'REQUEUE':
      if (job.stored.stopped !== true) return requeue(state, job, call.indices);
      if (call.indices === undefined) return restart(state, job, effects);
      return conflict(`job ${call.name} is stopped; requeue all of it, or continue it with mete retry ${call.name}`);
    case 'SIGNAL':
      return sendSignal(state, job, call, effects);
    case 'RESTART':
      // A job that was refused continues under its new principal.
      if (call.takesOver === true && isUnfinishedRun(job)) return null;
      return restart(state, job, effects);
    case 'RETRY':
      return retry(state, job, effects);
    case 'ROLLBACK':
      return revert(state, job, call, effects);
    case 'USE_VOLUMES':
      return useVolumes(state, job, call.ids, effects);
    case 'REMOVE':
      return remove(state, job, call.volumes === true, call.makesRoom !== true);
  }
}

function isUnfinishedRun(job: Job): boolean {
  const { spec, stopped } = job.stored;
  return !isService(spec) && stopped !== true && !isOver(job) && !isBetweenRuns(job);
}

function scale(state: ControllerState, job: Job, count: number, effects: ControllerEffects): Refusal | null {
  const spec = { ...latestSpecOf(job), count };
  if (spec.everyAgent === true) {
    return badRequest(`job ${spec.name} runs on every agent; change its constraints instead`);
  }
  if (spec.indices !== undefined) return badRequest(`job ${spec.name} has a set of indices; change that instead`);
  if (spec.tasks !== undefined) return badRequest(`job ${spec.name} has \`tasks\`; change those instead`);
  const fault = countFault(spec);
  if (fault !== null) return badRequest(`count ${count}: ${fault.reason}; ${fault.hint}`);
  const sharedOutput = count > countOf(job.stored.spec) ? outputRefusal(spec) : null;
  if (sharedOutput !== null) return sharedOutput;

  adjust(state, job, spec, effects);
  amend(state, job, { scaled: true });
  return null;
}

function setFields(state: ControllerState, job: Job, changes: JobChanges, effects: ControllerEffects): Refusal | null {
  const spec = withChanges(job.stored.spec, changes);
  if (!isBatch(spec)) return badRequest(`job ${spec.name} is a service or has a schedule; change it with mete apply`);
  if (isOver(job)) return badRequest(`job ${spec.name} has ended`);

  // The job keeps its owner, who may have fewer permissions than the caller.
  const refusal = state.refusalOf({ ...job.stored, spec });
  if (refusal !== '' && job.refusal === '') return badRequest(`job ${spec.name} could no longer start: ${refusal}`);

  adjust(state, job, spec, effects);
  return null;
}

function setHold(state: ControllerState, job: Job, isOn: boolean, effects: ControllerEffects): Refusal | null {
  const { hold = false, ...spec } = job.stored.spec;
  if (isService(spec) && !hold) {
    return badRequest(`job ${spec.name} is a service; mete stop and mete restart pause and resume it`);
  }
  if (isOver(job) && !isService(spec)) return badRequest(`job ${spec.name} has ended`);
  if (hold !== isOn) adjust(state, job, isOn ? { ...spec, hold: true } : spec, effects);
  if (spec.schedule !== undefined) noteSoon(state, job);
  return null;
}

function remove(state: ControllerState, job: Job, forgetsVolumes: boolean, isDeleted: boolean): Refusal | null {
  const {
    spec: { name },
    volumes,
  } = job.stored;
  if (volumes !== undefined && !forgetsVolumes) {
    return conflict(`job ${name} has volumes; mete delete --volumes ${name} deletes their data, too`);
  }
  if (hasTasks(job)) return conflict(`job ${name} is running; stop it first`);

  if (isDeleted) noteDeletion(state, job);
  removeJob(state, job, isDeleted);
  return null;
}

function revert(
  state: ControllerState,
  job: Job,
  { revision: to, by }: Extract<Change, { type: 'ROLLBACK' }>,
  effects: ControllerEffects,
): Refusal | null {
  const { spec, pending } = job.stored;
  const { name } = spec;
  if (to === undefined && pending !== undefined) {
    changeSpec(state, job, spec);
    return null;
  }
  const target = to === undefined ? previousOf(job) : job.versions.find(({ revision }) => revision === to);
  if (target === undefined) {
    const hint = job.versions.length === 0 ? '' : `; mete job ${name} lists the revisions for --to`;
    if (to !== undefined) return badRequest(`job ${name} has no former revision ${to}${hint}`);
    const which = isService(spec) ? 'that was healthy' : 'of its kind';
    return badRequest(`job ${name} has no previous version ${which}${hint}`);
  }
  if (!isCompatible(spec, target.spec)) return badRequest(`revision ${to} is another kind of job; apply its file`);
  const sharedOutput = outputRefusal(restoredSpec(job, target));
  if (sharedOutput !== null) return sharedOutput;

  if (isService(spec)) rollBack(state, job, target, null, effects);
  else if (spec.schedule !== undefined) redescribe(state, job, restoredSpec(job, target), effects);
  else return badRequest(`job ${name} is neither a service nor has a schedule; apply the former file`);
  amend(state, job, { deployedBy: by });
  if (target.credential !== undefined) amend(state, job, { credential: target.credential });
  return null;
}

/**
 * Runs all instances of a job that has ended again; those of a service are replaced step by step. An unfinished job
 * that may not start instances only gets the credential of this call, and continues with it.
 */
function restart(state: ControllerState, job: Job, effects: ControllerEffects): Refusal | null {
  const { spec, pending, revision, stopped } = job.stored;
  if (isOutdated(spec)) return conflict(`job ${spec.name}: ${outdatedText(spec.name)}`);
  if (job.stored.rivalVolumes !== undefined) return conflict(`job ${spec.name}: ${rivalsText(state, job)}`);
  if (stopped === true && !isIdle(job)) return conflict(`job ${spec.name} is stopping; restart it when it has ended`);
  if (stopped !== true && isBetweenRuns(job)) startRun(state, job, null);
  else if (stopped !== true && isService(spec) && !job.isHeld) {
    changeSpec(state, job, spec, pending);
    amend(state, job, { revision: revision + 1 });
    startUpdate(state, job, effects);
  } else if (isOver(job) || job.isHeld) recreateJob(state, job, spec, effects);
  else if (job.refusal === '') {
    return conflict(`job ${spec.name} is ${hasTasks(job) ? 'running' : 'waiting'}; stop it first`);
  }
  return null;
}

function retry(state: ControllerState, job: Job, effects: ControllerEffects): Refusal | null {
  const { spec, stopped } = job.stored;
  const { count, isRestart } = retryOf(job);
  if (stopped === true && spec.schedule !== undefined) {
    return conflict(`job ${spec.name} is stopped; resume its schedule with mete restart ${spec.name}`);
  }
  if (stopped === true && !isIdle(job)) return conflict(`job ${spec.name} is stopping; retry it when it has ended`);
  if (count === 0) return conflict(`no instance of job ${spec.name} has failed`);
  if (isRestart) return restart(state, job, effects);
  const unmet = unmetCondition(state, job);
  if (unmet !== null) return conflict(`job ${spec.name} ${unmet}`);
  const failed = [...job.instances.values()].filter(({ phase }) => phase === 'failed' || phase === 'stopped');
  changeSpec(state, job, spec);
  amend(state, job, { stopped: undefined });
  if (lastRunOf(job) !== undefined) reopenRun(state, job);
  startAfresh(state, job, failed);
  return null;
}
