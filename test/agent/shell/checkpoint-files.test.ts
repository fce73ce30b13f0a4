/** The checkpoint files of an agent are consistent, whatever interrupts a commit. */
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { type CheckpointFiles, openCheckpointFiles, RUN_LOG_FILE } from '../../../src/agent/shell/checkpoint-files.js';
import { forgetRun } from '../../../src/agent/shell/recover-containers.js';
import type { CheckpointRecord } from '../../../src/protocol/stored/checkpoint.js';
import { openAgentStore } from '../../../src/platform/storage/agent-store.js';

const boot = (bootId: string): CheckpointRecord => ({ type: 'BOOT', bootId });

function rootFor(t: TestContext): string {
  const root = mkdtempSync(join(tmpdir(), 'mete-checkpoint-'));
  t.after(() => rmSync(root, { recursive: true, force: true }));
  return root;
}

function openIn(directory: string, more: { bootId?: string; onStep?: (step: string) => void } = {}) {
  const onRecordFailure = (error: Error): void => assert.fail(error);
  const runtimeDir = `${directory}-runtime`;
  return openCheckpointFiles({ directory, runtimeDir, bootId: 'now', onRecordFailure, ...more });
}

const keysOf = ({ entries }: CheckpointFiles): string[] => entries.map(([key]) => key).sort();

test('[C61] the checkpoint of an older version is migrated, also after interruptions', async (t) => {
  const root = rootFor(t);
  const old = join(root, 'old');
  mkdirSync(old);
  const store = await openAgentStore(old);
  const keys = ['agent.info', 'frameworks/f/framework.info', 'runs/c/executor.info', 'runs/c/tasks/t/task.info'];
  await store.commit(keys.map((key) => ({ key, record: boot(key) })));
  await store.close();
  let steps = 0;
  for (let stop = 1; ; stop++) {
    const directory = join(root, String(stop));
    cpSync(old, directory, { recursive: true });
    steps = 0;
    const onStep = (): void => {
      if (++steps === stop) throw new Error('stopped');
    };
    const stopped = await openIn(directory, { onStep }).then(
      (files) => files.close().then(() => false),
      () => true,
    );
    const files = await openIn(directory);
    assert.deepEqual([keysOf(files), files.unreadable], [keys, []], `stopped at step ${stop}`);
    await files.commit([{ key: 'runs/c/', record: null }]);
    await files.close();
    const again = await openIn(directory);
    assert.deepEqual(keysOf(again), keys.slice(0, 2));
    await again.close();
    if (!stopped) break;
  }
  assert.equal(steps, 3);
});

test('an agent that registers as a new one drops its operations but keeps reservations', async (t) => {
  const directory = join(rootFor(t), 'meta');
  const files = await openIn(directory);
  const keys = ['agent.info', 'boot_id', 'operations/u', 'resources.info', 'runs/c/executor.info'];
  await files.commit(keys.map((key) => ({ key, record: boot('now') })));
  await forgetRun(files);
  await files.close();
  const again = await openIn(directory);
  assert.deepEqual(keysOf(again), ['boot_id', 'resources.info']);
  await again.close();
});

test('[C64] a missing or corrupted log is an error; after a power failure the valid part is used', async (t) => {
  const directory = join(rootFor(t), 'meta');
  mkdirSync(directory);
  const path = join(directory, RUN_LOG_FILE);
  const first = await openIn(directory);
  await first.commit([{ key: 'boot_id', record: boot('now') }]);
  await first.commit([{ key: 'runs/a/executor.info', record: boot('a') }]);
  await first.close();
  const whole = join(directory, 'whole');
  cpSync(path, whole);

  rmSync(path);
  const gone = await openIn(directory);
  assert.deepEqual(gone.unreadable, [`${path}: file missing`]);
  await gone.close();

  cpSync(whole, path);
  writeFileSync(path, Buffer.alloc(100), { flag: 'a' });
  const damaged = await openIn(directory);
  assert.deepEqual([keysOf(damaged), damaged.unreadable.length], [['boot_id', 'runs/a/executor.info'], 1]);
  await damaged.close();
  const after = await openIn(directory, { bootId: 'later' });
  assert.deepEqual(keysOf(after), ['boot_id', 'runs/a/executor.info']);
  assert.deepEqual([after.unreadable.length, after.cutOff.length], [0, 1]);
  await after.close();
  const repaired = await openIn(directory);
  assert.deepEqual(repaired.unreadable, [], 'the log is repaired before the new boot id is recorded');
  await repaired.close();

  truncateSync(path, 3);
  const short = await openIn(directory);
  assert.deepEqual(short.unreadable, [`${path}: invalid file header`]);
  await short.close();
});
