/** The tree of the roles with waiting requests, with their shares and the order of their requests. */
import { groupBy } from '../../../base/group-by.js';
import type { Client, RoleClients } from '../../model.js';
import { withoutRank } from '../../demand/priorities.js';
import { tierOf } from '../../queue/records.js';
import { oldestOf, type PlanRole, startsById, type Waiting } from '../search/plan-model.js';
import { ordered } from '../search/request-order.js';
import { type TreeNode, VIRTUAL_LEAF } from '../../roles/sorter-tree.js';
import type { AllocatorState } from '../../state.js';
import type { PlanCache, Entry, RoleRow, Subqueue } from './table.js';

const NO_ENTRIES: readonly Entry[] = [];

/** The first requests of a subqueue that may get a later start. The others start in gaps. */
const DEPTH = 64;

let nodeRow = new Float64Array(0);

/** The share of a node of a sorter, past use and weight included. */
export function shareOfNode({ program }: AllocatorState, { id }: TreeNode): number {
  program.flush();
  const { engine } = program;
  if (nodeRow.length !== 2 + engine.kinds) nodeRow = new Float64Array(2 + engine.kinds);
  engine.readNode(id, nodeRow);
  return nodeRow[0]!;
}

/** The weight of a node of the role sorter. */
export function weightOf({ roleTree }: AllocatorState, node: TreeNode): number {
  if (node.name === VIRTUAL_LEAF) return 1;
  let path = node.name;
  for (let at = node.parent!; at.parent !== null; at = at.parent) path = `${at.name}/${path}`;
  return roleTree.get(path)?.weight ?? 1;
}

/** The dominant share of the tasks of a user in a queue, without services. */
export function shareOfUser({ plan, totals, settings }: AllocatorState, client: Client, user: string): number {
  const amounts = totals.amounts();
  let share = 0;
  for (const [name, held] of plan.queues.byClient.get(client)?.users.get(user)?.held ?? []) {
    const total = amounts.get(name) ?? 0;
    if (total > 0 && !settings.fairSharingExcludedResourceNames.includes(name)) share = Math.max(share, held / total);
  }
  return share;
}

/** `plan` also decides who may get a new promise. `new` has only those of the queued requests that are fresh. */
export type Selection = 'all' | 'plan' | 'new';

/** The roles with waiting requests, those above them, and their subqueues. The result is valid until the next call. */
export function waitingRoles(state: AllocatorState, cache: PlanCache, selection: Selection = 'all'): Waiting<Entry> {
  const {
    roleSorter,
    plan: { cooldowns },
    clockMs,
  } = state;
  const { version } = roleSorter;
  orderQueues(state, cache);
  if (cache.tree?.version !== version) cache.tree = { version, rows: treeOf(state, cache) };
  const { rows } = cache.tree;
  const leaves: PlanRole<Entry>[] = [];
  const fresh = selection === 'new' ? freshSubqueues(cache) : null;
  rows.forEach((row, at) => {
    row.share = shareOfNode(state, row.node);
    if (row.role === null) return;
    const stated = cache.queues.get(row.role) ?? NO_ENTRIES;
    const subqueues = cache.subqueues.get(row.role);
    const queue = subqueues === undefined ? stated : NO_ENTRIES;
    if (queue !== row.queue) row.oldestMs = oldestOf(queue);
    row.queue = queue;
    const isCoolingDown = (cooldowns.get(row.role.name) ?? 0) > clockMs;
    // Otherwise a job with thousands of tasks would always be promised the next free resources.
    const mayPromise = ({ record: { identity }, work }: Entry, isAboveShare: boolean): boolean => {
      const isServed = !work.isGang && (identity!.servedUntilMs ?? 0) > clockMs;
      return !isCoolingDown && !(isServed && (isAboveShare || row.share > 1 / roleSorter.size));
    };
    if (subqueues === undefined) {
      if (selection === 'plan') row.mayPromise = mayPromise(queue[0]!, false);
      return;
    }
    const own = leavesOf(state, at, fresh === null ? subqueues : (fresh.get(row.role) ?? []), stated);
    const least = own.reduce((share, leaf) => Math.min(share, leaf.share), Infinity);
    for (const leaf of own) leaves.push({ ...leaf, mayPromise: mayPromise(leaf.queue[0]!, leaf.share > least) });
  });
  return { roles: leaves.length === 0 ? rows : [...rows, ...leaves], total: cache.total };
}

/** Subqueues with only their fresh requests, by role. */
function freshSubqueues({ fresh, queued }: PlanCache): Map<RoleClients, Subqueue[]> {
  const entries = [...fresh].flatMap((id) => queued.get(id) ?? []).filter(({ subqueue }) => subqueue !== null);
  const subqueues = [...groupBy(entries, ({ subqueue }) => subqueue!)].map(([subqueue, own]) => {
    return { ...subqueue, entries: own.length === 1 ? own : subqueue.entries.filter(({ id }) => fresh.has(id)) };
  });
  return groupBy(subqueues, ({ client }) => client.role);
}

/** The subqueues of a role, the one with the oldest first request first. Its stated requests form one more. */
function leavesOf(
  state: AllocatorState,
  parent: number,
  subqueues: readonly Subqueue[],
  stated: readonly Entry[],
): Omit<PlanRole<Entry>, 'mayPromise'>[] {
  const common = { parent, weight: 1, held: null };
  const leaves = subqueues.map(({ client, user, tier, entries, isOutranked }) => {
    const { servedMs } = state.plan.queues.byClient.get(client)!.users.get(user)!;
    const oldestMs = Math.max(entries[0]!.sinceMs, servedMs);
    const share = shareOfUser(state, client, user);
    const queue: readonly Entry[] = entries;
    return { ...common, tier, queue, share, oldestMs, servedMs, depth: isOutranked ? 0 : DEPTH };
  });
  const [first] = stated;
  if (first !== undefined) {
    const share = withoutRank(shareOfNode(state, first.client.node), first.client);
    const times = { oldestMs: oldestOf(stated), servedMs: -Infinity };
    leaves.push({ ...common, ...times, tier: tierOf(first.record), queue: stated, share, depth: Infinity });
  }
  return leaves.sort((a, b) => a.queue[0]!.sinceMs - b.queue[0]!.sinceMs);
}

/** Parents come before their children, siblings in the order of their names. */
function treeOf(state: AllocatorState, { queues, subqueues }: PlanCache): RoleRow[] {
  const { roleSorter } = state;
  const nodes = new Map<TreeNode, RoleClients | null>();
  for (const role of [...queues.keys(), ...subqueues.keys()]) {
    const leaf = roleSorter.leafOf(role.name);
    nodes.set(leaf, role);
    for (let at = leaf.parent!; at.parent !== null; at = at.parent) nodes.set(at, null);
  }
  const rows: RoleRow[] = [];
  const addChildren = ({ children }: TreeNode, parent: number): void => {
    for (const node of children) {
      const role = nodes.get(node);
      if (role === undefined) continue;
      rows.push({
        node,
        role,
        parent,
        weight: weightOf(state, node),
        held: null,
        share: 0,
        queue: NO_ENTRIES,
        oldestMs: Infinity,
        mayPromise: false,
      });
      if (role === null) addChildren(node, rows.length - 1);
    }
  };
  addChildren(roleSorter.root, -1);
  return rows;
}

/** All queues are sorted again before they are used. */
export function unsortQueues({ queues, unsorted }: PlanCache): void {
  for (const role of queues.keys()) unsorted.add(role);
}

/** Sorts the requests of roles that have changed, by their ages at the last plan. */
function orderQueues({ plan, settings }: AllocatorState, cache: PlanCache): void {
  const { queues, unsorted, entries, total, later } = cache;
  if (unsorted.size === 0) return;
  const ranking = { order: settings.planOrder, nowMs: plan.plannedMs!, total, promised: startsById(later).promised };
  for (const role of unsorted) {
    const own: Entry[] = [];
    for (const client of role.clients) for (const entry of entries.get(client) ?? NO_ENTRIES) own.push(entry);
    if (queues.has(role) !== own.length > 0) cache.tree = null;
    if (own.length > 0) queues.set(role, ordered(own, ranking));
    else queues.delete(role);
  }
  unsorted.clear();
}
