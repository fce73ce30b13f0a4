/**
 * Limits: maximum amounts of scalars by name.
 *
 * A map from name to thousandths. Absent names are unlimited; zero is a limit. Values are immutable.
 */
import type { ErrorCode } from '../base/errors.js';
import { milliEntries, type Quantities, quantitiesToRecord } from './quantities.js';

export type Limits = ReadonlyMap<string, number>;

export const NO_LIMITS: Limits = new Map<string, number>();

/** Whether the limits allow `quantities`. */
export function limitsContain(limits: Limits, quantities: Quantities): boolean {
  for (const [name, milli] of quantities) {
    const limit = limits.get(name);
    if (limit !== undefined && limit < milli) return false;
  }
  return true;
}

/**
 * Creates limits from numbers in units, e.g. `{cpus: 10}`. Zeros are kept. `field` names the record in errors. Throws
 * MeteError (`code`) for invalid amounts.
 */
export function limitsFromRecord(
  record: Readonly<Record<string, number>>,
  field = 'limits',
  code: ErrorCode = 'INVALID_ARGUMENT',
): Limits {
  const entries = milliEntries(record, field, code);
  return entries.length === 0 ? NO_LIMITS : new Map(entries);
}

/** Numbers in units, by name. */
export function limitsToRecord(limits: Limits): Record<string, number> {
  return quantitiesToRecord(limits);
}
