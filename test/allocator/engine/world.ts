/**
 * A model of the engine's state: existing nodes, roles, clients, agents, descriptors and filters, so that random
 * operations are valid. It does not model allocation: it records its steps, and asks an engine that plays them.
 */
import { type EngineOptions, GRANT_STRIDE } from '../../../src/allocator/engine/engine.js';
import { LotFlag, NodeState, Op } from '../../../src/allocator/engine/opcodes.js';
import { TypeScriptEngine } from '../../../src/allocator/engine/typescript-engine.js';
import { definePlain, packed } from './packed.js';
import { outputOf, type Step } from './play.js';

/** Random numbers for choices; after the last one every choice is the first option. */
export class Choices {
  private at = 0;

  constructor(private readonly numbers: readonly number[]) {}

  get exhausted(): boolean {
    return this.at >= this.numbers.length;
  }

  /** A number in [0, count). */
  below(count: number): number {
    return (this.numbers[this.at++] ?? 0) % count;
  }

  chance(percent: number): boolean {
    return this.below(100) < percent;
  }

  one<T>(list: readonly T[]): T {
    return list[this.below(list.length)]!;
  }
}

export interface WorldNode {
  readonly id: number;
  readonly parent: WorldNode | null;
  state: number;
  children: number;
}

export interface WorldRole {
  readonly id: number;
  readonly parent: WorldRole | null;
  node: WorldNode | null;
  root: WorldNode;
}

export interface WorldClient {
  readonly id: number;
  readonly role: WorldRole;
  node: WorldNode | null;
}

interface WorldFilter {
  readonly refusal: number;
  readonly client: number;
  readonly agent: number;
}

/** A resource that is not plain. */
interface WorldResource {
  /** Its first descriptor, and the variants. */
  readonly descriptors: number[];
  readonly flags: number;
  readonly key: number;
}

/** The lowest unused number from 0 on. */
function freeId(used: ReadonlySet<number>): number {
  let id = 0;
  while (used.has(id)) id++;
  return id;
}

export class World {
  readonly kinds: number;
  readonly steps: Step[] = [];
  private readonly program: number[] = [];
  private readonly engine: TypeScriptEngine;
  /** In the order of their lots. */
  private readonly resources: WorldResource[] = [];
  private descriptors: number;
  private run = 0;
  readonly nodes = new Map<number, WorldNode>();
  readonly roles = new Map<number, WorldRole>();
  /** Numbers of roles are never reused. */
  private roleCount = 0;
  readonly clients = new Map<number, WorldClient>();
  readonly agents = new Set<number>();
  /** Those of the last cycle. */
  grants: { client: number; agent: number; value: number }[] = [];
  readonly filters: WorldFilter[] = [];
  readonly roleRoot: WorldNode;
  minimums = 0;
  constraints = 0;
  ordinals = 0;
  labels = 0;

  constructor(
    options: EngineOptions,
    readonly choices: Choices,
  ) {
    this.kinds = this.descriptors = options.kinds;
    this.engine = new TypeScriptEngine(options);
    this.write(Op.SET_TOTALS, ...this.amounts(50), ...definePlain(this.kinds));
    this.roleRoot = this.addNode(null, NodeState.INTERNAL);
    this.setMinimum();
  }

  write(...numbers: number[]): void {
    for (const number of numbers) this.program.push(number);
  }

  /** Makes a step of the written numbers, and returns its output. */
  flush(): number[] {
    const program = this.program.splice(0);
    if (program.length > 0) this.steps.push({ kind: 'apply', program });
    return outputOf(this.engine, program);
  }

  /** Ends the program with an operation, so that the step shows its output. */
  ask(...numbers: number[]): number[] {
    this.write(...numbers);
    return this.flush();
  }

  cycle(all: boolean): void {
    this.flush();
    this.steps.push({ kind: 'cycle', run: ++this.run, all });
    const count = this.engine.cycle(this.run, all);
    this.grants = Array.from({ length: count }, (_, at) => {
      const [client, agent, value] = this.engine.grants.subarray(at * GRANT_STRIDE);
      return { client, agent, value };
    });
  }

  /** Mostly small round numbers, so that ties and exact fits are frequent. */
  amount(high: number): number {
    const { choices } = this;
    if (choices.chance(20)) return 0;
    return choices.chance(80) ? choices.below(high + 1) * 1000 : choices.below(high * 1000 + 1);
  }

  amounts(high: number): number[] {
    return Array.from({ length: this.kinds }, () => this.amount(high));
  }

  limits(): number[] {
    return Array.from({ length: this.kinds }, () => (this.choices.chance(50) ? Infinity : this.amount(20)));
  }

  weight(): number {
    return this.choices.chance(60) ? 1 : this.choices.one([2, 0.5, 3.7, 1e-3, 1e6, 1 / 3]);
  }

  /** Past use of a node. */
  usage(): number {
    return this.choices.one([0, 0.1, 0.25, 1 / 3, 0.9, 1e-9]);
  }

  /** Labels are unique among siblings, as in the allocator. */
  label(): number {
    this.labels++;
    return this.choices.chance(50) ? this.labels : -this.labels / 8;
  }

  addNode(parent: WorldNode | null, state: number): WorldNode {
    const id = freeId(new Set(this.nodes.keys()));
    const node: WorldNode = { id, parent, state, children: 0 };
    this.nodes.set(id, node);
    if (parent !== null) parent.children++;
    this.write(Op.ADD_NODE, id, parent?.id ?? -1, this.label(), state, this.weight());
    return node;
  }

  removeNode(node: WorldNode): void {
    this.write(Op.REMOVE_NODE, node.id);
    this.nodes.delete(node.id);
    if (node.parent !== null) node.parent.children--;
    for (const role of this.roles.values()) if (role.node === node) role.node = null;
    for (const client of this.clients.values()) if (client.node === node) client.node = null;
  }

  setState(node: WorldNode, state: number): void {
    node.state = state;
    this.write(Op.SET_NODE_STATE, node.id, state);
  }

  leafState(): number {
    return this.choices.chance(80) ? NodeState.ACTIVE : NodeState.INACTIVE;
  }

  /** Internal nodes of the role tree. */
  rolesInner(): WorldNode[] {
    return [...this.nodes.values()].filter((node) => node.state === NodeState.INTERNAL && this.isInRoleTree(node));
  }

  private isInRoleTree(node: WorldNode): boolean {
    let top = node;
    while (top.parent !== null) top = top.parent;
    return top === this.roleRoot;
  }

  addRole(): void {
    const id = this.roleCount++;
    const parent = this.roles.size > 0 && this.choices.chance(40) ? this.choices.one([...this.roles.values()]) : null;
    const node = this.addNode(this.choices.one(this.rolesInner()), this.leafState());
    const root = this.addNode(null, NodeState.INTERNAL);
    const role: WorldRole = { id, parent, node, root };
    this.roles.set(id, role);
    this.writeRole(role);
  }

  writeRole(role: WorldRole): void {
    const salt = (role.id + 1) * 0x1234567;
    this.write(Op.SET_ROLE, role.id, role.node?.id ?? -1, role.root.id, role.parent?.id ?? -1, salt);
  }

  /** Turns a leaf into a parent; its role moves to a new leaf below it. */
  splitRole(role: WorldRole): void {
    const { node } = role;
    if (node === null) return;
    const { state } = node;
    this.setState(node, NodeState.INTERNAL);
    role.node = this.addNode(node, state);
    this.write(Op.COPY_NODE, node.id, role.node.id);
    this.writeRole(role);
  }

  /** Merges the only leaf below a node with it. */
  mergeRole(role: WorldRole): void {
    const leaf = role.node;
    const parent = leaf?.parent ?? null;
    if (leaf === null || parent === null || parent.parent === null || parent.children !== 1) return;
    this.removeNode(leaf);
    this.setState(parent, leaf.state);
    role.node = parent;
    this.writeRole(role);
  }

  addClient(): void {
    const role = this.choices.one([...this.roles.values()]);
    const id = freeId(new Set(this.clients.keys()));
    const client: WorldClient = { id, role, node: this.addNode(role.root, this.leafState()) };
    this.clients.set(id, client);
    this.writeClient(client);
  }

  writeClient(client: WorldClient): void {
    if (client.node === null) return;
    const { choices } = this;
    const lacks = choices.chance(70) ? 0 : choices.below(16);
    const can = choices.chance(40) ? 0xff : choices.below(64);
    const constraint = this.constraints > 0 && choices.chance(30) ? choices.below(this.constraints) : -1;
    const minimum = choices.chance(60) ? 0 : choices.below(this.minimums);
    this.write(Op.SET_CLIENT, client.id, client.node.id, client.role.id, lacks, can, minimum, constraint);
  }

  addAgent(): void {
    const id = freeId(this.agents);
    this.agents.add(id);
    this.writeAgent(id, ++this.ordinals);
    this.setTotals([id]);
  }

  writeAgent(id: number, ordinal: number): void {
    const { choices } = this;
    this.write(Op.SET_AGENT, id, ordinal, choices.chance(90) ? 1 : 0, choices.chance(70) ? 0 : choices.below(16));
  }

  /** The new total may be less than what is held. */
  setTotals(agents: readonly number[]): void {
    this.write(Op.SET_AGENT_TOTALS, ...this.value(8), agents.length, ...agents);
  }

  /** A packed value. It may define descriptors, so its operation must not have been begun. */
  value(high: number): number[] {
    const { choices, resources } = this;
    if (choices.chance(50)) return packed(this.amounts(high));
    if (choices.chance(100 / (1 + resources.length))) this.addResource();

    const chosen = new Set(Array.from({ length: 1 + choices.below(3) }, () => choices.one(resources)));
    const lots = resources.filter((resource) => chosen.has(resource)).flatMap((resource) => this.lot(resource));
    return packed(this.amounts(high), ...lots);
  }

  addResource(): void {
    const { choices, resources } = this;
    const { INDIVISIBLE, NON_SCALAR, RESERVED, SHARED, SPECIAL } = LotFlag;
    const usual = [SPECIAL, NON_SCALAR, NON_SCALAR, INDIVISIBLE, INDIVISIBLE | SHARED];
    const role = choices.chance(30) ? choices.below(this.roles.size + 1) - 1 : -1;
    const flags = (choices.chance(60) ? choices.one(usual) : 1 + choices.below(127)) | (role >= 0 ? RESERVED : 0);
    const unit = (flags & (INDIVISIBLE | SHARED)) === 0 ? 1 : this.amount(4) || 1000;

    // The numbers of the descriptors order resources with equal keys.
    const key = this.kinds + choices.below(4);
    this.write(Op.DEFINE_DESCRIPTOR, this.descriptors, -1, choices.below(this.kinds), flags, role, unit, 1, key);
    resources.push({ descriptors: [this.descriptors++], flags, key });
    resources.sort((a, b) => a.key - b.key);
  }

  addVariant(): void {
    if (this.resources.length === 0) return;

    const { descriptors } = this.choices.one(this.resources);
    this.write(Op.DEFINE_DESCRIPTOR, this.descriptors, this.choices.one(descriptors));
    descriptors.push(this.descriptors++);
  }

  private lot({ descriptors, flags }: WorldResource): number[] {
    const { choices } = this;
    const descriptor = choices.one(descriptors);
    if ((flags & LotFlag.NON_SCALAR) !== 0) return [descriptor, ...this.ranges()];
    if ((flags & (LotFlag.INDIVISIBLE | LotFlag.SHARED)) !== 0) return [descriptor, choices.one([1, 1, 2, 3])];
    return [descriptor, this.amount(6) || 1000];
  }

  private ranges(): number[] {
    const { choices } = this;
    const ranges: number[] = [];
    let at = choices.below(3) + (choices.chance(90) ? 0 : Number.MAX_SAFE_INTEGER - 19);
    for (let pair = choices.below(3); pair >= 0; pair--) {
      const end = at + choices.below(4);
      ranges.push(at, end);
      at = end + 2 + choices.below(3);
    }
    return [-ranges.length, ...ranges];
  }

  setMinimum(): void {
    const { choices } = this;
    const minimum = choices.below(this.minimums + 1);
    if (minimum === this.minimums) this.minimums++;
    const alternatives = choices.below(3);
    this.write(Op.SET_MINIMUM, minimum, alternatives);
    for (let a = 0; a < alternatives; a++) {
      const entries = choices.below(3);
      this.write(entries);
      for (let e = 0; e < entries; e++) this.write(choices.below(this.kinds), this.amount(4));
    }
  }
}
