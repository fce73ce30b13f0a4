/** The checkpoint files of an agent are consistent, whatever interrupts a commit. */
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { KEYS } from '../../../src/agent/core/checkpoint.js';
import { type CheckpointFiles, openCheckpointFiles, RUN_LOG_FILE } from '../../../src/agent/shell/checkpoint-files.js';
import { forgetRun } from '../../../src/agent/shell/recover-containers.js';
import { CHECKPOINT_FORM, type CheckpointRecord } from '../../../src/protocol/stored/checkpoint.js';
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

test('[C61] the checkpoint of the last release gets the new format only when the agent registers', async (t) => {
  const directory = rootFor(t);
  t.after(() => rmSync(`${directory}-runtime`, { recursive: true, force: true }));
  const store = await openAgentStore(directory);
  await store.commit([{ key: KEYS.form, record: { type: 'FORM', form: 2 } }]);
  await store.close();

  const formAfter = async (key: string): Promise<number> => {
    const files = await openIn(directory);
    await files.commit([{ key, record: boot(key) }]);
    await files.close();
    const again = await openIn(directory);
    await again.close();
    return again.form;
  };
  assert.equal(await formAfter('runs/c/executor.info'), 2);
  assert.equal(await formAfter(KEYS.agent), CHECKPOINT_FORM);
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
