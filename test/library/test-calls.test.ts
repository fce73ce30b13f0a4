/** The client of a test cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { testCluster } from '../../src/library/testing.js';
import { fail, square } from './functions.js';

test('calls wait for resources in virtual time, which passes by itself', async () => {
  const cluster = await testCluster({ agents: 2, resources: 'cpus:2;mem:1024', task: () => ({ runs: '1m' }) });
  const client = await cluster.connect();
  const startMs = cluster.nowMs;
  const squares: number[] = [];
  for await (const result of client.map(square, Array(12).keys())) squares.push(result);
  assert.deepEqual(squares, Array.from({ length: 12 }, (_, i) => i * i));
  assert.equal(Math.floor((cluster.nowMs - startMs) / 60_000), 3);
  await client.close();
  await assert.rejects(client.run(square, 1), /closed/);
});

test('values and errors are copied as between processes; time waits for an async function', async () => {
  const cluster = await testCluster();
  const client = await cluster.connect();
  const value = { dates: new Map([[1, new Date(5)]]) };
  const startMs = cluster.nowMs;
  const copy = await client.run((given: typeof value) => delay(30, given), value);
  assert.ok(copy !== value && cluster.nowMs - startMs < 2000);
  assert.deepEqual(copy, value);
  await assert.rejects(client.run(fail, 'cat.jpg'), { name: 'TypeError', code: 'ENOPHOTO' });
  await assert.rejects(client.run(() => square), /result/);
});

test('a call that is lost with its agent runs again on another one', async () => {
  const agents: string[] = [];
  const cluster = await testCluster({
    task: ({ agentId }) => {
      agents.push(agentId);
      return { runs: '10s' };
    },
  });
  const call = (await cluster.connect()).run(square, 3);
  await cluster.run('3s');
  cluster.loseAgent(0);
  cluster.restartAgent(0, { after: '5m' });
  assert.equal(await call, 9);
  assert.deepEqual([agents.length, new Set(agents).size], [2, 2]);
});

test('timeouts, and calls for which no agent is left', async () => {
  const cluster = await testCluster({ task: () => ({ runs: '2m' }) });
  const client = await cluster.connect({ within: '5m', onLog: () => undefined });
  await assert.rejects(client.run(square, 1, { timeout: '1m' }), /TIMED_OUT.*over 60000 ms/);
  assert.equal(await client.run(square, 2, { timeout: '3m' }), 4);
  cluster.loseAgent(0);
  await assert.rejects(client.run(square, 1), /TIMED_OUT.*virtual time/);
});

test('the test stands in for commands', async () => {
  const cluster = await testCluster();
  await assert.rejects((await cluster.connect()).exec('true'), /give connect the option exec/);
  const client = await cluster.connect({ exec: (command) => ({ stdout: `ran ${String(command)}` }) });
  assert.deepEqual(await client.exec('ffmpeg'), { stdout: 'ran ffmpeg', stderr: '', exitCode: 0 });
});
