/**
 * Rivals: clients that wait for offers of the engine. The plan runs first, so it leaves them their fair share: a start
 * waits for the engine's cycle unless enough stays free for rivals with a lower share to catch up.
 */
import { isPlanned } from '../../demand/demand.js';
import { NodeState } from '../../engine/opcodes.js';
import type { Client } from '../../model.js';
import type { TreeNode } from '../../roles/sorter-tree.js';
import type { AllocatorState } from '../../state.js';
import { withoutRank } from '../../demand/priorities.js';
import { isQueued } from '../../queue/records.js';
import { shareOfNode, weightOf } from './roles.js';
import type { Entry } from './table.js';

interface Rival {
  readonly share: number;
  readonly weight: number;
  /** Null for a role. */
  readonly client: Client | null;
}

export class Rivals {
  /** The nodes of rivals in both sorters and those above them, by parent. */
  private readonly nodes = new Map<TreeNode, Map<TreeNode, Rival>>();

  constructor(private readonly state: AllocatorState) {
    for (const client of state.clientsByIndex) {
      if (client === undefined || client.node.state !== NodeState.ACTIVE) continue;
      if (state.plan.onlyPlanned.has(client)) continue;
      if (client.demand?.some((request) => request.wanted > 0 && !isPlanned(request)) === false) continue;
      for (const node of this.pathOf(client)) {
        const siblings = this.nodes.get(node.parent!) ?? new Map<TreeNode, Rival>();
        if (siblings.has(node)) break;
        const weight = node === client.node ? 1 : weightOf(state, node);
        const share = shareOfNode(state, node);
        siblings.set(node, { share, weight, client: node === client.node ? client : null });
        this.nodes.set(node.parent!, siblings);
      }
    }
  }

  get isEmpty(): boolean {
    return this.nodes.size === 0;
  }

  private pathOf({ node, role }: Client): TreeNode[] {
    const path = [node];
    for (let at = this.state.roleSorter.leafOf(role.name); at.parent !== null; at = at.parent) path.push(at);
    return path;
  }

  /** The part of the cluster that rivals need to reach the shares of a client and its roles. */
  claimBefore({ client, record }: Entry): number {
    if (this.nodes.size === 0) return 0;
    let claim = 0;
    for (const node of this.pathOf(client)) {
      const rivals = this.nodes.get(node.parent!);
      if (rivals === undefined) continue;
      const own = shareOfNode(this.state, node);
      // In the order of names: the sum must not depend on the numbers of clients.
      for (const sibling of node.parent!.children) {
        const rival = sibling === node ? undefined : rivals.get(sibling);
        if (rival === undefined) continue;
        if (rival.client === null || !isQueued(record)) claim += Math.max(0, own - rival.share) * rival.weight;
        // The requests of a queue have priorities of their own.
        else if (rival.client.priority > (record.priority ?? 0)) claim += 1;
        else if (rival.client.priority === (record.priority ?? 0) && !record.queued.isService) {
          claim += Math.max(0, withoutRank(own, client) - withoutRank(rival.share, rival.client));
        }
      }
    }
    return claim;
  }
}
