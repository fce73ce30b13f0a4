/** Stated demand: what a framework that says what it waits for is offered, on both engines. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EngineFactory } from '../../src/allocator/engine/engine.js';
import { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import type { Allocation, DemandRequest } from '../../src/allocator/model.js';
import type { AllocatorSnapshot } from '../../src/allocator/snapshot/snapshot-format.js';
import type { AllocatorOptions } from '../../src/allocator/state.js';
import { MeteError } from '../../src/base/errors.js';
import { parseAttributes } from '../../src/resources/attributes.js';
import { parseResources } from '../../src/resources/parse-text.js';
import { quantitiesFromRecord } from '../../src/resources/quantities.js';
import { ENGINES } from './engines.js';

function tasks(count: number, resources: Record<string, number>, more: Partial<DemandRequest> = {}): DemandRequest {
  return { resources: quantitiesFromRecord(resources), count, ...more };
}

function textOf({ offers }: Allocation): string[] {
  const texts = offers.map(({ frameworkId, agentId, resources }) => {
    return `${frameworkId} ${agentId} ${resources.toString().replaceAll(' ', '')}`;
  });
  return texts.sort();
}

/** Constraints that admit the agents of a rack. */
function inRack(rack: number | string): unknown {
  const constraint = { selector: { attribute_name: 'rack' }, predicate: { text_equals: { value: `r${rack}` } } };
  return { groups: [{ attribute_constraints: [constraint] }] };
}

/** Agents a1, a2 … with these resources, and framework f in role r. */
function cluster(
  factory: EngineFactory,
  agents: readonly string[],
  demand: readonly DemandRequest[] | null,
  options: Partial<AllocatorOptions> = {},
): HierarchicalAllocator {
  const allocator = new HierarchicalAllocator({ engine: factory, ...options });
  agents.forEach((total, i) => allocator.addAgent({ id: `a${i + 1}`, total: parseResources(total) }));
  allocator.addFramework({ id: 'f', roles: ['r'], ...(demand === null ? {} : { demand: { r: demand } }) });
  return allocator;
}

function wanted(allocator: HierarchicalAllocator): number[] {
  return allocator
    .framework('f')
    .demand.get('r')!
    .map((request) => request.wanted);
}

for (const { name, factory } of ENGINES) {
  test(`offers only agents on which a task fits, cut to the tasks (${name})`, () => {
    const agents = ['cpus:1;mem:512', 'cpus:8;mem:512;ports:[1-9]'];
    const allocator = cluster(factory, agents, [tasks(2, { cpus: 2, mem: 64 })]);
    assert.deepEqual(textOf(allocator.run(0)), ['f a2 cpus:4;mem:128']);
    assert.deepEqual(wanted(allocator), [0]);
    assert.deepEqual(textOf(allocator.allocate(1000)), [], 'it waits for nothing more');
    allocator.setDemand('f', 'r', [tasks(9, { cpus: 2, mem: 64 })]);
    assert.deepEqual(textOf(allocator.run(1000)), ['f a2 cpus:4;mem:128'], 'as many as fit');
    assert.deepEqual(wanted(allocator), [7]);
  });

  test(`a higher priority comes first within a role (${name})`, () => {
    const one = { cpus: 1 };
    const allocator = cluster(factory, [], [tasks(1, one, { priority: 1 }), tasks(9, one, { priority: -1 })]);
    // Without priorities it would be first, by its name.
    allocator.addFramework({ id: 'a', roles: ['r'], demand: { r: [tasks(2, one)] } });
    const { frameworks } = allocator.precedence('a', 'r');
    assert.deepEqual(frameworks, [{ frameworkId: 'f', share: 0, hasPriority: true }]);
    for (const [i, offer] of ['f a1 cpus:1', 'a a2 cpus:1', 'a a3 cpus:1', 'f a4 cpus:1'].entries()) {
      allocator.addAgent({ id: `a${i + 1}`, total: parseResources('cpus:1') });
      assert.deepEqual(textOf(allocator.run(i)), [offer]);
    }
    assert.deepEqual(wanted(allocator), [0, 8]);
  });

  test(`tasks of the next priority are offered in a run of their own (${name})`, () => {
    const demand = [tasks(1, { cpus: 1 }, { priority: 1 }), tasks(3, { cpus: 1 })];
    const allocator = cluster(factory, ['cpus:2'], demand);
    allocator.addFramework({ id: 'a', roles: ['r'], demand: { r: [tasks(1, { cpus: 1 })] } });
    assert.deepEqual(textOf(allocator.run(0)), ['a a1 cpus:1', 'f a1 cpus:1']);
    allocator.addAgent({ id: 'a2', total: parseResources('cpus:2') });
    assert.deepEqual(textOf(allocator.run(1)), ['f a2 cpus:2']);
  });

  test(`the rest of an agent goes to others in the same run (${name})`, () => {
    const allocator = cluster(factory, ['cpus:8;mem:512'], [tasks(1, { cpus: 2 })]);
    allocator.addFramework({ id: 'g', roles: ['r'], demand: { r: [tasks(1, { cpus: 1 })] } });
    allocator.addFramework({ id: 'h', roles: ['s'] });
    const offers = textOf(allocator.run(0));
    assert.equal(offers.filter((offer) => offer.startsWith('h')).length, 1);
    const free = allocator.agent('a1').available;
    assert.ok(free.isEmpty, free.toString());
  });

  test(`an empty demand waits for nothing; without demand everything is offered (${name})`, () => {
    const allocator = cluster(factory, ['cpus:8;mem:512'], []);
    assert.deepEqual(textOf(allocator.run(0)), []);
    allocator.setDemand('f', 'r', null);
    assert.deepEqual(textOf(allocator.run(0)), ['f a1 cpus:8;mem:512']);
    assert.equal(allocator.framework('f').demand.size, 0);
  });

  test(`takes reserved resources first, ports whole, and no special disks (${name})`, () => {
    const total = 'cpus(r):3;cpus:5;mem:512;ports:[1-9]';
    const allocator = cluster(factory, [total], [tasks(2, { cpus: 2, ports: 2 })]);
    const [offer] = allocator.run(0).offers;
    assert.ok(offer!.resources.equals(parseResources('cpus(r):3;cpus:1;ports:[1-9]')), offer!.resources.toString());
  });

  test(`tasks of unused offers are wanted again, those of ended tasks are not (${name})`, () => {
    const allocator = cluster(factory, ['cpus:8;mem:512'], [tasks(3, { cpus: 2 })]);
    allocator.run(0);
    assert.deepEqual(wanted(allocator), [0]);
    allocator.recoverResources('f', 'a1', 'r', parseResources('cpus:2'));
    assert.deepEqual(wanted(allocator), [0]);
    allocator.recoverResources('f', 'a1', 'r', parseResources('cpus:2'), { refuseSeconds: 60 });
    assert.deepEqual(wanted(allocator), [1]);
    allocator.removeAgent('a1');
    allocator.recoverResources('f', 'a1', 'r', parseResources('cpus:2'), null, true);
    assert.deepEqual(wanted(allocator), [2], 'also if the agent is gone');
    allocator.addAgent({ id: 'a2', total: parseResources('cpus:3') });
    assert.deepEqual(textOf(allocator.run(1)), ['f a2 cpus:2']);
  });

  test(`constraints of a request select agents (${name})`, () => {
    const allocator = cluster(factory, [], [tasks(9, { cpus: 1 }, { constraints: inRack(2) })]);
    for (const rack of ['r1', 'r2', 'r3']) {
      allocator.addAgent({ id: rack, total: parseResources('cpus:2'), attributes: parseAttributes(`rack:${rack}`) });
    }
    assert.deepEqual(textOf(allocator.run(0)), ['f r2 cpus:2']);
    allocator.updateAgent('r3', { attributes: parseAttributes('rack:r2') });
    assert.deepEqual(textOf(allocator.run(1)), ['f r3 cpus:2']);
  });

  test(`waits for resources that no agent has yet (${name})`, () => {
    const allocator = cluster(factory, ['cpus:8;mem:512'], [tasks(1, { fpgas: 1 })]);
    assert.deepEqual(textOf(allocator.run(0)), []);
    allocator.addAgent({ id: 'a2', total: parseResources('cpus:1;fpgas:4') });
    assert.deepEqual(textOf(allocator.run(1)), ['f a2 fpgas:1']);
  });

  test(`a demand survives snapshots, and older snapshots have none (${name})`, () => {
    const allocator = cluster(factory, ['cpus:3'], [tasks(5, { cpus: 1 })]);
    allocator.run(0);
    const snapshot = JSON.parse(JSON.stringify(allocator.snapshot())) as AllocatorSnapshot;
    const copy = HierarchicalAllocator.restore(snapshot, { engine: factory });
    assert.deepEqual(copy.framework('f').demand, allocator.framework('f').demand);
    copy.addAgent({ id: 'a2', total: parseResources('cpus:4') });
    assert.deepEqual(textOf(copy.run(1)), ['f a2 cpus:2']);
    delete snapshot.frameworks[0]!.demand;
    assert.equal(HierarchicalAllocator.restore(snapshot, { engine: factory }).framework('f').demand.size, 0);
  });

  test(`explains why an agent is not offered (${name})`, () => {
    const allocator = cluster(factory, ['cpus:3;mem:64', 'cpus:9;mem:64'], [tasks(1, { cpus: 4 })]);
    const reasons = (): string[] => [...allocator.explainWaiting('f', 0)].flat().map(({ reason }) => reason);
    assert.deepEqual(reasons(), ['demand', 'next']);
    const { asked } = allocator.explain(0, true);
    assert.deepEqual(
      asked.map(({ agentId, reason }) => [agentId, reason]),
      [
        ['a1', 'demand'],
        ['a2', 'offered'],
      ],
    );
    allocator.run(0);
    assert.deepEqual(reasons(), ['met', 'met']);
  });
}

test('invalid demands are rejected with the field, the value and a fix', () => {
  const allocator = cluster(ENGINES[0]!.factory, [], null);
  const cpus = new Map([['cpus', 1000]]);
  const racks = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11];
  const cases: readonly (readonly [requests: unknown, message: RegExp])[] = [
    ['all', /requests.*not a list/],
    [[null], /requests\[0\].*not an object/],
    [[{ resources: ['cpus'], count: 1 }], /requests\[0\]\.resources.*write \{ cpus: 1 \}/],
    [[{ resources: new Map(), count: 1 }], /requests\[0\]\.resources.*empty/],
    [[{ resources: new Map([['cpus', 0]]), count: 1 }], /requests\[0\]\.resources\.cpus.*it is 0/],
    [[{ resources: new Map([['cpus', 0.5]]), count: 1 }], /requests\[0\]\.resources\.cpus.*thousandths/],
    [[{ resources: cpus, count: 0 }], /requests\[0\]\.count.*0.*1 to 1000000/],
    [[{ resources: cpus, count: 2_000_000 }], /requests\[0\]\.count.*1 to 1000000/],
    [
      [
        { resources: cpus, count: 1 },
        { resources: cpus, count: 1, near: 'rack' },
      ],
      /requests\[1\]\.near.*not a gang/,
    ],
    [[{ resources: cpus, count: 1, priority: 0.5 }], /requests\[0\]\.priority.*0\.5.*not a priority/],
    [[{ resources: cpus, count: 1, durationMs: 0 }], /requests\[0\]\.durationMs.*not a duration/],
    [
      [
        { resources: cpus, count: 1 },
        { resources: cpus, count: 1, priority: 1 },
      ],
      /requests\[1\]\.priority.*first/,
    ],
    [[{ resources: cpus, count: 1, constraint: {} }], /requests\[0\]\.constraint.*no such field/],
    [[{ resources: cpus, count: 1, constraints: {} }], /requests\[0\]\.constraints\.groups.*missing/],
    [racks.map((rack) => ({ resources: cpus, count: 1, constraints: inRack(rack) })), /more than 10 different con/],
    [Array.from({ length: 101 }, () => ({ resources: cpus, count: 1 })), /101.*more than 100 requests/],
  ];
  const before = JSON.stringify(allocator.snapshot());
  for (const [requests, message] of cases) {
    const isRight = (error: unknown): boolean => error instanceof MeteError && message.test(error.message);
    assert.throws(() => allocator.setDemand('f', 'r', requests as DemandRequest[]), isRight, String(message));
  }
  assert.throws(() => allocator.setDemand('f', 'other', []), /not subscribed/);
  assert.throws(() => allocator.updateFramework('f', { roles: ['r'], demand: { s: [] } }), /has no such role/);
  assert.equal(JSON.stringify(allocator.snapshot()), before);
});
