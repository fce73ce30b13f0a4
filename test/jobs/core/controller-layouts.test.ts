/** Jobs whose needs the scheduler resolves when it places them: tasks on any agents, whole agents, GPUs of a model. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRandom } from '../../../src/base/random.js';
import { readCounts } from '../../../src/base/run-lengths.js';
import { checkJob } from '../../../src/jobs/core/check-job.js';
import { QueueView } from '../../../src/jobs/shell/queue-view.js';
import { PREEMPTION_DEFAULTS } from '../../../src/master/core/preemption/settings.js';
import { attributesToMessages, resourcesFromMessages } from '../../../src/resources/message-form.js';
import { parseAttributes } from '../../../src/resources/attributes.js';
import { parseResources } from '../../../src/resources/parse-text.js';
import { seedCount } from '../../seeds.js';
import { ControlledCluster, ends } from './controlled-cluster.js';
import { shown, why } from './queue-views.js';

const PREEMPTING = { preemption: { ...PREEMPTION_DEFAULTS, waitMs: 2000, noticeMs: 2000 } };

/** Agents `n1`, `n2`, … with these cpus, and 1000 MB for each cpu. */
function clusterOf(sizes, master = {}) {
  const on = new ControlledCluster(0, [], master);
  for (const [at, cpus] of sizes.entries()) {
    on.cluster.addAgent(`n${at + 1}`, `cpus:${cpus};mem:${1000 * cpus};ports:[31000-31009]`);
    on.advance(3000);
  }
  return on;
}

/** One agent with GPUs of these models. */
function mixedCluster(models, master = {}) {
  const on = new ControlledCluster(0, [], master);
  const attributes = attributesToMessages(parseAttributes(`gpus.model:${[...new Set(models)].join(',')}`));
  on.cluster.hosts.addAgent({
    agentInfo: { hostname: 'mixed', port: 5051, attributes },
    resources: parseResources(`cpus:8;mem:4096;gpus:${models.length};ports:[31000-31009]`),
    devices: models.map((model, index) => ({ resource: 'gpus', id: `gpu${index}`, index, model, nodes: [] })),
    version: '1.0.0',
    workDir: '/var/lib/mixed',
  });
  on.advance(3000);
  return on;
}

function submit(on, name, fields) {
  on.create(checkJob({ name, command: 'x', restart: 'never', ...fields }));
  on.advance(300);
  on.cluster.master.state.allocator.queue.checkInvariants();
}

const withTasks = (tasks, more = {}) => ({ gang: true, firstOnly: true, tasks, ...more });

function variablesOf({ command }) {
  return Object.fromEntries(command.environment.variables.map(({ name, value }) => [name, value]));
}

function infosOf(on, name) {
  return on.infos().filter((info) => info.name.startsWith(`${name}.`));
}

/** Such as `n1:4 n2:6`: how much of a resource the job holds on each agent. */
function held(on, name, resource = 'cpus') {
  const amounts = infosOf(on, name).map((info) => {
    return `${variablesOf(info).METE_HOST}:${resourcesFromMessages(info.resources).amount(resource)}`;
  });
  return amounts.sort().join(' ');
}

function warningFor(on, fields) {
  return new QueueView(on.cluster.master.state).warningFor({ name: 'x', command: 'x', ...fields });
}

test('tasks take as few agents as they may, also unequal ones', () => {
  const cases = [
    [{ count: 10 }, 'n2:6 n3:4'],
    [{ count: 4 }, 'n3:4'],
    [{ count: 13 }, 'n1:2 n2:7 n3:4'],
    [{ count: 3, minAgents: 2 }, 'n1:2 n3:1'],
    [{ count: 4, minAgents: 3 }, 'n1:2 n2:1 n3:1'],
    [{ count: 3, resources: { cpus: 3 } }, 'n2:6 n3:3'],
    [{ count: 13, maxAgents: 2 }, ''],
  ];
  for (const [tasks, expected] of cases) {
    const on = clusterOf([2, 8, 4]);
    submit(on, 'mpi', withTasks(tasks));
    assert.equal(held(on, 'mpi'), expected, JSON.stringify(tasks));
  }
});

test('an instance has its own resources at least, and is told what the job has on each agent', () => {
  const on = clusterOf([4, 8]);
  submit(on, 'mpi', withTasks({ count: 10, resources: { mem: 100 } }, { resources: { mem: 500 } }));
  assert.equal(held(on, 'mpi', 'mem'), 'n1:500 n2:600');

  const { METE_HOSTS, METE_HOST_CPUS, METE_HOST_TASKS, METE_COUNT } = variablesOf(infosOf(on, 'mpi')[0]);
  assert.deepEqual([METE_HOSTS, METE_HOST_CPUS, METE_HOST_TASKS, METE_COUNT], ['n1,n2', '4,6', '4,6', '2']);
});

test('a job with tasks keeps its instances under a new leader, and is placed anew when it starts again', () => {
  const on = clusterOf([4, 8]);
  submit(on, 'brief', { resources: { cpus: 5 }, labels: ends('finish', 5000) });
  submit(on, 'mpi', withTasks({ count: 6 }));
  assert.equal(held(on, 'mpi'), 'n1:3 n2:3');

  const before = on.tasks().get('mpi.1');
  on.failOver();
  on.advance(20_000);
  assert.deepEqual([on.tasks().get('mpi.1'), on.job('mpi').count], [before, 2]);

  assert.equal(on.call({ type: 'REQUEUE', name: 'mpi' }).status, 200);
  on.advance(10_000);
  assert.deepEqual([held(on, 'mpi'), on.job('mpi').count], ['n2:6', 1]);
});

test('tasks on any agents are promised the first time at which enough is free', () => {
  const on = clusterOf([4, 8]);
  submit(on, 'short', { resources: { cpus: 3 }, duration: '1mins', labels: ends('finish', 59_000) });
  submit(on, 'long', { resources: { cpus: 2 }, duration: '1hrs' });
  submit(on, 'mpi', withTasks({ count: 10, minAgents: 2 }, { duration: '1mins' }));
  on.advance(2000);

  const { promised, planned_start: start } = shown(on, 'mpi');
  assert.ok(promised && 1000 * start < on.world.nowMs + 70_000);

  submit(on, 'later', { resources: { cpus: 1 }, duration: '1hrs' });
  on.advance(60_000);
  assert.deepEqual([held(on, 'mpi'), held(on, 'later')], ['n1:4 n2:6', '']);
});

test('a job with tasks is warned of a cluster that is too small', () => {
  const on = clusterOf([4, 8]);
  const warning = (tasks) => warningFor(on, withTasks(tasks));
  assert.equal(warning({ count: 12 }), null);
  assert.equal(warning({ count: 13 }), 'it needs room for 13 tasks at the same time; the cluster has room for 12');
  assert.match(warning({ count: 9, maxAgents: 1 }), /with at most 1 agent, the cluster has room for 8$/);
  assert.match(warning({ count: 3, minAgents: 3 }), /^it needs 3 agents at the same time; the cluster has 2 /);
});

test('whole agents are resolved for each instance, beside the services there', () => {
  const on = clusterOf([4, 8]);
  on.create({ resources: { cpus: 1, mem: 300 }, constraints: { hostname: 'n2' } });
  on.advance(1000);
  submit(on, 'whole', { gang: true, count: 2, exclusive: true, allMemory: true });
  assert.deepEqual([held(on, 'whole'), held(on, 'whole', 'mem')], ['n1:4 n2:7', 'n1:4000 n2:7700']);
});

test('an exclusive gang takes smaller agents if the limit of its role has no room for the first ones', () => {
  const on = clusterOf([8, 8, 4, 4]);
  on.cluster.operate({ type: 'UPDATE_QUOTA', configs: [{ role: 'lab', limits: { cpus: 10 } }], force: true });
  on.advance(1000);
  submit(on, 'whole', { role: 'lab', gang: true, count: 2, exclusive: true });
  on.advance(2000);
  assert.equal(held(on, 'whole'), 'n3:4 n4:4');
});

test('jobs with a layout preempt what they need on each agent', () => {
  for (const [fields, expected] of [
    [withTasks({ count: 10 }), /^n1:[2-4] n2:[6-8]$/],
    [withTasks({ count: 2, minAgents: 2 }), /^n1:1 n2:1$/],
    [{ exclusive: true, allMemory: true }, /^n1:4$/],
  ]) {
    const on = clusterOf([4, 8], PREEMPTING);
    submit(on, 'low', { count: 12 });
    submit(on, 'high', { priority: 5, ...fields });
    on.advance(30_000);
    assert.match(held(on, 'high'), expected);

    const cpus = infosOf(on, 'high').reduce((sum, info) => sum + Number(variablesOf(info).METE_CPUS), 0);
    assert.equal(on.cluster.master.state.preemption.counters.get('*').preempted, cpus);
  }
});

test('a job with a fixed port goes straight to an agent on which that is free, and starts as soon as it is', () => {
  const on = clusterOf([4, 4]);
  const fixed = { ports: ['http'], hostPorts: { http: 31_005 } };
  submit(on, 'first', { ...fixed, labels: ends('finish', 3000) });
  submit(on, 'second', fixed);
  submit(on, 'third', fixed);
  assert.deepEqual([held(on, 'first'), held(on, 'second'), held(on, 'third')], ['n1:1', 'n2:1', '']);
  assert.equal(why(on, 'third').summary, 'Job third waits: its fixed port is not free on n1 and 1 other agent.');

  on.advance(3000);
  assert.equal(held(on, 'third'), 'n1:1');
});

test('a job with a fixed port preempts the task that has it, and none on agents without that port', () => {
  const on = clusterOf([4], PREEMPTING);
  on.cluster.addAgent('other', 'cpus:4;mem:4000;ports:[32000-32009]');
  on.advance(3000);
  const fixed = (http) => ({ ports: ['http'], hostPorts: { http } });
  submit(on, 'holder', fixed(31_005));
  on.advance(5000);
  submit(on, 'young', { resources: { cpus: 4 } });

  submit(on, 'impossible', { priority: 5, ...fixed(33_000) });
  submit(on, 'high', { priority: 5, ...fixed(31_005) });
  on.advance(30_000);
  assert.deepEqual([...on.tasks().keys()], ['high.0', 'young.0']);
  assert.equal(on.cluster.master.state.preemption.counters.get('*').preempted, 1);
  assert.match(why(on, 'impossible').summary, /no suitable agent has its fixed port/);
});

test('mete why names the quota limit if each whole agent is more than that', () => {
  const on = clusterOf([8]);
  on.cluster.operate({ type: 'UPDATE_QUOTA', configs: [{ role: 'lab', limits: { cpus: 5 } }], force: true });
  on.advance(1000);
  submit(on, 'whole', { role: 'lab', exclusive: true });
  assert.equal(why(on, 'whole').summary, 'Job whole waits: it needs more than the quota limit of role lab.');
});

const withGpu = (gpuModel, more = {}) => ({ resources: { gpus: 1 }, gpuModel, ...more });

test('a job that waits for one model of GPUs does not block another one', () => {
  const on = mixedCluster(['nvidia-a100', 'tesla-t4']);
  submit(on, 'large', withGpu('a100', { count: 2, labels: ends('finish', 30_000) }));
  on.advance(15_000);
  assert.equal(why(on, 'large').summary, 'Job large waits: the free GPUs of mixed are of another model.');

  submit(on, 'small', withGpu('t4'));
  assert.deepEqual(on.launched, ['large.0', 'small.0']);
  on.advance(20_000);
  assert.deepEqual(on.launched, ['large.0', 'small.0', 'large.1']);
});

test('a job with more GPUs of a model than an agent has is warned, and waits also under a new leader', () => {
  const on = mixedCluster(['nvidia-a100', 'tesla-t4']);
  submit(on, 'two', withGpu('t4', { resources: { gpus: 2 } }));
  assert.equal(
    shown(on, 'two').warning,
    'no agent can run it: it needs 2 GPUs of the model t4; an agent has at most 1',
  );
  assert.match(why(on, 'two').summary, /no suitable agent has enough GPUs of its model/);

  on.failOver();
  on.advance(20_000);
  assert.deepEqual([on.job('two').waiting, on.job('two').failed], [1, 0]);
});

test('a gang starts on an agent with several models only if its own has enough', () => {
  const on = mixedCluster(['nvidia-a100', 'tesla-t4', 'tesla-t4']);
  submit(on, 'large', withGpu('a100', { gang: true, count: 2 }));
  submit(on, 'small', withGpu('t4', { gang: true, count: 2 }));
  on.advance(15_000);
  assert.deepEqual(on.started(), ['small', 'small']);
});

test('a higher priority preempts the task that has its model, although another GPU is free', () => {
  const on = mixedCluster(['nvidia-a100', 'tesla-t4', 'tesla-t4'], PREEMPTING);
  submit(on, 'old', withGpu('a100'));
  on.advance(5000);
  submit(on, 'young', withGpu('t4'));
  submit(on, 'high', withGpu('a100', { priority: 5 }));
  on.advance(30_000);
  assert.deepEqual([...on.tasks().keys()], ['high.0', 'young.0']);
});

const RUNS = Number(process.env['METE_RUNS'] ?? seedCount(15));

function anyJob(random) {
  const count = random.whole(2, 14);
  const minAgents = random.pick([1, 1, 2]);
  const tasks = { count, minAgents, maxAgents: random.pick([minAgents, 2, 4]), resources: { mem: 10 } };
  const shapes = [withTasks(tasks), withTasks(tasks, { exclusive: true }), { exclusive: true }, { count: 3 }];
  const runMs = 1000 * random.whole(2, 9);
  return { ...random.pick(shapes), duration: `${runMs + 3000}ms`, labels: ends('finish', runMs) };
}

function checkSizes({ tasks, exclusive }, variables, sizeOf, place) {
  const hosts = variables.METE_HOSTS.split(',');
  const [counts, cpus] = [readCounts(variables.METE_HOST_TASKS), readCounts(variables.METE_HOST_CPUS)];
  assert.ok(hosts.length >= tasks.minAgents && hosts.length <= tasks.maxAgents, place);
  assert.equal(
    counts.reduce((sum, count) => sum + count),
    tasks.count,
    place,
  );
  assert.ok(!counts.includes(0), place);
  assert.deepEqual(cpus, exclusive ? hosts.map(sizeOf) : counts, place);
}

test(`in ${RUNS} random plays every job that fits gets what it states, by the time that it was promised`, () => {
  let promises = 0;
  for (let seed = 1; seed <= RUNS; seed++) {
    const random = createRandom(seed);
    const sizes = Array.from({ length: random.whole(2, 4) }, () => random.pick([2, 4, 8]));
    const on = clusterOf(sizes);
    const jobs = new Map();
    const promised = new Map();
    const isWaiting = (name) => !on.started().includes(name);

    for (let step = 0; step < 12 || (step < 300 && [...jobs.keys()].some(isWaiting)); step++) {
      const job = step < 12 ? { user: random.pick(['ann', 'bob']), ...anyJob(random) } : null;
      if (job !== null && warningFor(on, job) === null) jobs.set(`j${step}`, job);
      if (job !== null) submit(on, `j${step}`, job);
      on.advance(1000);

      for (const name of [...jobs.keys()].filter(isWaiting)) {
        const { promised: isPromised, planned_start: start } = shown(on, name);
        if (isPromised && !promised.has(name)) promised.set(name, 1000 * start);
        assert.ok(on.world.nowMs <= (promised.get(name) ?? Infinity), `seed ${seed}: ${name} is late`);
      }
    }

    assert.deepEqual([...jobs.keys()].filter(isWaiting), [], `seed ${seed}`);
    for (const info of on.launchedInfos) {
      const job = jobs.get(info.name.split('.')[0]);
      assert.ok(job !== undefined, `seed ${seed}: ${info.name} has started despite its warning`);
      if (job.tasks) checkSizes(job, variablesOf(info), (host) => sizes[host.slice(1) - 1], `seed ${seed}`);
    }
    promises += promised.size;
  }
  assert.ok(promises > 0);
});
