/**
 * Fair sharing between the scheduler's requests and their competitors: the clients that wait for offers of the
 * allocation cycle. The scheduler runs first and could take everything. So it defers a start until after the cycle,
 * unless enough stays free for all competitors with a lower or equal share to catch up.
 *
 * A competitor that never uses its offers keeps a low share for ever. The resources left for it must not keep going to
 * competitors with a higher share than the waiting request; `haveOvertaken` detects that.
 */
import { topLevelRole } from '../../../resources/role-name.js';
import { isPlanned } from '../../demand/demand.js';
import { NodeState } from '../../engine/opcodes.js';
import type { Client } from '../../model.js';
import type { TreeNode } from '../../roles/sorter-tree.js';
import type { AllocatorState } from '../../state.js';
import { withoutRank } from '../../demand/priorities.js';
import { roomOn } from '../cluster/filters.js';
import type { SchedulerCache, Entry, TaskClass, Placement, Row } from '../model.js';
import { isQueued } from '../requests/records.js';
import { NEEDED_BY_TASKS, pathOf } from './open-offers.js';
import { heldByNode, shareOfNode, shareOfStart, weightOf } from './shares.js';

const NO_NODES: ReadonlySet<TreeNode> = new Set();

/** A role or a client with its current share. */
interface Party {
  readonly node: TreeNode;
  /** Includes the starts of this scan, which the engine has not counted yet. */
  share: number;
  readonly weight: number;
  /** The client of a leaf in a framework sorter; null for a role. */
  readonly client: Client | null;
  /** Its siblings that are or contain a competitor; null until they are needed. */
  rivals: Party[] | null;
}

/** Valid for one round. */
export class Competitors {
  /** The nodes of competitors and those above them, each with the number of its competitors. */
  private found: Map<TreeNode, number> | null = null;
  private readonly parties = new Map<TreeNode, Party>();

  constructor(
    private readonly state: AllocatorState,
    private readonly board: SchedulerCache,
  ) {}

  /** Most rounds need no competitors, so they are looked for on demand. */
  private get nodes(): Map<TreeNode, number> {
    if (this.found !== null) return this.found;

    const { state } = this;
    this.found = new Map();
    for (const client of state.clients.records) {
      if (client === undefined || client.node.state !== NodeState.ACTIVE) continue;
      if (state.scheduler.onlyPlanned.has(client)) continue;
      if (client.demand?.some((request) => request.wanted > 0 && !isPlanned(request)) === false) continue;
      if (state.steer !== null && (state.steer.isShutOut(client) || isAtLimit(state, client))) continue;

      this.partyOf(client.node, client);
      for (const node of pathOf(this.state, client)) this.found.set(node, (this.found.get(node) ?? 0) + 1);
    }
    return this.found;
  }

  get isEmpty(): boolean {
    return this.nodes.size === 0;
  }

  /**
   * Whether starting these tasks would leave too little for competitors to catch up. `amounts` follows `Shape.kinds`.
   */
  comeBefore(entry: Entry, amounts: readonly number[], placements: readonly Placement[]): boolean {
    if (this.isEmpty) return false;

    const { free, total } = this.board;
    const share = shareOfStart(this.state, this.board, entry, amounts);
    const leavesLessThan = (deficit: number): boolean =>
      deficit > 0 &&
      entry.shape.kinds!.some((kind, at) => amounts[at]! + Math.round(deficit * total[kind]!) > free[kind]!);

    // Filters are read only for a start that would wait otherwise.
    if (!leavesLessThan(this.deficitAfter(entry, share))) return false;
    return leavesLessThan(this.deficitAfter(entry, share, this.nodesRefusing(placements)));
  }

  /**
   * Whether a client that ranks behind the class's first request has just launched a task on an agent that suits it.
   */
  haveOvertaken(lane: TaskClass): boolean {
    const { state, board } = this;
    for (const [client, agents] of state.scheduler.launches) {
      if (state.clients.records[client.index] !== client || !this.comesAfter(client, lane.entries[0]!)) continue;

      for (const index of agents) {
        const row = board.rowOf.get(index);
        if (row !== undefined && roomOn(board, lane, row) > 0) return true;
      }
    }
    return false;
  }

  /** The part of the cluster that competitors need to catch up after a start of this share, which may be 0. */
  deficitAfter(entry: Entry, share: number, ignored: ReadonlySet<TreeNode> = NO_NODES): number {
    if (this.isEmpty) return 0;

    let deficit = 0;
    for (const node of pathOf(this.state, entry.client)) {
      const own = this.partyOf(node, entry.client);
      own.rivals ??= this.rivalsOf(node);
      for (const rival of own.rivals) {
        if (!ignored.has(rival.node)) deficit += deficitOf(rival, own, entry, share / own.weight);
      }
    }
    return deficit;
  }

  /** Tasks of this share start. */
  charge({ client }: Entry, share: number): void {
    if (this.isEmpty) return;

    for (const node of pathOf(this.state, client)) {
      const party = this.partyOf(node, client);
      party.share += share / party.weight;
    }
  }

  /** Compares a client and a request at the level of the sorters at which their paths part. */
  private comesAfter(client: Client, entry: Entry): boolean {
    const path = pathOf(this.state, client);
    return pathOf(this.state, entry.client).some((node) => {
      const sibling = path.find((other) => other !== node && other.parent === node.parent);
      if (sibling === undefined) return false;

      return deficitOf(this.partyOf(sibling, client), this.partyOf(node, entry.client), entry, 0) === 0;
    });
  }

  /** The nodes whose competitors have all declined these agents, so that the cycle would skip them. */
  private nodesRefusing(placements: readonly Placement[]): Set<TreeNode> {
    const refusing = placements.map(({ row }) => this.clientsRefusing(row));
    const counts = new Map<TreeNode, number>();
    for (const index of refusing[0]!) {
      const client = this.state.clients.records[index]!;
      if (!this.nodes.has(client.node) || !refusing.every((clients) => clients.has(index))) continue;

      for (const node of pathOf(this.state, client)) counts.set(node, (counts.get(node) ?? 0) + 1);
    }
    return new Set([...counts.keys()].filter((node) => counts.get(node) === this.nodes.get(node)));
  }

  private clientsRefusing({ agent }: Row): Set<number> {
    const { filters, scheduler } = this.state;
    const withheld = scheduler.withheld.get(agent.index);
    return filters.clientsRefusing(agent, withheld === undefined ? agent.available : agent.available.minus(withheld));
  }

  /** In the order of names: a sum over them must not depend on the numbers of clients. */
  private rivalsOf(node: TreeNode): Party[] {
    const siblings = node.parent!.children.filter((sibling) => sibling !== node && this.nodes.has(sibling));
    return siblings.map((sibling) => this.partyOf(sibling, null));
  }

  /** The cached share of a node. REQUIRES: the first call for a client's leaf passes that client as `owner`. */
  private partyOf(node: TreeNode, owner: Client | null): Party {
    let party = this.parties.get(node);
    if (party === undefined) {
      const client = owner?.node === node ? owner : null;
      const weight = client === null ? weightOf(this.state, node) : 1;
      party = { node, share: shareOfNode(this.state, node, weight), weight, client, rivals: null };
      this.parties.set(node, party);
    }
    return party;
  }
}

/** Whether the quota limit of a client's role leaves nothing of a resource that every task needs. */
function isAtLimit(state: AllocatorState, client: Client): boolean {
  const { quota, reserved } = state.roleTree.get(topLevelRole(client.role.name))!;
  if (quota.limits.size === 0 || reserved.size > 0) return false;

  const held = heldByNode(state, pathOf(state, client).at(-1)!);
  return NEEDED_BY_TASKS.some((name) => (held.get(name) ?? 0) >= (quota.limits.get(name) ?? Infinity));
}

/**
 * The fraction of the cluster that `rival` needs to catch up with `own`, whose share is about to rise by `growth`.
 * Within a role, the priority of a queued request counts before shares.
 */
function deficitOf(rival: Party, own: Party, { client, record }: Entry, growth: number): number {
  const deficitAt = (lead: number): number => (lead < 0 ? 0 : (lead + growth) * rival.weight);
  if (rival.client === null || !isQueued(record)) return deficitAt(own.share - rival.share);

  const { priority = 0, queued } = record;
  if (rival.client.priority > priority) return 1;
  if (rival.client.priority < priority || queued.isService) return 0;

  return deficitAt(withoutRank(own.share, client) - withoutRank(rival.share, rival.client));
}
