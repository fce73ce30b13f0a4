/** Finds sorters without effect: those that have no two roles, or no two frameworks of one role, to order. */
import { SORTER_OPTIONS, type SorterOption } from '../../allocator/roles/custom-sorter.js';
import type { FrameworkPlan } from './model/workload.js';

export const IDLE_SORTER_WARNINGS: Readonly<Record<SorterOption, string>> = {
  roleSorter: '--role-sorter had no effect: no two roles competed. --framework-sorter orders the frameworks of a role',
  frameworkSorter:
    '--framework-sorter had no effect: no two frameworks of one role competed. --role-sorter orders roles, ' +
    'such as the users of a trace',
};

/** The sorters that have nothing to order among these frameworks. */
export function idleSortersAmong(frameworks: readonly Pick<FrameworkPlan, 'role' | 'otherRoles'>[]): SorterOption[] {
  const roles = frameworks.flatMap(({ role, otherRoles = [] }) => [role, ...otherRoles]);
  const different = new Set(roles).size;

  const isIdle = { roleSorter: different < 2, frameworkSorter: different === roles.length };
  return SORTER_OPTIONS.filter((option) => isIdle[option]);
}
