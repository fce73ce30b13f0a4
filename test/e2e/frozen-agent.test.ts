/** Commands that destroy volumes fail while the agent is frozen, although the master counts it as connected. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { createServer, request as forward } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { PORTABLE, startCluster } from './cluster.js';
import { openGround, waitFor } from './ground.js';

async function startDatabase(t: TestContext) {
  const ground = await openGround();
  t.after(() => ground.close());
  const masterFlags = ['--work-dir', join(ground.directory, 'master')];
  const cluster = await startCluster(ground, PORTABLE, {
    agents: 1,
    resources: 'cpus:2;mem:1024;disk:100',
    masterFlags,
  });
  const agent = cluster.agents[0]!;
  const mete = (...args: string[]) => ground.succeed(args, { env: { METE_MASTER: cluster.master } });
  const fail = async (master: string, ...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await ground.run(args, { env: { METE_MASTER: master } });
    assert.deepEqual([code === 0, stdout], [false, ''], stderr);
    return stderr;
  };

  const flags = [
    '--name',
    'db',
    '--restart',
    'always',
    '--role',
    'db',
    '--volume-path',
    'data',
    '--volume-size',
    '10MB',
  ];
  await mete('run', ...flags, '--', 'sh', '-c', 'echo old > data/rows; exec sleep 987');
  const id = await waitFor('the volume', async () => /db\.0\.\w+/.exec(await mete('volume', 'show'))?.[0] ?? false);
  const hasData = (): boolean => existsSync(join(agent.workDir, 'volumes/roles/db', String(id), 'rows'));
  await waitFor('the data', hasData);
  await mete('stop', 'db');
  return { cluster, agent, id: String(id), mete, fail, hasData };
}

test('nothing is destroyed while the agent is frozen', async (t) => {
  const { cluster, agent, id, mete, fail, hasData } = await startDatabase(t);
  const destroy = ['volume', 'destroy', (await cluster.agentViews())[0]!.id, id];

  agent.running.child.kill('SIGSTOP');
  const errors = await Promise.all([
    fail(cluster.master, 'delete', '--volumes', 'db'),
    fail(cluster.master, ...destroy),
  ]).finally(() => agent.running.child.kill('SIGCONT'));
  assert.match(errors.join(''), /nothing was deleted.*nothing was destroyed/s);
  assert.equal(hasData(), true);

  assert.match(await mete(...destroy), /^destroyed volume db\.0/);
  await waitFor('the deletion', () => !hasData() && readdirSync(join(agent.workDir, 'volumes/destroyed')).length === 0);
});

test('a repeated command finishes a destruction that the master and the agent have lost', async (t) => {
  const { cluster, agent, id, mete, fail, hasData } = await startDatabase(t);
  const { child } = agent.running;
  const proxy = createServer((request, response) => {
    const { url, method, headers } = request;
    if (url === '/destroy-volumes') child.kill('SIGSTOP');
    const sent = forward(`http://${cluster.master}${url}`, { method, headers }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode!, answer.headers)),
    );
    request.pipe(sent);
  });
  await new Promise<void>((resolve) => void proxy.listen(0, '127.0.0.1', resolve));
  t.after(() => void proxy.close());

  const address = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const error = await fail(address, 'delete', '--volumes', 'db').finally(() => child.kill('SIGKILL'));
  assert.match(error, new RegExp(`${id}.*has not confirmed`));

  await cluster.restartMaster();
  await cluster.restart(agent);
  await waitFor('the agent', async () => (await cluster.state()).activated_slaves === 1);
  assert.equal(hasData(), true);
  assert.equal(await mete('delete', '--volumes', 'db'), 'deleted the volume of db.0\ndeleted job db\n');
  await waitFor('the deletion', () => !hasData());
});
