/** Checkpointing before each action, and recovery by the next run. A map simulates the disk. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createAgent } from '../../../src/agent/core/create.js';
import { mountRefusal } from '../../../src/agent/core/mounts.js';
import { recoverAgent } from '../../../src/agent/core/recovered.js';
import { type CheckpointRecord, encodeCheckpoint } from '../../../src/protocol/stored/checkpoint.js';
import type { FrameworkInfo } from '../../../src/protocol/messages/framework.js';
import type { Resource } from '../../../src/protocol/messages/common.js';
import { parseResources } from '../../../src/resources/parse-text.js';
import { Checkpointed, entries } from './checkpointed.js';
import {
  AGENT,
  executorId,
  executorInfo,
  FRAMEWORK,
  frameworkInfo,
  Harness,
  only,
  sent,
  sentTypes,
  task,
  taskId,
  updates,
  uuid,
} from './harness.js';

const CHECKPOINTING: FrameworkInfo = { ...frameworkInfo(FRAMEWORK, 'PARTITION_AWARE'), checkpoint: true };
const STARTED = { type: 'ExecutorStarted', pid: 42, startTicks: 7 } as const;

/** An agent with a running task `t1` whose status was reported. */
function working(): { agent: Checkpointed; link: number } {
  const agent = Checkpointed.start();
  agent.run(task('t1', { data: uuid(5) }), { frameworkInfo: CHECKPOINTING });
  const { containerId } = agent.executor();
  agent.event({ ...STARTED, at: agent.nowMs, containerId });
  const link = agent.subscribe();
  agent.update(link, 't1', 'TASK_RUNNING', 1);
  return { agent, link };
}

test('[C54] [C55] an update is checkpointed before it is forwarded and acknowledged to the executor', () => {
  const { agent, link } = working();
  agent.take();
  agent.update(link, 't1', 'TASK_FINISHED', 2);
  const kinds = agent.take().flatMap((effect) => {
    if (effect.type === 'Checkpoint') return [effect.key.replace(/^runs\/[^/]+/, '')];
    return effect.type === 'Send' ? [effect.message.type] : [];
  });
  assert.deepEqual(kinds, ['/tasks/t1/updates/00000001', 'ACKNOWLEDGED']);
  agent.acknowledge('t1', 1);
  assert.deepEqual(
    only(agent.take(), 'Checkpoint').map(({ key, record }) => [key.replace(/^runs\/[^/]+/, ''), record?.type]),
    [['/tasks/t1/acks/00000000', 'ACKNOWLEDGEMENT']],
  );
});

test('[C61] checkpoint keys follow the paths of Mesos; finished objects are removed', () => {
  const { agent, link } = working();
  agent.take();
  const run = `runs/${agent.executor().containerId}`;
  const there = [
    'lineage',
    'agent.info',
    `frameworks/${FRAMEWORK}/framework.info`,
    `${run}/executor.info`,
    `${run}/forked.pid`,
  ];
  const ofTask = [`${run}/tasks/t1/task.info`, `${run}/tasks/t1/updates/00000000`];
  assert.deepEqual([...agent.disk.keys()].sort(), [...there, ...ofTask].sort());
  const stored = entries(agent.disk).find(([key]) => key.endsWith('task.info'))?.[1];
  assert.equal(stored?.type === 'TASK' && stored.taskInfo.data, undefined, 'data is for the executor only');
  agent.update(link, 't1', 'TASK_FINISHED', 2);
  agent.acknowledge('t1', 1);
  agent.acknowledge('t1', 2);
  agent.take();
  assert.deepEqual([...agent.disk.keys()].sort(), there.sort());
  agent.exit();
  agent.take();
  assert.deepEqual([...agent.disk.keys()], ['lineage', 'agent.info']);
});

/** An agent with a running task `t1` of a framework without checkpointing. */
function withoutCheckpoint(): { agent: Checkpointed; link: number } {
  const agent = Checkpointed.start();
  agent.run(task('t1'));
  const link = agent.subscribe();
  agent.update(link, 't1', 'TASK_RUNNING', 1);
  agent.acknowledge('t1', 1);
  return { agent, link };
}

test('after a crash, the agent kills the tasks of frameworks without checkpointing, and reports them', () => {
  const again = withoutCheckpoint().agent.restart();
  assert.equal(only(again.take(), 'DestroyExecutor').length, 1);
  again.exit('e1', 9);
  again.reregister();
  assert.deepEqual(updates(again.take())[0]?.slice(0, 3), ['t1', 'TASK_LOST', 'REASON_AGENT_RESTARTED']);
});

test('a restarted agent knows which volumes an executor with an image has', () => {
  const container = { type: 'MESOS', mesos: { image: { type: 'DOCKER', docker: { name: 'db' } } } } as const;
  const disk = { persistence: { id: 'v1' }, volume: { mode: 'RW', containerPath: 'data' } } as const;
  const volume: Resource = {
    name: 'disk',
    type: 'SCALAR',
    scalar: 1,
    reservations: [{ type: 'STATIC', role: 'db' }],
    disk,
  };
  const config = { resources: parseResources('cpus:1;mem:64;disk(db):1') };
  const agent = Checkpointed.start(config);
  agent.fromMaster({ type: 'CHECKPOINT_RESOURCES', resources: [volume] });

  const first = task('t1', { executor: executorInfo('e1', { container }), resources: [volume] });
  agent.run(first, { frameworkInfo: CHECKPOINTING });
  agent.event({ ...STARTED, at: agent.nowMs, containerId: agent.executor().containerId });
  assert.equal(mountRefusal(agent.restart(config).executor(), [first]), null);
});

test('an agent that is stopped records how its tasks end, and its next run reports that', () => {
  for (const [reported, expected] of [
    ['TASK_KILLED', 'TASK_LOST'],
    ['TASK_FINISHED', 'TASK_FINISHED'],
  ] as const) {
    const { agent, link } = withoutCheckpoint();
    agent.event({ type: 'ShutdownRequested', at: agent.nowMs, unregister: false, keepExecutors: true });
    agent.update(link, 't1', reported, 2);
    agent.exit();
    assert.deepEqual(only(agent.take(), 'Exit')[0]?.keep, []);

    const again = agent.restart();
    again.exit('e1', -1);
    again.reregister();
    const { update } = sent(again.take(), 'STATUS_UPDATE')[0]!;
    assert.equal(update.status.state, expected);
    again.acknowledge('t1', update.uuid!);
    again.take();
    assert.deepEqual([...again.disk.keys()], ['lineage', 'agent.info']);
  }
});

test('[C67] a restarted agent reregisters with all its tasks after its executors have reconnected', () => {
  const { agent } = working();
  const again = agent.restart();
  assert.deepEqual(sentTypes(again.take()), [], 'the executor has not reconnected yet');
  assert.equal(again.state.phase, 'RECOVERING');
  again.subscribe('e1');
  assert.equal(again.state.phase, 'DISCONNECTED');
  const [message] = sent(again.reregister(), 'REREGISTER_AGENT');
  assert.ok(message);
  assert.equal(message.agentInfo.id, AGENT);
  assert.deepEqual(message.frameworks, [CHECKPOINTING]);
  assert.deepEqual(
    message.executors?.map(({ pid, executorInfo: { executorId: id } }) => [id, pid]),
    [['e1', 42]],
  );
  assert.deepEqual(
    message.tasks?.map(({ taskId: id, state, statusUpdateState }) => [id, state, statusUpdateState]),
    [['t1', 'TASK_RUNNING', 'TASK_RUNNING']],
  );
  assert.notEqual(message.resourceVersion, agent.state.resourceVersion);
});

test('the duration of the recovery counts toward the registration backoff', () => {
  const again = working().agent.restart();
  again.nowMs += again.state.config.registrationBackoffMs;
  again.subscribe('e1');
  const due = only(again.take(), 'SetTimer').filter(({ timer }) => timer === 'register');
  assert.deepEqual(
    due.map(({ atMs }) => atMs),
    [again.nowMs],
  );
});

test('[C54] [D61] after a restart updates continue with the same UUIDs, in order and without loss', () => {
  const { agent, link } = working();
  agent.update(link, 't1', 'TASK_FINISHED', 2);
  const again = agent.restart();
  const back = again.subscribe('e1', {
    unacknowledgedUpdates: [{ status: { taskId: taskId('t1'), state: 'TASK_FINISHED', uuid: uuid(2) } }],
  });
  const known = again.take();
  assert.equal(sent(known, 'ACKNOWLEDGED', back).length, 1, 'a duplicate is acknowledged');
  assert.equal(only(known, 'Checkpoint').length, 0, 'and not stored again');
  again.reregister();
  assert.deepEqual(
    sent(again.take(), 'STATUS_UPDATE').map(({ update }) => update.uuid),
    [uuid(1)],
  );
  again.acknowledge('t1', 1);
  assert.deepEqual(
    sent(again.take(), 'STATUS_UPDATE').map(({ update }) => update.uuid),
    [uuid(2)],
  );
  const third = again.restart();
  third.subscribe('e1');
  third.reregister();
  assert.deepEqual(
    sent(third.take(), 'STATUS_UPDATE').map(({ update }) => update.uuid),
    [uuid(2)],
  );
  third.acknowledge('t1', 2);
  third.take();
  assert.equal(
    [...third.disk.keys()].some((key) => key.includes('/tasks/')),
    false,
  );
});

test('[C28] updates and unseen tasks of a reconnecting executor are processed', () => {
  const agent = Checkpointed.start();
  agent.run(task('t1'), { frameworkInfo: CHECKPOINTING });
  agent.subscribe();
  agent.run(task('t2'), { frameworkInfo: CHECKPOINTING });
  const again = agent.restart();
  again.subscribe('e1', {
    unacknowledgedTasks: [task('t1')],
    unacknowledgedUpdates: [{ status: { taskId: taskId('t1'), state: 'TASK_RUNNING', uuid: uuid(1) } }],
  });
  again.reregister();
  assert.deepEqual(updates(again.take()), [
    ['t1', 'TASK_RUNNING', undefined, undefined],
    ['t2', 'TASK_DROPPED', 'REASON_AGENT_RESTARTED', 'Task launched during agent restart'],
  ]);
});

test('[C30] an executor that misses the reregistration timeout is killed; its tasks are TASK_GONE or lost', () => {
  const { agent } = working();
  agent.take();
  agent.disk.set(
    `frameworks/${FRAMEWORK}/framework.info`,
    encodeCheckpoint({ type: 'FRAMEWORK', frameworkInfo: { ...CHECKPOINTING, capabilities: [] } }).slice(),
  );
  const again = agent.restart();
  again.take();
  again.advance(19_999);
  assert.deepEqual(only(again.take(), 'DestroyExecutor'), []);
  again.advance(1);
  assert.equal(only(again.take(), 'DestroyExecutor').length, 1);
  const tooLate = again.subscribe('e1');
  assert.deepEqual(sentTypes(again.take(), tooLate), ['EXECUTOR_SHUTDOWN']);
  again.exit('e1', 9);
  again.reregister();
  again.acknowledge('t1', 1);
  assert.deepEqual(updates(again.take()).at(-1), [
    't1',
    'TASK_LOST',
    'REASON_EXECUTOR_REREGISTRATION_TIMEOUT',
    'Executor did not reregister within 20secs',
  ]);
});

test('[C30] a delay of the agent itself does not count toward the timeout of its executors', () => {
  const { agent } = working();
  const again = agent.restart();
  // On a busy machine the timer fires late, and messages of executors are still unread.
  again.nowMs += 60_000;
  again.event({ type: 'TimerFired', at: again.nowMs, timer: 'recovery' });
  assert.deepEqual(only(again.take(), 'DestroyExecutor'), []);
  again.subscribe();
  again.advance(10_000);
  assert.deepEqual(only(again.take(), 'DestroyExecutor'), []);
  assert.equal(again.state.recovering.size, 0);
});

test('[C27] a reconnecting executor without any task is shut down; others keep running', () => {
  const idle = Checkpointed.start();
  idle.run(task('t1'), { frameworkInfo: CHECKPOINTING });
  const again = idle.restart();
  assert.deepEqual(sentTypes(again.take(), again.subscribe('e1')), []);
  assert.ok(sentTypes(again.take()).includes('EXECUTOR_SHUTDOWN'));
  const { agent, link } = working();
  agent.update(link, 't1', 'TASK_FINISHED', 2);
  agent.acknowledge('t1', 1);
  agent.acknowledge('t1', 2);
  const busy = agent.restart();
  const back = busy.subscribe('e1');
  assert.deepEqual(sentTypes(busy.take(), back), ['EXECUTOR_SUBSCRIBED']);
});

test('[C66] reservations and volumes survive, also if the agent registers as a new one', () => {
  const cpu: Resource = { name: 'cpus', type: 'SCALAR', scalar: 1, reservations: [{ type: 'DYNAMIC', role: 'dev' }] };
  const agent = Checkpointed.start();
  agent.fromMaster({ type: 'CHECKPOINT_RESOURCES', resources: [cpu] });
  assert.ok(only(agent.take(), 'Checkpoint').length > 0);
  const again = agent.restart();
  assert.equal(String(again.state.totalResources), String(agent.state.totalResources));
  assert.match(String(again.state.checkpointedResources), /dev/);
  const fresh = createAgent(new Harness().state.config, recoverAgent(entries(agent.disk)));
  assert.equal(fresh.info.id, undefined);
  assert.match(String(fresh.checkpointedResources), /dev/);
  const small = new Harness().state.config.resources.minus(new Harness().state.config.resources);
  const config = { ...new Harness().state.config, resources: small };
  assert.throws(() => createAgent(config, recoverAgent(entries(agent.disk))), /the agent has/);
});

test('[C51] a draining agent kills its tasks, rejects new ones, and survives a restart', () => {
  const { agent, link } = working();
  agent.take();
  agent.fromMaster({ type: 'DRAIN', config: { maxGracePeriodMs: 100, markGone: true } });
  const effects = agent.take();
  assert.deepEqual(
    sent(effects, 'EXECUTOR_KILL', link).map(({ killPolicy }) => killPolicy),
    [{ gracePeriodMs: 100 }],
  );
  agent.run(task('t2'), { frameworkInfo: CHECKPOINTING });
  const text = 'Task was received while agent was already draining';
  assert.deepEqual(updates(agent.take()), [['t2', 'TASK_DROPPED', 'REASON_AGENT_DRAINING', text]]);
  const again = agent.restart();
  const back = again.subscribe('e1');
  assert.ok(sentTypes(again.take(), back).includes('EXECUTOR_KILL'), 'sent again');
  const [message] = sent(again.reregister(), 'REREGISTER_AGENT');
  assert.deepEqual(message?.drainConfig, { maxGracePeriodMs: 100, markGone: true });
  again.update(back, 't1', 'TASK_KILLED', 2);
  again.acknowledge('t1', 1);
  assert.deepEqual(updates(again.take()).at(-1)?.slice(0, 3), ['t1', 'TASK_GONE_BY_OPERATOR', 'REASON_AGENT_DRAINING']);
  again.acknowledge('t1', 2);
  again.exit('e1');
  again.take();
  assert.equal(again.state.drainConfig, null, 'no task is left');
  assert.equal(again.disk.has('drain_config'), false);
});

test('[C51] a drained agent accepts tasks again, also for an executor that has outlived the drain', () => {
  const { agent, link } = working();
  agent.fromMaster({ type: 'DRAIN', config: { markGone: false } });
  agent.update(link, 't1', 'TASK_KILLED', 2);
  agent.acknowledge('t1', 1);
  agent.acknowledge('t1', 2);
  agent.take();
  assert.equal(agent.disk.has('drain_config'), false);
  agent.run(task('t2'), { frameworkInfo: CHECKPOINTING });
  assert.deepEqual(sentTypes(agent.take(), link), ['LAUNCH']);
});

test('[C51] an agent that crashed while draining and has no tasks left accepts tasks again', () => {
  const agent = Checkpointed.start();
  agent.run(task('t1'));
  agent.take();
  agent.fromMaster({ type: 'DRAIN', config: { markGone: false } });
  agent.take();
  assert.equal(agent.disk.has('drain_config'), true);
  // A power failure loses the latest records of runs.
  for (const key of [...agent.disk.keys()]) if (key.startsWith('runs/')) agent.disk.delete(key);
  const again = agent.restart();
  assert.equal(sent(again.reregister(), 'REREGISTER_AGENT')[0]?.drainConfig, undefined);
  assert.equal(again.disk.has('drain_config'), false);
  again.run(task('t2'));
  const effects = again.take();
  assert.deepEqual(updates(effects), []);
  assert.equal(only(effects, 'LaunchExecutor').length, 1);
});

test('[C64] invalid checkpoint records are skipped and reported', () => {
  const { agent } = working();
  agent.take();
  const whole = recoverAgent(entries(agent.disk));
  assert.deepEqual(whole.errors, []);
  for (const key of agent.disk.keys()) {
    const rest = entries(agent.disk).filter(([other]) => other !== key);
    const { errors, agentInfo } = recoverAgent(rest, []);
    const may = /forked\.pid$|updates|lineage|agent\.info$/.test(key);
    assert.equal(errors.length > 0, !may, key);
    if (key === 'agent.info') assert.equal(agentInfo, null);
  }
  const odd: [string, CheckpointRecord][] = [['frameworks/x/y', { type: 'BOOT', bootId: 'b' }]];
  assert.deepEqual(recoverAgent(odd, ['k: damaged']).errors, ['k: damaged', 'frameworks/x/y: unexpected record']);
  const state = createAgent(new Harness().state.config, recoverAgent(odd));
  assert.equal(state.recoveryErrors, 1);
});

test('[C56] after a thousand updates of one task its checkpoint is small and has the latest updates', () => {
  const { agent, link } = working();
  for (let n = 2; n <= 1000; n++) {
    agent.acknowledge('t1', n - 1);
    agent.update(link, 't1', 'TASK_RUNNING', n);
    agent.take();
  }
  assert.ok(agent.disk.size < 150, String(agent.disk.size));
  const again = agent.restart();
  const back = again.subscribe('e1');
  again.take();
  again.update(back, 't1', 'TASK_RUNNING', 990);
  assert.deepEqual(only(again.take(), 'Checkpoint'), []);
  again.reregister();
  assert.deepEqual(
    sent(again.take(), 'STATUS_UPDATE').map(({ update }) => update.uuid),
    [uuid(1000)],
  );
  again.acknowledge('t1', 1000);
  again.update(back, 't1', 'TASK_FINISHED', 1001);
  again.acknowledge('t1', 1001);
  again.take();
  assert.equal(
    [...again.disk.keys()].some((key) => key.includes('/tasks/')),
    false,
  );
  assert.equal(again.executor().id, executorId('e1'));
});
