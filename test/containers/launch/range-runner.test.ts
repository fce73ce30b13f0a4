/** The launcher's runner of ranges with real processes, and the parser of its events. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { chownSync, existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, suite, test } from 'node:test';
import { serveRange } from '../../../src/containers/folders/range-socket.js';
import { programOf } from '../../../src/containers/launch/command.js';
import type { Launch, LaunchedProcess } from '../../../src/containers/launch/launcher.js';
import { NativeLauncher } from '../../../src/containers/launch/native-launcher.js';
import { findLauncher } from '../../../src/containers/launch/program.js';
import {
  firstIndexLaunch,
  parseProgress,
  rangeCommand,
  readProgress,
} from '../../../src/containers/launch/range-runner.js';
import { canSwitchUser, findUser } from '../../../src/containers/launch/users.js';
import { readProcess } from '../../../src/containers/processes/proc.js';
import { waitFor } from '../../e2e/ground.js';
import fc from '../../property.js';
import { atEnd, Place, temporaryDirectory } from './launcher-cases.js';

const program = findLauncher() ?? '';
const RANGE = { first: 3, last: 7, prefix: 'job.', suffix: '@3.x' };
const INDICES = 5;
const NO_LIMIT_MS = 600_000;

const fileOf = ({ directory }: Launch, index: number, name = ''): string =>
  join(directory, `tasks/job.${index}@3.x`, name);
const textOf = (launch: Launch, index: number, name = 'stdout'): string =>
  existsSync(fileOf(launch, index, name)) ? readFileSync(fileOf(launch, index, name), 'utf8') : '';

suite('the runner of ranges', { skip: program === '' && 'the native launcher is not built here' }, () => {
  const place = new Place();
  let launcher: NativeLauncher;
  before(async () => {
    launcher = await NativeLauncher.open({ directory: temporaryDirectory(), program, log: () => undefined });
    atEnd(() => launcher.close());
  });
  const start = (launch: Launch, limitMs = NO_LIMIT_MS): Promise<LaunchedProcess> => {
    const environment = { ...launch.environment, MESOS_SANDBOX: launch.directory };
    return launcher.start({ ...launch, environment, command: rangeCommand(launch, RANGE, limitMs) });
  };
  /** The number of indices that succeeded before the last, and the wait status of that one. */
  const finish = async (launch: Launch, runner: LaunchedProcess): Promise<(number | undefined)[]> => {
    await runner.ended;
    await runner.destroy();
    runner.acknowledge();
    const { succeededMs, exit } = readProgress(launch.directory, INDICES);
    return [succeededMs?.length, exit?.status];
  };
  const run = async (launch: Launch): Promise<(number | undefined)[]> => finish(launch, await start(launch));

  test('gives each index its variables, session, output and copy of the files', async () => {
    const launch = place.shell(`echo $METE_INDEX $MESOS_TASK_ID $MESOS_SANDBOX $(pwd -P) $(ls); ./bin/show
      [ $(ps -o sid= -p $$) = $$ ] && echo leader > /dev/stdout; echo changed >> data; touch made; echo oh >&2`);
    mkdirSync(join(launch.directory, 'bin'));
    writeFileSync(join(launch.directory, 'bin/show'), 'cat link', { mode: 0o755 });
    writeFileSync(join(launch.directory, 'data'), 'original\n');
    symlinkSync('data', join(launch.directory, 'link'));
    assert.equal(launcher.runsRanges, true);
    assert.deepEqual(await run(launch), [4, 0]);
    for (let index = 3; index <= 7; index++) {
      const own = fileOf(launch, index);
      const first = `${index} job.${index}@3.x ${own} ${own} bin data link stderr stdout`;
      assert.equal(textOf(launch, index), `${first}\noriginal\nleader\n`);
      assert.equal(textOf(launch, index, 'stderr'), 'oh\n');
    }
  });

  const supply = (launch: Launch, index: number): void => {
    mkdirSync(fileOf(launch, index), { recursive: true });
    writeFileSync(fileOf(launch, index, 'data'), `for ${index}`);
  };

  test('takes the directories that the agent supplies, and ends when it gets none', async (t) => {
    const launch = place.shell('cat data; ls -A');
    let last = RANGE.first;
    supply(launch, last);
    const next = (): Promise<boolean> => {
      if (++last <= 5) supply(launch, last);
      return Promise.resolve(last <= 5);
    };
    t.after(await serveRange(launch.directory, null, next));

    assert.deepEqual(await run(launch), [2, 0]);
    for (const index of [3, 4, 5]) assert.equal(textOf(launch, index), `for ${index}data\nstderr\nstdout\n`);
  });

  test('the first index has its supplied files if the agent is gone, and without a runner', async () => {
    const [launch, alone] = [place.shell('cat data'), place.shell('test -s data')];
    for (const one of [launch, alone]) supply(one, RANGE.first);
    assert.deepEqual([await run(launch), textOf(launch, RANGE.first)], [[0, 0], 'for 3']);

    const { program: shell, argv } = programOf(firstIndexLaunch(alone, RANGE).command);
    assert.equal(spawnSync(shell, argv.slice(1), { cwd: alone.directory }).status, 0);
  });

  test('copies more output than a pipe holds', async () => {
    const launch = place.shell('seq 100000; seq 50000 >&2');
    assert.deepEqual(await run(launch), [4, 0]);
    assert.equal(textOf(launch, 5).split('\n').length, 100_001);
    assert.equal(textOf(launch, 7, 'stderr').split('\n').length, 50_001);
  });

  test('ends at the first index that fails, with its status', async () => {
    for (const [end, status] of [
      ['exit 3', 3 << 8],
      ['kill -9 $$', 9],
      ['kill 0', 15],
    ] as const) {
      const launch = place.shell(`[ $METE_INDEX != 5 ] || ${end}`);
      assert.deepEqual(await run(launch), [2, status]);
      assert.equal(existsSync(fileOf(launch, 6)), false);
    }
  });

  test('has the message and status of the shell for a missing program', async () => {
    const command = { shell: false, value: '/bin/sh', arguments: ['sh', '-c', 'exec "$@"', 'sh', 'no-such'] } as const;
    const launch = place.launch(['sh'], { command });
    assert.deepEqual(await run(launch), [0, 127 << 8]);
    assert.match(textOf(launch, 3, 'stderr'), /no-such: not found/);
  });

  test('kills what an index leaves behind before the next one starts', async () => {
    const launch = place.shell(`[ -e ../pid ] && kill -0 $(cat ../pid) && exit 1
      env -i setsid sh -c 'sleep 1000 & echo $! > ../pid; echo > up; wait' & until [ -e up ]; do sleep 0.01; done`);
    assert.deepEqual(await run(launch), [4, 0]);
    assert.equal(readProcess(Number(readFileSync(join(launch.directory, 'tasks/pid'), 'utf8'))), null);
  });

  test('is sealed while a long index runs, and starts no other', async () => {
    const launch = place.shell('until [ -e ../../go ]; do sleep 0.01; done');
    const runner = await start(launch, 1);
    await waitFor('the seal', () => readProgress(launch.directory, INDICES).isSealed);
    writeFileSync(join(launch.directory, 'go'), '');
    assert.deepEqual(await finish(launch, runner), [0, 0]);
  });

  test('after SIGTERM it starts no index, and the processes of the last one may finish', async () => {
    const launch = place.shell(`[ $METE_INDEX = 3 ] && exit; trap 'exit 0' TERM
      sh -c 'trap "sleep 0.1; echo saved; exit" TERM; echo up; while :; do sleep 0.01; done' & wait`);
    const runner = await start(launch);
    await waitFor('the index', () => textOf(launch, 4) === 'up\n');
    runner.signal('SIGTERM', 'process');
    runner.signal('SIGTERM');
    assert.deepEqual(await finish(launch, runner), [1, 0]);
    assert.equal(textOf(launch, 4), 'up\nsaved\n');
  });

  test('ends when its control group counts an OOM kill', async () => {
    const launch = place.shell('[ $METE_INDEX != 4 ] || echo oom_kill 1 > $GROUP/memory.events');
    const group = temporaryDirectory();
    writeFileSync(join(group, 'cgroup.procs'), '');
    writeFileSync(join(group, 'memory.events'), 'oom 0\noom_kill 0\n');
    const limited = { ...launch, entrances: [join(group, 'cgroup.procs')], environment: { GROUP: group } };
    assert.deepEqual(await run(limited), [1, 0]);
  });

  test('runs only the first index, in the sandbox, if that has a file `tasks`', async () => {
    const launch = place.shell('cat tasks');
    writeFileSync(join(launch.directory, 'tasks'), 'mine');
    await run(launch);
    assert.deepEqual(readProgress(launch.directory, INDICES), { succeededMs: null, isSealed: true, exit: null });
    assert.equal(readFileSync(launch.stdout!, 'utf8'), 'mine');
  });

  test('runs as the user of the task', { skip: !canSwitchUser() && 'only root may switch users' }, async () => {
    const user = findUser('nobody');
    const launch = place.shell('id -u > /dev/stdout', { user });
    chownSync(launch.directory, user.uid, user.gid);
    assert.deepEqual(await run(launch), [4, 0]);
    assert.equal(textOf(launch, 7), `${user.uid}\n`);
    assert.equal(readdirSync(join(launch.directory, 'tasks')).length, INDICES);
  });
});

test('events never report more indices than a range has, and later events only add to earlier ones', async () => {
  const line = fc.oneof(
    fc.constantFrom('range', 'plain', 'last', 'exit 0 0', 'next', 'next -1', 'next 1e9'),
    fc.nat(300).map((ms) => `next ${ms}`),
    fc.string(),
  );
  await fc.assert(
    fc.property(fc.array(line, { maxLength: 20 }), fc.nat(200), (lines, cut) => {
      const text = lines.map((one) => `${one}\n`).join('');
      const [part, whole] = [parseProgress(text.slice(0, cut), INDICES), parseProgress(text, INDICES)];
      const [early, all] = [part.succeededMs ?? [], whole.succeededMs ?? []];
      assert.ok(all.length < INDICES && all.every((ms) => Number.isInteger(ms) && ms >= 0));
      assert.deepEqual(part.isSealed ? all : all.slice(0, early.length), early);
    }),
  );
});
