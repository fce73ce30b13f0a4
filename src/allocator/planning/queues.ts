/** Translates waiting requests and the tree of their roles into the planner's numbers. */
import { containsQuantities } from '../../resources/quantities.js';
import type { AgentRecord } from '../agent-record.js';
import { attributeValue, isExcluded } from '../constraint-rows.js';
import type { Client, RequestRecord, RoleClients } from '../model.js';
import type { PlanRole } from '../plan/plan-model.js';
import type { Waiting } from '../plan/planner.js';
import { ordered } from '../plan/request-order.js';
import { barsOf, isOfferable, lacksOf } from '../send.js';
import { type TreeNode, VIRTUAL_LEAF } from '../sorter-tree.js';
import type { AllocatorState } from '../state.js';
import { quotaOf, vectorOf } from './board.js';
import { plannedAmounts } from './ends.js';
import type { Board, Entry } from './table.js';

type Requests = readonly RequestRecord[];

const NO_ENTRIES: readonly Entry[] = [];

/** Replaces the entries of a client by those of the requests that it waits for. */
export function updateEntries(state: AllocatorState, board: Board, client: Client, requests: Requests): void {
  const before = new Map(board.entries.get(client)?.map((entry) => [entry.id, entry]));
  const entries = requests.map((record) => {
    const known = before.get(record.ticket!.serial);
    const entry = known !== undefined && isCurrent(known, record) ? known : entryOf(state, board, client, record);
    before.delete(entry.id);
    if (known === undefined || mayFitBetter(entry, known)) board.fresh.add(entry.id);
    return entry;
  });
  for (const id of before.keys()) board.fresh.delete(id);
  board.queues.delete(client.role);
  if (entries.length > 0) board.entries.set(client, entries);
  else board.entries.delete(client);
}

function isCurrent({ record, count, work, client, capabilities }: Entry, request: RequestRecord): boolean {
  if (record !== request || count !== request.wanted || capabilities !== client.framework.capabilities) return false;
  return work.declined === undefined && client.filters.first < 0;
}

function mayFitBetter({ work, count }: Entry, known: Entry): boolean {
  if (work.excluded !== known.work.excluded || known.work.declined !== undefined) return true;
  return work.isGang && count < known.count;
}

function entryOf(state: AllocatorState, board: Board, client: Client, record: RequestRecord): Entry {
  const need = vectorOf(board, record.resources);
  const isKnown = need.reduce((names, amount) => names + Number(amount > 0), 0) === record.resources.size;
  const work = {
    need,
    lengthMs: record.durationMs!,
    isGang: record.gang === true,
    excluded: isKnown ? exclusionsOf(state, board, client, record) : allExcluded(board),
    places: record.near === undefined ? null : valuesOf(board, record.near),
    declined: declinedBy(state, board, client, record),
    quota: quotaOf(board, client),
  };
  const { serial, sinceMs } = record.ticket!;
  const { priority = 0, wanted: count } = record;
  return { id: serial, priority, sinceMs, work, count, client, record, capabilities: client.framework.capabilities };
}

function exclusionsOf(state: AllocatorState, board: Board, client: Client, request: RequestRecord): Uint8Array | null {
  const { framework, role } = client;
  const { excludes, constraints, agentId } = request;
  const lacks = lacksOf(framework, role.name);
  const isConstrained = framework.constraints?.roles.includes(role.name) ?? false;
  const own = isConstrained ? [framework.constraintsSource, role.name] : null;
  const key = own === null && excludes === null ? `${lacks}` : JSON.stringify([lacks, own, constraints, agentId]);
  let row = board.exclusions.get(key);
  if (row === undefined) {
    const isUnsuitable = (agent: AgentRecord): boolean => {
      if (excludes?.(agent) === true || !isOfferable(state, agent) || (barsOf(state, agent) & lacks) !== 0) return true;
      return isConstrained && isExcluded(client, agent);
    };
    const flags = Uint8Array.from(board.agents, (agent) => Number(isUnsuitable(agent)));
    board.exclusions.set(key, (row = flags.includes(1) ? flags : null));
  }
  return row;
}

function allExcluded({ exclusions, agents }: Board): Uint8Array {
  if (!exclusions.has('all')) exclusions.set('all', new Uint8Array(agents.length).fill(1));
  return exclusions.get('all')!;
}

/** For each agent the number of its value of an attribute, or -1. */
function valuesOf({ values, agents }: Board, attribute: string): Int32Array {
  let row = values.get(attribute);
  if (row === undefined) {
    const numbers = new Map<string, number>();
    row = Int32Array.from(agents, (agent) => {
      const value = attributeValue(agent, attribute);
      if (value !== null && !numbers.has(value)) numbers.set(value, numbers.size);
      return value === null ? -1 : numbers.get(value)!;
    });
    values.set(attribute, row);
  }
  return row;
}

/** The agents on which the client has declined resources for a task of the request. */
function declinedBy(
  { filters }: AllocatorState,
  { places }: Board,
  client: Client,
  request: RequestRecord,
): ReadonlySet<number> | undefined {
  if (client.filters.first < 0) return undefined;
  const agents = new Set<number>();
  for (const { agent, resources } of filters.ofClient(client)) {
    if (containsQuantities(plannedAmounts(resources), request.resources)) agents.add(places[agent.index]!);
  }
  return agents.size === 0 ? undefined : agents;
}

/** Reads the shares of nodes of the sorters, past use and weight included. */
export function shareReader({ program }: AllocatorState): (node: TreeNode) => number {
  const row = new Float64Array(2 + program.engine.kinds);
  return ({ id }) => {
    program.flush();
    program.engine.readNode(id, row);
    return row[0]!;
  };
}

/** The weight of a node of the role sorter. */
export function weightOf({ roleTree }: AllocatorState, node: TreeNode): number {
  if (node.name === VIRTUAL_LEAF) return 1;
  let path = node.name;
  for (let at = node.parent!; at.parent !== null; at = at.parent) path = `${at.name}/${path}`;
  return roleTree.get(path)?.weight ?? 1;
}

/** The roles with waiting requests and those above them, siblings in the order of their names. */
export function waitingRoles(state: AllocatorState, board: Board): Waiting<Entry> {
  const { plan, roleSorter, clockMs } = state;
  /** Null: an inner node. */
  const nodes = new Map<TreeNode, RoleClients | null>();
  for (const role of orderQueues(state, board)) {
    const leaf = roleSorter.leafOf(role.name);
    nodes.set(leaf, role);
    for (let at = leaf.parent!; at.parent !== null; at = at.parent) nodes.set(at, null);
  }
  const shareOf = shareReader(state);
  const roles: PlanRole<Entry>[] = [];
  const addChildren = ({ children }: TreeNode, parent: number): void => {
    for (const node of children) {
      const role = nodes.get(node);
      if (role === undefined) continue;
      const queue = role === null ? NO_ENTRIES : board.queues.get(role)!;
      const mayPromise = role !== null && (plan.rests.get(role.name) ?? 0) <= clockMs;
      roles.push({ parent, weight: weightOf(state, node), share: shareOf(node), held: null, queue, mayPromise });
      if (role === null) addChildren(node, roles.length - 1);
    }
  };
  addChildren(roleSorter.root, -1);
  return { roles, total: board.total };
}

/** Sorts the requests of roles that have changed, by their ages at the last plan. Returns all roles with requests. */
function orderQueues({ plan, settings }: AllocatorState, board: Board): Iterable<RoleClients> {
  const { queues, entries, total, later } = board;
  const unsorted = new Map<RoleClients, Entry[]>();
  for (const [{ role }, own] of entries) {
    if (queues.has(role)) continue;
    if (unsorted.has(role)) unsorted.get(role)!.push(...own);
    else unsorted.set(role, [...own]);
  }
  if (unsorted.size > 0) {
    const promised = new Set(later.filter(({ isPromised }) => isPromised).map(({ request }) => request.id));
    const ranking = { order: settings.planOrder, nowMs: plan.plannedMs!, total, promised };
    for (const [role, own] of unsorted) queues.set(role, ordered(own, ranking));
  }
  return queues.keys();
}
