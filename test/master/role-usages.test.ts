/** Past use of roles: stored in the registry, taken over by the next master, and shown by /roles. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TypeScriptEngine } from '../../src/allocator/engine/typescript-engine.js';
import type { MasterConfig } from '../../src/master/core/config.js';
import { printRoles } from '../../src/master/core/views/index.js';
import { nextMaster } from './failover-fixtures.js';
import { START_MS, World } from './harness.js';

const HOUR = 3_600_000;
const USAGE: Partial<MasterConfig> = {
  allocator: { engine: (options) => new TypeScriptEngine(options), roleSorter: 'usage', usageHalfLifeMs: HOUR },
};

/** A framework in the role `ads` holds an exclusive offer of the whole cluster for an hour. */
function busy(config: Partial<MasterConfig>): World {
  const world = new World({ offerTimeoutMs: 2 * HOUR, ...config });
  world.framework({ roles: ['ads'], capabilities: [{ type: 'MULTI_ROLE' }] });
  world.agent();
  world.advance(HOUR);
  return world;
}

function usagesIn(world: World): (number | undefined)[] {
  const text = [...printRoles(world.state)].join('');
  const { roles } = JSON.parse(text) as { roles: { usage?: number }[] };
  return roles.map(({ usage }) => usage);
}

test('a new leader continues with the past use of roles', () => {
  const before = busy(USAGE);
  const stored = before.registry.roleUsages!;
  assert.deepEqual(
    stored.roles.map(({ role }) => role),
    ['ads'],
  );
  assert.ok(Math.abs(stored.roles[0]!.usage - 0.5) < 0.01 && stored.atMs > START_MS + HOUR - 120_000);
  assert.ok(usagesIn(before)[0]! > 0.49);
  const after = nextMaster(before, { ...USAGE, startMs: START_MS + 2 * HOUR });
  const { usage } = after.state.allocator.role('ads');
  assert.ok(Math.abs(usage! - 0.25) < 0.01, `${usage}`);
});

test('nothing is stored and shown with other role sorters', () => {
  const before = busy({});
  assert.equal(before.registry.roleUsages, null);
  assert.deepEqual(usagesIn(before), [undefined]);
  assert.ok(nextMaster(busy(USAGE)).state.isRecovered, 'a master with another sorter ignores what is stored');
});
