/** What a restore does to the jobs of the registry that it replaces. */
import { MeteError } from '../../../base/errors.js';
import type { RegistryImage } from '../../../base/registry-backend.js';
import { changedFields } from '../../../jobs/core/changed-fields.js';
import { isBatch } from '../../../jobs/core/policies.js';
import type { Registry } from '../../../protocol/stored/registry.js';
import { readRegistry } from '../../../protocol/stored/registry-form.js';

type Jobs = Registry['jobs']['jobs'];

/** Null if the registry is corrupted or too new, which must not keep it from being replaced. */
export function jobsIn({ entries }: RegistryImage): Registry['jobs'] | null {
  try {
    return readRegistry(entries, 'registry').registry.jobs;
  } catch (error) {
    if (error instanceof MeteError) return null;
    throw error;
  }
}

/** A line for each job that differs. Nothing else can name a lost job that has no task or volume, such as a schedule. */
export function jobChanges(replaced: Registry['jobs'] | null, restored: Jobs): string[] {
  if (replaced === null) return ['the replaced registry was unreadable, so lost jobs are not listed'];

  const former = replaced.jobs;
  return [...new Set([...former.keys(), ...restored.keys()])].sort().flatMap((name) => {
    const before = former.get(name)?.job;
    const after = restored.get(name)?.job;
    if (after === undefined) return `job ${name} is lost: the backup lacks it`;
    if (before === undefined) return `job ${name} is back: the replaced registry lacks it`;

    // The master finds out again that a one-time job was stopped, requeued or restarted.
    if (isBatch(after.spec) && changedFields(before.spec, after.spec).length === 0) return [];

    const isSame = (['createdMs', 'version', 'principal', 'stopped'] as const).every(
      (key) => before[key] === after[key],
    );
    return isSame ? [] : `job ${name} loses its changes since the backup`;
  });
}
