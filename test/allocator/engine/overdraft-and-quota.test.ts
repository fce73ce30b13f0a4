/** Overdrafts of clients without room, and the query of quota. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EngineFactory } from '../../../src/allocator/engine/engine.js';
import { Op } from '../../../src/allocator/engine/opcodes.js';
import { ENGINES } from '../engines.js';
import { packed, setTotal } from './packed.js';
import { play } from './play.js';
import { prologue } from './programs.js';

const SORTERS = { randomRoles: false, randomFrameworks: false, hierarchicalRoles: false };
const AGENTS = [0, 1, 2, 3, 4];

/** One client in role 0, and five agents with 4000 of two kinds. */
function start(factory: EngineFactory) {
  const engine = factory({ kinds: 2, seed: 1, incremental: true, ...SORTERS });
  const apply = (...program: number[]) => assert.match(play(engine, { kind: 'apply', program }), /^ok/);
  apply(...prologue(2));
  for (const agent of AGENTS) apply(Op.SET_AGENT, agent, agent + 1, 1, 0, ...setTotal(agent, packed([4000, 4000])));
  return { engine, apply };
}

for (const { name, factory } of ENGINES) {
  test(`${name}: an overdraft follows the room, in the one cycle that allows it`, () => {
    const { engine, apply } = start(factory);
    const nameAll = AGENTS.flatMap((agent) => [Op.NAME_AGENT, agent]);
    apply(Op.SET_ROOM, 0, 0, Op.SET_OVERDRAFT, 0, 3);
    assert.equal(engine.cycle(1, true), 0);

    apply(Op.ALLOW_OVERDRAFT, Op.NAME_AGENT, 2);
    assert.equal(engine.cycle(2, false), 1, 'the first cycle has closed this agent');
    apply(...nameAll);
    assert.equal(engine.cycle(3, false), 0);

    apply(Op.SET_ROOM, 0, 1, Op.ALLOW_OVERDRAFT, ...nameAll);
    assert.equal(engine.cycle(4, false), 3);
    apply(Op.ALLOW_OVERDRAFT, ...nameAll);
    assert.equal(engine.cycle(5, false), 0);
  });

  test(`${name}: a new client does not inherit an overdraft`, () => {
    const { engine, apply } = start(factory);
    apply(Op.SET_OVERDRAFT, 0, 3, Op.REMOVE_CLIENT, 0, Op.SET_CLIENT, 0, 3, 0, 0, 255, 0, -1);
    apply(Op.SET_ROOM, 0, 0, Op.ALLOW_OVERDRAFT, Op.NAME_AGENT, 2);
    assert.equal(engine.cycle(1, false), 0);
  });

  test(`${name}: readQuota tells what a top-level role consumes, and what is free`, () => {
    const { engine, apply } = start(factory);
    const left = (role: number) => play(engine, { kind: 'quota', role });
    apply(Op.SET_ROLE, 1, -1, -1, -1, 0, Op.SET_ROLE, 2, -1, -1, 0, 0);
    apply(Op.SET_QUOTA, 0, 5000, 0, 6000, Infinity, Op.CONSUME, 2, 1000, 1000);
    assert.equal(left(0), 'left 1000 1000 20000 20000');
    assert.equal(left(1), 'left 0 0 20000 20000');

    apply(Op.CONSUME, 0, 7000, 0, ...setTotal(0, packed([0, 1000])));
    assert.equal(left(2), 'left 8000 1000 16000 17000');
    assert.equal(left(3), 'RangeError: role 3 does not exist');
  });
}
