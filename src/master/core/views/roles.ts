/** The endpoint /roles: weight, quota and resource usage of each role. */
import { countUsage, frameworksByRole, knownRoles, type RoleUsage } from '../frameworks/roles.js';
import { addQuantities, quantitiesToRecord } from '../../../resources/quantities.js';
import type { RoleJson } from '../../../protocol/master-responses.js';
import type { MasterState } from '../state.js';
import { printViews, printWithLists } from './print.js';

/** Prints the response of /roles as chunks of JSON. */
export function* printRoles(state: MasterState, isVisible: (role: string) => boolean = () => true): Generator<string> {
  const names = knownRoles(state).filter(isVisible);
  const usageOf = countUsage(state);
  const frameworksOf = frameworksByRole(state);
  const roles = printViews(names, (name) => viewRole(state, name, usageOf(name), frameworksOf(name)));
  yield* printWithLists(() => '{}', { roles });
}

function viewRole(state: MasterState, name: string, use: RoleUsage, frameworks: readonly string[]): RoleJson {
  const { weight, guarantees, limits, usage } = state.allocator.role(name);
  const { allocated, offered, reserved, consumed } = use;
  return {
    name,
    weight,
    ...(usage === null ? {} : { usage }),
    quota: {
      role: name,
      guarantee: quantitiesToRecord(guarantees),
      limit: quantitiesToRecord(limits),
      consumed: quantitiesToRecord(consumed),
    },
    resources: quantitiesToRecord(addQuantities(allocated, offered)),
    allocated: quantitiesToRecord(allocated),
    offered: quantitiesToRecord(offered),
    reserved: quantitiesToRecord(reserved),
    frameworks,
  };
}
