/** The role sorter `usage`: shares with past use. */
import assert from 'node:assert/strict';
import fc from '../property.js';
import { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import { refuses } from '../resources/refuses.js';
import { type Cluster, countByFirst, onEngines, type Options, res, scenario } from './fixtures.js';

const HOUR = 3_600_000;
const DAY = 24 * HOUR;
const USAGE: Options = { roleSorter: 'usage' };

/** The usage of roles in percent, rounded. */
function percents({ allocator }: Cluster, ...roles: string[]): number[] {
  return roles.map((role) => Math.round(100 * allocator.role(role).usage!));
}

/** Lets a framework in the role `busy` hold all ten agents for a week, and returns them. */
function afterAWeek(make: (options?: Options) => Cluster, options: Options): Cluster {
  const c = make(options);
  c.framework('f1', 'busy');
  c.agents(10, 'cpus:1;mem:64');
  assert.deepEqual(countByFirst(c.now()), { f1: 10 });
  c.after(7 * DAY);
  c.allocator.suppressOffers('f1');
  c.recoverOffers();
  c.framework('f2', 'new');
  c.allocator.reviveOffers('f1');
  return c;
}

scenario('a role that used the cluster all week does not start the next one level with the others', (make) => {
  assert.deepEqual(countByFirst(afterAWeek(make, { roleSorter: 'drf' }).now()), { f1: 5, f2: 5 });
  const c = afterAWeek(make, USAGE);
  assert.deepEqual(percents(c, 'busy', 'new'), [99, 0]);
  assert.deepEqual(countByFirst(c.now()), { f2: 10 });
  // The usage of both approaches what they hold now, and the former user comes first in the end.
  c.after(DAY);
  assert.deepEqual(percents(c, 'busy', 'new'), [50, 50]);
  c.after(DAY);
  assert.deepEqual(percents(c, 'busy', 'new'), [25, 75]);
  c.recoverOffers();
  assert.deepEqual(countByFirst(c.after(1000)), { f1: 8, f2: 2 });
});

scenario('weights divide past use, too', (make) => {
  const c = make(USAGE);
  c.allocator.updateWeights([{ role: 'a', weight: 3 }]);
  const halves = [
    { role: 'a', usage: 0.6, ownUsage: 0.6 },
    { role: 'b', usage: 0.2, ownUsage: 0.2 },
  ];
  c.allocator.recoverRoleUsages(0, halves);
  for (const role of ['a', 'b']) c.framework(`f-${role}`, role);
  assert.deepEqual(
    ['a', 'b'].map((role) => c.allocator.role(role).share.toFixed(6)),
    ['0.200000', '0.200000'],
  );
  c.agents(40, 'cpus:1;mem:64');
  assert.deepEqual(countByFirst(c.now()), { 'f-a': 30, 'f-b': 10 });
});

scenario('a role keeps its past use while it has no frameworks, until little is left', (make) => {
  const c = make(USAGE);
  c.framework('f1', 'a');
  c.agents(1, 'cpus:1;mem:64');
  c.now();
  c.after(DAY);
  c.allocator.removeFramework('f1');
  c.framework('f2', 'b');
  c.now();
  c.after(DAY);
  c.framework('f1', 'a');
  assert.deepEqual(percents(c, 'a', 'b'), [25, 50]);
  c.allocator.removeFramework('f1');
  c.after(11 * DAY);
  assert.deepEqual(
    c.allocator.roleUsages().map(({ role }) => role),
    ['a', 'b'],
  );
  c.after(2 * DAY);
  assert.deepEqual(
    c.allocator.roleUsages().map(({ role }) => role),
    ['b'],
  );
});

scenario('past use counts for the roles above, and apart from it for the role itself', (make) => {
  const c = make(USAGE);
  c.framework('f1', 'eng/ads');
  c.agents(3, 'cpus:1;mem:64');
  c.now();
  c.after(DAY);
  c.framework('f2', 'eng');
  assert.deepEqual(percents(c, 'eng', 'eng/ads'), [50, 50]);
  assert.deepEqual(
    c.allocator.roleUsages().map(({ ownUsage }) => Math.round(100 * ownUsage)),
    [0, 50],
  );
  c.recoverOffers();
  assert.deepEqual(countByFirst(c.after(1000)), { f2: 2, f1: 1 }, 'the role itself has used nothing');
  c.allocator.removeFramework('f1');
  assert.deepEqual(percents(c, 'eng', 'eng/ads'), [50, 50]);
});

scenario('the length of the calls does not matter, and time that stands still or goes back changes nothing', (make) => {
  const [often, once] = [make(USAGE), make(USAGE)];
  for (const c of [often, once]) {
    c.framework('f1', 'a');
    c.agents(1, 'cpus:1;mem:64');
    c.now();
  }
  for (let hour = 0; hour < 48; hour++) often.after(HOUR);
  once.after(2 * DAY);
  const usage = once.allocator.role('a').usage!;
  assert.ok(Math.abs(often.allocator.role('a').usage! - usage) < 1e-12);
  for (const atMs of [2 * DAY, DAY]) once.allocator.run(atMs);
  assert.equal(once.allocator.role('a').usage, usage);
  once.after(1000 * DAY);
  assert.equal(once.allocator.role('a').usage, 1);
});

scenario('a successor continues with the past use, which decays meanwhile', (make) => {
  const before = afterAWeek(make, USAGE);
  const after = make(USAGE);
  after.after(before.allocator.clockMs + DAY);
  after.allocator.recoverRoleUsages(before.allocator.clockMs, before.allocator.roleUsages());
  assert.deepEqual(percents(after, 'busy', 'new'), [50, 0]);
  after.allocator.recoverRoleUsages(after.allocator.clockMs + HOUR, before.allocator.roleUsages());
  assert.deepEqual(percents(after, 'busy', 'new'), [99, 0], 'the clock of the successor is behind');
  const other = make();
  other.allocator.recoverRoleUsages(0, before.allocator.roleUsages());
  assert.deepEqual([other.allocator.role('busy').usage, other.allocator.roleUsages()], [null, []]);
});

onEngines('with equal past use the order is that of DRF', async (engine) => {
  const agents = fc.array(fc.record({ cpus: fc.integer({ min: 1, max: 9 }), mem: fc.integer({ min: 32, max: 900 }) }), {
    minLength: 1,
    maxLength: 25,
  });
  const past = fc.constantFrom(0, 0.25, 0.5);
  await fc.assert(
    fc.property(agents, past, fc.nat(99), (totals, usage, seed) => {
      const offers = (['drf', 'usage'] as const).map((roleSorter) => {
        const allocator = new HierarchicalAllocator({ engine, seed, roleSorter });
        const roles = ['a', 'b', 'c'];
        allocator.recoverRoleUsages(
          0,
          roles.map((role) => ({ role, usage, ownUsage: usage })),
        );
        for (const role of roles) allocator.addFramework({ id: role, roles: [role], capabilities: ['MULTI_ROLE'] });
        totals.forEach(({ cpus, mem }, i) => {
          allocator.addAgent({ id: `s${i}`, total: res(`cpus:${cpus};mem:${mem}`) });
        });
        return allocator.run(0).offers.map(({ frameworkId, agentId }) => `${frameworkId} ${agentId}`);
      });
      assert.deepEqual(offers[1], offers[0]);
    }),
    { numRuns: 200, seed: 1 },
  );
});

scenario('rejects half-lives and usages that are out of range', (make) => {
  refuses('INVALID_ARGUMENT', () => make({ usageHalfLifeMs: 1000 }), 'usageHalfLifeMs');
  refuses('INVALID_ARGUMENT', () => make({ usageHalfLifeMs: Infinity }), 'usageHalfLifeMs');
  const { allocator } = make(USAGE);
  const recover =
    (usage: number, role = 'a') =>
    () => {
      allocator.recoverRoleUsages(0, [{ role, usage, ownUsage: 0 }]);
    };
  refuses('INVALID_ARGUMENT', recover(-1), 'usages');
  refuses('INVALID_ARGUMENT', recover(NaN), 'usages');
  refuses('INVALID_ROLE', recover(1, 'a//b'), 'role');
  assert.deepEqual(allocator.roleUsages(), []);
});
