/** `mete execute --image` on a cluster, with an image that was never on the agent before. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { busyboxLayer, SKIP } from '../containers/oci/busybox.js';
import { buildBusybox, lacks, type MadeImage, makeImage } from '../containers/images/fixtures.js';
import { startRegistry } from '../containers/images/mock-registry.js';
import { type Cluster, PORTABLE, startCluster } from './cluster.js';
import { endOf, type Ground, openGround, waitFor } from './ground.js';

describe('a cluster with images', { skip: SKIP || lacks('umoci') }, () => {
  let ground: Ground;
  let cluster: Cluster;
  let image: string;

  before(async () => {
    ground = await openGround();
    image = `oci:${buildBusybox(ground.directory, '1.36')}`;
    cluster = await startCluster(ground, PORTABLE, { agents: 1 });
  });
  after(() => ground.close());

  test('[C71] mete execute --image runs a command in a container and returns its exit status', async () => {
    const where = ['--master', cluster.master, '--transport', 'ws', '--image', image];
    const command = ['--command', 'echo "$GREETING from $(busybox id -u) in $PWD"; exit 3'];
    const running = ground.start(['execute', ...where, ...command]);
    const { code, stdout, stderr } = await endOf(running, 'the task');
    assert.equal(code, 3, stderr);
    assert.match(stdout, /^hello from 1000 in \/bin$/m);
    const plain = await endOf(ground.start(['run', ...where, '--', 'busybox', 'echo', 'plain']), 'the command');
    assert.deepEqual([plain.code, plain.stdout], [0, 'plain\n'], plain.stderr);
    await cluster.isIdle();
  });

  test('[C89] a task gets the present latest, and all indices of an array get the same', async (t) => {
    const layer = busyboxLayer(join(ground.directory, 'layer'));
    const [one, two] = ['one', 'two'].map((version): MadeImage => {
      writeFileSync(join(layer, 'version'), `${version}\n`);
      return makeImage([execFileSync('tar', ['-c', '-C', layer, '.'], { maxBuffer: 2 ** 26 })]);
    });
    const images = { 'app:latest': one!, 'app:former': one! };
    const registry = await startRegistry(t, images);
    const where = ['--master', cluster.master];
    const run = (...flags: string[]): string[] => {
      return ['run', ...where, '--image', `${registry.host}/app`, ...flags, '--', 'cat', '/version'];
    };
    assert.equal(await ground.succeed(run()), 'one\n');

    // The tag moves as soon as the first index has asked for it.
    registry.intercept = (_request, response) => {
      response.on('finish', () => (images['app:latest'] = two!));
      return false;
    };
    assert.equal(await ground.succeed(run('--name', 'array', '--count', '3', '--parallelism', '1')), 'one\n'.repeat(3));
    assert.equal(await ground.succeed(run()), 'two\n');
    await ground.succeed(['restart', ...where, 'array']);
    await ground.succeed(['wait', ...where, 'array']);
    assert.equal(await ground.succeed(['logs', ...where, 'array']), 'two\n'.repeat(3));

    registry.intercept = ({ socket }) => Boolean(socket.destroy());
    const { code, stdout, stderr } = await ground.run(run());
    assert.deepEqual([code, stdout], [0, 'two\n']);
    assert.match(stderr, /using the cached image .*app, which may be outdated/);

    registry.intercept = (_request, response) => Boolean(response.writeHead(404).end());
    const withFile = await ground.run(run('--file', join(layer, 'version')));
    assert.deepEqual([withFile.code, withFile.stdout], [0, 'two\n']);
    assert.match(withFile.stderr, /using the cached image .*does not have latest/);
  });

  test('a rollback runs the build that the version ran, although latest has moved', async (t) => {
    const layer = busyboxLayer(join(ground.directory, 'builds'));
    const [one, two] = ['one', 'two'].map((version): MadeImage => {
      writeFileSync(join(layer, 'version'), `${version}\n`);
      return makeImage([execFileSync('tar', ['-c', '-C', layer, '.'], { maxBuffer: 2 ** 26 })]);
    });
    const images = { 'web:latest': one!, 'web:former': one! };
    const registry = await startRegistry(t, images);
    const mete = (command: string, ...args: string[]): Promise<string> =>
      ground.succeed([command, '--master', cluster.master, ...args]);
    const prints = (name: string, text: string): Promise<unknown> =>
      waitFor(`${name} to print ${text}`, async () => {
        return (await ground.run(['logs', '--master', cluster.master, name])).stdout === text;
      });
    const deploy = async (version: string, build: string): Promise<void> => {
      const flags = ['--image', `${registry.host}/web`, '--env', `V=${version}`, '--cpus', '0.1'];
      const script = 'echo $V $(cat /version)';
      await mete(
        'run',
        '--name',
        'web',
        '--restart',
        'always',
        ...flags,
        '--',
        'sh',
        '-c',
        `${script}; exec sleep 999`,
      );
      await mete('run', '--name', 'yearly', '--schedule', '@yearly', ...flags, '--', 'sh', '-c', script);
      await mete('wait', 'web');
      await check(`${version} ${build}\n`);
    };
    const check = async (text: string): Promise<void> => {
      await mete('restart', 'yearly');
      await mete('wait', 'yearly');
      for (const name of ['web', 'yearly']) await prints(name, text);
    };

    await deploy('1', 'one');
    images['web:latest'] = two!;
    await deploy('2', 'two');
    await mete('rollback', 'web', 'yearly');
    await check('1 one\n');
    await deploy('1', 'two');
    await mete('stop', 'web', 'yearly');
  });

  test('[C71] a missing program is status 127, also for a command in a running container', async () => {
    const where = ['--master', cluster.master];
    const inImage = [...where, '--transport', 'ws', '--image', image];
    const missing = await ground.run(['run', ...inImage, '--', 'no-such-program']);
    assert.equal(missing.code, 127, missing.stderr);
    assert.match(missing.stderr, /no-such-program.*not found/);
    const running = ground.start(['execute', ...inImage, '--name', 'long', '--command', 'busybox sleep 1000']);
    await waitFor(
      'the task to run',
      () => /TASK_RUNNING/.test(running.output.stdout),
      () => running.output,
    );
    assert.equal((await ground.run(['exec', ...where, 'long', '--', 'no-such-program'])).code, 127);
    assert.equal((await ground.run(['exec', ...where, 'long', '--', 'busybox', 'false'])).code, 1);
    running.child.kill('SIGINT');
    await endOf(running, 'the command');
    await cluster.isIdle();
  });
});
