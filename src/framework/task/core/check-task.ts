/** Validates the description of a task. Each check returns the first wrong field, or null. */
import { MAX_DURATION_MS, MAX_NAMES, MAX_PRIORITY } from '../../../allocator/demand/demand-checks.js';
import { closestName } from '../../../base/closest-name.js';
import { parseDuration } from '../../../base/duration.js';
import { type ErrorDetail, MeteError } from '../../../base/errors.js';
import { isObject } from '../../../base/fields.js';
import { parseSizedAmount } from '../../../base/size.js';
import { SECRET_NAME, SECRET_NAME_HINT } from '../../../protocol/messages/hidden-secrets.js';
import type { TaskSpec } from '../../../protocol/messages/task-spec.js';
import { findFault } from '../../../protocol/schema/refusal.js';
import type { Node } from '../../../protocol/schema/shape.js';
import { modelPattern } from '../../../resources/devices.js';
import type { Quantities } from '../../../resources/quantities.js';
import { valuesIn } from './attributes.js';
import { checkFiles } from './check-files.js';
import { portVariable } from './task-info.js';
import { needsOf, type TaskTemplate } from './template.js';

export const MAX_PORTS = 100;
/** Each combination of `anyOf`, and each value of `noneOf`, is a constraint that the master evaluates. */
const MAX_ALTERNATIVES = 1000;
export const MAX_HEALTH_FAILURES = 100_000;

/** Of a job or a port. */
export const NAME = /^[A-Za-z0-9][A-Za-z0-9_-]{0,62}$/;
const VARIABLE = /^[^=\0]+$/;

const CHECKS: readonly ((template: TaskTemplate) => ErrorDetail | null)[] = [
  checkProgram,
  checkDurations,
  checkNumbers,
  checkAmounts,
  checkGpus,
  checkPorts,
  checkHealth,
  checkFiles,
  checkVariables,
  checkDirectory,
  checkAlternatives,
];

/** REQUIRES: the fields have the types of the schema (`shapeFault`). */
export function taskFault(template: TaskTemplate): ErrorDetail | null {
  for (const check of CHECKS) {
    const found = check(template);
    if (found !== null) return found;
  }
  return null;
}

export function fault(field: string, value: unknown, reason: string, hint: string): ErrorDetail {
  return { field, value, reason, hint };
}

export function durationFault(
  durations: readonly (readonly [field: string, value: string | undefined, minMs: number])[],
): ErrorDetail | null {
  for (const [field, value, minMs] of durations) {
    const ms = value === undefined ? minMs : parseDuration(value);
    if (ms === null) return fault(field, value, 'it is not a duration', 'write 10mins or 30s');
    if (ms < minMs || ms > MAX_DURATION_MS) {
      return fault(field, value, `it is not from ${minMs} ms to 365 days`, 'give a duration in this range');
    }
  }
  return null;
}

export function rangeFault(
  numbers: readonly (readonly [field: string, value: number | undefined, min: number, max: number])[],
): ErrorDetail | null {
  for (const [field, value, min, max] of numbers) {
    if (value === undefined || (value >= min && value <= max)) continue;
    return fault(field, value, `it is not from ${min} to ${max}`, 'give a number in this range');
  }
  return null;
}

function checkProgram({ command, args, meteArguments }: TaskTemplate): ErrorDetail | null {
  if (meteArguments !== undefined) return null;
  if (command !== undefined && args !== undefined) {
    return fault('args', args, 'the job has a command, too', 'give either `command` or `args`');
  }
  if (command?.trim() === '' || args?.length === 0 || args?.[0] === '') {
    return fault(command === undefined ? 'args' : 'command', command ?? args, 'it is empty', 'name a program');
  }
  return null;
}

function checkDurations({ timeout, duration, minRuntime, killTimeout, health }: TaskSpec): ErrorDetail | null {
  return durationFault([
    ['timeout', timeout, 1],
    ['duration', duration, 1],
    ['minRuntime', minRuntime, 0],
    ['killTimeout', killTimeout, 0],
    ['health.interval', health?.interval, 100],
    ['health.timeout', health?.timeout, 1],
    ['health.gracePeriod', health?.gracePeriod, 0],
  ]);
}

function checkNumbers({ priority, health }: TaskSpec): ErrorDetail | null {
  return rangeFault([
    ['priority', priority, -MAX_PRIORITY, MAX_PRIORITY],
    ['health.failures', health?.failures, 1, MAX_HEALTH_FAILURES],
  ]);
}

function checkVariables({ env = {}, secrets = {} }: TaskSpec): ErrorDetail | null {
  const bad = [...Object.keys(env), ...Object.keys(secrets)].find((name) => !VARIABLE.test(name));
  const field = bad !== undefined && Object.hasOwn(env, bad) ? 'env' : 'secrets';
  if (bad !== undefined) return fault(field, bad, 'it is not the name of a variable', 'write NAME=value');
  const secret = Object.values(secrets).find((name) => !SECRET_NAME.test(name));
  return secret === undefined ? null : fault('secrets', secret, 'it is not the name of a secret', SECRET_NAME_HINT);
}

function checkDirectory({ chdir, command, args }: TaskSpec): ErrorDetail | null {
  if (chdir === undefined) return null;
  if ((command ?? args) === undefined) return fault('chdir', chdir, 'it needs a command', 'give `command` or `args`');
  const isPath = chdir.startsWith('/') && !chdir.includes('\0');
  return isPath ? null : fault('chdir', chdir, 'it is not an absolute path', 'begin it with /');
}

function checkAlternatives({ anyOf = {}, noneOf = {} }: TaskSpec): ErrorDetail | null {
  for (const [field, attributes] of Object.entries({ anyOf, noneOf })) {
    const [name, text] = Object.entries(attributes).find(([, values]) => valuesIn(values).includes('')) ?? [];
    if (name !== undefined) return fault(`${field}.${name}`, text, 'a value is empty', 'write r1,r2');
  }
  const combinations = Object.values(anyOf).reduce((product, text) => product * valuesIn(text).length, 1);
  const count = combinations * Math.max(1, Object.values(noneOf).flatMap(valuesIn).length);
  const reason = `anyOf and noneOf have more than ${MAX_ALTERNATIVES} combinations of values`;
  const field = combinations > 1 ? 'anyOf' : 'noneOf';
  return count <= MAX_ALTERNATIVES ? null : fault(field, count, reason, 'give the agents a common attribute');
}

function checkHealth({ health, ports = [] }: TaskSpec): ErrorDetail | null {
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

export function checkAmounts(template: TaskTemplate): ErrorDetail | null {
  const { resources = {}, exactResources } = template;
  if (resources['ports'] !== undefined) {
    return fault('resources.ports', resources['ports'], 'ports have names', 'write "ports": ["http"]');
  }
  try {
    const amounts = needsOf(exactResources === undefined ? template : { resources });
    return checkRequested(template, amounts.scalarQuantities());
  } catch (error) {
    if (!(error instanceof MeteError)) throw error;
    return fault(`resources.${error.field}`, error.value, error.reason, error.hint);
  }
}

/** A scheduler states the demand of many tasks together, so the master must not reject the request of one. */
function checkRequested(template: TaskTemplate, needs: Quantities): ErrorDetail | null {
  const { resources = {}, ports = [], exactResources } = template;
  const tiny = Object.entries(resources).find(([name, amount]) => amount !== 0 && !needs.has(name));
  if (tiny !== undefined) return fault(`resources.${tiny[0]}`, tiny[1], 'it is rounded to 0', 'give at least 0.001');
  const names = needs.size + Math.sign(ports.length);
  const isEmpty = names === 0 && exactResources === undefined;
  if (isEmpty) return fault('resources', resources, 'all amounts are 0', 'give what a task needs');
  return names > MAX_NAMES ? fault('resources', names, `it has more than ${MAX_NAMES} names`, 'name fewer') : null;
}

function checkGpus(template: TaskTemplate): ErrorDetail | null {
  const { gpuModel } = template;
  const gpus = needsOf(template).amount('gpus');
  if (!Number.isInteger(gpus)) return fault('resources.gpus', gpus, 'GPUs are not divided', 'give a whole number');
  if (gpuModel === undefined) return null;
  if (gpus === 0) return fault('gpuModel', gpuModel, 'the task has no GPUs', 'request GPUs, too, as with --gpus 1');
  try {
    modelPattern(gpuModel);
    return null;
  } catch (error) {
    if (!(error instanceof MeteError)) throw error;
    return fault('gpuModel', gpuModel, error.reason, error.hint);
  }
}

function checkPorts({ ports = [] }: TaskSpec): ErrorDetail | null {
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

/** The names of the fields of the object at a path, such as `health` or `files[0]`. */
function fieldsAt(node: Node, path: readonly string[]): string[] {
  let at: Node | undefined = node;
  for (const part of path) {
    const name = part.replace(/\[\d+\]$/, '');
    at = at?.kind === 'object' ? at.fields.find((field) => field.name === name)?.node : undefined;
    if (at?.kind === 'list') at = at.item;
  }
  return at?.kind === 'object' ? at.fields.map(({ name }) => name) : [];
}

/** For a usual resource outside of `resources`, or one with a unit; null for other fields. */
function resourceHint(node: Node, { field }: ErrorDetail, whole: unknown): string | null {
  const [, parent, name] = /^(resources\[")?(cpus|mem|disk|gpus)(?:"\])?$/.exec(field) ?? [];
  if (name === undefined || !isObject(whole) || !fieldsAt(node, []).includes('resources')) return null;

  const owner = parent === undefined ? whole : whole['resources'];
  const given = isObject(owner) ? owner[name] : undefined;
  const inMb = typeof given === 'string' ? parseSizedAmount(name, given) : NaN;
  if (!Number.isNaN(inMb)) return `write "resources": {"${name}": ${Math.ceil(inMb)}}; it is a number of MB`;
  return parent === undefined
    ? `write "resources": {"${name}": ${typeof given === 'number' ? given : 'NUMBER'}}`
    : null;
}

/** The first field that does not match a schema. For a misspelled field, the hint names the similar one. */
export function shapeFault(node: Node, value: unknown): ErrorDetail | null {
  const detail = findFault(node, value, '');
  if (detail === null) return null;

  const hint = resourceHint(node, detail, value);
  if (hint !== null) return { ...detail, hint };

  const path = detail.field.split('.');
  const like = detail.reason === 'unknown field' ? closestName(path.pop()!, fieldsAt(node, path)) : null;
  return like === null ? detail : { ...detail, hint: `did you mean ${like}? ${detail.hint}` };
}
