/**
 * `allocator-snapshot.mjs LIBRARY FILE make` stores an allocator and its next offers; `… check` restores it with both
 * engines, which must make the same offers.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';

/** @typedef {import('../../src/index.js').HierarchicalAllocator} HierarchicalAllocator */

const [library = '', file = '', action] = process.argv.slice(2);
/** @type {typeof import('../../src/index.js')} */
const { HierarchicalAllocator, limitsFromRecord, parseResources, quantitiesFromRecord } = await import(
  pathToFileURL(library).href
);

/** The next offers. @param {HierarchicalAllocator} allocator */
function continueWith(allocator) {
  const seen = [];
  for (let atMs = 5000; atMs < 9000; atMs += 1000) {
    for (const { frameworkId, agentId, role, resources } of allocator.run(atMs).offers) {
      seen.push(`${frameworkId} ${role} ${agentId} ${resources}`);
      if (seen.length % 2 === 0) continue;
      allocator.recoverResources(frameworkId, agentId, role, resources, { refuseSeconds: 2 });
    }
  }
  return seen;
}

function make() {
  const allocator = new HierarchicalAllocator({ engine: 'typescript', seed: 7 });
  const capabilities = /** @type {const} */ (['MULTI_ROLE', 'RESERVATION_REFINEMENT']);
  const frameworks = { f1: ['ads'], f2: ['eng/web', 'eng'], f3: ['*'] };
  for (const [id, roles] of Object.entries(frameworks)) allocator.addFramework({ id, roles, capabilities });
  allocator.updateWeights([
    { role: 'ads', weight: 2 },
    { role: 'eng/web', weight: 3 },
  ]);
  const limits = limitsFromRecord({ cpus: 12 });
  allocator.updateQuota('ads', { guarantees: quantitiesFromRecord({ cpus: 4 }), limits });
  for (let i = 0; i < 12; i++) {
    const reserved = i % 4 === 0 ? ';disk(ads):100' : '';
    const total = parseResources(`cpus:${4 + (i % 3)};mem:4096;ports:[31000-31010]${reserved}`);
    allocator.addAgent({ id: `a${i}`, total });
  }
  allocator.run(1000).offers.forEach(({ frameworkId, agentId, role, resources }, i) => {
    if (i % 3 === 0) allocator.recoverResources(frameworkId, agentId, role, resources, { refuseSeconds: 3 });
  });
  const snapshot = JSON.parse(JSON.stringify(allocator.snapshot()));
  return { snapshot, offers: continueWith(allocator) };
}

if (action === 'make') writeFileSync(file, JSON.stringify(make()));
else {
  const { snapshot, offers } = JSON.parse(readFileSync(file, 'utf8'));
  assert.ok(offers.length > 10);
  for (const engine of /** @type {const} */ (['native', 'typescript'])) {
    let restored;
    try {
      restored = HierarchicalAllocator.restore(snapshot, { engine, seed: 7 });
    } catch (error) {
      if (/** @type {{ code?: string }} */ (error).code !== 'ENGINE_UNAVAILABLE') throw error;
      continue;
    }
    assert.deepEqual(continueWith(restored), offers, engine);
  }
}
