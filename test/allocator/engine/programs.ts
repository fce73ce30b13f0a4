/** Random programs for engines: valid ones based on a model of the state, corrupted ones, and random numbers. */
import fc from '../../property.js';
import { mix32 } from '../../../src/base/mix32.js';
import type { EngineOptions } from '../../../src/allocator/engine/engine.js';
import { LotFlag, NodeState, Op } from '../../../src/allocator/engine/opcodes.js';
import { refill } from './ledger-operations.js';
import { writeOperation } from './operations.js';
import { defineDescriptor, definePlain, packed, setTotal } from './packed.js';
import type { Step } from './play.js';
import { Choices, World } from './world.js';

/** Random numbers for choices. */
export function numbers(maxLength: number): fc.Arbitrary<number[]> {
  return fc.array(fc.nat({ max: 0xffffffff }), { minLength: 20, maxLength, size: 'max' });
}

/** Random numbers by seed. */
export function numbersOf(seed: number, length: number): number[] {
  return Array.from({ length }, (_, i) => mix32(mix32(seed) ^ mix32(i + 1)));
}

export function options(incremental: fc.Arbitrary<boolean>): fc.Arbitrary<EngineOptions> {
  return fc.record({
    kinds: fc.integer({ min: 1, max: 4 }),
    seed: fc.integer({ min: -0x80000000, max: 0x7fffffff }),
    randomRoles: fc.boolean(),
    randomFrameworks: fc.boolean(),
    hierarchicalRoles: fc.boolean(),
    incremental,
  });
}

/** Random valid steps; at the end the ledger and every node are read. */
export function stepsOf(engineOptions: EngineOptions, decisions: readonly number[]): Step[] {
  const choices = new Choices(decisions);
  const world = new World(engineOptions, choices);
  const { steps } = world;
  for (let i = choices.below(3); i >= 0; i--) {
    world.addRole();
    world.addClient();
    world.addAgent();
  }
  while (!choices.exhausted) {
    const calm = choices.chance(60);
    for (let i = choices.below(6); i >= 0; i--) writeOperation(world, calm);
    world.flush();
    if (choices.chance(70)) world.cycle(choices.chance(70));
    if (world.roles.size > 0 && choices.chance(20)) {
      steps.push({ kind: 'quota', role: choices.one([...world.roles.keys()]) });
    }
    if (choices.chance(10)) steps.push({ kind: 'sort', root: 0 });
    if (choices.chance(10)) steps.push({ kind: 'shuffle', root: 0, salt: choices.below(1 << 30) });
  }
  world.cycle(true);
  for (const agent of world.agents) {
    world.ask(Op.READ_FREE, agent);
    world.ask(Op.READ_HOLDINGS, agent);
  }
  world.ask(Op.READ_MEMORY);
  for (const node of world.nodes.keys()) steps.push({ kind: 'read', node }, { kind: 'sort', root: node });
  return steps;
}

/** Steps with hundreds of siblings and agents: long orders, many candidates, equal and distinct shares. */
export function crowdSteps(size: number, seed: number): Step[] {
  const choices = new Choices(numbersOf(seed, size * 60));
  const steps: Step[] = [{ kind: 'apply', program: prologue(2) }];
  const clients: number[] = [];
  for (let i = 1; i <= size; i++) {
    const [node, label, weight] = [i + 3, choices.below(size), choices.one([1, 1, 2, 0.3])];
    clients.push(Op.ADD_NODE, node, 2, label, NodeState.ACTIVE, weight, Op.SET_CLIENT, i, node, 0, 0, 255, 0, -1);
  }
  steps.push({ kind: 'apply', program: clients });
  const totals = new Array<number>(size).fill(0);
  for (let run = 1; run <= 4; run++) {
    const program: number[] = [];
    for (let i = choices.below(size); i >= 0; i--) {
      const node = 4 + choices.below(size);
      if (choices.chance(5)) program.push(Op.SET_NODE_STATE, node, choices.one([NodeState.ACTIVE, NodeState.INACTIVE]));
      else program.push(Op.ADJUST_NODE, node, choices.below(2), choices.below(9) - 2, choices.below(2000));
    }
    for (let agent = 0; agent < size; agent++) {
      totals[agent]! += choices.below(5) * 100;
      program.push(Op.SET_AGENT, agent, agent + 1, 1, 0, ...setTotal(agent, packed([totals[agent]!, 7 * run])));
    }
    steps.push({ kind: 'apply', program }, { kind: 'sort', root: 2 }, { kind: 'cycle', run, all: true });
    steps.push({ kind: 'sort', root: 2 }, { kind: 'shuffle', root: 2, salt: run });
  }
  return steps;
}

/** Steps with many clients in a tree of roles, of which few have room. Their agents are refilled for each cycle. */
export function sparseSteps(engineOptions: EngineOptions, seed: number): Step[] {
  const choices = new Choices(numbersOf(seed, 6000));
  const world = new World(engineOptions, choices);
  for (let i = choices.one([1, 4, 30]); i > 0; i--) {
    world.addRole();
    if (choices.chance(15)) world.splitRole(choices.one([...world.roles.values()]));
  }
  for (let i = 0; i < 20; i++) world.addAgent();
  for (let client = 0; client < 60; client++) {
    world.addClient();
    world.write(Op.SET_ROOM, client, 0);
  }

  while (!choices.exhausted && world.agents.size > 0) {
    const calm = choices.chance(70);
    for (let i = choices.below(4); i > 0; i--) {
      const agent = choices.one([...world.agents]);
      refill(world, agent);
      world.write(Op.NAME_AGENT, agent);
      world.write(
        choices.one([Op.SET_ROOM, Op.SET_OVERDRAFT]),
        choices.one([...world.clients.keys()]),
        choices.below(3),
      );
    }
    for (let i = choices.below(8); i > 0; i--) writeOperation(world, calm);
    world.cycle(choices.chance(40));
  }
  return world.steps;
}

/** Random numbers: mostly plausible opcodes, ids and amounts, some never valid. */
export const noise = fc.oneof(
  { weight: 4, arbitrary: fc.integer({ min: 0, max: 30 }) },
  { weight: 3, arbitrary: fc.integer({ min: 31, max: Op.SET_DECLINED + 1 }) },
  { weight: 4, arbitrary: fc.integer({ min: -1, max: 3 }) },
  { weight: 1, arbitrary: fc.integer({ min: -5000, max: 20000 }) },
  { weight: 1, arbitrary: fc.double() },
  { weight: 1, arbitrary: fc.constantFrom(Infinity, -Infinity, NaN, -0, 0.5, 2 ** 24, 2 ** 32, 2 ** 63, 1e300) },
);

/**
 * A valid prefix that lets random programs reach more code: a tree, a role, a client, an agent with resources, a
 * descriptor of ranges, a filter that blocks nothing, and a staged value.
 */
export function prologue(kinds: number): number[] {
  const vector = Array.from({ length: kinds }, () => 4000);
  return [
    ...[Op.SET_TOTALS, ...vector],
    ...[Op.ADD_NODE, 0, -1, 0, NodeState.INTERNAL, 1, Op.ADD_NODE, 1, 0, 1, NodeState.ACTIVE, 1],
    ...[Op.ADD_NODE, 2, -1, 0, NodeState.INTERNAL, 1, Op.ADD_NODE, 3, 2, 1, NodeState.ACTIVE, 1],
    ...[Op.SET_MINIMUM, 0, 0, Op.SET_ROLE, 0, 1, 2, -1, 5, Op.SET_CLIENT, 0, 3, 0, 0, 255, 0, -1],
    ...[...definePlain(kinds), ...defineDescriptor(kinds, 0, LotFlag.NON_SCALAR)],
    ...[Op.SET_AGENT, 0, 1, 1, 0, ...setTotal(0, packed(vector))],
    ...[Op.ADD_FILTER, 0, 0, ...packed([1]), Op.STAGE_VALUE, ...packed([1000])],
  ];
}
