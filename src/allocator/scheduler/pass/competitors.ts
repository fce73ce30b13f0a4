/**
 * Competitors: clients that wait for offers of the engine. The pass runs first, so it leaves them their fair share: a
 * start waits for the engine's cycle unless enough stays free for competitors with a lower share to catch up.
 */
import { isPlanned } from '../../demand/demand.js';
import { NodeState } from '../../engine/opcodes.js';
import type { Client } from '../../model.js';
import type { TreeNode } from '../../roles/sorter-tree.js';
import type { AllocatorState } from '../../state.js';
import { withoutRank } from '../../demand/priorities.js';
import type { Board, Entry } from '../model.js';
import { isQueued } from '../requests/records.js';
import { shareOfNode, weightOf } from './shares.js';

interface Competitor {
  readonly share: number;
  readonly weight: number;
  /** Null for a role. */
  readonly client: Client | null;
}

export class Competitors {
  /** The nodes of competitors in both sorters and those above them, by parent. */
  private found: Map<TreeNode, Map<TreeNode, Competitor>> | null = null;
  private readonly deficits = new Map<Entry, number>();

  constructor(private readonly state: AllocatorState) {}

  /** Most passes need no competitors, so they are looked for on demand. */
  private get nodes(): Map<TreeNode, Map<TreeNode, Competitor>> {
    if (this.found !== null) return this.found;

    const { state } = this;
    this.found = new Map();
    for (const client of state.clients.records) {
      if (client === undefined || client.node.state !== NodeState.ACTIVE) continue;
      if (state.plan.onlyPlanned.has(client)) continue;
      if (client.demand?.some((request) => request.wanted > 0 && !isPlanned(request)) === false) continue;
      for (const node of this.pathOf(client)) {
        const siblings = this.found.get(node.parent!) ?? new Map<TreeNode, Competitor>();
        if (siblings.has(node)) break;
        const weight = node === client.node ? 1 : weightOf(state, node);
        const share = shareOfNode(state, node);
        siblings.set(node, { share, weight, client: node === client.node ? client : null });
        this.found.set(node.parent!, siblings);
      }
    }
    return this.found;
  }

  get isEmpty(): boolean {
    return this.nodes.size === 0;
  }

  private pathOf({ node, role }: Client): TreeNode[] {
    const path = [node];
    for (let at = this.state.roleSorter.leafOf(role.name); at.parent !== null; at = at.parent) path.push(at);
    return path;
  }

  /** Whether a start would leave too little for competitors with a lower share to catch up. */
  comeBefore(entry: Entry, { free, total }: Board): boolean {
    const deficit = this.deficitBefore(entry);
    const { kinds, amounts, together } = entry.shape;
    return deficit > 0 && kinds!.some((kind, at) => together * amounts[at]! + deficit * total[kind]! > free[kind]!);
  }

  /** The part of the cluster that competitors need to reach the shares of a client and its roles. */
  deficitBefore(entry: Entry): number {
    if (this.nodes.size === 0) return 0;

    if (!this.deficits.has(entry)) this.deficits.set(entry, this.sumDeficits(entry));
    return this.deficits.get(entry)!;
  }

  private sumDeficits(entry: Entry): number {
    let deficit = 0;
    for (const node of this.pathOf(entry.client)) {
      const competitors = this.nodes.get(node.parent!);
      if (competitors === undefined) continue;
      const own = shareOfNode(this.state, node);
      // In the order of names: the sum must not depend on the numbers of clients.
      for (const sibling of node.parent!.children) {
        const competitor = sibling === node ? undefined : competitors.get(sibling);
        if (competitor !== undefined) deficit += deficitOf(competitor, own, entry);
      }
    }
    return deficit;
  }
}

/**
 * `own` is the share of the entry's node beside the competitor. The requests of a queue have priorities of their own.
 */
function deficitOf({ share, weight, client: other }: Competitor, own: number, { client, record }: Entry): number {
  if (other === null || !isQueued(record)) return Math.max(0, own - share) * weight;
  const { priority = 0, queued } = record;
  if (other.priority > priority) return 1;
  if (other.priority < priority || queued.isService) return 0;
  return Math.max(0, withoutRank(own, client) - withoutRank(share, other));
}
