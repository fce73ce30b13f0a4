/** Conformance tests for launchers; the parameter opens one. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import type { MeteError } from '../../../src/base/errors.js';
import { writeAccountFiles } from '../../../src/containers/launch/account-files.js';
import { isAlive } from '../../../src/containers/processes/process-watch.js';
import { readProcess } from '../../../src/containers/processes/proc.js';
import { canSwitchUser, findUser, type User } from '../../../src/containers/launch/users.js';
import { openCgroups } from '../../../src/containers/cgroups/cgroups.js';
import type { Launch, LaunchedProcess, Launcher } from '../../../src/containers/launch/launcher.js';
import { until } from '../../wait.js';
import { NO_CGROUPS } from '../cgroups/no-cgroups.js';

const PATH = '/usr/local/bin:/usr/bin:/bin';
const NO_NAMESPACES = spawnSync('unshare', ['--mount', 'true']).status !== 0 && 'it needs root, to make namespaces';
const KILLED = 9;
const TERMINATED = 15;

const cleanups: (() => void | Promise<void>)[] = [];
after(async () => {
  for (const clean of cleanups.reverse()) await clean();
});

/** Runs after all tests of the file, in reverse order. */
export function atEnd(clean: () => void | Promise<void>): void {
  cleanups.push(clean);
}

/** The reports of sanitizers, which clients of the launcher do not see. */
function checkLog(path: string): void {
  if (existsSync(path)) assert.doesNotMatch(readFileSync(path, 'utf8'), /Sanitizer|runtime error/);
}

/** False if a file has appeared meanwhile: a launcher outlives its client, and may still rewrite its notes. */
function isRemoved(path: string): boolean {
  try {
    rmSync(path, { recursive: true, force: true });
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOTEMPTY') return false;
    throw error;
  }
}

/** A directory that is removed after the tests, also if a launcher used it or `run` below it. */
export function temporaryDirectory(): string {
  const path = mkdtempSync(join(tmpdir(), 'mete-launcher-'));
  chmodSync(path, 0o755);
  atEnd(async () => {
    for (const name of ['launcher.log', 'run/launcher.log']) checkLog(join(path, name));
    await until(() => isRemoved(path));
  });
  return path;
}

/** Creates launch descriptions, each with its own directory and output files. */
export class Place {
  private count = 0;
  readonly root = temporaryDirectory();

  launch(argv: readonly [string, ...string[]], more: Partial<Launch> = {}): Launch {
    const id = `command-${this.count++}`;
    const directory = join(this.root, id);
    mkdirSync(directory);
    const command = { shell: false, value: argv[0], arguments: argv } as const;
    const output = { stdout: join(directory, 'stdout'), stderr: join(directory, 'stderr') };
    return { id, command, directory, environment: { PATH }, user: null, ...output, ...more };
  }

  shell(text: string, more: Partial<Launch> = {}): Launch {
    return this.launch(['sh'], { command: { shell: true, value: text }, ...more });
  }
}

export const outputOf = ({ stdout }: Launch): string => readFileSync(stdout!, 'utf8');

/** Waits until a process has written a text to its output. */
export async function untilPrinted(launch: Launch, pattern: RegExp): Promise<string> {
  for (;;) {
    const found = pattern.exec(existsSync(launch.stdout!) ? outputOf(launch) : '');
    if (found !== null) return found[1] ?? found[0];
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
}

/** Returns a function that tests whether the process with this pid still runs. */
export function lifeOf(pid: number): () => boolean {
  const startTicks = readProcess(pid)?.startTicks ?? -1;
  return () => isAlive(pid, startTicks);
}

async function finish(started: LaunchedProcess): Promise<number> {
  const status = await started.ended;
  await started.gone;
  started.acknowledge();
  return status;
}

const forRoot = { skip: canSwitchUser() ? false : 'only root may start processes as others' };

export function launcherCases(name: string, open: (directory: string) => Promise<Launcher>): void {
  suite(name, () => {
    const place = new Place();
    let launcher: Launcher;
    before(async () => {
      launcher = await open(temporaryDirectory());
    });
    atEnd(() => launcher.close());
    const statusOf = async (launch: Launch): Promise<number> => finish(await launcher.start(launch));

    test('reports exit statuses and signals', async () => {
      assert.equal(await statusOf(place.launch(['true'])), 0);
      assert.equal(await statusOf(place.shell('exit 3')), 3 << 8);
      assert.equal(await statusOf(place.shell('exit 255')), 255 << 8);
      assert.equal(await statusOf(place.shell('kill -9 $$')), KILLED);
      assert.equal(await statusOf(place.shell('kill -TERM $$')), 15);
      assert.deepEqual(launcher.processes(), []);
    });

    test('starts a process with its directory, variables and output, in a new session', async () => {
      const text = 'pwd; echo "$GREETING $METE_TASK_ID"; echo wrong >&2; ps -o sid= -p $$; wc -c';
      const launch = place.shell(text, { environment: { PATH, GREETING: "it's ü" } });
      const started = await launcher.start(launch);
      assert.equal(await finish(started), 0);
      const [directory, greeting, session, input] = outputOf(launch)
        .split('\n')
        .map((line) => line.trim());
      assert.deepEqual([directory, greeting], [launch.directory, `it's ü ${launch.id}`]);
      assert.equal(Number(session), started.pid);
      assert.equal(input, '0');
      assert.equal(readFileSync(launch.stderr!, 'utf8'), 'wrong\n');
    });

    test('appends output to files, and discards it without one', async () => {
      const launch = place.shell('echo more; echo lost >&2', { stderr: undefined });
      writeFileSync(launch.stdout!, 'some\n');
      assert.equal(await statusOf(launch), 0);
      assert.equal(outputOf(launch), 'some\nmore\n');
      assert.equal(existsSync(join(launch.directory, 'stderr')), false);
    });

    test('keeps output when a process opens it again, also as another user', async () => {
      const more = 'echo 4 > /proc/self/fd/1; echo 5 >> /dev/stdout';
      const text = `echo 1; echo 2 > /dev/stdout; echo 3 | tee /dev/stderr; ${more}`;
      const users = canSwitchUser() ? [null, findUser('nobody')] : [null];
      for (const user of users) {
        const launch = place.shell(text, { user });
        const started = await launcher.start(launch);
        await started.gone;
        started.acknowledge();
        assert.equal(outputOf(launch), '1\n2\n3\n4\n5\n');
        assert.equal(readFileSync(launch.stderr!, 'utf8'), '3\n');
      }
    });

    test('sets the soft limit of open files', async () => {
      const launch = place.shell('ulimit -S -n', { openFiles: 77 });
      assert.equal(await statusOf(launch), 0);
      assert.equal(outputOf(launch), '77\n');
    });

    test('starts a process as another user, with its groups', forRoot, async () => {
      const nobody = findUser('nobody');
      const member: User = { ...nobody, groups: [nobody.gid, 4321] };
      const launch = place.shell('id -u; id -g; id -G; stat -c %u stdout', { user: member });
      assert.equal(await statusOf(launch), 0);
      assert.equal(outputOf(launch), `${nobody.uid}\n${nobody.gid}\n${nobody.gid} 4321\n${nobody.uid}\n`);
    });

    test('only the process itself sees the account files of its user', { skip: NO_NAMESPACES }, async () => {
      const accountFiles = temporaryDirectory();
      const user: User = {
        name: 'team',
        login: 'guest-60576',
        uid: 60576,
        gid: 60576,
        groups: [],
        home: '/',
        accountFiles,
      };
      writeAccountFiles(accountFiles, { passwd: 'web:x:33:33::/:/bin/sh', group: '' }, user, '/');

      const launch = place.shell('echo $(whoami) $(id -gn) $(id -u web) $PWD', { user });
      assert.equal(await statusOf(launch), 0);
      assert.equal(outputOf(launch), `guest-60576 guest-60576 33 ${launch.directory}\n`);
      assert.doesNotMatch(readFileSync('/etc/passwd', 'utf8'), /guest-60576/);
    });

    test('starts a process in its control groups', { skip: NO_CGROUPS }, async () => {
      const rules = { enforcesCpus: false, limitsSwap: false };
      const cgroups = openCgroups({ controllers: ['memory'], directory: `mete-test-${process.pid}`, ...rules });
      const group = cgroups.create('grouped', { cpus: 1, memoryBytes: 2 ** 26 });
      const user = findUser('nobody');
      const launch = place.shell('id -u; sh -c "cat /proc/self/cgroup"', { entrances: group.entrances, user });
      assert.equal(await statusOf(launch), 0);
      await group.close();
      cgroups.release();
      assert.match(outputOf(launch), new RegExp(`^${user.uid}\n[^]*[:,](?:memory[^:]*)?:.*/grouped\n`));
    });

    test('reports a failed start with the errno code', async () => {
      const plain = join(place.root, 'plain');
      writeFileSync(plain, 'text', { mode: 0o644 });
      const refusals: readonly [Launch, string][] = [
        [place.launch(['no-such-program']), 'ENOENT'],
        [place.launch(['/no/such/program']), 'ENOENT'],
        [place.launch([plain]), 'EACCES'],
      ];
      for (const [launch, code] of refusals) {
        await assert.rejects(launcher.start(launch), (error: MeteError) => {
          assert.equal(error.code, 'NOT_AVAILABLE');
          assert.equal((error.cause as NodeJS.ErrnoException).code, code);
          return true;
        });
      }
      const linked = place.launch(['true']);
      symlinkSync(plain, linked.stdout!);
      await assert.rejects(launcher.start(linked), { code: 'NOT_AVAILABLE' });
      assert.deepEqual(launcher.processes(), []);
    });

    test('starts each id once until its exit is acknowledged', async () => {
      const launch = place.shell('echo started');
      const [first, second] = await Promise.all([launcher.start(launch), launcher.start(launch)]);
      assert.equal(first.pid, second.pid);
      await first.gone;
      assert.equal((await launcher.start(launch)).pid, first.pid);
      assert.equal(outputOf(launch), 'started\n');
      assert.deepEqual(
        launcher.processes().map(({ id }) => id),
        [launch.id],
      );
      first.acknowledge();
      assert.equal(await statusOf(launch), 0);
      assert.equal(outputOf(launch), 'started\nstarted\n');
    });

    test('signals a process alone or with all its descendants', async () => {
      const text =
        "trap 'echo got' USR1; (trap 'echo inner; exit' USR1; echo ready; while :; do sleep 0.01; done) & " +
        'while :; do sleep 0.01; done';
      const launch = place.shell(text);
      const started = await launcher.start(launch);
      await untilPrinted(launch, /ready\n/);
      started.signal('SIGUSR1', 'process');
      await untilPrinted(launch, /got\n/);
      assert.doesNotMatch(outputOf(launch), /inner/);
      started.signal('SIGUSR1');
      await untilPrinted(launch, /inner\n/);
      await started.destroy();
      assert.equal(await started.ended, KILLED);
      started.acknowledge();
    });

    for (const [child, where] of [
      ['sh', 'its group'],
      ['setsid sh', 'another session'],
    ]) {
      test(`a terminated script does not continue after its child in ${where}`, async () => {
        // The further processes would widen a gap between the signals for the child and the script.
        const others = 'for n in $(seq 40); do sleep 600 & done';

        for (let round = 0; round < 10; round++) {
          const launch = place.shell(`${others}; ${child} -c 'echo ready; exec sleep 600'; echo continued`);
          const started = await launcher.start(launch);
          await untilPrinted(launch, /ready\n/);

          started.signal('SIGTERM');
          assert.equal(await started.ended, TERMINATED);
          await started.gone;
          assert.equal(outputOf(launch), 'ready\n');
          started.acknowledge();
        }
      });
    }

    test('kills orphans in all sessions', async () => {
      const text =
        'sleep 100 & echo a$!; setsid sleep 100 & echo b$!; ' +
        '(setsid sh -c "echo c\\$\\$; exec sleep 100" &); sleep 100';
      const launch = place.shell(text);
      const started = await launcher.start(launch);
      const lives = [];
      for (const pattern of [/a(\d+)\n/, /b(\d+)\n/, /c(\d+)\n/]) {
        lives.push(lifeOf(Number(await untilPrinted(launch, pattern))));
      }
      assert.deepEqual(
        lives.map((isAliveNow) => isAliveNow()),
        [true, true, true],
      );
      await started.destroy();
      assert.deepEqual(
        lives.map((isAliveNow) => isAliveNow()),
        [false, false, false],
      );
      assert.equal(await started.ended, KILLED);
      started.acknowledge();
    });

    test('reports descendants that outlive the process, and kills them after the acknowledgement', async () => {
      const launch = place.shell('setsid sleep 100 & echo $!; sleep 0.1');
      const started = await launcher.start(launch);
      assert.equal(await started.ended, 0);
      const lives = lifeOf(Number(await untilPrinted(launch, /(\d+)\n/)));
      assert.equal(lives(), true);
      started.acknowledge();
      await started.gone;
      assert.equal(lives(), false);
    });
  });
}
