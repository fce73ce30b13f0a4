/**
 * Competitors: clients that wait for offers of the engine. The pass runs first, so it leaves them their fair share: a
 * start waits for the engine's cycle unless enough stays free for competitors without a higher share to catch up with it.
 */
import { isPlanned } from '../../demand/demand.js';
import { NodeState } from '../../engine/opcodes.js';
import type { Client } from '../../model.js';
import type { TreeNode } from '../../roles/sorter-tree.js';
import type { AllocatorState } from '../../state.js';
import { withoutRank } from '../../demand/priorities.js';
import type { Board, Entry } from '../model.js';
import { isQueued } from '../requests/records.js';
import { shareOfNode, shareOfStart, weightOf } from './shares.js';

/** A node of either sorter. */
interface Party {
  /** It includes the starts of this round, which the engine does not know yet. */
  share: number;
  readonly weight: number;
  /** Null for a role. */
  readonly client: Client | null;
  /** Its siblings that are or contain a competitor; null until they are needed. */
  rivals: Party[] | null;
}

/** Valid for one round. */
export class Competitors {
  /** The nodes of competitors and those above them. */
  private found: Set<TreeNode> | null = null;
  private readonly parties = new Map<TreeNode, Party>();

  constructor(
    private readonly state: AllocatorState,
    private readonly board: Board,
  ) {}

  /** Most rounds need no competitors, so they are looked for on demand. */
  private get nodes(): Set<TreeNode> {
    if (this.found !== null) return this.found;

    const { state } = this;
    this.found = new Set();
    for (const client of state.clients.records) {
      if (client === undefined || client.node.state !== NodeState.ACTIVE) continue;
      if (state.scheduler.onlyPlanned.has(client)) continue;
      if (client.demand?.some((request) => request.wanted > 0 && !isPlanned(request)) === false) continue;

      this.partyOf(client.node, client);
      for (const node of this.pathOf(client)) this.found.add(node);
    }
    return this.found;
  }

  get isEmpty(): boolean {
    return this.nodes.size === 0;
  }

  /** Whether a start with these amounts, by the kinds of its shape, would leave too little for competitors to catch up. */
  comeBefore(entry: Entry, amounts: readonly number[]): boolean {
    if (this.isEmpty) return false;

    const { free, total } = this.board;
    const deficit = this.deficitAfter(entry, shareOfStart(this.state, this.board, entry, amounts));
    return (
      deficit > 0 &&
      entry.shape.kinds!.some((kind, at) => amounts[at]! + Math.round(deficit * total[kind]!) > free[kind]!)
    );
  }

  /** The part of the cluster that competitors need to catch up after a start of this share, which may be 0. */
  deficitAfter(entry: Entry, share: number): number {
    if (this.isEmpty) return 0;

    let deficit = 0;
    for (const node of this.pathOf(entry.client)) {
      const own = this.partyOf(node, entry.client);
      own.rivals ??= this.rivalsOf(node);
      for (const rival of own.rivals) deficit += deficitOf(rival, own, entry, share / own.weight);
    }
    return deficit;
  }

  /** Tasks of this share start. */
  charge({ client }: Entry, share: number): void {
    if (this.isEmpty) return;

    for (const node of this.pathOf(client)) {
      const party = this.partyOf(node, client);
      party.share += share / party.weight;
    }
  }

  /** In the order of names: a sum over them must not depend on the numbers of clients. */
  private rivalsOf(node: TreeNode): Party[] {
    const siblings = node.parent!.children.filter((sibling) => sibling !== node && this.nodes.has(sibling));
    return siblings.map((sibling) => this.partyOf(sibling, null));
  }

  /** The node of a client must first be asked for with that client. */
  private partyOf(node: TreeNode, owner: Client | null): Party {
    let party = this.parties.get(node);
    if (party === undefined) {
      const client = owner?.node === node ? owner : null;
      const weight = client === null ? weightOf(this.state, node) : 1;
      party = { share: shareOfNode(this.state, node), weight, client, rivals: null };
      this.parties.set(node, party);
    }
    return party;
  }

  private pathOf({ node, role }: Client): TreeNode[] {
    const path = [node];
    for (let at = this.state.roleSorter.leafOf(role.name); at.parent !== null; at = at.parent) path.push(at);
    return path;
  }
}

/** `growth` is what the start adds to the share of `own`. The requests of a queue have priorities of their own. */
function deficitOf(rival: Party, own: Party, { client, record }: Entry, growth: number): number {
  const deficitAt = (lead: number): number => (lead < 0 ? 0 : (lead + growth) * rival.weight);
  if (rival.client === null || !isQueued(record)) return deficitAt(own.share - rival.share);

  const { priority = 0, queued } = record;
  if (rival.client.priority > priority) return 1;
  if (rival.client.priority < priority || queued.isService) return 0;

  return deficitAt(withoutRank(own.share, client) - withoutRank(rival.share, rival.client));
}
