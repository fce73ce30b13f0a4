/** The second deployment with the real program: Redis on a volume, the same command again, a taken port, deletion. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import type { JobView, ServiceView } from '../../src/protocol/job-responses.js';
import { type Cluster, PORTABLE, startCluster } from './cluster.js';
import { type Ground, openGround, waitFor } from './ground.js';
import { forEachSetup } from './setups.js';

const NO_REDIS = spawnSync('redis-server', ['--version']).status !== 0 && 'redis-server is not installed';
const NO_PROC = process.platform !== 'linux' && 'it needs Linux';

forEachSetup((setup) => {
  let ground: Ground;
  let cluster: Cluster;
  before(async () => {
    ground = await openGround();
    const resources = 'cpus:4;mem:2048;disk:100;ports:[31040-31044]';
    const masterFlags = ['--work-dir', join(ground.directory, 'master')];
    cluster = await startCluster(ground, PORTABLE, { setup, agents: 1, resources, masterFlags });
  });
  after(() => ground.close());

  const mete = (command: string, ...args: string[]): Promise<string> =>
    ground.succeed([command, '--master', cluster.master, ...args]);
  const read = (name: string): Promise<JobView> => cluster.ask<JobView>(`/jobs/${name}`);

  test('Redis keeps its data through an update and restarts of agent and master', { skip: NO_REDIS }, async () => {
    const file = join(ground.directory, 'db.json');
    const deploy = async (version: string): Promise<void> => {
      writeFileSync(
        file,
        JSON.stringify({
          name: 'db',
          command: 'exec redis-server --bind 127.0.0.1 --port $PORT_REDIS --dir data --appendonly yes',
          env: { VERSION: version },
          restart: 'always',
          ports: ['redis'],
          hostPorts: { redis: 31044 },
          health: { type: 'tcp', interval: '200ms' },
          shutdownDelay: '0s',
          role: 'ads',
          volume: { path: 'data', size: '60MB' },
          suspend: false,
        }),
        { mode: 0o644 },
      );
      await mete('apply', '--yes', file);
      await mete('wait', 'db');
    };
    const redis = (...args: string[]): string =>
      execFileSync('redis-cli', ['-p', '31044', ...args], { encoding: 'utf8' }).trim();
    await deploy('1');
    assert.equal(redis('incr', 'visits'), '1');
    const first = (await read('db')).instances[0]!.task_id;
    await deploy('2');
    assert.notEqual((await read('db')).instances[0]!.task_id, first);
    assert.equal(redis('incr', 'visits'), '2');
    await mete('stop', 'db');
    cluster.agents[0]!.running.child.kill('SIGKILL');
    await cluster.agents[0]!.running.ended;
    await cluster.restartMaster();
    await cluster.restart(cluster.agents[0]!);
    await deploy('2');
    assert.equal(redis('incr', 'visits'), '3');
    const refused = await ground.run(['delete', '--master', cluster.master, 'db']);
    assert.match(refused.stderr, /it has volumes; add --volumes/);
    assert.match(await mete('delete', '--volumes', 'db'), /^deleted the volume of db\.0\ndeleted job db$/m);
    const unknown = await ground.run(['wait', '--master', cluster.master, 'db']);
    assert.equal(unknown.stderr, 'mete: NOT_FOUND: job "db": there is no such job; mete jobs lists them\n');
    await deploy('3');
    assert.equal(redis('incr', 'visits'), '1', 'the disk was released, and the volume is new');
    await mete('delete', '--volumes', 'db');
  });

  test('a service avoids a taken port, and the same command ships its next version', { skip: NO_PROC }, async (t) => {
    const otherServer = createServer((socket) => socket.destroy()).listen(31040, '127.0.0.1');
    t.after(() => otherServer.close());
    await once(otherServer, 'listening');
    const flags = ['--name', 'web', '--restart', 'always', '--port', 'http', '--health-command', 'true'];
    await mete('run', ...flags, '--', 'sleep', '600');
    await mete('wait', 'web');
    const { instances } = await cluster.ask<ServiceView>('/services/web');
    assert.deepEqual(
      instances.map(({ ports }) => ports),
      [{ http: 31041 }],
    );
    await mete('run', ...flags, '--', 'sleep', '700');
    assert.deepEqual((await read('web')).spec.args, ['sleep', '700']);
    await mete('delete', 'web');
  });

  test('a job without health checks and a gang avoid a taken port, too', { skip: NO_PROC }, async (t) => {
    const otherServer = createServer((socket) => socket.destroy()).listen(31040, '127.0.0.1');
    t.after(() => otherServer.close());
    await once(otherServer, 'listening');
    const run = (...flags: string[]): Promise<string> =>
      mete('run', '--count', '2', ...flags, '--', 'sh', '-c', 'echo $PORT_HTTP$PORT_GANG');
    assert.match(await run('--port', 'http', '--parallelism', '1'), /^3104[1-4]\n3104[1-4]\n$/);
    assert.match(await run('--gang'), /3104[1-4]\n3104[1-4]\n$/);
    const { jobs } = await cluster.ask<{ jobs: { name: string }[] }>('/jobs');
    for (const { name } of jobs) if (name.startsWith('run_')) await mete('delete', name);
  });

  test('mete logs -f of a gang exits as the instance that has failed, not as those stopped with it', async () => {
    // The first instance is running when the second fails.
    const started = join(ground.directory, 'gang');
    mkdirSync(started);
    chmodSync(started, 0o777);
    const script = `[ $RANK = 0 ] && { touch ${started}/0; exec sleep 600; }
      until [ -e ${started}/0 ]; do sleep 0.05; done; exit 7`;
    await mete('run', '-d', '--name', 'pair', '--count', '2', '--gang', '--', 'sh', '-c', script);

    const { code } = await ground.run(['logs', '--master', cluster.master, '-f', 'pair']);
    assert.equal(code, 7);
    await mete('delete', 'pair');
  });

  test('a detached job gets its name if that is free', async () => {
    const detach = (): Promise<string> => mete('run', '--name', 'big', '--detach', '--', 'sleep', '600');
    assert.equal(await detach(), 'big\n');
    const second = (await detach()).trim();
    assert.match(second, /^big_[0-9a-f]{8}$/);
    await mete('delete', 'big', second);
    const jobs = async (): Promise<unknown[]> => (await cluster.ask<{ jobs: unknown[] }>('/jobs')).jobs;
    await waitFor('no jobs', async () => (await jobs()).length === 0, jobs);
  });
});
