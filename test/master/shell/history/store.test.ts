/** The history on disk: crashes, damage, a failing disk, several masters, and the bounds. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import fc from '../../../property.js';
import type { HistoryRecord } from '../../../../src/master/shell/history/record.js';
import type { HistoryStore } from '../../../../src/master/shell/history/store.js';
import { UsageReader } from '../../../../src/master/shell/history/usage.js';
import {
  BOUNDS,
  DAY,
  HOUR,
  idsOf,
  MONDAY,
  openStore,
  owner,
  record,
  recordsOf,
  temporaryDirectory,
  write,
} from './fixtures.js';

const namesIn = (directory: string): string[] => fs.readdirSync(directory).sort();
const firstIn = (directory: string): string => join(directory, namesIn(directory)[0]!);
const causesOf = ({ gaps }: HistoryStore): string[] => gaps.map(({ cause }) => cause);

test('a torn last block is ignored, and a corrupted one is a gap', async () => {
  const directory = temporaryDirectory();
  const { store } = await openStore(directory);
  for (const id of ['a', 'b', 'c', 'd']) await write(store, record(id, { name: `name of ${id}` }));
  const bytes = fs.readFileSync(firstIn(directory));
  assert.equal(fs.statSync(firstIn(directory)).mode & 0o077, 0);
  fs.writeFileSync(firstIn(directory), bytes.subarray(0, -3));
  const next = await openStore(directory, {}, 'm');
  await write(next.store, record('e'));
  assert.deepEqual([await idsOf(next.store), causesOf(next.store), next.log], [['a', 'b', 'c', 'e'], [], []]);
  bytes.write('x', bytes.indexOf('name of b'));
  fs.writeFileSync(firstIn(directory), bytes.subarray(0, -3));
  const last = await openStore(directory, {}, 'm');
  assert.deepEqual([await idsOf(last.store), causesOf(last.store)], [['a', 'c', 'e'], ['unreadable']]);
});

test('any corrupted byte of the last block, and a truncated file, is a gap; also while the master runs', async () => {
  const directory = temporaryDirectory();
  const { store } = await openStore(directory);
  await write(store, record('a'));
  const path = firstIn(directory);
  const { size } = fs.statSync(path);
  await write(store, record('b'));
  const bytes = fs.readFileSync(path);
  const next = await openStore(directory, {}, 'm');
  const expected = [['a'], ['unreadable']];
  for (let at = size; at < bytes.length; at++) {
    fs.writeFileSync(path, Buffer.from(bytes).fill(bytes[at]! ^ 0x40, at, at + 1));
    assert.deepEqual([await idsOf(next.store), causesOf(next.store)], expected, `byte ${at - size}`);
  }
  for (const length of [size, bytes.length - 3]) {
    fs.writeFileSync(path, bytes.subarray(0, length));
    const last = await openStore(directory, {}, 'm');
    assert.deepEqual([await idsOf(last.store), causesOf(last.store)], expected);
  }
});

test('records wait while the disk fails, and are written once; what does not fit is a gap', async () => {
  const directory = temporaryDirectory();
  const { store, log } = await openStore(directory, { maxUnwrittenBytes: 500 });
  await write(store, record('a'));
  const path = firstIn(directory);
  const before = fs.readFileSync(path);
  fs.rmSync(path);
  fs.mkdirSync(path);
  for (const id of ['b', 'c', 'd']) await write(store, record(id));
  assert.match(store.failure!, /EISDIR/);
  // The failed write has stored its first block, and a part of the second.
  const written = Buffer.concat(store.snapshot().unwritten.map(({ bytes }) => bytes));
  fs.rmdirSync(path);
  fs.writeFileSync(path, Buffer.concat([before, written.subarray(0, -10)]));
  assert.deepEqual(await idsOf(store), ['a', 'b', 'c']);
  await store.flush();
  assert.equal(store.failure, null);
  assert.deepEqual(
    log.map((line) => line.split(/[:,]/)[0]),
    ['failed to write the history', 'dropping records of the history', 'writing the history again'],
  );
  const next = await openStore(directory);
  assert.deepEqual([await idsOf(next.store), causesOf(next.store)], [['a', 'b', 'c'], ['write_failed']]);
});

test('goes on in a new file if the directory is removed', async () => {
  const directory = temporaryDirectory();
  const { store } = await openStore(directory);
  await write(store, record('a'));
  fs.rmSync(directory, { recursive: true });
  await write(store, record('b'));
  await store.flush();
  assert.deepEqual([await idsOf(store), store.failure], [['b'], null]);
});

test('ignores what a former leader writes late, and a leader with another directory is a gap', async () => {
  const directory = temporaryDirectory();
  const former = await openStore(directory, { masterId: 'former' });
  await write(former.store, record('a'));
  const next = await openStore(directory, { masterId: 'next' }, 'former');
  await write(next.store, record('b'));
  await write(former.store, record('b'));
  assert.deepEqual(causesOf(next.store), []);
  await openStore(directory, { masterId: 'last', nowMs: () => MONDAY + DAY }, 'elsewhere');
  const { store } = await openStore(directory, {}, 'last');
  assert.deepEqual(await idsOf(store), ['a', 'b']);
  assert.deepEqual(store.gaps, [{ fromMs: MONDAY + HOUR, toMs: MONDAY + DAY, cause: 'other_leader' }]);
});

test('a master that may have lost its leadership changes no file', async () => {
  const directory = temporaryDirectory();
  await write((await openStore(directory)).store, record('a'));
  const names = namesIn(directory);
  const { store } = await openStore(directory, { mayAct: () => false, nowMs: () => MONDAY + DAY, maxAgeMs: 1 });
  await write(store, record('b'));
  await store.trim();
  assert.deepEqual(namesIn(directory), names);
});

test('leaves files of a later format and foreign files alone', async () => {
  const directory = temporaryDirectory();
  await write((await openStore(directory)).store, record('a'));
  const later = [`${MONDAY + 1}.tasks`, 'notes.txt'];
  for (const name of later) fs.writeFileSync(join(directory, name), '{"format":2,"master":"m"}\nunknown');
  await write((await openStore(directory, { nowMs: () => MONDAY + HOUR })).store, record('b'));
  const { store, log } = await openStore(directory, { nowMs: () => MONDAY + DAY, taskAgeMs: HOUR });
  await store.trim();
  assert.deepEqual([causesOf(store), log.length], [['unreadable'], 1]);
  await openStore(directory);
  assert.deepEqual(
    namesIn(directory).filter((name) => later.includes(name)),
    later,
  );
});

test('a crash while tasks become totals counts them once', async () => {
  const directory = temporaryDirectory();
  await write((await openStore(directory)).store, record('a'), record('b'));
  const [path, bytes] = [firstIn(directory), fs.readFileSync(firstIn(directory))];
  const later = { nowMs: () => MONDAY + 2 * DAY, taskAgeMs: DAY };
  await (await openStore(directory, later)).store.trim();
  assert.equal(fs.existsSync(path), false);
  fs.writeFileSync(path, bytes);
  fs.copyFileSync(firstIn(directory), `${firstIn(directory)}.new`);
  const { store } = await openStore(directory, later);
  const totals = (await recordsOf(store)).filter(({ tasks }) => tasks > 0);
  assert.deepEqual(
    totals.map(({ id, tasks }) => [id, tasks]),
    [['', 2]],
  );
  assert.equal(namesIn(directory).length, 3);
});

test('tasks become totals after one age, and are removed after the other', async () => {
  let nowMs = MONDAY + HOUR;
  const { store } = await openStore(temporaryDirectory(), { nowMs: () => nowMs, taskAgeMs: DAY, maxAgeMs: 9 * DAY });
  await write(store, record('a', { startMs: MONDAY + 1, endMs: MONDAY + 2 }));
  const idsAfter = async (days: number): Promise<string[]> => {
    nowMs += days * DAY;
    await store.flush();
    await store.trim();
    return idsOf(store);
  };
  assert.deepEqual([await idsAfter(0.9), await idsAfter(0.2), await idsAfter(8)], [['a'], [''], []]);
});

async function usageOf(records: readonly HistoryRecord[], sinceMs: number, untilMs: number): Promise<unknown> {
  const query = { sinceMs, untilMs, by: 'job', limit: 10, slots: 0, isVisible: () => true, prices: undefined } as const;
  const reader = new UsageReader(query, Infinity, 0);
  for (const one of records) reader.add(one);
  const { groups } = await reader.result();
  const used = groups.filter(({ tasks, hours }) => tasks > 0 || (hours['cpus'] ?? 0) > 0);
  return Object.fromEntries(
    used.map(({ name, tasks, failed, hours }) => [name, [tasks, failed, Number((hours['cpus'] ?? 0).toPrecision(7))]]),
  );
}

test('the size stays bounded, and totals have the sums of their tasks for any whole hours', async () => {
  const directory = temporaryDirectory();
  let nowMs = MONDAY;
  const { store } = await openStore(directory, { nowMs: () => nowMs });
  const owners = ['a', 'b', 'c'].map((job) => owner(job));
  const length = fc.oneof(fc.nat(60_000), fc.constantFrom(0, HOUR, 2 * HOUR), fc.nat(5 * HOUR));
  const all: HistoryRecord[] = [];
  for (const [ms, kind, cpus] of await fc.sample(fc.tuple(length, fc.nat(11), fc.nat(4000)), {
    seed: 1,
    numRuns: 7200,
  })) {
    nowMs += 5000;
    const state = kind < 3 ? 'TASK_FAILED' : 'TASK_FINISHED';
    const more = { startMs: nowMs - ms, endMs: nowMs, owner: owners[kind % 3]!, amounts: new Map([['cpus', cpus]]) };
    all.push(record(String(all.length).padStart(100), { ...more, state }));
    store.add(all.at(-1)!);
    if (all.length % 1200 !== 0) continue;
    await store.flush();
    await store.trim();
    const size = namesIn(directory).reduce((sum, name) => sum + fs.statSync(join(directory, name)).size, 0);
    assert.ok(size <= BOUNDS.maxBytes, `${size} bytes`);
  }
  const kept = await recordsOf((await openStore(directory)).store);
  assert.ok(kept.filter(({ id }) => id !== '').length < all.length * 0.6);
  for (const [from, to] of [
    [-9, 99],
    [-2, 0],
    [0, 1],
    [1, 2],
    [1, 4],
    [3, 8],
    [10, 11],
  ] as const) {
    const period = [MONDAY + from * HOUR, MONDAY + to * HOUR] as const;
    assert.deepEqual(await usageOf(kept, ...period), await usageOf(all, ...period), `${from} to ${to}`);
  }
});

test('totals that do not shrink take a quarter of the size at most', async () => {
  const { store } = await openStore(temporaryDirectory());
  for (let n = 0; n < 6000; n++) store.add(record(`t${n}`, { owner: owner(`job ${n}`), startMs: MONDAY + HOUR }));
  await store.flush();
  await store.trim();
  const totals = store.snapshot().files.filter(({ kind }) => kind === 'totals');
  const bytes = totals.reduce((sum, file) => sum + file.bytes, 0);
  assert.ok(bytes > 0 && bytes <= BOUNDS.maxBytes / 4 && store.bytes <= BOUNDS.maxBytes && store.beginMs > MONDAY);
});
