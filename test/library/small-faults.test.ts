/** What programs meet first when they use the library wrongly, or look at its values. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { inspect } from 'node:util';
import {
  HierarchicalAllocator,
  parseResources,
  parseResourcesJson,
  quantitiesFromRecord,
  SchedulerDriver,
} from '../../src/index.js';

const scheduler = { resourceOffers: (): void => undefined };
const frameworkInfo = { user: 'u', name: 'mine' };

test('resources are printed as text, and their amounts have units', () => {
  const resources = parseResources('cpus:4;mem:8192');
  assert.equal(inspect({ resources }), '{ resources: cpus:4; mem:8192 }');
  assert.deepEqual([resources.amount('cpus'), resources.get('cpus'), resources.amount('gpus')], [4, 4000, 0]);
});

test('demand may have plain amounts', () => {
  const allocator = new HierarchicalAllocator({ engine: 'typescript' });
  allocator.addAgent({ id: 'a', total: parseResources('cpus:4;mem:1024') });
  allocator.addFramework({ id: 'f', roles: ['r'], capabilities: ['MULTI_ROLE'] });
  allocator.setDemand('f', 'r', [{ resources: { cpus: 1, mem: 64 }, count: 2 }]);
  assert.equal(allocator.run(0).offers[0]?.resources.amount('cpus'), 2);
  assert.throws(() => allocator.setDemand('f', 'r', [{ resources: {}, count: 1 }]), /it is empty/);
  assert.throws(() => allocator.setDemand('f', 'r', [{ resources: { cpus: -1 }, count: 1 }]), /cpus/);
});

test('demand, guarantees and limits may be plain amounts or Resources', () => {
  const forms = [{ cpus: 2, mem: 64 }, parseResources('cpus:2;mem:64'), quantitiesFromRecord({ cpus: 2, mem: 64 })];
  const snapshots = forms.map((amounts) => {
    const allocator = new HierarchicalAllocator({ engine: 'typescript' });
    const quota = { guarantees: amounts, limits: amounts };
    allocator.recover(0, new Map([['q', quota]]));
    allocator.addAgent({ id: 'a', total: parseResources('cpus:8;mem:1024') });
    allocator.addFramework({ id: 'f', roles: ['r'], demand: { r: [{ resources: amounts, count: 3 }] } });
    allocator.updateQuota('r', quota);
    allocator.updateQuotas(new Map([['s', quota]]));
    assert.equal(allocator.run(0).offers[0]?.resources.toString(), 'cpus:2; mem:64');
    return allocator.snapshot();
  });
  assert.deepEqual(snapshots, [snapshots[2], snapshots[2], snapshots[2]]);
});

test('a plain limit may be 0, a demand counts ports, and amounts that would be dropped are refused', () => {
  const allocator = new HierarchicalAllocator({ engine: 'typescript' });
  const ports = parseResources('ports:[1-2]');
  allocator.updateQuota('r', { guarantees: {}, limits: { gpus: 0 } });
  assert.deepEqual([...allocator.role('r').limits], [['gpus', 0]]);
  assert.throws(() => allocator.updateQuota('r', { guarantees: ports, limits: {} }), { code: 'INVALID_QUOTA' });
  assert.throws(() => allocator.updateQuota('r', { guarantees: { cpus: -1 }, limits: {} }), { code: 'INVALID_QUOTA' });

  allocator.addFramework({ id: 'f', roles: ['r'], demand: { r: [{ resources: ports, count: 1 }] } });
  assert.deepEqual([...allocator.framework('f').demand.get('r')![0]!.resources], [['ports', 2000]]);
  const resources = parseResourcesJson([{ name: 'cpus', type: 'SCALAR', scalar: { value: 1 }, revocable: {} }]);
  assert.throws(() => allocator.setDemand('f', 'r', [{ resources, count: 1 }]), /revocable/);
});

for (const engine of ['typescript', 'auto'] as const) {
  test(`a closed allocator says so (${engine})`, () => {
    const allocator = new HierarchicalAllocator({ engine });
    allocator.close();
    allocator.close();
    assert.throws(() => allocator.run(0), { code: 'UNAVAILABLE', message: /close\(\) was called/ });
    assert.throws(() => allocator.addAgent({ id: 'a', total: parseResources('cpus:4') }), { code: 'UNAVAILABLE' });
  });
}

test('masters may be a text', async () => {
  const driver = new SchedulerDriver(scheduler, { masters: '127.0.0.1:9, 127.0.0.1:10', frameworkInfo });
  const ended = driver.run();
  driver.stop();
  assert.deepEqual(await ended, { error: null });
  assert.throws(() => new SchedulerDriver(scheduler, { masters: '', frameworkInfo }), /master.*it is missing/);
});

test('a driver without a log warns that there is no master', async () => {
  const driver = new SchedulerDriver(scheduler, { masters: '127.0.0.1:9', frameworkInfo });
  const warned = once(process, 'warning') as Promise<[Error]>;
  const ended = driver.run();
  const [warning] = await warned;
  assert.match(warning.message, /^mine: not connected to a master: /);
  driver.stop();
  await ended;
});

test('calls before the start of a driver are reported', () => {
  const logged: string[] = [];
  const log = (_level: string, text: string): void => void logged.push(text);
  const driver = new SchedulerDriver({ ...scheduler, log }, { masters: '127.0.0.1:9', frameworkInfo });
  driver.suppressOffers();
  driver.stop();
  assert.deepEqual(
    logged,
    ['SUPPRESS', 'stop()'].map((call) => `${call} is ignored: the driver is not started`),
  );
});
