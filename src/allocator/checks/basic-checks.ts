/** Basic checks of arguments, independent of the allocator's state. */
import { invalid } from '../../base/errors.js';
import { Resources } from '../../resources/resources.js';

export function checkId(field: string, id: string): void {
  if (typeof id === 'string' && id !== '') return;
  throw invalid(field, id, 'it is not a non-empty string', 'give an id');
}

export function checkTime(field: string, timeMs: number): void {
  if (typeof timeMs === 'number' && Number.isFinite(timeMs)) return;
  throw invalid(field, timeMs, 'it is not a finite number', 'pass milliseconds');
}

export function checkResources(field: string, resources: Resources): void {
  if (resources instanceof Resources) return;
  throw invalid(field, resources, 'it is not a Resources value', 'use Resources.fromScalars or parseResources');
}

/** Whether an argument is a list; callers may not be type-checked. */
export function isList(value: unknown): boolean {
  return Array.isArray(value);
}
