/** The workload of a load test, and its system limits. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tlsFilesIn } from '../../../src/clients/cli/load/one-test.js';
import { setupOf } from '../../../src/clients/cli/load/setup.js';
import { loadConfig } from '../../../src/daemon/settings/config.js';
import { LOAD_SETTINGS, SCENARIO_SETTINGS } from '../../../src/daemon/settings/load-settings.js';
import { createResponseReader } from '../../../src/sim/load/http-calls.js';
import { parseMix, PROFILES } from '../../../src/sim/load/profiles.js';
import type { ScenarioParameters } from '../../../src/sim/load/scenario-types.js';
import { countTasks, findScenario, SCENARIOS, workloadOf } from '../../../src/sim/load/scenarios.js';
import { checkOpenFiles, sourceAddresses } from '../../../src/sim/load/system-limits.js';
import { amountsOf } from '../../../src/sim/workloads/model/amounts.js';
import type { TaskBatch } from '../../../src/sim/workloads/model/workload.js';

function batchesOf(parameters: Partial<ScenarioParameters>, untilMs: number, seed = 1): TaskBatch[] {
  const all = { ...findScenario('steady').parameters, ...parameters };
  const batches: TaskBatch[] = [];
  for (const batch of workloadOf({ scenario: 'steady', parameters: all, seed }).batches()) {
    if (batch.atMs > untilMs) break;
    batches.push(batch);
  }
  return batches;
}

const tasksOf = (batches: readonly TaskBatch[]): number => batches.reduce((sum, { count }) => sum + count, 0);

test('every scenario makes a deterministic workload', () => {
  for (const [scenario, { parameters }] of Object.entries(SCENARIOS)) {
    const [one, other] = [1, 2].map(() => {
      const { batches, agents } = workloadOf({ scenario, parameters, seed: 7 });
      assert.equal(
        agents.reduce((sum, { count }) => sum + count, 0),
        parameters.agents,
        scenario,
      );
      const first: TaskBatch[] = [];
      for (const batch of batches()) if (first.push(batch) === 50) break;
      return first;
    });
    assert.deepEqual(one, other, scenario);
    assert.ok(
      one!.every(({ atMs }, i) => i === 0 || atMs >= one![i - 1]!.atMs),
      `${scenario}: by time`,
    );
  }
});

test("the workload of Kueue's performance test has its tasks and no others", () => {
  const setup = { scenario: 'kueue', parameters: findScenario('kueue').parameters, seed: 1 };
  const workload = workloadOf(setup);
  const batches = [...workload.batches()];
  assert.equal(countTasks(setup, workload), 15_000);
  const cpuSeconds = batches.reduce((sum, { need, lengthMs }) => sum + (need.cpus * lengthMs) / 1000, 0);
  assert.equal(Math.round(cpuSeconds), 39_600);
  assert.equal(new Set(workload.frameworks.map(({ role }) => role)).size, 30);
  assert.throws(() => setupOf('kueue', { rate: 5, seed: 1 }), /--rate 5: the tasks of kueue are fixed/);
});

test("Kueue's large test and its topology test have the published work", () => {
  const facts = ['large', 'topology'].map((size) => {
    const { agents, frameworks, limits, batches } = workloadOf(setupOf('kueue', { size, seed: 1 }));
    const jobs = [...batches()];
    const cpuMs = jobs.reduce((sum, { count, need, lengthMs }) => sum + count * need.cpus * lengthMs, 0);
    const cpus = agents.reduce((sum, { count, resources }) => sum + count * amountsOf(resources)['cpus']!, 0);
    return [frameworks.length, jobs.length, tasksOf(jobs), cpuMs / 1000, cpus, limits?.['cohort-5']];
  });
  assert.deepEqual(facts, [
    [1000, 50_000, 50_000, 80_500, 20_000, undefined],
    [30, 15_000, 45_000, 39_600, 61_440, 'cpus:120'],
  ]);
  assert.throws(() => setupOf('kueue', { size: 'huge', seed: 1 }), /--size "?huge"?: kueue has no such size/);
  assert.throws(() => setupOf('churn', { size: 'large', seed: 1 }), /churn has no such size/);
});

test('tasks arrive at the given rate, which may grow, up to the given number', () => {
  const steady = tasksOf(batchesOf({ rate: 1000, jobTasks: 1 }, 60_000));
  assert.ok(Math.abs(steady - 60_000) < 1500, `${steady} tasks in a minute`);
  const grown = tasksOf(batchesOf({ rate: 1000, jobTasks: 1, growth: 2, stepMs: 20_000 }, 60_000));
  assert.ok(Math.abs(grown - 140_000) < 3000, `${grown} tasks, doubled twice`);
  assert.equal(tasksOf(batchesOf({ tasks: 12_345 }, Infinity)), 12_345);
});

test('the rate can be derived from the target utilization', () => {
  const full = { agents: 100, agentResources: 'cpus:10;mem:1000', rate: 0, fill: 0.5 };
  const tasks = tasksOf(batchesOf({ ...full, taskCpus: 1, taskLengthMs: 10_000, jobTasks: 1 }, 100_000));
  assert.ok(Math.abs(tasks - 5000) < 300, `500 cpus in use by tasks of 10 s: ${tasks} in 100 s`);
  assert.throws(() => batchesOf({ ...full, mix: 'service:1' }, 1), /--rate 0: the rate that fills the cluster/);
});

test('fill and guarantees count agents of all groups', () => {
  const agents = ['30*cpus:16;mem:65536', '5'];
  const parameters = { ...findScenario('steady').parameters, agents, agentResources: 'cpus:4;mem:1000' };
  const some = { ...parameters, mix: 'batch:2', guaranteed: 0.5, rate: 0, fill: 0.5, taskCpus: 1, jobTasks: 1 };
  const { agents: groups, quotas } = workloadOf({ scenario: 'steady', parameters: some, seed: 1 });
  const counts = ['cpus:16;mem:65536', 'cpus:4;mem:1000'].map((own) =>
    groups.reduce((sum, { count, resources }) => sum + (resources === own ? count : 0), 0),
  );
  assert.deepEqual(counts, [30, 5]);
  assert.equal(quotas?.['batch-1'], 'cpus:125;mem:492770');
  const tasks = tasksOf(batchesOf({ ...some, taskLengthMs: 10_000 }, 100_000));
  assert.ok(Math.abs(tasks - 2500) < 200, `250 cpus in use by tasks of 10 s: ${tasks} in 100 s`);
});

test('agents are a number, or groups with their own resources', () => {
  const { read } = SCENARIO_SETTINGS.agents;
  const groups = ['20*cpus:16;mem:65536', '5'];
  assert.deepEqual([read(['20'], 'x'), read('20', 'x'), read(groups, 'x')], [20, 20, groups]);
  assert.throws(() => read(['0'], '--agents'), /--agents "0": it is out of range/);
  assert.throws(() => read(['2*cpus:16'], '--agents'), /cpus or mem is missing/);
  assert.throws(() => read(['100000', '200000'], '--agents'), /--agents 300000: it is out of range/);
});

test('a fill above 1 submits that share at once, and then as many tasks as end', () => {
  const full = { agents: 100, agentResources: 'cpus:10;mem:1000', rate: 0, fill: 1.5, lengthSpread: 0.2 };
  const batches = batchesOf({ ...full, taskCpus: 1, taskLengthMs: 10_000, jobTasks: 1 }, 100_000);
  const atOnce = batches.filter(({ atMs }) => atMs === 0);
  assert.equal(tasksOf(atOnce), 1500);
  const later = tasksOf(batches) - 1500;
  assert.ok(Math.abs(later - 10_000) < 300, `1,000 cpus finish 100 tasks a second: ${later} in 100 s`);
  const meanMs = batches.reduce((sum, { lengthMs }) => sum + lengthMs, 0) / batches.length;
  assert.ok(Math.abs(meanMs - 10_000) < 100, `tasks of 10 s are ${meanMs} ms long on average`);
  const near = batches.filter(({ lengthMs }) => Math.abs(lengthMs - 10_000) < 2000).length / batches.length;
  assert.ok(Math.abs(near - 0.68) < 0.02, `${near} of them are within one standard deviation`);
});

test('even, random and bursty arrivals have the same rate', () => {
  for (const [arrivals, expected] of [
    ['even', 0],
    ['poisson', 1],
    ['bursty', 1.7],
  ] as const) {
    const batches = batchesOf({ arrivals, rate: 100, jobTasks: 1 }, 600_000);
    assert.ok(Math.abs(batches.length - 60_000) < 3000, `${arrivals}: ${batches.length} tasks in ten minutes`);
    const gaps = batches.slice(1).map(({ atMs }, i) => atMs - batches[i]!.atMs);
    const meanMs = gaps.reduce((sum, gap) => sum + gap, 0) / gaps.length;
    const deviation = Math.sqrt(gaps.reduce((sum, gap) => sum + (gap - meanMs) ** 2, 0) / gaps.length) / meanMs;
    assert.ok(Math.abs(deviation - expected) < 0.15, `${arrivals}: gaps deviate by ${deviation} times their mean`);
  }
});

test('with heavy-tailed run times most tasks are short and a few very long, with the given mean', () => {
  const heavy = { lengthSpread: 'heavy', taskLengthMs: 10_000, jobTasks: 1, rate: 1000 } as const;
  const lengths = batchesOf(heavy, 60_000)
    .map(({ lengthMs }) => lengthMs)
    .sort((a, b) => a - b);
  const meanMs = lengths.reduce((sum, lengthMs) => sum + lengthMs, 0) / lengths.length;
  assert.ok(Math.abs(meanMs - 10_000) < 500, `${meanMs}`);
  const [median = 0, hundredth = 0] = [0.5, 0.99].map((share) => lengths[Math.floor(share * lengths.length)]);
  assert.ok(median < 1000 && hundredth > 150_000, `${median} ${hundredth}`);
  const { read } = SCENARIO_SETTINGS.lengthSpread;
  assert.deepEqual(
    ['heavy', '0.3', 1].map((value) => read(value, 'x')),
    ['heavy', 0.3, 1],
  );
  for (const value of ['long', '', '2', -1, null]) assert.throws(() => read(value, 'x'), /0 to 1, or 'heavy'/);
  const endless = batchesOf({ lengthSpread: 'heavy', mix: 'service:1' }, 1000);
  assert.ok(endless.every(({ lengthMs }) => lengthMs === Infinity));
});

test('each probe has a task every ten seconds after the warm-up, independent of other frameworks', () => {
  const batches = batchesOf({ mix: 'batch:2,probe:2', warmUpMs: 3000 }, 23_000);
  const probes = batches.filter(({ framework }) => framework >= 2);
  const expected = [
    [3000, 2],
    [8000, 3],
    [13_000, 2],
    [18_000, 3],
    [23_000, 2],
  ];
  assert.deepEqual(
    probes.map(({ atMs, framework }) => [atMs, framework]),
    expected,
  );
  assert.ok(probes.every(({ count }) => count === 1));
});

test('a mix of probes alone has only their tasks, and a repeated profile gets unique framework names', () => {
  assert.equal(batchesOf({ mix: 'probe:2', warmUpMs: 0 }, 12_000).length, 3);
  const parameters = { ...findScenario('steady').parameters, mix: 'batch:2,ci:1,batch:1' };
  const { frameworks } = workloadOf({ scenario: 'steady', parameters, seed: 1 });
  assert.deepEqual(
    frameworks.map(({ name }) => name),
    ['batch-1', 'batch-2', 'ci-1', 'batch-3'],
  );
});

test('a mix consists of framework profiles', () => {
  const [batch, ci] = [
    { profile: 'batch', frameworks: 20 },
    { profile: 'ci', frameworks: 1 },
  ];
  assert.deepEqual(parseMix('batch:20, ci'), [batch, ci]);
  for (const text of ['', 'batch:0', 'nobody:3', 'batch:x', 'constructor:1']) {
    assert.throws(() => parseMix(text), new RegExp(`--mix.*${Object.keys(PROFILES)[0]}`), text);
  }
});

test('too few open files are reported with the required number; many connections use several addresses', () => {
  const sizes = { agents: 50_000, frameworks: 200, processes: 3, hasMaster: true };
  assert.throws(() => checkOpenFiles(sizes, 20_000), /open files 20000: .*ulimit -n 50600/);
  checkOpenFiles(sizes, 50_600);
  checkOpenFiles({ ...sizes, hasMaster: false }, 20_000);
  assert.deepEqual(sourceAddresses(2, sizes, '127.0.0.1:5050'), ['127.0.0.4']);
  assert.deepEqual(sourceAddresses(2, { ...sizes, agents: 1000 }, '127.0.0.1:5050'), []);
  assert.deepEqual(sourceAddresses(2, sizes, '10.0.0.1:5050'), []);
});

test('HTTP responses are parsed from chunks of any size', () => {
  const good = 'HTTP/1.1 202 Accepted\r\nContent-Length: 0\r\n\r\n';
  const text = `${good}HTTP/1.1 400 Bad Request\r\ncontent-length: 3\r\n\r\nwhy`;
  for (const size of [1, 7, 1000]) {
    const answers: [number, string][] = [];
    const read = createResponseReader((status, body) => void answers.push([status, body]));
    for (let at = 0; at < text.length; at += size) read(text.slice(at, at + size));
    assert.deepEqual(answers, [
      [202, ''],
      [400, 'why'],
    ]);
  }
});

test('a master started for the test uses TLS only with a certificate of its own', () => {
  const read = (flags: object): unknown =>
    tlsFilesIn(loadConfig(LOAD_SETTINGS, { ...flags }, { METE_TLS_CA: 'ca' }, undefined), {})?.ca;
  assert.equal(read({}), undefined);
  assert.equal(read({ tlsCert: 'c' }), 'ca');
  assert.equal(read({ master: 'm:5050' }), 'ca');
});

test('a flag that has no effect in a scenario is rejected', () => {
  assert.throws(
    () => setupOf('steady', { jobCount: 5, seed: 1 }),
    /--job-count 5: it has no effect in the scenario steady/,
  );
  assert.throws(() => setupOf('job-backlog', { rate: 5, seed: 1 }), /--rate 5: it has no effect/);
  assert.throws(() => setupOf('jobs', { agentTurnover: 5, seed: 1 }), /--agent-turnover 5: it has no effect/);
  assert.deepEqual(workloadOf(setupOf('jobs', { rate: 5, seed: 1 })).frameworks, []);
});

test('a short test has a shorter warm-up, and one that is stated to be all warm-up is refused', () => {
  assert.equal(setupOf('steady', { durationMs: 3000, seed: 1 }).parameters.warmUpMs, 1500);
  assert.throws(() => setupOf('steady', { warmUpMs: 30_000, seed: 1 }), /--duration "20secs": .*warm-up of 30secs/);
  assert.equal(setupOf('steady', { durationMs: 3000, warmUpMs: 0, seed: 1 }).parameters.durationMs, 3000);
});
