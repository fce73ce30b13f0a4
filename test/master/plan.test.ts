/** The plan in a master: promised starts, lent gaps, time limits of tasks, and estimates (docs/run/plan.md). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { printWhy } from '../../src/master/core/views/index.js';
import type { ExplanationJson } from '../../src/protocol/master-responses.js';
import type { DemandRequestMessage } from '../../src/protocol/messages/demand.js';
import type { OfferMessage } from '../../src/protocol/messages/offer.js';
import type { TaskInfo } from '../../src/protocol/messages/task.js';
import type { FrameworkId } from '../../src/protocol/schema/schema.js';
import { reregisterAgent, running as reported } from './agent-fixtures.js';
import { type AgentPeer, type FrameworkPeer, task, World } from './harness.js';

const MINUTE = 60_000;

/** Two agents with 4 cpus each. */
class Planned {
  readonly world = new World({ agentPingTimeoutMs: 15 * MINUTE });
  readonly agents = [this.world.agent(), this.world.agent()];

  framework(role: string, ...requests: DemandRequestMessage[]): FrameworkPeer {
    const framework = this.world.framework({ name: role, role }, { demand: { [role]: requests } });
    this.world.settle();
    return framework;
  }

  agentOf({ agentId }: Pick<OfferMessage, 'agentId'>): AgentPeer {
    return this.agents.find(({ id }) => id === agentId)!;
  }

  /** Launches a task, and returns it as its agent gets it. */
  launch(framework: FrameworkPeer, offer: OfferMessage, id: string, cpus: number, more = {}): TaskInfo {
    framework.accept([offer], [{ type: 'LAUNCH', launch: { taskInfos: [task(id, offer, `cpus:${cpus}`, more)] } }], 0);
    const { task: launched } = this.agentOf(offer).takeOne('RUN_TASK');
    this.report(framework, launched, 'TASK_RUNNING');
    return launched;
  }

  report(framework: FrameworkPeer, launched: TaskInfo, state: 'TASK_RUNNING' | 'TASK_FINISHED'): void {
    const agent = this.agentOf(launched);
    const status = agent.status(launched.taskId, state, { timestamp: this.world.nowMs / 1000 });
    agent.update(framework.id, status);
    framework.acknowledge(status);
  }

  why({ id }: FrameworkPeer, request?: string, requestRole?: string): ExplanationJson {
    const context = { state: this.world.state, nowMs: this.world.nowMs, visibility: null, request, requestRole };
    return JSON.parse([...printWhy({ framework: id, task: null, role: null }, context)].join('')) as ExplanationJson;
  }

  /** A task of 2 cpus that has 10 minutes, and a gang that needs the whole cluster. */
  blockedGang(): { first: FrameworkPeer; running: TaskInfo; gang: FrameworkPeer; startMs: number } {
    const first = this.framework('first', { resources: { cpus: 2 } });
    const running = this.launch(first, first.offers()[0]!, 'first', 2, { maxCompletionTimeMs: 10 * MINUTE });
    const gang = this.framework('gang', { resources: { cpus: 4 }, count: 2, gang: true, durationMs: 60 * MINUTE });
    const { startMs, isPromised } = this.world.state.allocator.plannedStart(gang.id, 'gang')!;
    assert.ok(isPromised && startMs >= this.world.nowMs + 10 * MINUTE && startMs < this.world.nowMs + 12 * MINUTE);
    return { first, running, gang, startMs };
  }
}

test('a gang has a start; its gap is lent to short tasks only, and it starts as soon as it can', () => {
  const cluster = new Planned();
  const { world } = cluster;
  const { first, running, gang, startMs } = cluster.blockedGang();
  const everything = world.framework({ role: 'everything' });
  const small = cluster.framework(
    'small',
    { id: 'long', resources: { cpus: 1 }, durationMs: 20 * MINUTE },
    { id: 'short', resources: { cpus: 1 }, durationMs: 5 * MINUTE },
  );
  const [gap, ...others] = small.offers();
  assert.deepEqual([gap!.request, gap!.unavailability, others], ['short', { startMs }, []]);
  const names = everything.offers().flatMap(({ resources }) => resources.map(({ name }) => name));
  assert.deepEqual(names, ['mem', 'mem'], 'offers without an end have nothing that the gang needs');
  world.advance(8 * MINUTE);
  const late = cluster.launch(small, gap!, 'late', 1);
  assert.equal(late.maxCompletionTimeMs, startMs - world.nowMs);
  cluster.report(first, running, 'TASK_FINISHED');
  world.advance(2000);
  assert.deepEqual([gang.offers(), small.offers()], [[], []]);
  cluster.report(small, late, 'TASK_FINISHED');
  world.advance(1000);
  const offers = gang.offers();
  assert.equal(offers.length, 2);
  const taskInfos = offers.map((offer, i) => task(`g${i}`, offer, 'cpus:4'));
  gang.accept(offers, [{ type: 'LAUNCH', launch: { taskInfos } }]);
  assert.equal(cluster.agents[0]!.takeOne('RUN_TASK').task.maxCompletionTimeMs, 60 * MINUTE);
});

test('an unanswered offer of a gap is rescinded at its end', () => {
  const cluster = new Planned();
  const { first, running, gang, startMs } = cluster.blockedGang();
  const small = cluster.framework('small', { resources: { cpus: 1 }, durationMs: MINUTE });
  assert.equal(small.offers().length, 1);
  cluster.report(first, running, 'TASK_FINISHED');
  cluster.world.advance(startMs - cluster.world.nowMs + 1000);
  assert.equal(small.take('RESCIND').length, 1);
  assert.equal(gang.offers().length, 2);
});

test('tasks get the stated duration as their limit, unless their own is shorter; the plan forgets ended ones', () => {
  const cluster = new Planned();
  const request = { resources: { cpus: 4 }, count: 2, durationMs: MINUTE };
  const framework = cluster.framework('a', request);
  const [one, two] = framework.offers();
  const tasks = [
    cluster.launch(framework, one!, 'one', 4, { maxCompletionTimeMs: 1000 }),
    cluster.launch(framework, two!, 'two', 3, { maxCompletionTimeMs: 2 * MINUTE }),
  ];
  assert.deepEqual(
    tasks.map(({ maxCompletionTimeMs }) => maxCompletionTimeMs),
    [1000, MINUTE],
  );
  const ends = (): unknown[] =>
    cluster.world.state.allocator.snapshot().plan!.ends.map(({ resources, endMs }) => {
      return [resources, endMs - cluster.world.nowMs];
    });
  assert.deepEqual(ends(), [
    [{ cpus: 4 }, 1000],
    [{ cpus: 3 }, MINUTE],
  ]);
  cluster.report(framework, tasks[1]!, 'TASK_FINISHED');
  assert.deepEqual(ends(), [[{ cpus: 4 }, 1000]]);
});

test('offers count for their own request when a demand is stated again, and when they are declined', () => {
  const cluster = new Planned();
  const requests = ['a', 'b'].map((id) => ({ id, resources: { cpus: 4 }, durationMs: MINUTE }));
  const framework = cluster.framework('r', ...requests);
  const offers = framework.offers();
  assert.deepEqual(
    offers.map(({ request }) => request),
    ['a', 'b'],
  );
  framework.send({ type: 'REVIVE', demand: { r: [{ ...requests[0]!, id: 'c' }, ...requests] } });
  const wanted = (): number[] => {
    return cluster.world.state.allocator.demand(framework.id, 'r').requests!.map((request) => request.wanted);
  };
  assert.deepEqual(wanted(), [1, 0, 0]);
  framework.send({ type: 'DECLINE', offerIds: [offers[1]!.id] });
  assert.deepEqual(wanted(), [1, 0, 1]);
  cluster.world.advance(4000);
  assert.deepEqual(framework.offers(), [], 'its filter holds');
  cluster.world.advance(3000);
  assert.deepEqual(
    framework.offers().map(({ request }) => request),
    ['b'],
    'the older request is first',
  );
});

test('behind tasks without a limit, a start is planned by observed lengths, but not promised', () => {
  const cluster = new Planned();
  const { world } = cluster;
  const batch = cluster.framework('batch', { resources: { cpus: 1 }, count: 100 });
  const fill = (round: number): TaskInfo[] =>
    batch.offers().map((offer, i) => {
      return cluster.launch(batch, offer, `t${round}-${i}`, 4);
    });
  let running = fill(0);
  for (let round = 1; round <= 3; round++) {
    world.advance(MINUTE);
    for (const one of running) cluster.report(batch, one, 'TASK_FINISHED');
    world.advance(1000);
    running = fill(round);
  }
  const gang = cluster.framework('gang', { resources: { cpus: 4 }, count: 2, gang: true, durationMs: MINUTE });
  world.advance(3000);
  const { startMs, isPromised } = world.state.allocator.plannedStart(gang.id, 'gang')!;
  const waitMs = startMs - world.nowMs;
  assert.ok(!isPromised && waitMs > 50_000 && waitMs < 90_000, `${waitMs}`);
  for (const one of running) {
    assert.deepEqual([batch.offers(), gang.offers()], [[], []]);
    cluster.report(batch, one, 'TASK_FINISHED');
    world.advance(10_000);
  }
  assert.equal(gang.offers().length, 2);
});

test('/why has the planned start, what it waits for, and what would make it earlier; the plan stays as it is', () => {
  const cluster = new Planned();
  const { world, agents } = cluster;
  const { gang, startMs } = cluster.blockedGang();
  const long = cluster.framework(
    'long',
    { id: 'a', resources: { cpus: 1 }, durationMs: 20 * MINUTE },
    { id: 'b', resources: { cpus: 4 }, count: 2, gang: true, durationMs: 30 * MINUTE },
  );
  const other = cluster.framework('other', { resources: { cpus: 1 } });
  world.advance(1000);
  const before = world.state.allocator.snapshot();
  const { plan, demand, forecast } = cluster.why(gang);
  assert.deepEqual(plan, {
    role: 'gang',
    text: 'in 11m at the latest (promised)',
    start: startMs / 1000,
    promised: true,
    agents: agents.map(({ id }) => id),
    waits_for: ['tasks of first on its 2 agents, which end in 10m at the latest'],
    earlier: ['now with 1 more agent of 4 cpus, 4096 MB of memory'],
  });
  assert.deepEqual([demand![0]!.planned_start, demand![0]!.duration_secs, forecast], [startMs / 1000, 3600, undefined]);
  assert.deepEqual(cluster.why(long).plan!.earlier.slice(1), ['now with a duration of 9m']);
  assert.match(cluster.why(long).plan!.waits_for.at(-1)!, /^other planned tasks on host\d$/);
  const second = cluster.why(long, 'b').plan!;
  assert.match(second.text, /^in \d+m \(estimate\)$/);
  assert.equal(second.waits_for[0], '1 request of role long before it');
  assert.match(second.earlier.at(-1)!, /^in \d+m with priority 1$/);
  assert.match(cluster.why(other).summary, /free resources of all 2 agents are held for planned starts/);
  assert.deepEqual(world.state.allocator.snapshot(), before);
});

test('a new leader learns the latest ends of tasks from their agents, and promises the start of a gang again', () => {
  const before = new Planned();
  const first = { ...before.world.state.frameworks.get(before.framework('first').id)!.info, id: 'old' as FrameworkId };
  const world = new World({ awaitsRegistry: true, agentPingTimeoutMs: 15 * MINUTE });
  Object.assign(world.registry, before.world.registry);
  world.recover();
  const launchedMs = world.nowMs - 6 * MINUTE;
  for (const [i, agent] of before.agents.entries()) {
    const tasks = i > 0 ? [] : [{ ...reported(first, agent, 'first'), launchedMs, limitMs: 10 * MINUTE }];
    reregisterAgent(world, agent, { tasks, frameworks: [first] });
  }
  const demand = { gang: [{ resources: { cpus: 4 }, count: 2, gang: true, durationMs: 60 * MINUTE }] };
  const gang = world.framework({ name: 'gang', role: 'gang' }, { demand });
  world.settle();
  const { startMs, isPromised } = world.state.allocator.plannedStart(gang.id, 'gang')!;
  assert.ok(isPromised && startMs >= launchedMs + 10 * MINUTE && startMs < launchedMs + 11 * MINUTE, `${startMs}`);
});

test('a job that has most of the cluster is not promised the next free resources', () => {
  const cluster = new Planned();
  const [[first, short], [second, long]] = [10, 20].map((minutes) => {
    const framework = cluster.framework(`for${minutes}`, { resources: { cpus: 2 } });
    const limit = { maxCompletionTimeMs: minutes * MINUTE };
    return [framework, cluster.launch(framework, framework.offers()[0]!, `task${minutes}`, 2, limit)];
  }) as [[FrameworkPeer, TaskInfo], [FrameworkPeer, TaskInfo]];
  const many = cluster.framework('many', { resources: { cpus: 2 }, count: 100, durationMs: 60 * MINUTE });
  const isPromised = (): boolean => cluster.world.state.allocator.plannedStart(many.id, 'many')!.isPromised;
  assert.equal(isPromised(), true, 'it had nothing when it came');
  cluster.report(first, short, 'TASK_FINISHED');
  cluster.world.advance(MINUTE);
  assert.equal(isPromised(), false);
  const late = cluster.framework('late', { resources: { cpus: 2 }, durationMs: 30 * MINUTE });
  cluster.world.advance(MINUTE);
  cluster.report(second, long, 'TASK_FINISHED');
  cluster.world.advance(1000);
  assert.equal(late.offers().length, 1);
});

test('/why explains the selected request in the selected role', () => {
  const cluster = new Planned();
  cluster.blockedGang();
  const durationMs = 60 * MINUTE;
  const request = (id: string, cpus: number): DemandRequestMessage => ({ id, resources: { cpus }, durationMs });
  const info = { name: 'jobs', roles: ['a', 'b'], capabilities: [{ type: 'MULTI_ROLE' }] };
  const demand = { a: [request('x', 4)], b: [request('y', 4), request('x', 3)] };
  const jobs = cluster.world.framework(info, { demand });
  cluster.world.settle();
  const { needs, plan } = cluster.why(jobs, 'x', 'b');
  assert.deepEqual([needs, plan?.role, plan?.request], [{ cpus: 3 }, 'b', 'x']);
});
