/**
 * Rules out the sorter nodes whose clients can get nothing from an agent, because of their offer constraints or because
 * it has only reservations of other roles. Twin of native/core/eligible_nodes.h.
 *
 * Each node has two Bloom filters of one word: the constraints of the clients below it, and the roles whose reservations
 * they may use. A node that passes may still have no eligible client, so the walk tests each client as well.
 */
import type { EngineTables } from './tables.js';

const ALL = -1;
/** The bit of clients that the filters never exclude. */
const UNCONSTRAINED = 1 << 31;
/** Each visit tests the listed constraints. So clients with further ones count as unconstrained. */
const MOST_CONSTRAINTS = 256;

const NO_NODES = new Int32Array(0);

function constraintBit(position: number): number {
  return 1 << (position % 31);
}

function roleBit(role: number): number {
  return 1 << (role & 31);
}

export class EligibleNodes {
  /** The two filters of each node. It is empty while no node is ruled out. */
  private nodes = NO_NODES;
  /** The different constraints of clients. Their positions give their bits. */
  private constraints: number[] = [];
  private agentConstraints = ALL;
  private agentRoles = ALL;

  constructor(private readonly tables: EngineTables) {}

  /** Builds the filters again if clients have changed, and if there are constraints or reservations. */
  refresh(): void {
    const { agents, excluded, roles } = this.tables;
    if (!roles.areClientsChanged) return;

    this.nodes = NO_NODES;
    if (excluded.length > 0 || agents.special.size > 0) this.build();
  }

  select(agent: number): void {
    if (this.nodes.length === 0) return;

    const { constraints, tables } = this;
    let admitted = UNCONSTRAINED;
    for (let at = 0; at < constraints.length && admitted !== ALL; at++) {
      if (tables.excluded[constraints[at]!]?.has(agent) !== true) admitted |= constraintBit(at);
    }
    this.agentConstraints = admitted;
    this.readRest(agent);
  }

  /** Call it after a grant on the selected agent, which may have taken the last unreserved resources. */
  readRest(agent: number): void {
    if (this.nodes.length > 0)
      this.agentRoles = this.tables.agents.isUniform(agent) ? ALL : this.reservedRolesOn(agent);
  }

  /** Whether a client at or below the node may get something from the selected agent. */
  has(node: number): boolean {
    const { nodes } = this;
    if (2 * node >= nodes.length) return true;
    return (nodes[2 * node]! & this.agentConstraints) !== 0 && (nodes[2 * node + 1]! & this.agentRoles) !== 0;
  }

  private build(): void {
    const { excluded, forest, roles } = this.tables;
    roles.areClientsChanged = false;
    this.nodes = new Int32Array(2 * forest.capacity);
    this.constraints = [];
    const bits = new Int32Array(excluded.length);

    for (let client = 0; client < roles.clientCapacity; client++) {
      if (!roles.clientExists(client) || roles.clientNode[client]! < 0) continue;

      const constraint = roles.clientConstraint[client]!;
      if (bits[constraint] === 0 && this.constraints.length < MOST_CONSTRAINTS) {
        bits[constraint] = constraintBit(this.constraints.push(constraint) - 1);
      }
      const bit = (bits[constraint] ?? 0) || UNCONSTRAINED;
      const own = roles.clientRole[client]!;
      let usable = 0;
      for (let role = own; role >= 0; role = roles.parentRole[role]!) usable |= roleBit(role);

      this.add(roles.clientNode[client]!, bit, usable);
      for (let node = roles.roleNode[own]!; node >= 0; node = forest.parent[node]!) this.add(node, bit, usable);
    }
  }

  private add(node: number, constraints: number, roles: number): void {
    this.nodes[2 * node]! |= constraints;
    this.nodes[2 * node + 1]! |= roles;
  }

  /** The roles for which the agent's resources are reserved; all roles if some are unreserved. */
  private reservedRolesOn(agent: number): number {
    const { agents } = this.tables;
    for (let k = 0; k < agents.kinds; k++) if (agents.plain[agent * agents.kinds + k]! > 0) return ALL;

    let roles = 0;
    for (const { role } of agents.lots(agent)) roles |= role < 0 ? ALL : roleBit(role);
    return roles;
  }
}
