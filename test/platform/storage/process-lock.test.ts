/**
 * The lock of a directory between real processes: in one PID namespace, in several like containers, after a kill,
 * without the native addon, and between machines, where the test plays the other one.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { open } from 'lmdb';
import { lmdbPlaces, openLmdbBackend } from '../../../src/platform/storage/lmdb-backend.js';
import { lockProcess, type ProcessLockOptions } from '../../../src/platform/storage/process-lock.js';
import { programArguments } from '../../base/child-program.js';
import { registrarOn } from './conformance.js';

const CHILD = programArguments(new URL('./lock-child.ts', import.meta.url));
/** Runs a command in its own PID namespace, like a container. */
const NAMESPACE = ['unshare', '--pid', '--fork', '--kill-child', '--mount-proc'];
const NO_NAMESPACES =
  spawnSync(NAMESPACE[0]!, [...NAMESPACE.slice(1), 'true']).status === 0
    ? false
    : 'this user may not make namespaces of process ids';

interface Holder {
  readonly process: ChildProcess;
  /** Its first line: `taken`, or the error. */
  readonly answer: string;
  readonly warnings: () => string;
}

async function start(args: readonly string[], prefix: readonly string[] = [], env = process.env): Promise<Holder> {
  const command = [...prefix, process.execPath, ...CHILD, ...args];
  const child = spawn(command[0]!, command.slice(1), { stdio: ['pipe', 'pipe', 'pipe'], env });
  let warnings = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => (warnings += text));
  const [first] = (await once(child.stdout.setEncoding('utf8'), 'data')) as [string];
  return { process: child, answer: first.trim(), warnings: () => warnings };
}

async function ended(child: ChildProcess): Promise<void> {
  if (child.exitCode === null && child.signalCode === null) await once(child, 'exit');
}

async function inDirectory(body: (directory: string) => Promise<void>): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'mete-lock-'));
  try {
    await body(directory);
  } finally {
    rmSync(directory, { recursive: true });
  }
}

const inUse = (holder: string): Error => new Error(`held by ${holder}`);

test('the next process acquires the lock of a killed one at once', () =>
  inDirectory(async (directory) => {
    const path = join(directory, 'process.lock');
    const first = await start(['lock', path]);
    assert.equal(first.answer, 'taken');
    await assert.rejects(lockProcess({ path, inUse }), new RegExp(`held by process ${first.process.pid}$`));
    first.process.kill('SIGKILL');
    await ended(first.process);
    assert.ok(existsSync(path));
    const lock = await lockProcess({ path, inUse });
    await assert.rejects(lockProcess({ path, inUse }), new RegExp(`held by process ${process.pid}$`));
    lock.release();
    assert.equal(existsSync(path), false);
    (await lockProcess({ path, inUse })).release();
  }));

test('[B20] only one of several masters in containers on one volume opens the registry', { skip: NO_NAMESPACES }, () =>
  inDirectory(async (workDir) => {
    const first = await start(['registry', workDir], NAMESPACE);
    assert.equal(first.answer, 'taken');
    const second = await start(['registry', workDir], NAMESPACE);
    assert.match(second.answer, /REGISTRY_IN_USE.*a process in another container/);
    await assert.rejects(openLmdbBackend(lmdbPlaces(workDir)), /REGISTRY_IN_USE.*another container/);
    // Killed with its container.
    first.process.kill('SIGKILL');
    await ended(first.process);
    const third = await start(['registry', workDir], NAMESPACE);
    assert.equal(third.answer, 'taken');
    third.process.stdin!.end();
    await ended(third.process);
    const { registrar } = await registrarOn(await openLmdbBackend(lmdbPlaces(workDir)));
    assert.deepEqual([...registrar.registry.agents.keys()], ['S0', 'S1']);
    await registrar.close();
  }),
);

test(
  'without the addon the program flock locks; without both there is a warning, and LMDB still locks the registry',
  { skip: NO_NAMESPACES },
  () =>
    inDirectory(async (directory) => {
      const path = join(directory, 'process.lock');
      const bare = { ...process.env, METE_ADDON: join(directory, 'none.node') };
      const first = await start(['lock', path], NAMESPACE, bare);
      assert.equal(first.answer, 'taken');
      assert.equal(first.warnings(), '');
      assert.match((await start(['lock', path], NAMESPACE, bare)).answer, /held by a process in another container/);
      assert.match((await start(['lock', path], NAMESPACE)).answer, /held by a process in another container/);
      first.process.stdin!.end();
      await ended(first.process);

      const tools = join(directory, 'no-programs');
      const poor = ['env', `PATH=${tools}`];
      const one = await start(['registry', directory], [...NAMESPACE, ...poor], bare);
      assert.equal(one.answer, 'taken');
      assert.match(one.warnings(), /no kernel lock on the work directory: no native addon, and the program flock/);
      const two = await start(['registry', directory], [...NAMESPACE, ...poor], bare);
      assert.match(two.answer, /REGISTRY_IN_USE.*another process/);
      one.process.stdin!.end();
      await ended(one.process);
    }),
);

test('detects a master of an older version in another container', () =>
  inDirectory(async (workDir) => {
    const { registrar } = await registrarOn(await openLmdbBackend(lmdbPlaces(workDir)));
    await registrar.close();
    const { directory } = lmdbPlaces(workDir);
    // It uses only LMDB's kernel lock, and its process id is not valid here.
    const older = open({ path: directory, noSubdir: false, keyEncoding: 'binary', encoding: 'binary' });
    writeFileSync(join(directory, 'process.lock'), '999999999 5\n');
    const second = await start(['registry', workDir]);
    assert.match(second.answer, /REGISTRY_IN_USE.*older version/);
    await older.close();
    const third = await start(['registry', workDir]);
    assert.equal(third.answer, 'taken');
    third.process.stdin!.end();
    await ended(third.process);
  }));

/** The pid file of a process on another machine. */
const FOREIGN = '7 100 4026531836 00000000-0000-4000-8000-000000000000\n';

test('on shared file systems without locks, a renewed pid file holds the lease', () =>
  inDirectory(async (directory) => {
    const path = join(directory, 'process.lock');
    const warnings: string[] = [];
    const warn = (text: string): void => void warnings.push(text);
    const options: ProcessLockOptions = { path, inUse, warn, isShared: true, leaseMs: 600 };
    writeFileSync(path, FOREIGN);
    let second = 0;
    const renewing = setInterval(() => utimesSync(path, ++second, second), 50);
    await assert.rejects(lockProcess(options), /held by a process .*on another machine \(process 7 there\)/);
    clearInterval(renewing);
    const lock = await lockProcess(options);
    assert.match(warnings[0]!, /a process on another machine locked the work directory: waiting 0.6 s/);
    lock.check();

    // The owner renews the file, so the times that the test set are replaced.
    utimesSync(path, 1, 1);
    const { mtimeMs } = await renewed(path);
    assert.ok(mtimeMs > 1000);

    // Another machine took over the lock. The lock alone does not keep the process alive.
    writeFileSync(path, FOREIGN);
    const alive = setInterval(() => undefined, 1000);
    assert.match((await lock.lost).message, /held by a process in another container or on another machine/);
    clearInterval(alive);
    assert.throws(() => lock.check(), /held by/);
    lock.release();
    assert.equal(readFileSync(path, 'utf8'), FOREIGN);
  }));

async function renewed(path: string): Promise<{ readonly mtimeMs: number }> {
  const { stat } = await import('node:fs/promises');
  for (;;) {
    const stats = await stat(path);
    if (stats.mtimeMs > 1000) return stats;
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
}

test('on a local file system only the kernel lock counts', () =>
  inDirectory(async (directory) => {
    const path = join(directory, 'process.lock');
    writeFileSync(path, FOREIGN);
    const warnings: string[] = [];
    const lock = await lockProcess({ path, inUse, warn: (text) => warnings.push(text), isShared: false });
    assert.deepEqual(warnings, []);
    lock.release();
  }));
