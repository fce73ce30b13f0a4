/** Where work starts on a simulated cluster whose agents miss pings, have a nearly full disk, or see a service crash. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { agentState } from '../../../src/clients/columns/agents.js';
import { viewAgent } from '../../../src/master/core/views/agents.js';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import { ControlledCluster, ends } from './controlled-cluster.js';
import { shown, why } from './queue-views.js';

const DB: Partial<JobSpec> = { role: 'db', volume: { path: 'data', size: '600MB' } };

/** Agents have 8 cpus. They are silent within 2 s, and unreachable after a minute. */
function clusterOf(agents: number): ControlledCluster {
  const on = new ControlledCluster(agents, [], { maxAgentPingTimeouts: 60 });
  on.advance(3000);
  return on;
}

function silence(on: ControlledCluster, ...hosts: string[]): void {
  for (const host of hosts) on.network.cut('master', host);
  on.advance(2100);
}

function setDisk(on: ControlledCluster, host: string, hasPressure: boolean): void {
  const agent = on.cluster.agents.get(host)!.process;
  agent.push({ type: 'DiskPressureChanged', at: agent.now(), hasPressure, freeBytes: 0, freeInodes: 0 });
  on.advance(1500);
}

function batch(on: ControlledCluster, name: string, cpus: number, more: Partial<JobSpec> = {}): void {
  on.create({ name, restart: 'never', resources: { cpus, mem: 1 }, ...more });
  on.advance(200);
}

/** The agents to which the master has sent the live tasks of a job. */
function hostsOf(on: ControlledCluster, name: string): string[] {
  const { agents, allocator } = on.cluster.master.state;
  allocator.queue.checkInvariants();
  assert.deepEqual(allocator.fork().snapshot(), allocator.snapshot());

  const { instances } = on.cluster.jobs!.state.jobs.get(name)!;
  return [...instances.values()].flatMap(({ task }) => (task ? agents.get(task.agentId)!.info.hostname : [])).sort();
}

function crash(on: ControlledCluster, ...hosts: string[]): void {
  const ids = hosts.map((host) => on.cluster.agents.get(host)!.process.state.info.id);
  for (const { process, ended } of [...on.cluster.executors.values()]) {
    for (const { info, state } of ended ? [] : [...(process?.state.tasks.values() ?? [])]) {
      if (state !== 'TASK_RUNNING' || !ids.includes(info.agentId)) continue;

      process!.push({ type: 'TaskUpdateRequested', at: process!.now(), taskId: info.taskId, state: 'TASK_FAILED' });
    }
  }
}

function crashFor(on: ControlledCluster, ms: number, ...hosts: string[]): void {
  for (let passed = 0; passed < ms; passed += 500) {
    crash(on, ...hosts);
    on.advance(500);
  }
}

test('work of every kind starts on the agents that answer, and the silent one is listed as such', () => {
  const on = clusterOf(2);
  silence(on, 'a1');
  batch(on, 'one', 1);
  batch(on, 'gang', 1, { count: 2, gang: true });
  on.create({ count: 2, resources: { cpus: 1 } });
  on.advance(200);

  assert.deepEqual([hostsOf(on, 'one'), hostsOf(on, 'gang'), hostsOf(on, 'web')], [['a2'], ['a2', 'a2'], ['a2', 'a2']]);

  const { state } = on.cluster.master;
  const states = [...state.agents.values()].map(
    (agent) => `${agent.info.hostname} ${agentState(viewAgent(state, agent))}`,
  );
  assert.deepEqual(states.sort(), ['a1 silent', 'a2 active']);
});

test('work waits for a busy agent that answers, and claims that one', () => {
  const on = clusterOf(2);
  batch(on, 'running', 4, { constraints: { hostname: 'a2' }, duration: '2secs', labels: ends('finish', 1900) });
  batch(on, 'longer', 4, { constraints: { hostname: 'a2' } });
  silence(on, 'a1');
  batch(on, 'large', 8, { priority: 1 });
  batch(on, 'small', 1);

  assert.deepEqual([hostsOf(on, 'large'), hostsOf(on, 'small')], [[], []]);
  assert.match(why(on, 'large').summary, /it avoids a1, where pings get no answer/);

  on.network.healAll();
  on.advance(3000);
  assert.deepEqual(hostsOf(on, 'large'), ['a1']);
});

test('a silent agent gets the work that no other could run', () => {
  const on = clusterOf(2);
  silence(on, 'a1');
  batch(on, 'pinned', 1, { constraints: { hostname: 'a1' } });
  on.create({ count: 2, maxPerAgent: 1, resources: { cpus: 1 } });
  on.advance(200);

  assert.deepEqual([hostsOf(on, 'pinned'), hostsOf(on, 'web')], [['a1'], ['a1', 'a2']]);
});

test('silence is ignored while most agents are silent', () => {
  const on = clusterOf(3);
  silence(on, 'a1', 'a2');
  batch(on, 'sweep', 8, { count: 3 });

  assert.deepEqual(hostsOf(on, 'sweep'), ['a1', 'a2', 'a3']);
});

test('silence moves no promised start', () => {
  const on = clusterOf(2);
  batch(on, 'short', 8, { constraints: { hostname: 'a1' }, duration: '1mins' });
  batch(on, 'long', 8, { constraints: { hostname: 'a2' }, duration: '1hrs' });
  batch(on, 'next', 8, { duration: '1hrs' });
  on.advance(1500);
  const { planned_start: start } = shown(on, 'next');

  silence(on, 'a1');
  on.advance(1500);
  assert.deepEqual([shown(on, 'next').planned_start, shown(on, 'next').promised], [start, true]);
});

for (const [kind, spec] of Object.entries({
  'with a volume': DB,
  'on every agent': { everyAgent: true, constraints: { hostname: 'a1' } },
  'with constraints': { constraints: { hostname: 'a1' } },
})) {
  test(`a service ${kind} restarts on a nearly full disk, which gets no new work`, () => {
    const on = clusterOf(2);
    on.create({ resources: { cpus: 1 }, ...spec });
    on.advance(11_000);
    const before = on.tasks().get('web.0');
    setDisk(on, 'a1', true);
    batch(on, 'new', 1, { constraints: { hostname: 'a1' } });
    on.create({ name: 'other', constraints: { hostname: 'a1' } });

    crash(on, 'a1');
    on.advance(5000);
    assert.deepEqual([hostsOf(on, 'web'), hostsOf(on, 'new'), hostsOf(on, 'other')], [['a1'], [], []]);
    assert.equal(on.job().running, 1);
    assert.notDeepEqual(on.tasks().get('web.0'), before);
  });
}

test('a service that can run elsewhere leaves a nearly full disk, and none is added there', () => {
  const on = clusterOf(2);
  on.create({ count: 2, resources: { cpus: 1 } });
  on.advance(11_000);
  setDisk(on, 'a1', true);
  crash(on, 'a1');
  on.advance(5000);
  assert.deepEqual(hostsOf(on, 'web'), ['a2', 'a2']);

  setDisk(on, 'a2', true);
  on.call({ type: 'SCALE', name: 'web', count: 4 });
  on.advance(5000);
  assert.deepEqual(hostsOf(on, 'web'), ['a2', 'a2']);
});

test('a deactivated agent with a nearly full disk starts nothing until it is reactivated', () => {
  const on = clusterOf(1);
  on.create(DB);
  on.advance(11_000);
  setDisk(on, 'a1', true);
  const agentId = on.cluster.agents.get('a1')!.process.state.info.id!;
  on.cluster.operate({ type: 'DEACTIVATE_AGENT', agentId });
  on.advance(200);

  crash(on, 'a1');
  on.advance(5000);
  assert.equal(on.job().running, 0);

  on.cluster.operate({ type: 'REACTIVATE_AGENT', agentId });
  on.advance(2000);
  assert.equal(on.job().running, 1);
});

for (const healthyMs of [0, 60_000]) {
  for (const downMs of [3000, 6000, 12_000, 40_000]) {
    test(`replicas that crash everywhere for ${downMs} ms, after ${healthyMs} ms, stay spread`, () => {
      const on = clusterOf(2);
      on.create({ resources: { cpus: 1 } });
      on.advance(healthyMs);
      crashFor(on, downMs, 'a1', 'a2');
      on.call({ type: 'SCALE', name: 'web', count: 4 });
      on.advance(70_000);

      assert.deepEqual(hostsOf(on, 'web'), ['a1', 'a1', 'a2', 'a2']);
    });
  }
}

for (const count of [1, 2]) {
  test(`a service of ${count} instances leaves the agent on which it keeps failing`, () => {
    const on = clusterOf(2);
    on.create({ count, resources: { cpus: 1 } });
    crashFor(on, 120_000, 'a1');

    assert.deepEqual(hostsOf(on, 'web'), Array(count).fill('a2'));
  });
}

test('the text of a rollback gives way to later messages', () => {
  const on = clusterOf(1);
  on.create();
  on.advance(10_000);
  on.apply({ name: 'web', command: 'x', restart: 'always', labels: ends('fail', 100) });
  on.advance(200_000);
  assert.match(on.job().message, /^revision 2 was rolled back/);

  crashFor(on, 5000, 'a1');
  assert.match(on.job().message, /^instance 0/);
  assert.match(on.job().change_failure!, /^revision 2 was rolled back/);
});
