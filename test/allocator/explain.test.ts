/**
 * Explanations of offers: the reason for each framework, and the same offers as in a real run, checked on journals of
 * random simulations.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { HierarchicalAllocator, parseResources, quantitiesFromRecord } from '../../src/index.js';
import type { Allocation } from '../../src/allocator/model.js';
import { chooseEngine } from '../../src/allocator/native/create-engine.js';
import type { MasterEvent } from '../../src/master/core/events.js';
import { createJournal } from '../../src/platform/runner/journal.js';
import { masterConfigOf } from '../../src/sim/cluster/cluster-options.js';
import { openReplay } from '../../src/sim/replay/journal-replay.js';
import { createPlay } from '../../src/sim/faults/play.js';
import { runPlay } from '../../src/sim/faults/run-play.js';
import { createWorld } from '../../src/sim/cluster/world.js';
import { recordableConfig } from '../sim/recordable-config.js';

const CAPABILITIES = ['MULTI_ROLE'];

function reasonsOf(allocator: HierarchicalAllocator, atMs: number): string[] {
  const { asked } = allocator.explain(atMs, true);
  return asked.map(({ agentId, frameworkId, reason }) => `${agentId} ${frameworkId} ${reason}`);
}

test('an explanation has the reason for each framework that was considered', () => {
  const allocator = new HierarchicalAllocator({ engine: 'typescript' });
  allocator.addAgent({ id: 'a1', total: parseResources('cpus:4;mem:4096') });
  allocator.updateQuota('capped', {
    guarantees: new Map(),
    limits: new Map([
      ['cpus', 0],
      ['mem', 0],
    ]),
  });
  allocator.addFramework({ id: 'capped', roles: ['capped'], capabilities: CAPABILITIES });
  const offerFilters = { large: { minAllocatable: [quantitiesFromRecord({ cpus: 8 })] } };
  allocator.addFramework({ id: 'large', roles: ['large'], capabilities: CAPABILITIES, offerFilters });
  const hasRack = { selector: { attribute_name: 'rack' }, predicate: { exists: {} } };
  const offerConstraints = { role_constraints: { picky: { groups: [{ attribute_constraints: [hasRack] }] } } };
  allocator.addFramework({ id: 'picky', roles: ['picky'], capabilities: CAPABILITIES, offerConstraints });
  allocator.addFramework({ id: 'taker', roles: ['taker'], capabilities: CAPABILITIES });
  allocator.addFramework({ id: 'too-late', roles: ['z'], capabilities: CAPABILITIES });
  const reasons = ['a1 capped nothing', 'a1 large minimum', 'a1 picky constraints', 'a1 taker offered'];
  assert.deepEqual(reasonsOf(allocator, 0), reasons);
  assert.deepEqual(reasonsOf(allocator, 0), reasons, 'the state of the allocator is unchanged');
  allocator.removeFramework('too-late');
  const [offer] = allocator.run(0).offers;
  assert.equal(offer?.frameworkId, 'taker');
  allocator.recoverResources('taker', 'a1', 'taker', offer.resources, { refuseSeconds: 100 });
  assert.ok(reasonsOf(allocator, 1000).includes('a1 taker refused'));
  allocator.addAgent({ id: 'a2', total: parseResources('cpus:1;gpus:1') });
  assert.ok(reasonsOf(allocator, 1000).includes('a2 taker capabilities'));
});

test('an explanation offers no more agents to a framework whose response is awaited, as a run', () => {
  const allocator = new HierarchicalAllocator({ engine: 'typescript', firstOffers: 1 });
  allocator.addFramework({ id: 'f', roles: ['r'], suppressedRoles: ['r'], capabilities: CAPABILITIES });
  for (const id of ['a1', 'a2', 'a3']) allocator.addAgent({ id, total: parseResources('cpus:4;mem:4096') });
  allocator.run(0);
  allocator.reviveOffers('f');
  assert.equal(allocator.run(0).offers.length, 1);
  for (const isBatch of [false, true]) {
    for (const awaited of [new Set<string>(), new Set(['f'])]) {
      const copy = allocator.fork();
      // A run notices a window that has grown, and the next one makes the offers.
      const expected = isBatch ? copy.allocate(21, awaited) : copy.run(21, awaited);
      assert.deepEqual(textOf(allocator.explain(21, isBatch, awaited).allocation), textOf(expected));
      if (isBatch) assert.equal(expected.offers.length, awaited.size === 0 ? 2 : 0);
    }
  }
});

/** Offers as texts: agents, frameworks, roles and resources in order. */
function textOf({ offers }: Allocation): string[] {
  return offers.map((offer) => `${offer.agentId} ${offer.frameworkId} ${offer.role} ${offer.resources.toString()}`);
}

test('an explanation has the same offers as the run, with a framework for each', () => {
  const folder = mkdtempSync(join(tmpdir(), 'mete-explain-'));
  const { factory } = chooseEngine('auto');
  let offers = 0;
  try {
    for (const seed of [3, 5, 14]) {
      const plan = createPlay(seed);
      const path = join(folder, String(seed));
      const config = masterConfigOf({ engine: factory, seed, master: plan.master }, createWorld().nowMs);
      const header = { program: 'test', core: 'master', config: recordableConfig(config), engine: 'auto', seed };
      const journal = createJournal<MasterEvent>({ path, header, sync: 'never' });
      runPlay(plan, { engine: factory, journal });
      journal.close();
      const track = openReplay(path, factory);
      for (let event = track.peek(); event !== null; event = track.peek()) {
        if (event.type === 'TimerFired' && event.timer === 'allocate') {
          const { allocation, asked } = track.state.allocator.explain(event.at);
          const expected = textOf(track.state.allocator.fork().run(event.at));
          assert.deepEqual(textOf(allocation), expected, `seed ${seed}`);
          const takers = asked.filter(({ reason }) => reason === 'offered');
          const taken = new Set(takers.map((one) => `${one.agentId} ${one.frameworkId} ${one.role}`));
          assert.deepEqual(taken, new Set(expected.map((text) => text.split(' ', 3).join(' '))));
          offers += expected.length;
        }
        track.next();
      }
      track.close();
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
  assert.ok(offers > 20, `${offers} offers`);
});
