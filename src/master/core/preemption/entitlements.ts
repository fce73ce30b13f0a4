/** Who may preempt, for how many tasks, and whose tasks (docs/run/preemption.md, "When"). */
import { governed } from '../../../allocator/preemption/loads.js';
import type { ClientName } from '../../../allocator/preemption/preemption-calls.js';
import type { WaitingRequest } from '../../../allocator/preemption/shortages.js';
import type { Resources } from '../../../resources/resources.js';
import { topLevelRole } from '../../../resources/role-name.js';
import type { Ledger, ShareNode } from './ledger.js';
import type { Trigger } from './model.js';

/** The tasks for which a claimant may preempt, and by which right. */
interface Extent extends ClientName {
  readonly trigger: Trigger;
  readonly request: WaitingRequest;
  readonly tasks: number;
}

export interface Entitlement extends Extent {
  /** For each of its tasks, victims may lose at most so much of the work that they had done by `sinceMs`. */
  readonly maxCost?: number;
  readonly sinceMs?: number;
  /** Whether tasks of this role and priority can be victims at all. */
  concerns(role: string, priority: number): boolean;
  /** Whether the role may lose these resources, by the current amounts of the ledger. */
  allows(role: string, resources: Resources): boolean;
}

/** One search is for at most so many tasks, or for a whole gang. Further tasks get a search of their own. */
const MAX_TASKS = 250;

/** Shares that differ by less count as equal. */
const EPSILON = 1e-9;

/** Null if that is not enough: a gang needs all its tasks. */
function extentOf(
  { frameworkId, role }: ClientName,
  trigger: Trigger,
  request: WaitingRequest,
  most: number,
): Extent | null {
  const { gang, wanted } = request;
  const tasks = Math.min(most, wanted, gang === true ? Infinity : MAX_TASKS);
  return tasks < (gang === true ? wanted : 1) ? null : { frameworkId, role, trigger, request, tasks };
}

/** Tasks with a lower priority in the same role. */
export function priorityEntitlement(claimant: ClientName, request: WaitingRequest): Entitlement {
  const own = request.priority ?? 0;
  return {
    ...extentOf(claimant, 'priority', request, Infinity)!,
    concerns: (role, priority) => role === claimant.role && priority < own,
    allows: () => true,
  };
}

/** Whether a guarantee covers the resources: their role consumes no more of them than it is guaranteed. */
function isGuaranteed(ledger: Ledger, role: string, resources: Resources): boolean {
  const below = ledger.belowGuarantee(role);
  if (below.size === 0) return false;
  // Reservations count towards the guarantee whether tasks use them or not.
  const used = governed(resources).size > 0 ? governed(resources) : resources.scalarQuantities();
  const guaranteed = [...below].filter(([name]) => used.has(name));
  return guaranteed.length > 0 && guaranteed.every(([, milli]) => milli >= 0);
}

/** For the tasks that fit into the guarantee of a top-level role: tasks of other roles that no guarantee covers. */
export function quotaEntitlement(ledger: Ledger, claimant: ClientName, request: WaitingRequest): Entitlement | null {
  const fitting = [...ledger.belowGuarantee(claimant.role)].flatMap(([name, milli]) => {
    const needed = request.resources.get(name);
    return needed === undefined ? [] : [Math.floor(milli / needed)];
  });
  const extent = fitting.length === 0 ? null : extentOf(claimant, 'quota', request, Math.min(...fitting));
  if (extent === null) return null;
  const top = topLevelRole(claimant.role);
  return {
    ...extent,
    concerns: (role) => topLevelRole(role) !== top,
    allows: (role, resources) => !isGuaranteed(ledger, role, resources),
  };
}

/** The tasks that lift a node to `part` of its fair share, and not above the whole. */
function tasksFor(ledger: Ledger, node: ShareNode, request: WaitingRequest, part: number): number {
  const { resources, gang, wanted } = request;
  const mayAdd = (before: number, after: number): boolean =>
    ledger.shareOf(node, resources, before) < part * node.fair - EPSILON &&
    ledger.shareOf(node, resources, after) <= node.fair + EPSILON;
  if (gang === true) return mayAdd(0, wanted) ? wanted : 0;
  let tasks = 0;
  while (tasks < Math.min(wanted, MAX_TASKS) && mayAdd(tasks, tasks + 1)) tasks++;
  return tasks;
}

/**
 * For a role below `part` of its fair share: tasks of roles above theirs, which keep at least that part. Both hold at
 * every level of the role tree below the closest common ancestor. Tasks cannot be divided, so a role may also fall
 * below that part if it keeps as much, by weight, as the claimant will have.
 */
export function shareEntitlement(
  ledger: Ledger,
  claimant: ClientName,
  request: WaitingRequest,
  part: number,
): Entitlement | null {
  const own = ledger.chainOf(claimant.role);
  const tasks = own.map((node) => tasksFor(ledger, node, request, part));
  const highest = tasks.lastIndexOf(0) + 1;
  const extent =
    highest === own.length ? null : extentOf(claimant, 'share', request, Math.min(...tasks.slice(highest)));
  if (extent === null) return null;
  const branchOf = (role: string): readonly ShareNode[] => {
    const chain = ledger.chainOf(role);
    const level = chain.findIndex((node, at) => node !== own[at]);
    return level < highest ? [] : chain.slice(level);
  };
  const isAbove = (node: ShareNode): boolean => ledger.shareOf(node) > node.fair + EPSILON;
  const top = topLevelRole(claimant.role);
  const claimed = own.map((node) => ledger.shareOf(node, request.resources, extent.tasks) / ledger.weightOf(node));
  return {
    ...extent,
    concerns: (role) => branchOf(role).length > 0 && branchOf(role).every(isAbove),
    allows(role, resources) {
      if (topLevelRole(role) !== top && isGuaranteed(ledger, role, resources)) return false;
      const amounts = resources.scalarQuantities();
      const branch = branchOf(role);
      const kept = (node: ShareNode): number => ledger.shareOf(node, amounts, -1);
      const [sibling] = branch;
      const level = ledger.chainOf(role).length - branch.length;
      const staysAhead =
        sibling !== undefined && kept(sibling) / ledger.weightOf(sibling) >= (claimed[level] ?? Infinity) - EPSILON;
      return branch.every((node) => isAbove(node) && (staysAhead || kept(node) >= part * node.fair - EPSILON));
    },
  };
}
