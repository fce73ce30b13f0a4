/** Compares two descriptions of a job. */
import { cached } from '../../base/cached.js';
import { setOwn } from '../../base/fields.js';
import { nameSalt } from '../../base/mix32.js';
import { LIVE_FIELDS, withChanges } from '../../protocol/live-fields.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import { labelValue } from '../../protocol/messages/preemption-labels.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import { isNumberName } from './numbers.js';
import { isBatch, isLost, isService } from './policies.js';

/** The label with the `workHashOf` of a task's job. After a restore, only this says which version a task runs. */
export const SPEC_HASH_LABEL = 'mete.spec';

/** Equal for descriptions that differ only in fields that can change while an instance runs. */
const specHashOf = cached((spec: JobSpec): string => {
  const isFixed = (name: string): boolean => !LIVE_FIELDS.has(name) && !(name === 'duration' && isBatch(spec));
  const names = (Object.keys(spec) as (keyof JobSpec)[]).filter((name) => spec[name] !== undefined && isFixed(name));
  return nameSalt(canonical(names.sort().map((name) => [name, valueOf(spec, name)]))).toString(36);
});

/** Resources, placement and health checks, which do not change what a program writes to its volume. */
const SURROUNDINGS: readonly (keyof JobSpec)[] = [
  ...(['resources', 'specificResources', 'gpuModel', 'exclusive', 'allMemory'] as const),
  ...(['constraints', 'anyOf', 'noneOf', 'near', 'maxPerAgent', 'preemptible', 'minRuntime'] as const),
  ...(['health', 'imageHealthCheck'] as const),
];

export const programHashOf = cached((spec: JobSpec): string =>
  specHashOf(withChanges(spec, Object.fromEntries(SURROUNDINGS.map((name) => [name, null])))),
);

/** Null for a job that is named after its number: other work would have another name. */
export function workHashOf(spec: JobSpec): string | null {
  if (isLost(spec)) return spec.labels?.[SPEC_HASH_LABEL] ?? null;
  return isService(spec) || !isNumberName(spec.name) ? specHashOf(spec) : null;
}

/** Whether a task with these labels runs this description; null if they do not say. */
export function runsSpec(spec: JobSpec, labels: TaskInfo['labels']): boolean | null {
  const hash = labelValue(labels, SPEC_HASH_LABEL);
  const own = workHashOf(spec);
  return hash === undefined || own === null ? null : hash === own;
}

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
  return JSON.stringify(withSortedNames(value));
}

function withSortedNames(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(withSortedNames);

  const fields = value as Readonly<Record<string, unknown>>;
  const sorted: Record<string, unknown> = {};
  for (const name of Object.keys(fields).sort()) setOwn(sorted, name, withSortedNames(fields[name]));
  return sorted;
}
