/** After any change, both engines have the invariants of ledger.ts. A model computes them with `Resources`. */
import assert from 'node:assert/strict';
import fc from '../../property.js';
import { type EngineFactory, GRANT_STRIDE } from '../../../src/allocator/engine/engine.js';
import { UNCLAIMED } from '../../../src/allocator/engine/holdings.js';
import { NodeState, Op, ReleaseVerdict } from '../../../src/allocator/engine/opcodes.js';
import { Encoding } from '../../../src/allocator/program/encoding.js';
import { EngineProgram } from '../../../src/allocator/program/program.js';
import { valueEnd } from '../../../src/allocator/program/value-codec.js';
import { scalarLot } from '../../../src/resources/lot.js';
import { Resources } from '../../../src/resources/resources.js';
import { seedCount } from '../../seeds.js';
import { outputOf } from '../engine/play.js';
import { onEngines } from '../fixtures.js';
import { NAMES, resources, ROLE } from './resources.js';

const SORTERS = { randomRoles: false, randomFrameworks: false, hierarchicalRoles: false };
const AGENTS = [0, 1];
const CLIENTS = [0, 1, 2];
const ROLE_NODE = 1;
const FIRST_CLIENT_NODE = 3;

interface Holding {
  readonly client: number;
  value: Resources;
}

class ModelAgent {
  total = Resources.EMPTY;
  withheld = Resources.EMPTY;
  holdings: Holding[] = [];

  of(client: number): Resources {
    return this.holdings.find((holding) => holding.client === client)?.value ?? Resources.EMPTY;
  }

  set(client: number, value: Resources): void {
    const holding = client === UNCLAIMED ? undefined : this.holdings.find((one) => one.client === client);
    if (holding === undefined) this.holdings.push({ client, value });
    else holding.value = value;
    this.holdings = this.holdings.filter((one) => !one.value.isEmpty);
  }

  account(): { free: Resources; isOvercommitted: boolean } {
    let free = this.total;
    let isOvercommitted = false;
    for (const { value } of this.holdings) {
      isOvercommitted ||= !free.contains(value.nonShared());
      free = free.minus(value.nonShared());
    }
    return { free, isOvercommitted };
  }
}

/** A difference of two values is a part of the first; so most changes concern what is free or held. */
const change = fc.record({
  kind: fc.constantFrom(
    ...(['total', 'total', 'hold', 'hold', 'overbook', 'unclaimed', 'claim', 'withhold', 'cycle', 'cycle'] as const),
    ...(['return', 'return', 'launch', 'launch', 'misreturn', 'releaseClient', 'replaceAgent'] as const),
  ),
  agent: fc.constantFrom(...AGENTS),
  client: fc.constantFrom(...CLIENTS),
  a: resources,
  b: resources,
});

type Change = typeof change extends fc.Arbitrary<infer T> ? T : never;

function assertEqual(actual: Resources, expected: Resources, what: string): void {
  assert.ok(actual.equals(expected), `${what}: ${actual.toString()} is not ${expected.toString()}`);
}

/** An engine with one role whose clients take everything, beside the model. */
class Books {
  private readonly program: EngineProgram;
  private readonly encoding: Encoding;
  private readonly agents = AGENTS.map(() => new ModelAgent());
  private run = 0;

  constructor(factory: EngineFactory) {
    const program = new EngineProgram(factory({ kinds: NAMES.length, seed: 1, incremental: true, ...SORTERS }));
    this.program = program;
    this.encoding = new Encoding(program);
    for (const name of NAMES) this.encoding.kind(name);

    program.setMinimum(0, []);
    program.addNode(0, -1, 0, NodeState.INTERNAL, 1);
    program.addNode(ROLE_NODE, 0, 0, NodeState.ACTIVE, 1);
    program.addNode(2, -1, 0, NodeState.INTERNAL, 1);
    this.encoding.setRoleNodes(ROLE, ROLE_NODE, 2);
    for (const client of CLIENTS) {
      program.addNode(FIRST_CLIENT_NODE + client, 2, client, NodeState.ACTIVE, 1);
      program.setClient(client, FIRST_CLIENT_NODE + client, this.encoding.role(ROLE), 0, 0xff, 0, -1);
    }
    for (const agent of AGENTS) program.setAgent(agent, agent, true, 0);
  }

  apply({ kind, agent, client, a, b }: Change): void {
    const { program } = this;
    const model = this.agents[agent]!;
    const held = model.of(client);
    switch (kind) {
      case 'total':
        model.total = model.total.minus(b).plus(a);
        return program.setAgentTotals(this.pack(model.total), [agent]);
      case 'hold':
        return this.hold(client, agent, model.account().free.minus(a));
      case 'overbook':
        return this.hold(client, agent, a);
      case 'unclaimed':
        model.set(UNCLAIMED, a);
        return program.addUnclaimed(agent, this.pack(a));
      case 'claim':
        model.holdings = model.holdings.filter((holding) => holding.client !== UNCLAIMED);
        return program.dropUnclaimed(agent);
      case 'withhold':
        model.withheld = a;
        return program.withhold(agent, this.pack(a));
      case 'cycle':
        return this.cycle();
      case 'return':
        return this.release(client, agent, held.minus(a), Resources.EMPTY);
      case 'launch':
        return this.release(client, agent, held, held.minus(a));
      case 'misreturn':
        return this.release(client, agent, client === 0 ? a : held, b);
      case 'releaseClient':
        for (const each of this.agents) each.set(client, Resources.EMPTY);
        return void program.ask(Op.RELEASE_CLIENT, client);
      case 'replaceAgent':
        this.agents[agent] = new ModelAgent();
        program.removeAgent(agent);
        return program.setAgent(agent, agent, true, 0);
    }
  }

  check(): void {
    for (const agent of AGENTS) this.checkAgent(agent);
    for (const client of CLIENTS) {
      this.checkClient(client);
      this.checkNode(FIRST_CLIENT_NODE + client, [client]);
    }
    this.checkNode(ROLE_NODE, CLIENTS);
    this.checkQuota();
  }

  /** Without agents, the engine must have no values. */
  close(): void {
    const { program } = this;
    for (const agent of AGENTS) program.removeAgent(agent);
    program.flush();

    // An engine keeps the values of its grants until the next cycle.
    program.engine.cycle(0, true);
    assert.equal(outputOf(program.engine, [Op.READ_MEMORY])[0], 0);
    program.engine.close();
  }

  private pack(value: Resources): Float64Array {
    return this.encoding.codec.pack(value)!;
  }

  private hold(client: number, agent: number, value: Resources): void {
    const model = this.agents[agent]!;
    model.set(client, model.of(client).plus(value));
    this.program.addHolding(client, agent, 1, this.pack(value), value);
  }

  private release(client: number, agent: number, returned: Resources, used: Resources): void {
    const { program } = this;
    program.stageValue(this.pack(returned), 0);
    program.stageValue(this.pack(used), 0);
    program.stageReturn(client, agent, 0, false);
    program.stageUse(0, 1);
    const verdict = program.release(false)[0];

    const model = this.agents[agent]!;
    const held = model.of(client);
    if (held.isEmpty || !held.contains(returned)) return assert.equal(verdict, ReleaseVerdict.NOT_HELD);
    if (!returned.contains(used)) return assert.equal(verdict, ReleaseVerdict.MISFIT);

    assert.equal(verdict, ReleaseVerdict.VALID);
    model.set(client, held.minus(returned.minus(used)));
  }

  /** Invariant 2: a cycle grants all that is free and not withheld. */
  private cycle(): void {
    const { engine } = this.program;
    const offered = this.agents.map((model) => model.account().free.minus(model.withheld));
    const granted = AGENTS.map(() => Resources.EMPTY);
    this.program.flush();

    for (let at = 0, count = engine.cycle(++this.run, true); at < count; at++) {
      const [client, agent, , offset] = engine.grants.subarray(GRANT_STRIDE * at);
      const value = this.encoding.codec.unpack(engine.amounts, offset!);
      const model = this.agents[agent!]!;
      model.set(client!, model.of(client!).plus(value));
      granted[agent!] = granted[agent!]!.plus(value);
    }
    for (const agent of AGENTS) assertEqual(granted[agent]!, withOneCopy(offered[agent]!), 'granted');
  }

  /** Invariants 1 and 4, and the holdings. */
  private checkAgent(agent: number): void {
    const { codec } = this.encoding;
    const model = this.agents[agent]!;
    const { free, isOvercommitted } = model.account();
    const answer = this.program.ask(Op.READ_FREE, agent);
    assertEqual(codec.unpack(answer, 1), free, 'free');
    assert.equal(answer[0], Number(isOvercommitted), 'overcommitted');

    const output = this.program.ask(Op.READ_HOLDINGS, agent);
    assert.equal(output[0], model.holdings.length);
    let at = 1;
    for (const { client, value } of model.holdings) {
      assert.equal(output[at], client);
      assertEqual(codec.unpack(output, at + 1), value, 'held');
      at = valueEnd(output, at + 1);
    }
  }

  private checkClient(client: number): void {
    const agents = AGENTS.filter((agent) => !this.agents[agent]!.of(client).isEmpty);
    assert.equal(this.program.ask(Op.COUNT_HOLDINGS, client)[0], agents.length);

    const output = this.program.ask(Op.READ_CLIENT, client);
    assert.equal(output[0], agents.length);
    let at = 1;
    for (const agent of agents) {
      assert.equal(output[at], agent);
      assertEqual(this.encoding.codec.unpack(output, at + 1), this.agents[agent]!.of(client), 'held');
      at = valueEnd(output, at + 1);
    }
  }

  /** What these clients hold on each agent together. */
  private heldBy(clients: readonly number[]): Resources[] {
    return this.agents.map((model) => clients.reduce((sum, client) => sum.plus(model.of(client)), Resources.EMPTY));
  }

  /** Invariant 3 for sorters. A shared lot counts once on each agent. */
  private checkNode(node: number, clients: readonly number[]): void {
    const state = new Float64Array(2 + NAMES.length);
    this.program.engine.readNode(node, state);
    assert.deepEqual([...state.subarray(2)], scalarsOf(this.heldBy(clients).map(withOneCopy)), `node ${node}`);
  }

  /** Invariant 3 for quota. */
  private checkQuota(): void {
    const quota = new Float64Array(2 * NAMES.length);
    this.program.engine.readQuota!(this.encoding.role(ROLE), quota);
    const governed = this.heldBy(CLIENTS).map((held) => held.unreserved().nonRevocable().nonShared());
    assert.deepEqual([...quota.subarray(0, NAMES.length)], scalarsOf(governed), 'consumed');
  }
}

function withOneCopy(value: Resources): Resources {
  const shared = value.sharedOnly().lots.map((lot) => scalarLot(lot.descriptor, lot.amountMilli));
  return value.nonShared().plus(Resources.of(shared));
}

/** Thousandths by kind. */
function scalarsOf(values: readonly Resources[]): number[] {
  const lots = values.flatMap((value) => value.lots).filter((lot) => lot.descriptor.type === 'SCALAR');
  return NAMES.map((name) => {
    return lots.reduce((sum, lot) => sum + (lot.descriptor.name === name ? lot.amountMilli * lot.copies : 0), 0);
  });
}

onEngines('the ledger keeps its invariants, and leaks no value', async (factory) => {
  const playAll = (changes: Change[]): void => {
    const books = new Books(factory);
    for (const one of changes) {
      books.apply(one);
      books.check();
    }
    books.close();
  };
  await fc.assert(fc.property(fc.array(change, { maxLength: 60, size: 'max' }), playAll), { numRuns: seedCount(100) });
});
