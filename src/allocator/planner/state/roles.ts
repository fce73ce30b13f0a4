/** The tree of the roles with waiting requests, with their shares and the order of their requests. */
import type { RoleClients } from '../../model.js';
import { oldestOf, startsById, type Waiting } from '../search/plan-model.js';
import { ordered } from '../search/request-order.js';
import { type TreeNode, VIRTUAL_LEAF } from '../../roles/sorter-tree.js';
import type { AllocatorState } from '../../state.js';
import type { Board, Entry, RoleRow } from './table.js';

const NO_ENTRIES: readonly Entry[] = [];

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

/** The roles with waiting requests and those above them. The result is valid until the next call. */
export function waitingRoles(state: AllocatorState, board: Board): Waiting<Entry> {
  const { roleSorter: { version } } = state;
  orderQueues(state, board);
  if (board.tree?.version !== version) board.tree = { version, rows: treeOf(state, board) };
  const { rows } = board.tree;
  for (const row of rows) {
    row.share = shareOfNode(state, row.node);
    if (row.role === null) continue;
    const queue = board.queues.get(row.role)!;
    if (queue === row.queue) continue;
    row.queue = queue;
    row.oldestMs = oldestOf(queue);
  }
  return { roles: rows, total: board.total };
}

/** As `waitingRoles`, for a new plan: it also decides which roles may get a new promise. */
export function rolesToPlan(state: AllocatorState, board: Board): Waiting<Entry> {
  const { plan: { rests }, roleSorter, clockMs } = state;
  const waiting = waitingRoles(state, board);
  for (const row of board.tree!.rows) {
    if (row.role === null) continue;
    const { record: { ticket }, work } = row.queue[0]!;
    // Otherwise a job with thousands of tasks would always be promised the next free resources.
    const isServed = !work.isGang && (ticket!.servedUntilMs ?? 0) > clockMs && row.share > 1 / roleSorter.size;
    row.mayPromise = !isServed && (rests.get(row.role.name) ?? 0) <= clockMs;
  }
  return waiting;
}

/** Parents come before their children, siblings in the order of their names. */
function treeOf(state: AllocatorState, { queues }: Board): RoleRow[] {
  const { roleSorter } = state;
  const nodes = new Map<TreeNode, RoleClients | null>();
  for (const role of queues.keys()) {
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
        node, role, parent, weight: weightOf(state, node), held: null,
        share: 0, queue: NO_ENTRIES, oldestMs: Infinity, mayPromise: false,
      });
      if (role === null) addChildren(node, rows.length - 1);
    }
  };
  addChildren(roleSorter.root, -1);
  return rows;
}

/** All queues are sorted again before they are used. */
export function unsortQueues({ queues, unsorted }: Board): void {
  for (const role of queues.keys()) unsorted.add(role);
}

/** Sorts the requests of roles that have changed, by their ages at the last plan. */
function orderQueues({ plan, settings }: AllocatorState, board: Board): void {
  const { queues, unsorted, entries, total, later } = board;
  if (unsorted.size === 0) return;
  const ranking = { order: settings.planOrder, nowMs: plan.plannedMs!, total, promised: startsById(later).promised };
  for (const role of unsorted) {
    const own: Entry[] = [];
    for (const client of role.clients) for (const entry of entries.get(client) ?? NO_ENTRIES) own.push(entry);
    if (queues.has(role) !== own.length > 0) board.tree = null;
    if (own.length > 0) queues.set(role, ordered(own, ranking));
    else queues.delete(role);
  }
  unsorted.clear();
}
