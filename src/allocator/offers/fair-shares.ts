/** Computes the fair shares of clients that have open offers. */
import { NO_QUANTITIES, type Quantities, subtractQuantities } from '../../resources/quantities.js';
import { topLevelRole } from '../../resources/role-name.js';
import type { Client } from '../model.js';
import type { TreeNode } from '../roles/sorter-tree.js';
import { countedPart, type OpenOffers, pathOf, sumsByClient } from '../scheduler/pass/open-offers.js';
import { dominantShare, heldByNode, weightOf } from '../scheduler/pass/shares.js';
import { addTimes } from '../scheduler/requests/records.js';
import type { AllocatorState } from '../state.js';

/** A client that keeps its offers open. */
export interface Holder {
  readonly client: Client;
  /** `task` is the least that each of the client's tasks needs. `optimistic` is the sum of its optimistic offers. */
  readonly task: Quantities;
  readonly optimistic: Quantities;
}

/** Amounts of the dominant resource of a holder's tasks. */
export interface FairShare {
  readonly resource: string;
  /** What its tasks lack of its fair share. */
  readonly lackingMilli: number;
  /** Whether running tasks, together with the exclusive offers of other holders, leave less than that. */
  readonly isTakenByTasks: boolean;
  /** The part of the fair share that exceeds what the weights give it. */
  readonly extraMilli: number;
  /** What DRF would give it of the resources in all holders' offers; Infinity if no waiting client would get any. */
  readonly ownMilli: number;
  readonly optimisticMilli: number;
  /** What its tasks leave of its role's guarantee; 0 if it shares that guarantee with other clients. */
  readonly guaranteedMilli: number;
}

/** Two fractions of the cluster: what a client's tasks use, and what its weight entitles it to. */
interface Usage {
  readonly used: number;
  readonly entitled: number;
}

/** The weight of a node on the path of a client. */
function weightOnPath(state: AllocatorState, client: Client, node: TreeNode): number {
  return node === client.node ? 1 : weightOf(state, node);
}

/** The part of the cluster that weights and guarantees give each client if all of them want everything. */
function entitlements(state: AllocatorState, clients: readonly Client[]): number[] {
  const counted = new Set<TreeNode>();
  const weightsBelow = new Map<TreeNode | null, number>();
  for (const client of clients) {
    for (const node of pathOf(state, client)) {
      if (counted.has(node)) break;

      counted.add(node);
      weightsBelow.set(node.parent, (weightsBelow.get(node.parent) ?? 0) + weightOnPath(state, client, node));
    }
  }

  return clients.map((client) => {
    const parts = pathOf(state, client).map(
      (node) => weightOnPath(state, client, node) / weightsBelow.get(node.parent)!,
    );
    const guaranteed = dominantShare(state, state.roleTree.quota(topLevelRole(client.role.name)).guarantees);
    const ofTopRole = Math.max(guaranteed, parts.pop()!);
    return parts.reduce((product, part) => product * part, ofTopRole);
  });
}

/** For each client, the guarantee of its top-level role if no other client is in that role. */
function unsharedGuarantees({ roleTree }: AllocatorState, clients: readonly Client[]): Quantities[] {
  const roles = clients.map(({ role }) => topLevelRole(role.name));
  const counts = new Map<string, number>();
  for (const role of roles) counts.set(role, (counts.get(role) ?? 0) + 1);

  return roles.map((role) => (counts.get(role) === 1 ? roleTree.quota(role).guarantees : NO_QUANTITIES));
}

/**
 * Computes the fair share of each holder. A client's level is its share divided by its entitlement, and level 1 is
 * always fair. Waiting clients rise above 1 when others use less than their entitlement. The mean level of holders and
 * waiting clients is then fair for the holders too.
 */
export function fairShares(
  state: AllocatorState,
  holders: readonly Holder[],
  waiting: readonly Client[],
  others: readonly Client[],
  open: Iterable<OpenOffers>,
): FairShare[] {
  const offered = sumsByClient(state, open);
  const competitors = [...new Set([...holders.map(({ client }) => client), ...waiting])];
  const clients = [...new Set([...competitors, ...others])];
  const entitled = entitlements(state, clients);
  const guarantees = unsharedGuarantees(state, clients);
  const inTasks = competitors.map((client) => {
    return subtractQuantities(heldByNode(state, client.node), offered.get(client) ?? NO_QUANTITIES);
  });
  const usages = inTasks.map((tasks, at): Usage => ({ used: dominantShare(state, tasks), entitled: entitled[at]! }));

  const measures = holders.map(({ client, task, optimistic }) => {
    const resource = dominantResource(state, task);
    const total = state.totals.amounts().get(resource) ?? 1;
    const optimisticMilli = optimistic.get(resource) ?? 0;
    return {
      resource,
      total,
      optimisticMilli,
      kept: ((offered.get(client)?.get(resource) ?? 0) + optimisticMilli) / total,
    };
  });

  const waiters = new Set(waiting);
  const keptPart = measures.reduce((sum, { kept }) => sum + kept, 0);
  const usedPart = usages.reduce((sum, { used }) => sum + used, 0);
  const meanLevel = (usedPart + keptPart) / usages.reduce((sum, usage) => sum + usage.entitled, 0);
  const isOvertaken = usages.some((usage, at) => waiters.has(competitors[at]!) && levelOf(usage) > meanLevel);
  const fairLevel = isOvertaken ? Math.max(1, meanLevel) : 1;

  // The holders leave a part only to clients that have no cpus on offer.
  const unserved = usages.filter((_, at) => at >= holders.length && !offered.get(competitors[at]!)?.get('cpus'));
  const filledLevel = fill([...usages.slice(0, holders.length), ...unserved], keptPart);
  const isContested = unserved.some((usage) => levelOf(usage) < filledLevel);

  const exclusive = holders.map(({ client }) => offered.get(client) ?? NO_QUANTITIES);
  const allExclusive = sumOf(exclusive);
  const allHeld = sumOf(state.roleSorter.root.children.map((node) => heldByNode(state, node)));
  const allTasks = subtractQuantities(allHeld, sumOf(offered.values()));

  return measures.map(({ resource, total, optimisticMilli }, at) => {
    const upTo = (level: number): number => Math.round((level * usages[at]!.entitled - usages[at]!.used) * total);
    const tasksMilli = allTasks.get(resource) ?? 0;
    const othersMilli = (allExclusive.get(resource) ?? 0) - (exclusive[at]!.get(resource) ?? 0);
    return {
      resource,
      optimisticMilli,
      lackingMilli: upTo(fairLevel),
      isTakenByTasks: tasksMilli > 0 && total - tasksMilli - othersMilli < upTo(fairLevel),
      extraMilli: upTo(fairLevel) - upTo(1),
      ownMilli: isContested ? upTo(filledLevel) : Infinity,
      guaranteedMilli: subtractQuantities(guarantees[at]!, inTasks[at]!).get(resource) ?? 0,
    };
  });
}

/**
 * The part of the cluster that each client lacks to match the highest weighted share among its competitors. `taken` has
 * the competitors, each with the further part of the cluster that it is about to get.
 */
export function partsToKeepUp(
  state: AllocatorState,
  clients: readonly Client[],
  taken: ReadonlyMap<Client, number>,
): number[] {
  const all = [...clients, ...taken.keys()];
  const entitled = entitlements(state, all);
  const usages = all.map((client, at): Usage => {
    const held = dominantShare(state, heldByNode(state, client.node));
    return { used: held + (taken.get(client) ?? 0), entitled: entitled[at]! };
  });

  const level = usages.slice(clients.length).reduce((highest, usage) => Math.max(highest, levelOf(usage)), 0);
  return usages.slice(0, clients.length).map((usage) => level * usage.entitled - usage.used);
}

function sumOf(amounts: Iterable<Quantities>): Quantities {
  const sum = new Map<string, number>();
  for (const one of amounts) addTimes(sum, one, 1);
  return sum;
}

function levelOf({ used, entitled }: Usage): number {
  return used / entitled;
}

/** Progressive filling: the level that the lowest clients reach if they get this part of the cluster. */
function fill(usages: readonly Usage[], part: number): number {
  let used = part;
  let entitled = 0;
  for (const usage of usages.toSorted((a, b) => levelOf(a) - levelOf(b))) {
    if (levelOf(usage) * entitled > used) break;

    used += usage.used;
    entitled += usage.entitled;
  }
  return used / entitled;
}

function dominantResource(state: AllocatorState, task: Quantities): string {
  const [largest] = [...task].sort((a, b) => dominantShare(state, [b]) - dominantShare(state, [a]));
  return largest?.[0] ?? 'cpus';
}

/** Calls `visit` while the sorters do not count the part of open offers that no task could use. */
export function withoutLeftovers(state: AllocatorState, open: Iterable<OpenOffers>, visit: () => void): void {
  const { encoding, program } = state;
  const noQuota = new Float64Array(encoding.kinds);
  const leftovers = [...sumsByClient(state, open)].map(([client, offered]) => {
    const held = heldByNode(state, client.node);
    return { client, vector: encoding.vector(subtractQuantities(held, countedPart(state, held, offered))) };
  });

  for (const { client, vector } of leftovers) program.hold(client.index, 0, -1, vector, noQuota);
  visit();
  for (const { client, vector } of leftovers) program.hold(client.index, 0, 1, vector, noQuota);
}
