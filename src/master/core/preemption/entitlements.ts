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

/** Whether a quota guarantee protects a task with these resources, because the task's role is within its guarantee. */
function isGuaranteed(ledger: Ledger, role: string, resources: Resources): boolean {
  const below = ledger.belowGuarantee(role);
  if (below.size === 0) return false;
  // Find out which resources, such as cpus, the task uses, and check only the guarantees for those. Look at its
  // unreserved, non-revocable resources. If it has none, look at all, since reservations count towards a guarantee too.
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
 * How many of the request's tasks the role (`node`) may start by fair-share preemption. With `part` = 0.5, tasks are
 * added until the role has half of its fair share, or until the next task would take it above its full fair share.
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
 * Preemption by fair share. Returns null if the role may not preempt. With `part` = 0.5, the rules are:
 * - The preemptor's role must hold less than half of its fair share.
 * - A victim's role must hold more than its fair share before the kill, and at least half of it afterwards.
 * - So that large tasks can be victims too, the victim's role may drop below half, provided that its weighted share
 *   ends up no smaller than that of the preemptor's role.
 *
 * For nested roles, the first two rules apply at every level below the common ancestor of the two roles.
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
