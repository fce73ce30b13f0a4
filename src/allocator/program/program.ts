/**
 * Writes engine programs: one method per operation and one shared buffer, which is flushed when it is full or when a
 * result is needed. The only module of the allocator that knows the layout of operations (engine/opcodes.ts).
 */
import { MeteError } from '../../base/errors.js';
import type { AgentSet } from '../engine/agent-set.js';
import type { EngineDescriptor } from '../engine/descriptors.js';
import type { AllocationEngine } from '../engine/engine.js';
import type { TieredFamily } from '../agents/families.js';
import { Op, SAME_VALUE } from '../engine/opcodes.js';

/** An amount for each kind. */
export type Vector = Float64Array | readonly number[];

/** A packed value: its length, then its lots (value-codec.ts). */
type Packed = Float64Array;

/** A shared lot in a sorter without a ledger; see `Op.HOLD_SHARED_NODE`. */
export interface SharedLot {
  readonly descriptor: number;
  readonly kind: number;
  readonly amount: number;
}

/** The operations that take one or two numbers and have an output. */
type Question = (typeof Op)[
  | 'RELEASE_CLIENT'
  | 'READ_FREE'
  | 'READ_HOLDING'
  | 'READ_HOLDINGS'
  | 'READ_CLIENT'
  | 'COUNT_HOLDINGS'
  | 'READ_REFUSAL'
  | 'REFUSES_FREE'];

/** What one task needs of a resource. */
export interface Need {
  readonly name: string;
  readonly amountMilli: number;
}

/** A request as an engine sees it; see `Op.SET_DEMAND`. */
export interface ProgramRequest {
  readonly constraint: number;
  readonly wanted: number;
  readonly needs: readonly Need[];
}

/** Looks up the engine's number of a resource name. */
interface Kinds {
  kindIfKnown(name: string): number | undefined;
}

/** Replaces the need for a resource name that the engine does not know. No agent has this much of any kind. */
const NEVER = 2 ** 60;

/** The buffer is flushed after this many numbers, so that its used part and the engine's copy stay in the CPU cache. */
const NUMBERS_AT_ONCE = 4096;

/** An operation names at most this many agents. */
const AGENTS_AT_ONCE = 512;

export class EngineProgram {
  private at = 0;
  /** The source of the last value in the buffer, if `addHolding` has written that value. */
  private lastSource: object | null = null;

  constructor(readonly engine: AllocationEngine) {}

  /** Flushes the buffer if an operation of `length` doubles does not fit. */
  private begin(length: number): Float64Array {
    const { ops } = this.engine;
    return this.at + length <= Math.min(ops.length, NUMBERS_AT_ONCE) ? ops : this.beginAnew(length);
  }

  private beginAnew(length: number): Float64Array {
    const { engine } = this;
    this.flush();
    if (length > engine.ops.length) engine.enlarge?.(2 * length);
    if (length <= engine.ops.length) return engine.ops;

    throw new MeteError('LIMIT_EXCEEDED', {
      field: 'resources',
      value: length,
      reason: `too large for one operation of the allocation engine (at most ${engine.ops.length} numbers)`,
      hint: 'describe the agent with fewer resources and ranges',
    });
  }

  /** Sends everything written so far to the engine. */
  flush(): void {
    if (this.at > 0) this.engine.apply(this.endProgram());
  }

  /** Sends everything written so far, and runs a cycle. Returns the number of its grants. */
  cycle(run: number, allAgents: boolean): number {
    return this.engine.cycle(run, allAgents, this.endProgram());
  }

  /** Returns the length of the program in the buffer. The next operation starts a new one. */
  private endProgram(): number {
    const length = this.at;
    this.at = 0;
    this.lastSource = null;
    return length;
  }

  private write(code: number, ...operands: number[]): void {
    const ops = this.begin(1 + operands.length);
    ops[this.at++] = code;
    for (const operand of operands) ops[this.at++] = operand;
  }

  /** Flushes the buffer, and returns the output of its last operation. It is valid until the next operation. */
  private output(): Float64Array {
    this.flush();
    return this.engine.amounts;
  }

  /**
   * Reserves space for an operation with `before` numbers, a packed value, and `after` more numbers. Writes only the
   * value, which starts at `value[from]`; the caller writes the rest.
   */
  private beginWithValue(before: number, value: Packed, from: number, after = 0): Float64Array {
    const length = 1 + (value[from]! | 0);
    const ops = this.begin(before + length + after);
    for (let i = 0, to = this.at + before; i < length; i++) ops[to + i] = value[from + i]!;
    this.lastSource = null;
    return ops;
  }

  /** Writes an operation whose last operand is a value. */
  private writeWithValue(value: Packed, ...numbers: number[]): void {
    const ops = this.beginWithValue(numbers.length, value, 0);
    for (const number of numbers) ops[this.at++] = number;
    this.at += 1 + (value[0]! | 0);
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

  /** Sets a node's past use, which the engine adds to its dominant share. */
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

  /** Adds grants and amounts to a node and its ancestors. */
  allocate(node: number, grants: number, vector: Vector): void {
    this.nodeAmounts(Op.ALLOCATE, node, grants, vector);
  }

  /** Adds grants and amounts to one node, but not to its ancestors. */
  adjustNode(node: number, grants: number, vector: Vector): void {
    this.nodeAmounts(Op.ADJUST_NODE, node, grants, vector);
  }

  /**
   * Counts `times` the vector as held by a client, bypassing the ledger. `governed` is the part that counts for quota.
   */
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

  /** Adds copies of a shared lot to a leaf of a sorter without a ledger; `agent` is an arbitrary number. */
  holdSharedNode(node: number, agent: number, lot: SharedLot, copies: number): void {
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

  /** Sets how many more grants a client may get. -1 means no limit. */
  setRoom(client: number, room: number): void {
    this.write(Op.SET_ROOM, client, room);
  }

  /** Sets how many grants a client may get beyond its limit, in cycles that allow overdrafts. */
  setOverdraft(client: number, grants: number): void {
    this.write(Op.SET_OVERDRAFT, client, grants);
  }

  /** Lets the next cycle use overdrafts. */
  allowOverdraft(): void {
    this.write(Op.ALLOW_OVERDRAFT);
  }

  /**
   * Sets the requests that a client waits for. Null means that it states no demand. Returns whether all their resource
   * names have numbers.
   */
  setDemand(client: number, requests: readonly ProgramRequest[] | null, kinds: Kinds): boolean {
    const ops = this.begin(requests?.reduce((length, { needs }) => length + 3 + 2 * needs.length, 3) ?? 3);
    ops[this.at++] = Op.SET_DEMAND;
    ops[this.at++] = client;
    ops[this.at++] = requests?.length ?? -1;
    if (requests === null) return true;

    let areKnown = true;
    for (const { constraint, wanted, needs } of requests) {
      ops[this.at++] = constraint;
      ops[this.at++] = wanted;
      ops[this.at++] = needs.length;
      for (const { name, amountMilli } of needs) {
        const kind = kinds.kindIfKnown(name);
        areKnown &&= kind !== undefined;
        ops[this.at++] = kind ?? 0;
        ops[this.at++] = kind === undefined ? NEVER : amountMilli;
      }
    }
    return areKnown;
  }

  /** Marks the demand that was last set for the client as a gang. */
  markGang(client: number): void {
    this.write(Op.MARK_GANG, client);
  }

  /** Sets the number of grants after which a cycle ends. 0 means no limit. */
  setMostGrants(grants: number): void {
    this.write(Op.SET_MOST_GRANTS, grants);
  }

  /** With more agents than this, cycles with a limit on grants use the permuted order; -1: never. */
  setMaxHashed(agents: number): void {
    this.write(Op.SET_MAX_HASHED, agents);
  }

  setFamilies(cpusKind: number, memKind: number, families: readonly TieredFamily[]): void {
    const operands = families.flatMap(({ tier, ratio }) => [tier, ratio]);
    this.write(Op.SET_FAMILIES, cpusKind, memKind, families.length, ...operands);
  }

  setAgentFamily(agent: number, family: number): void {
    this.write(Op.SET_AGENT_FAMILY, agent, family);
  }

  setDeclined(client: number, hasDeclined: boolean): void {
    this.write(Op.SET_DECLINED, client, Number(hasDeclined));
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
    for (let at = 0; at < agents.length; at++) this.setAgent(agents[at]!, ordinals[agents[at]!]!, offerable, bars);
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

  /** Defines a descriptor in the engine. REQUIRES: descriptors are defined in the order of their numbers. */
  defineDescriptor(number: number, { kind, flags, role, unit, key }: Omit<EngineDescriptor, 'identity'>): void {
    const ops = this.begin(8 + key.length);
    ops.set([Op.DEFINE_DESCRIPTOR, number, -1, kind, flags, role, unit, key.length], this.at);
    ops.set(key, this.at + 8);
    this.at += 8 + key.length;
  }

  /** Defines another descriptor of a known resource. */
  defineVariant(number: number, original: number): void {
    this.write(Op.DEFINE_DESCRIPTOR, number, original);
  }

  setAgentTotals(total: Packed, agents: readonly number[]): void {
    for (let start = 0; start < agents.length; start += AGENTS_AT_ONCE) {
      const count = Math.min(AGENTS_AT_ONCE, agents.length - start);
      const ops = this.beginWithValue(1, total, 0, 1 + count);
      ops[this.at] = Op.SET_AGENT_TOTALS;
      this.at += 2 + (total[0]! | 0);
      ops[this.at++] = count;
      for (let i = 0; i < count; i++) ops[this.at++] = agents[start + i]!;
    }
  }

  /** `source` is the immutable object that was packed. Consecutive holdings of one source share their value's lots. */
  addHolding(client: number, agent: number, grants: number, value: Packed, source: object): void {
    const ops = this.begin(5);
    if (source !== this.lastSource) {
      this.writeWithValue(value, Op.ADD_HOLDING, client, agent, grants);
      this.lastSource = source;
      return;
    }

    ops[this.at++] = Op.ADD_HOLDING;
    ops[this.at++] = client;
    ops[this.at++] = agent;
    ops[this.at++] = grants;
    ops[this.at++] = SAME_VALUE;
  }

  addUnclaimed(agent: number, value: Packed): void {
    this.writeWithValue(value, Op.ADD_UNCLAIMED, agent);
  }

  dropUnclaimed(agent: number): void {
    this.write(Op.DROP_UNCLAIMED, agent);
  }

  withhold(agent: number, value: Packed): void {
    this.writeWithValue(value, Op.WITHHOLD, agent);
  }

  /** Stages the packed value that begins at position `from`. */
  stageValue(numbers: Float64Array, from: number): void {
    const ops = this.beginWithValue(1, numbers, from);
    ops[this.at] = Op.STAGE_VALUE;
    this.at += 2 + (numbers[from]! | 0);
  }

  stageGranted(value: number): void {
    const ops = this.begin(2);
    ops[this.at++] = Op.STAGE_GRANTED;
    ops[this.at++] = value;
  }

  stageReturn(client: number, agent: number, value: number, isDeclined: boolean): void {
    const ops = this.begin(5);
    ops[this.at++] = Op.STAGE_RETURN;
    ops[this.at++] = client;
    ops[this.at++] = agent;
    ops[this.at++] = value;
    ops[this.at++] = isDeclined ? 1 : 0;
  }

  stageUse(stagedReturn: number, value: number): void {
    const ops = this.begin(3);
    ops[this.at++] = Op.STAGE_USE;
    ops[this.at++] = stagedReturn;
    ops[this.at++] = value;
  }

  /** Releases the staged returns, or only validates them if `isCheck` is set. Returns the engine's output. */
  release(isCheck: boolean): Float64Array {
    const ops = this.begin(2);
    ops[this.at++] = Op.RELEASE;
    ops[this.at++] = isCheck ? 1 : 0;
    return this.output();
  }

  /** Runs an operation with one or two operands, and returns the engine's output. */
  ask(code: Question, first: number, second?: number): Float64Array {
    const ops = this.begin(3);
    ops[this.at++] = code;
    ops[this.at++] = first;
    if (second !== undefined) ops[this.at++] = second;
    return this.output();
  }

  /** Adds a filter, and returns the engine's output, which starts with the number of the refusal. */
  addFilter(client: number, agent: number, value: Packed): Float64Array {
    this.writeWithValue(value, Op.ADD_FILTER, client, agent);
    return this.output();
  }

  /** Returns the numbers of the agent's refusals that contain the value. A negative number ends the list. */
  findRefusals(agent: number, value: Packed): Float64Array {
    this.writeWithValue(value, Op.FIND_REFUSALS, agent);
    return this.output();
  }

  endFilter(refusal: number, client: number): void {
    const ops = this.begin(3);
    ops[this.at++] = Op.END_FILTER;
    ops[this.at++] = refusal;
    ops[this.at++] = client;
  }

  /** Defines a minimum for offers: a list of alternatives, each of which is a list of (kind, amount) pairs. */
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
