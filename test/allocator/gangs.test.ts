/** Gangs: tasks that are offered together or not at all, on both engines. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EngineFactory } from '../../src/allocator/engine/engine.js';
import { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import type { Allocation, DemandRequest } from '../../src/allocator/model.js';
import { parseAttributes } from '../../src/resources/attributes.js';
import { parseResources } from '../../src/resources/parse-text.js';
import { quantitiesFromRecord } from '../../src/resources/quantities.js';
import { ENGINES } from './engines.js';

function gang(count: number, cpus: number, near?: string): DemandRequest {
  return { resources: quantitiesFromRecord({ cpus }), count, gang: true, ...(near === undefined ? {} : { near }) };
}

function textOf({ offers }: Allocation): string[] {
  return offers
    .map(({ frameworkId, agentId, resources, gang: number }) => {
      return `${frameworkId} ${agentId} ${resources.toString()} ${number}`;
    })
    .sort();
}

/** Agents with two cpus each, in racks r1, r1, r2, r2 …; `busy` of them are held by another framework. */
function cluster(factory: EngineFactory, agents: number, busy: number): HierarchicalAllocator {
  const allocator = new HierarchicalAllocator({ engine: factory });
  allocator.addFramework({ id: 'busy', roles: ['other'] });
  for (let i = 1; i <= agents; i++) {
    const total = parseResources('cpus:2');
    const used = i > busy ? [] : [{ frameworkId: 'busy', role: 'other', resources: total }];
    const attributes = parseAttributes(`rack:r${Math.ceil(i / 2)}`);
    allocator.addAgent({ id: `a${i}`, total, attributes, used });
  }
  allocator.suppressOffers('busy');
  return allocator;
}

function free(allocator: HierarchicalAllocator, agentId: string): void {
  allocator.recoverResources('busy', agentId, 'other', parseResources('cpus:2'));
}

for (const { name, factory } of ENGINES) {
  test(`offers all tasks of a gang together (${name})`, () => {
    const allocator = cluster(factory, 4, 0);
    allocator.addFramework({ id: 'f', roles: ['r'], demand: { r: [gang(3, 2)] } });
    const offers = textOf(allocator.run(0));
    assert.equal(offers.length, 3);
    assert.ok(
      offers.every((offer) => offer.endsWith('cpus:2 1')),
      offers.join(),
    );
    assert.deepEqual(textOf(allocator.allocate(1000)), []);
  });

  test(`a gang that does not fit leaves the resources to others (${name})`, () => {
    const allocator = cluster(factory, 4, 0);
    allocator.addFramework({ id: 'f', roles: ['r'], demand: { r: [gang(5, 2)] } });
    assert.deepEqual(textOf(allocator.run(0)), []);
    allocator.reviveOffers('busy');
    assert.equal(textOf(allocator.run(1)).length, 4, 'it could never fit, so it holds nothing');
  });

  test(`gathers over several runs, for a bounded time (${name})`, () => {
    const allocator = cluster(factory, 4, 2);
    allocator.addFramework({ id: 'f', roles: ['r'], demand: { r: [gang(4, 2)] } });
    assert.deepEqual(textOf(allocator.run(0)), []);
    free(allocator, 'a1');
    assert.deepEqual(textOf(allocator.allocate(100)), []);
    assert.equal(allocator.framework('f').held.length, 3, 'it holds what is free');
    allocator.run(1000);
    allocator.run(1000);
    assert.equal(allocator.framework('f').held.length, 0, 'it gives everything back after a second');
    free(allocator, 'a2');
    assert.equal(textOf(allocator.allocate(1100)).length, 4, 'all is free now');
  });

  test(`a gang gathers until it is complete (${name})`, () => {
    const allocator = cluster(factory, 4, 2);
    allocator.addFramework({ id: 'f', roles: ['r'], demand: { r: [gang(4, 2)] } });
    allocator.run(0);
    free(allocator, 'a1');
    assert.deepEqual(textOf(allocator.allocate(100)), []);
    free(allocator, 'a2');
    assert.equal(textOf(allocator.allocate(200)).length, 4);
    assert.equal(allocator.framework('f').demand.get('r')![0]!.wanted, 0);
  });

  test(`near puts all tasks on one value of an attribute (${name})`, () => {
    const allocator = cluster(factory, 6, 1);
    allocator.addFramework({ id: 'f', roles: ['r'], demand: { r: [gang(2, 2, 'rack')] } });
    assert.deepEqual(textOf(allocator.run(0)), ['f a3 cpus:2 1', 'f a4 cpus:2 1']);
    allocator.setDemand('f', 'r', [gang(2, 2, 'room')]);
    assert.deepEqual(textOf(allocator.run(1)), [], 'no agent has the attribute');
  });

  test(`explains that only a part of a gang fits (${name})`, () => {
    const allocator = cluster(factory, 4, 2);
    allocator.addFramework({ id: 'f', roles: ['r'], demand: { r: [gang(3, 2)] } });
    const reasons = (): string[] => [...allocator.explainWaiting('f', 0)].flat().map(({ reason }) => reason);
    assert.deepEqual(reasons(), ['used', 'used', 'gang', 'gang']);
    free(allocator, 'a1');
    assert.deepEqual(reasons(), ['next', 'used', 'next', 'next']);
    allocator.setDemand('f', 'r', [gang(2, 1, 'room')]);
    assert.deepEqual(reasons(), ['constraints', 'used', 'constraints', 'constraints'], 'no agent has the attribute');
  });

  test(`requests behind a gang wait for it (${name})`, () => {
    const allocator = cluster(factory, 4, 0);
    const single = { resources: quantitiesFromRecord({ cpus: 1 }), count: 1 };
    allocator.addFramework({ id: 'f', roles: ['r'], demand: { r: [single, gang(2, 2), single] } });
    const first = allocator.run(0);
    assert.deepEqual(
      first.offers.map((offer) => offer.gang),
      [undefined],
    );
    assert.deepEqual(
      allocator.run(0).offers.map((offer) => offer.gang),
      [1, 1],
    );
    assert.deepEqual(
      allocator.run(0).offers.map((offer) => offer.gang),
      [undefined],
    );
  });

  test(`a gathering gang survives a snapshot (${name})`, () => {
    const allocator = cluster(factory, 4, 2);
    allocator.addFramework({ id: 'f', roles: ['r'], demand: { r: [gang(4, 2)] } });
    allocator.run(0);
    const copy = allocator.fork();
    assert.deepEqual(copy.snapshot(), allocator.snapshot());
    assert.equal(copy.nextDeadlineMs(), 1000);
    for (const one of [allocator, copy]) {
      free(one, 'a1');
      free(one, 'a2');
      assert.equal(textOf(one.allocate(500)).length, 4);
    }
  });

  test(`recovering an older offer adds no task to a gang that waits for resources (${name})`, () => {
    const allocator = cluster(factory, 2, 0);
    allocator.addFramework({ id: 'f', roles: ['r'] });
    const older = allocator.runRows(0);
    allocator.addAgent({ id: 'a3', total: parseResources('cpus:2') });
    allocator.setDemand('f', 'r', [gang(2, 2)]);
    assert.deepEqual(textOf(allocator.run(1)), []);
    allocator.recoverRows(older, { length: 2, 0: 0, 1: 1 });
    const restored = HierarchicalAllocator.restore(allocator.snapshot(), { engine: factory });
    for (const one of [allocator, restored]) assert.equal(textOf(one.allocate(2)).length, 2);
  });

  test(`a gang replaces an agent that is gone, and ends with its demand (${name})`, () => {
    const allocator = cluster(factory, 5, 2);
    allocator.addFramework({ id: 'f', roles: ['r'], demand: { r: [gang(4, 2)] } });
    allocator.run(0);
    assert.equal(allocator.framework('f').held.length, 3);
    allocator.removeAgent('a5');
    assert.equal(allocator.framework('f').held.length, 2);
    free(allocator, 'a1');
    free(allocator, 'a2');
    assert.equal(textOf(allocator.allocate(500)).length, 4);
    allocator.setDemand('f', 'r', [gang(3, 2)]);
    allocator.run(501);
    allocator.setDemand('f', 'r', []);
    allocator.removeFramework('f');
    assert.ok(allocator.agent('a1').available.equals(parseResources('cpus:2')));
  });
}
