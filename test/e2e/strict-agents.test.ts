/**
 * Agents on hardened machines: a strict umask, inaccessible parent directories, a lower limit of open files. Tasks of
 * other users start with their complete environment.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { obstacleTo } from '../../src/containers/launch/start-failure.js';
import { canSwitchUser, findUser } from '../../src/containers/launch/users.js';
import { SKIP } from '../containers/oci/busybox.js';
import { buildBusybox, lacks } from '../containers/images/fixtures.js';
import { type Cluster, PORTABLE, startCluster } from './cluster.js';
import { type Ground, openGround, PROGRAM, waitFor } from './ground.js';

const OTHER = 'nobody';
/** Enough for a command and the driver of a detached one. */
const RESOURCES = 'cpus:2;mem:1024;disk:100;ports:[]';

function whyNot(): string | false {
  if (!canSwitchUser()) return 'only root may start processes as others';
  return obstacleTo(PROGRAM, findUser(OTHER), 'read')?.reason ?? false;
}

describe('an agent with umask 077 below a private directory', { skip: whyNot() }, () => {
  let ground: Ground;
  let cluster: Cluster;

  before(async () => {
    ground = await openGround();
    chmodSync(ground.directory, 0o755);
    cluster = await startCluster(ground, PORTABLE, { agents: 0, resources: RESOURCES });
    const locked = join(ground.directory, 'locked');
    mkdirSync(locked, { mode: 0o700 });
    // The shell remains the parent, so that the agent finds its original limit.
    const script = 'umask 077; ulimit -S -n 512; "$@" & trap "kill $!" TERM; wait $!; wait $!';
    const through = ['/bin/sh', '-c', script, 'sh'];
    await cluster.addAgent(['--work-dir', join(locked, 'work:dir')], { through });
    await waitFor('the agent', async () => (await cluster.state()).activated_slaves === 1);
  });
  after(() => ground.close());

  const execute = (command: string, ...flags: string[]): Promise<string> =>
    ground.succeed(['execute', '--master', cluster.master, '--transport', 'ws', '--command', command, ...flags]);

  test('[C41] a task of another user can use its sandbox, with the original limits of the agent', async () => {
    const command = [
      `test "$(id -un)" = ${OTHER}`,
      'test "$(ulimit -S -n)" = 512',
      'touch mine && test -O mine',
      '! ls -l /proc/self/fd | grep agent.mdb',
    ].join(' && ');
    await execute(command, '--user', OTHER);
    await execute(command.replaceAll(OTHER, 'root'));
  });

  test('a job of another user can load its code there', async () => {
    const job = ['run', 'pi', '--master', cluster.master, '--transport', 'ws', '--points', '1000', '--tasks', '2'];
    await ground.succeed([...job, '--user', OTHER]);
  });

  test('a detached command of another user runs there', async () => {
    const where = ['--master', cluster.master, '--transport', 'ws'];
    const id = (await ground.succeed(['run', ...where, '--detach', '--user', OTHER, '--', 'id', '-un'])).trim();
    assert.equal(await ground.succeed(['logs', '--follow', '--master', cluster.master, id]), `${OTHER}\n`);
  });

  test('the user of an image can read its files there', { skip: SKIP || lacks('umoci') }, async () => {
    const image = `oci:${buildBusybox(ground.directory, '1.36')}`;
    const where = ['--master', cluster.master, '--transport', 'ws', '--image', image];
    const command = ['busybox', 'sh', '-c', 'busybox id -u; busybox ls -d /bin'];
    assert.equal(await ground.succeed(['run', ...where, '--', ...command]), '1000\n/bin\n');
  });

  test('variables of a task are passed to its command, not to its executor', async () => {
    const variables = {
      NODE_OPTIONS: '--require ./none.js',
      MESOS_AGENT_ENDPOINT: '127.0.0.1:1',
      MESOS_SANDBOX: '/mnt/mesos/sandbox',
      LD_PRELOAD: '',
      PATH: '/bin:/usr/bin',
      HOME: '/nowhere',
    };
    const tests = Object.entries(variables).map(([name, value]) => `test "\${${name}-unset}" = '${value}'`);
    const flags = Object.entries(variables).flatMap(([name, value]) => ['--env', `${name}=${value}`]);
    await execute(tests.join(' && '), '--user', OTHER, ...flags);
  });
});

const ALONE = ['unshare', '--mount', '--propagation', 'private'];
const noMounts = spawnSync(ALONE[0]!, [...ALONE.slice(1), 'true']).status !== 0 && 'this machine allows no mounts';

describe('an agent on a disk that is mounted noexec', { skip: noMounts }, () => {
  test('runs commands, jobs and detached commands', async (t) => {
    const ground = await openGround();
    t.after(() => ground.close());
    const cluster = await startCluster(ground, PORTABLE, { agents: 0, resources: RESOURCES });
    const disk = join(ground.directory, 'disk');
    mkdirSync(disk);
    const script = 'mount -t tmpfs -o noexec,mode=755,size=100m tmpfs "$0" && exec "$@"';
    await cluster.addAgent(['--work-dir', join(disk, 'agent')], { through: [...ALONE, '/bin/sh', '-c', script, disk] });
    await waitFor('the agent', async () => (await cluster.state()).activated_slaves === 1);
    const where = ['--master', cluster.master, '--transport', 'ws'];
    assert.equal(await ground.succeed(['run', ...where, '--', 'echo', 'works']), 'works\n');
    await ground.succeed(['run', 'pi', ...where, '--points', '1000', '--tasks', '1']);
    const id = (await ground.succeed(['run', ...where, '--detach', '--', 'echo', 'works'])).trim();
    assert.equal(await ground.succeed(['logs', '--follow', '--master', cluster.master, id]), 'works\n');
  });
});
