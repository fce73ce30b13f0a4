/** Jobs in the registry: after random operations the stored registry equals the current one, and backups keep them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../../property.js';
import type { AgentId, FrameworkId } from '../../../src/protocol/schema/schema.js';
import type { JobOperation, StoredInstance, StoredJob } from '../../../src/protocol/stored/jobs.js';
import { applyToRegistry, emptyRegistry } from '../../../src/protocol/stored/registry.js';
import { restoreRegistry, snapshotRegistry } from '../../../src/protocol/stored/registry-snapshot.js';
import { readRegistry, RegistryForm } from '../../../src/protocol/stored/registry-form.js';
import { refuses } from '../../resources/refuses.js';
import { seedCount } from '../../seeds.js';

const names = fc.constantFrom('web', 'web-1', 'sweep');
const indices = fc.integer({ min: 0, max: 300 });

const jobOf = (name: string, version: number): StoredJob => {
  const spec = { name, command: 'x', env: { B: '1', A: '2' } };
  return { spec, revision: 1, version, createdMs: 1.7e12, changedMs: 1.7e12 };
};

const operations = fc.oneof<fc.Arbitrary<JobOperation>[]>(
  fc.tuple(names, fc.nat(9)).map(([name, version]) => ({ type: 'SET_JOB', job: jobOf(name, version) })),
  names.map((name) => ({ type: 'REMOVE_JOB', name })),
  fc
    .tuple(names, fc.nat(3))
    .map(([id, last]) => ({ type: 'SET_LEADERSHIP', id, ...(last > 0 && { lastLaunch: last }) })),
  names.map((name) => ({ type: 'ADD_DELETED_JOBS', jobs: [{ name, role: '*', id: name }] })),
  fc.tuple(names, fc.array(indices), fc.array(indices)).map(([name, added, removed]) => {
    const instances = added.map((index): StoredInstance => ({ index, state: 'LAUNCHED', revision: 1 }));
    return { type: 'SET_INSTANCES', name, instances, removed };
  }),
  fc.tuple(names, fc.array(fc.nat(12)), fc.array(fc.nat(12))).map(([name, revisions, removed]) => {
    const { spec } = jobOf(name, 1);
    const added = revisions.map((revision) => ({ revision, spec, healthy: true, replacedMs: 1e12 }));
    return { type: 'SET_VERSIONS', name, added, removed };
  }),
  names.map((name) => ({ type: 'SET_JOB_FRAMEWORK', principal: name, frameworkId: `F-${name}` as FrameworkId })),
);

/** The entries of a storage after writes. */
function stored(batches: readonly (readonly JobOperation[])[]) {
  const registry = emptyRegistry();
  const form = new RegistryForm(registry);
  const entries = new Map<string, Uint8Array>();
  for (const batch of batches) {
    const changed = batch.filter((operation) => {
      const outcome = applyToRegistry(registry, operation);
      return outcome.ok && outcome.changed;
    });
    for (const [key, value] of form.writesOf(changed)) {
      if (value === null) entries.delete(key);
      else entries.set(key, value);
    }
  }
  return { registry, entries, form };
}

test('after random operations the stored jobs equal the current ones', async () => {
  await fc.assert(
    fc.property(fc.array(fc.array(operations, { maxLength: 4 }), { minLength: 1, maxLength: 12 }), (batches) => {
      const { registry, entries } = stored(batches);
      const read = readRegistry([...entries], 'memory');
      assert.deepEqual(read.registry.jobs, registry.jobs);
      assert.deepEqual(restoreRegistry(JSON.parse(JSON.stringify(snapshotRegistry(registry)))).jobs, registry.jobs);
      const anew = new Map(new RegistryForm(read.registry).writesOfAll());
      assert.deepEqual([...anew.keys()].sort(), [...entries.keys()].sort());
    }),
  );
});

test('an instance without its job is reported', () => {
  const instances = [{ index: 0, state: 'LAUNCHED' as const }];
  const { entries } = stored([
    [
      { type: 'SET_JOB', job: jobOf('web', 1) },
      { type: 'SET_INSTANCES', name: 'web', instances, removed: [] },
    ],
  ]);
  entries.delete('job/web');
  refuses('REGISTRY_CORRUPT', () => readRegistry([...entries], 'memory'), 'belongs to no job');
});

function batchJob(name: string, principal: string, variant: number): StoredJob {
  const env = { MODULES: String(variant % 2).repeat(15_000), SLURM_JOB_DEPENDENCY: String(variant) };
  return { ...jobOf(name, 1), principal, spec: { name, script: `#!${String(variant % 3).repeat(2000)}`, env } };
}

test('equal environments and scripts are stored once, and count once for each principal', () => {
  const jobs = Array.from({ length: 1000 }, (_, i) => batchJob(`j${i}`, i < 900 ? 'ann' : 'bob', 6 * i));
  const additions = jobs.map((job): JobOperation => ({ type: 'SET_JOB', job }));
  const { registry, entries, form } = stored([additions]);
  assert.ok(form.bytes < 400_000);
  assert.ok(form.bytesOf('bob') > 17_000 && form.bytesOf('bob') < 60_000);

  const read = readRegistry([...entries], 'memory');
  assert.deepEqual(read.registry.jobs, registry.jobs);
  assert.equal(read.form.bytesOf('ann'), form.bytesOf('ann'));

  const shared = [...entries.keys()].find((key) => key.startsWith('shared/'));
  const damaged = [...entries].filter(([key]) => key !== shared);
  assert.throws(() => readRegistry(damaged, 'memory'), { code: 'REGISTRY_CORRUPT' });
});

test('a shared entry lasts as long as a job or version uses it', async () => {
  const changes = fc
    .tuple(names, fc.constantFrom('ann', 'bob'), fc.nat(5), fc.nat(2))
    .map(([name, principal, variant, kind]): JobOperation => {
      const job = batchJob(name, principal, variant);
      const added = [{ revision: variant, spec: job.spec, healthy: true, replacedMs: 1e12 }];
      if (kind === 0) return { type: 'SET_VERSIONS', name, added, removed: [variant - 1] };
      return kind === 1 ? { type: 'SET_JOB', job } : { type: 'REMOVE_JOB', name };
    });
  const removals = ['web', 'web-1', 'sweep'].map((name): JobOperation => ({ type: 'REMOVE_JOB', name }));

  await fc.assert(
    fc.property(fc.array(fc.array(changes, { maxLength: 4 }), { minLength: 4 }), (batches) => {
      const { registry, entries } = stored(batches);
      const read = readRegistry([...entries], 'memory');
      assert.deepEqual(read.registry.jobs, registry.jobs);

      for (const removal of removals) applyToRegistry(read.registry, removal);
      for (const [key, value] of read.form.writesOf(removals)) if (value === null) entries.delete(key);
      assert.deepEqual([...entries.keys()].sort(), ['head']);
      assert.deepEqual([read.form.bytesOf('ann'), read.form.bytesOf('bob')], [0, 0]);
    }),
    { numRuns: seedCount(15) },
  );
});

test('awaited agents and deleted jobs are stored', () => {
  const unreported = ['A1' as AgentId];
  const deleted = [{ name: 'web', role: '*', principal: '', id: 'n1' }];
  const { entries } = stored([
    [{ type: 'SET_JOB_RESTORE', restore: { atMs: 1.7e12, settled: true } }],
    [{ type: 'SET_UNREPORTED_AGENTS', unreported }],
    [{ type: 'ADD_DELETED_JOBS', jobs: deleted }],
  ]);

  assert.deepEqual(readRegistry([...entries], 'memory').registry.jobs.lateAgents, { unreported, deleted });
});
