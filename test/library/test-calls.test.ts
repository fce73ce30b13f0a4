/** The client of a test cluster. */
import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import type { RemoteCall } from '../../src/library/calls/cluster-types.js';
import { testCluster } from '../../src/library/testing/testing.js';
import type { Cluster as SimulatedCluster } from '../../src/sim/cluster/cluster.js';
import fc from '../property.js';
import { seedCount } from '../seeds.js';
import { callsSuite } from './calls-suite.js';
import { fail, pid, square } from './functions.js';

test('calls wait for resources in virtual time, which passes by itself', async () => {
  const cluster = await testCluster({ agents: 2, resources: 'cpus:2;mem:1024', task: () => ({ runs: '1m' }) });
  const client = await cluster.connect();
  const startMs = cluster.nowMs;
  const squares: number[] = [];
  for await (const result of client.map(square, Array(12).keys())) squares.push(result);
  assert.deepEqual(
    squares,
    Array.from({ length: 12 }, (_, i) => i * i),
  );
  assert.equal(Math.floor((cluster.nowMs - startMs) / 60_000), 3);
  await client.close();
  await assert.rejects(client.run(square, 1), /closed/);
});

test('after a restart of the master, only the call of the agent that does not return runs again', async () => {
  const launchesMs: number[] = [];
  const task = (): { runs: string } => (launchesMs.push(cluster.nowMs), { runs: '3m' });
  const cluster = await testCluster({ agents: 3, resources: 'cpus:1;mem:1024', task });
  const client = await cluster.connect({ onLog: () => undefined });
  const squares = Promise.all([1, 2, 3].map((n) => client.run(square, n)));
  await cluster.until(() => launchesMs.length === 3);
  await cluster.run('10s');
  const { masters } = Reflect.get(cluster, 'cluster') as SimulatedCluster;
  const { name } = masters.leading;
  masters.crash(name);
  cluster.loseAgent(0);
  await cluster.run('1s');
  masters.start(name);
  assert.deepEqual(await squares, [1, 4, 9]);
  // It starts when another agent is free.
  assert.deepEqual(
    launchesMs.map((ms) => Math.floor(ms / 60_000)),
    [0, 0, 0, 3],
  );
  await client.close();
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
  await assert.rejects(
    client.run(() => square),
    /result/,
  );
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

test('a stand-in and a condition may be async', async () => {
  const cluster = await testCluster();
  const client = await cluster.connect({ exec: () => Promise.resolve({ exitCode: 3 }) });
  assert.equal((await client.exec('false')).exitCode, 3);
  await assert.rejects(
    cluster.until(() => Promise.resolve(false), { within: '10s' }),
    { code: 'TIMED_OUT' },
  );
  let asked = 0;
  await cluster.until(async () => (await client.run(square, ++asked)) === 9);
  assert.equal(asked, 3);
});

test('mistakes in the options of a test cluster are errors', async () => {
  await assert.rejects(testCluster({ agent: 2 } as never), /did you mean agents/);
  const mistakes: [() => unknown, RegExp][] = [
    [() => Promise.resolve({}), /remove async/],
    [() => ({ end: 'failed' }), /no such end/],
    [() => ({ run: '1m' }), /did you mean runs/],
    [() => assert.fail('mine'), /mine/],
  ];
  for (const [task, message] of mistakes) {
    await assert.rejects((await (await testCluster({ task } as never)).connect()).run(square, 1), message);
  }
});

test('close ends a map that waits for its next item', async () => {
  const client = await (await testCluster()).connect();
  const items = new PassThrough({ objectMode: true });
  items.write(2);
  const results = client.map(square, items);
  assert.equal((await results.next()).value, 4);
  await Promise.all([assert.rejects(results.next(), { code: 'UNAVAILABLE' }), client.close()]);
});

const shared = await (await testCluster()).connect();
callsSuite('virtual', () => shared);

test('a function that a real cluster would refuse is a warning', async () => {
  const warnings: string[] = [];
  const client = await (await testCluster()).connect({ onLog: (_level, text) => warnings.push(text) });
  assert.equal(await client.run(() => warnings.length), 1);
  assert.match(warnings.join(), /a real cluster would refuse.*the variable warnings/);
});

test('a large call is overtaken by small ones, but not for ever', async () => {
  let count = 0;
  const cluster = await testCluster({ task: () => ({ runs: 130 + 37 * (count++ % 7) }) });
  const client = await cluster.connect();
  let [done, isOver] = [0, false];
  const load = Array.from({ length: 8 }, async () => {
    for (; !isOver && done < 1000; done++) await client.run(square, 1);
  });
  await cluster.until(() => done > 10);
  await client.run(square, 1, { cpus: 4 });
  assert.ok(done < 140, `${done}`);
  isOver = true;
  await Promise.all(load);
});

test('a call that never gets resources does not block the others', async () => {
  const task = ({ name }: { name: string }): { runs: string } => ({ runs: name === 'fail' ? '1d' : '200ms' });
  const cluster = await testCluster({ task });
  const [other, client] = [await cluster.connect({ within: '2d' }), await cluster.connect()];
  const stop = new AbortController();
  const blocker = assert.rejects(other.run(fail, '', { signal: stop.signal }), { name: 'AbortError' });
  await client.run(square, 1);
  const large = assert.rejects(client.run(square, 1, { cpus: 4, signal: stop.signal }), { name: 'AbortError' });
  const startMs = cluster.nowMs;
  for (let i = 0; i < 300; i++) await client.run(square, i);
  assert.ok(cluster.nowMs - startMs < 300 * 250);
  stop.abort();
  await Promise.all([blocker, large]);
});

test('idle executors make room, also those of other clients', async () => {
  const cluster = await testCluster({ resources: 'cpus:2;mem:256' });
  const client = await cluster.connect({ within: '10s' });
  for (const role of ['a', 'b', 'c', 'd', 'e', 'a']) assert.equal(await client.run(square, 2, { role }), 4);
  assert.equal(await (await cluster.connect({ within: '10s' })).run(square, 2, { memMb: 224 }), 4);
});

test('retries back off; a call that crashes its executor fails alone', async () => {
  const cluster = await testCluster({
    task: ({ name }) => (name === 'pid' ? { runs: '1s', end: 'crash' } : { runs: name === 'fail' ? 0 : '5s' }),
  });
  const client = await cluster.connect();
  const startMs = cluster.nowMs;
  await assert.rejects(client.run(fail, 'a', { retries: 3, backoff: '10s' }), /no a/);
  assert.equal(Math.floor((cluster.nowMs - startMs) / 1000), 10 + 20 + 40);
  const innocent = client.run(square, 3);
  await assert.rejects(client.run(pid), { code: 'CRASHED' });
  assert.equal(await innocent, 9);
});

test('every call settles with its own result, whatever agents are lost and calls cancelled', async () => {
  const call = fc.record({ cpus: fc.constantFrom(0.5, 1, 2), role: fc.constantFrom('a', 'b'), abortMs: fc.nat(9000) });
  const losses = fc.array(fc.record({ agent: fc.nat(1), ms: fc.nat(8000) }), { maxLength: 1 });
  await fc.assert(
    fc.property(fc.array(call, { maxLength: 30, size: 'max' }), losses, async (calls, lost) => {
      const cluster = await testCluster({ agents: 2, resources: 'cpus:2;mem:400' });
      const client = await cluster.connect({ onLog: () => undefined });
      for (const { agent, ms } of lost) cluster.loseAgent(agent, { after: ms });
      const stops = calls.map(() => new AbortController());
      const results = calls.map(({ cpus, role }, i) =>
        client.run(square, i, { cpus, role, signal: stops[i]!.signal }).catch(({ name }: Error) => name),
      );
      for (let ms = 0; ms < 5000; ms += 500) {
        calls.forEach(({ abortMs }, i) => abortMs < ms && stops[i]!.abort());
        await cluster.run(500);
      }
      for (const [i, result] of (await Promise.all(results)).entries()) {
        assert.ok(result === i * i || (result === 'AbortError' && stops[i]!.signal.aborted), `${result}`);
      }
      // Nothing is left: a call that needs a whole agent runs.
      assert.equal(await (await cluster.connect()).run(square, 2, { cpus: 2, memMb: 368 }), 4);
    }),
    { numRuns: seedCount(15) },
  );
});

test('a listener of progress that fails, and progress that is no number, are warnings', async () => {
  const warnings: string[] = [];
  const onLog = (level: string, text: string): unknown => level === 'warn' && warnings.push(text);
  const client = await (await testCluster()).connect({ onLog });
  const reports: RemoteCall<unknown, number> = (done, call) => {
    call.progress(done as number);
    return 1;
  };
  const onProgress = (): unknown => Promise.reject(new Error('no database'));
  for (const done of [5, { percent: 5 }]) assert.equal(await client.run(reports, done, { onProgress }), 1);
  assert.equal(warnings.length, 2);
  assert.match(warnings[0]!, /onProgress of call "reports" has failed: .*no database/);
  assert.match(warnings[1]!, /progress of call "reports" is ignored: it is not a number/);
});

test('a command that a real cluster would refuse is a warning', async () => {
  const warnings: string[] = [];
  const cluster = await testCluster();
  const client = await cluster.connect({ exec: () => ({}), onLog: (_level, text) => warnings.push(text) });
  assert.equal((await client.exec('true', { files: ['nothing'] })).exitCode, 0);
  assert.match(warnings.join(), /would refuse this call: .*files "nothing"/);
});

test('functions that run at the same time have their own variables, and leave none behind', async () => {
  const client = await (await testCluster()).connect();
  const { env } = process;
  let started = 0;
  const read = async (): Promise<unknown[]> => {
    const first = env['TENANT'];
    for (started++; started < 4;) await delay(1);
    return [first, await new Promise((done) => setImmediate(() => done(env['TENANT'])))];
  };
  const tenants = ['a', 'b', undefined, 'c'];
  const calls = tenants.map((name) => client.run(read, null, name === undefined ? {} : { env: { TENANT: name } }));
  assert.deepEqual(
    await Promise.all(calls),
    tenants.map((name) => [name, name]),
  );
  assert.equal(env['TENANT'], undefined);
  const nested = async (): Promise<unknown[]> => [await client.run(() => env['TENANT']), env['TENANT']];
  assert.deepEqual(await client.run(nested, null, { env: { TENANT: 'a' } }), [undefined, 'a']);
});

test('a listener of output that fails after its call is a warning', async () => {
  const warnings: string[] = [];
  const client = await (await testCluster()).connect({ onLog: (_level, text) => warnings.push(text) });
  let reject!: (error: Error) => void;
  const onOutput = (): Promise<void> => new Promise((_done, failed) => (reject = failed));
  await client.run(() => console.log(1), null, { onOutput });
  reject(new Error('disk full'));
  await delay(0);
  assert.match(warnings.join(), /onOutput of call "function" has failed: .*disk full/);
});
