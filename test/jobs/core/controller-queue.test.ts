/** The laws of docs/run/queue.md in single cases, with what users are told. Random plays: test/sim/random-queues. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { QueueView } from '../../../src/jobs/shell/queue-view.js';
import { PREEMPTION_DEFAULTS } from '../../../src/master/core/preemption/settings.js';
import { viewAgent } from '../../../src/master/core/views/agents.js';
import { printWhy } from '../../../src/master/core/views/why/index.js';
import type { ExplanationJson } from '../../../src/protocol/master-responses.js';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import { ControlledCluster, ends } from './controlled-cluster.js';
import { shown, why } from './queue-views.js';

/** Agents have 8 cpus. */
function clusterOf(agents: number): ControlledCluster {
  const on = new ControlledCluster(agents);
  on.advance(3000);
  return on;
}

/** A claim waits for 2 s, and its victims have a notice of 2 s. */
function preempting(agents: number): ControlledCluster {
  const preemption = { ...PREEMPTION_DEFAULTS, waitMs: 2000, noticeMs: 2000 };
  const on = new ControlledCluster(agents, [], { preemption });
  on.advance(3000);
  return on;
}

function preempted(on: ControlledCluster): number {
  return on.cluster.master.state.preemption!.counters.get('*')?.preempted ?? 0;
}

function submit(on: ControlledCluster, name: string, cpus: number, more: Partial<JobSpec> = {}): void {
  on.create({ name, restart: 'never', resources: { cpus, mem: 1 }, ...more });
  on.advance(200);
  on.cluster.master.state.allocator.queue.checkInvariants();
}

test('a job that fits nowhere gets a warning and blocks nothing; one that no queue can take is refused', () => {
  const on = clusterOf(1);
  submit(on, 'large', 64, { priority: 1 });
  submit(on, 'typo', 1, { resources: { cpu: 2 }, priority: 1 });
  submit(on, 'small', 1);
  assert.deepEqual([...on.tasks().keys()], ['small.0']);
  assert.equal(shown(on, 'large').warning, 'no agent can run it: it needs 64 cpus; the largest agent has 8');
  assert.match(shown(on, 'typo').warning!, /2 cpu, which no agent has; did you mean cpus\?/);
  assert.match(why(on, 'large').summary, /^Job large needs 64 cpus/);
  const view = new QueueView(on.cluster.master.state);
  const fixed = (http: number): string | null =>
    view.warningFor({ name: 'fixed', command: 'x', ports: ['http'], hostPorts: { http } });
  assert.equal(fixed(31009), null);
  assert.match(fixed(80)!, /no agent has port 80/);
  assert.throws(() => view.warningFor({ name: 'long', command: 'x', duration: '400days' }), /365 days/);
});

test('mete why ascribes to a job only the agents that are held for it', () => {
  const on = clusterOf(2);
  for (const hostname of ['a1', 'a2']) {
    submit(on, `running-${hostname}`, 4, { constraints: { hostname } });
    submit(on, `large-${hostname}`, 8, { constraints: { hostname }, priority: 1 });
  }
  submit(on, 'small', 1);
  assert.match(why(on, 'small').summary, /of (a\d) are held for job large-\1, and those of 1 more agent for other/);
});

test('a hold keeps lower priorities from an agent, is named by mete why, and ends with its job', () => {
  const on = clusterOf(1);
  submit(on, 'running', 4);
  submit(on, 'large', 8, { priority: 1 });
  submit(on, 'small', 1);
  assert.equal(why(on, 'small').summary, 'Job small waits: the free resources of a1 are held for job large.');
  assert.equal(why(on, 'small').agents[0]?.text, 'held for work that comes first');
  assert.ok(why(on, 'large').reasons.some(({ text }) => text === 'what becomes free on a1 is held for it'));
  const { allocator } = on.cluster.master.state;
  assert.deepEqual(allocator.fork().snapshot(), allocator.snapshot());
  on.call({ type: 'STOP', name: 'large' });
  on.advance(200);
  assert.deepEqual([...on.tasks().keys()], ['running.0', 'small.0']);
});

test('nothing is held on an agent whose services leave too little', () => {
  const on = clusterOf(1);
  on.create();
  submit(on, 'large', 8, { priority: 1 });
  submit(on, 'small', 1);
  assert.equal(on.job('small').running, 1);
  assert.match(why(on, 'large').summary, /services leave too little/);
});

test('a large job starts on another agent if a task on the closest one never ends', () => {
  const on = clusterOf(2);
  submit(on, 'endless', 1);
  submit(on, 'sweep', 1, { count: 8, user: 'ann', labels: ends('finish', 3000) });
  for (const seconds of [5, 7]) {
    submit(on, `sweep${seconds}`, 1, { count: 1000, user: `u${seconds}`, labels: ends('finish', 1000 * seconds) });
  }
  submit(on, 'large', 8, { user: 'bob' });
  on.advance(60_000);
  assert.equal(on.job('large').running, 1);
});

test('a crashed service gets its place back before an array of long tasks', () => {
  const on = clusterOf(1);
  on.create({ labels: ends('fail', 20_000) });
  submit(on, 'sweep', 1, { count: 20 });
  const before = on.tasks().get('web.0');
  on.advance(23_000);
  assert.deepEqual([on.job().running, on.job('sweep').running], [1, 7]);
  assert.notDeepEqual(on.tasks().get('web.0'), before);
});

test('users take turns on a single slot, and a raised priority keeps the age of the job', () => {
  const on = clusterOf(1);
  const labels = ends('finish', 2000);
  submit(on, 'ann', 8, { user: 'ann', count: 10, labels });
  submit(on, 'bob', 8, { user: 'bob', count: 10, labels });
  on.advance(12_000);
  assert.ok(Math.abs(on.job('ann').succeeded - on.job('bob').succeeded) <= 1);
  const old = { name: 'old', command: 'x', restart: 'never', resources: { cpus: 8, mem: 1 } } as const;
  submit(on, 'first', 8, { priority: 9, labels: ends('finish', 5000) });
  on.create(old);
  submit(on, 'young', 8, { priority: 5 });
  on.apply({ ...old, priority: 5 });
  on.advance(10_000);
  assert.deepEqual([[...on.tasks().keys()], shown(on, 'old').priority], [['old.0'], 5]);
});

test('a promised start is shown, and holds against later and smaller jobs', () => {
  const on = clusterOf(1);
  submit(on, 'running', 4, { duration: '1mins', labels: ends('finish', 55_000) });
  submit(on, 'large', 8, { duration: '1hrs' });
  on.advance(1500);
  const { planned_start: start, promised } = shown(on, 'large');
  assert.equal(promised, true);
  for (let n = 0; on.world.nowMs < 1000 * start! + 1000; n++) {
    submit(on, `small${n}`, 2, { duration: '30secs', labels: ends('finish', 25_000) });
    on.advance(3000);
  }
  assert.deepEqual([on.job('large').running, on.job('small0').succeeded], [1, 1]);
});

function failingAgents(on) {
  const { state } = on.cluster.master;
  return [...state.agents.values()].flatMap((one) => viewAgent(state, one).failing ?? []);
}

test('jobs that fail wherever they run keep nobody from an agent', () => {
  const on = clusterOf(1);
  submit(on, 'bad', 8, { count: 6, labels: ends('fail', 50) });
  for (let n = 0; n < 6; n++) submit(on, `job${n}`, 8, { labels: ends('fail', 50) });
  on.cluster.addAgent('busy', 'cpus:8;mem:4096');
  on.advance(3000);

  submit(on, 'good', 8, { count: 2 });
  assert.deepEqual([failingAgents(on), on.job('bad').failed, on.job('good').running], [[], 6, 2]);
});

test('an agent on which a job fails at once while it succeeds elsewhere is named and avoided for a while', () => {
  const on = clusterOf(2);
  submit(on, 'sweep', 8, { count: 10, labels: ends('finish', 1000) });
  const broken = on.view('sweep').instances[0].agent_id;
  while (on.job('sweep').state !== 'FAILED') {
    for (const { process } of on.cluster.executors.values()) {
      for (const { info, behavior } of process?.state.tasks.values() ?? []) {
        if (info.agentId === broken) Object.assign(behavior, { end: 'fail' });
      }
    }
    on.advance(200);
  }
  assert.deepEqual([failingAgents(on), on.job('sweep').succeeded], [['3 tasks in a row failed at once'], 7]);

  submit(on, 'good', 8, { count: 2 });
  assert.equal(on.job('good').running, 1);
  assert.match(why(on, 'good').summary, /it avoids a\d, where tasks have failed\.$/);
  assert.equal(why(on, 'good').agents[0]?.text, 'avoided after failures');

  on.advance(61_000);
  assert.deepEqual([failingAgents(on), on.job('good').running], [[], 2]);
});

test('a job does not start if it would run into a maintenance window, and is promised its end', () => {
  const on = clusterOf(1);
  const { state } = on.cluster.master;
  const [agentId] = state.agents.keys();
  const window = { startMs: on.world.nowMs + 60_000, durationMs: 30_000 };
  state.allocator.updateUnavailability(agentId, window);

  submit(on, 'long', 4, { duration: '10mins' });
  submit(on, 'short', 4, { duration: '30secs', labels: ends('finish', 1000) });
  on.advance(3000);
  assert.deepEqual(on.started(), ['short']);
  assert.equal(why(on, 'long').summary, 'Job long waits: it would not end before the maintenance of a1.');
  assert.equal(shown(on, 'long').promised, true);

  on.advance(window.startMs + window.durationMs - on.world.nowMs - 1000);
  assert.deepEqual(on.started(), ['short']);
  on.advance(3000);
  assert.deepEqual(on.started(), ['short', 'long']);
});

for (const limit of [{ parallelism: 1 }, { maxPerAgent: 1 }]) {
  test(`with ${JSON.stringify(limit)}, the place of an instance goes to the next one, not to a lower priority`, () => {
    const on = clusterOf(1);
    const labels = ends('finish', 2000);
    submit(on, 'high', 8, { ...limit, count: 3, priority: 5, labels });
    submit(on, 'low', 8, { count: 2, labels });
    on.advance(12_000);
    assert.deepEqual(on.started(), ['high', 'high', 'high', 'low', 'low']);
  });
}

test('an array with a limit keeps the places of instances that end at almost the same time', () => {
  const on = clusterOf(2);
  submit(on, 'high', 2, { count: 80, parallelism: 8, priority: 5, labels: ends('finish', 1000) });
  submit(on, 'low', 2);
  on.advance(15_000);
  assert.equal(on.started().indexOf('low'), 80);
});

test('an array whose limit is not reached keeps no place from other users', () => {
  const on = clusterOf(1);
  submit(on, 'ann', 2, { user: 'ann', count: 50, parallelism: 10, labels: ends('finish', 2000) });
  submit(on, 'bob', 2, { user: 'bob', count: 4 });
  on.advance(3000);
  assert.deepEqual([on.job('ann').running, on.job('bob').running], [2, 2]);
});

test('an array with a limit still takes turns with other users, and keeps nothing when it is stopped', () => {
  const on = clusterOf(1);
  const labels = ends('finish', 2000);
  submit(on, 'ann', 8, { user: 'ann', count: 9, parallelism: 1, labels });
  submit(on, 'bob', 8, { user: 'bob', count: 3, labels });
  on.advance(5000);
  on.call({ type: 'STOP', name: 'ann' });
  on.advance(6000);
  assert.deepEqual(on.started(), ['ann', 'bob', 'ann', 'bob', 'bob']);
});

test('running instances have the present priority of their job, also during a notice', () => {
  const on = preempting(1);
  const sweep = { name: 'sweep', command: 'x', restart: 'never', count: 3, resources: { cpus: 4, mem: 1 } } as const;
  on.create(sweep);
  on.advance(200);
  submit(on, 'other', 4, { priority: 5, labels: ends('finish', 1000) });
  on.advance(3000);
  assert.equal(on.cluster.master.state.preemption!.running.size, 1);
  on.apply({ ...sweep, priority: 10 });
  on.advance(20_000);
  assert.equal(preempted(on), 0);
  on.apply({ ...sweep, priority: 1 });
  on.advance(20_000);
  assert.deepEqual([preempted(on), on.job('other').succeeded], [1, 1]);
});

for (const [what, cpus, more] of [
  ['an array', 1, { count: 6 }],
  ['an array with large victims', 8, { count: 6 }],
  ['a gang', 1, { count: 2, gang: true }],
] as const) {
  test(`${what} preempts only for the instances that maxPerAgent allows`, () => {
    const on = preempting(2);
    submit(on, 'low', cpus, { count: 16 / cpus });
    submit(on, 'high', 1, { ...more, maxPerAgent: 1, priority: 5, labels: ends('finish', 5000) });
    on.advance(6500);
    assert.equal(on.job('high').running, 2);
    on.advance(15_000);
    assert.deepEqual([preempted(on), on.job('high').succeeded], [2, more.count]);
  });
}

test('the JSON of a job begins with the released fields, in their order', () => {
  const on = clusterOf(1);
  submit(on, 'a', 1);
  const released =
    'name state role principal service count running healthy waiting succeeded failed schedule ' +
    'timezone next_run last_run version created changed message ';
  assert.equal(Object.keys(shown(on, 'a')).join(' ').slice(0, released.length), released);
});

test('a gang that can never start gets a warning', () => {
  const on = clusterOf(2);
  submit(on, 'wide', 5, { gang: true, count: 3 });
  submit(on, 'apart', 1, { gang: true, count: 3, maxPerAgent: 1 });
  assert.equal(shown(on, 'wide').warning, 'it needs 3 tasks at the same time; the whole cluster can run 2');
  assert.equal(shown(on, 'apart').warning, 'it needs 3 tasks at the same time; maxPerAgent allows 2');
  const racks = new ControlledCluster(4, ['rack:x', 'rack:x', 'rack:y', 'rack:y']);
  racks.advance(3000);
  submit(racks, 'near', 1, { gang: true, count: 3, maxPerAgent: 1, near: 'rack' });
  assert.equal(shown(racks, 'near').warning, 'it needs 3 tasks at the same time; maxPerAgent allows 2');
});

test('mete why blames neither the ports of a job nor the size of an agent that its constraints exclude', () => {
  const on = clusterOf(2);
  const constraints = { hostname: 'a1' };
  submit(on, 'first', 5, { constraints });
  submit(on, 'second', 5, { constraints, ports: ['http'] });
  const { summary, agents } = why(on, 'second');
  assert.equal(summary, 'Job second needs 5 cpus; the largest free agent has 3.');
  assert.equal(agents.find(({ hostname }) => hostname === 'a2')!.text, 'excluded by constraints');
});

test('mete why names an attribute of near that no agent has', () => {
  const on = clusterOf(2);
  submit(on, 'ring', 1, { gang: true, count: 2, near: 'rakc' });
  assert.match(why(on, 'ring').summary, /^Job ring needs the attribute rakc, which no agent has/);
});

test('mete why names the one agent that the constraints allow and that is full, not the many others', () => {
  const on = clusterOf(3);
  const constraints = { hostname: 'a1' };
  submit(on, 'first', 8, { constraints });
  submit(on, 'second', 1, { constraints });
  assert.match(why(on, 'second').summary, /^Job second needs 1 cpus: none of .* 1 of 3 agents\.$/);
});

/** The agents of the attempts of an instance, until its job has failed. */
function agentsTried(on: ControlledCluster, name: string, index: number): string[] {
  const agentOfTask = new Map<string, string>();
  for (let step = 0; step < 1000 && on.job(name).state !== 'FAILED'; step++) {
    const { task_id: task, agent_id: agent } = on.view(name).instances.find((one) => one.index === index)!;
    if (task !== null && agent !== null) agentOfTask.set(task, agent);
    on.advance(200);
  }
  return [...agentOfTask.values()];
}

test('retries try every agent, and then begin with the oldest failure', () => {
  const on = clusterOf(3);
  submit(on, 'bad', 1, { restart: 'on-failure', retries: 4, labels: ends('fail', 1000) });
  const tried = agentsTried(on, 'bad', 0);
  assert.equal(new Set(tried.slice(0, 3)).size, 3);
  assert.deepEqual(tried.slice(3), tried.slice(0, 2));
});

test('a gang avoids the agent on which any of its instances has failed', () => {
  const on = clusterOf(3);
  submit(on, 'gang', 8, { count: 2, gang: true, restart: 'on-failure', labels: ends('fail', 8000) });
  const agents = (): (string | null)[] => on.view('gang').instances.map(({ agent_id: id }) => id);
  on.advance(1000);
  const [, bad] = agents();
  const tasks = [...on.cluster.executors.values()].flatMap(({ process }) => [...(process?.state.tasks.values() ?? [])]);
  Object.assign(tasks.find(({ info }) => info.name === 'gang.0')!.behavior, { end: 'finish' });
  on.advance(12_000);
  assert.equal(on.job('gang').running, 2);
  assert.ok(!agents().includes(bad!));
});

test('a quota limit is held for a job that fits on the agents, unless services leave too little of it', () => {
  const on = clusterOf(2);
  on.cluster.operate({ type: 'UPDATE_QUOTA', configs: [{ role: 'lab', limits: { cpus: 2 } }], force: true });
  on.advance(200);
  submit(on, 'first', 1, { role: 'lab', labels: ends('finish', 5000) });
  submit(on, 'large', 2, { role: 'lab', priority: 5, labels: ends('finish', 1000) });
  submit(on, 'small', 1, { role: 'lab', labels: ends('finish', 1000) });
  assert.equal(why(on, 'large').summary, 'Job large waits: the quota limit of role lab leaves too little for it.');
  assert.match(why(on, 'small').summary, /the rest of the quota limit of role lab is held for job large/);
  on.advance(10_000);
  assert.deepEqual(on.started(), ['first', 'large', 'small']);
  on.create({ role: 'lab' });
  submit(on, 'never', 2, { role: 'lab', priority: 5 });
  submit(on, 'other', 1, { role: 'lab' });
  assert.equal(on.job('other').running, 1);
});

test('mete why names maxPerAgent for a gang that needs more agents, and no failures of other jobs', () => {
  const on = clusterOf(2);
  submit(on, 'bad', 1, { count: 3, labels: ends('fail', 50) });
  submit(on, 'gang', 1, { count: 3, gang: true, maxPerAgent: 1 });
  const { summary, reasons } = why(on, 'gang');
  assert.match(summary, /with its maxPerAgent, the suitable agents are too few/);
  assert.deepEqual(
    reasons.filter(({ reason }) => reason === 'failing'),
    [],
  );
});

for (const [what, more, first] of [
  ['goes to a higher priority that fits into it', {}, 'top'],
  ['stays with its claimant if the higher priority is for another agent', { constraints: { hostname: 'a2' } }, 'high'],
] as const) {
  test(`the room of a preemption ${what}`, () => {
    const on = preempting(2);
    submit(on, 'low', 8, { constraints: { hostname: 'a1' } });
    submit(on, 'fixed', 8, { preemptible: false });
    submit(on, 'high', 8, { priority: 5 });
    while (on.cluster.master.state.preemption!.running.size === 0) on.advance(100);
    submit(on, 'top', 8, { priority: 9, ...more });
    const { text } = why(on, 'top').reasons.find(({ reason }) => reason === 'preemption')!;
    assert.equal(text, 'it may preempt tasks in 2s');
    on.advance(20_000);
    assert.deepEqual([on.started(), preempted(on)], [['low', 'fixed', first], 1]);
  });
}

test('a claimant whose room a smaller job has taken preempts again', () => {
  const on = preempting(2);
  submit(on, 'low', 8, { count: 2 });
  submit(on, 'high', 8, { priority: 5 });
  while (on.cluster.master.state.preemption!.running.size === 0) on.advance(100);
  submit(on, 'top', 1, { priority: 9, count: 3, maxPerAgent: 2, parallelism: 2 });
  on.advance(20_000);
  assert.deepEqual([on.job('top').running, on.job('high').running, preempted(on)], [2, 1, 2]);
});

test('each instance of a preempted gang says so', () => {
  const on = preempting(2);
  submit(on, 'gang', 4, { count: 4, gang: true });
  submit(on, 'high', 1, { priority: 5 });
  on.advance(10_000);
  for (const { message } of on.view('gang').instances) assert.match(message, /^preempted for high/);
});

test('mete why says for each job whether and when it may preempt', () => {
  const on = preempting(1);
  const textOf = (name: string): string => preemptionText(on, name);
  submit(on, 'fixed', 8, { priority: -5, preemptible: false });
  submit(on, 'old', 8);
  on.advance(1000);
  assert.match(textOf('old'), /^it may preempt tasks in /);
  on.advance(10_000);
  assert.match(textOf('old'), /^preemption would not help/);
  submit(on, 'young', 4);
  assert.equal(textOf('young'), 'it may preempt tasks in 2s');
  submit(on, 'lowest', 4, { priority: -5 });
  assert.match(textOf('lowest'), /^it may preempt nothing: no task of its role has a lower priority/);
});

function preemptionText(on: ControlledCluster, name: string): string {
  return why(on, name).reasons.find(({ reason }) => reason === 'preemption')!.text;
}

test('mete why names what protects the victims of each job', () => {
  const on = preempting(1);
  submit(on, 'young', 4, { minRuntime: '1mins' });
  submit(on, 'fixed', 4, { priority: 3, preemptible: false });
  submit(on, 'small', 4, { priority: 1 });
  submit(on, 'large', 8, { priority: 2 });
  on.advance(10_000);
  assert.match(preemptionText(on, 'small'), /have not reached their minimum runtime$/);
  submit(on, 'huge', 9, { priority: 1 });
  on.advance(10_000);
  assert.match(preemptionText(on, 'small'), /have not reached their minimum runtime$/);
  on.advance(70_000);
  assert.equal(on.job('small').running, 1);
  submit(on, 'top', 8, { priority: 9 });
  on.advance(10_000);
  assert.match(preemptionText(on, 'top'), /others are not preemptible$/);
});

test('a job at its maxPerAgent does not keep an equal job from preempting', () => {
  const on = preempting(1);
  submit(on, 'low', 4);
  submit(on, 'capped', 4, { priority: 5, count: 2, maxPerAgent: 1 });
  submit(on, 'equal', 4, { priority: 5 });
  on.advance(20_000);
  assert.deepEqual([on.job('equal').running, preempted(on)], [1, 1]);
});

test('mete why shows the planned start that mete jobs has for a job without a duration', () => {
  const on = clusterOf(1);
  submit(on, 'running', 7, { duration: '10mins' });
  submit(on, 'big', 8, { duration: '5mins' });
  on.advance(2000);
  submit(on, 'untimed', 1);
  submit(on, 'long', 1, { duration: '30mins' });
  on.advance(3000);
  const { planned_start: start } = shown(on, 'untimed');
  assert.equal(typeof start, 'number');
  assert.equal(why(on, 'untimed').plan?.start, start);
});

test('an exclusive job gets a warning if its agents are more than its quota limit', () => {
  const on = clusterOf(1);
  on.cluster.addAgent('large', 'cpus:20;mem:8192;ports:[31000-31009]');
  const configs = [
    { role: 'tiny', limits: { cpus: 4 } },
    { role: 'lab', limits: { cpus: 10 } },
  ];
  on.cluster.operate({ type: 'UPDATE_QUOTA', configs, force: true });
  on.advance(3000);
  const view = new QueueView(on.cluster.master.state);
  const warning = (more: Partial<JobSpec>): string | null =>
    view.warningFor({ name: 'whole', command: 'x', exclusive: true, ...more });
  assert.equal(warning({ role: 'tiny' }), 'it needs 8 cpus; the limit of role tiny is 4');
  assert.equal(warning({ role: 'tiny', exclusive: false }), null);
  assert.equal(warning({ role: 'lab' }), null);
  assert.equal(warning({ role: 'lab', resources: { mem: 5000 } }), 'it needs 20 cpus; the limit of role lab is 10');
  assert.equal(warning({ gang: true, count: 2 }), null);
  assert.equal(warning({ gang: true, count: 2, role: 'lab' }), 'it needs 28 cpus; the limit of role lab is 10');
});

test('a running exclusive job counts as a whole agent for the share of its user', () => {
  const on = clusterOf(2);
  submit(on, 'whole', 1, { user: 'ann', exclusive: true });
  submit(on, 'first', 4, { user: 'bob' });
  submit(on, 'brief', 4, { user: 'eve', labels: ends('finish', 3000) });
  submit(on, 'ann', 4, { user: 'ann' });
  submit(on, 'bob', 4, { user: 'bob' });
  on.advance(5000);
  assert.deepEqual(on.started(), ['whole', 'first', 'brief', 'bob']);
});

test('an exclusive job shows its planned start on an agent of any size', () => {
  const on = clusterOf(1);
  on.cluster.addAgent('large', 'cpus:20;mem:4096');
  on.advance(3000);
  submit(on, 'endless', 1, { constraints: { hostname: 'a1' } });
  submit(on, 'timed', 20, { duration: '10mins' });
  submit(on, 'whole', 1, { exclusive: true, duration: '1mins' });
  on.advance(3000);
  assert.equal(typeof shown(on, 'whole').planned_start, 'number');
  assert.equal(why(on, 'whole').plan?.start, shown(on, 'whole').planned_start);
  submit(on, 'later', 8);
  const { text } = why(on, 'later').reasons.find(({ reason }) => reason === 'order')!;
  assert.equal(text, 'before it: 1 job of the same user');
});

test('mete why does not blame a failed launch if an exclusive job waits for a larger agent', () => {
  const on = clusterOf(1);
  on.cluster.addAgent('large', 'cpus:20;mem:4096');
  on.advance(3000);
  submit(on, 'spread', 1, { count: 2, maxPerAgent: 1 });
  submit(on, 'whole', 1, { exclusive: true });
  const expected = 'Job whole waits: it is exclusive, and cannot have all of a1 and 1 other agent now.';
  assert.equal(why(on, 'whole').summary, expected);
});

test('mete why names the agents on which a job has maxPerAgent instances, or on which its port is taken', () => {
  const on = clusterOf(1);
  const texts = (name: string): unknown[] => [why(on, name).summary, why(on, name).agents[0]?.text];
  submit(on, 'spread', 1, { count: 2, maxPerAgent: 1 });
  assert.deepEqual(texts('spread'), [
    'Job spread waits: it has maxPerAgent instances on a1.',
    'has maxPerAgent instances',
  ]);
  for (const name of ['first', 'second']) submit(on, name, 1, { ports: ['http'], hostPorts: { http: 31005 } });
  assert.deepEqual(texts('second'), [
    'Job second waits: its fixed port is not free on a1.',
    'its fixed port is not free',
  ]);
});

test('mete why says that the master is starting jobs while their offers are open', () => {
  const on = clusterOf(1);
  const spec = { command: 'x', resources: { cpus: 8, mem: 4096 } };
  submit(on, 'brief', 8, { ...spec, labels: ends('finish', 1000) });
  for (const name of ['next', 'last']) submit(on, name, 8, spec);
  const [framework] = on.cluster.master.state.frameworks.values();
  for (let ms = 0; ms < 5000 && framework!.offers.size === 0; ms++) on.advance(1);
  assert.match(why(on, 'last').summary, /: the master is starting jobs on the only agent\.$/);
});

test('mete why gives equal jobs the same obstacle to preemption, and none to a job that fits nowhere', () => {
  const on = preempting(2);
  submit(on, 'young', 8, { minRuntime: '1hrs', constraints: { hostname: 'a1' } });
  submit(on, 'fixed', 8, { preemptible: false });
  for (const name of ['first', 'equal']) submit(on, name, 8, { priority: 5, constraints: { hostname: 'a1' } });
  submit(on, 'other', 8, { priority: 5, constraints: { hostname: 'a2' } });
  submit(on, 'huge', 64, { priority: 5 });
  on.advance(10_000);
  assert.match(preemptionText(on, 'equal'), /have not reached their minimum runtime$/);
  assert.match(preemptionText(on, 'other'), /others are not preemptible$/);
  assert.deepEqual(
    why(on, 'huge').reasons.filter(({ reason }) => reason === 'preemption'),
    [],
  );
});

test('the task of a numbered job without labels has only those of its run and its stamp', () => {
  const on = clusterOf(1);
  submit(on, '1', 1);
  const [framework] = on.cluster.master.state.frameworks.values();
  assert.deepEqual(
    [...framework!.tasks.values()].map(({ extras }) => extras.labels!.map(({ key }) => key)),
    [['mete.stamp', 'mete.run']],
  );
});

test('the jobs of a file start in its order, also after a failover', () => {
  const on = clusterOf(1);
  submit(on, 'first', 8, { labels: ends('finish', 30_000) });
  const spec = { command: 'x', resources: { cpus: 8, mem: 1 }, labels: ends('finish', 1000) };
  on.applyAll(['z', 'm', 'a'].map((name) => ({ name, ...spec })));
  on.failOver();
  on.advance(60_000);
  assert.deepEqual(on.started(), ['first', 'z', 'm', 'a']);
});

test('mete why of an instance that has ended says nothing about other jobs', () => {
  const on = clusterOf(1);
  submit(on, 'typo', 64);
  submit(on, 'done', 1, { labels: ends('finish', 100) });
  on.advance(2000);
  const { framework_id: framework, instances } = on.view('done');
  const context = { state: on.cluster.master.state, nowMs: on.world.nowMs, visibility: null };
  const text = [...printWhy({ framework, task: instances[0]!.task_id, role: null }, context)].join('');
  assert.match((JSON.parse(text) as ExplanationJson).summary, /^Task done\.0\.\w+ ended with TASK_FINISHED \w+ ago\.$/);
});

test('mete why of an ended instance does not explain the framework, which has left its role', (t) => {
  const on = clusterOf(1);
  submit(on, 'done', 1, { role: 'eng', labels: ends('finish', 100) });
  on.advance(2000);
  const { framework_id: framework, instances } = on.view('done');
  const { state } = on.cluster.master;
  // As after a failover, when an agent reports the ended task of a role in which no job waits.
  t.mock.method(state.allocator.queue, 'has', () => false);
  const context = { state, nowMs: on.world.nowMs, visibility: null };
  const text = [...printWhy({ framework, task: instances[0]!.task_id, role: null }, context)].join('');
  assert.doesNotMatch((JSON.parse(text) as ExplanationJson).summary, /Framework/);
});

test('mete why of a role without frameworks names the roles below it', () => {
  const on = clusterOf(1);
  submit(on, 'large', 64, { role: 'eng/web' });
  const context = { state: on.cluster.master.state, nowMs: on.world.nowMs, visibility: null };
  const text = [...printWhy({ framework: null, task: null, role: 'eng' }, context)].join('');
  assert.match((JSON.parse(text) as ExplanationJson).summary, /below it: eng\/web\.$/);
});

test('mete why says that an array with maxPerAgent waits for its own instances', () => {
  for (const cpus of [1, 6]) {
    const on = clusterOf(1);
    submit(on, 'array', cpus, { count: 3, maxPerAgent: 1, duration: '1mins' });
    assert.match(why(on, 'array').plan!.text, /waits for the end of one of its own instances$/);
  }
});

test('mete why blames the deactivated agent that the constraints allow, not the constraints', () => {
  const on = clusterOf(2);
  const { state } = on.cluster.master;
  const { id } = [...state.agents.values()].at(-1)!;
  state.deactivatedAgents.add(id);
  state.allocator.deactivateAgent(id);
  submit(on, 'bound', 1, { constraints: { hostname: state.agents.get(id)!.info.hostname } });
  submit(on, 'typo', 1, { constraints: { hostname: 'nowhere' } });
  assert.equal(why(on, 'bound').summary, 'Job bound needs 1 cpus: 1 of 2 agents is deactivated.');
  assert.match(why(on, 'typo').summary, /constraints exclude/);
});

test('mete why does not blame failures for an agent that is deactivated', () => {
  const on = clusterOf(2);
  submit(on, 'full', 8);
  submit(on, 'flaky', 8, { restart: 'on-failure', retries: 4, labels: ends('fail', 50) });
  on.advance(5000);
  const { summary, agents } = why(on, 'flaky');
  assert.match(summary, /it avoids a\d/);
  const { id } = [...on.cluster.master.state.agents.values()].find((one) => one.id === agents[0]!.id)!;
  on.cluster.operate({ type: 'DEACTIVATE_AGENT', agentId: id });
  on.advance(3000);
  assert.doesNotMatch(why(on, 'flaky').summary, /avoids/);
});

test('a promise is not shown once its agent is deactivated, also before the next plan', () => {
  const on = clusterOf(1);
  submit(on, 'full', 8, { duration: '3mins' });
  submit(on, 'next', 1, { duration: '1mins' });
  on.advance(3000);
  assert.equal(shown(on, 'next').promised, true);
  const { state } = on.cluster.master;
  for (const id of state.agents.keys()) state.allocator.deactivateAgent(id);
  assert.equal(shown(on, 'next').planned_start, null);
  assert.equal(why(on, 'next').plan?.start, undefined);
});

test('the failures of an earlier attempt are not shown after mete retry', () => {
  const on = clusterOf(1);
  submit(on, 'flaky', 1, { restart: 'on-failure', retries: 4, labels: ends('fail', 1000) });
  on.advance(120_000);
  assert.equal(on.view('flaky').state, 'FAILED');
  on.call({ type: 'RETRY', name: 'flaky' });
  assert.equal(on.view('flaky').message, '');
});

test('a role below its fair share is not said to preempt if no other role has tasks', () => {
  const on = new ControlledCluster(1, [], { preemption: { ...PREEMPTION_DEFAULTS, waitMs: 10_000, fairShare: 1 } });
  on.advance(3000);
  submit(on, 'running', 6);
  submit(on, 'large', 8, { priority: -1 });
  submit(on, 'small', 1, { priority: -2 });
  on.advance(3000);
  assert.match(preemptionText(on, 'small'), /^it may preempt nothing/);
});

test('the duration of a job that waits or runs can change; the promise behind it follows', () => {
  const on = clusterOf(1);
  submit(on, 'running', 8, { duration: '1mins' });
  submit(on, 'next', 8, { duration: '1mins' });
  on.advance(2000);
  const before = shown(on, 'next').planned_start;
  const tasks = on.tasks();

  assert.equal(on.call({ type: 'ADJUST', name: 'running', changes: { duration: '11mins' } }).status, 200);
  on.apply({ ...on.view('next').spec, duration: '2mins' });
  on.advance(2000);
  assert.deepEqual([on.tasks(), Math.round(shown(on, 'next').planned_start - before)], [tasks, 600]);

  on.call({ type: 'STOP', name: 'running' });
  on.advance(2000);
  assert.deepEqual(
    on.infos().map(({ name, maxCompletionTimeMs }) => [name, maxCompletionTimeMs]),
    [['next.0', 120_000]],
  );
  assert.equal(on.call({ type: 'ADJUST', name: 'running', changes: { duration: null } }).status, 400);
});

for (const [launched, changed, startsIn] of [
  ['10mins', '1mins', 60],
  ['1mins', '20mins', 1200],
  [undefined, '5mins', 300],
] as const) {
  test(`a new leader plans with a duration that has changed from ${launched ?? 'none'} to ${changed}`, () => {
    const on = clusterOf(1);
    submit(on, 'running', 7, launched === undefined ? {} : { duration: launched });
    on.advance(2000);
    on.call({ type: 'ADJUST', name: 'running', changes: { duration: changed } });
    submit(on, 'wide', 8, { duration: '1mins' });
    on.advance(2000);
    const before = shown(on, 'wide').planned_start;
    submit(on, 'filler', 1, { duration: `${startsIn + 60}secs`, priority: -1 });

    on.failOver();
    on.advance(20_000);

    assert.equal(Math.round(shown(on, 'wide').planned_start - before), 0);
    assert.deepEqual([...on.tasks().keys()], ['running.0']);
  });
}

test('singletons that are submitted at the same moment run one after the other', () => {
  const on = clusterOf(1);
  const spec = { name: '', command: 'x', displayName: 'backup', labels: ends('finish', 2000) };
  for (const user of ['ann', 'ann', 'bob', 'ann'])
    on.cluster.callJobs({ type: 'CREATE', spec: { ...spec, user }, singleton: true });

  const running = [];
  for (let step = 0; step < 3; step++) {
    on.advance(step === 0 ? 1000 : 2200);
    running.push([...on.tasks().keys()]);
  }
  assert.deepEqual(running, [['1.0', '3.0'], ['2.0'], ['4.0']]);
});

test('a singleton waits for a job with the name of an inherited property', () => {
  const on = clusterOf(1);
  const spec = { command: 'x', displayName: 'backup', labels: ends('finish', 2000) };
  for (const name of ['constructor', 'next']) {
    on.cluster.callJobs({ type: 'CREATE', spec: { ...spec, name }, singleton: true });
  }

  on.advance(1000);
  assert.deepEqual([...on.tasks().keys()], ['constructor.0']);
  on.advance(2200);
  assert.deepEqual([...on.tasks().keys()], ['next.0']);
});

for (const others of [[], ['whole']]) {
  test(`after an early end on ${others.length === 0 ? 'its' : 'another'} agent, a claim moves up before a lower priority starts`, () => {
    // The ends fall into different parts of an allocation interval.
    for (const endMs of [2100, 2400, 2700]) {
      const on = new ControlledCluster(1 + others.length);
      on.advance(3000);
      for (const name of others) submit(on, name, 8, { duration: '5hrs' });
      submit(on, 'short', 4, { duration: '10mins' });
      submit(on, 'long', 4, { duration: '10hrs', labels: ends('finish', endMs) });
      submit(on, 'large', 8, { duration: '1hrs' });
      submit(on, 'late', 4, { duration: '8hrs', priority: -1 });

      on.advance(3000);
      assert.equal(on.job('late').running, 0);
      assert.match(why(on, 'large').plan.text, /^in 1[01]m at the latest/);
    }
  });
}

test('a follower takes its turn in the order for the room of its predecessor', () => {
  for (const [priority, next] of [
    [5, 'follower.0'],
    [-5, 'other.0'],
  ]) {
    const on = new ControlledCluster(1);
    submit(on, 'first', 8, { labels: ends('finish', 2000) });
    submit(on, 'other', 8);
    submit(on, 'follower', 8, { priority, after: { first: 'succeeded' } });

    on.advance(3000);
    assert.deepEqual([...on.tasks().keys()], [next]);
  }
});

test('the follower of a large array gets the room of its last tasks', () => {
  for (const count of [50, 160, 400]) {
    const on = clusterOf(1);
    submit(on, 'first', 0.05, { count, priority: 5, labels: ends('finish', 2000) });
    submit(on, 'other', 8);
    submit(on, 'follower', 8, { priority: 5, after: { first: 'succeeded' } });

    on.advance(10_000);
    assert.deepEqual([...on.tasks().keys()], ['follower.0'], `${count} instances`);
  }
});

test('mete why gives the promise of a job without a duration, and no forecast beside it', () => {
  const on = clusterOf(1);
  submit(on, 'running', 8, { duration: '1hrs' });
  submit(on, 'waiting', 1, { role: 'other' });

  const { plan, forecast } = why(on, 'waiting');
  assert.deepEqual([plan?.promised, plan?.start, forecast], [true, shown(on, 'waiting').planned_start, undefined]);
});

test('mete why puts the job with the claim before a shorter one of its user', () => {
  const on = clusterOf(1);
  submit(on, 'running', 8, { duration: '1hrs' });
  submit(on, 'long', 8, { duration: '8hrs' });
  submit(on, 'short', 8, { duration: '10mins' });

  assert.doesNotMatch(JSON.stringify(why(on, 'long')), /before it/);
  assert.match(JSON.stringify(why(on, 'short')), /before it: 1 job of the same user/);
});

test('mete why names a claimed quota as the reason that a job has no planned start', () => {
  const on = clusterOf(1);
  on.cluster.operate({ type: 'UPDATE_QUOTA', configs: [{ role: 'lab', limits: { cpus: 2 } }], force: true });
  on.advance(200);
  submit(on, 'first', 1, { role: 'lab', user: 'ann', duration: '1hrs' });
  submit(on, 'large', 2, { role: 'lab', user: 'bob', duration: '1hrs' });
  submit(on, 'small', 1, { role: 'lab', user: 'eve', duration: '3hrs' });

  assert.equal(why(on, 'small').plan.text, 'none yet: other work gets the quota of its role first');
});

test('a new leader does not forecast "never" for a job whose agent it awaits', () => {
  const on = clusterOf(1);
  on.cluster.addAgent('large', 'cpus:16;mem:4096');
  on.advance(3000);
  on.network.cut('master', 'large');
  on.failOver();
  on.advance(8000);
  submit(on, 'wide', 16);

  const { forecast, reasons } = why(on, 'wide');
  assert.ok(reasons.some(({ reason }) => reason === 'awaited'));
  assert.equal(forecast, undefined);
});
