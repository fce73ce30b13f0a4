/**
 * Computes the dominant shares of roles, frameworks and users. Role and framework shares come from the engine (the code
 * that makes ordinary offers), so that jobs and frameworks compete under the same DRF accounting.
 */
import type { Quantities } from '../../../resources/quantities.js';
import { withoutRank } from '../../demand/priorities.js';
import { type TreeNode, VIRTUAL_LEAF } from '../../roles/sorter-tree.js';
import type { AllocatorState } from '../../state.js';
import type { SchedulerCache, Entry, UserQueue } from '../model.js';
import { countedPart } from './open-offers.js';

let nodeValues = new Float64Array(0);

/**
 * Reads the fair-share state of a role or framework from the allocation engine, as
 * `[share, number of allocations, ...amounts held]`. The next call overwrites the array.
 */
function readNode({ program }: AllocatorState, node: TreeNode): Float64Array {
  program.flush();

  const { engine } = program;
  if (nodeValues.length !== 2 + engine.kinds) nodeValues = new Float64Array(2 + engine.kinds);
  engine.readNode(node.id, nodeValues);
  return nodeValues;
}

/** The resources that a role or client holds: the resources of its tasks plus its unanswered offers. */
export function heldByNode(state: AllocatorState, node: TreeNode): Quantities {
  const host = readNode(state, node);
  return new Map(state.encoding.kindNames().map((name, kind) => [name, host[2 + kind]!]));
}

/**
 * The weighted share of a role or client, including its past usage. Unanswered offers count only as far as tasks could
 * use them. For example, offered memory adds nothing if no cpus are offered (open-offers.ts).
 */
export function shareOfNode(state: AllocatorState, node: TreeNode, weight = 1): number {
  const share = readNode(state, node)[0]!;
  const offered = state.scheduler.openOffers?.get(node);
  if (offered === undefined) return share;

  const held = heldByNode(state, node);
  const pastUseAndRank = share - dominantShare(state, held) / weight;
  return pastUseAndRank + dominantShare(state, countedPart(state, held, offered)) / weight;
}

/** The weight of a node of the role sorter. */
export function weightOf({ roleTree }: AllocatorState, node: TreeNode): number {
  return node.name === VIRTUAL_LEAF ? 1 : (roleTree.get(roleOfNode(node))?.weight ?? 1);
}

/** The name of the role that a node of the role sorter stands for. */
export function roleOfNode(node: TreeNode): string {
  if (node.name === VIRTUAL_LEAF) return roleOfNode(node.parent!);

  let path = node.name;
  for (let at = node.parent!; at.parent !== null; at = at.parent) path = `${at.name}/${path}`;
  return path;
}

/** The dominant share of these amounts: their largest fraction of any resource of the cluster. */
export function dominantShare(
  { totals, settings }: AllocatorState,
  amounts: Iterable<readonly [string, number]>,
): number {
  const cluster = totals.amounts();
  let share = 0;
  for (const [name, amount] of amounts) {
    const total = cluster.get(name) ?? 0;
    if (total > 0 && !settings.fairSharingExcludedResourceNames.includes(name)) share = Math.max(share, amount / total);
  }
  return share;
}

/** The dominant share of the tasks that start. `amounts` has their resources, in the order of `Shape.kinds`. */
export function shareOfStart(
  state: AllocatorState,
  { names }: SchedulerCache,
  { shape }: Entry,
  amounts: readonly number[],
): number {
  const named = amounts.map((amount, at) => [names[shape.kinds![at]!]!, amount] as const);
  return dominantShare(state, named);
}

/**
 * The dominant share of a user's batch tasks. Stated demand has no users (`user` is null), so the share of the whole
 * client is returned for it.
 */
export function shareOfUser(state: AllocatorState, { client, user }: UserQueue): number {
  if (user === null) return withoutRank(shareOfNode(state, client.node), client);

  const held = state.scheduler.queues.byClient.get(client)?.users.get(user)?.held;
  return held === undefined ? 0 : dominantShare(state, held);
}

/** When a task of the user last got an offer or ended. -Infinity for stated demand, which has no users. */
export function servedMsOf({ scheduler }: AllocatorState, { client, user }: UserQueue): number {
  return (user === null ? undefined : scheduler.queues.byClient.get(client)?.users.get(user)?.servedMs) ?? -Infinity;
}
