/** Names the runs of a simulation in tables and charts. */
import { sep } from 'node:path';
import { SORTER_OPTIONS, sorterIdentity } from '../../../allocator/roles/custom-sorter.js';
import type { Sorters } from '../../../daemon/settings/sorters.js';
import type { PolicyName } from '../../../sim/workloads/policies.js';

function namesOf(sorters: Sorters): string[] {
  return SORTER_OPTIONS.flatMap((option) =>
    sorters[option] === undefined ? [] : sorterIdentity(sorters[option]).name,
  );
}

/** The shortest end of a path that no other path has. */
function uniqueEnd(path: string, all: readonly string[]): string {
  const parts = path.split(sep);
  const ends = parts.map((_, at) => parts.slice(-1 - at).join(sep));
  return ends.find((end) => all.every((other) => other === path || !other.endsWith(sep + end))) ?? path;
}

/** `all`: the sorters of all runs. Beside sorters, the default policy is left out. */
export function runLabel(policy: PolicyName, sorters: Sorters, all: readonly Sorters[]): string {
  const names = namesOf(sorters).map((name) => uniqueEnd(name, all.flatMap(namesOf)));
  return (policy === 'weighted' && names.length > 0 ? names : [policy, ...names]).join('/');
}
