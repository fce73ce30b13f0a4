/** Random valid operations on a model of the engine's state, with their frequencies. */
import { NodeState, Op } from '../../../src/allocator/engine/opcodes.js';
import {
  addFilter,
  addHolding,
  endFilter,
  readClient,
  refill,
  release,
  releaseGrant,
  valueOn,
  withhold,
} from './ledger-operations.js';
import type { World, WorldClient, WorldNode, WorldRole } from './world.js';

/** Writes an operation, or nothing if it is not possible now. */
type Operation = (world: World) => void;

function onRole(operation: (world: World, role: WorldRole) => void): Operation {
  return (world) => {
    if (world.roles.size > 0) operation(world, world.choices.one([...world.roles.values()]));
  };
}

function onClient(operation: (world: World, client: WorldClient) => void): Operation {
  return (world) => {
    if (world.clients.size > 0) operation(world, world.choices.one([...world.clients.values()]));
  };
}

function onAgent(operation: (world: World, agent: number) => void): Operation {
  return (world) => {
    if (world.agents.size > 0) operation(world, world.choices.one([...world.agents]));
  };
}

function withAgents(operation: Operation): Operation {
  return (world) => {
    if (world.agents.size > 0) operation(world);
  };
}

function onNode(operation: (world: World, node: WorldNode) => void): Operation {
  return (world) => operation(world, world.choices.one([...world.nodes.values()]));
}

function flip(world: World, node: WorldNode | null): void {
  if (node === null) return;
  world.setState(node, node.state === NodeState.ACTIVE ? NodeState.INACTIVE : NodeState.ACTIVE);
}

function removeClient(world: World, client: WorldClient): void {
  const nodeFirst = world.choices.chance(50);
  if (nodeFirst && client.node !== null) world.removeNode(client.node);
  world.ask(Op.RELEASE_CLIENT, client.id);
  world.write(Op.REMOVE_CLIENT, client.id);
  world.clients.delete(client.id);
  if (client.node !== null) world.removeNode(client.node);
}

/** As in the allocator, the role keeps its number, and loses its nodes. */
function removeRole(world: World, role: WorldRole): void {
  const used = [...world.roles.values()].some((other) => other.parent === role);
  if (used || role.root.children > 0 || [...world.clients.values()].some((client) => client.role === role)) return;
  if (role.parent === null)
    world.write(Op.SET_QUOTA, role.id, ...Array(world.kinds).fill(0), ...Array(world.kinds).fill(Infinity));
  world.write(Op.SET_ROLE, role.id, -1, -1, role.parent?.id ?? -1, 0);
  world.roles.delete(role.id);
  if (role.node !== null) world.removeNode(role.node);
  world.removeNode(role.root);
}

function removeAgent(world: World, agent: number): void {
  for (let at = world.filters.length - 1; at >= 0; at--) if (world.filters[at]!.agent === agent) endFilter(world, at);
  world.write(Op.REMOVE_AGENT, agent);
  world.agents.delete(agent);
}

/** Random signs, so that allocations also shrink. */
function signed(world: World, high: number): number[] {
  const sign = world.choices.chance(30) ? -1 : 1;
  return world.amounts(high).map((amount) => sign * amount);
}

function hold(world: World, client: WorldClient): void {
  if (client.role.node === null) return;
  world.write(Op.HOLD, client.id, world.choices.below(3), ...signed(world, 5), ...signed(world, 5));
}

function setSeveralTotals(world: World): void {
  world.setTotals(Array.from({ length: world.choices.below(4) }, () => world.choices.one([...world.agents])));
}

function holdSharedNode(world: World, node: WorldNode): void {
  const { choices } = world;
  const lot = [choices.below(4), choices.below(30), choices.below(world.kinds)];
  world.write(Op.HOLD_SHARED_NODE, node.id, ...lot, world.amount(5), choices.below(5) - 2);
}

function setExcluded(world: World, agent: number): void {
  const constraint = world.choices.below(world.constraints + 1);
  if (constraint === world.constraints) world.constraints++;
  world.write(Op.SET_EXCLUDED, constraint, agent, world.choices.chance(65) ? 1 : 0);
}

function excludeAll(world: World): void {
  const constraint = world.choices.below(world.constraints + 1);
  if (constraint === world.constraints) world.constraints++;
  world.write(Op.EXCLUDE_ALL, constraint);
}

function setQuota(world: World, role: WorldRole): void {
  if (role.parent !== null) return;
  const guarantees = world.choices.chance(70) ? world.amounts(12) : world.amounts(0);
  world.write(Op.SET_QUOTA, role.id, ...guarantees, ...world.limits());
}

function setUnfairKinds(world: World): void {
  world.write(Op.SET_UNFAIR_KINDS, ...Array.from({ length: world.kinds }, () => (world.choices.chance(20) ? 1 : 0)));
}

function copyNode(world: World, from: WorldNode): void {
  const to = world.choices.one([...world.nodes.values()]);
  if (to !== from) world.write(Op.COPY_NODE, from.id, to.id);
}

function revive(world: World, client: WorldClient): void {
  client.node ??= world.addNode(client.role.root, world.leafState());
  world.writeClient(client);
}

function dropNode(world: World, node: WorldNode): void {
  const isRoot = node.parent === null || node === world.roleRoot;
  if (!isRoot && node.children === 0) world.removeNode(node);
}

function setDemand(world: World, client: WorldClient): void {
  const { choices } = world;
  const count = choices.below(5) - 1;
  world.write(Op.SET_DEMAND, client.id, count);
  for (let r = 0; r < count; r++) {
    const constraint = world.constraints > 0 && choices.chance(20) ? choices.below(world.constraints) : -1;
    const entries = choices.below(3);
    world.write(constraint, choices.one([0, 1, 1, 2, 5]), entries);
    for (let e = 0; e < entries; e++) world.write(choices.below(world.kinds), world.amount(3) + 1);
  }
}

/** Sorts the agents into three families. */
function setFamilies(world: World): void {
  const { choices } = world;
  world.write(Op.SET_FAMILIES, choices.below(world.kinds), choices.below(world.kinds), 3);
  for (let family = 0; family < 3; family++) world.write(choices.one([0, 0, 1]), choices.one([0.5, 1, 2, 4]));
  for (const agent of world.agents) world.write(Op.SET_AGENT_FAMILY, agent, choices.below(3));
}

type Table = readonly (readonly [weight: number, operation: Operation])[];

/** Operations that open at most single agents, so that the others stay skipped. */
const CALM: Table = [
  [3, onRole((world, role) => world.write(Op.CONSUME, role.id, ...signed(world, 6)))],
  [5, onClient(hold)],
  [14, withAgents(release)],
  [4, releaseGrant],
  [4, withAgents(onClient(addHolding))],
  [2, onClient((world, client) => world.ask(Op.RELEASE_CLIENT, client.id))],
  [6, onAgent(refill)],
  [3, onAgent((world, agent) => world.setTotals([agent]))],
  [3, withAgents(setSeveralTotals)],
  [3, onAgent(withhold)],
  [2, onAgent((world, agent) => world.write(Op.ADD_UNCLAIMED, agent, ...valueOn(world, agent)))],
  [3, onAgent((world, agent) => world.write(Op.DROP_UNCLAIMED, agent))],
  [1, (world) => world.addResource()],
  [2, (world) => world.addVariant()],
  [2, withAgents(onClient(readClient))],
  [2, onAgent((world, agent) => world.ask(Op.FIND_REFUSALS, agent, ...valueOn(world, agent)))],
  [2, onAgent((world, agent) => world.writeAgent(agent, ++world.ordinals))],
  [5, onAgent((world, agent) => world.write(Op.NAME_AGENT, agent))],
  [4, onAgent(setExcluded)],
  [8, withAgents(onClient(addFilter))],
  [6, (world) => world.filters.length > 0 && endFilter(world, world.choices.below(world.filters.length))],
  [3, (world) => world.write(Op.SET_TOTALS, ...world.amounts(60))],
  [2, onNode((world, node) => world.write(Op.SET_NODE_WEIGHT, node.id, world.weight()))],
  [2, onNode((world, node) => world.write(Op.SET_NODE_LABEL, node.id, world.label()))],
  [2, onNode((world, node) => world.write(Op.SET_NODE_USAGE, node.id, world.usage()))],
  [3, onNode((world, node) => world.write(Op.ALLOCATE, node.id, world.choices.below(3), ...signed(world, 5)))],
  [2, onNode((world, node) => world.write(Op.ADJUST_NODE, node.id, world.choices.below(3), ...signed(world, 5)))],
  [1, onNode(holdSharedNode)],
  [1, onNode(copyNode)],
  [4, onClient((world, client) => world.write(Op.SET_ROOM, client.id, world.choices.below(5) - 1))],
  [3, onClient((world, client) => world.write(Op.SET_ROOM, client.id, 0))],
  [4, onClient((world, client) => world.write(Op.SET_OVERDRAFT, client.id, world.choices.below(3)))],
  [6, (world) => world.write(Op.ALLOW_OVERDRAFT)],
  [7, onClient(setDemand)],
  [1, onClient((world, client) => world.write(Op.MARK_GANG, client.id))],
  [2, (world) => world.write(Op.SET_MOST_GRANTS, world.choices.below(8))],
  [2, (world) => world.write(Op.SET_MAX_HASHED, world.choices.below(4) - 1)],
  [2, (world) => world.write(Op.NAME_AGENTS, 0, world.choices.below(2 ** 32))],
  [1, excludeAll],
  [2, setFamilies],
  [2, onClient((world, client) => world.write(Op.SET_DECLINED, client.id, world.choices.below(2)))],
];

const ALL: Table = [
  ...CALM,
  [6, (world) => world.addRole()],
  [3, onRole((world, role) => world.splitRole(role))],
  [2, onRole((world, role) => world.mergeRole(role))],
  [2, onRole(removeRole)],
  [4, onRole((world, role) => flip(world, role.node))],
  [4, onRole(setQuota)],
  [9, (world) => world.roles.size > 0 && world.addClient()],
  [3, onClient(revive)],
  [2, onClient(removeClient)],
  [4, onClient((world, client) => flip(world, client.node))],
  [10, (world) => world.addAgent()],
  [2, onAgent(removeAgent)],
  [3, (world) => world.setMinimum()],
  [1, setUnfairKinds],
  [1, onNode(dropNode)],
];

/** Writes one random operation; with `calm` none that affects all agents. */
export function writeOperation(world: World, calm: boolean): void {
  const table = calm ? CALM : ALL;
  let rest = world.choices.below(table.reduce((sum, [weight]) => sum + weight, 0));
  for (const [weight, operation] of table) {
    rest -= weight;
    if (rest >= 0) continue;
    operation(world);
    return;
  }
}
