/** Validates the description of a job. The errors name the field, and the similar one for a misspelled field. */
import { parseCron } from '../../base/cron.js';
import { type ErrorDetail, MeteError } from '../../base/errors.js';
import { durationFault, fault, NAME, rangeFault, shapeFault, taskFault } from '../../framework/task/core/check-task.js';
import { type JobSpec, jobSpec } from '../../protocol/messages/job.js';
import { nodeOf } from '../../protocol/schema/shape.js';
import { isService } from './policies.js';
import { templateOf } from './task.js';

const MAX_COUNT = 100_000;
/** Bounds an entry of the registry. */
const MAX_BYTES = 262_144;

type Check = (spec: JobSpec) => ErrorDetail | null;

const CHECKS: readonly Check[] = [
  (spec) => {
    const { length } = JSON.stringify(spec);
    const hint = 'compress large files, or give their `url`';
    return length <= MAX_BYTES ? null : fault('job', length, `it has more than ${MAX_BYTES} characters`, hint);
  },
  ({ name }) =>
    NAME.test(name)
      ? null
      : fault('name', name, 'it is not a name of a job', 'use letters, digits, - and _, at most 63, such as web-1'),
  checkProgram,
  ({ count = 1 }) => countFault(count),
  (spec) => taskFault(templateOf(spec)),
  checkDurations,
  checkNumbers,
  checkSchedule,
  ({ retries, restart = 'on-failure' }) =>
    retries === undefined || restart === 'on-failure'
      ? null
      : fault('retries', retries, `restart is ${restart}`, 'remove `retries`, or set `restart` to on-failure'),
  (spec) => {
    const { update } = spec;
    if (update === undefined) return null;
    if (!isService(spec)) return fault('update', update, 'only services are updated', 'set `restart` to always');
    const isStuck = update.maxSurge === 0 && update.maxUnavailable === 0;
    return isStuck ? fault('update.maxSurge', 0, 'maxUnavailable is 0, too', 'set one of them to at least 1') : null;
  },
  ({ notify }) => {
    const isValid = notify === undefined || (/^https?:\/\/\S+$/i.test(notify.url) && URL.canParse(notify.url));
    return isValid ? null : fault('notify.url', notify.url, 'it is not an HTTP URL', 'write https://example.org/hook');
  },
];

function checkProgram(spec: JobSpec): ErrorDetail | null {
  const { command, args, image, module, stdin } = spec;
  if (module === undefined) {
    const isMissing = command === undefined && args === undefined && image === undefined;
    return isMissing ? fault('command', command, 'it is missing', 'give `command`, `args` or `image`') : null;
  }
  if (module === '' || module.startsWith('-')) return fault('module', module, 'it is not a name', 'name a module');
  if (stdin !== undefined) {
    return fault('stdin', stdin, 'only a command can read it', 'give `command` or `args`, and no `module`');
  }
  const reason = 'the job has a command or an image, too';
  return (command ?? image) === undefined ? null : fault('module', module, reason, 'give its options in `args`');
}

function checkDurations({ startingDeadline, shutdownDelay, update }: JobSpec): ErrorDetail | null {
  return durationFault([
    ['startingDeadline', startingDeadline, 1000],
    ['shutdownDelay', shutdownDelay, 0],
    ['update.progressDeadline', update?.progressDeadline, 1000],
  ]);
}

function checkNumbers({ retries, maxPerAgent, update }: JobSpec): ErrorDetail | null {
  return rangeFault([
    ['maxPerAgent', maxPerAgent, 1, MAX_COUNT],
    ['retries', retries, 0, MAX_COUNT],
    ['update.maxSurge', update?.maxSurge, 0, MAX_COUNT],
    ['update.maxUnavailable', update?.maxUnavailable, 0, MAX_COUNT],
  ]);
}

/** The master checks the time zone, since it is the one that must know it. */
function checkSchedule(spec: JobSpec): ErrorDetail | null {
  const { schedule, after = {} } = spec;
  if (schedule === undefined) {
    const field = (['timezone', 'concurrencyPolicy', 'startingDeadline'] as const).find((name) => name in spec);
    return field === undefined ? null : fault(field, spec[field], 'the job has no schedule', 'give a `schedule`');
  }
  if (isService(spec)) return fault('schedule', schedule, 'a service always runs', 'remove `schedule` or `restart`');
  if (Object.keys(after).length > 0) {
    return fault('schedule', schedule, 'the job has `after`, too', 'give the schedule to the first job of the chain');
  }
  parseCron(schedule);
  return null;
}

export function countFault(count: number): ErrorDetail | null {
  if (Number.isInteger(count) && count >= 0 && count <= MAX_COUNT) return null;
  return fault('count', count, `it is not a whole number from 0 to ${MAX_COUNT}`, 'give a number in this range');
}

/** Returns the description if it is valid. Throws MeteError (INVALID_ARGUMENT) with the first invalid field. */
export function checkJob(value: unknown): JobSpec {
  const found = shapeFault(nodeOf(jobSpec), value);
  if (found !== null) throw new MeteError('INVALID_ARGUMENT', found);
  const spec = value as JobSpec;
  for (const check of CHECKS) {
    const detail = check(spec);
    if (detail !== null) throw new MeteError('INVALID_ARGUMENT', detail);
  }
  return spec;
}
