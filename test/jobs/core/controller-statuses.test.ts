/** Statuses as a busy controller gets them: late, and in columns. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ControllerEffect } from '../../../src/jobs/core/events.js';
import { reduceController } from '../../../src/jobs/core/reduce.js';
import type { MasterEffect } from '../../../src/master/core/events.js';
import { reconcile } from '../../../src/master/core/tasks/reconcile.js';
import { intoColumns } from '../../../src/protocol/codec/columns.js';
import { ControlledCluster, ends } from './controlled-cluster.js';

/** An array whose three tasks are launched on one agent, and their statuses, which the controller has not got yet. */
function launchArray() {
  const controlled = new ControlledCluster(1);
  controlled.cluster.callJobs({ type: 'CREATE', spec: { name: 'array', command: 'x', count: 3 } });

  const { state } = controlled.cluster.jobs!;
  for (let ms = 0; state.jobs.get('array')?.counts.starting !== 3; ms++) {
    assert.ok(ms < 10_000, 'the tasks are launched');
    controlled.advance(1);
  }

  const instances = [...state.jobs.get('array')!.instances.values()];
  const tasks = instances.map(({ task }) => task!);
  const updates = (taskState: 'TASK_RUNNING' | 'TASK_FINISHED', atMs: number) =>
    tasks.map(({ id: taskId, agentId }, index) => {
      const uuid = new Uint8Array(16).fill(index);
      const status = { taskId, agentId, state: taskState, timestamp: atMs / 1000, uuid };
      return { type: 'UPDATE', status } as const;
    });
  const receive = (messages: readonly ReturnType<typeof updates>[number][], at: number) => {
    const link = state.driver.link!;
    const effects: ControllerEffect[] = [];
    for (const message of messages) reduceController(state, { type: 'MessageReceived', at, link, message }, effects);
    return effects;
  };
  return { state, instances, tasks, updates, receive };
}

test('statuses in columns have the effects of their rows', () => {
  const [single, joined] = [launchArray(), launchArray()];

  for (const taskState of ['TASK_RUNNING', 'TASK_FINISHED'] as const) {
    const atMs = single.state.nowMs + 3000;
    const columns = intoColumns(joined.updates(taskState, atMs))!;
    assert.equal(columns.length, 1);
    assert.deepEqual(joined.receive(columns, atMs), single.receive(single.updates(taskState, atMs), atMs));
  }
  assert.equal(joined.state.jobs.get('array')!.counts.succeeded, 3);
});

test('the run time of an instance does not shrink by the time that its start has waited for the controller', () => {
  const { state, instances, updates, receive } = launchArray();
  const startMs = state.nowMs;
  const endMs = startMs + 3000;

  // Timers and confirmed writes overtake waiting statuses, and advance the clock.
  reduceController(state, { type: 'JobsStored', at: startMs + 2500, write: -1 }, []);
  receive(updates('TASK_RUNNING', startMs), startMs);
  receive(updates('TASK_FINISHED', endMs), endMs);

  for (const { ended } of instances) assert.deepEqual([ended?.startedMs, ended?.endedMs], [startMs, endMs]);
});

test('a start that arrives together with its end keeps its time, and the command does not count as short', () => {
  const { state, instances, updates, receive } = launchArray();
  const startMs = state.nowMs + 10;
  const endMs = startMs + 200;

  receive([...updates('TASK_RUNNING', startMs), ...updates('TASK_FINISHED', endMs)], endMs + 500);

  for (const { ended } of instances) assert.deepEqual([ended?.startedMs, ended?.endedMs], [startMs, endMs]);
  assert.equal(state.jobs.get('array')!.rangeSize ?? 1, 1);
});

for (const skewMs of [-40_000, 40_000]) {
  test(`the times of an instance are those of the master if its agent's clock is off by ${skewMs} ms`, () => {
    const { state, instances, tasks, updates, receive } = launchArray();
    const arrivalMs = state.nowMs;

    receive(updates('TASK_RUNNING', arrivalMs + skewMs), arrivalMs);
    receive(updates('TASK_FINISHED', arrivalMs + 3000 + skewMs), arrivalMs + 3500);

    for (const { ended, index } of instances) {
      const startMs = skewMs < 0 ? tasks[index]!.launchedMs : arrivalMs;
      assert.deepEqual([ended?.startedMs, ended?.endedMs], [startMs, startMs + 3000]);
    }
  });
}

for (const [how, spec] of [
  ['finishes', { labels: ends('finish', 2000) }],
  ['fails', { labels: ends('fail', 2000) }],
] as const) {
  test(`a task that ${how} while the master is down has the same end as without the crash`, () => {
    const [undisturbed, crashed] = [false, true].map((crashes) => {
      const controlled = new ControlledCluster(1);
      controlled.create({ restart: 'never', ...spec });
      controlled.advance(1000);
      if (crashes) controlled.failOver(5000);
      controlled.advance(30_000);

      // The second failover reads what the first has stored.
      controlled.failOver();
      controlled.advance(10_000);
      const { ended, message, exit } = controlled.cluster.jobs!.state.jobs.get('web')!.instances.get(0)!;
      return { endedMs: ended!.endedMs, message, exit };
    });

    assert.deepEqual(crashed, undisturbed);
  });
}

test('a reconciliation gives the controller the time and the message of an end that it has not acknowledged', () => {
  const controlled = new ControlledCluster(1);
  controlled.create({ restart: 'never', labels: ends('fail', 2000) });
  controlled.advance(1000);

  const state = controlled.cluster.master.state;
  const framework = [...state.frameworks.values()][0]!;
  const task = [...framework.tasks.values()][0]!;
  for (let ms = 0; task.updateState !== 'TASK_FAILED'; ms++) {
    assert.ok(ms < 10_000, 'the task ends');
    controlled.advance(1);
  }

  const effects: MasterEffect[] = [];
  reconcile({ ...state, nowMs: state.nowMs + 5000 }, framework, { type: 'RECONCILE' }, effects);

  const sent = effects.map((effect) => 'message' in effect && effect.message);
  assert.deepEqual(sent, [{ type: 'UPDATE', status: { ...task.statuses.at(-1), taskId: task.id } }]);
});
