/** Limits of the files of running executors. */
import assert from 'node:assert/strict';
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import type { AgentEvent } from '../../../src/agent/core/events.js';
import { checkDiskQuotas } from '../../../src/agent/shell/disk-quota.js';
import { rotateLogs } from '../../../src/agent/shell/log-rotation.js';
import type { TaskId } from '../../../src/protocol/schema/schema.js';
import { Resources } from '../../../src/resources/resources.js';
import { Harness, task } from '../core/harness.js';
import { startCluster } from './cluster.js';

const sandbox = mkdtempSync(join(tmpdir(), 'mete-logs-'));
after(() => rmSync(sandbox, { recursive: true, force: true }));

test('[C96] full logs are rotated, and only so many old ones are kept', async () => {
  const stdout = join(sandbox, 'stdout');
  writeFileSync(join(sandbox, 'other'), 'untouched by links');
  symlinkSync('other', join(sandbox, 'stderr'));
  for (const text of ['first', 'second', 'third', 'x']) {
    appendFileSync(stdout, text);
    await rotateLogs(sandbox, { maxBytes: 2, files: 2 });
  }
  const notes = '.stdout-rotated';
  assert.deepEqual(readdirSync(sandbox).sort(), [notes, 'other', 'stderr', 'stdout', 'stdout.1', 'stdout.2']);
  const texts = ['stdout', 'stdout.1', 'stdout.2'].map((name) => readFileSync(join(sandbox, name), 'utf8'));
  assert.deepEqual(texts, ['x', 'third', 'second']);
  assert.equal(readFileSync(join(sandbox, 'other'), 'utf8'), 'untouched by links');
});

test('[C96] logs are rotated if the work directory is a link, but not through links of tasks', async () => {
  const real = join(sandbox, 'real');
  const [own, other] = [join(real, 'tasks', 't'), join(sandbox, 'elsewhere')];
  for (const directory of [real, own, other]) {
    mkdirSync(directory, { recursive: true });
    writeFileSync(join(directory, 'stdout'), 'text');
  }
  symlinkSync(other, join(real, 'tasks', 'link'));
  symlinkSync(real, join(sandbox, 'linked'));
  await rotateLogs(join(sandbox, 'linked'), { maxBytes: 2, files: 1 });
  const sizes = [real, own, other].map((directory) => statSync(join(directory, 'stdout')).size);
  assert.deepEqual(sizes, [0, 0, 4]);
});

/** The events of one measurement. */
async function checked({ state }: Harness): Promise<AgentEvent[]> {
  const events: AgentEvent[] = [];
  const push = (event: AgentEvent): void => void events.push(event);
  await checkDiskQuotas({ state, push, now: () => 0, warn: (_text, error) => assert.fail(error) });
  return events;
}

test('[C84] the size of a persistent volume is no space for other files of its task', async () => {
  const resources = Resources.fromScalars({ cpus: 4, mem: 4096, disk: 200 });
  const agent = Harness.registered({ workDir: join(sandbox, 'agent'), resources });
  const disk = { name: 'disk', type: 'SCALAR', scalar: 1 } as const;
  const reservations = [{ type: 'DYNAMIC', role: 'dev' }] as const;
  const ofVolume = { persistence: { id: 'v' }, volume: { mode: 'RW', containerPath: 'data' } } as const;
  const volume = { ...disk, scalar: 100, reservations: [...reservations], disk: ofVolume };
  agent.fromMaster({ type: 'CHECKPOINT_RESOURCES', resources: [volume] });
  agent.run(task('t1', { resources: [disk, volume] }));
  agent.subscribe();
  const { containerId, directory } = agent.executor();
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, 'large'), Buffer.alloc(3 * 2 ** 20, 'x'));
  const [event] = await checked(agent);
  assert.ok(event?.type === 'ExecutorLimited' && event.containerId === containerId);
  assert.match(event.message, /^Disk usage \([3-6]MB\) exceeds quota \(1MB\)$/);
});

test('[C84] changes to the images and image volumes of an executor and its tasks count', async () => {
  const workDir = join(sandbox, 'agent-with-images');
  const agent = Harness.registered({ workDir, resources: Resources.fromScalars({ cpus: 4, mem: 4096, disk: 200 }) });
  agent.run(task('t1', { resources: [{ name: 'disk', type: 'SCALAR', scalar: 5 }] }));
  agent.subscribe();
  const { containerId, directory } = agent.executor();
  mkdirSync(directory, { recursive: true });
  const places = [`${containerId}/changes`, `${containerId}/volumes/0/changes`, `${containerId}.t1/volumes/1/changes`];
  for (const place of places) {
    assert.deepEqual(await checked(agent), [], 'less than the quota');
    const changes = join(workDir, 'provisioner/containers', place);
    mkdirSync(changes, { recursive: true });
    writeFileSync(join(changes, 'large'), Buffer.alloc(2 * 2 ** 20, 'x'));
  }
  const [event] = await checked(agent);
  assert.ok(event?.type === 'ExecutorLimited');
  assert.match(event.message, /^Disk usage \([67]MB\) exceeds quota \(5MB\)$/);
});

test('[C84] a task that uses more than its disk resource fails for that reason', async () => {
  const cluster = await startCluster();
  try {
    await cluster.addAgent({ sandboxLimits: { enforcesDisk: true, logs: null, intervalMs: 50 } });
    const scheduler = await cluster.addFramework();
    const resources = Object.entries({ cpus: 0.1, mem: 32, disk: 2 });
    await scheduler.launch([
      {
        taskId: 'writer' as TaskId,
        command: { value: 'dd if=/dev/zero of=large bs=1M count=5; sleep 1000' },
        resources: resources.map(([name, scalar]) => ({ name, type: 'SCALAR' as const, scalar })),
      },
    ]);
    const { state, reason, message = '' } = await scheduler.ended('writer');
    assert.deepEqual([state, reason], ['TASK_FAILED', 'REASON_CONTAINER_LIMITATION_DISK']);
    assert.match(message, /^Disk usage \([3-6]MB\) exceeds quota \(2MB\)$/);
  } finally {
    await cluster.close();
  }
});
