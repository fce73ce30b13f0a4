/** What a command costs in the launcher, in counts that do not depend on load: inodes, system calls and programs. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { suite, test } from 'node:test';
import { withDirectStarts } from '../../../src/containers/launch/direct-command.js';
import type { Launch, Launcher } from '../../../src/containers/launch/launcher.js';
import { NativeLauncher } from '../../../src/containers/launch/native-launcher.js';
import { findLauncher } from '../../../src/containers/launch/program.js';
import { rangeCommand } from '../../../src/containers/launch/range-runner.js';
import { canSwitchUser, findUser } from '../../../src/containers/launch/users.js';
import { atEnd, outputOf, Place, temporaryDirectory } from './launcher-cases.js';

const program = findLauncher() ?? '';
const traced = { skip: spawnSync('strace', ['-o/dev/null', 'true']).status !== 0 && 'strace does not work here' };
const COMMANDS = 20;
/** How often a process waits depends on load. */
const WAITS = /^(?:epoll_p?wait|p?poll|futex|clock_nanosleep|restart_syscall)$/;
const NEW_INODES = /^\d+ +(?:mkdir|mknod|symlink|link|creat\(|open.*O_CREAT)/;

const place = new Place();

async function open(directory = temporaryDirectory()): Promise<NativeLauncher> {
  const launcher = await NativeLauncher.open({ directory, program, log: () => undefined });
  atEnd(() => launcher.close());
  return launcher;
}

async function run(launcher: Launcher, launch: Launch): Promise<number> {
  const process = await launcher.start(launch);
  await process.gone;
  process.acknowledge();
  return process.ended;
}

/** `mete run -- PROGRAM` */
function wrapped(...words: string[]): Launch {
  const command = { shell: false, value: '/bin/sh', arguments: ['sh', '-c', 'exec "$@"', 'sh', ...words] } as const;
  return place.launch(['sh'], { command });
}

/** Counts for each command, of the launcher and its children until they execute /bin/true. */
async function costsOf(play: (launcher: Launcher) => Promise<unknown>): Promise<Record<string, number>> {
  const folder = temporaryDirectory();
  const log = join(folder, 'trace');
  const directory = join(folder, 'run');
  mkdirSync(directory, { mode: 0o700 });
  const tracer = spawn('strace', ['-f', '-qq', '-o', log, program, directory], { stdio: ['ignore', 'pipe', 'ignore'] });
  await once(tracer.stdout, 'data');
  const launcher = withDirectStarts(await open(directory));
  const mark = async (name: string): Promise<void> => void (await run(launcher, place.launch(['/bin/true', name])));
  await mark('begin');
  await play(launcher);
  await mark('end');
  launcher.close();
  await once(tracer, 'exit');
  const [, text = ''] = /"begin"(.*)"end"/s.exec(readFileSync(log, 'latin1')) ?? [];
  const commands = new Set<string>();
  const calls = text.split('\n').filter((call) => {
    const [, pid = '', name] = /^(\d+) +(\w+)\(/.exec(call) ?? [];
    const isCounted = name !== undefined && !WAITS.test(name) && !commands.has(pid);
    if (call.includes('execve("/bin/true"')) commands.add(pid);
    return isCounted;
  });
  const count = (pattern: RegExp): number => Math.floor(calls.filter((call) => pattern.test(call)).length / COMMANDS);
  const [programs, removals] = [count(/^\d+ +execve/), count(/^\d+ +unlink/)];
  return { calls: count(/./), programs, inodes: count(NEW_INODES), removals };
}

suite('the native launcher', { skip: program === '' && 'the native launcher is not built here' }, () => {
  test('creates only the output files of a command, and executes one program', traced, async (t) => {
    const { calls = Infinity, ...others } = await costsOf(async (launcher) => {
      for (let i = 0; i < COMMANDS; i++) await run(launcher, wrapped('/bin/true'));
    });
    t.diagnostic(`${calls} system calls`);
    assert.deepEqual(others, { programs: 1, inodes: 2, removals: 0 });
    assert.ok(calls <= 90, `${calls} system calls`);
  });

  test('creates only the directory and the output files of an index', traced, async (t) => {
    const launch = { ...wrapped('/bin/true'), environment: { MESOS_SANDBOX: '/' } };
    const command = rangeCommand(launch, { first: 1, last: COMMANDS, prefix: '', suffix: '' }, 600_000);
    const { calls = Infinity, ...others } = await costsOf((launcher) => run(launcher, { ...launch, command }));
    t.diagnostic(`${calls} system calls`);
    assert.deepEqual(others, { programs: 1, inodes: 3, removals: 0 });
    assert.ok(calls <= 40, `${calls} system calls`);
  });

  test('reuses pipes, and each command has only its own output', async () => {
    const directory = temporaryDirectory();
    const launcher = await open(directory);
    for (let i = 0; i < COMMANDS; i++) {
      const launch = place.shell(`echo ${i} > /dev/stdout`);
      await run(launcher, launch);
      assert.equal(outputOf(launch), `${i}\n`);
    }
    assert.equal(readdirSync(directory).filter((name) => /^(?:output|file)-\d/.test(name)).length, 2);
  });

  test('gives no user the pipe of another', { skip: !canSwitchUser() && 'only root may switch users' }, async () => {
    const launcher = await open();
    const pipes = new Set<string>();
    for (const user of [null, findUser('nobody'), findUser('daemon')]) {
      const launch = place.shell('stat -L -c %i /dev/stdout /dev/stderr', { user });
      await run(launcher, launch);
      for (const inode of outputOf(launch).trim().split('\n')) pipes.add(inode);
    }
    assert.equal(pipes.size, 6);
  });

  test('a program that cannot be started has the status and the message of the shell', async () => {
    const launcher = withDirectStarts(await open());
    const [missing, closed, working] = [wrapped('no-such'), wrapped('/etc/passwd'), wrapped('printenv', 'PWD')];
    assert.equal(await run(launcher, missing), 127 << 8);
    assert.match(readFileSync(missing.stderr!, 'utf8'), /no-such: not found/);
    assert.equal(await run(launcher, closed), 126 << 8);
    assert.equal(await run(launcher, working), 0);
    assert.equal(outputOf(working), `${working.directory}\n`);
  });
});
