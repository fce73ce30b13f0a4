/**
 * Writes engine programs: one method per operation and one shared buffer, which is flushed when it is full or when a
 * result is needed. The only module of the allocator that knows the layout of operations (engine/opcodes.ts).
 */
import { MeteError } from '../../base/errors.js';
import type { AgentSet } from '../engine/agent-set.js';
import type { AllocationEngine } from '../engine/engine.js';
import { Op } from '../engine/opcodes.js';

/** An amount for each kind. */
export type Vector = Float64Array | readonly number[];

/** A lot as an engine sees it; see `Op.SET_AVAILABLE`. */
export interface ProgramLot {
  readonly descriptor: number;
  readonly kind: number;
  readonly flags: number;
  readonly role: number;
  readonly amount: number;
  readonly value: number;
}

/** A request as an engine sees it; see `Op.SET_DEMAND`. */
export interface ProgramRequest {
  readonly constraint: number;
  readonly wanted: number;
  readonly entries: readonly (readonly [kind: number, amount: number])[];
}

/** Long lists of agents go to the engine in parts of this size, so that the used part of the buffer stays cached. */
const AGENTS_AT_ONCE = 512;

export class EngineProgram {
  private at = 0;

  constructor(readonly engine: AllocationEngine) {}

  /** Flushes the buffer if an operation of `length` doubles does not fit. */
  private begin(length: number): Float64Array {
    const { ops } = this.engine;
    if (this.at + length > ops.length) {
      this.flush();
      if (length > ops.length) {
        throw new MeteError('LIMIT_EXCEEDED', {
          field: 'resources',
          value: length,
          reason: `too large for one operation of the allocation engine (at most ${ops.length} numbers)`,
          hint: 'describe the agent with fewer resources and ranges',
        });
      }
    }
    return ops;
  }

  /** As `begin` for the part of a list from row `start` on; sends the part before it. */
  private beginPart(start: number, length: number): Float64Array {
    if (start > 0) this.flush();
    return this.begin(length);
  }

  /** Sends everything written so far to the engine. */
  flush(): void {
    if (this.at === 0) return;
    const length = this.at;
    this.at = 0;
    this.engine.apply(length);
  }

  private write(code: number, ...operands: number[]): void {
    const ops = this.begin(1 + operands.length);
    ops[this.at++] = code;
    for (const operand of operands) ops[this.at++] = operand;
  }

  private writeVector(ops: Float64Array, vector: Vector): void {
    const {
      at,
      engine: { kinds },
    } = this;
    for (let k = 0; k < kinds; k++) ops[at + k] = vector[k] ?? 0;
    this.at = at + kinds;
  }

  setTotals(totals: Vector): void {
    const ops = this.begin(1 + this.engine.kinds);
    ops[this.at++] = Op.SET_TOTALS;
    this.writeVector(ops, totals);
  }

  setUnfairKinds(flags: Vector): void {
    const ops = this.begin(1 + this.engine.kinds);
    ops[this.at++] = Op.SET_UNFAIR_KINDS;
    this.writeVector(ops, flags);
  }

  addNode(node: number, parent: number, label: number, state: number, weight: number): void {
    const ops = this.begin(6);
    ops[this.at++] = Op.ADD_NODE;
    ops[this.at++] = node;
    ops[this.at++] = parent;
    ops[this.at++] = label;
    ops[this.at++] = state;
    ops[this.at++] = weight;
  }

  removeNode(node: number): void {
    this.write(Op.REMOVE_NODE, node);
  }

  setNodeState(node: number, state: number): void {
    const ops = this.begin(3);
    ops[this.at++] = Op.SET_NODE_STATE;
    ops[this.at++] = node;
    ops[this.at++] = state;
  }

  setNodeWeight(node: number, weight: number): void {
    this.write(Op.SET_NODE_WEIGHT, node, weight);
  }

  setNodeLabel(node: number, label: number): void {
    this.write(Op.SET_NODE_LABEL, node, label);
  }

  /** Past use, which counts as a part of the dominant share. */
  setNodeUsage(node: number, usage: number): void {
    this.write(Op.SET_NODE_USAGE, node, usage);
  }

  copyNode(from: number, to: number): void {
    this.write(Op.COPY_NODE, from, to);
  }

  private nodeAmounts(code: number, node: number, grants: number, vector: Vector): void {
    const ops = this.begin(3 + this.engine.kinds);
    ops[this.at++] = code;
    ops[this.at++] = node;
    ops[this.at++] = grants;
    this.writeVector(ops, vector);
  }

  /** Adds to a node and its ancestors. */
  allocate(node: number, grants: number, vector: Vector): void {
    this.nodeAmounts(Op.ALLOCATE, node, grants, vector);
  }

  /** Adds to one node alone. */
  adjustNode(node: number, grants: number, vector: Vector): void {
    this.nodeAmounts(Op.ADJUST_NODE, node, grants, vector);
  }

  /** Adds a client's holding some times; `governed` is the part under quota. */
  hold(client: number, grants: number, times: number, vector: Vector, governed: Vector): void {
    const ops = this.begin(3 + 2 * this.engine.kinds);
    ops[this.at++] = Op.HOLD;
    ops[this.at++] = client;
    ops[this.at++] = grants;
    const {
      at,
      engine: { kinds },
    } = this;
    for (let k = 0; k < kinds; k++) {
      ops[at + k] = times * vector[k]!;
      ops[at + kinds + k] = times * governed[k]!;
    }
    this.at = at + 2 * kinds;
  }

  /**
   * For the first `count` rows of three columns: the client returns all that its last grant took from the agent, and
   * declines the refusal (-1: none).
   */
  recoverAll(clients: Int32Array, agents: Int32Array, refusals: Int32Array, count: number): void {
    for (let start = 0; start < count; start += AGENTS_AT_ONCE) {
      const end = Math.min(count, start + AGENTS_AT_ONCE);
      const ops = this.beginPart(start, 4 * (end - start));
      let { at } = this;
      for (let row = start; row < end; row++, at += 4) {
        ops[at] = Op.RECOVER;
        ops[at + 1] = clients[row]!;
        ops[at + 2] = agents[row]!;
        ops[at + 3] = refusals[row]!;
      }
      this.at = at;
    }
  }

  holdShared(client: number, agent: number, lot: ProgramLot, copies: number): void {
    this.write(Op.HOLD_SHARED, client, agent, lot.descriptor, lot.kind, lot.amount, copies);
  }

  /** As `holdShared` for one leaf of a sorter without agents; `agent` is an arbitrary number. */
  holdSharedNode(node: number, agent: number, lot: ProgramLot, copies: number): void {
    this.write(Op.HOLD_SHARED_NODE, node, agent, lot.descriptor, lot.kind, lot.amount, copies);
  }

  setRole(role: number, roleNode: number, frameworkRoot: number, parentRole: number, treeSalt: number): void {
    this.write(Op.SET_ROLE, role, roleNode, frameworkRoot, parentRole, treeSalt);
  }

  setQuota(role: number, guarantees: Vector, limits: Vector): void {
    const ops = this.begin(2 + 2 * this.engine.kinds);
    ops[this.at++] = Op.SET_QUOTA;
    ops[this.at++] = role;
    this.writeVector(ops, guarantees);
    const { kinds } = this.engine;
    for (let k = 0; k < kinds; k++) ops[this.at++] = limits[k] ?? Infinity;
  }

  consume(role: number, vector: Vector): void {
    const ops = this.begin(2 + this.engine.kinds);
    ops[this.at++] = Op.CONSUME;
    ops[this.at++] = role;
    this.writeVector(ops, vector);
  }

  setClient(
    client: number,
    node: number,
    role: number,
    lacks: number,
    can: number,
    minimum: number,
    constraint: number,
  ): void {
    this.write(Op.SET_CLIENT, client, node, role, lacks, can, minimum, constraint);
  }

  /** Remaining grants of a client; -1: unlimited. */
  setRoom(client: number, room: number): void {
    this.write(Op.SET_ROOM, client, room);
  }

  /** Grants that a client may get without room, in cycles that allow it. */
  setOverdraft(client: number, grants: number): void {
    this.write(Op.SET_OVERDRAFT, client, grants);
  }

  /** Lets the next cycle use overdrafts. */
  allowOverdraft(): void {
    this.write(Op.ALLOW_OVERDRAFT);
  }

  /** What a client waits for; null: it states nothing. */
  setDemand(client: number, requests: readonly ProgramRequest[] | null): void {
    const operands = [client, requests?.length ?? -1];
    for (const { constraint, wanted, entries } of requests ?? []) {
      operands.push(constraint, wanted, entries.length);
      for (const [kind, amount] of entries) operands.push(kind, amount);
    }
    this.write(Op.SET_DEMAND, ...operands);
  }

  /** Marks the demand that was last set for the client as a gang. */
  markGang(client: number): void {
    this.write(Op.MARK_GANG, client);
  }

  /** Grants after which a cycle ends; 0: unlimited. */
  setMostGrants(grants: number): void {
    this.write(Op.SET_MOST_GRANTS, grants);
  }

  /** With more agents than this, cycles with a limit on grants use the permuted order; -1: never. */
  setMaxHashed(agents: number): void {
    this.write(Op.SET_MAX_HASHED, agents);
  }

  removeClient(client: number): void {
    this.write(Op.REMOVE_CLIENT, client);
  }

  setAgent(agent: number, ordinal: number, offerable: boolean, bars: number): void {
    const ops = this.begin(5);
    ops[this.at++] = Op.SET_AGENT;
    ops[this.at++] = agent;
    ops[this.at++] = ordinal;
    ops[this.at++] = offerable ? 1 : 0;
    ops[this.at++] = bars;
  }

  /** As `setAgent` for a list; `ordinals` is a column by the agent's number. */
  setAgents(agents: readonly number[], ordinals: Float64Array, offerable: boolean, bars: number): void {
    for (let row = 0; row < agents.length; row++) {
      if (row > 0 && row % AGENTS_AT_ONCE === 0) this.flush();
      this.setAgent(agents[row]!, ordinals[agents[row]!]!, offerable, bars);
    }
  }

  removeAgent(agent: number): void {
    this.write(Op.REMOVE_AGENT, agent);
  }

  nameAgent(agent: number): void {
    const ops = this.begin(2);
    ops[this.at++] = Op.NAME_AGENT;
    ops[this.at++] = agent;
  }

  nameAgents(agents: AgentSet): void {
    agents.forEachWord((word, bits) => {
      const ops = this.begin(3);
      ops[this.at++] = Op.NAME_AGENTS;
      ops[this.at++] = word;
      ops[this.at++] = bits >>> 0;
    });
  }

  setAvailable(agent: number, plain: Vector, lots: readonly ProgramLot[]): void {
    const ops = this.begin(3 + this.engine.kinds + 6 * lots.length);
    ops[this.at++] = Op.SET_AVAILABLE;
    ops[this.at++] = agent;
    this.writeVector(ops, plain);
    ops[this.at++] = lots.length;
    for (const lot of lots) {
      ops[this.at++] = lot.descriptor;
      ops[this.at++] = lot.kind;
      ops[this.at++] = lot.flags;
      ops[this.at++] = lot.role;
      ops[this.at++] = lot.amount;
      ops[this.at++] = lot.value;
    }
  }

  /** Gives agents what another one has available. */
  copyAvailable(from: number, agents: readonly number[]): void {
    for (let start = 0; start < agents.length; start += AGENTS_AT_ONCE) {
      const count = Math.min(AGENTS_AT_ONCE, agents.length - start);
      const ops = this.beginPart(start, 3 + count);
      ops[this.at++] = Op.COPY_AVAILABLE;
      ops[this.at++] = from;
      ops[this.at++] = count;
      for (let i = 0; i < count; i++) ops[this.at++] = agents[start + i]!;
    }
  }

  /** Defines the content of a number; numbers are defined in order. */
  defineValue(value: number, content: readonly number[]): void {
    const ops = this.begin(3 + content.length);
    ops[this.at++] = Op.DEFINE_VALUE;
    ops[this.at++] = value;
    ops[this.at++] = content.length;
    for (const number of content) ops[this.at++] = number;
  }

  addRefusal(refusal: number, agent: number, plain: Vector, lots: readonly ProgramLot[]): void {
    const ops = this.begin(4 + this.engine.kinds + 3 * lots.length);
    ops[this.at++] = Op.ADD_REFUSAL;
    ops[this.at++] = refusal;
    ops[this.at++] = agent;
    this.writeVector(ops, plain);
    ops[this.at++] = lots.length;
    for (const lot of lots) {
      ops[this.at++] = lot.descriptor;
      ops[this.at++] = lot.amount;
      ops[this.at++] = lot.value;
    }
  }

  removeRefusal(refusal: number): void {
    this.write(Op.REMOVE_REFUSAL, refusal);
  }

  setRefused(refusal: number, client: number, refused: boolean): void {
    const ops = this.begin(4);
    ops[this.at++] = Op.SET_REFUSED;
    ops[this.at++] = refusal;
    ops[this.at++] = client;
    ops[this.at++] = refused ? 1 : 0;
  }

  /** As `setRefused` with false, for each row. */
  clearRefused(refusals: Int32Array, clients: Int32Array, count: number): void {
    if (this.at >= 4 * AGENTS_AT_ONCE) this.flush();

    const ops = this.begin(4 * count);
    let { at } = this;
    for (let row = 0; row < count; row++, at += 4) {
      ops[at] = Op.SET_REFUSED;
      ops[at + 1] = refusals[row]!;
      ops[at + 2] = clients[row]!;
      ops[at + 3] = 0;
    }
    this.at = at;
  }

  /** Alternatives of (kind, amount) pairs. */
  setMinimum(minimum: number, alternatives: readonly (readonly (readonly [number, number])[])[]): void {
    const operands = [minimum, alternatives.length];
    for (const alternative of alternatives) {
      operands.push(alternative.length);
      for (const [kind, amount] of alternative) operands.push(kind, amount);
    }
    this.write(Op.SET_MINIMUM, ...operands);
  }

  excludeAll(constraint: number): void {
    this.write(Op.EXCLUDE_ALL, constraint);
  }

  setExcluded(constraint: number, agent: number, excluded: boolean): void {
    this.write(Op.SET_EXCLUDED, constraint, agent, excluded ? 1 : 0);
  }
}
