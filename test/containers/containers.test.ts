/** Containers with real processes: sandboxes, exit, cleanup, users. Some tests need /proc (Linux). */
import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import {
  chownSync,
  existsSync,
  linkSync,
  lstatSync,
  mkdtempSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { MeteError } from '../../src/base/errors.js';
import { findContainers } from '../../src/containers/processes/adopt.js';
import { startContainer, type Container } from '../../src/containers/container.js';
import { findMembers, signalAll } from '../../src/containers/processes/members.js';
import { readProcess } from '../../src/containers/processes/proc.js';
import { commandOf, type Command } from '../../src/containers/launch/command.js';
import { openSessionRecords, readSessions } from '../../src/containers/processes/sessions.js';
import { readUsages, type Usage } from '../../src/containers/processes/usage.js';
import { canSwitchUser, findUser, userToRunAs, type User } from '../../src/containers/launch/users.js';
import { describeWaitStatus, exitOfWaitStatus } from '../../src/containers/launch/wait-status.js';
import '../exact-environment.js';

const root = mkdtempSync(join(tmpdir(), 'mete-containers-'));
after(() => rmSync(root, { recursive: true, force: true }));

const PATH = '/usr/local/bin:/usr/bin:/bin';
let counter = 0;

type Variables = Record<string, string>;

function start(command: Command, user: User | null = null, environment: Variables = {}): Promise<Container> {
  const containerId = `c-${process.pid}-${counter++}`;
  const directory = join(root, 'executors', 'e', 'runs', containerId);
  return startContainer({ containerId, command, directory, environment: { PATH, ...environment }, user });
}

function sh(value: string): Command {
  return { shell: true, value };
}

function output(container: Container, name: 'stdout' | 'stderr' = 'stdout'): string {
  return readFileSync(join(container.directory, name), 'utf8');
}

/** Waits until the container has printed so many lines and returns them. */
async function printed(container: Container, lines: number): Promise<string[]> {
  for (;;) {
    const found = output(container).split('\n').slice(0, -1);
    if (found.length >= lines) return found;
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}

function isAlive(pid: number): boolean {
  const entry = readProcess(pid);
  return entry !== null && entry.state !== 'Z';
}

function usageOf(container: Container): Usage {
  return readUsages(new Map([['container', container.marks()]])).get('container')!;
}

test('[C99] a sandbox has the correct mode, output files, and the link to the latest run', async () => {
  const first = await start(sh('echo out; echo err >&2; pwd'));
  assert.equal(await first.ended, 0);
  assert.equal(output(first), `out\n${first.directory}\n`);
  assert.equal(output(first, 'stderr'), 'err\n');
  assert.equal(statSync(first.directory).mode & 0o777, 0o750);
  const latest = join(first.directory, '..', 'latest');
  assert.equal(readlinkSync(latest), first.containerId);
  const second = await start(sh('true'));
  await second.ended;
  assert.equal(readlinkSync(latest), second.containerId);
  assert.ok(lstatSync(latest).isSymbolicLink());
  assert.ok(existsSync(join(first.directory, 'stdout')));
});

test('programs get exactly their arguments and environment', async () => {
  const words = ['any', '-c', 'echo "$0/$1/$A"; env', 'zero', 'a b'];
  const command = commandOf({ shell: false, value: 'sh', arguments: words });
  const container = await start(command, null, { A: 'x y' });
  assert.equal(await container.ended, 0);
  const [line, ...rest] = output(container).trimEnd().split('\n');
  assert.equal(line, 'zero/a b/x y');
  const names = rest.map((entry) => entry.split('=')[0]).filter((name) => name !== '_');
  assert.deepEqual(names.sort(), ['A', 'METE_CONTAINER_ID', 'PATH', 'PWD'].sort());
  assert.throws(
    () => commandOf({}),
    (error) => error instanceof MeteError && error.field === 'command.value',
  );
});

test('exits are wait statuses with the texts of Mesos', async () => {
  const cases: [string, number, string][] = [
    ['exit 0', 0, 'exited with status 0'],
    ['exit 3', 3 << 8, 'exited with status 3'],
    ['kill -KILL $$', 9, 'terminated with signal Killed'],
    ['kill -TERM $$', 15, 'terminated with signal Terminated'],
    ['kill -SEGV $$', 11, 'terminated with signal Segmentation fault'],
  ];
  for (const [text, status, words] of cases) {
    const container = await start(sh(text));
    assert.equal(await container.ended, status, text);
    assert.equal(describeWaitStatus(status), words);
    const exit = (status & 0x7f) === 0 ? { exitCode: status >> 8 } : { signal: status & 0x7f };
    assert.deepEqual(exitOfWaitStatus(status), exit);
  }
});

test('a failed start is an error with the reason', async () => {
  const missing = start({ shell: false, value: '/no/such/program', arguments: [] });
  await assert.rejects(missing, (error) => error instanceof MeteError && /ENOENT/.test(error.message));
  const directory = start({ shell: false, value: '/etc', arguments: ['etc'] });
  await assert.rejects(directory, (error) => error instanceof MeteError && /EACCES/.test(error.message));
});

test('destroy also kills processes that ignore SIGTERM, left the session or lost their parent', async () => {
  const container = await start(
    sh(`trap '' TERM
      sleep 1000 & echo $!
      setsid sleep 1001 & echo $!
      (setsid sh -c 'sleep 1002 & echo $!') &
      env -i sleep 1003 & echo $!
      wait`),
  );
  const pids = (await printed(container, 4)).map(Number);
  assert.ok(pids.every(isAlive), `${pids.join(' ')} should live`);
  assert.ok(usageOf(container).processes >= 5);
  signalAll(container.marks(), 'SIGTERM');
  assert.ok(isAlive(container.pid), 'it ignores SIGTERM');
  await container.destroy();
  assert.equal(await container.ended, 9);
  assert.deepEqual(pids.filter(isAlive), []);
  assert.deepEqual(findMembers(container.marks()), []);
});

test('[C75] CPU time is measured, in user and kernel mode', async () => {
  const inKernel = await start(sh('exec dd if=/dev/zero of=/dev/null bs=1M'));
  const inCode = await start(sh('while :; do :; done'));
  const kernelWork = await usageAfter(inKernel, 0.3);
  const ownWork = await usageAfter(inCode, 0.3);
  assert.ok(kernelWork.systemSeconds > kernelWork.userSeconds, JSON.stringify(kernelWork));
  assert.ok(ownWork.userSeconds > ownWork.systemSeconds, JSON.stringify(ownWork));
  await Promise.all([inKernel.destroy(), inCode.destroy()]);
});

/** The usage of a container after so many seconds of CPU time. */
async function usageAfter(container: Container, seconds: number): Promise<Usage> {
  for (;;) {
    const usage = usageOf(container);
    if (usage.userSeconds + usage.systemSeconds >= seconds) return usage;
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}

test('a link fetched as stdout is neither written to nor handed to the user', async () => {
  const secret = join(root, 'secret');
  writeFileSync(secret, 'x');
  const leads: [string, (path: string) => void][] = [
    ['a link', (path) => symlinkSync(secret, path)],
    ['a hard link', (path) => linkSync(secret, path)],
    ['a pipe', (path) => void execFileSync('mkfifo', [path])],
  ];
  for (const [name, lead] of leads) {
    const containerId = name.replaceAll(' ', '-');
    const directory = join(root, containerId);
    const prepareSandbox = (): Promise<void> => Promise.resolve(lead(join(directory, 'stdout')));
    const environment = { PATH };
    const child = { command: sh('echo y'), directory, environment, user: null };
    const started = startContainer({ containerId, ...child, prepareSandbox });
    await assert.rejects(started, { code: 'NOT_AVAILABLE' }, name);
  }
  assert.equal(readFileSync(secret, 'utf8'), 'x');
});

test('a session file that is a pipe or a link does not block', () => {
  const directory = mkdtempSync(join(root, 'records-'));
  execFileSync('mkfifo', [join(directory, '.sessions')]);
  assert.deepEqual([...readSessions(directory)], []);
});

test('no process is left when the main process has exited', async () => {
  const container = await start(sh('sleep 1000 & echo $!; setsid sleep 1000 & sleep 0.05; exit 7'));
  assert.equal(await container.ended, 7 << 8);
  const [child] = await printed(container, 1);
  assert.equal(isAlive(Number(child)), false);
  assert.deepEqual(findMembers(container.marks()), []);
});

test('a fork bomb is killed', async () => {
  const container = await start(sh('f() { while :; do sleep 0.02 & done; }; (sleep 0.5; kill -KILL $$) & f'));
  await new Promise((resolve) => setTimeout(resolve, 100));
  await container.destroy();
  assert.deepEqual(findMembers(container.marks()), []);
});

test('recorded sessions are found, reused pids are ignored', async () => {
  const container = await start(sh('exec env -i sleep 1000'));
  const directory = join(root, 'records');
  const records = openSessionRecords(container.directory, (error) => assert.fail(error));
  records.add(container.pid);
  const { pid: gone } = spawnSync('true');
  records.add(gone);
  assert.deepEqual([...readSessions(container.directory)].sort(), [gone, container.pid].sort());
  records.remove(gone);
  assert.deepEqual([...readSessions(container.directory)], [container.pid]);
  assert.deepEqual([...readSessions(directory)], []);
  await container.destroy();
  const errors: Error[] = [];
  openSessionRecords(directory, (error) => errors.push(error)).add(1234);
  assert.equal(errors.length, 1);
});

test('invalid pids in a session file harm neither the container nor the agent', async () => {
  const container = await start(sh('sleep 1000 & wait'));
  const lines = ['1.5 0', '1 0', '0 0', '-7 0', '4194305 0', '1e3 0', `0x${container.pid.toString(16)} 0`, 'x'];
  writeFileSync(join(container.directory, '.sessions'), lines.join('\n'));
  assert.deepEqual([...readSessions(container.directory)], []);
  await container.destroy();
  assert.deepEqual(findMembers(container.marks()), []);
});

test('a process that claims a directory outside the sandboxes is not a container', () => {
  const slaves = join(root, 'slaves');
  const run = join(slaves, 'S/frameworks/F/executors/E/runs');
  const places: [string, string][] = [
    ['a', join(run, 'a')],
    ['tmp', `${slaves}/../../../tmp`],
    ['b', join(run, 'other')],
    ['c', `${run}/x/../c`],
    ['d', join(run, 'a/link/d')],
  ];
  const children = places.map(([METE_CONTAINER_ID, MESOS_DIRECTORY]) => {
    return spawn('sleep', ['1000'], { detached: true, env: { PATH, METE_CONTAINER_ID, MESOS_DIRECTORY } });
  });
  try {
    assert.deepEqual([...findContainers(slaves).keys()], ['a']);
  } finally {
    for (const child of children) child.kill('SIGKILL');
  }
});

const forRoot = { skip: canSwitchUser() ? false : 'only root may start processes as others' };
test('a container runs as the given user, who owns its files', forRoot, async () => {
  const nobody = findUser('nobody');
  const container = await start(sh('id -un; touch mine'), nobody);
  assert.equal(await container.ended, 0);
  assert.equal(output(container), 'nobody\n');
  assert.equal(statSync(container.directory).uid, nobody.uid);
  assert.equal(statSync(join(container.directory, 'stdout')).uid, nobody.uid);
  assert.equal(statSync(join(container.directory, 'mine')).uid, nobody.uid);
  for (const name of ['no-such-user', '-x', 'a b', '0', `${nobody.uid}`, '']) {
    assert.throws(
      () => userToRunAs(name, true),
      (error) => error instanceof MeteError && error.field === 'user',
    );
  }
  assert.equal(userToRunAs('no-such-user', false), null);
  assert.equal(userToRunAs(undefined, true), null);
});

test('only sessions of the own user are killed, also without a leader or in a directory of root', forRoot, async () => {
  const nobody = findUser('nobody');
  const container = await start(sh('sleep 1000 & echo $!; exec sleep 1000'), nobody);
  const records = join(container.directory, '.sessions');
  /** A session whose leader has exited while a child runs. */
  const orphaned = (uid: number): number => {
    const script = 'sleep 1000 > /dev/null & echo $$';
    const stdio = ['ignore', 'pipe', 'ignore'] as const;
    return Number(spawnSync('setsid', ['sh', '-c', script], { encoding: 'utf8', uid, stdio: [...stdio] }).stdout);
  };
  const [own, others] = [orphaned(nobody.uid), orphaned(0)];
  try {
    writeFileSync(records, `${own} 0\n${others} 0\n`);
    assert.deepEqual([...readSessions(container.directory)], [], 'the session file has another owner');
    chownSync(records, nobody.uid, nobody.gid);
    assert.deepEqual([...readSessions(container.directory)], [own]);
    const shared = mkdtempSync(join(root, 'shared-'));
    writeFileSync(join(shared, '.sessions'), `${others} 0\n`);
    assert.deepEqual([...readSessions(shared)], [others], 'root may kill all');
    chownSync(join(shared, '.sessions'), nobody.uid, nobody.gid);
    assert.deepEqual([...readSessions(shared)], []);
  } finally {
    for (const leader of [own, others]) process.kill(-leader, 'SIGKILL');
    await container.destroy();
  }
});
