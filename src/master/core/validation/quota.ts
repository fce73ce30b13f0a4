/**
 * Validates quotas and weights. Amounts are in whole units, not thousandths; invalid requests are answered with status
 * 400.
 */
import { ownValue } from '../../../base/fields.js';
import type { Resource } from '../../../protocol/messages/common.js';
import { containsQuantities, type Quantities } from '../../../resources/quantities.js';
import { type Limits, limitsContain } from '../../../resources/limits.js';
import { roleRefusal } from '../../../resources/role-name.js';
import { validateInputAmount } from './framework.js';
import { printAmount, printDouble, type Refusal } from './refusal.js';
import { validateResourceList } from './resources.js';

/** A requested quota. Resources without a limit are unlimited. */
export interface QuotaConfig {
  readonly role?: string | undefined;
  readonly guarantees?: Readonly<Record<string, number>> | undefined;
  readonly limits?: Readonly<Record<string, number>> | undefined;
}

const EXABYTE_MB = 1024 ** 4;
const TRILLION = 1e12;

/**
 * Validates a quota without regard to the cluster's resources. `allowedRoles` is the whitelist from --roles; if it is
 * absent, all roles are allowed.
 */
export function validateQuota(config: QuotaConfig, allowedRoles?: ReadonlySet<string>): Refusal {
  const { role = '' } = config;
  if (allowedRoles !== undefined && role !== '*' && !allowedRoles.has(role)) {
    return `Invalid QuotaConfig: '${role}' is not on the roles whitelist`;
  }
  if (role.includes('/')) return `Updating quota on nested role '${role}' is not supported yet`;
  const refusal = validateConfig(config);
  return refusal === null ? null : `Invalid QuotaConfig: ${refusal}`;
}

function validateConfig({ role, guarantees = {}, limits = {} }: QuotaConfig): Refusal {
  if (role === undefined) return "'QuotaConfig.role' must be set";
  const name = roleRefusal(role);
  if (name !== null) return `Invalid 'QuotaConfig.role': ${name}`;
  const largeGuarantee = tooLarge(guarantees);
  if (largeGuarantee !== null) return `Invalid 'QuotaConfig.guarantees': ${largeGuarantee}`;
  const largeLimit = tooLarge(limits);
  if (largeLimit !== null) return `Invalid 'QuotaConfig.limits': ${largeLimit}`;
  const amount = validateAmounts(guarantees, 'guarantee') ?? validateAmounts(limits, 'limit');
  if (amount !== null) return amount;
  const within = Object.entries(guarantees).every(([kind, guarantee]) => {
    const limit = ownValue(limits, kind);
    return limit === undefined || Math.round(guarantee * 1000) <= Math.round(limit * 1000);
  });
  if (within) return null;
  const inside = `is not contained within the 'QuotaConfig.limits' ${printMap(limits)}`;
  return `'QuotaConfig.guarantees' ${printMap(guarantees)} ${inside}`;
}

function tooLarge(amounts: Readonly<Record<string, number>>): Refusal {
  for (const [name, amount] of Object.entries(amounts)) {
    const isBytes = name === 'mem' || name === 'disk';
    const most = isBytes ? EXABYTE_MB : TRILLION;
    if (!(amount > most)) continue;
    const limit = `values greater than 1 ${isBytes ? 'exabyte' : 'trillion'} (${most}) are not supported`;
    return `{'${name}': ${printAmount(amount)}} is invalid: ${limit}`;
  }
  return null;
}

function validateAmounts(amounts: Readonly<Record<string, number>>, kind: 'guarantee' | 'limit'): Refusal {
  for (const [name, amount] of Object.entries(amounts)) {
    const refusal = validateInputAmount(amount);
    if (refusal !== null) return `Invalid ${kind} configuration {'${name}': ${printAmount(amount)}}: ${refusal}`;
  }
  return null;
}

/** Rejects quota limits that the role's usage already exceeds. The caller skips this check if `force` is set. */
export function validateConsumption(role: string, consumed: Quantities, limits: Limits): Refusal {
  if (limitsContain(limits, consumed)) return null;
  const more = `this is more than the requested limits '${printQuantities(limits)}'`;
  const already = `Role '${role}' is already consuming '${printQuantities(consumed)}'; ${more}`;
  return `Invalid QuotaConfig: ${already} (use 'force' flag to bypass this check)`;
}

/** Rejects guarantees whose sum exceeds the cluster's capacity. The caller skips this check if `force` is set. */
export function validateCapacity(guarantees: Quantities, capacity: Quantities): Refusal {
  if (containsQuantities(capacity, guarantees)) return null;
  const exceed = `exceed cluster capacity '${printQuantities(capacity)}'`;
  const total = `total quota guarantees '${printQuantities(guarantees)}' ${exceed}`;
  return `Invalid QuotaConfig: ${total} (use 'force' flag to bypass this check)`;
}

/** Validates a weight. Role names are trimmed first, as in Mesos. */
export function validateWeight(role: string, weight: number, allowedRoles?: ReadonlySet<string>): Refusal {
  const failed = 'Failed to validate update weights request JSON';
  const name = role.trim();
  const refusal = roleRefusal(name);
  if (refusal !== null) return `${failed}: Invalid role '${name}': ${refusal}`;
  if (allowedRoles !== undefined && name !== '*' && !allowedRoles.has(name)) return `${failed}: Unknown role '${name}'`;
  if (weight > 0 && Number.isFinite(weight)) return null;
  return `${failed} for role '${name}': Invalid weight '${printDouble(weight)}': Weights must be positive`;
}

/** Formats amounts as `cpus:1; mem:2`, or `{}` if there are none. The input is in thousandths: 1000 prints as 1. */
function printQuantities(amounts: ReadonlyMap<string, number>): string {
  if (amounts.size === 0) return '{}';
  const names = [...amounts.keys()].sort();
  return names.map((name) => `${name}:${printAmount((amounts.get(name) ?? 0) / 1000)}`).join('; ');
}

/** Formats amounts as `{ cpus: 1, mem: 2 }`. */
function printMap(amounts: Readonly<Record<string, number>>): string {
  return `{ ${Object.entries(amounts)
    .map(([name, amount]) => `${name}: ${printAmount(amount)}`)
    .join(', ')} }`;
}

/** Validates a quota in the older format, whose guarantee is a list of resources. */
export function validateQuotaInfo(role: string, guarantee: readonly Resource[]): Refusal {
  const invalid = validateResourceList(guarantee);
  if (invalid !== null) return `QuotaInfo with invalid resource: ${invalid}`;
  const name = roleRefusal(role);
  if (name !== null) return `QuotaInfo with invalid role: ${name}`;
  if (guarantee.length === 0) return "QuotaInfo with empty 'guarantee'";
  const names = new Set<string>();
  for (const resource of guarantee) {
    const isReserved = (resource.reservations ?? []).length > 0 || (resource.role ?? '*') !== '*';
    if (isReserved) return 'QuotaInfo must not contain any ReservationInfo';
    if (resource.disk !== undefined) return 'QuotaInfo must not contain DiskInfo';
    if (resource.revocable === true) return 'QuotaInfo must not contain RevocableInfo';
    if (resource.type !== 'SCALAR') return 'QuotaInfo must not include non-scalar resources';
    if (names.has(resource.name)) return `QuotaInfo contains duplicate resource name '${resource.name}'`;
    names.add(resource.name);
  }
  return null;
}
