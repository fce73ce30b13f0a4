/** Jobs in real worker threads: results, and all kinds of misbehaviour. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { createModuleCodeCache } from '../../../../src/agent/executor/modules/module-code.js';
import { ModulePool } from '../../../../src/agent/executor/modules/module-pool.js';
import { WHOLE_FILE } from '../../../../src/modules/byte-work.js';
import type { TaskInput } from '../../../../src/modules/module-task.js';
import { unpack } from '../../../../src/protocol/codec/pack.js';
import type { TaskReport } from '../../../../src/agent/executor/updates.js';
import { until, waitFor } from '../../../wait.js';
import { CODE, jobTask, partOf, sha256, startFramework } from '../jobs.js';
import { startTestPool, testMemoryLimit } from './test-pool.js';

const { root, inputPath, progress, http, framework, pool, start } = await startTestPool();

test('a module returns its part', async () => {
  const value = { list: [1, 2.5, 'ü'], map: new Map([['k', 1]]), bytes: new Uint8Array(3) };
  const { ended } = start({ kind: 'echo', value });
  const report = await ended;
  assert.equal(report.state, 'TASK_FINISHED', report.message);
  const part = partOf(report) as { list: unknown[]; map: Map<string, number>; bytes: Uint8Array };
  assert.deepEqual([part.list, part.map, part.bytes.length], [[1, 2.5, 'ü'], new Map([['k', 1]]), 3]);
});

test('with runningAfterMs, only a task that runs longer is reported as running', async () => {
  const short = start({ kind: 'noop' }, { runningAfterMs: 3_600_000 });
  const first = await Promise.race([short.running.then(() => 'running'), short.ended.then(({ state }) => state)]);
  assert.equal(first, 'TASK_FINISHED');
  const long = start({ kind: 'cooperate' }, { runningAfterMs: 1 });
  await long.running;
  long.handle.kill(10_000);
  await long.ended;
});

test('a part that cannot be encoded fails the task with its path', async () => {
  const lost: [string, RegExp][] = [
    ['unawaited', /^Module test failed: INVALID_ARGUMENT: result\.lines "a Promise": it cannot be sent; await it$/],
    ['uncalled', /result "function uncalled": it cannot be sent/],
  ];
  for (const [kind, message] of lost) {
    const report = await start({ kind }).ended;
    assert.equal(report.state, 'TASK_FAILED');
    assert.match(report.message ?? '', message);
  }
  const value = JSON.parse('{"__proto__": 1, "toJSON": 2}') as object;
  assert.deepEqual(partOf(await start({ kind: 'keys' }).ended), value);
});

test('threads are reused, and tasks get one each, however few cpus they have', async () => {
  for (let i = 0; i < 20; i++) assert.equal((await start({ kind: 'noop' }).ended).state, 'TASK_FINISHED');
  assert.equal(pool.threads, 1);
  const many = Array.from({ length: 6 }, () => start({ kind: 'cooperate' }, { cpus: 0.01 }));
  await many[1]!.running;
  assert.equal(pool.threads, 2);
  for (const { handle } of many) handle.kill(10_000);
  const reports = await Promise.all(many.map(({ ended }) => ended));
  const finished = reports.filter(({ state }) => state === 'TASK_FINISHED').length;
  assert.deepEqual([finished, reports.length], [2, 6]);
});

test('as many tasks run at the same time as the agent has cpus, also on fewer processors', async () => {
  const code = createModuleCodeCache(join(root, 'many'), http);
  const wide = new ModulePool({ http, code, progress: () => undefined });
  try {
    const running: Promise<void>[] = [];
    for (let i = 0; i < availableParallelism() + 3; i++) {
      const info = jobTask(framework, { kind: 'wait' }, { cpus: 1 });
      running.push(new Promise((resolve) => wide.start(info, { running: () => resolve(), ended: () => undefined })));
    }
    await Promise.all(running);
  } finally {
    await wide.close();
  }
});

test('code is downloaded once, verified, cached by hash, and downloaded again if the file is corrupted', async () => {
  const job = { name: 'j', sha256: sha256(CODE), bytes: Buffer.byteLength(CODE), url: `${framework.url}/blobs/x` };
  const fetches = (): number => framework.requests.splice(0).length;
  fetches();
  const path = await createModuleCodeCache(join(root, 'cache'), http).path(job);
  assert.equal(path, join(root, 'cache', `${job.sha256}.mjs`));
  assert.equal(fetches(), 0, 'cached by earlier tests');
  writeFileSync(path, 'export default 1');
  const cache = createModuleCodeCache(join(root, 'cache'), http);
  await Promise.all([cache.path(job), cache.path(job)]);
  assert.equal(fetches(), 1);
  assert.equal(readFileSync(path, 'utf8'), CODE);
  let nowMs = 0;
  const lasting = createModuleCodeCache(join(root, 'cache'), http, () => nowMs);
  await lasting.path(job);
  utimesSync(path, 1, 1);
  await lasting.path(job);
  assert.equal(statSync(path).mtimeMs, 1000);
  nowMs = 3600_000;
  await lasting.path(job);
  assert.ok(statSync(path).mtimeMs > 1000, 'the modification time shows that it is in use');
  rmSync(path);
  nowMs *= 2;
  await lasting.path(job);
  assert.equal(fetches(), 1, 'it was removed');
  const report = await start({ kind: 'noop' }, { code: `${CODE}// another` }).ended;
  assert.equal(report.state, 'TASK_FAILED');
  assert.match(report.message!, /Failed to download the code .*(LIMIT_EXCEEDED|WRONG_DIGEST)/);
  assert.deepEqual(readdirSync(join(root, 'cache')), [`${job.sha256}.mjs`]);
});

const failures: [string, string, RegExp][] = [
  ['throws an error', 'error', /boom/],
  ['throws a text', 'text', /it threw 'a text'/],
  ['throws undefined', 'nothing', /it threw undefined/],
  ['throws null', 'nil', /it threw null/],
  ['throws what cannot be shown', 'wicked', /it threw/],
  ['rejects', 'rejected', /rejected/],
  ['throws later', 'later', /too late/],
  ['ends its thread', 'exit', /exited with code: 3/],
  ['has no such function', 'none', /not a function/],
];
for (const [what, kind, pattern] of failures) {
  test(`a module that ${what} fails only its own task`, async () => {
    const other = start({ kind: 'cooperate' });
    const report = await start({ kind }).ended;
    assert.equal(report.state, 'TASK_FAILED');
    assert.match(report.message!, pattern);
    await other.running;
    other.handle.kill(10_000);
    assert.equal((await other.ended).state, 'TASK_FINISHED');
    assert.equal((await start({ kind: 'echo', value: 1 }).ended).state, 'TASK_FINISHED');
  });
}

test('an error with a message of many lines names the place in the code, too', async () => {
  for (const lines of [10, 10_000]) {
    const report = await start({ kind: 'report', lines }).ended;
    assert.match(report.message!, /failed: Error: line\nline\n[^]*\n {4}at Object\.report \(.*\.mjs:\d+:\d+\)\n/);
    assert.ok(report.message!.length < 4096);
  }
});

testMemoryLimit(start, 'buffers');

test('a module that exceeds its timeout fails with the reason', async () => {
  for (const kind of ['loop', 'wait']) {
    const report = await start({ kind }, { timeoutMs: 50 }).ended;
    assert.equal(report.state, 'TASK_FAILED');
    assert.equal(report.reason, 'REASON_MAX_COMPLETION_TIME_REACHED');
    assert.match(report.message!, /exceeded its timeout of 50 ms/);
  }
});

test('a running module is cancelled, then killed; a queued one is killed at once', async () => {
  const loop = start({ kind: 'loop' });
  const wait = start({ kind: 'wait' });
  const queued = start({ kind: 'noop' });
  await Promise.all([loop.running, wait.running]);
  queued.handle.kill(10_000);
  assert.match((await queued.ended).message!, /before it started/);
  loop.handle.kill(100_000);
  loop.handle.kill(10);
  wait.handle.kill(0);
  assert.equal((await loop.ended).state, 'TASK_KILLED');
  assert.equal((await wait.ended).state, 'TASK_KILLED');
  const early = start({ kind: 'noop' });
  early.handle.kill(0);
  assert.equal((await early.ended).state, 'TASK_KILLED');
});

test(
  'a thread that is killed while its memory is measured ends',
  { skip: !existsSync('/proc/thread-self') && 'no /proc' },
  async () => {
    const { taskId, handle, ended } = start({ kind: 'measured' }, { memoryMb: 16 });
    const [, kernelId] = await waitFor('the measurement', () => progress.find(([id]) => id === taskId));

    handle.kill(0);
    assert.equal((await ended).state, 'TASK_KILLED');
    await until(() => !existsSync(`/proc/self/task/${kernelId}`));
  },
);

test('an error after the end of its task kills the thread and the next task on it', async () => {
  const first = start({ kind: 'afterwards' }, { cpus: 0.1 });
  assert.equal(partOf(await first.ended), 'done');

  const report = await start({ kind: 'next' }, { cpus: 0.1 }).ended;
  assert.equal(report.state, 'TASK_FAILED');
  assert.match(report.message!, /afterwards/);
  assert.equal((await start({ kind: 'noop' }).ended).state, 'TASK_FINISHED');
});

test('large parts are uploaded to the framework and referenced by hash', async () => {
  const started = start({ kind: 'large', length: 100_000 });
  framework.faults.set(`/results/${started.taskId}`, [503]);
  const result = partOf(await started.ended) as { type: string; sha256: string; bytes: number };
  const body = framework.results.get(`/results/${started.taskId}`)!;
  assert.equal(unpack(body), 'x'.repeat(100_000));
  assert.deepEqual([result.type, result.sha256, result.bytes], ['stored', sha256(body), body.length]);
  const refused = start({ kind: 'large', length: 100_000 });
  framework.faults.set(`/results/${refused.taskId}`, [404]);
  assert.match((await refused.ended).message!, /HTTP status 404/);
});

test('inputs are read from a matching local file, else in ranges from the framework', async () => {
  const { size, mtimeMs } = statSync(inputPath);
  const input = { index: 0, path: inputPath, bytes: size, mtimeMs, url: `${framework.url}/inputs/0` };
  const sum = (from: number, to: number): number => {
    let total = 0;
    for (let i = from; i < to; i++) total += i & 0xff;
    return total >>> 0;
  };
  const read = async (from: number, to: number, mtime: number): Promise<unknown> =>
    partOf(await start({ kind: 'read', from, to }, { inputs: [{ ...input, mtimeMs: mtime }] }).ended);
  framework.requests.length = 0;
  for (const [from, to] of [
    [0, size],
    [5, 6],
    [300_000, 900_001],
    [999_000, 2_000_000],
    [10, 10],
  ] as const) {
    const expected = { bytes: Math.max(0, Math.min(to, size) - from), sum: sum(from, Math.min(to, size)) };
    assert.deepEqual(await read(from, to, mtimeMs), expected);
    assert.deepEqual(framework.requests.splice(0), []);
    assert.deepEqual(await read(from, to, mtimeMs + 1), expected);
    assert.equal(framework.requests.splice(0).length, from === to ? 0 : 1);
  }
  framework.faults.set('/inputs/0', [503, 503]);
  assert.deepEqual(await read(7, 9, 0), { bytes: 2, sum: 15 });
  framework.faults.set('/inputs/0', Array<number>(20).fill(404));
  const failed = await start({ kind: 'read', from: 0, to: 9 }, { inputs: [{ ...input, mtimeMs: 0 }] }).ended;
  assert.match(failed.message!, /could not be read from the framework: .*404/);
  framework.faults.clear();
  const glimpse = await start({ kind: 'glimpse' }, { inputs: [{ ...input, mtimeMs: 0 }] }).ended;
  assert.equal(partOf(glimpse), 0);
  utimesSync(inputPath, 1, 1);
});

/** Inputs as described by the framework. `scheme` selects the decompression. */
function inputsOf(url: string, paths: readonly string[], scheme = ''): TaskInput[] {
  return paths.map((path, index) => {
    const { size, mtimeMs } = statSync(path);
    return { index, path, bytes: size, mtimeMs, url: `${scheme}${url}/inputs/${index}` };
  });
}

test('a task with many inputs keeps few files open', { skip: !existsSync('/proc/self/fd') && 'no /proc' }, async () => {
  const paths = Array.from({ length: 200 }, (_, i) => join(root, `small-${i}`));
  paths.forEach((path, i) => writeFileSync(path, `${i} `));
  const inputs = inputsOf(framework.url, paths);
  const part = partOf(await start({ kind: 'all', inputs: inputs.map(({ index }) => index) }, { inputs }).ended);
  const { text, opened } = part as { text: string; opened: number };
  assert.equal(text, paths.map((_, i) => `${i} `).join(''));
  assert.ok(opened <= 20, `${opened} files are open`);
});

test('compressed inputs are decompressed, local and remote; corrupted ones are errors with their path', async () => {
  const path = join(root, 'text.gz');
  const text = 'some text '.repeat(100_000);
  writeFileSync(path, gzipSync(text));
  const remote = await startFramework(CODE, path);
  try {
    const inputs = inputsOf(remote.url, [path], 'gzip+');
    const elsewhere = inputs.map((input) => ({ ...input, mtimeMs: 0 }));
    for (const given of [inputs, elsewhere]) {
      for (const [from, to] of [
        [0, WHOLE_FILE],
        [5, 9],
        [999_999, 2_000_000],
        [WHOLE_FILE, Infinity],
      ] as const) {
        const bytes = Buffer.from(text).subarray(from, Math.min(to, text.length));
        const expected = { bytes: bytes.length, sum: bytes.reduce((sum, byte) => sum + byte, 0) };
        assert.deepEqual(partOf(await start({ kind: 'read', from, to }, { inputs: given }).ended), expected);
      }
    }
    assert.ok(remote.requests.length > 0);
    writeFileSync(path, gzipSync(text).subarray(0, -5));
    const cut = { inputs: inputsOf(remote.url, [path], 'gzip+') };
    const { message } = await start({ kind: 'all', inputs: [0] }, cut).ended;
    assert.match(message ?? '', /input ".*text\.gz": truncated or corrupted \(gzip: unexpected end of file\)/);
  } finally {
    await remote.close();
  }
});

test('inputs in UTF-16 are read as UTF-8, local and remote', async () => {
  const path = join(root, 'windows.txt');
  const text = 'gr\u00fc\u00dfe \ud83d\ude00 '.repeat(50_000);
  for (const [scheme, bytes] of [
    ['utf-16le+', Buffer.from(`\ufeff${text}`, 'utf16le')],
    ['utf-16be+', Buffer.from(`\ufeff${text}`, 'utf16le').swap16()],
  ] as const) {
    writeFileSync(path, bytes);
    const remote = await startFramework(CODE, path);
    try {
      const inputs = inputsOf(remote.url, [path], scheme);
      const expected = Buffer.from(text);
      const sum = expected.reduce((total, byte) => total + byte, 0);
      for (const given of [inputs, inputs.map((input) => ({ ...input, mtimeMs: 0 }))]) {
        const { ended } = start({ kind: 'read', from: 0, to: WHOLE_FILE }, { inputs: given });
        assert.deepEqual(partOf(await ended), { bytes: expected.length, sum });
      }
    } finally {
      await remote.close();
    }
  }
});

test('progress is reported while a task runs', async () => {
  const started = start({ kind: 'progress' });
  while (!progress.some(([taskId, done]) => taskId === started.taskId && done > 0)) {
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  started.handle.kill(10_000);
  assert.ok((partOf(await started.ended) as number) > 0);
});

test('invalid task data is a TASK_ERROR', async () => {
  const report = await new Promise<TaskReport>((resolve) => {
    const info = { ...jobTask(framework, 1), data: new Uint8Array([1]) };
    pool.start(info, { running: () => assert.fail(), ended: resolve });
  });
  assert.equal(report.state, 'TASK_ERROR');
  assert.equal(report.reason, 'REASON_TASK_INVALID');
});
