/** A client's limit on grants is kept when the allocator replaces its engine. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HierarchicalAllocator } from '../../../src/allocator/hierarchical-allocator.js';
import { ENGINES } from '../engines.js';
import { res } from '../fixtures.js';

for (const { name, factory } of ENGINES) {
  test(`a used-up limit stays so after an agent brings more kinds of resources (${name})`, () => {
    const allocator = new HierarchicalAllocator({ engine: factory });
    allocator.addFramework({ id: 'web', roles: ['prod'], capabilities: ['MULTI_ROLE'] });
    allocator.addAgents({ ids: ['a0', 'a1'], total: res('cpus:8;mem:8192') });
    allocator.steering.setLimits(allocator.steering.clientOf('web', 'prod'), 1, 0);
    assert.equal(allocator.allocate(0).offers.length, 1);

    const kinds = Array.from({ length: 20 }, (_, i) => `kind${i}:1`).join(';');
    allocator.addAgent({ id: 'a2', total: res(`cpus:8;mem:8192;${kinds}`) });

    assert.deepEqual(allocator.allocate(1000).offers, []);
    allocator.close();
  });
}
