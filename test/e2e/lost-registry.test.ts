/** A master whose registry is new keeps the services of its agents. One in memory starts clean. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { promisify } from 'node:util';
import { ROOT } from '../../scripts/lib/process.mjs';
import type { JobView, ListedService } from '../../src/protocol/job-responses.js';
import { type Cluster, PORTABLE, startCluster } from './cluster.js';
import { openGround, PROGRAM, waitFor } from './ground.js';

const VOLUME = ['--volume-path', 'data', '--volume-size', '10MB'];

/** Runs the manual's command that clears a test cluster. */
async function clear({ ground, master }: Cluster): Promise<string> {
  const page = await readFile(join(ROOT, 'docs', 'operate', 'backup.md'), 'utf8');
  const command = /To clear a test cluster:\s+```sh\n(.+)/.exec(page)![1]!;

  const bin = await mkdtemp(join(ground.directory, 'bin-'));
  await symlink(PROGRAM, join(bin, 'mete'));

  const env = { ...ground.clientEnvironment, PATH: `${bin}:${process.env['PATH']}`, METE_MASTER: master };
  return (await promisify(execFile)('bash', ['-o', 'pipefail', '-c', command], { env })).stdout;
}

async function startShop(t: TestContext, hasWorkDir: boolean, flagsOfMaster: readonly string[] = []) {
  const ground = await openGround();
  t.after(() => ground.close());

  const workDir = join(ground.directory, 'master');
  const masterFlags = ['--work-dir', workDir, ...(hasWorkDir ? flagsOfMaster : ['--registry', 'memory'])];
  const resources = 'cpus:2;mem:1024;disk:100;ports:[31000-31009]';
  const cluster = await startCluster(ground, PORTABLE, { agents: 1, resources, masterFlags });
  const mete = (...args: string[]): Promise<string> => ground.succeed(args, { env: { METE_MASTER: cluster.master } });

  const volume = hasWorkDir ? VOLUME : [];
  const flags = ['--name', 'shop', '--restart', 'always', '--port', 'http', '--role', 'db', ...volume];
  const listed = async () => (await cluster.ask<ListedService>('/services/shop')).instances;
  const runShop = async (): Promise<void> => {
    await mete('run', ...flags, '--', 'sh', '-c', 'echo open; exec sleep 987');
    await waitFor('a healthy instance', async () => (await listed()).length === 1);
  };
  await runShop();

  return {
    cluster,
    mete,
    watch: (...args: string[]) =>
      ground.start(['services', ...args, '--json', '--watch'], { env: { METE_MASTER: cluster.master } }),
    listed,
    runShop,
    runs: (): boolean => ground.processes().some(({ command }) => command.includes('sleep 987')),
    /** Returns a function that restores the backup. */
    backUp: async () => {
      await mete('registry', 'backup', 'backup.json', '--work-dir', workDir);
      const restore = () => mete('registry', 'restore', 'backup.json', '--force', '--work-dir', workDir);
      return () => cluster.restartMaster(undefined, restore);
    },
    loseRegistry: () => cluster.restartMaster(undefined, () => rm(workDir, { recursive: true, force: true })),
  };
}

test('a new registry never lists a service without its instance, and one command deletes all', async (t) => {
  const { cluster, listed, runs, loseRegistry } = await startShop(t, true);
  const before = await listed();

  await loseRegistry();
  assert.deepEqual(await listed(), before);

  assert.match(await clear(cluster), /deleted the volume of shop.0\ndeleted job shop/);
  assert.equal(runs(), false);
  assert.equal(await clear(cluster), '');
});

test('the service of an agent that reports after a first job has its output, and can be stopped', async (t) => {
  const { cluster, mete, listed, runs, loseRegistry } = await startShop(t, true);
  const before = await listed();
  const { child } = cluster.agents[0]!.running;

  child.kill('SIGSTOP');
  await loseRegistry();
  await mete('run', '-d', '--name', 'first', '--', 'true');
  await waitFor('its framework', async () => (await cluster.state()).frameworks.length === 1);
  child.kill('SIGCONT');

  await waitFor('the service', async () => (await listed().catch(() => [])).length === 1);
  assert.deepEqual([await listed(), await mete('logs', 'shop')], [before, 'open\n']);

  await mete('stop', 'shop');
  assert.deepEqual([(await cluster.ask<JobView>('/jobs/shop')).state, runs()], ['STOPPED', false]);
});

test('the command that has detached a one-time job takes it back, and other work runs beside it', async (t) => {
  const { mete, loseRegistry } = await startShop(t, true);
  const detach = (seconds: string) => mete('run', '-d', '--name', 'batch', '--cpus', '0.1', '--', 'sleep', seconds);
  await detach('986');

  await loseRegistry();
  await waitFor('the lost job', async () => /^batch\t.*lost its description/m.test(await mete('jobs')));
  assert.match(await detach('985'), /^batch_\w{8}\n$/);
  assert.equal(await detach('986'), 'batch\n');
  assert.doesNotMatch(await mete('job', 'batch'), /lost its description/);
});

test('a job takes its kept volume again, and a lost job lists and deletes the volume of its task', async (t) => {
  const { mete, listed, runShop, loseRegistry } = await startShop(t, true);
  const volumes = async () => (await mete('volume', 'show')).match(/shop\.0\.\w+/g);
  await mete('delete', '--keep-volumes', 'shop');
  const kept = await volumes();
  await runShop();
  assert.deepEqual([kept?.length, await volumes()], [1, kept]);

  await loseRegistry();
  assert.equal((await listed()).length, 1);
  assert.equal(await mete('delete', '--volumes', 'shop'), 'deleted the volume of shop.0\ndeleted job shop\n');
  await assert.rejects(mete('delete', '--volumes', 'shop'), /NOT_FOUND/);
  assert.equal(await volumes(), null);
});

test('a watch keeps the instances of an agent that a new registry has not heard of, until they end', async (t) => {
  const { cluster, mete, watch, listed, loseRegistry } = await startShop(t, true);
  const watches = [watch(), watch('shop')];
  const lines = (): string[][] => watches.map((one) => one.output.stdout.trim().split('\n'));
  await waitFor('the first lists', () => watches.every((one) => one.output.stdout.includes('shop.0')));
  const before = lines();
  const { child } = cluster.agents[0]!.running;

  child.kill('SIGSTOP');
  await loseRegistry();
  await cluster.addAgent(); // on the same host
  await waitFor('the new master', () => watches.every((one) => one.output.stderr.includes('connected to the master')));
  child.kill('SIGCONT');
  await waitFor('the service', async () => (await listed().catch(() => [])).length === 1);
  assert.deepEqual(lines(), before);

  await mete('stop', 'shop');
  await waitFor('lists without it', () => lines().every((all) => !all.at(-1)!.includes('shop.0')));
});

test('the first list of all services after a restore has those that the backup lacks', async (t) => {
  const { cluster, mete, backUp } = await startShop(t, true);
  const restore = await backUp();
  await mete('run', '--name', 'later', '--restart', 'always', '--port', 'http', '--', 'sleep', '600');
  await mete('wait', 'later');
  const before = await cluster.ask('/services');

  await restore();
  assert.deepEqual(await cluster.ask('/services'), before);
});

test('the task of a job that was deleted before the backup ends when its agent returns', async (t) => {
  const pings = ['--agent-ping-timeout', '2secs', '--max-agent-ping-timeouts', '2'];
  const { cluster, mete, backUp } = await startShop(t, true, pings);
  const { child } = cluster.agents[0]!.running;
  const runs = (): boolean => cluster.ground.processes().some(({ command }) => command.includes('sleep 984'));
  await mete('run', '--name', 'web', '--restart', 'always', '--', 'sleep', '984');
  await waitFor('its instance', runs);

  child.kill('SIGSTOP');
  await waitFor('the loss of the agent', async () => (await cluster.state()).unreachable_slaves === 1);
  await mete('delete', 'web');
  const restore = await backUp();
  await restore();
  child.kill('SIGCONT');

  await waitFor('the end of the instance', () => !runs());
  assert.doesNotMatch(await mete('jobs'), /^web\t/m);
});

test('the jobs of a registry in memory end with its master, so it refuses volumes', async (t) => {
  const { cluster, mete, runs, loseRegistry } = await startShop(t, false);
  const service = ['run', '--name', 'db', '--restart', 'always', '--role', 'db', ...VOLUME, '--', 'true'];
  await assert.rejects(mete(...service), /would forget the job at its restart/);

  await loseRegistry();
  await waitFor('the end of the instance', () => !runs());
  assert.deepEqual((await cluster.ask<{ jobs: unknown[] }>('/jobs')).jobs, []);
});

test('a database that was upgraded under another master is not downgraded when its agent returns', async (t) => {
  const { cluster, mete } = await startShop(t, true);
  const { ground } = cluster;
  const other = await startCluster(ground, PORTABLE, {
    agents: 0,
    masterFlags: ['--work-dir', join(ground.directory, 'other')],
  });
  const moveTo = async ({ master }: Cluster): Promise<void> => {
    const [agent] = cluster.agents;
    agent.running.child.kill('SIGKILL');
    await agent.running.ended;
    await cluster.restart(agent, ['--master', master]);
  };
  const runsLater = (): boolean => ground.processes().some(({ command }) => command.includes('sleep 983'));

  await moveTo(other);
  await waitFor('the service', async () => (await other.request('ops', '/jobs/shop')).ok);
  const later = ['run', '--name', 'shop', '--restart', 'always', '--port', 'http', '--role', 'db', ...VOLUME];
  await ground.succeed([...later, '--', 'sleep', '983'], { env: { METE_MASTER: other.master } });
  await waitFor('the later version', runsLater);

  await moveTo(cluster);
  await waitFor('the hold', async () => /a later version/.test(await mete('job', 'shop')));
  assert.ok(runsLater());
});
