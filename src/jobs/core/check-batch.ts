/** Validates the fields for batch jobs. Each check returns the first wrong field, or null. */
import type { ErrorDetail } from '../../base/errors.js';
import { INDICES_HINT, parseIndices } from '../../base/index-set.js';
import { parseIsoTime } from '../../base/iso-time.js';
import { durationFault, fault } from '../../framework/task/core/check-task.js';
import { SHELL_NAME } from '../../framework/task/core/prelude.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import { PATTERN_HINT, unknownSpecifier } from './patterns.js';
import { isBatch, isService } from './policies.js';

const MAX_DISPLAY_NAME = 1024;

type Field = keyof JobSpec;

/** Fields, the jobs that cannot have them, and why. */
const CONFLICTS: readonly (readonly [fields: readonly Field[], excludes: (spec: JobSpec) => boolean, why: string])[] = [
  [
    ['indices', 'exclusive', 'allMemory', 'hold', 'notBefore', 'requeue', 'firstOnly'],
    isService,
    'the job is a service',
  ],
  [['afterOnce'], (spec) => spec.after === undefined || isService(spec), 'the job has no `after`, or is a service'],
  [['afterInstances', 'stopIfUnmet'], (spec) => !isBatch(spec), 'the job is a service, or has a schedule'],
  [
    ['afterInstances'],
    ({ gang, afterInstances = [] }) => gang === true && afterInstances.some(({ index }) => index === undefined),
    'the instances of a gang start together, so each entry needs an `index`',
  ],
  [['indices'], ({ count }) => count !== undefined, 'the job has `count`'],
  [['indices'], ({ gang, volume }) => gang === true || volume !== undefined, 'the job is a gang, or has a volume'],
  [['firstOnly'], ({ gang }) => gang !== true, 'the job is not a gang'],
  [['count', 'maxPerAgent'], ({ tasks }) => tasks !== undefined, 'the job has `tasks`'],
  [['script'], ({ command }) => command !== undefined, 'the job has `command`'],
  [['append'], ({ stdout, stderr }) => (stdout ?? stderr) === undefined, 'the job has no `stdout` or `stderr`'],
  [
    ['script', 'chdir', 'stdout', 'stderr', 'umask', 'envPatterns'],
    ({ module, command, args, script }) => module !== undefined || (command ?? args ?? script) === undefined,
    'it needs a command or a script, and no module',
  ],
];

function checkConflicts(spec: JobSpec): ErrorDetail | null {
  for (const [fields, excludes, why] of CONFLICTS) {
    const field = fields.find((name) => spec[name] !== undefined);
    if (field !== undefined && excludes(spec)) return fault(field, spec[field], why, 'remove it');
  }
  return null;
}

function checkTexts({ displayName, indices, script, umask, warning }: JobSpec): ErrorDetail | null {
  if (umask !== undefined && !/^0?[0-7]{3}$/.test(umask)) {
    return fault('umask', umask, 'it is not a mask', 'write three octal digits, such as "027"');
  }
  if (displayName !== undefined && (displayName.length > MAX_DISPLAY_NAME || !/^\P{Cc}+$/u.test(displayName))) {
    const hint = `write one line of 1 to ${MAX_DISPLAY_NAME} characters`;
    return fault('displayName', displayName, 'it is empty or too long, or has control characters', hint);
  }
  if (indices !== undefined && parseIndices(indices) === null) {
    return fault('indices', indices, 'it is not a set of indices', INDICES_HINT);
  }
  if (script?.trim() === '') return fault('script', script, 'it is empty', 'give the text of a script');
  if (/\0|\p{Surrogate}/u.test(script ?? '')) return fault('script', undefined, 'it is not text', 'use `files`');
  if (/^#![^\n]*\r\n/.test(script ?? '')) {
    return fault('script', undefined, 'it has the line breaks of Windows', 'convert it, as with dos2unix');
  }
  return durationFault([['warning.before', warning?.before, 0]]);
}

function checkBegin({ notBefore }: JobSpec): ErrorDetail | null {
  if (notBefore === undefined || parseIsoTime(notBefore) !== null) return null;
  return fault('notBefore', notBefore, 'it is not a time with a zone', 'write 2030-01-31T22:00:00Z');
}

function checkPatterns(spec: JobSpec): ErrorDetail | null {
  const { stdout, stderr, envPatterns = {} } = spec;
  const odd = Object.keys(envPatterns).find((name) => !SHELL_NAME.test(name));
  if (odd !== undefined) return fault('envPatterns', odd, 'it is not a name', 'use letters, digits and _');
  const variables = Object.entries(envPatterns).map(([name, pattern]) => [`envPatterns.${name}`, pattern] as const);
  for (const [field, pattern] of [...Object.entries({ stdout, stderr }), ...variables]) {
    if (pattern === undefined) continue;
    if (pattern.includes('\0')) return fault(field, pattern, 'it has a null character', 'remove that');
    if (pattern === '' && !field.includes('.')) return fault(field, pattern, 'it is empty', 'name a file');
    const unknown = unknownSpecifier(pattern, spec);
    if (unknown !== undefined) return fault(field, pattern, `${unknown} has no meaning`, PATTERN_HINT);
  }
  return null;
}

export function batchFault(spec: JobSpec): ErrorDetail | null {
  return checkConflicts(spec) ?? checkTexts(spec) ?? checkBegin(spec) ?? checkPatterns(spec);
}
