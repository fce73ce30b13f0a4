/**
 * Checks of the shape of arguments. Callers may not be type-checked, and invalid input must be rejected before anything
 * changes. Other modules check the content.
 */
import { invalid, MeteError } from '../../base/errors.js';
import { MAX_MILLI } from '../../resources/amount.js';
import type { Resources } from '../../resources/resources.js';
import { validateRole } from '../../resources/role-name.js';
import type { Quota } from '../roles/role-tree.js';
import { quotaFrom } from './amounts.js';
import { checkId, checkResources, checkTime } from './basic-checks.js';

export type Fields = Readonly<Record<string, unknown>>;

/** Checks a value, and throws an error that names `field` if the value is invalid. */
export type Check = (field: string, value: unknown) => void;

/** Rejects lists and maps where an object with fields is expected. */
export function checkObject(field: string, value: unknown): asserts value is Fields {
  if (typeof value === 'object' && value !== null && !(Symbol.iterator in value)) return;
  throw invalid(field, value, 'it is not an object', 'give an object');
}

export function checkText(field: string, value: unknown): void {
  if (typeof value === 'string') return;
  throw invalid(field, value, 'it is not a string', 'give a string');
}

export function checkFlag(field: string, value: unknown): void {
  if (typeof value === 'boolean') return;
  throw invalid(field, value, 'it is neither true nor false', 'give true or false, or leave it out');
}

export function checkList(field: string, value: unknown, checkItem: Check): void {
  if (!Array.isArray(value)) throw invalid(field, value, 'it is not a list', 'give a list');
  // Use indexes, because `forEach` would skip the holes of a sparse array.
  for (let i = 0; i < value.length; i++) if (!passes(checkItem, value[i])) checkItem(`${field}[${i}]`, value[i]);
}

/**
 * Whether a check accepts a value. Callers build the field's path only on failure, as that is slower than the check.
 */
function passes(check: Check, value: unknown): boolean {
  try {
    check('', value);
    return true;
  } catch {
    return false;
  }
}

/** Checks the present fields, and that those in `needed` are present. */
export function checkFields(
  field: string,
  value: unknown,
  checks: Readonly<Record<string, Check>>,
  needed: string[],
): void {
  checkObject(field, value);
  for (const name in checks) {
    const item = value[name];
    if (item === undefined && !needed.includes(name)) continue;
    const check = checks[name]!;
    if (field === '') check(name, item);
    else if (!passes(check, item)) check(`${field}.${name}`, item);
  }
}

export const checkTexts: Check = (field, value) => checkList(field, value, checkText);

/** Checks that a value is a map from resource names to thousandths. */
export const checkAmounts: Check = (field, value) => {
  if (!(value instanceof Map)) {
    const hint = 'create it with quantitiesFromRecord';
    throw invalid(field, value, 'it is not a map from resource names to thousandths', hint);
  }
  for (const [name, amount] of value as Map<unknown, unknown>) {
    if (typeof name !== 'string' || name === '') {
      throw invalid(field, name, 'it is not the name of a resource', 'give a non-empty string');
    }
    if (!Number.isSafeInteger(amount) || (amount as number) < 0) {
      const hint = `give a whole number of thousandths, from 0 to ${MAX_MILLI}`;
      throw invalid(`${field}.${name}`, amount, 'it is not an amount', hint);
    }
  }
};

export const checkAlternatives: Check = (field, value) => checkList(field, value, checkAmounts);

const checkOfferFilters: Check = (field, value) => {
  checkObject(field, value);
  for (const [role, filter] of Object.entries(value)) {
    validateRole(role, field);
    checkFields(`${field}.${role}`, filter, { minAllocatable: checkAlternatives }, []);
  }
};

const FRAMEWORK_FIELDS: Readonly<Record<string, Check>> = {
  capabilities: checkTexts,
  suppressedRoles: checkTexts,
  offerFilters: checkOfferFilters,
};

const checkFunction: Check = (field, value) => {
  if (typeof value !== 'function') throw invalid(field, value, 'it is not a function', 'give a function');
};

/** Checks the types of an allocator's options. `settingsOf` checks the ranges of the numbers. */
export function checkOptions(options: unknown): void {
  checkFields('options', options, {}, []);
  const fields: Readonly<Record<string, Check>> = {
    engine: checkFunction,
    allocationIntervalMs: checkNumber,
    minAllocatable: checkAlternatives,
    fairSharingExcludedResourceNames: checkTexts,
    filterGpuResources: checkFlag,
    domain: checkDomain,
    seed: checkNumber,
    agentRecoveryFactor: checkNumber,
    recoveryTimeoutMs: (field, value) => checkDuration(field, value),
    usageHalfLifeMs: checkNumber,
    incremental: checkFlag,
    stopwatch: checkFunction,
  };
  checkFields('', options, fields, ['engine']);
}

/** Checks the fields of a framework update, except for its roles, which roles/frameworks.ts checks. */
export function checkFrameworkUpdate(update: unknown): void {
  checkFields('update', update, FRAMEWORK_FIELDS, []);
}

export const checkResourcesOf: Check = (field, value) => checkResources(field, value as Resources);

export const checkRole: Check = (field, value) => validateRole(value as string, field);

const checkShare: Check = (field, value) => {
  checkNumber(field, value);
  if ((value as number) < 0) throw invalid(field, value, 'it is negative', 'give a share of the cluster');
};

/** Checks a list of `RoleUsage` records. */
export const checkRoleUsages: Check = (field, value) => {
  const checks = { role: checkRole, usage: checkShare, ownUsage: checkShare };
  checkList(field, value, (name, one) => checkFields(name, one, checks, Object.keys(checks)));
};

export const checkIdOf: Check = (field, value) => checkId(field, value as string);

const checkUseOnAgent: Check = (field, value) =>
  checkFields(field, value, { agentId: checkIdOf, role: checkRole, resources: checkResourcesOf }, USE_ON_AGENT);
const USE_ON_AGENT = ['agentId', 'role', 'resources'];

export function checkFrameworkOptions(options: unknown): void {
  checkFields('framework', options, {}, []);
  const used: Check = (field, value) => checkList(field, value, checkUseOnAgent);
  checkFields('', options, { ...FRAMEWORK_FIELDS, active: checkFlag, used }, []);
}

export const checkAttribute: Check = (field, value) => {
  checkFields(field, value, { name: checkText }, ['name']);
  const { type } = value as Fields;
  if (type === 'TEXT') checkFields(field, value, { text: checkText }, ['text']);
  else if (type === 'SCALAR') checkFields(field, value, { value: checkNumber }, ['value']);
  else if (type === 'RANGES') checkFields(field, value, { ranges: checkNumbers }, ['ranges']);
  else throw invalid(`${field}.type`, type, 'it is not a type of attributes', 'use SCALAR, RANGES or TEXT');
};

function checkNumber(field: string, value: unknown): void {
  if (typeof value === 'number' && Number.isFinite(value)) return;
  throw invalid(field, value, 'it is not a finite number', 'give a number');
}

const checkNumbers: Check = (field, value) => checkList(field, value, checkNumber);

export const checkDomain: Check = (field, value) => {
  if (value !== null) checkFields(field, value, { region: checkText, zone: checkText }, ['region', 'zone']);
};

function checkDuration(field: string, value: unknown): void {
  checkTime(field, value as number);
  if ((value as number) < 0) throw invalid(field, value, 'it is negative', 'give milliseconds');
}

export const checkWindow: Check = (field, value) => {
  const start: Check = (name, ms) => checkTime(name, ms as number);
  if (value !== null) checkFields(field, value, { startMs: start, durationMs: checkDuration }, ['startMs']);
};

export function checkUnavailability(value: unknown): void {
  checkWindow('unavailability', value);
}

export function checkFilters(filters: unknown): void {
  // This runs for each declined offer, and `checkObject` is slow because it sees objects of all shapes.
  if (filters === null || typeof (filters as Fields | undefined)?.['refuseSeconds'] === 'number') return;
  checkObject('filters', filters);
  const seconds = filters['refuseSeconds'];
  if (seconds === undefined) return;
  throw invalid('filters.refuseSeconds', seconds, 'it is not a number', 'give seconds, or leave it out');
}

export function checkRequests(requests: unknown): void {
  checkList('requests', requests, (field, value) => checkFields(field, value, { agentId: checkIdOf }, []));
}

/** Checks a conversion. One that consumes nothing may only create further copies of shared volumes. */
const checkConversion: Check = (field, value) => {
  const fields = { consumed: checkResourcesOf, converted: checkResourcesOf, absentAfter: checkResourcesOf };
  checkFields(field, value, fields, ['consumed', 'converted']);
  const { consumed, converted } = value as { consumed: Resources; converted: Resources };
  if (!consumed.isEmpty || converted.nonShared().isEmpty) return;
  const hint = 'set the consumed resources; only copies of shared volumes need none';
  throw invalid(`${field}.converted`, converted.toString(), 'it consumes nothing and is not shared', hint);
};

export function checkConversions(conversions: unknown): void {
  checkList('conversions', conversions, checkConversion);
}

/** For each type of operation, the fields that must contain resources. */
const OPERANDS: Readonly<Record<string, readonly string[]>> = {
  RESERVE: ['resources'],
  UNRESERVE: ['resources'],
  CREATE: ['volumes'],
  DESTROY: ['volumes'],
  GROW_VOLUME: ['volume', 'addition'],
  SHRINK_VOLUME: ['volume'],
};

const checkOperation: Check = (field, value) => {
  checkObject(field, value);
  const needed = Object.hasOwn(OPERANDS, String(value['type'])) ? OPERANDS[String(value['type'])]! : [];
  for (const name of needed) checkResourcesOf(`${field}.${name}`, value[name]);
  if (value['source'] !== undefined) checkResourcesOf(`${field}.source`, value['source']);
};

export function checkOperations(operations: unknown): void {
  checkList('operations', operations, checkOperation);
}

/** Checks hostnames and copies them to a list, because an iterator can be read only once. */
export function listOfHostnames(hostnames: unknown): string[] | null {
  if (hostnames === null) return null;
  if (typeof hostnames !== 'object' || !(Symbol.iterator in hostnames)) {
    throw invalid('whitelist', hostnames, 'it is not a list of hostnames', 'give a list of hostnames, or null for all');
  }
  const list = [...(hostnames as Iterable<unknown>)];
  for (const hostname of list) checkText('whitelist', hostname);
  return list as string[];
}

/** Checks the shape of a quota, and converts its amounts. Every error is INVALID_QUOTA. */
export function quotaOf(role: string, given: unknown): Quota {
  validateRole(role);
  try {
    checkObject('', given);
    const guarantees = quotaFrom('guarantees', given['guarantees']);
    const quota = { guarantees, limits: quotaFrom('limits', given['limits']) };
    checkFields('', quota, { guarantees: checkAmounts, limits: checkAmounts }, ['guarantees', 'limits']);
    return quota as Quota;
  } catch (error) {
    if (!(error instanceof MeteError)) throw error;
    const { field, value, reason, hint } = error;
    throw new MeteError('INVALID_QUOTA', { field: `quota of ${role}: ${field}`, value, reason, hint });
  }
}

export function quotasOf(given: unknown): Map<string, Quota> {
  if (!(given instanceof Map)) throw invalid('quotas', given, 'it is not a map', 'give a map from roles to quotas');
  return new Map([...(given as Map<string, unknown>)].map(([role, quota]) => [role, quotaOf(role, quota)]));
}

export function checkForce(options: unknown): void {
  checkFields('options', options, { force: checkFlag }, []);
}

export function checkWeights(weights: unknown): void {
  checkList('weights', weights, (field, value) => checkFields(field, value, {}, []));
}
