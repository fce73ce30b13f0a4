/** Stored data of earlier releases is read in today's form. test/compat/stored-data.test.ts opens real data. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MasterInfo } from '../../src/protocol/messages/framework.js';
import type { CheckpointRecord } from '../../src/protocol/stored/checkpoint.js';
import { runIn } from '../../src/protocol/stored/job-runs.js';
import { noJobs } from '../../src/protocol/stored/jobs.js';
import { migrateRecord } from '../../src/protocol/stored/migrations/checkpoint.js';
import { migrateFacts } from '../../src/protocol/stored/migrations/job-archive.js';
import { migrateJobs } from '../../src/protocol/stored/migrations/jobs.js';
import { migrateEvent } from '../../src/protocol/stored/migrations/journal.js';
import { migrateBackup } from '../../src/protocol/stored/migrations/registry.js';
import { migrateNote } from '../../src/protocol/stored/migrations/sequences.js';
import { isFormerVolumeId, lastUnstampedOf } from '../../src/protocol/stored/migrations/stamps.js';
import { type Digest, digestOf, plus, printDigest } from '../../src/protocol/stored/registry-digest.js';
import { readRegistry, REGISTRY_FORM } from '../../src/protocol/stored/registry-form.js';
import { restoreRegistry } from '../../src/protocol/stored/registry-snapshot.js';

const LEADER = { id: 'M1', ip: 0, port: 5050 } as MasterInfo;
const DELETED = [{ name: 'gone', role: '*', number: 7, frameworkId: 'F1', lastLaunchMs: 1e12 }];
const DELETED_BY_ID = [{ name: 'gone', role: '*', id: 'n7' }];

function jobOf(name: string, spec: object = {}, more: object = {}) {
  return {
    spec: { name, command: 'new', ...spec },
    revision: 2,
    version: 2,
    createdMs: 1e12,
    changedMs: 2e12,
    ...more,
  };
}

const PREVIOUS = { spec: { name: 'web', command: 'old' }, revision: 2 };
const VERSION = { revision: 1, spec: PREVIOUS.spec, healthy: true, replacedMs: 2e12 };

/** The entries of a registry as a release has stored them. */
function entriesOf(head: object, values: Record<string, unknown>): Map<string, Uint8Array> {
  const encode = (value: unknown): Uint8Array => new TextEncoder().encode(JSON.stringify(value));
  const entries = new Map(Object.entries(values).map(([key, value]) => [key, encode(value)]));
  const sum = [...entries].reduce<Digest>((all, [key, value]) => plus(all, digestOf(key, value)), [0, 0]);
  return entries.set('head', encode({ ...head, entries: entries.size, digest: printDigest(sum) }));
}

/** The jobs in some entries. Checks that the first write of a leader stores them in today's format. */
function opened(head: object, values: Record<string, unknown>) {
  const entries = entriesOf(head, values);
  const { registry, form } = readRegistry([...entries], 'test');
  const writes = form.writesOfLeader(LEADER);
  for (const [key, value] of writes) {
    if (value === null) entries.delete(key);
    else entries.set(key, value);
  }

  assert.equal(JSON.parse(Buffer.from(entries.get('head')!).toString()).form, REGISTRY_FORM);
  assert.deepEqual(readRegistry([...entries], 'test').registry.jobs, registry.jobs);
  return { ...registry.jobs, written: writes.map(([key]) => key).sort() };
}

test('ends of instances and lost notifications are read from their messages once, and other instances are not rewritten', () => {
  const gang = 'it was stopped with its gang, since instance 2 failed: ';
  const cases = [
    ['FAILED', 'Command exited with status 3', { exitCode: 3 }],
    ['WAITING', 'Command exited with status 0', { exitCode: 0 }],
    ['FAILED', `${gang}Command terminated with signal Killed`, { signal: 9, failedWith: 2 }],
    ['FAILED', `${gang}its health check failed: Command exited with status 1`, { failedWith: 2 }],
  ] as const;
  const { jobs, written } = opened(
    { form: 6, lastingForm: 4 },
    {
      'job/a': jobOf('a', {}, { message: 'it was skipped; a notification was not delivered: down' }),
      'instances/a/0': cases.map(([state, message], index) => ({ index, state, message })),
      'job/b': jobOf('b'),
      'instances/b/0': [{ index: 0, state: 'SUCCEEDED', message: 'Command exited with status 0' }],
    },
  );

  const expected = cases.map(([state, message, fields], index) => ({ index, state, message, ...fields }));
  assert.deepEqual([...jobs.get('a')!.instances.values()], expected);
  assert.equal(jobs.get('a')!.job.notificationLost, true);
  assert.deepEqual(written, ['head', 'instances/a/0', 'job/a', 'job/b', 'leader', 'leadership/former']);
});

test("the messages in today's format imply nothing", () => {
  const instance = { index: 0, state: 'FAILED', message: 'Command exited with status 3' };
  const { jobs } = opened({ form: REGISTRY_FORM }, { 'job/a': jobOf('a'), 'instances/a/0': [instance] });
  assert.deepEqual(jobs.get('a')!.instances.get(0), instance);
});

test('the late agents that 0.7.0 has stored as a script get an entry of their own', () => {
  const late = { unreported: ['S1'], deleted: DELETED };
  const { lateAgents, written } = opened({ form: 5 }, { 'shared/late-agents': { script: JSON.stringify(late) } });
  assert.deepEqual(
    [lateAgents, written],
    [{ ...late, deleted: DELETED_BY_ID }, ['head', 'late-agents', 'leader', 'shared/late-agents']],
  );
});

test('a job gets the same id in each migration, keeps its volume, and is not held by those that it has left', () => {
  const resource = { name: 'disk', type: 'SCALAR', scalar: 10, disk: { persistence: { id: 'db.0.m5x2k1aa' } } };
  const volumes = [{ index: 0, agentId: 'S1', resource, reserved: true }];
  const onAgent = ['db.0.m5x2k1aa', 'db.0.m9000000', 'db.1.m9000000'].map((id) => ({ id, role: 'db', sizeMb: 10 }));
  const values = {
    'agent/S1': { order: 1, unreachableTimeMs: 1e12, identity: { volumes: onAgent } },
    'job/db': jobOf('db', { role: 'db' }, { number: 4, volumes }),
    'job-numbers': { last: 9 },
  };

  const { jobs, leaderships } = opened({ form: 9 }, values);
  const added = {
    id: 'n4',
    createdSequence: 1e12,
    changedSequence: 2e12,
    runSequence: 1e12,
    formerLaunch: 2e12,
    outdatedVolumes: ['db.0.m9000000'],
  };
  assert.deepEqual([jobs.get('db')!.job, [...leaderships]], [{ ...values['job/db'], ...added }, [['former', 9]]]);
  assert.deepEqual(opened({ form: 9 }, values).jobs, jobs);
});

test('a run has the same sequence number in the registry, in a label and in a note', () => {
  const launchedMs = 1.5e12 + 7;
  const instances = [{ index: 0, state: 'LAUNCHED', taskId: `nightly.0.${launchedMs.toString(36)}`, agentId: 'S1' }];
  const job = jobOf('nightly', { schedule: '0 2 * * *' }, { runs: [{ state: 'RUNNING', startedMs: 1.5e12 + 0.5 }] });
  const entry = opened({ form: 9 }, { 'job/nightly': job, 'instances/nightly/0': instances }).jobs.get('nightly')!;
  assert.equal(entry.instances.get(0)!.launchedMs, launchedMs);

  const run = { number: 4, revision: 2, beginMs: 1.5e12, outline: { name: 'nightly' } };
  const label = runIn([{ key: 'mete.run', value: JSON.stringify(run) }])!;
  const note = migrateNote({ run, changedMs: 2e12 + 0.5 });
  assert.deepEqual(
    [entry.job.runSequence, note],
    [1.5e12, { run: label, changedMs: 2e12 + 0.5, changedSequence: 2e12 }],
  );
  assert.equal(label.sequence, 1.5e12);

  const facts = { jobName: 'nightly', ended: 2e9 };
  assert.deepEqual(migrateFacts(facts, ''), { ...facts, sequence: 2e12 });
});

test('tasks without a stamp can be later than a restore only if a former release has finished that', () => {
  const restores = [{ atMs: 5 }, { atMs: 5, settled: true, generation: 5 }, { atMs: 5, settled: true }];
  const limits = restores.map((restore) => lastUnstampedOf({ ...noJobs(), restore, lateAgents: { lastLaunchMs: 9 } }));
  assert.deepEqual(limits, [Infinity, Infinity, 9]);
});

test("a former volume counts as a job's only if a launch has named it", () => {
  const ids = ['db.0.m5x2k1aa', 'db.0.snapshot', 'db.0.original', 'db.0.old'];
  assert.deepEqual(ids.filter(isFormerVolumeId), ['db.0.m5x2k1aa']);
});

test('a migration does not hide a corrupted entry', () => {
  const entries = entriesOf({ form: 3 }, { 'job/web': jobOf('web', {}, { previous: 7 }) });
  assert.throws(() => readRegistry([...entries], 'test'), { code: 'REGISTRY_CORRUPT' });

  const changed = entriesOf({ form: 3 }, { 'job/web': jobOf('web') });
  changed.set('job/web', entriesOf({}, { job: jobOf('web', { count: 2 }) }).get('job')!);
  assert.throws(() => readRegistry([...changed], 'test'), { code: 'REGISTRY_CORRUPT' });
});

test('jobs of format 3 get their former version, their health, and the results of their predecessors', () => {
  const after = (...names: string[]) => ({ after: Object.fromEntries(names.map((name) => [name, 'ended'])) });
  const { jobs } = opened(
    { form: 3 },
    {
      'job/web': jobOf('web', { restart: 'always' }, { previous: PREVIOUS }),
      'instances/web/0': [{ index: 0, state: 'LAUNCHED', revision: 2, healthy: true }],
      'job/good': jobOf('good'),
      'instances/good/0': [{ index: 0, state: 'SUCCEEDED' }],
      'job/half': jobOf('half', { count: 2 }),
      'instances/half/0': [{ index: 0, state: 'SUCCEEDED' }],
      'job/cut': jobOf('cut', { count: 2 }, { stopped: true }),
      'job/nightly': jobOf('nightly', { schedule: '@daily' }, { runs: [{ state: 'FAILED', startedMs: 1e12 }] }),
      'job/waits': jobOf('waits', after('web', 'good', 'half', 'cut', 'nightly')),
      'job/ran': jobOf('ran', after('cut', 'removed')),
      'instances/ran/0': [{ index: 0, state: 'SUCCEEDED' }],
    },
  );

  const { job: web, versions } = jobs.get('web')!;
  assert.deepEqual([web.wasHealthy, 'previous' in web, [...versions.values()]], [true, false, [VERSION]]);

  const input = (succeeded: boolean, used: boolean) => ({ succeeded, used });
  const [waits, ran] = [jobs.get('waits')!.job, jobs.get('ran')!.job];
  assert.deepEqual(waits.inputs, { good: input(true, false), cut: input(false, false), nightly: input(false, false) });
  assert.deepEqual(ran.inputs, { cut: input(false, true), removed: input(true, true) });
  assert.deepEqual([waits.held, ran.held], [true, undefined]);
});

test('backups and the registries in journals are migrated, too', () => {
  const instances = [{ index: 0, state: 'FAILED', message: 'Command exited with status 3' }];
  const registry = { agents: [], jobs: [{ job: jobOf('web', {}, { previous: PREVIOUS }), instances }] };

  const restored = restoreRegistry(migrateBackup({ registry, deletedJobs: DELETED }));
  migrateJobs(restored);
  const { jobs } = restored;
  const web = jobs.jobs.get('web')!;
  assert.deepEqual(
    [jobs.lateAgents, web.versions.get(1), web.instances.get(0)!.exitCode],
    [{ deleted: DELETED_BY_ID }, VERSION, 3],
  );

  const recovered = restoreRegistry(migrateEvent({ type: 'RegistryRecovered', registry }).registry);
  assert.deepEqual(recovered.jobs.jobs.get('web')!.versions.get(1), VERSION);
});

test('checkpoints and journals mark the framework of jobs, and statuses get their exits', () => {
  const [jobs, other] = [
    { user: 'root', name: 'mete jobs' },
    { user: 'root', name: 'mete jobs (external)' },
  ];
  const marked = { ...jobs, runsJobs: true };
  assert.deepEqual(migrateRecord({ type: 'FRAMEWORK', frameworkInfo: jobs }), {
    type: 'FRAMEWORK',
    frameworkInfo: marked,
  });

  const event = { type: 'MessageReceived', message: { type: 'REREGISTER_AGENT', frameworks: [jobs, other] } };
  assert.deepEqual(migrateEvent(event).message.frameworks, [marked, other]);

  const status = { taskId: 't', state: 'TASK_FAILED', message: 'Command exited with status 3' };
  const recordOf = (given: object) => ({ type: 'UPDATE', update: { status: given } }) as CheckpointRecord;
  assert.deepEqual(migrateRecord(recordOf(status)), recordOf({ ...status, exitCode: 3 }));
});
