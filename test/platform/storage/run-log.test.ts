/** The log of an agent's tasks: committed data survives interruptions, corruption is reported. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { MeteError } from '../../../src/base/errors.js';
import type { CheckpointRecord } from '../../../src/protocol/stored/checkpoint.js';
import { RunLog } from '../../../src/platform/storage/run-log.js';

const boot = (bootId: string): CheckpointRecord => ({ type: 'BOOT', bootId });

function pathFor(t: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), 'mete-run-log-'));
  t.after(() => rmSync(directory, { recursive: true, force: true }));
  return join(directory, 'runs.log');
}

/** Entries as a plain object. */
function contentOf(path: string): Record<string, string> {
  const { entries, damage } = new RunLog(path).read();
  assert.deepEqual(damage, []);
  return Object.fromEntries(entries.map(([key, record]) => [key, record.type === 'BOOT' ? record.bootId : '']));
}

test('[C61] a reopened log has all committed records, without removed keys and prefixes', async (t) => {
  const path = pathFor(t);
  const log = new RunLog(path);
  await log.commit([
    { key: 'frameworks/f/framework.info', record: boot('a') },
    { key: 'runs/c/executor.info', record: boot('b') },
    { key: 'runs/c/tasks/\u{1f600}…1/task.info', record: boot('c') },
    { key: 'runs/c/tasks/t2/task.info', record: boot('d') },
    { key: 'runs/d/tasks/t3/task.info', record: boot('e') },
    { key: 'runs/d/tasks/t3/updates/00000000', record: boot('f') },
  ]);
  const second = log.commit([
    { key: 'runs/c/tasks/t2/', record: null },
    { key: 'runs/c/executor.info', record: boot('g') },
    { key: 'runs/d/tasks/t3/updates/00000000', record: null },
  ]);
  assert.equal(second, null, 'the commit is synchronous');
  const rest = {
    'frameworks/f/framework.info': 'a',
    'runs/c/executor.info': 'g',
    'runs/c/tasks/\u{1f600}…1/task.info': 'c',
    'runs/d/tasks/t3/task.info': 'e',
  };
  assert.deepEqual(contentOf(path), rest);
  await log.close();
  const again = new RunLog(path);
  await again.commit([{ key: 'runs/c/', record: null }]);
  assert.deepEqual(contentOf(path), { 'frameworks/f/framework.info': 'a', 'runs/d/tasks/t3/task.info': 'e' });
  await again.commit([{ key: 'runs/', record: null }]);
  assert.deepEqual(contentOf(path), { 'frameworks/f/framework.info': 'a' });
  await again.close();
});

test('[C64] a truncated log has all commits before the cut, and none in part', async (t) => {
  const path = pathFor(t);
  const log = new RunLog(path);
  const sizes: number[] = [];
  for (let n = 0; n < 20; n++) {
    await log.commit([0, 1].map((i) => ({ key: `runs/c/tasks/${n}/${i}`, record: boot(`${n}`.repeat(n)) })));
    sizes.push(statSync(path).size);
  }
  await log.close();
  const whole = readFileSync(path);
  for (let cut = sizes[0]!; cut <= whole.length; cut += 7) {
    writeFileSync(path, whole.subarray(0, cut));
    const commits = sizes.filter((size) => size <= cut).length;
    assert.equal(Object.keys(contentOf(path)).length, 2 * commits, `cut at ${cut}`);
  }
  // Commits after a restart are not lost behind the cut.
  writeFileSync(path, whole.subarray(0, sizes[0]! + 5));
  const again = new RunLog(path);
  await again.commit([{ key: 'runs/c/tasks/x/0', record: boot('x') }]);
  await again.commit([{ key: 'runs/c/tasks/y/0', record: boot('y') }]);
  await again.close();
  assert.deepEqual(
    Object.keys(contentOf(path)).map((key) => key.split('/')[3]),
    ['0', '0', 'x', 'y'],
  );
});

test('[C64] corruption is reported; unaffected commits are read', async (t) => {
  const path = pathFor(t);
  const log = new RunLog(path);
  const sizes: number[] = [];
  for (const name of ['a', 'b', 'c']) {
    await log.commit([{ key: `runs/${name}/executor.info`, record: boot(name) }]);
    sizes.push(statSync(path).size);
  }
  await log.close();
  const whole = readFileSync(path);
  const names = ['runs/a/executor.info', 'runs/b/executor.info'];
  for (let at = sizes[0]!; at < whole.length; at++) {
    const bytes = Buffer.from(whole);
    bytes[at]! ^= 0x20;
    writeFileSync(path, bytes);
    const { entries, damage } = new RunLog(path).read();
    assert.equal(damage.length, 1, `at ${at}`);
    assert.ok(damage[0]!.includes(path));
    assert.equal(entries[0]![0], names[0]);
    const before = new RunLog(path).read({ upToDamage: true }).entries.map(([key]) => key);
    assert.deepEqual(before, at < sizes[1]! ? [names[0]] : names);
    const inHead = sizes.some((size) => at >= size && at < size + 12);
    if (!inHead) assert.equal(entries.length, 2);
  }
});

test('reports a missing or invalid log; rejects a newer or unreadable one', async (t) => {
  const path = pathFor(t);
  for (const content of ['', 'something else']) {
    writeFileSync(path, content);
    assert.deepEqual(new RunLog(path).read(), { entries: [], damage: [`${path}: invalid file header`] });
  }
  const isRefusal = (code: string) => (error: Error) =>
    error instanceof MeteError && error.code === code && error.message.includes(path) && error.hint !== '';
  writeFileSync(path, 'mete runs 2\n');
  assert.throws(() => new RunLog(path).read(), isRefusal('CHECKPOINT_TOO_NEW'));
  const nowhere = new RunLog(join(path, 'below'));
  assert.throws(() => nowhere.read(), { code: 'CHECKPOINT_FAILED' });
  rmSync(path);
  assert.deepEqual(new RunLog(path).read().damage, [`${path}: file missing`]);
  const blocked = new RunLog(join(`${path}-none`, 'runs.log'));
  await assert.rejects(async () => blocked.commit([{ key: 'runs/', record: null }]), { code: 'CHECKPOINT_FAILED' });
});

test('compaction limits the size of the log; commits during a compaction stay in order', async (t) => {
  const path = pathFor(t);
  const log = new RunLog(path);
  const text = 'x'.repeat(60_000);
  const stored: Promise<void>[] = [];
  const commit = (key: string, record: CheckpointRecord | null): void => {
    stored.push(log.commit([{ key, record }]) ?? Promise.resolve());
  };
  let largest = 0;
  for (let n = 0; n < 1000; n++) {
    commit(`runs/c/tasks/${n}/task.info`, boot(text));
    commit(`runs/c/tasks/${n}/`, null);
    if (n % 100 === 0) await Promise.all(stored);
    if (n > 0) largest = Math.max(largest, statSync(path).size);
  }
  await Promise.all(stored);
  await log.commit([{ key: 'runs/c/executor.info', record: boot('last') }]);
  await log.close();
  assert.ok(largest < 20_000_000, `${largest} bytes`);
  assert.deepEqual(contentOf(path), { 'runs/c/executor.info': 'last' });
});
