/**
 * The pure TypeScript allocation engine: the twin of native/core, with the same results. It is chosen when the addon
 * cannot be loaded, and it is the reference that the addon is compared with.
 */
import { AgentTable } from './agent-table.js';
import { Cycle } from './cycle.js';
import { DemandTable } from './demand.js';
import { DescriptorTable } from './descriptors.js';
import {
  type AllocationEngine,
  checkOptions,
  type EngineCounters,
  type EngineOptions,
  OPS_CAPACITY,
} from './engine.js';
import { GrantList } from './grants.js';
import { HoldingTable } from './holdings.js';
import { Interpreter } from './interpreter.js';
import { KeyedForest } from './keyed-forest.js';
import { Ledger } from './ledger.js';
import { Output } from './output.js';
import { QuotaHeadroom } from './quota-headroom.js';
import { ReadyClients } from './ready-clients.js';
import { RefusalTable } from './refusals.js';
import { RoleTable } from './role-table.js';
import { SharedHolds } from './shared-holds.js';
import { Shuffles } from './shuffle.js';
import { SorterForest } from './sorter-forest.js';
import { ValueStore } from './values.js';
import type { EngineTables } from './tables.js';
import { Visit, type VisitMaker } from './visit.js';

export class TypeScriptEngine implements AllocationEngine {
  readonly name = 'typescript';
  readonly kinds: number;
  ops = new Float64Array(OPS_CAPACITY);
  private readonly tables: EngineTables;
  private readonly work: EngineCounters = { cycles: 0, visits: 0, clientChecks: 0, grants: 0, sorts: 0 };
  private readonly cycleOfTables: Cycle;
  private readonly interpreter: Interpreter;
  private readonly shuffles = new Shuffles();
  private readonly keyed: KeyedForest | null;
  private closed = false;

  constructor(options: EngineOptions, makeVisit: VisitMaker = (...parts) => new Visit(...parts)) {
    checkOptions(options);
    this.kinds = options.kinds;
    this.keyed = options.sortKeys === undefined ? null : new KeyedForest(options, options.sortKeys);
    const forest = this.keyed ?? new SorterForest(options.kinds, options.incremental, options.hierarchicalRoles);
    const roles = new RoleTable(options.kinds);
    const values = new ValueStore(new DescriptorTable());
    const agents = new AgentTable(options.kinds, values);
    const demands = new DemandTable(options.kinds);
    const output = new Output(values);
    const holdings = new HoldingTable(values);
    const holds = new SharedHolds(forest);

    // No spread here: V8 would give the tables of each engine their own hidden class, and compile the engine again.
    this.tables = {
      forest,
      roles,
      agents,
      values,
      holdings,
      holds,
      demands,
      ledger: new Ledger({ forest, roles, agents, values, holdings, holds }),
      ready: new ReadyClients(forest, roles, demands),
      refusals: new RefusalTable(values),
      headroom: new QuotaHeadroom(roles, agents),
      grants: new GrantList(values, output),
      output,
      excluded: [],
    };
    this.cycleOfTables = new Cycle(this.tables, options, this.work, makeVisit);
    this.interpreter = new Interpreter(this.tables, this.cycleOfTables, options.kinds);
  }

  get grants(): Int32Array {
    return this.tables.grants.records;
  }

  get amounts(): Float64Array {
    return this.tables.output.numbers;
  }

  private mustBeOpen(): void {
    if (this.closed) throw new TypeError('the engine is closed');
    if (this.keyed?.failure) throw this.keyed.failure;
  }

  enlarge(length: number): void {
    this.ops = new Float64Array(length);
  }

  apply(length: number): void {
    this.mustBeOpen();
    this.interpreter.apply(this.ops, length);
  }

  cycle(run: number, allAgents: boolean, length = 0): number {
    this.mustBeOpen();
    if (length !== 0) this.apply(length);
    if (!Number.isSafeInteger(run) || run < 0) throw new RangeError(`run ${run} is not a natural number`);
    this.interpreter.returns.keepAll();
    this.cycleOfTables.start(run, allAgents);
    return this.tables.grants.count;
  }

  private mustBeNode(node: number): void {
    this.mustBeOpen();
    const exists = Number.isInteger(node) && this.tables.forest.exists(node);
    if (!exists) throw new RangeError(`node ${node} does not exist`);
  }

  private mustFit(needed: number, length: number): void {
    if (needed > length) throw new RangeError(`there is room for ${length} numbers, not for ${needed}`);
  }

  sort(root: number, out: Int32Array): number {
    this.mustBeNode(root);
    const length = this.tables.forest.listLeaves(root, out, 0);
    this.mustFit(length, out.length);
    return length;
  }

  shuffle(root: number, salt: number, out: Int32Array): number {
    this.mustBeNode(root);
    if (salt >>> 0 !== salt) throw new RangeError(`salt ${salt} is not a 32-bit integer`);
    const shuffle = this.shuffles.start(this.tables.forest, root, salt);
    let length = 0;
    for (let node = shuffle.next(); node >= 0; node = shuffle.next()) out[length++] = node;
    this.mustFit(length, out.length);
    return length;
  }

  readNode(node: number, out: Float64Array): void {
    this.mustBeNode(node);
    this.mustFit(2 + this.kinds, out.length);
    const { forest } = this.tables;
    forest.checkSaturation();
    out[0] = forest.currentShare(node);
    out[1] = forest.grants[node]!;
    for (let k = 0; k < this.kinds; k++) out[2 + k] = forest.allocation[node * this.kinds + k]!;
  }

  readQuota(role: number, out: Float64Array): void {
    this.mustBeOpen();
    const { agents, roles } = this.tables;
    if (!Number.isInteger(role) || !roles.roleExists(role)) throw new RangeError(`role ${role} does not exist`);
    this.mustFit(2 * this.kinds, out.length);

    const top = roles.topRole[role]! * this.kinds;
    out.set(roles.consumed.subarray(top, top + this.kinds));
    out.set(agents.headroom, this.kinds);
  }

  counters(): EngineCounters {
    this.mustBeOpen();
    const { forest, ready } = this.tables;
    return { ...this.work, clientChecks: this.work.clientChecks + ready.checks, sorts: forest.sorts };
  }

  close(): void {
    this.closed = true;
  }
}
