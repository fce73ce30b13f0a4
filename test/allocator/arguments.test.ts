/** Arguments belong to the caller: it may change them after a call, and use one object for several agents. */
import assert from 'node:assert/strict';
import { NO_LIMITS } from '../../src/resources/limits.js';
import { quantities, quota, res, scenario } from './fixtures.js';

scenario('objects that described an agent can be changed afterwards', (make) => {
  const { allocator } = make();
  const options = {
    id: 's1',
    total: res('cpus:4'),
    hostname: 'host',
    attributes: [{ name: 'rack', type: 'TEXT' as const, text: 'a' }],
    capabilities: ['MULTI_ROLE'],
    domain: { region: 'north', zone: '1' },
    unavailability: { startMs: 1000 },
    used: [{ frameworkId: 'later', role: 'r', resources: res('cpus:1') }],
  };
  allocator.addAgent(options);
  allocator.addAgent({ ...options, id: 's2' });
  const update = {
    attributes: [{ name: 'cores', type: 'RANGES' as const, ranges: [1, 5] }],
    domain: { ...options.domain },
  };
  allocator.updateAgent('s2', update);
  const before = JSON.stringify(allocator.snapshot());
  options.attributes[0]!.text = 'b';
  options.attributes.push({ name: 'disk', type: 'TEXT', text: 'ssd' });
  options.capabilities.push('HIERARCHICAL_ROLE');
  options.domain.region = 'south';
  options.unavailability.startMs = 0;
  options.used[0]!.role = 'other';
  update.attributes[0]!.ranges.push(7, 9);
  update.domain.zone = '2';
  assert.equal(JSON.stringify(allocator.snapshot()), before);
  allocator.addAgent({ ...options, id: 's3' });
  assert.deepEqual(
    allocator.snapshot().agents.map((agent) => agent.capabilities),
    [['MULTI_ROLE'], ['MULTI_ROLE'], ['MULTI_ROLE', 'HIERARCHICAL_ROLE']],
  );
});

scenario('the checks reject what the calls would reject, and change nothing', (make) => {
  const { allocator } = make();
  const total = res('mem:9000000000000');
  allocator.addAgent({ id: 's1', total });
  allocator.addFramework({ id: 'f', roles: ['r'] });
  const before = JSON.stringify(allocator.snapshot());
  const { checks } = allocator;
  checks.agent('s1', { total });
  checks.framework({ roles: ['s'] });
  checks.quotas(new Map([['r', quota({ cpus: 1 })]]));
  const many = quantities(Object.fromEntries(Array.from({ length: 300 }, (_, i) => [`kind${i}`, 1])));
  const offerFilters = { r: { minAllocatable: [many] } };
  assert.throws(
    () => {
      checks.agent('s2', { total });
    },
    { code: 'LIMIT_EXCEEDED' },
  );
  assert.throws(
    () => {
      checks.framework({ roles: ['r'], offerFilters });
    },
    { code: 'LIMIT_EXCEEDED' },
  );
  const quotas = new Map([['r', { guarantees: many, limits: NO_LIMITS }]]);
  assert.throws(
    () => {
      checks.quotas(quotas);
    },
    { code: 'LIMIT_EXCEEDED' },
  );
  assert.equal(JSON.stringify(allocator.snapshot()), before);
});

scenario('a repeated role counts once when offers are suppressed and revived', (make) => {
  const { allocator } = make();
  allocator.addFramework({ id: 'f', roles: ['a', 'b'], suppressedRoles: ['a', 'a'] });
  allocator.suppressOffers('f', ['b', 'b']);
  assert.deepEqual(allocator.framework('f').suppressedRoles, ['a', 'b']);
  allocator.reviveOffers('f', ['a', 'a']);
  assert.deepEqual(allocator.framework('f').suppressedRoles, ['b']);
});
