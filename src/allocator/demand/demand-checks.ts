/** Checks of stated demand. An error names the request, its field and the fix, before anything changes. */
import { defined } from '../../base/defined.js';
import { invalid, MeteError } from '../../base/errors.js';
import type { Quantities } from '../../resources/quantities.js';
import { sizeFrom } from '../checks/amounts.js';
import { checkId } from '../checks/basic-checks.js';
import { checkFlag, checkList, checkObject } from '../checks/input-checks.js';
import type { DemandRequest, RequestRecord } from '../model.js';
import { sharedSize } from './shared-sizes.js';

/** Maximum number of requests of a framework in a role. */
export const MAX_REQUESTS = 100;

/** Maximum number of different constraints in a demand: each is evaluated on every agent. */
export const MAX_CONSTRAINTS = 10;

/** Maximum number of tasks in a request. */
export const MAX_TASKS = 1_000_000;

/** Maximum number of resource names in a request. */
export const MAX_NAMES = 64;

/** Priorities are from -MAX_PRIORITY to MAX_PRIORITY. */
export const MAX_PRIORITY = 1_000_000_000;

/** The longest duration of a task: 365 days. */
export const MAX_DURATION_MS = 365 * 86_400_000;

const MAX_ID_LENGTH = 255;

const FIELDS = ['resources', 'count', 'constraints', 'agentId', 'gang', 'near', 'priority', 'durationMs', 'id'];

/** Compiles a request's constraints to a function that says whether they exclude an agent. May throw MeteError. */
export type CompileConstraints = (constraints: unknown, field: string) => RequestRecord['excludes'];

/**
 * Checks a demand and returns its request records. Throws MeteError; `field` is the prefix of field names in errors.
 */
export function checkDemand(field: string, requests: unknown, compile: CompileConstraints): RequestRecord[] {
  if (Array.isArray(requests) && requests.length > MAX_REQUESTS) {
    throw exceeded(field, requests.length, MAX_REQUESTS, 'requests', 'combine equal tasks in one request with a count');
  }
  const records: RequestRecord[] = [];
  let different: Set<string> | undefined;
  let ids: Set<string> | undefined;
  checkList(field, requests, (at, request) => {
    const record = checkRequest(at, request, compile);
    checkOrder(`${at}.priority`, record, records.at(-1));
    if (record.id !== undefined) checkUnique(`${at}.id`, record.id, (ids ??= new Set()));
    records.push(record);
    if (record.constraints === undefined) return;

    (different ??= new Set()).add(JSON.stringify(record.constraints));
    if (different.size <= MAX_CONSTRAINTS) return;
    const hint = 'use the same constraints for several requests';
    throw exceeded(field, different.size, MAX_CONSTRAINTS, 'different constraints', hint);
  });

  // The copy has no spare capacity, which the garbage collector would move.
  return records.slice();
}

function exceeded(field: string, value: number, most: number, what: string, hint: string): MeteError {
  return new MeteError('LIMIT_EXCEEDED', { field, value, reason: `it has more than ${most} ${what}`, hint });
}

export function checkRequest(field: string, value: unknown, compile: CompileConstraints): RequestRecord {
  checkObject(field, value);
  const unknown = Object.keys(value).find((name) => !FIELDS.includes(name));
  if (unknown !== undefined) {
    throw invalid(`${field}.${unknown}`, value[unknown], 'no such field is known', `give ${FIELDS.join(', ')}`);
  }
  const { resources: given, count, agentId, gang, near, priority, durationMs, id } = value as unknown as DemandRequest;
  const resources = sizeFrom(`${field}.resources`, given);
  checkResources(`${field}.resources`, resources);
  if (!Number.isInteger(count) || count < 1 || count > MAX_TASKS) {
    throw invalid(`${field}.count`, count, 'it is not a number of tasks', `give an integer from 1 to ${MAX_TASKS}`);
  }
  if (agentId !== undefined) checkId(`${field}.agentId`, agentId);
  if (gang !== undefined) checkFlag(`${field}.gang`, gang);
  if (near !== undefined) checkNear(`${field}.near`, near, gang);
  if (priority !== undefined) checkPriority(`${field}.priority`, priority);
  if (durationMs !== undefined) checkDuration(`${field}.durationMs`, durationMs);
  if (id !== undefined) checkName(`${field}.id`, id);
  const constraints = copyOf(`${field}.constraints`, value['constraints']);
  const excludes = exclusionOf(
    constraints === undefined ? null : compile(constraints, `${field}.constraints`),
    agentId,
  );
  const size = sharedSize(resources);
  const record: RequestRecord = {
    resources: size.resources,
    needs: size.needs,
    count,
    excludes,
    wanted: count,
    launched: 0,
    surplus: 0,
    doubt: 'none',
    spare: 0,
  };
  if ((constraints ?? agentId ?? gang ?? near ?? priority ?? durationMs ?? id) === undefined) return record;

  const isGang = gang === true ? gang : undefined;
  return Object.assign(record, defined({ constraints, agentId, gang: isGang, near, priority, durationMs, id }));
}

function exclusionOf(byConstraints: RequestRecord['excludes'], agentId: string | undefined): RequestRecord['excludes'] {
  if (agentId === undefined) return byConstraints;
  return (agent) => agent.id !== agentId || byConstraints?.(agent) === true;
}

function checkResources(field: string, resources: unknown): asserts resources is Quantities {
  if (!(resources instanceof Map)) {
    const hint = 'write { cpus: 1 }';
    throw invalid(field, resources, 'it is not a map from resource names to thousandths', hint);
  }
  if (resources.size === 0) throw invalid(field, '{}', 'it is empty', 'name what a task needs, e.g. cpus and mem');
  if (resources.size > MAX_NAMES) {
    throw exceeded(field, resources.size, MAX_NAMES, 'names', 'name only what one task needs');
  }
  for (const name of (resources as Map<unknown, unknown>).keys()) {
    const amount: unknown = resources.get(name);
    if (typeof name !== 'string' || name === '') {
      throw invalid(field, name, 'it is not the name of a resource', 'give a non-empty string');
    }
    if (Number.isSafeInteger(amount) && (amount as number) > 0) continue;
    const reason = amount === 0 ? 'it is 0' : 'it is not an amount in thousandths';
    throw invalid(`${field}.${name}`, amount, reason, 'give a positive whole number of thousandths, or omit it');
  }
}

function checkNear(field: string, near: unknown, gang: unknown): void {
  if (typeof near !== 'string' || near === '') {
    throw invalid(field, near, 'it is not the name of an attribute', "give one, e.g. 'rack'");
  }
  if (gang !== true) throw invalid(field, near, 'the request is not a gang', 'set gang, or leave near out');
}

function checkPriority(field: string, priority: unknown): void {
  if (Number.isInteger(priority) && Math.abs(priority as number) <= MAX_PRIORITY) return;
  const hint = `give an integer from -${MAX_PRIORITY} to ${MAX_PRIORITY}`;
  throw invalid(field, priority, 'it is not a priority', hint);
}

function checkDuration(field: string, durationMs: unknown): void {
  if (typeof durationMs === 'number' && durationMs >= 1 && durationMs <= MAX_DURATION_MS) return;
  throw invalid(field, durationMs, 'it is not a duration', 'give milliseconds, from 1 ms to 365 days, or leave it out');
}

function checkName(field: string, id: unknown): void {
  if (typeof id === 'string' && id !== '' && id.length <= MAX_ID_LENGTH) return;
  throw invalid(field, id, 'it is not the id of a request', `give a text of 1 to ${MAX_ID_LENGTH} characters`);
}

function checkUnique(field: string, id: string, ids: Set<string>): void {
  if (ids.has(id)) throw invalid(field, id, 'another request has this id', 'give each request its own');
  ids.add(id);
}

/** Checks that priorities do not rise along the list, because requests are served in their order. */
function checkOrder(field: string, { priority = 0 }: RequestRecord, before: RequestRecord | undefined): void {
  if (before === undefined || priority <= (before.priority ?? 0)) return;
  const hint = 'state the most important request first';
  throw invalid(field, priority, 'it is higher than that of the request before', hint);
}

/** Copies constraints through JSON, as a snapshot does, so that later changes by the caller have no effect. */
function copyOf(field: string, constraints: unknown): unknown {
  if (constraints === undefined) return undefined;
  try {
    return JSON.parse(JSON.stringify(constraints)) as unknown;
  } catch (cause) {
    throw new MeteError('INVALID_OFFER_CONSTRAINTS', {
      field,
      value: constraints,
      reason: 'it is not JSON',
      hint: 'give the v1 JSON of OfferConstraints.RoleConstraints',
      cause,
    });
  }
}
