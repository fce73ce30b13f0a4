/** Compares two descriptions of a job. */
import type { JobSpec } from '../../protocol/messages/job.js';

/** The names of the fields that differ. */
export function changedFields(before: JobSpec, after: JobSpec): string[] {
  const names = new Set([...Object.keys(before), ...Object.keys(after)]) as ReadonlySet<keyof JobSpec>;
  return [...names].filter((name) => canonical(before[name]) !== canonical(after[name]));
}

/** JSON with sorted names: the order of variables or resources does not matter. */
function canonical(value: unknown): string {
  return JSON.stringify(value, (_name, inner: unknown) => {
    if (typeof inner !== 'object' || inner === null || Array.isArray(inner)) return inner;
    return Object.fromEntries(Object.entries(inner).sort(([a], [b]) => (a < b ? -1 : 1)));
  });
}
