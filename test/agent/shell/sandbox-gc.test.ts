/** Garbage collection of sandboxes. */
import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmdirSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { useReserve } from '../../../src/agent/shell/disk-reserve.js';
import { createSandboxGc } from '../../../src/agent/shell/sandbox-gc.js';
import type { RunningAgent } from '../../../src/agent/shell/start-agent.js';
import { diskSpace } from '../../../src/platform/system/disk-space.js';
import type { TaskId } from '../../../src/protocol/schema/schema.js';
import { waitFor } from '../../e2e/ground.js';
import { cannotMount } from '../../containers/images/fixtures.js';
import { startCluster } from './cluster.js';

const DAY_MS = 24 * 3600 * 1000;
const NOW_MS = 1_700_000_000_000;

const workDir = mkdtempSync(join(tmpdir(), 'mete-gc-'));
after(() => rmSync(workDir, { recursive: true, force: true }));

/** Creates a sandbox whose executor ended so many days ago. */
function sandbox(executor: string, run: string, days: number): string {
  const runs = join(workDir, 'slaves/S/frameworks/F/executors', executor, 'runs');
  const directory = join(runs, run);
  mkdirSync(join(directory, 'below'), { recursive: true });
  writeFileSync(join(directory, 'below', 'file'), 'x');
  rmSync(join(runs, 'latest'), { force: true });
  symlinkSync(run, join(runs, 'latest'));
  const time = (NOW_MS - days * DAY_MS) / 1000;
  utimesSync(directory, time, time);
  return directory;
}

test('[C103] a sandbox is removed after a delay that shrinks with disk usage, never while in use', async () => {
  const [long, old, young, fresh] = [
    sandbox('works', 'long', 30),
    sandbox('ended', 'old', 8),
    sandbox('ended', 'young', 5),
    sandbox('other', 'fresh', 0.001),
  ];
  let usage = 0;
  const gc = createSandboxGc({
    workDir,
    isInUse: (directory) => directory === long,
    log: () => assert.fail('nothing goes wrong'),
    gcDelayMs: 10 * DAY_MS,
    gcDiskHeadroom: 0.1,
    nowMs: () => NOW_MS,
    space: () => ({ usedByteShare: usage }),
  });
  const left = async (inUse: number): Promise<readonly boolean[]> => {
    usage = inUse;
    await gc.sweep();
    return [long, old, young, fresh].map((directory) => existsSync(directory));
  };
  assert.deepEqual(await left(0), [true, true, true, true], 'the delay is 9 days');
  assert.deepEqual(await left(0.2), [true, false, true, true], '7 days');
  assert.deepEqual(await left(0.5), [true, false, false, true], '4 days');
  assert.deepEqual(readdirSync(join(workDir, 'slaves/S/frameworks/F/executors')).sort(), ['other', 'works']);
  assert.deepEqual(await left(0.91), [true, false, false, false], 'the disk is too full');
  const counted = gc.figures();
  assert.equal(counted['gc/path_removals_succeeded'], 3);
  assert.equal(counted['gc/path_removals_failed'], 0);
});

test('by default, a sandbox stays for the whole delay on a disk that others have filled', async () => {
  const [old, young] = [sandbox('kept', 'old', 7.1), sandbox('kept', 'young', 6.9)];
  const space = () => ({ usedByteShare: 0.94 });
  const gc = createSandboxGc({ workDir, isInUse: () => false, log: assert.fail, nowMs: () => NOW_MS, space });
  await gc.sweep();
  assert.deepEqual([existsSync(old), existsSync(young)], [false, true]);
  rmSync(join(workDir, 'slaves/S/frameworks/F/executors/kept'), { recursive: true });
});

test('a directory replaced by a link during the removal is not followed', async () => {
  const directory = sandbox('swaps', 'run', 30);
  const [inside, outside] = [join(directory, 'many'), mkdtempSync(join(tmpdir(), 'mete-outside-'))];
  mkdirSync(inside);
  const names = Array.from({ length: 5000 }, (_, n) => `file-${n}`);
  for (const place of [inside, outside]) for (const name of names) writeFileSync(join(place, name), '');
  utimesSync(directory, 0, 0);
  const script = 'echo; while [ -e "$0/$1" ]; do :; done; mv "$0" "$0.moved" && ln -s "$2" "$0"';
  const swapper = spawn('sh', ['-c', script, inside, readdirSync(inside)[0]!, outside], { timeout: 20_000 });
  const swapped = once(swapper, 'exit');
  try {
    await once(swapper.stdout, 'data');
    const [nowMs, space] = [() => NOW_MS, () => ({ usedByteShare: 0 })];
    const isInUse = (other: string): boolean => other !== directory;
    await createSandboxGc({ workDir, isInUse, log: () => undefined, nowMs, space }).sweep();
    await swapped;
    assert.equal(readdirSync(outside).length, names.length);
  } finally {
    swapper.kill('SIGKILL');
    for (const place of [outside, directory]) rmSync(place, { recursive: true, force: true });
  }
});

test('module code unused for the delay is removed; disk usage does not shorten its delay', async () => {
  const ages = [
    ['0', 'used', 9],
    ['65534', 'unused', 11],
    ['65534', 'young', 0],
  ] as const;
  for (const [user, name, days] of ages) {
    const path = join(workDir, 'job-code', user, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, '');
    const time = (NOW_MS - days * DAY_MS) / 1000;
    utimesSync(path, time, time);
  }
  const left = async (gcDelayMs: number): Promise<string[]> => {
    const log = (): never => assert.fail('nothing goes wrong');
    const [nowMs, space] = [() => NOW_MS, () => ({ usedByteShare: 1 })];
    await createSandboxGc({ workDir, isInUse: () => true, log, gcDelayMs, nowMs, space }).sweep();
    return ['0', '65534'].flatMap((user) => readdirSync(join(workDir, 'job-code', user)));
  };
  assert.deepEqual(await left(10 * DAY_MS), ['used', 'young']);
  assert.deepEqual(await left(0), ['young'], 'an executor may need it soon');
});

test('a slow scan is not repeated until a sandbox can have expired', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-gc-'));
  const run = join(directory, 'slaves/S0/frameworks/F/executors/E/runs/R');
  mkdirSync(run, { recursive: true });
  let [atMs, scans, checks] = [Date.now(), 0, 0];
  const gc = createSandboxGc({
    workDir: directory,
    // Each scan takes an hour.
    isInUse: () => {
      scans++;
      atMs += DAY_MS / 24;
      return false;
    },
    space: () => {
      checks++;
      return { usedByteShare: 0 };
    },
    nowMs: () => atMs,
    log: () => undefined,
    gcDelayMs: DAY_MS,
    gcDiskHeadroom: 0,
    diskWatchIntervalMs: 1,
  });
  t.after(() => {
    gc.close();
    rmSync(directory, { recursive: true, force: true });
  });
  gc.start();
  await waitFor('ten checks of the disk', () => checks >= 10);
  assert.deepEqual([scans, existsSync(run)], [1, true]);
  atMs += DAY_MS;
  await waitFor('the removal', () => gc.figures()['gc/path_removals_succeeded'] === 1);
  assert.deepEqual([scans, existsSync(run)], [2, false]);
});

test('[C103] an agent removes the sandbox of an exited executor, not of a running one', async () => {
  const cluster = await startCluster();
  try {
    const gc = { gcDelayMs: 1, gcDiskHeadroom: 0, diskWatchIntervalMs: 20 };
    const agent = await cluster.addAgent({ gc });
    const scheduler = await cluster.addFramework();
    const ids = ['works', 'ends'] as TaskId[];
    const agentId = await scheduler.launch([
      { taskId: ids[0]!, command: { value: 'sleep 1000' } },
      { taskId: ids[1]!, command: { value: 'true' } },
    ]);
    await scheduler.running('works');
    await scheduler.ended('ends');
    const executors = join(agent.workDir, 'slaves', agentId, 'frameworks', scheduler.frameworkId, 'executors');
    await waitFor(
      'one to be left',
      () => readdirSync(executors).length === 1,
      () => readdirSync(executors),
    );
    assert.deepEqual(readdirSync(executors), ['works']);
    assert.ok(existsSync(join(executors, 'works', 'runs', 'latest', 'stdout')));
    const answer = await fetch(`http://${agent.address}/metrics/snapshot`);
    assert.equal(((await answer.json()) as Record<string, number>)['gc/path_removals_succeeded'], 1);
  } finally {
    await cluster.close();
  }
});

test('the reserve is freed when only root can still write to the disk', () => {
  const reserve = join(workDir, 'meta', 'disk-reserve');
  mkdirSync(dirname(reserve), { recursive: true });
  writeFileSync(reserve, '');
  const space = { frsize: 4096, bfree: 1_000_000 };
  assert.equal(
    useReserve(workDir, () => diskSpace('', { ...space, bavail: 500_000 })),
    false,
  );
  assert.ok(existsSync(reserve));
  assert.equal(
    useReserve(workDir, () => diskSpace('', { ...space, bavail: 0 })),
    true,
  );
  assert.equal(existsSync(reserve), false);
});

const FILLS = { bytes: 'cp /dev/zero output', inodes: 'touch $(seq 2000)' };

for (const [what, fill] of Object.entries(FILLS)) {
  test(`an agent without free ${what} starts, and removes old sandboxes`, { skip: cannotMount() }, async () => {
    const cluster = await startCluster();
    const disk = mkdtempSync(join(tmpdir(), 'mete-disk-'));
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=72m,nr_inodes=2000', 'tmpfs', disk]);
    try {
      // The reserve is a fifth of this disk.
      const gc = { diskWatchIntervalMs: 20, gcDiskHeadroom: 0.3 };
      const start = (): Promise<RunningAgent> => cluster.addAgent({ workDir: disk, gc });
      const first = await start();
      const reserve = join(disk, 'meta', 'disk-reserve');
      const hasReserve = (): boolean => (statSync(reserve, { throwIfNoEntry: false })?.size ?? 0) === 16 << 20;
      await waitFor('the reserve', hasReserve);
      await first.close();
      const old = join(disk, 'slaves/S/frameworks/F/executors/E/runs/R');
      mkdirSync(old, { recursive: true });
      assert.equal(spawnSync('sh', ['-c', fill], { cwd: old }).status, 1, 'the disk is full');
      utimesSync(old, new Date(), new Date(Date.now() - 60_000));
      const second = await start();
      await waitFor('the removal, and another reserve', () => !existsSync(old) && hasReserve());
      await second.close();
    } finally {
      await cluster.close();
      execFileSync('umount', [disk]);
      rmdirSync(disk);
    }
  });
}

test('a new agent starts again after its small disk was filled at once', { skip: cannotMount() }, async () => {
  const cluster = await startCluster();
  const disk = mkdtempSync(join(tmpdir(), 'mete-disk-'));
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=16m', 'tmpfs', disk]);
  try {
    await (await cluster.addAgent({ workDir: disk })).close();
    const old = join(disk, 'slaves/S/frameworks/F/executors/E/runs/R');
    mkdirSync(old, { recursive: true });
    assert.equal(spawnSync('sh', ['-c', FILLS.bytes], { cwd: old }).status, 1, 'the disk is full');
    utimesSync(old, new Date(), new Date(Date.now() - 60_000));

    const second = await cluster.addAgent({ workDir: disk });
    await waitFor('the removal', () => !existsSync(old));
    await second.close();
  } finally {
    await cluster.close();
    execFileSync('umount', [disk]);
    rmdirSync(disk);
  }
});
