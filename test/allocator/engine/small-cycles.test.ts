/** The work of a small cycle does not depend on the number of clients. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Crowd, CYCLES, SITUATIONS, type SmallCycle } from '../../../bench/allocator/small-cycles/crowd.js';
import { ENGINES } from '../engines.js';

const AGENTS = 100;

/** The counters of one cycle, after another one like it. */
function workOf(crowd: Crowd, kind: SmallCycle) {
  const { engine } = crowd.program;
  crowd.cycle(kind);
  const before = engine.counters();
  const grants = crowd.cycle(kind);
  const after = engine.counters();
  engine.close();
  return { grants, checks: after.clientChecks - before.clientChecks, sorts: after.sorts - before.sorts };
}

for (const { name, factory } of ENGINES) {
  for (const situation of SITUATIONS) {
    test(`${name}: a small cycle does the same work with 2,000 clients as with 20: ${situation}`, () => {
      for (const kind of CYCLES) {
        for (const hasOneRole of [true, false]) {
          const [few, many] = [20, 2000].map((frameworks) => {
            const size = { agents: AGENTS, frameworks, roles: hasOneRole ? 1 : frameworks };
            return workOf(new Crowd(factory, size, situation), kind);
          });
          assert.deepEqual(many, few, `${kind}, one role: ${hasOneRole}`);
          assert.equal(many!.grants, kind === '8 grants' && situation !== 'full cluster' ? 8 : 1);
        }
      }
    });
  }

  test(`${name}: a cycle on an agent that a role with a limit has returned reads few of its clients`, () => {
    const [few, many] = [20, 2000].map((frameworks) => {
      const crowd = new Crowd(factory, { agents: AGENTS, frameworks, roles: 1 }, 'full cluster');
      crowd.program.setQuota(0, [0, 0], [1e6, 1e6]);
      crowd.cycle('8 grants');
      return workOf(crowd, 'named');
    });
    assert.deepEqual(many, few);
  });
}
