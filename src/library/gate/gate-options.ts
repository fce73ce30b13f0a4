/** The options of a FairGate and of its jobs, and their checks. These throw MeteError INVALID_ARGUMENT. */
import { invalid } from '../../base/errors.js';
import { toMilli } from '../../resources/amount.js';
import { checkNames } from '../check-options.js';
import type { Amounts, GateTenant } from './gate-tenant.js';

/** Amounts by resource name, such as `{ cpus: 1, memMb: 300 }`. The names are those of the gate. */
export type GateResources = Readonly<Record<string, number>>;

export interface TenantOptions {
  /** Share against the other tenants; default 1. */
  readonly weight?: number;
  /** Resources that other tenants leave free for this one. */
  readonly guarantee?: GateResources;
  /** The most that this tenant uses at a time; resources that are not named are not limited. */
  readonly limit?: GateResources;
  /** Number of jobs that may wait; further ones are rejected with OVERLOADED. Default: no limit. */
  readonly maxWaiting?: number;
}

export interface FairGateOptions {
  readonly tenants?: Readonly<Record<string, TenantOptions>>;
  /** Options of all other tenants. */
  readonly defaults?: Omit<TenantOptions, 'guarantee'>;
}

export const DEFAULT_NAMES = ['weight', 'limit', 'maxWaiting'];
export const TENANT_NAMES = [...DEFAULT_NAMES, 'guarantee'];

export type Rules = Pick<GateTenant, 'weight' | 'guarantee' | 'limit' | 'maxWaiting'>;

/** Fills `amounts`, in the order of `names`. Without `absent`, the amount of other resources, it needs an amount. */
export function amountsOf(
  names: readonly string[],
  field: string,
  given: GateResources,
  absent?: number,
  amounts: Amounts = names.map(() => 0),
): Amounts {
  for (let kind = 0; kind < amounts.length; kind++) amounts[kind] = absent ?? 0;
  let total = 0;
  if (typeof given !== 'object' || given === null) {
    throw invalid(field, given, 'it is not an object', `write { ${names[0]}: 1 }`);
  }
  for (const name in given) {
    const kind = names.indexOf(name);
    if (kind < 0) throw invalid(field, name, 'the gate has no such resource', `use ${names.join(', ')}`);
    total += amounts[kind] = toMilli(given[name]!, field, 'INVALID_ARGUMENT');
  }
  if (total > 0 || absent !== undefined) return amounts;
  throw invalid(field, given, 'it names no amount', `say what the job needs of ${names.join(', ')}`);
}

/** `names`: the resources of the gate. `known`: the options that are allowed. */
export function rulesOf(names: readonly string[], tenant: string, options: TenantOptions, known: string[]): Rules {
  checkNames(options, known);
  const { weight = 1, maxWaiting = Infinity } = options;
  if (!(weight > 0 && Number.isFinite(weight))) {
    throw invalid(`weight of ${tenant}`, weight, 'it is not a positive number', 'write 2 for a double share');
  }
  if (!(maxWaiting >= 0)) throw invalid(`maxWaiting of ${tenant}`, maxWaiting, 'it is negative', 'give 0 or more');
  const guarantee = amountsOf(names, `guarantee of ${tenant}`, options.guarantee ?? {}, 0);
  const limit = amountsOf(names, `limit of ${tenant}`, options.limit ?? {}, Infinity);
  return { weight, guarantee, limit, maxWaiting };
}
