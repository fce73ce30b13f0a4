/** The registrar: batches, results, timeouts, stored data, and registries that it rejects. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../../property.js';
import type { RegistryBackend, RegistryWrite } from '../../../src/base/registry-backend.js';
import type { Registry, RegistryOperation } from '../../../src/protocol/stored/registry.js';
import { restoreRegistry, snapshotRegistry } from '../../../src/protocol/stored/registry-snapshot.js';
import { readRegistry, REGISTRY_FORM, RegistryForm } from '../../../src/protocol/stored/registry-form.js';
import type { AgentId } from '../../../src/protocol/schema/schema.js';
import { createMemoryBackend, emptyStore, type MemoryStore } from '../../../src/platform/storage/memory-backend.js';
import { openRegistrar, type Registrar } from '../../../src/platform/storage/registrar.js';
import { until } from '../../wait.js';
import { masterInfo } from './conformance.js';

const id = (name: string): AgentId => name as AgentId;
const admit = (name: string): RegistryOperation => {
  return { type: 'ADMIT_AGENT', agentInfo: { id: id(name), hostname: name } };
};

/** A backend whose commits complete when the test decides. */
interface Slow extends RegistryBackend {
  readonly commits: { readonly writes: readonly RegistryWrite[]; finish(error?: Error): void }[];
}

function slowBackend(store: MemoryStore = emptyStore()): Slow {
  const inner = createMemoryBackend(store);
  const commits: Slow['commits'] = [];
  return {
    ...inner,
    commits,
    commit: (version, writes) =>
      new Promise((resolve, reject) => {
        const finish = (error?: Error): void => {
          if (error !== undefined) reject(error);
          else inner.commit(version, writes).then(resolve, reject);
        };
        commits.push({ writes, finish });
      }),
  };
}

interface Opened {
  readonly registrar: Registrar;
  readonly failures: Error[];
}

async function open(backend: RegistryBackend, times: { fetch?: number; store?: number } = {}): Promise<Opened> {
  const failures: Error[] = [];
  const registrar = await openRegistrar({
    backend,
    leader: { ...masterInfo('M'), capabilities: [{ type: 'AGENT_DRAINING' }, { type: 'QUOTA_V2' }] },
    fetchTimeoutMs: times.fetch ?? 60_000,
    storeTimeoutMs: times.store ?? 60_000,
    onFailure: (error) => failures.push(error),
  });
  return { registrar, failures };
}

/** Opens a registrar on a slow backend; the first commit is that of the leader. */
async function openSlow(slow: Slow, times = {}): Promise<Opened> {
  const opening = open(slow, times);
  await until(() => slow.commits.length === 1);
  slow.commits[0]!.finish();
  return opening;
}

const settle = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const keysOf = (writes: readonly RegistryWrite[]): string[] => writes.map(([key]) => key);
const store = (registrar: Registrar, ...operations: RegistryOperation[]): Promise<boolean> =>
  new Promise((resolve) => registrar.store(operations, resolve));

test('[B19] operations during a write are batched into the next one; each gets its own result', async () => {
  const slow = slowBackend();
  const { registrar } = await openSlow(slow);
  const results: [string, boolean][] = [];
  const request = (name: string): void => registrar.store([admit(name)], (ok) => results.push([name, ok]));
  request('a');
  request('b');
  await until(() => slow.commits.length === 2);
  assert.deepEqual(keysOf(slow.commits[1]!.writes), ['agent/a', 'agent/b', 'head']);
  for (const name of ['c', 'a', 'd']) request(name);
  await settle();
  assert.equal(slow.commits.length, 2, 'one write at a time');
  assert.equal(registrar.metrics()['registrar/queued_operations'], 5);
  assert.deepEqual(results, []);
  slow.commits[1]!.finish();
  await until(() => slow.commits.length === 3);
  assert.deepEqual(results, [
    ['a', true],
    ['b', true],
  ]);
  assert.deepEqual(keysOf(slow.commits[2]!.writes), ['agent/c', 'agent/d', 'head']);
  slow.commits[2]!.finish();
  await until(() => results.length === 5);
  assert.deepEqual(results.slice(2), [
    ['c', true],
    ['a', false],
    ['d', true],
  ]);
  assert.equal(registrar.metrics()['registrar/queued_operations'], 0);
});

test('[B20] operations complete only after they are stored, and never after a failed write', async () => {
  const kept = emptyStore();
  const slow = slowBackend(kept);
  const { registrar, failures } = await openSlow(slow);
  let answers = 0;
  registrar.store([admit('a')], () => answers++);
  registrar.store([admit('a')], () => answers++);
  await until(() => slow.commits.length === 2);
  await settle();
  assert.equal(answers, 0, 'a refusal may follow from what is not stored yet');
  assert.equal(kept.version, 1);
  registrar.store([admit('b')], () => answers++);
  slow.commits[1]!.finish(new Error('the disk is on fire'));
  await until(() => failures.length === 1);
  registrar.store([admit('c')], () => answers++);
  await settle();
  assert.match(failures[0]!.message, /REGISTRY_UNAVAILABLE.*the disk is on fire/);
  assert.deepEqual([answers, slow.commits.length, failures.length], [0, 2, 1]);
  await registrar.close();
});

test('[E24] a write of a replaced leader fails without effect and without a result', async () => {
  const kept = emptyStore();
  const before = await open(createMemoryBackend(kept));
  const after = await open(createMemoryBackend(kept));
  assert.equal(await store(after.registrar, admit('a')), true);
  let answers = 0;
  before.registrar.store([admit('b')], () => answers++);
  await until(() => before.failures.length === 1);
  assert.match(before.failures[0]!.message, /REGISTRY_CONFLICT/);
  assert.deepEqual([answers, kept.entries.has('agent/a'), kept.entries.has('agent/b')], [0, true, false]);
  assert.equal(await store(after.registrar, admit('b')), true);
});

test('operations without a change are not written', async () => {
  const slow = slowBackend();
  const { registrar } = await openSlow(slow);
  assert.equal(await store(registrar, { type: 'REACTIVATE_AGENT', agentId: id('x') }), true);
  assert.equal(await store(registrar, { type: 'REMOVE_AGENT', agentId: id('x') }), false);
  assert.equal(slow.commits.length, 1);
});

test('[B18] timeouts of reads and writes stop the registrar; the error names the flag', async (t) => {
  const never: RegistryBackend = { ...createMemoryBackend(), load: () => new Promise(() => undefined) };
  await assert.rejects(open(never, { fetch: 1 }), /TIMED_OUT.*memory.*1ms.*--registry-fetch-timeout/);
  const stuck = slowBackend();
  await assert.rejects(open(stuck, { store: 1 }), /TIMED_OUT.*--registry-store-timeout/);
  const slow = slowBackend();
  const { registrar, failures } = await openSlow(slow);
  t.mock.timers.enable({ apis: ['setTimeout'] });
  let answered = false;
  registrar.store([admit('a')], () => (answered = true));
  while (slow.commits.length < 2) await settle();
  t.mock.timers.tick(60_000);
  while (failures.length === 0) await settle();
  assert.match(failures[0]!.message, /TIMED_OUT.*60000ms.*writing.*--registry-store-timeout/);
  slow.commits[1]!.finish();
  await settle();
  assert.equal(answered, false);
  await registrar.close();
});

test('[B180] registrar metrics: size, queue length, durations', async () => {
  const { registrar } = await open(createMemoryBackend());
  const before = registrar.metrics();
  assert.equal(before['registrar/log/recovered'], 1);
  assert.ok(before['registrar/state_fetch_ms']! >= 0);
  assert.equal('registrar/state_store_ms' in before, false);
  await store(registrar, admit('a'));
  await store(registrar, admit('b'));
  const after = registrar.metrics();
  assert.ok(after['registrar/registry_size_bytes']! > before['registrar/registry_size_bytes']!);
  assert.equal(after['registrar/state_store_ms/count'], 2);
  for (const name of ['', '/min', '/max', '/p50', '/p90', '/p95', '/p99', '/p999', '/p9999']) {
    assert.ok(after[`registrar/state_store_ms${name}`]! >= 0, name);
  }
});

const machine = { hostname: 'm1', ip: '10.0.0.1' };
const ALL: readonly RegistryOperation[] = [
  ...['a', 'b', 'c', 'd'].map(admit),
  { type: 'MARK_AGENT_UNREACHABLE', agentId: id('b'), unreachableTimeMs: 1.5e12 },
  { type: 'MARK_AGENT_GONE', agentId: id('c'), goneTimeMs: 1.6e12 },
  { type: 'DRAIN_AGENT', agentId: id('a'), config: { maxGracePeriodMs: 60_000, markGone: true } },
  { type: 'DEACTIVATE_AGENT', agentId: id('d') },
  { type: 'UPDATE_WEIGHTS', weights: [{ role: 'ads/ä', weight: 2.5 }] },
  { type: 'UPDATE_QUOTA', configs: [{ role: 'web', guarantees: { cpus: 1 }, limits: { cpus: 4 } }] },
  {
    type: 'UPDATE_MAINTENANCE_SCHEDULE',
    schedule: { windows: [{ machineIds: [machine], unavailability: { startMs: 1.7e12, durationMs: 1_000 } }] },
  },
  { type: 'START_MAINTENANCE', machines: [machine] },
];

test('[B16] stores agents in all states, drains, weights, quotas, maintenance and the leader', async () => {
  const kept = emptyStore();
  const { registrar } = await open(createMemoryBackend(kept));
  assert.equal(await store(registrar, ...ALL), true);
  const read = readRegistry([...kept.entries], 'memory');
  assert.deepEqual(snapshotRegistry(read.registry), snapshotRegistry(registrar.registry));
  assert.equal(read.leader?.id, 'M');
  assert.deepEqual([...read.registry.minimumCapabilities].sort(), ['AGENT_DRAINING', 'QUOTA_V2']);
  const next = await open(createMemoryBackend(kept));
  assert.deepEqual(snapshotRegistry(next.registrar.registry), snapshotRegistry(registrar.registry));
});

test('stores past use of roles', async () => {
  const kept = emptyStore();
  const { registrar } = await open(createMemoryBackend(kept));
  const usages = { atMs: 1.7e12, roles: [{ role: 'ads', usage: 0.5, ownUsage: 0.25 }] };
  await store(registrar, { type: 'UPDATE_ROLE_USAGES', usages });
  const { registry } = (await open(createMemoryBackend(kept))).registrar;
  assert.deepEqual(registry.roleUsages, usages);
});

test('stores principals of agents', async () => {
  const kept = emptyStore();
  const { registrar } = await open(createMemoryBackend(kept));
  await store(registrar, { type: 'ADMIT_AGENT', agentInfo: { id: id('x'), hostname: 'x' }, principal: 'm2' });
  await store(registrar, { type: 'MARK_AGENT_UNREACHABLE', agentId: id('x'), unreachableTimeMs: 5 });
  const next = (await open(createMemoryBackend(kept))).registrar;
  const { registry } = next;
  assert.deepEqual([...registry.principals], [[id('x'), 'm2']]);
  assert.deepEqual([...restoreRegistry(snapshotRegistry(registry)).principals], [[id('x'), 'm2']]);
  await store(next, { type: 'PRUNE_AGENTS', unreachable: [id('x')], gone: [] });
  assert.equal(registry.principals.size, 0);
});

test('[E27] stores no tasks, frameworks, offers or allocations', async () => {
  const kept = emptyStore();
  const { registrar } = await open(createMemoryBackend(kept));
  await store(registrar, ...ALL);
  const keys = [...kept.entries.keys()].map((key) => key.replace(/^agent\/.*/, 'agent')).sort();
  assert.deepEqual([...new Set(keys)], ['agent', 'head', 'leader', 'maintenance', 'quotas', 'weights']);
  const fields = [...kept.entries].flatMap(([key, value]) => {
    return key.startsWith('agent/') ? Object.keys(JSON.parse(Buffer.from(value).toString()) as object) : [];
  });
  const known = ['deactivated', 'draining', 'goneTimeMs', 'info', 'order', 'unreachableInfo', 'unreachableTimeMs'];
  assert.deepEqual([...new Set(fields)].sort(), known);
});

const names = fc.constantFrom('a', 'b', 'c', 'd', 'e');
const operations: fc.Arbitrary<RegistryOperation> = fc.oneof(
  names.map(admit),
  names.map((name): RegistryOperation => ({ type: 'MARK_AGENT_UNREACHABLE', agentId: id(name), unreachableTimeMs: 5 })),
  names.map((name): RegistryOperation => {
    return { type: 'MARK_AGENT_REACHABLE', agentInfo: { id: id(name), hostname: 'r' } };
  }),
  names.map((name): RegistryOperation => {
    return { type: 'UPDATE_AGENT', agentInfo: { id: id(name), hostname: name }, principal: `of ${name}` };
  }),
  names.map((name): RegistryOperation => ({ type: 'MARK_AGENT_GONE', agentId: id(name), goneTimeMs: 7 })),
  names.map((name): RegistryOperation => ({ type: 'REMOVE_AGENT', agentId: id(name) })),
  names.map((name): RegistryOperation => ({ type: 'DRAIN_AGENT', agentId: id(name), config: {} })),
  names.map((name): RegistryOperation => ({ type: 'REACTIVATE_AGENT', agentId: id(name) })),
  names.map((name): RegistryOperation => ({ type: 'PRUNE_AGENTS', unreachable: [id(name)], gone: [id(name)] })),
  names.map((role): RegistryOperation => ({ type: 'UPDATE_QUOTA', configs: [{ role, limits: { cpus: 2 } }] })),
  names.map((role): RegistryOperation => ({ type: 'UPDATE_QUOTA', configs: [{ role }] })),
);

/** A registry with sorted sets, for comparisons. */
function plain({ agents, principals, unreachable, gone, deactivated, draining, weights, quotas }: Registry): unknown {
  return [[...agents], principals, [...unreachable], [...gone], [...deactivated].sort(), draining, weights, quotas];
}

test('[B25] after random operations the stored registry equals the current one', async () => {
  await fc.assert(
    fc.property(fc.array(fc.array(operations, { maxLength: 4 }), { maxLength: 12 }), async (batches) => {
      const kept = emptyStore();
      const { registrar } = await open(createMemoryBackend(kept));
      for (const batch of batches) await store(registrar, ...batch);
      const { registry, form } = readRegistry([...kept.entries], 'memory');
      const sorted = (value: unknown): unknown =>
        value instanceof Map ? [...(value as Map<string, unknown>)].sort(([a], [b]) => (a < b ? -1 : 1)) : value;
      const read = (plain(registry) as unknown[]).map(sorted);
      assert.deepEqual(read, (plain(registrar.registry) as unknown[]).map(sorted));
      assert.deepEqual(Buffer.from(kept.entries.get('head')!).toString(), JSON.stringify(form.head()));
      // Equal content has equal bytes, except the positions in the order of changes.
      const anew = new Map(new RegistryForm(registry).writesOfAll());
      assert.deepEqual(anew.get('quotas') ?? null, kept.entries.get('quotas') ?? null);
    }),
    { numRuns: 200 },
  );
});

/** Stores an agent and a quota, changes the entries, and returns the error of the next open. */
async function tampered(change: (entries: Map<string, Uint8Array>) => void): Promise<string> {
  const kept = emptyStore();
  const { registrar } = await open(createMemoryBackend(kept));
  await store(registrar, ...ALL);
  change(kept.entries);
  return open(createMemoryBackend(kept)).then(
    () => 'it opened',
    (error: unknown) => String((error as Error).message),
  );
}

type Change = (value: Record<string, unknown>) => void;

function rewrite(entries: Map<string, Uint8Array>, key: string, change: Change): void {
  const value = JSON.parse(Buffer.from(entries.get(key)!).toString()) as Record<string, unknown>;
  change(value);
  entries.set(key, Buffer.from(JSON.stringify(value)));
}

test('rejects corrupted, unknown or newer data, with its name and a hint', async () => {
  const cases: [(entries: Map<string, Uint8Array>) => void, RegExp][] = [
    [(entries) => entries.delete('head'), /REGISTRY_CORRUPT.*its head is missing.*mete registry restore/],
    [(entries) => entries.delete('agent/a'), /REGISTRY_CORRUPT.*its head records/],
    [(entries) => entries.set('agent/a', entries.get('agent/d')!), /REGISTRY_CORRUPT.*agent a has this id/],
    [(entries) => rewrite(entries, 'agent/b', (v) => (v['unreachableTimeMs'] = 9)), /REGISTRY_CORRUPT.*digest/],
    [(entries) => rewrite(entries, 'agent/b', (v) => (v['tasks'] = [])), /REGISTRY_CORRUPT.*agent\/b\.tasks/],
    [(entries) => entries.set('agent/a', Buffer.from('{')), /REGISTRY_CORRUPT.*agent\/a.*not JSON/],
    [(entries) => entries.set('offers', Buffer.from('[]')), /REGISTRY_CORRUPT.*offers.*unknown key/],
    [
      (entries) => rewrite(entries, 'head', (v) => (v['form'] = REGISTRY_FORM + 1)),
      /REGISTRY_TOO_NEW.*format version is \d+.*or a later one/,
    ],
    [
      (entries) => rewrite(entries, 'head', (v) => (v['minimumCapabilities'] = ['TELEPATHY'])),
      /REGISTRY_TOO_NEW.*missing the following minimum capabilities: TELEPATHY/,
    ],
  ];
  for (const [change, text] of cases) assert.match(await tampered(change), text);
  assert.equal(await tampered(() => undefined), 'it opened');
});

test('a write waits beyond its timeout while the storage is full', async (t) => {
  const memory = createMemoryBackend();
  let space = Promise.resolve();
  let free = (): void => undefined;
  const backend = {
    ...memory,
    isFull: () => true,
    commit: (...args: Parameters<typeof memory.commit>) => space.then(() => memory.commit(...args)),
  };
  const onFull = t.mock.fn();
  const onFailure = t.mock.fn();
  const leader = masterInfo('one');
  const registrar = await openRegistrar({ backend, leader, fetchTimeoutMs: 50, storeTimeoutMs: 50, onFull, onFailure });

  space = new Promise((resolve) => (free = resolve));
  const stored = new Promise((done) => registrar.store([{ type: 'USE_JOB_NUMBERS', last: 1 }], done));
  await until(() => onFull.mock.callCount() >= 2);
  free();
  assert.deepEqual([await stored, onFailure.mock.callCount()], [true, 0]);
});

test('a write that was under way when the process was suspended gets its time again', async (t) => {
  const slow = slowBackend();
  const { registrar, failures } = await openSlow(slow);
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const stored = store(registrar, admit('a'));
  while (slow.commits.length < 2) await settle();

  const resumedMs = performance.now() + 600_000;
  t.mock.method(performance, 'now', () => resumedMs);
  t.mock.timers.tick(600_000);
  await settle();
  assert.deepEqual(failures, []);

  slow.commits[1]!.finish();
  assert.equal(await stored, true);
});

test('an unreachable agent keeps its attributes in the registry and in a backup, until it returns', async () => {
  const kept = emptyStore();
  const { registrar } = await open(createMemoryBackend(kept));
  const agentInfo = { id: id('a'), hostname: 'a', attributes: [{ name: 'partition', type: 'TEXT', text: 'big' }] };
  const described = () => {
    const { registry } = readRegistry([...kept.entries], 'memory');
    return [...restoreRegistry(snapshotRegistry(registry)).unreachableInfos.values()];
  };

  await store(registrar, { type: 'ADMIT_AGENT', agentInfo });
  await store(registrar, { type: 'MARK_AGENT_UNREACHABLE', agentId: id('a'), unreachableTimeMs: 5 });
  assert.deepEqual(described(), [agentInfo]);

  await store(registrar, { type: 'MARK_AGENT_REACHABLE', agentInfo });
  assert.deepEqual(described(), []);
});
