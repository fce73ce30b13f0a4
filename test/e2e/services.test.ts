/** Services and arrays with the real program: they survive a killed master and a killed agent. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import type { JobView } from '../../src/protocol/job-responses.js';
import { type Cluster, PORTABLE, startCluster } from './cluster.js';
import { type Ended, endOf, type Ground, openGround, waitFor } from './ground.js';
import { forEachSetup, sharedDirectory } from './setups.js';

forEachSetup((setup) => {
  let ground: Ground;
  let cluster: Cluster;

  before(async () => {
    ground = await openGround();
    const registry = mkdtempSync(join(ground.directory, 'master-'));
    const masterFlags = ['--work-dir', registry, '--agent-ping-timeout', '1s', '--max-agent-ping-timeouts', '2'];
    const resources = 'cpus:8;mem:2048;disk:100;ports:[31000-31009]';
    cluster = await startCluster(ground, PORTABLE, { setup, agents: 1, masterFlags, resources });
  });
  after(() => ground.close());

  async function mete(...args: readonly string[]): Promise<Ended> {
    const [command = '', ...rest] = args;
    return endOf(ground.start([command, '--master', cluster.master, ...rest]), `mete ${args.join(' ')}`);
  }

  async function succeeds(...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await mete(...args);
    assert.equal(code, 0, stderr);
    return stdout.trim();
  }

  const job = (name: string): Promise<JobView> => cluster.ask<JobView>(`/jobs/${name}`);

  async function tasksOf(name: string): Promise<(readonly [task: string | null, agent: string | null])[]> {
    return (await job(name)).instances.map(({ task_id: task, agent_id: agent }) => [task, agent] as const);
  }

  test('a service survives a killed master, and moves when its agent is killed', async () => {
    const flags = ['--name', 'web', '--count', '3', '--restart', 'always', '--port', 'http', '--cpus', '0.1'];
    const script = 'echo $METE_INDEX $PORT_HTTP; exec sleep 600';
    assert.equal(await succeeds('run', ...flags, '--', 'sh', '-c', script), 'web');
    assert.match(await succeeds('wait', 'web'), /^web: RUNNING, 3\/3 running$/);
    const first = await tasksOf('web');
    assert.match(await succeeds('logs', 'web.2'), /^2 310\d\d$/);
    assert.match(
      await succeeds('logs', '--headers', 'web'),
      /^==> web\.0 <==\n0 310\d\d\n\n==> web\.1 <==\n1 .*web\.2/s,
    );

    await cluster.restartMaster();
    await succeeds('wait', 'web');
    assert.deepEqual(await tasksOf('web'), first, 'the new master has started nothing');

    await cluster.addAgent();
    process.kill(cluster.agents[0]!.running.pid, 'SIGKILL');
    const hasMoved = async (): Promise<boolean> => {
      const { running, instances } = await job('web');
      return running === 3 && instances.every(({ agent_id: agent }) => agent !== first[0]![1]);
    };
    await waitFor('the instances to run on the other agent', hasMoved, () => job('web'));
    assert.match(await succeeds('stop', 'web'), /^web: STOPPED/);
    await cluster.restart(cluster.agents[0]!);
  });

  test('an array has its index; failed ones run again alone', async () => {
    const directory = sharedDirectory(ground);
    const script = `test $METE_INDEX != 2 || test -e ${directory}/ready && echo x >> ${directory}/$METE_INDEX`;
    const first = await mete('run', '--name', 'sweep', '--count', '4', '--cpus', '0.1', '--', 'sh', '-c', script);
    assert.equal(first.code, 1);
    assert.match(first.stderr, /sweep: FAILED, 3\/4 succeeded, 1 failed; instance 2: Command exited with status 1/);
    writeFileSync(join(directory, 'ready'), '');
    await succeeds('retry', 'sweep');
    assert.match(await succeeds('wait', 'sweep'), /^sweep: SUCCEEDED, 4\/4 succeeded$/);
    const { stdout } = await mete('run', '--', 'sh', '-c', `cat ${directory}/[0-3] | wc -l`);
    assert.equal(stdout.trim(), '4', 'each index has succeeded once');
  });

  test('a job file shows what changes; mistakes name the field', async () => {
    const path = join(ground.directory, 'api.json');
    const fields = { args: ['sleep', '600'], count: 1, restart: 'always', resources: { cpus: 0.1 } };
    const spec = { name: 'api', role: setup.role, ...fields };
    writeFileSync(path, JSON.stringify(spec));
    assert.match(await succeeds('apply', '--yes', path), /^api: new\n.*api: applied as version 1$/s);
    assert.equal(await succeeds('apply', '--yes', path), 'api: unchanged');
    writeFileSync(path, JSON.stringify({ ...spec, count: 2 }));
    assert.match(await succeeds('apply', '--dry-run', path), / {2}count: 1 → 2\napi: would be applied$/);
    const asking = await mete('apply', path);
    assert.equal(asking.code, 64);
    assert.match(asking.stderr, /cannot ask without a terminal; add --yes/);
    writeFileSync(path, JSON.stringify({ ...spec, replicas: 2 }));
    assert.match((await mete('apply', '--yes', path)).stderr, /replicas.*unknown field; the fields are name, command/);
    await succeeds('scale', 'api', '2');
    assert.match(await succeeds('wait', 'api'), /2\/2 running/);
    assert.match(await succeeds('jobs'), /api\tRUNNING\t2\/2 running/);
    await succeeds('stop', 'api');
  });

  test('commands get files and input; a job in the foreground prints the output of its instances', async () => {
    writeFileSync(join(ground.directory, 'sort.sh'), '#!/bin/sh\nsort - words | paste -s\n', { mode: 0o755 });
    writeFileSync(join(ground.directory, 'words'), 'b\n');
    const piped = async (...flags: readonly string[]): Promise<string> => {
      const args = ['run', '--master', cluster.master, '--cpus', '0.1', '--file', 'words', ...flags, '--', './sort.sh'];
      return (await ground.succeed(args, { through: ['sh', '-c', 'printf "c\\na\\n" | "$@"', 'sh'] })).trim();
    };
    const {
      slaves: [agent],
    } = await cluster.ask<{ slaves: { hostname: string }[] }>('/slaves');
    assert.equal(await piped('--constraint', `hostname=${agent!.hostname}`, '--duration', '1h'), 'a\tb\tc');
    assert.equal(await piped('--count', '2'), 'a\tb\tc\na\tb\tc');
    assert.equal(await succeeds('logs', '-f', await piped('--detach')), 'a\tb\tc');
  });

  test('the output of instances has whole lines: long ones, and last ones without a line end', async () => {
    const script = 'for n in 300 200000 300; do printf "%0${n}d\\n" 0 | tr 0 $METE_INDEX; done; printf end$METE_INDEX';
    const expected = ['0', '1', '2']
      .flatMap((index) => [index.repeat(300), index.repeat(200_000), index.repeat(300), `end${index}`])
      .sort();

    const output = await succeeds('run', '--name', 'lines', '--cpus', '0.1', '--count', '3', '--', 'sh', '-c', script);
    assert.deepEqual(output.split('\n').sort(), expected);

    const logs = (await succeeds('logs', '-f', 'lines')).split('\n');
    assert.deepEqual(logs.sort(), expected);
  });

  test('the output of a retry begins a new line', async () => {
    const mark = join(ground.directory, 'has-failed');
    const script = `test -e ${mark} && printf second && exit; touch ${mark}; printf first; exit 1`;
    assert.equal(await succeeds('run', '--cpus', '0.1', '--retries', '1', '--', 'sh', '-c', script), 'first\nsecond');
  });

  test('a detached job that waits can be inspected and killed', async () => {
    const id = await succeeds('run', '--detach', '--name', 'huge', '--cpus', '1000', '--', 'true');
    assert.match(await succeeds('status', id), /^State +WAITING$/m);
    assert.equal(await succeeds('kill', 'huge'), `stopped job ${id}`);
  });

  test('the driver of a detached module with a large input starts again when its agent is lost', async () => {
    const ready = join(ground.directory, 'may-finish');
    writeFileSync(
      join(ground.directory, 'patient.mjs'),
      `
      import { existsSync } from 'node:fs';
      import { setTimeout } from 'node:timers/promises';
      import { defineModule } from 'mete';
      export default defineModule({
        name: 'patient',
        needs: { cpus: 0.1, memMb: 32 },
        takesInput: true,
        split: (inputs) => ({ units: 1, unit: 'numbers', piece: () => inputs[0].bytes }),
        run: (piece) => piece,
        merge: (a, b) => a + b,
        async finish(result) {
          console.error('waiting');
          while (!existsSync(${JSON.stringify(ready)})) await setTimeout(50);
          return result;
        },
      });`,
    );
    writeFileSync(join(ground.directory, 'large'), randomBytes(300_000));
    const flags = ['--detach', '--failover-timeout', '1s'];
    const id = await succeeds('run', ...flags, './patient.mjs', '--input', 'large');
    await waitFor('the driver', async () => (await mete('logs', '--stderr', id)).stdout.includes('waiting'));
    const [[, agentId] = []] = await tasksOf(id);
    const { port } = (await cluster.agentViews()).find((view) => view.id === agentId)!;
    const agent = cluster.agents.find(({ address }) => address.endsWith(`:${port}`))!;
    const own = ground.processes().filter(({ environment }) => environment.includes(`${agent.workDir}/`));
    for (const pid of [agent.running.pid, ...own.map((one) => one.pid)]) process.kill(pid, 'SIGKILL');
    await waitFor('another driver', async () => ![agentId, null].includes((await tasksOf(id))[0]?.[1]));
    writeFileSync(ready, '');
    assert.equal(await succeeds('logs', '-f', id), '300000');
    await cluster.restart(agent);
    await cluster.isIdle();
  });
});
