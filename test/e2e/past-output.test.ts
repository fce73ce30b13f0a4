/** Output and files of tasks that master and agent have forgotten, and signals to commands that wait. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import type { JobView } from '../../src/protocol/job-responses.js';
import { PORTABLE, startCluster } from './cluster.js';
import { endOf, openGround, waitFor } from './ground.js';
import { OPEN, SECURED, sharedDirectory } from './setups.js';

const setup = SECURED.missing === false ? SECURED : OPEN;

test('output and files are found after many other tasks, and after restarts of master and agent', async (t) => {
  const ground = await openGround();
  t.after(() => ground.close());
  const masterFlags = ['--work-dir', join(ground.directory, 'master'), '--max-completed-tasks-per-framework', '2'];
  const cluster = await startCluster(ground, PORTABLE, { setup, agents: 1, masterFlags, resources: 'cpus:4;mem:2048' });
  const mete = (command: string, ...args: string[]): Promise<string> =>
    ground.succeed([command, '--master', cluster.master, ...args]);
  const runJob = async (name: string, fields: object): Promise<void> => {
    const job = { name, role: setup.role, resources: { cpus: 0.1, mem: 32 }, ...fields };
    assert.ok((await cluster.request('alice', '/jobs', job)).ok);
    const look = (): Promise<JobView> => cluster.ask(`/jobs/${name}`);
    await waitFor(`job ${name}`, async () => (await look()).state === 'SUCCEEDED', look);
  };
  const mark = join(sharedDirectory(ground), 'mark');
  await mete('run', '--name', 'once', '--', 'echo', 'attached');
  await runJob('flaky', { retries: 1, command: `mkdir ${mark} && { echo first; exit 1; }; echo second` });
  await runJob('sweep', {
    count: 12,
    command: 'echo i$METE_INDEX; mkdir -p out/a; ln -s . out/self; echo x >out/a/b; chmod 700 out/a/b',
  });

  const check = async (directory: string): Promise<void> => {
    assert.equal(await mete('logs', 'sweep.1'), 'i1\n');
    assert.equal(await mete('logs', 'once'), 'attached\n');
    assert.match(await mete('status', 'sweep.1'), /^State +TASK_FINISHED$/m);
    assert.equal(await mete('logs', '-f', 'flaky'), 'second\n');
    assert.equal(await mete('logs', '--previous', 'flaky'), 'first\n');
    assert.equal((await mete('logs', 'sweep')).match(/^i\d+$/gm)?.length, 12);
    await mete('files', 'sweep', 'out', '--download', directory);
    assert.equal(readdirSync(directory).length, 12);
    assert.deepEqual(readdirSync(join(directory, '11'), { recursive: true }).sort(), ['out', 'out/a', 'out/a/b']);
    assert.equal(readFileSync(join(directory, '0/out/a/b'), 'utf8'), 'x\n');
    assert.equal(statSync(join(directory, '0/out/a/b')).mode & 0o777, 0o700);
  };
  await check(join(sharedDirectory(ground), 'before'));
  if (process.platform === 'linux') {
    const refused = await ground.run(['files', '--master', cluster.master, 'sweep.1', '--download', '/proc/x']);
    assert.match(refused.stderr, /give a directory that you can write to/);
  }
  const [agent] = cluster.agents;
  agent!.running.child.kill('SIGKILL');
  await agent!.running.ended;
  await cluster.restartMaster();
  await cluster.restart(agent!);
  await waitFor('the agent', async () => (await cluster.agentViews()).some(({ active }) => active));
  await check(join(sharedDirectory(ground), 'after'));
  if (setup !== SECURED) return;
  const {
    tasks: [task],
  } = await cluster.ask<{ tasks: Record<string, string>[] }>('/history/tasks?name=sweep.1');
  const path = `/files/browse?path=/frameworks/${task!['framework_id']}/executors/${task!['id']}/runs/latest`;
  assert.equal((await cluster.request('bob', path, undefined, cluster.agents[0])).status, 403);
});

test('SIGINT and SIGTERM end every command that waits, without a stack trace', async (t) => {
  const ground = await openGround();
  t.after(() => ground.close());
  const job = { name: 'a', state: 'STOPPING', count: 1, created: 1, changed: 1, framework_id: null, spec: {} };
  const commands = [
    ['wait', 'a'],
    ['stop', 'a'],
    ['logs', '-f', 'a'],
    ['services', '--watch'],
    ['agents', '--watch'],
    ['kill', 'b'],
    ['agent', 'drain', 'S0'],
    ['history'],
    ['files', 'a', '--download', ground.directory],
    ['run', '--count', '2', '--', 'true'],
  ];
  for (const args of commands) {
    await Promise.all(
      (['SIGINT', 'SIGTERM'] as const).map(async (signal) => {
        // A master whose job never ends, and which is silent about all else, and after a few requests.
        let isWaiting = false;
        let polls = 0;
        const server = createServer(({ url = '' }, response) => {
          const isJob = /^\/jobs\/a\b/.test(url) && (signal === 'SIGINT' || polls < 2);
          if (isJob) response.end(JSON.stringify(job));
          isWaiting = !isJob || ++polls > 2;
        });
        await once(server.listen(0, '127.0.0.1'), 'listening');
        t.after(() => server.close().closeAllConnections());
        const master = `127.0.0.1:${(server.address() as AddressInfo).port}`;
        const running = ground.start(args, { env: { METE_MASTER: master } });
        await waitFor(
          `mete ${args[0]} to wait`,
          () => isWaiting,
          () => running.output,
        );
        running.child.kill(signal);
        const ended = await endOf(running, `mete ${args[0]}`);
        const status = ended.signal === signal ? 130 : ended.code;
        assert.equal(status, args.includes('--watch') ? 0 : 130, `${args.join(' ')}: ${ended.stderr}`);
        assert.doesNotMatch(ended.stderr, /^ {4}at |Error/m);
      }),
    );
  }
});
