/**
 * Shares resources fairly between the scheduler's requests and their competitors: the frameworks that get offers from
 * the allocation cycle. The scheduler runs before the cycle, and could take everything. So a request waits until after
 * the cycle if starting it would leave competitors too little to reach the share of the request's role or client.
 *
 * A competitor that launches nothing keeps its small share, and stays ahead of the request for ever. Meanwhile,
 * frameworks that rank behind the request could take all resources. `haveOvertaken` detects their launches, which
 * allows the request to get a claim.
 */
import { topLevelRole } from '../../../resources/role-name.js';
import { isPlanned } from '../../demand/demand.js';
import { NodeState } from '../../engine/opcodes.js';
import type { Client } from '../../model.js';
import type { TreeNode } from '../../roles/sorter-tree.js';
import type { AllocatorState } from '../../state.js';
import { withoutRank } from '../../demand/priorities.js';
import { capacityOn } from '../cluster/filters.js';
import type { SchedulerCache, Entry, TaskClass, Placement, Host } from '../model.js';
import { isQueued } from '../requests/records.js';
import { NEEDED_BY_TASKS, pathOf } from './open-offers.js';
import { heldByNode, roleOfNode, shareOfNode, shareOfStart, weightOf } from './shares.js';

type ClientTest = (client: Client) => boolean;

const ANY_CLIENT: ClientTest = () => true;

/** A role or a client with its current share. */
interface Party {
  readonly node: TreeNode;
  /** The share, including the tasks that this scan has placed but not yet recorded in the allocator. */
  share: number;
  readonly weight: number;
  /** The client that this node stands for; null if the node is a role. */
  readonly client: Client | null;
  /** The siblings in the sorter tree that also want resources. The list is filled lazily. */
  readonly competingSiblings: Party[];
  /** How many siblings have been checked for `competingSiblings` so far. */
  examined: number;
}

/**
 * Decides whether competing frameworks should be served before a request, by comparing shares. An instance lasts for
 * one scan. There may be thousands of competitors, so their shares are read lazily.
 */
export class Competitors {
  private isAny: boolean | null = null;
  private readonly parties = new Map<TreeNode, Party>();

  constructor(
    private readonly state: AllocatorState,
    private readonly cache: SchedulerCache,
  ) {}

  get isEmpty(): boolean {
    this.isAny ??= this.state.clients.records.some((client) => client !== undefined && competes(this.state, client));
    return !this.isAny;
  }

  /**
   * Whether competing frameworks must be served before this request. They must if starting its tasks would leave too
   * few free resources for them to catch up with the share of the request's role or client. `amounts` lists the tasks'
   * resources, in the order of `Shape.kinds`.
   */
  comeBefore(entry: Entry, amounts: readonly number[], placements: readonly Placement[]): boolean {
    if (this.isEmpty) return false;

    const { free, total } = this.cache;
    const share = shareOfStart(this.state, this.cache, entry, amounts);
    const leavesLessThan = (deficit: number): boolean =>
      deficit > 0 &&
      entry.shape.kinds!.some((kind, at) => amounts[at]! + Math.round(deficit * total[kind]!) > free[kind]!);

    if (!leavesLessThan(this.deficitAtMost(entry, share))) return false;
    if (!this.hasDeficit(entry, share, leavesLessThan)) return false;

    // Repeat the check, ignoring frameworks that have recently declined all of these agents. Their offer filters would
    // block a new offer anyway. Reading the filters is costly, so this check comes last.
    const refusing = placements.map(({ host }) => this.clientsRefusing(host));
    const mayAccept: ClientTest = ({ index }) => !refusing.every((clients) => clients.has(index));
    return this.hasDeficit(entry, share, leavesLessThan, mayAccept);
  }

  /**
   * Whether a framework has overtaken the task class's first request since the last complete pass. Such a framework
   * ranks behind the request in fair-share order, yet has launched a task on an agent that the request could use.
   */
  haveOvertaken(taskClass: TaskClass): boolean {
    const { state, cache } = this;
    for (const [client, agents] of state.scheduler.launches) {
      if (state.clients.records[client.index] !== client || !this.comesAfter(client, taskClass.entries[0]!)) continue;

      for (const index of agents) {
        const host = cache.hostOf.get(index);
        if (host !== undefined && capacityOn(cache, taskClass, host) > 0) return true;
      }
    }
    return false;
  }

  /**
   * Whether some framework that waits for offers should be served before this request, because its share lags behind or
   * its priority is higher. `share` is the dominant share of the tasks that the request would start; pass 0 to compare
   * the current shares.
   */
  areBehind(entry: Entry, share: number): boolean {
    return !this.isEmpty && this.hasDeficit(entry, share, (deficit) => deficit > 0);
  }

  /** Records that tasks have started, by adding `share` to their client, its role and all ancestor roles. */
  charge({ client }: Entry, share: number): void {
    if (this.isEmpty) return;

    for (const node of pathOf(this.state, client)) {
      const party = this.partyOf(node, client);
      party.share += share / party.weight;
    }
  }

  /**
   * Computes the competitors' deficit, and returns whether it satisfies `isLarge`. The deficit is the fraction of the
   * cluster that they would need to catch up, once the request has started tasks with the dominant share `share`.
   *
   * If the request's role grows to 30 % and a competing role of equal weight holds 10 %, the deficit is 20 %. Deficits
   * are summed over all levels of the sorter tree. The optional filter `counts` selects the competitors to include.
   */
  private hasDeficit(entry: Entry, share: number, isLarge: (deficit: number) => boolean, counts?: ClientTest): boolean {
    let deficit = 0;
    for (const node of pathOf(this.state, entry.client)) {
      const own = this.partyOf(node, entry.client);
      for (let at = 0; at < own.competingSiblings.length || this.findCompetingSibling(own); at++) {
        const sibling = own.competingSiblings[at]!;
        const part = deficitOf(sibling, own, entry, share / own.weight);
        if (part === 0 || (counts !== undefined && !this.hasCompetitor(sibling.node, sibling.client, counts))) continue;

        deficit += part;
        if (isLarge(deficit)) return true;
      }
    }
    return false;
  }

  /**
   * A cheap upper bound for the fraction of the cluster that other frameworks would need to reach the same share as
   * this request's owner. It assumes the worst case: all other roles and frameworks want resources, and hold none.
   */
  private deficitAtMost({ client, record }: Entry, share: number): number {
    const { rerankedRoles, roleSorter, settings } = this.state;
    const { role } = client;
    const mayBeOutranked = role.hasPriorities || rerankedRoles.has(role) || (record.priority ?? 0) < 0;
    // The sum below assumes that shares alone decide the order, and that none is negative. Return Infinity, which makes
    // the caller do the exact check, if either assumption may fail:
    // - With priorities, a competitor may come first whatever its share.
    // - Hierarchical DRF may count only part of what a role holds. `shareOfNode` still subtracts all offered resources
    //   that tasks cannot use, so its result may be negative.
    if (mayBeOutranked || settings.roleSorter === 'hdrf') return Infinity;

    let deficit = 0;
    for (const node of pathOf(this.state, client)) {
      const own = this.partyOf(node, client);
      const weights = node.parent!.children.length * (own.client === null ? roleSorter.largestWeight : 1);
      deficit += weights * (own.share + share / own.weight);
    }
    return deficit;
  }

  /**
   * Whether `client` comes after the request's own client in fair-share order. The two are compared at the level where
   * their paths in the sorter tree diverge.
   */
  private comesAfter(client: Client, entry: Entry): boolean {
    const path = pathOf(this.state, client);
    return pathOf(this.state, entry.client).some((node) => {
      const sibling = path.find((other) => other !== node && other.parent === node.parent);
      if (sibling === undefined) return false;

      return deficitOf(this.partyOf(sibling, client), this.partyOf(node, entry.client), entry, 0) === 0;
    });
  }

  private clientsRefusing({ agent }: Host): Set<number> {
    const { filters, scheduler } = this.state;
    const withheld = scheduler.withheld.get(agent.index);
    return filters.clientsRefusing(agent, withheld === undefined ? agent.available : agent.available.minus(withheld));
  }

  /**
   * Finds one more sibling in the sorter tree that wants resources, and appends it to `own.competingSiblings`. Returns
   * false if none is left. Siblings are examined in name order, which keeps floating-point sums over them reproducible.
   */
  private findCompetingSibling(own: Party): boolean {
    const siblings = own.node.parent!.children;
    while (own.examined < siblings.length) {
      const node = siblings[own.examined++]!;
      if (node === own.node || node.state === NodeState.INACTIVE) continue;

      const client = own.client && this.state.frameworks.get(node.name)!.clients.get(own.client.role.name)!;
      if (!this.hasCompetitor(node, client, ANY_CLIENT)) continue;

      own.competingSiblings.push(this.partyOf(node, client));
      return true;
    }
    return false;
  }

  /**
   * Whether the node's subtree contains a client that wants resources and passes the filter `counts`. `owner` is the
   * node's client, or null if the node is a role.
   */
  private hasCompetitor(node: TreeNode, owner: Client | null, counts: ClientTest): boolean {
    if (owner !== null) return competes(this.state, owner) && counts(owner);
    if (node.state === NodeState.INTERNAL)
      return node.children.some((child) => this.hasCompetitor(child, null, counts));

    for (const client of this.state.roles.get(roleOfNode(node))!.clients) {
      if (this.hasCompetitor(client.node, client, counts)) return true;
    }
    return false;
  }

  /**
   * Returns the share and weight of a sorter node, which are cached on first use. REQUIRES: if the node stands for a
   * client, the first call passes that client as `owner`.
   */
  private partyOf(node: TreeNode, owner: Client | null): Party {
    let party = this.parties.get(node);
    if (party === undefined) {
      const client = owner?.node === node ? owner : null;
      const weight = client === null ? weightOf(this.state, node) : 1;
      party = {
        node,
        share: shareOfNode(this.state, node, weight),
        weight,
        client,
        competingSiblings: [],
        examined: 0,
      };
      this.parties.set(node, party);
    }
    return party;
  }
}

function competes(state: AllocatorState, client: Client): boolean {
  if (client.node.state !== NodeState.ACTIVE || state.scheduler.onlyPlanned.has(client)) return false;
  if (client.demand?.some((request) => request.wanted > 0 && !isPlanned(request)) === false) return false;
  return state.steer === null || !(state.steer.isShutOut(client) || isAtLimit(state, client));
}

/** Whether the client's top-level role has reached its quota limit for cpus or memory, so that it can start no task. */
function isAtLimit(state: AllocatorState, client: Client): boolean {
  const { quota, reserved } = state.roleTree.get(topLevelRole(client.role.name))!;
  if (quota.limits.size === 0 || reserved.size > 0) return false;

  const held = heldByNode(state, pathOf(state, client).at(-1)!);
  return NEEDED_BY_TASKS.some((name) => (held.get(name) ?? 0) >= (quota.limits.get(name) ?? Infinity));
}

/**
 * The fraction of the cluster that a competing role or client (`sibling`) needs to catch up with the request's role or
 * client (`own`), once the share of `own` has risen by `growth`. It is 0 if `sibling` has the larger share now.
 *
 * If a job competes with a framework in the same role, priority decides first. The result is 1 (the whole cluster) if
 * the framework has a higher priority than the job. It is otherwise 0 if the job has the higher priority or is a
 * service.
 */
function deficitOf(sibling: Party, own: Party, { client, record }: Entry, growth: number): number {
  const deficitAt = (lead: number): number => (lead < 0 ? 0 : (lead + growth) * sibling.weight);
  if (sibling.client === null || !isQueued(record)) return deficitAt(own.share - sibling.share);

  const { priority = 0, queued } = record;
  if (sibling.client.priority > priority) return 1;
  if (sibling.client.priority < priority || queued.isService) return 0;

  return deficitAt(withoutRank(own.share, client) - withoutRank(sibling.share, sibling.client));
}
