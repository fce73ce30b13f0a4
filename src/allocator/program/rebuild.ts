/**
 * Replaces the engine: for more kinds of resources, or to drop unused numbers. The ledger and the grants of each sorter
 * node are copied from the old engine; all other state is sent from the records.
 */
import { MeteError } from '../../base/errors.js';
import type { Resources } from '../../resources/resources.js';
import { Encoding, MAX_KINDS } from './encoding.js';
import { EngineLedger } from './ledger.js';
import type { AllocationEngine } from '../engine/engine.js';
import { NodeState } from '../engine/opcodes.js';
import type { RoleClients } from '../model.js';
import { sendRank } from '../demand/priorities.js';
import { sendAgent, sendClient, sendQuotas } from './send.js';
import type { SorterTree } from '../roles/sorter-tree.js';
import { type AllocatorState, newProgram, noConstraints, roomFor, sendSettings, type Settings } from '../state.js';
import { sendAllUsage } from '../roles/usage.js';

/** Unused numbers that are tolerated before a rebuild. */
const COMPACTION_SLACK = 4096;

/** Grants of a node, and its amounts by resource name. */
interface NodeContent {
  node: number;
  grants: number;
  amounts: ReadonlyMap<string, number>;
}

/**
 * Ensures capacity for the kinds in `names`. Call it after all checks and before any change. Throws MeteError
 * (LIMIT_EXCEEDED) if more than `MAX_KINDS` would be in use.
 */
export function ensureKinds(state: AllocatorState, field: string, names: Iterable<string>): void {
  const wanted = new Set(names);
  if (!state.encoding.hasRoomFor(wanted)) makeRoom(state, field, wanted);
  for (const name of wanted) state.encoding.kind(name);
}

function makeRoom(state: AllocatorState, field: string, wanted: ReadonlySet<string>): void {
  const needed = new Set([...kindsInUse(state), ...wanted]).size;
  if (needed > MAX_KINDS) {
    throw new MeteError('LIMIT_EXCEEDED', {
      field,
      value: needed,
      reason: `a cluster can have at most ${MAX_KINDS} kinds of resources`,
      hint: 'use fewer resource names',
    });
  }
  rebuildEngine(state, roomFor(needed));
}

/** Names of the resources in use. */
function kindsInUse(state: AllocatorState): Set<string> {
  const names = new Set<string>(state.settings.fairSharingExcludedResourceNames);
  const addAll = (keys: Iterable<string>): void => {
    for (const key of keys) names.add(key);
  };
  const addResources = (resources: Resources): void => {
    for (const lot of resources.lots) names.add(lot.descriptor.name);
  };
  for (const set of state.minimums.sets.flat()) addAll(set.keys());
  for (const framework of state.frameworks.values()) {
    for (const set of [...framework.minimums.values()].flat()) addAll(set.keys());
  }
  for (const role of state.roleTree.roles()) addAll([...role.quota.guarantees.keys(), ...role.quota.limits.keys()]);
  for (const agent of state.agents.values()) {
    addResources(agent.total);
    agent.holdings.forEach(addResources);
    for (const used of agent.unclaimed) addResources(used.resources);
  }
  for (const { resources } of state.filters.refusals().values()) addResources(resources);
  for (const resources of state.scheduler.withheld.values()) addResources(resources);
  return names;
}

/** As `ensureKinds`, for the names in `total` and in lists of used resources. */
export function ensureKindsOf(
  state: AllocatorState,
  field: string,
  total: Resources,
  uses: readonly (readonly { readonly resources: Resources }[])[] = [],
): void {
  const { encoding } = state;
  const isKnown = ({ resources }: { readonly resources: Resources }): boolean => encoding.knowsKindsOf(resources);
  if (encoding.knowsKindsOf(total) && uses.every((used) => used.every(isKnown))) return;

  const values = new Set([total]);
  for (const used of uses) for (const { resources } of used) values.add(resources);

  const names = [...values].flatMap(({ lots }) => lots.map((lot) => lot.descriptor.name));
  ensureKinds(state, field, names);
}

/** Renumbers when most numbers may be unused. A larger cluster waits longer, since its rebuild costs more. */
export function compactIfWorthwhile(state: AllocatorState): void {
  const slack = COMPACTION_SLACK + state.agents.size;
  if (sizeOf(state) > 2 * state.builtSize + slack) rebuildEngine(state, state.encoding.kinds);
}

function sizeOf(state: AllocatorState): number {
  return state.encoding.size + state.minimums.sets.length;
}

/** Replaces the engine by one with `kinds` kinds and the same state. */
export function rebuildEngine(state: AllocatorState, kinds: number, changed: Partial<Settings> = {}): void {
  const old = state.program;
  old.flush();
  const names = state.encoding.kindNames();
  const contents = [...trees(state)].flatMap((tree) => contentsOf(old.engine, tree, names));
  const program = newProgram({ ...state.settings, ...changed }, kinds, () => state.encoding.kindNames());
  state.encoding = new Encoding(program, state.sharedValues);
  // Number all kinds now, even those not needed yet, because `hasRoomFor` relies on the count of numbered kinds.
  for (const name of kindsInUse(state)) state.encoding.kind(name);
  state.program = program;
  state.minimums.sets.length = 1;
  state.minimums.numbers.clear();
  state.constraints = noConstraints();
  // Resending the state marks the plan as stale although nothing changes, so the flag is restored afterwards.
  const { isStale } = state.scheduler;
  resend(state);
  copyLedger(state);
  state.scheduler.isStale = isStale;
  restoreContents(state, contents);
  state.builtSize = sizeOf(state);
  old.engine.close();
}

function* trees(state: AllocatorState): Generator<SorterTree> {
  yield state.roleSorter;
  for (const role of state.roles.values()) yield role.frameworks;
}

function contentsOf(engine: AllocationEngine, tree: SorterTree, names: readonly string[]): NodeContent[] {
  const nodes = [tree.root.id, ...[...tree.walk()].map(([, node]) => node.id)];
  return nodes.map((node) => {
    const nodeValues = new Float64Array(2 + engine.kinds);
    engine.readNode(node, nodeValues);
    const amounts = new Map(
      names.map((name, k) => [name, nodeValues[2 + k]!] as const).filter(([, amount]) => amount !== 0),
    );
    return { node, grants: nodeValues[1]!, amounts };
  });
}

function makeNodesAndAgentsKnown({ program, nodeIds, agentIds }: AllocatorState): void {
  nodeIds.makeKnown((node) => {
    program.addNode(node, -1, 0, NodeState.INTERNAL, 1);
    program.removeNode(node);
  });
  agentIds.makeKnown((agent) => {
    program.setAgent(agent, 0, false, 0);
    program.removeAgent(agent);
  });
}

function makeClientsKnown({ program, clientIds, encoding }: AllocatorState, role: RoleClients): void {
  clientIds.makeKnown((client) => {
    program.setClient(client, role.frameworks.root.id, encoding.role(role.name), 0, 0, 0, -1);
    program.removeClient(client);
  });
}

/** Sends the whole state to a new engine. */
function resend(state: AllocatorState): void {
  const { program, encoding } = state;
  sendSettings(state);
  makeNodesAndAgentsKnown(state);
  for (const tree of trees(state)) tree.moveTo(program);
  sendAllUsage(state);
  for (const index of state.agents.indexes()) sendAgent(state, { index });
  let first = true;
  for (const role of state.roles.values()) {
    encoding.setRoleNodes(role.name, state.roleSorter.leafOf(role.name).id, role.frameworks.root.id);
    if (first) makeClientsKnown(state, role);
    first = false;
    for (const client of role.clients) {
      sendClient(state, client);
      if (client.rank > 0) sendRank(state, client);
      if (client.overdraft > 0) program.setOverdraft(client.index, client.overdraft);
    }
  }

  // Send only reservations as consumption. Holdings add their part when the ledger is copied.
  const topRoles = [...state.roleTree.roles()].filter(({ parent }) => parent === null);
  sendQuotas(state, new Map(topRoles.map(({ name, reserved }) => [name, encoding.vector(reserved)])));
  state.totals.changed = true;
}

/** Copies the old engine's ledger to the new engine. REQUIRES: the new engine knows all agents and clients. */
function copyLedger(state: AllocatorState): void {
  const { agents, scheduler } = state;
  const ledger = new EngineLedger(state.program, state.encoding.codec, state.clients);
  for (const agent of agents.values()) {
    const { index, holders, holdings, unclaimed } = agent;
    ledger.setTotals([index], agent.total);
    holders.forEach((client, at) => ledger.hold(client.index, index, holdings[at]!, 0));
    if (unclaimed.length > 0) ledger.setUnclaimed(index, unclaimed);
  }
  for (const [index, resources] of scheduler.withheld) ledger.withhold(index, resources);

  state.filters.moveTo(ledger);
  state.ledger = agents.ledger = ledger;
}

/** Restores each node's grants and amounts. Only the difference is added, as holdings have been counted already. */
function restoreContents({ program, encoding }: AllocatorState, contents: readonly NodeContent[]): void {
  program.flush();
  const nodeValues = new Float64Array(2 + program.engine.kinds);
  for (const { node, grants, amounts } of contents) {
    program.engine.readNode(node, nodeValues);
    const missing = Array.from({ length: program.engine.kinds }, (_, k) => -nodeValues[2 + k]!);
    for (const [name, amount] of amounts) missing[encoding.kind(name)]! += amount;
    program.adjustNode(node, grants - nodeValues[1]!, missing);
  }
}
