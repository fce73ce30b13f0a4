/** Compares two descriptions of a job. */
import type { JobSpec } from '../../protocol/messages/job.js';

/** The names of the fields that differ. */
export function changedFields(before: JobSpec, after: JobSpec): string[] {
  const names = new Set([...Object.keys(before), ...Object.keys(after)]) as ReadonlySet<keyof JobSpec>;
  return [...names].filter((name) => !isSame(valueOf(before, name), valueOf(after, name)));
}

/** The order of the times of files is no change: each clone of a repository has another one. */
function valueOf(spec: JobSpec, name: keyof JobSpec): unknown {
  if (name !== 'files') return spec[name];

  return spec.files?.map(({ unordered, ...file }) => (unordered === undefined ? file : { ...file, digest: unordered }));
}

/** A file of a thousand jobs is compared in one turn, and most values are equal without sorting. */
function isSame(a: unknown, b: unknown): boolean {
  if (a === b || typeof a !== 'object' || typeof b !== 'object') return a === b;

  return JSON.stringify(a) === JSON.stringify(b) || canonical(a) === canonical(b);
}

/** JSON with sorted names: the order of variables or resources does not matter. */
function canonical(value: unknown): string {
  return JSON.stringify(value, (_name, inner: unknown) => {
    if (typeof inner !== 'object' || inner === null || Array.isArray(inner)) return inner;
    return Object.fromEntries(Object.entries(inner).sort(([a], [b]) => (a < b ? -1 : 1)));
  });
}
