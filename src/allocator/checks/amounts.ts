/** Converts the forms in which callers give amounts to maps of thousandths. */
import { invalid } from '../../base/errors.js';
import { limitsFromRecord } from '../../resources/limits.js';
import type { Lot } from '../../resources/lot.js';
import { type Quantities, quantitiesFromRecord } from '../../resources/quantities.js';
import { Resources } from '../../resources/resources.js';
import { amountsFor, isPlain } from '../../resources/task-resources.js';

/** Converts the size of a task. Values of other types, such as maps, are returned for the caller to check. */
export function sizeFrom(field: string, value: unknown): unknown {
  if (value instanceof Resources) return amountsIn(field, value);
  return isRecord(value) ? quantitiesFromRecord(value, field) : value;
}

/** The amounts that a task needs. Items of ranges and sets are counted. */
export function amountsIn(field: string, task: Resources): Quantities {
  if (task.lots.every(isPlain)) return amountsFor(task);

  const reason = 'it has a volume, a disk source, a provider or revocable resources';
  throw invalid(field, task.toString(), reason, 'give only amounts');
}

/** As `sizeFrom`, for the guarantees or the limits of a quota. Only a limit can be 0. */
export function quotaFrom(field: 'guarantees' | 'limits', value: unknown): unknown {
  if (isRecord(value)) return (field === 'limits' ? limitsFromRecord : quantitiesFromRecord)(value, field);
  if (!(value instanceof Resources)) return value;

  const isScalar = ({ descriptor }: Lot): boolean => descriptor.type === 'SCALAR';
  if (!value.lots.every(isScalar)) throw invalid(field, value.toString(), 'it has ranges or sets', 'give only scalars');
  return value.scalarQuantities();
}

function isRecord(value: unknown): value is Readonly<Record<string, number>> {
  return typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;
}
