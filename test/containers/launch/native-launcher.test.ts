/** Tests the native launcher: conformance, and recovery, upgrades and authentication of its process. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, copyFileSync, existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { suite, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { UNKNOWN_STATUS } from '../../../src/containers/launch/wait-status.js';
import { signal, TASK_VARIABLE } from '../../../src/containers/processes/members.js';
import { readProcess } from '../../../src/containers/processes/proc.js';
import { canSwitchUser, findUser } from '../../../src/containers/launch/users.js';
import { Tag, Type, writeFrame } from '../../../src/containers/launch/frame.js';
import type { Launch, LaunchedProcess } from '../../../src/containers/launch/launcher.js';
import { NativeLauncher } from '../../../src/containers/launch/native-launcher.js';
import { findLauncher, startLauncher } from '../../../src/containers/launch/program.js';
import { until } from '../../wait.js';
import { atEnd, launcherCases, lifeOf, outputOf, Place, temporaryDirectory, untilPrinted } from './launcher-cases.js';

const program = findLauncher() ?? '';
const built = { skip: program === '' ? 'the native launcher is not built here' : false };
/** Since 6.15 Linux reports exit statuses to processes other than the parent. */
const [major = 0, minor = 0] = readFileSync('/proc/sys/kernel/osrelease', 'latin1').split('.').map(Number);
const tellsOthers = major > 6 || (major === 6 && minor >= 15);

/** Beyond the limit of Linux. */
const NO_PID = 2 ** 22 + 1;

const lines: string[] = [];

async function open(directory: string, more: { program?: string; idleMs?: number } = {}): Promise<NativeLauncher> {
  const log = (text: string): void => void lines.push(text);
  const launcher = await NativeLauncher.open({ directory, program, log, ...more });
  atEnd(() => clean(launcher));
  return launcher;
}

/** The exit status of a process whose launcher has crashed; older kernels report it only partly. */
function assertEnd(status: number, expected: number): void {
  if (tellsOthers || status !== UNKNOWN_STATUS) assert.equal(status, expected);
}

/** Requests starts until one is rejected. */
async function untilRefused(launcher: NativeLauncher): Promise<never> {
  const command = { shell: true, value: 'true' } as const;
  for (;;) await launcher.start({ id: 'late', command, directory: '/', environment: {}, user: null });
}

/** Kills processes left by a test. */
async function clean(launcher: NativeLauncher): Promise<void> {
  const left = launcher.processes();
  await Promise.race([Promise.all(left.map((process) => process.destroy())), sleep(1000)]);
  for (const process of left) process.acknowledge();
  launcher.close();
}

/** The process id of the launcher, which is the parent of its commands. */
const launcherOf = ({ pid }: LaunchedProcess): number => readProcess(pid)!.parent;

if (program !== '') launcherCases('native', (directory) => open(directory));

suite('a native launcher', built, () => {
  const place = new Place();

  test('keeps processes and exit statuses for a client that reconnects', async () => {
    const directory = temporaryDirectory();
    const first = await open(directory);
    const launches = [place.shell('exit 5'), place.shell('sleep 0.3; exit 6'), place.launch(['sleep', '100'])];
    const started = await Promise.all(launches.map((launch) => first.start(launch)));
    await started[0]!.gone;
    first.close();
    const second = await open(directory);
    const again = launches.map(({ id }) => second.processes().find((process) => process.id === id)!);
    assert.deepEqual(
      again.map(({ pid }) => pid),
      started.map(({ pid }) => pid),
    );
    assert.deepEqual(
      again.map(({ startTicks }) => startTicks),
      started.map(({ startTicks }) => startTicks),
    );
    assert.equal(await again[0]!.ended, 5 << 8);
    assert.equal(await again[1]!.ended, 6 << 8);
    assert.equal((await second.start(launches[2]!)).pid, started[2]!.pid);
    await again[2]!.destroy();
    for (const process of again) process.acknowledge();
    second.close();
    const third = await open(directory);
    assert.deepEqual(third.processes(), []);
    third.close();
  });

  test('starts more commands than it can open files', async () => {
    const folder = temporaryDirectory();
    const limited = join(folder, 'mete_launcher');
    writeFileSync(limited, `#!/bin/sh\nulimit -n 100\nexec ${program} "$@"\n`, { mode: 0o755 });
    const launcher = await open(join(folder, 'run'), { program: limited });
    const launches = Array.from({ length: 60 }, () => place.shell('echo up; exec sleep 100'));
    const started = await Promise.all(launches.map((launch) => launcher.start(launch)));
    for (const launch of launches) await untilPrinted(launch, /up\n/);
    await Promise.all(started.map((process) => process.destroy()));
    for (const process of started) process.acknowledge();
  });

  test('recovers the processes of a killed launcher', async () => {
    const launcher = await open(temporaryDirectory());
    const waitFor = (status: number): string => `echo up; while [ ! -e go ]; do sleep 0.02; done; exit ${status}`;
    const launches = [place.shell('exit 4'), place.shell(waitFor(7)), place.launch(['sleep', '100'])];
    const [ended, waiting, sleeping] = (await Promise.all(launches.map((launch) => launcher.start(launch)))) as [
      LaunchedProcess,
      LaunchedProcess,
      LaunchedProcess,
    ];
    await ended.gone;
    await untilPrinted(launches[1]!, /up\n/);
    const killed = launcherOf(waiting);
    process.kill(killed, 'SIGKILL');
    // The launch stays valid, since the client connects to a new launcher by itself.
    const launch = place.shell(waitFor(3));
    const later = await launcher.start(launch);
    assert.notEqual(launcherOf(later), killed);
    writeFileSync(join(launch.directory, 'go'), '');
    assert.equal(await later.ended, 3 << 8);
    assert.deepEqual(
      launcher
        .processes()
        .map(({ id }) => id)
        .sort(),
      [...launches, later].map(({ id }) => id).sort(),
    );
    assert.equal((await launcher.start(launches[2]!)).pid, sleeping.pid);
    writeFileSync(join(launches[1]!.directory, 'go'), '');
    assertEnd(await waiting.ended, 7 << 8);
    await sleeping.destroy();
    assertEnd(await sleeping.ended, 9);
    assert.equal(await ended.ended, 4 << 8);
    for (const process of launcher.processes()) process.acknowledge();
    launcher.close();
  });

  test('does not list acknowledged processes again after a crash, and kills what is left of them', async () => {
    const directory = temporaryDirectory();
    // Earlier versions do not note acknowledgements: then the process is listed until it is acknowledged again.
    const notes = ['acknowledged', 'ended'].flatMap((id) => [
      writeFrame(Type.STARTED, 0, [
        [Tag.ID, id],
        [Tag.MARK, `${TASK_VARIABLE}=${id}`],
        [Tag.PID, NO_PID],
      ]),
      writeFrame(Type.ENDED, 0, [
        [Tag.ID, id],
        [Tag.STATUS, 3 << 8],
      ]),
    ]);
    notes.push(writeFrame(Type.ACKNOWLEDGE, 0, [[Tag.ID, 'acknowledged']]));
    writeFileSync(join(directory, 'launcher.notes'), Buffer.concat(notes));
    // The shell and its session do not belong to the command.
    const script = `${TASK_VARIABLE}=acknowledged sh -c 'echo ready; exec sleep 1000'; echo $?`;
    const shell = spawn('sh', ['-c', script], { detached: true, stdio: ['ignore', 'pipe', 'ignore'] });
    // An iterator keeps output that arrives before it is awaited.
    const output = shell.stdout.setEncoding('utf8')[Symbol.asyncIterator]();
    assert.equal((await output.next()).value, 'ready\n');
    const launcher = await open(directory);
    assert.deepEqual(
      launcher.processes().map(({ id }) => id),
      ['ended'],
    );
    assert.equal(await launcher.processes()[0]!.ended, 3 << 8);
    assert.equal((await output.next()).value, '137\n');
    launcher.close();
  });

  test('starts each command once despite repeated crashes', async () => {
    const launcher = await open(temporaryDirectory());
    const launches = Array.from({ length: 150 }, () => place.shell('echo once'));
    const crash = async (): Promise<void> => {
      for (let crashes = 0; crashes < 5; crashes++) {
        const running = await launcher.start(place.launch(['sleep', '100']));
        signal(launcherOf(running), 'SIGKILL');
        await running.destroy();
        running.acknowledge();
      }
    };
    const run = async (launch: Launch): Promise<void> => {
      const started = await launcher.start(launch);
      await started.gone;
      assert.equal(outputOf(launch), 'once\n');
      started.acknowledge();
    };
    await Promise.all([crash(), ...launches.map(run)]);
    assert.deepEqual(launcher.processes(), []);
  });

  test('is upgraded in place and keeps its processes', async () => {
    const folder = temporaryDirectory();
    const newer = join(folder, 'mete_launcher');
    copyFileSync(program, newer);
    const directory = join(folder, 'run');
    const first = await open(directory);
    const launch = place.shell('echo up; while [ ! -e go ]; do sleep 0.02; done; seq 50000; exit 9');
    const started = await first.start(launch);
    await untilPrinted(launch, /up\n/);
    const pid = launcherOf(started);
    first.close();
    const second = await open(directory, { program: newer });
    assert.match(lines.at(-1)!, /upgraded in place/);
    assert.equal(launcherOf(started), pid);
    assert.equal(statSync(`/proc/${pid}/exe`).ino, statSync(newer).ino);
    writeFileSync(join(launch.directory, 'go'), '');
    const [again] = second.processes();
    assert.equal(await again!.ended, 9 << 8);
    assert.equal(outputOf(launch).split('\n').length, 50_002);
    again!.acknowledge();
    second.close();
  });

  test('rejects clients without its secret, and invalid frames', async () => {
    const directory = temporaryDirectory();
    const launcher = await open(directory);
    const hello = writeFrame(Type.HELLO, 0, [[Tag.SECRET, 'x'.repeat(64)]]);
    const start = writeFrame(Type.START, 1, [[Tag.ID, 'unknown']]);
    for (const bytes of [hello, start, Buffer.from('GET / HTTP/1.1\r\n\r\n')]) {
      const socket = connect(join(directory, 'launcher.socket'));
      let answer = '';
      socket.on('data', (data) => (answer += data.toString('latin1')));
      socket.on('error', () => undefined).write(bytes);
      await once(socket, 'close');
      assert.equal(answer, '');
    }
    assert.equal(await (await launcher.start(place.launch(['true']))).ended, 0);
  });

  test('accepts one client; a new one replaces it', async () => {
    const directory = temporaryDirectory();
    const former = await open(directory);
    const started = await former.start(place.launch(['sleep', '100']));
    const newest = await open(directory);
    await assert.rejects(untilRefused(former), { code: 'UNAVAILABLE' });
    assert.match(lines.at(-1)!, /another process has connected/);
    assert.deepEqual(
      newest.processes().map(({ pid }) => pid),
      [started.pid],
    );
    await newest.processes()[0]!.destroy();
  });

  test('exits when nothing runs and its client does not reconnect', async () => {
    const directory = temporaryDirectory();
    await startLauncher(program, directory, 1000);
    const socketPath = join(directory, 'launcher.socket');
    const socket = connect(socketPath);
    socket.write(writeFrame(Type.HELLO, 0, [[Tag.SECRET, readFileSync(join(directory, 'launcher.secret'), 'latin1')]]));
    await once(socket, 'data');
    assert.equal(existsSync(socketPath), true);
    socket.destroy();
    await until(() => !existsSync(socketPath));
  });

  test('recreates its directory if that is removed', async () => {
    const directory = join(temporaryDirectory(), 'run');
    const first = await open(directory, { idleMs: 1000 });
    const started = await first.start(place.launch(['sleep', '100']));
    rmSync(directory, { recursive: true });
    await until(() => existsSync(join(directory, 'launcher.socket')));
    first.close();
    const second = await open(directory);
    assert.deepEqual(
      second.processes().map(({ pid }) => pid),
      [started.pid],
    );
    await second.processes()[0]!.destroy();
  });

  test('runs a program on a terminal that prints as much as it reads', async () => {
    const script = 'stty raw -echo; echo ready; exec head -c 1000000';
    const child = spawn(program, ['--terminal', '24', '80', 'sh', 'sh', '-c', script]);
    let [isReady, bytes] = [false, 0];
    for await (const data of child.stdout) {
      bytes += (data as Buffer).length;
      if (isReady) continue;
      isReady = true;
      for (let sent = 0; sent < 1_000_000; sent += 50_000) {
        child.stdin.write(Buffer.concat([Buffer.from([0, 0x50, 0xc3]), Buffer.alloc(50_000, 'x')]));
      }
    }
    assert.equal(bytes, 'ready\n'.length + 1_000_000);
  });

  test('works in a directory whose path has few characters but many bytes', async () => {
    const directory = join(temporaryDirectory(), 'ж'.repeat(45));
    const launcher = await open(directory);
    assert.equal(await (await launcher.start(place.shell('exit 2'))).ended, 2 << 8);
    launcher.close();
  });

  const forRoot = { skip: canSwitchUser() ? false : 'the other tests run without root here' };
  test('works without root, and with a long directory path', forRoot, async () => {
    const directory = join(temporaryDirectory(), 'long'.repeat(30));
    mkdirSync(directory);
    const nobody = findUser('nobody');
    chownSync(directory, nobody.uid, nobody.gid);
    const { uid, gid } = nobody;
    // The checkout may be below a folder that only root can enter.
    const copy = join(directory, '..', 'launcher');
    copyFileSync(program, copy);
    const child = spawn(copy, [directory, '5000'], { uid, gid, stdio: ['ignore', 'pipe', 'inherit'] });
    await once(child.stdout, 'data');
    const launcher = await open(directory, { program: copy });
    const writable = join(directory, 'stdout');
    const launch = place.shell('id -u', { stdout: writable, stderr: undefined });
    assert.equal(await (await launcher.start(launch)).ended, 0);
    assert.equal(readFileSync(writable, 'utf8'), `${nobody.uid}\n`);
    await assert.rejects(launcher.start(place.launch(['true'], { user: findUser('root') })), { code: 'NOT_AVAILABLE' });
  });

  test('does not pass open files to processes', async () => {
    const launcher = await open(temporaryDirectory());
    const launch = place.shell('exec ls /proc/self/fd');
    assert.equal(await (await launcher.start(launch)).ended, 0);
    // The last descriptor is the listed directory.
    assert.equal(outputOf(launch), '0\n1\n2\n3\n');
  });

  test('follows a process that its program starts in the background', async () => {
    const launcher = await open(temporaryDirectory());
    const inBackground = (line: string, end = 'exit 0'): Launch => {
      const launch = place.shell(`sh -c '${line}' & echo $! > pid; ${end}`);
      return { ...launch, pidFile: join(launch.directory, 'pid') };
    };
    const launch = inBackground('while [ ! -e go ]; do sleep 0.01; done; exit 7');
    const process = await launcher.start(launch);
    assert.equal(process.pid, Number(readFileSync(launch.pidFile!, 'utf8')));
    assert.deepEqual(launcher.processes(), [process]);
    writeFileSync(join(launch.directory, 'go'), '');
    assert.equal(await process.ended, 7 << 8);
    // It has ended before the program that started it.
    const untilExec = 'while [ "$(cat /proc/$PPID/comm)" != sleep ]; do sleep 0.01; done; exit 5';
    const short = await launcher.start(inBackground(untilExec, 'exec sleep 0.5'));
    assert.equal(await short.ended, 5 << 8);
    const endless = await launcher.start(inBackground('sleep 1000; exit 1'));
    const isRunning = lifeOf(endless.pid);
    await endless.destroy();
    assert.deepEqual([await endless.ended, isRunning()], [9, false]);
  });

  test('rejects a start in the background that fails, and ends what is left of it', async () => {
    const launcher = await open(temporaryDirectory());
    for (const line of ['sleep 1000 & echo $! > left; exit 1', 'sleep 1000 & echo $! > left', 'echo 1 > pid']) {
      const launch = place.shell(line);
      await assert.rejects(launcher.start({ ...launch, pidFile: join(launch.directory, 'pid') }), /daemon.*ESRCH/);
      const left = join(launch.directory, 'left');
      const isRunning = existsSync(left) ? lifeOf(Number(readFileSync(left, 'utf8'))) : () => false;
      await until(() => !isRunning());
    }
    assert.deepEqual(launcher.processes(), []);
  });

  test('ends a start in the background that a crash of the launcher interrupts', async () => {
    const directory = temporaryDirectory();
    const launcher = await open(directory);
    const launch = place.shell('echo $$; sleep 1000');
    const starting = launcher.start({ ...launch, pidFile: join(launch.directory, 'pid') });
    const pid = Number(await untilPrinted(launch, /\d+/));
    const isRunning = lifeOf(pid);
    signal(readProcess(pid)!.parent, 'SIGKILL');
    const process = await starting;
    assert.equal(await process.ended, UNKNOWN_STATUS);
    await process.gone;
    assert.equal(isRunning(), false);
  });

  test('runs and kills 1,000 processes', async () => {
    const launcher = await open(temporaryDirectory());
    const launches = Array.from({ length: 1000 }, () => place.launch(['sleep', '1000'], { stdout: undefined }));
    const started = await Promise.all(launches.map((launch) => launcher.start(launch)));
    assert.equal(new Set(started.map(({ pid }) => pid)).size, 1000);
    const lives = started.map(({ pid }) => lifeOf(pid));
    assert.ok(lives.every((isAliveNow) => isAliveNow()));
    await Promise.all(started.map((process) => process.destroy()));
    assert.ok(!lives.some((isAliveNow) => isAliveNow()));
    for (const process of started) assert.equal(await process.ended, 9);
    for (const process of started) process.acknowledge();
    assert.deepEqual(launcher.processes(), []);
  });
});
