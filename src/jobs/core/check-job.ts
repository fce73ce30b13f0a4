/** Validates the description of a job. The errors name the field, and the similar one for a misspelled field. */
import { MAX_DURATION_MS, MAX_NAMES, MAX_PRIORITY } from '../../allocator/demand/demand-checks.js';
import { closestName } from '../../base/closest-name.js';
import { parseCron } from '../../base/cron.js';
import { parseDuration } from '../../base/duration.js';
import { type ErrorDetail, MeteError } from '../../base/errors.js';
import { type JobSpec, jobSpec } from '../../protocol/messages/job.js';
import { findFault } from '../../protocol/schema/refusal.js';
import { type Node, nodeOf } from '../../protocol/schema/shape.js';
import type { Quantities } from '../../resources/quantities.js';
import { checkFiles } from './check-files.js';
import { needsOf } from './needs.js';
import { isService } from './policies.js';
import { portVariable } from './task.js';

const MAX_COUNT = 100_000;
/** Bounds an entry of the registry. */
const MAX_BYTES = 262_144;
const MAX_PORTS = 100;

const NAME = /^[A-Za-z0-9][A-Za-z0-9_-]{0,62}$/;
const VARIABLE = /^[^=\0]+$/;

type Check = (spec: JobSpec) => ErrorDetail | null;

function fault(field: string, value: unknown, reason: string, hint: string): ErrorDetail {
  return { field, value, reason, hint };
}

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
  ({ command, args, image, module }) => {
    if (module !== undefined) {
      if (module === '' || module.startsWith('-')) return fault('module', module, 'it is not a name', 'name a module');
      const reason = 'the job has a command or an image, too';
      return (command ?? image) === undefined ? null : fault('module', module, reason, 'give its options in `args`');
    }
    if (command !== undefined && args !== undefined) {
      return fault('args', args, 'the job has a command, too', 'give either `command` or `args`');
    }
    if (command === undefined && args === undefined && image === undefined) {
      return fault('command', command, 'it is missing', 'give `command`, `args` or `image`');
    }
    if (command?.trim() === '' || args?.length === 0 || args?.[0] === '') {
      return fault(command === undefined ? 'args' : 'command', command ?? args, 'it is empty', 'name a program');
    }
    return null;
  },
  ({ count = 1 }) => countFault(count),
  checkDurations,
  checkNumbers,
  checkAmounts,
  checkPorts,
  checkSchedule,
  checkHealth,
  checkFiles,
  ({ env = {}, secrets = {} }) => {
    const bad = [...Object.keys(env), ...Object.keys(secrets)].find((name) => !VARIABLE.test(name));
    const field = bad !== undefined && Object.hasOwn(env, bad) ? 'env' : 'secrets';
    return bad === undefined ? null : fault(field, bad, 'it is not the name of a variable', 'write NAME=value');
  },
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

function checkDurations(spec: JobSpec): ErrorDetail | null {
  const { health, update } = spec;
  const durations: readonly (readonly [field: string, value: string | undefined, minMs: number])[] = [
    ['timeout', spec.timeout, 1],
    ['duration', spec.duration, 1],
    ['minRuntime', spec.minRuntime, 0],
    ['startingDeadline', spec.startingDeadline, 1000],
    ['shutdownDelay', spec.shutdownDelay, 0],
    ['killTimeout', spec.killTimeout, 0],
    ['health.interval', health?.interval, 100],
    ['health.timeout', health?.timeout, 1],
    ['health.gracePeriod', health?.gracePeriod, 0],
    ['update.progressDeadline', update?.progressDeadline, 1000],
  ];
  for (const [field, value, minMs] of durations) {
    const ms = value === undefined ? minMs : parseDuration(value);
    if (ms === null) return fault(field, value, 'it is not a duration', 'write 10mins or 30s');
    if (ms < minMs || ms > MAX_DURATION_MS) {
      return fault(field, value, `it is not from ${minMs} ms to 365 days`, 'give a duration in this range');
    }
  }
  return null;
}

function checkNumbers({ priority, retries, maxPerAgent, health, update }: JobSpec): ErrorDetail | null {
  const numbers: readonly (readonly [field: string, value: number | undefined, min: number, max: number])[] = [
    ['priority', priority, -MAX_PRIORITY, MAX_PRIORITY],
    ['maxPerAgent', maxPerAgent, 1, MAX_COUNT],
    ['retries', retries, 0, MAX_COUNT],
    ['health.failures', health?.failures, 1, MAX_COUNT],
    ['update.maxSurge', update?.maxSurge, 0, MAX_COUNT],
    ['update.maxUnavailable', update?.maxUnavailable, 0, MAX_COUNT],
  ];
  for (const [field, value, min, max] of numbers) {
    if (value === undefined || (value >= min && value <= max)) continue;
    return fault(field, value, `it is not from ${min} to ${max}`, 'give a number in this range');
  }
  return null;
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

function checkHealth({ health, ports = [] }: JobSpec): ErrorDetail | null {
  if (health === undefined) return null;
  const { type, port = ports[0], path = '/', command = '' } = health;
  const foreign = ({ http: ['command'], tcp: ['command', 'path'], command: ['port', 'path'] } as const)[type];
  const extra = foreign.find((name) => name in health);
  if (extra !== undefined) return fault(`health.${extra}`, health[extra], `the type is ${type}`, 'remove it');
  if (type === 'command') {
    return command.trim() === '' ? fault('health.command', command, 'it is missing', 'give a command line') : null;
  }
  if (port === undefined || !ports.includes(port)) {
    const hint = ports.length === 0 ? 'give the job a port, such as "ports": ["http"]' : `use ${ports.join(' or ')}`;
    return fault('health.port', port, 'it is not the name of a port of the job', hint);
  }
  if (/^\/[!-~]*$/.test(path)) return null;
  return fault('health.path', path, 'it is not a path', 'begin it with /, and escape spaces and non-ASCII as in a URL');
}

export function countFault(count: number): ErrorDetail | null {
  if (Number.isInteger(count) && count >= 0 && count <= MAX_COUNT) return null;
  return fault('count', count, `it is not a whole number from 0 to ${MAX_COUNT}`, 'give a number in this range');
}

function checkAmounts(spec: JobSpec): ErrorDetail | null {
  const { resources = {} } = spec;
  if (resources['ports'] !== undefined) {
    return fault('resources.ports', resources['ports'], 'ports have names', 'write "ports": ["http"]');
  }
  try {
    return checkRequested(spec, needsOf(spec).scalarQuantities());
  } catch (error) {
    if (!(error instanceof MeteError)) throw error;
    return fault(`resources.${error.field}`, error.value, error.reason, error.hint);
  }
}

/** The jobs of a principal state their demand together, so the master must not reject the request of one. */
function checkRequested({ resources = {}, ports = [] }: JobSpec, needs: Quantities): ErrorDetail | null {
  const tiny = Object.entries(resources).find(([name, amount]) => amount !== 0 && !needs.has(name));
  if (tiny !== undefined) return fault(`resources.${tiny[0]}`, tiny[1], 'it is rounded to 0', 'give at least 0.001');
  const names = needs.size + Math.sign(ports.length);
  if (names === 0) return fault('resources', resources, 'all amounts are 0', 'give what an instance needs');
  return names > MAX_NAMES ? fault('resources', names, `it has more than ${MAX_NAMES} names`, 'name fewer') : null;
}

function checkPorts({ ports = [] }: JobSpec): ErrorDetail | null {
  if (ports.length > MAX_PORTS) return fault('ports', ports.length, `there are more than ${MAX_PORTS}`, 'name fewer');
  const variables = new Set<string>();
  for (const name of ports) {
    if (!NAME.test(name)) return fault('ports', name, 'it is not the name of a port', 'use a name such as http');
    const variable = portVariable(name);
    if (variables.has(variable)) return fault('ports', name, `two ports are in ${variable}`, 'use different names');
    variables.add(variable);
  }
  return null;
}

const node = nodeOf(jobSpec);

/** The names of the fields of the object at a path, such as `health` or `files[0]`. */
function fieldsAt(path: readonly string[]): string[] {
  let at: Node | undefined = node;
  for (const part of path) {
    const name = part.replace(/\[\d+\]$/, '');
    at = at?.kind === 'object' ? at.fields.find((field) => field.name === name)?.node : undefined;
    if (at?.kind === 'list') at = at.item;
  }
  return at?.kind === 'object' ? at.fields.map(({ name }) => name) : [];
}

function withSuggestion(detail: ErrorDetail): ErrorDetail {
  const path = detail.field.split('.');
  const like = detail.reason === 'unknown field' ? closestName(path.pop()!, fieldsAt(path)) : null;
  return like === null ? detail : { ...detail, hint: `did you mean ${like}? ${detail.hint}` };
}

/** Returns the description if it is valid. Throws MeteError (INVALID_ARGUMENT) with the first invalid field. */
export function checkJob(value: unknown): JobSpec {
  const found = findFault(node, value, '');
  if (found !== null) throw new MeteError('INVALID_ARGUMENT', withSuggestion(found));
  const spec = value as JobSpec;
  for (const check of CHECKS) {
    const detail = check(spec);
    if (detail !== null) throw new MeteError('INVALID_ARGUMENT', detail);
  }
  return spec;
}
