/**
 * The rules that entitle a waiting request to preempt: priority, quota guarantee and fair share. Each rule determines
 * how many waiting tasks may preempt, and which running tasks may be victims (docs/run/preemption.md, "When").
 */
import { governed } from '../../../allocator/preemption/loads.js';
import type { ClientName } from '../../../allocator/preemption/preemption-calls.js';
import type { WaitingRequest } from '../../../allocator/preemption/shortages.js';
import type { Resources } from '../../../resources/resources.js';
import { topLevelRole } from '../../../resources/role-name.js';
import type { Ledger, ShareNode } from './ledger.js';
import type { Trigger } from './model.js';

/** How many of a request's waiting tasks may preempt, and under which rule (`trigger`). */
interface Extent extends ClientName {
  readonly trigger: Trigger;
  readonly request: WaitingRequest;
  readonly tasks: number;
}

export interface Entitlement extends Extent {
  /** The maximum work that victims may lose for each task of the preemptor, in the unit of `Victim.cost`. */
  readonly maxCost?: number;
  /** Only work that the victims did before this time counts against `maxCost`. */
  readonly sinceMs?: number;
  /** Whether tasks of this role and priority can be victims at all. */
  concerns(role: string, priority: number): boolean;
  /** Whether these resources may be taken from the role, given the victims that are already selected. */
  allows(role: string, resources: Resources): boolean;
}

/**
 * The maximum number of waiting tasks that one victim search handles. The remaining tasks get another search. A gang is
 * always handled whole.
 */
const MAX_TASKS = 250;

/** Shares that differ by less than this count as equal. */
const EPSILON = 1e-9;

/** Limits a request to `most` tasks. Returns null if that leaves no task, or only a part of a gang. */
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

/** Preemption by priority: the victims are tasks with a lower priority in the same role. */
export function priorityEntitlement(preemptor: ClientName, request: WaitingRequest): Entitlement {
  const own = request.priority ?? 0;
  return {
    ...extentOf(preemptor, 'priority', request, Infinity)!,
    concerns: (role, priority) => role === preemptor.role && priority < own,
    allows: () => true,
  };
}

/** Whether a guarantee protects these resources: their role consumes no more than it is guaranteed. */
function isGuaranteed(ledger: Ledger, role: string, resources: Resources): boolean {
  const below = ledger.belowGuarantee(role);
  if (below.size === 0) return false;
  // Normally only the task's unreserved, non-revocable resources are compared with the guarantee. If it has none, use
  // all its resources, since reservations count towards the guarantee too.
  const used = governed(resources).size > 0 ? governed(resources) : resources.scalarQuantities();
  const guaranteed = [...below].filter(([name]) => used.has(name));
  return guaranteed.length > 0 && guaranteed.every(([, milli]) => milli >= 0);
}

/**
 * Preemption by quota: a role may preempt for as many tasks as fit into its unmet guarantee. Victims must belong to
 * another top-level role, and must not be protected by that role's guarantee.
 */
export function quotaEntitlement(ledger: Ledger, preemptor: ClientName, request: WaitingRequest): Entitlement | null {
  const fitting = [...ledger.belowGuarantee(preemptor.role)].flatMap(([name, milli]) => {
    const needed = request.resources.get(name);
    return needed === undefined ? [] : [Math.floor(milli / needed)];
  });
  const extent = fitting.length === 0 ? null : extentOf(preemptor, 'quota', request, Math.min(...fitting));
  if (extent === null) return null;
  const top = topLevelRole(preemptor.role);
  return {
    ...extent,
    concerns: (role) => topLevelRole(role) !== top,
    allows: (role, resources) => !isGuaranteed(ledger, role, resources),
  };
}

/**
 * How many of the request's tasks must start for the role to reach `part` times its fair share. The count is capped so
 * that the role does not exceed its full fair share.
 */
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
 * Decides whether a role may preempt to get its fair share, and which tasks may be victims. With `part` = 0.5, a role
 * may preempt if it holds less than half of its fair share. A victim's role must be above its own fair share, and must
 * keep at least half of that share. For nested roles, these rules apply at every level below the common ancestor.
 *
 * There is one exception, for large tasks. The victim's role may drop below half if it still ends up with at least the
 * same weighted share as the preemptor's role.
 */
export function shareEntitlement(
  ledger: Ledger,
  preemptor: ClientName,
  request: WaitingRequest,
  part: number,
): Entitlement | null {
  const own = ledger.chainOf(preemptor.role);
  const tasks = own.map((node) => tasksFor(ledger, node, request, part));
  const highest = tasks.lastIndexOf(0) + 1;
  const extent =
    highest === own.length ? null : extentOf(preemptor, 'share', request, Math.min(...tasks.slice(highest)));
  if (extent === null) return null;
  const branchOf = (role: string): readonly ShareNode[] => {
    const chain = ledger.chainOf(role);
    const level = chain.findIndex((node, at) => node !== own[at]);
    return level < highest ? [] : chain.slice(level);
  };
  const isAbove = (node: ShareNode): boolean => ledger.shareOf(node) > node.fair + EPSILON;
  const top = topLevelRole(preemptor.role);
  const sharesAfter = own.map((node) => ledger.shareOf(node, request.resources, extent.tasks) / ledger.weightOf(node));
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
        sibling !== undefined && kept(sibling) / ledger.weightOf(sibling) >= (sharesAfter[level] ?? Infinity) - EPSILON;
      return branch.every((node) => isAbove(node) && (staysAhead || kept(node) >= part * node.fair - EPSILON));
    },
  };
}
