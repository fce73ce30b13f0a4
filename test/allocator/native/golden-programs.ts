/**
 * Engine programs with their results as text, which the C++ tests replay without Node. A line is a comment (#), a step,
 * or an output line of the step (=); test/allocator/engine/play.ts defines steps and output. Scenarios have handwritten
 * results; those of random programs are only recorded.
 */
import assert from 'node:assert/strict';
import type { EngineOptions } from '../../../src/allocator/engine/engine.js';
import { LotFlag, NodeState, Op, ReleaseVerdict } from '../../../src/allocator/engine/opcodes.js';
import { TypeScriptEngine } from '../../../src/allocator/engine/typescript-engine.js';
import { defineDescriptor, definePlain, giveBack, packed, setTotal } from '../engine/packed.js';
import { outputOf, play, type Step } from '../engine/play.js';
import { numbersOf, stepsOf } from '../engine/programs.js';

export const PROGRAM_FOLDER = 'native/test/data';

const DRF: EngineOptions = {
  kinds: 2,
  seed: 1,
  randomRoles: false,
  randomFrameworks: false,
  hierarchicalRoles: false,
  incremental: true,
};

/** A step as a line. */
function wordsOf(step: Step): (string | number)[] {
  switch (step.kind) {
    case 'apply':
      return ['apply', ...step.program];
    case 'cycle':
      return ['cycle', step.run, Number(step.all)];
    case 'sort':
      return ['sort', step.root];
    case 'shuffle':
      return ['shuffle', step.root, step.salt];
    case 'quota':
      return ['quota', step.role];
    case 'read':
      return ['read', step.node];
  }
}

/** Executes steps on the TypeScript engine and records them with their output. */
class Script {
  private readonly lines: string[];
  private readonly engine: TypeScriptEngine;
  /** The totals that `supply` has set, by agent. */
  private readonly totals = new Map<number, number[]>();

  constructor(about: string, options: EngineOptions) {
    const { kinds, seed, randomRoles, randomFrameworks, hierarchicalRoles, incremental } = options;
    const flags = [randomRoles, randomFrameworks, hierarchicalRoles, incremental].map(Number);
    this.engine = new TypeScriptEngine(options);
    this.lines = [`# ${about}`, ['engine', kinds, seed, ...flags].join(' ')];
  }

  step(step: Step): string {
    const shown = play(this.engine, step);
    this.lines.push(wordsOf(step).join(' '), ...shown.split('\n').map((line) => `= ${line}`));
    return shown;
  }

  apply(...program: number[]): void {
    assert.equal(this.step({ kind: 'apply', program }), 'ok');
  }

  answers(output: readonly number[], ...program: number[]): void {
    assert.equal(this.step({ kind: 'apply', program }), `ok ${output.join(' ')}`);
  }

  /** Changes the total of an agent with plain resources only, so that these amounts are free. */
  supply(agent: number, ...amounts: number[]): void {
    const total = amounts.map((amount, kind) => amount + (this.totals.get(agent)?.[kind] ?? 0));
    const [, , ...free] = outputOf(this.engine, [Op.READ_FREE, agent]);
    for (let lot = 0; lot < free.length; lot += 2) total[free[lot]!]! -= free[lot + 1]!;

    this.totals.set(agent, total);
    this.apply(...setTotal(agent, packed(total)));
  }

  /** As `supply`, for an agent that may be new. */
  agent(agent: number, ...amounts: number[]): void {
    this.apply(Op.SET_AGENT, agent, agent + 1, 1, 0);
    this.supply(agent, ...amounts);
  }

  refuses(message: string, ...program: number[]): void {
    assert.equal(this.step({ kind: 'apply', program }), `RangeError: ${message}`);
  }

  order(root: number, ...leaves: number[]): void {
    assert.equal(this.step({ kind: 'sort', root }), `sorted ${leaves.join(' ')}`);
  }

  /** Grants as client, agent, packed value, tasks. */
  grants(run: number, ...grants: number[][]): void {
    const expected = [`grants ${grants.length}`, ...grants.map((grant) => grant.join(' '))];
    assert.equal(this.step({ kind: 'cycle', run, all: true }), expected.join('\n'));
  }

  /** The complete text, with the counters at the end. */
  text(): string {
    const { cycles, visits, clientChecks, grants, sorts } = this.engine.counters();
    const counted = [cycles, visits, clientChecks, grants, sorts].join(' ');
    return `${this.lines.join('\n')}\ncounters\n= ${counted}\n`;
  }
}

const { ACTIVE, INACTIVE, INTERNAL } = NodeState;

/** The worked example of dominant resource fairness: 9 cpus and 18 GB, tasks of (1, 4) and of (3, 1). */
function dominantShares(): string {
  const script = new Script('Order: share, then grants, then label; weights, deactivation, new totals, past use.', DRF);
  script.apply(Op.SET_TOTALS, 9000, 18000, Op.ADD_NODE, 0, -1, 0, INTERNAL, 1);
  script.apply(Op.ADD_NODE, 1, 0, 1, ACTIVE, 1, Op.ADD_NODE, 2, 0, 2, ACTIVE, 1);
  const tasks = { 1: [1000, 4000], 2: [3000, 1000] } as const;
  const turns = [1, 2, 1, 2, 1] as const;
  for (const client of turns) {
    const [first] = /^sorted (\d)/.exec(script.step({ kind: 'sort', root: 0 }))!.slice(1);
    assert.equal(first, String(client));
    script.apply(Op.ALLOCATE, client, 1, ...tasks[client]);
  }
  for (const node of [0, 1, 2]) script.step({ kind: 'read', node });
  script.order(0, 2, 1);
  script.apply(Op.SET_NODE_WEIGHT, 1, 2);
  script.order(0, 1, 2);
  script.apply(Op.SET_NODE_STATE, 1, INACTIVE);
  script.order(0, 2);
  script.apply(Op.SET_NODE_STATE, 1, ACTIVE, Op.SET_NODE_WEIGHT, 1, 1, Op.SET_TOTALS, 18000, 18000);
  script.order(0, 2, 1);
  script.apply(Op.SET_UNFAIR_KINDS, 0, 1);
  script.order(0, 1, 2);
  script.apply(Op.SET_NODE_USAGE, 1, 0.5);
  script.order(0, 2, 1);
  script.step({ kind: 'read', node: 1 });
  script.refuses('operation 32 at 0 has a bad usage -1', Op.SET_NODE_USAGE, 1, -1);
  return script.text();
}

/** A role that is client and parent has its own leaf below its node. */
function hierarchy(): string {
  const script = new Script('Siblings compete among themselves; a leaf becomes a parent and back.', DRF);
  script.apply(Op.SET_TOTALS, 100, 100, Op.ADD_NODE, 0, -1, 0, INTERNAL, 1);
  script.apply(Op.ADD_NODE, 1, 0, 1, ACTIVE, 1, Op.ADD_NODE, 2, 0, 2, ACTIVE, 1, Op.ALLOCATE, 1, 2, 50, 0);
  script.order(0, 2, 1);
  script.apply(Op.SET_NODE_STATE, 1, INTERNAL, Op.ADD_NODE, 3, 1, 1, ACTIVE, 1, Op.COPY_NODE, 1, 3);
  script.apply(Op.ADD_NODE, 4, 1, 2, ACTIVE, 1, Op.ADD_NODE, 5, 1, 3, ACTIVE, 2);
  script.order(0, 2, 4, 5, 3);
  script.apply(Op.ALLOCATE, 4, 1, 20, 0, Op.ALLOCATE, 5, 1, 30, 0, Op.ALLOCATE, 2, 1, 99, 0);
  script.order(0, 2, 5, 4, 3);
  script.apply(Op.SET_NODE_WEIGHT, 1, 1.5);
  script.order(0, 5, 4, 3, 2);
  script.refuses('operation 4 at 0 removes a node that has children', Op.REMOVE_NODE, 1);
  script.refuses('operation 5 at 0 makes a leaf of a parent', Op.SET_NODE_STATE, 1, ACTIVE);
  script.apply(Op.REMOVE_NODE, 4, Op.REMOVE_NODE, 5, Op.REMOVE_NODE, 3, Op.SET_NODE_STATE, 1, ACTIVE);
  script.order(0, 1, 2);
  script.apply(Op.SET_NODE_LABEL, 1, 9, Op.SET_NODE_LABEL, 2, 9, Op.SET_TOTALS, 0, 0, Op.ADJUST_NODE, 1, -4, 0, 0);
  script.order(0, 1, 2);
  for (const salt of [0, 1, 2, 3]) script.step({ kind: 'shuffle', root: 0, salt });
  return script.text();
}

/** Two roles with one client each, without agents; minimum set 0 requires 100 of the first kind. */
const TWO_ROLES = [
  ...definePlain(2),
  ...[Op.SET_TOTALS, 10000, 10000, Op.SET_MINIMUM, 0, 1, 1, 0, 100, Op.SET_MINIMUM, 1, 0],
  ...[Op.ADD_NODE, 0, -1, 0, INTERNAL, 1, Op.ADD_NODE, 1, 0, 1, ACTIVE, 1, Op.ADD_NODE, 2, 0, 2, ACTIVE, 1],
  ...[Op.ADD_NODE, 3, -1, 0, INTERNAL, 1, Op.ADD_NODE, 4, 3, 1, ACTIVE, 1],
  ...[Op.ADD_NODE, 5, -1, 0, INTERNAL, 1, Op.ADD_NODE, 6, 5, 1, ACTIVE, 1],
  ...[Op.SET_ROLE, 0, 1, 3, -1, 11, Op.SET_ROLE, 1, 2, 5, -1, 12],
  ...[Op.SET_CLIENT, 0, 4, 0, 0, 0, 0, -1, Op.SET_CLIENT, 1, 6, 1, 0, 0, 0, -1],
];

function wholeGrants(): string {
  const script = new Script('Whole agents: the client with the least share that may and wants takes all.', DRF);
  script.apply(...TWO_ROLES);
  script.agent(0, 4000, 4000);
  script.grants(1, [0, 0, ...packed([4000, 4000])]);
  script.grants(2);
  script.agent(1, 3000, 3000);
  script.grants(3, [1, 1, ...packed([3000, 3000])]);
  script.supply(0, 1000, 1000);
  script.answers([0], Op.ADD_FILTER, 1, 0, ...packed([2000, 1000]));
  script.grants(4, [0, 0, ...packed([1000, 1000])]);
  script.supply(0, 1000, 1000);
  script.apply(Op.SET_AGENT, 0, 1, 1, 2, Op.SET_CLIENT, 0, 4, 0, 2, 0, 0, -1);
  script.grants(5);
  script.apply(Op.END_FILTER, 0, 1);
  script.grants(6, [1, 0, ...packed([1000, 1000])]);
  script.supply(0, 99, 5000);
  script.grants(7);
  script.apply(Op.SET_CLIENT, 1, 6, 1, 0, 0, 1, 0, Op.SET_EXCLUDED, 0, 0, 1);
  script.grants(8);
  script.apply(Op.SET_EXCLUDED, 0, 0, 0);
  script.grants(9, [1, 0, ...packed([99, 5000])]);
  return script.text();
}

const { VALID, NOT_HELD, MISFIT } = ReleaseVerdict;

function recoveredGrants(): string {
  const script = new Script('A client returns all that it was granted, and declines it.', DRF);
  const whole = packed([4000, 300], 2, 700);
  script.apply(...TWO_ROLES, ...defineDescriptor(2, 1, LotFlag.SPECIAL), Op.SET_AGENT, 0, 1, 1, 0);
  script.apply(...setTotal(0, whole));
  script.grants(1, [0, 0, ...whole]);
  assert.equal(script.step({ kind: 'read', node: 4 }), 'state 0.4 1 4000 1000');
  script.answers([VALID, 1, 0], ...giveBack(0, 0, whole, true));
  assert.equal(script.step({ kind: 'read', node: 4 }), 'state 0 1 0 0');
  script.grants(2, [1, 0, ...whole]);
  script.answers([VALID, 1, -1], ...giveBack(1, 0, whole));
  script.answers([NOT_HELD, 0], ...giveBack(1, 0, whole));
  assert.equal(script.step({ kind: 'read', node: 2 }), 'state 0 1 0 0');
  script.grants(3, [1, 0, ...whole]);
  script.answers([VALID, 1, 0], ...setTotal(0, packed([1000])), ...giveBack(1, 0, whole, true));
  script.grants(4);
  script.answers([0, ...whole], Op.READ_REFUSAL, 0);
  script.answers([0, -1], Op.FIND_REFUSALS, 0, ...packed([4000]));
  script.answers([-1], Op.FIND_REFUSALS, 0, ...packed([4001]));
  script.answers([1], Op.REFUSES_FREE, 1, 0);
  script.answers([0], ...setTotal(0, packed([4001])), Op.REFUSES_FREE, 1, 0);
  script.refuses('operation 54 at 0 names an unknown refusal', Op.END_FILTER, 7, 1);
  script.refuses('operation 54 at 3 names an unknown filter', Op.END_FILTER, 0, 1, Op.END_FILTER, 0, 1);
  return script.text();
}

function ledger(): string {
  const script = new Script('The ledger: tasks with ports; withheld and unclaimed resources; a shrinking agent.', DRF);
  const withPorts = (cpus: number, ...ranges: number[]): number[] => packed([cpus], 2, -ranges.length, ...ranges);
  const whole = withPorts(4000, 1, 9);
  const task = withPorts(1000, 5, 5);
  script.apply(...TWO_ROLES, ...defineDescriptor(2, 1, LotFlag.NON_SCALAR), Op.SET_AGENT, 0, 1, 1, 0);
  script.apply(...setTotal(0, whole));
  script.grants(1, [0, 0, ...whole]);

  const launch = [Op.STAGE_VALUE, ...whole, Op.STAGE_VALUE, ...task, Op.STAGE_RETURN, 0, 0, 0, 0, Op.STAGE_USE, 0, 1];
  script.answers([MISFIT, 1], ...launch, Op.STAGE_USE, 0, 1, Op.RELEASE, 0);
  script.answers([VALID, 1], ...launch, Op.RELEASE, 1);
  script.answers([VALID, 1, -1], ...launch, Op.RELEASE, 0);
  script.answers(task, Op.READ_HOLDING, 0, 0);
  script.answers([1, 0, ...task], Op.READ_CLIENT, 0);
  script.refuses('operation 15 at 0 removes a client that holds resources', Op.REMOVE_CLIENT, 0);

  script.apply(Op.WITHHOLD, 0, ...packed([500]), Op.ADD_UNCLAIMED, 0, ...withPorts(1000, 1, 4));
  script.grants(2, [1, 0, ...withPorts(1500, 6, 9)]);
  script.answers([0, ...packed([500])], Op.READ_FREE, 0);
  script.answers([3, 0, ...task, -1, ...withPorts(1000, 1, 4), 1, ...withPorts(1500, 6, 9)], Op.READ_HOLDINGS, 0);

  script.answers([1, ...packed([])], Op.DROP_UNCLAIMED, 0, ...setTotal(0, withPorts(2000, 5, 6)), Op.READ_FREE, 0);
  script.answers([1, 0], Op.RELEASE_CLIENT, 1);
  script.answers([0, ...withPorts(1000, 6, 6)], Op.READ_FREE, 0);
  script.answers([0], Op.REMOVE_AGENT, 0, Op.COUNT_HOLDINGS, 0);

  // A staged value of a grant outlives its agent and its cycle, but not the release.
  script.apply(Op.SET_AGENT, 0, 2, 1, 0, ...setTotal(0, whole));
  assert.match(script.step({ kind: 'cycle', run: 3, all: true }), /^grants 1\n/);
  script.apply(Op.STAGE_GRANTED, 0, Op.REMOVE_AGENT, 0);
  script.grants(4);
  assert.match(script.step({ kind: 'apply', program: [Op.READ_MEMORY] }), /^ok 1 /);
  assert.match(script.step({ kind: 'apply', program: [Op.RELEASE, 0, Op.READ_MEMORY] }), /^ok 0 /);
  return script.text();
}

function grantLimits(): string {
  const script = new Script('Limits of grants: a client without any is skipped, and agents stay open.', DRF);
  script.apply(...TWO_ROLES, Op.SET_ROOM, 0, 1, Op.SET_ROOM, 1, 0);
  for (const agent of [0, 1, 2]) script.agent(agent, 1000, 1000);
  assert.match(script.step({ kind: 'cycle', run: 1, all: true }), /^grants 1\n0 /);
  script.grants(2);
  script.apply(Op.SET_ROOM, 1, -1);
  assert.match(script.step({ kind: 'cycle', run: 3, all: true }), /^grants 2\n1 .*\n1 /);
  script.refuses('operation 30 at 0 names an unknown client', Op.SET_ROOM, 7, 1);
  return script.text();
}

function quota(): string {
  const script = new Script('Quota: guarantees first, limits cut, headroom holds back and lets go.', DRF);
  script.apply(...TWO_ROLES);
  script.agent(0, 4000, 4000);
  script.apply(Op.SET_QUOTA, 1, 3000, 0, 3000, Infinity, Op.SET_QUOTA, 0, 0, 0, 2500, Infinity);
  script.grants(1, [1, 0, ...packed([3000, 4000])], [0, 0, ...packed([1000])]);
  script.answers([1, 0], Op.RELEASE_CLIENT, 0, Op.RELEASE_CLIENT, 1);
  script.apply(Op.SET_NODE_STATE, 6, INACTIVE);
  script.grants(2, [0, 0, ...packed([1000, 4000])]);
  script.grants(3);
  script.apply(Op.SET_QUOTA, 1, 0, 0, Infinity, Infinity);
  script.grants(4, [0, 0, ...packed([1500])]);
  script.grants(5);
  script.apply(Op.CONSUME, 0, -1000, 0);
  script.grants(6, [0, 0, ...packed([1000])]);
  return script.text();
}

function lots(): string {
  const script = new Script('Lots: reserved, ranges, indivisible, shared; capabilities; refusals of lots.', DRF);
  const { NON_SCALAR, RESERVED, REVOCABLE, SHARED, INDIVISIBLE } = LotFlag;
  script.apply(...TWO_ROLES, Op.SET_AGENT, 0, 1, 1, 0);
  script.apply(...defineDescriptor(2, 0, RESERVED, 1), ...defineDescriptor(3, 1, NON_SCALAR));
  script.apply(...defineDescriptor(4, 0, REVOCABLE), ...defineDescriptor(5, 1, INDIVISIBLE, -1, 800));
  script.apply(...defineDescriptor(6, 1, SHARED, -1, 50));

  const first = [2, 700, 3, -2, 31000, 31009];
  script.apply(...setTotal(0, packed([], ...first)));
  script.grants(1, [1, 0, ...packed([], ...first)]);

  const second = [4, 300, 5, 1];
  script.apply(...setTotal(0, packed([500], ...first, ...second)), Op.SET_QUOTA, 0, 0, 0, Infinity, 500);
  script.grants(2, [0, 0, ...packed([500])]);
  script.grants(3);
  script.apply(Op.SET_CLIENT, 1, 6, 1, 0, REVOCABLE | SHARED, 0, -1);
  script.grants(4, [1, 0, ...packed([], ...second)]);

  script.apply(...setTotal(0, packed([700], ...first, ...second, 6, 1)));
  script.grants(5, [0, 0, ...packed([200])]);
  script.apply(Op.SET_CLIENT, 1, 6, 1, 0, SHARED, 1, -1);
  script.grants(6, [1, 0, ...packed([], 6, 1)]);
  script.grants(7, [1, 0, ...packed([], 6, 1)]);
  script.step({ kind: 'read', node: 6 });
  script.answers([VALID, 1, -1], ...giveBack(1, 0, packed([], 6, 2)));
  script.step({ kind: 'read', node: 2 });

  script.apply(...setTotal(0, packed([800], 2, 700, 3, -2, 31000, 31019, ...second)));
  for (const client of [0, 1]) script.answers([0], Op.ADD_FILTER, client, 0, ...packed([100], 3, -2, 31000, 31100));
  script.grants(8);
  script.refuses('operation 17 at 0 removes an agent that has refusals', Op.REMOVE_AGENT, 0);
  return script.text();
}

function demand(): string {
  const script = new Script('Demand: the tasks that fit, of each request; reserved lots first.', DRF);
  script.apply(...TWO_ROLES);
  script.agent(0, 4000, 4000);
  script.apply(Op.SET_DEMAND, 0, 1, -1, 3, 2, 0, 1500, 1, 100, Op.SET_DEMAND, 1, 0);
  script.grants(1, [0, 0, ...packed([3000, 200]), 2]);
  script.grants(2);
  script.apply(Op.SET_DEMAND, 1, 2, -1, 1, 1, 0, 2000, -1, 2, 1, 1, 300);
  script.grants(3, [1, 0, ...packed([0, 600]), 0, 2]);
  script.apply(...defineDescriptor(2, 0, LotFlag.RESERVED, 0), ...setTotal(0, packed([4000, 1300], 2, 700)));
  script.grants(4, [0, 0, ...packed([800, 100], 2, 700), 1]);
  script.refuses('operation 33 at 0 has a bad amount 0', Op.SET_DEMAND, 0, 1, -1, 1, 1, 0, 0);
  return script.text();
}

function competingDemand(): string {
  const script = new Script('Competing demand: an agent is divided task by task, unless that changes no share.', DRF);
  const want = (client: number, tasks: number, cpus: number, mem: number): void => {
    script.apply(Op.SET_DEMAND, client, 1, -1, tasks, 2, 0, cpus, 1, mem);
  };
  script.apply(...TWO_ROLES, Op.SET_TOTALS, 9000, 18000);
  script.agent(0, 9000, 18000);
  want(0, 100, 1000, 4000);
  want(1, 100, 3000, 1000);
  script.grants(1, [0, 0, ...packed([3000, 12000]), 3], [1, 0, ...packed([6000, 2000]), 2]);

  script.supply(0, 9000, 18000);
  script.apply(Op.MARK_GANG, 0);
  script.grants(2, [0, 0, ...packed([4000, 16000]), 4], [1, 0, ...packed([3000, 1000]), 1]);

  // Equal tasks that all fit, that exceed the cluster, and that exceed what a guarantee leaves.
  for (const [at, tasks] of [20, 100, 100].entries()) {
    for (let agent = 0; agent < 9; agent++) script.agent(agent, 9000, 18000);
    if (at === 2) script.apply(Op.SET_QUOTA, 1, 90000, 0, Infinity, Infinity);
    want(0, tasks, 1000, 100);
    want(1, tasks, 1000, 100);
    script.step({ kind: 'cycle', run: 3 + at, all: true });
  }

  // A backlog of unequal tasks, which leave gaps.
  script.apply(Op.SET_QUOTA, 1, 0, 0, Infinity, Infinity);
  for (let agent = 0; agent < 9; agent++) script.supply(agent, 31000, 18000);
  want(0, 500, 2000, 100);
  want(1, 500, 3000, 200);
  script.step({ kind: 'cycle', run: 6, all: true });
  return script.text();
}

/** A random program, recorded step by step. */
function randomWorld(seed: number, options: EngineOptions): string {
  const script = new Script('A random world.', options);
  for (const step of stepsOf(options, numbersOf(seed, 1200))) script.step(step);
  return script.text();
}

/** Hundreds of siblings with unequal shares: long orders and many candidates. */
function manySiblings(): string {
  const script = new Script('Hundreds of clients and agents.', { ...DRF, seed: -77 });
  const numbers = numbersOf(5, 4000);
  let at = 0;
  const below = (count: number): number => numbers[at++]! % count;
  script.apply(...TWO_ROLES, Op.SET_MINIMUM, 0, 0);
  for (let client = 2; client < 302; client++) {
    const node = client + 10;
    script.apply(Op.ADD_NODE, node, 3, below(1e6), ACTIVE, 1 + below(3), Op.SET_CLIENT, client, node, 0, 0, 0, 0, -1);
    if (below(4) > 0) script.apply(Op.ADJUST_NODE, node, below(3), below(3000), below(3000));
  }
  script.step({ kind: 'sort', root: 3 });
  for (let run = 1; run <= 3; run++) {
    for (let agent = 0; agent < 150; agent++) script.agent(agent, below(900), below(900));
    script.step({ kind: 'cycle', run, all: true });
    for (let i = 0; i < 12; i++) script.apply(Op.ADJUST_NODE, 12 + below(300), below(2), -below(800), below(800));
    script.step({ kind: 'sort', root: 3 });
  }
  return script.text();
}

/** The files by name. */
export function programFiles(): Map<string, string> {
  const files = new Map([
    ['dominant-shares', dominantShares()],
    ['hierarchy', hierarchy()],
    ['whole-grants', wholeGrants()],
    ['recovered-grants', recoveredGrants()],
    ['ledger', ledger()],
    ['grant-limits', grantLimits()],
    ['quota', quota()],
    ['lots', lots()],
    ['demand', demand()],
    ['competing-demand', competingDemand()],
    ['many-siblings', manySiblings()],
  ]);
  for (let seed = 1; seed <= 8; seed++) {
    const random = {
      randomRoles: seed % 2 === 0 && seed <= 6,
      randomFrameworks: seed % 3 === 0,
      hierarchicalRoles: seed > 6,
      incremental: seed !== 5 && seed !== 8,
    };
    files.set(`random-${seed}`, randomWorld(seed, { kinds: 1 + (seed % 4), seed: seed * 1000003, ...random }));
  }
  return new Map([...files].map(([name, text]) => [`${name}.program`, text]));
}
