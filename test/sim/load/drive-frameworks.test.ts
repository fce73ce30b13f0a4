/** Simulated frameworks of a load test: latencies of their tasks, and replacement. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EXPIRED_PER_SECOND, MAX_PER_TICK, MAX_STARTING } from '../../../src/sim/load/admission.js';
import { driveFrameworks } from '../../../src/sim/load/drive-frameworks.js';
import { LatencyRecorder } from '../../../src/sim/load/latency-recorder.js';
import type { AgentId, FrameworkId, OfferId, TaskId } from '../../../src/protocol/schema/schema.js';
import type { TaskState } from '../../../src/protocol/messages/task.js';
import { resourcesToMessages } from '../../../src/resources/message-form.js';
import { parseResources } from '../../../src/resources/parse-text.js';
import { DEFAULT_BEHAVIOR, type TaskBatch } from '../../../src/sim/workloads/model/workload.js';
import { recorded, type WrittenLink, writtenMaster } from './written-master.js';

const agentId = 'S0' as AgentId;
const frameworkId = 'F0' as FrameworkId;
const BATCH: TaskBatch = { atMs: 0, framework: 0, job: 1, count: 2, need: { cpus: 1, mem: 32 }, lengthMs: 1000 };

function drive(...batches: readonly TaskBatch[]) {
  const { context, accept, clock } = writtenMaster();
  const frameworks = [{ name: 'churn-1', role: 'churn', behavior: DEFAULT_BEHAVIOR }];
  const driven = driveFrameworks({ name: 'test', agents: [], frameworks, batches: () => batches }, context);
  driven.begin(0);
  driven.advance(0);
  return { driven, accept, clock, measures: context.measures };
}

/** Handles the SUBSCRIBE of a new framework. */
function welcome(accept: () => WrittenLink[]): WrittenLink {
  const [link] = accept();
  link!.says({ type: 'SUBSCRIBED', frameworkId });
  return link!;
}

function offer({ says }: WrittenLink, id: string, amounts = 'cpus:2;mem:64'): void {
  const resources = resourcesToMessages(parseResources(amounts));
  says({ type: 'OFFERS', offers: [{ id: id as OfferId, frameworkId, agentId, hostname: 'agent', resources }] });
}

function sendStatus({ says }: WrittenLink, taskId: string, state: TaskState): void {
  says({ type: 'UPDATE', status: { taskId: taskId as TaskId, agentId, state } });
}

test('a task that is killed early has no latency', () => {
  const { accept, clock, measures } = drive(BATCH);
  const link = welcome(accept);
  offer(link, 'O0');
  clock.nowMs = 400;
  sendStatus(link, 'churn-1.1', 'TASK_KILLED');
  clock.nowMs = 1020;
  sendStatus(link, 'churn-1.2', 'TASK_FINISHED');
  assert.equal(measures.counts.ended, 2);
  assert.equal(recorded(measures.latencies).taskLatencyMs.totalCount, 1);
});

test('the latency of a task lost with its agent starts at its loss', () => {
  const { accept, clock, measures } = drive({ ...BATCH, count: 1 });
  const link = welcome(accept);
  offer(link, 'O0');
  clock.nowMs = 900;
  sendStatus(link, 'churn-1.1', 'TASK_LOST');
  clock.nowMs = 910;
  offer(link, 'O1');
  assert.equal(measures.counts.launched, 2);
  assert.ok(recorded(measures.latencies).offerLatencyMs.maxValue < 11_000, 'microseconds');
});

test('tasks lost before and after they ran are counted separately', () => {
  const { accept, measures } = drive(BATCH);
  const link = welcome(accept);
  offer(link, 'O0');
  sendStatus(link, 'churn-1.1', 'TASK_RUNNING');
  for (const taskId of ['churn-1.1', 'churn-1.2']) sendStatus(link, taskId, 'TASK_LOST');
  const { running, lost, lostRunning } = measures.counts;
  assert.deepEqual({ running, lost, lostRunning }, { running: 1, lost: 2, lostRunning: 1 });
});

test('a replaced framework finishes its tasks before its teardown; new tasks go to its successor', () => {
  const { driven, accept, measures } = drive(BATCH, { ...BATCH, atMs: 5, job: 2 });
  const [former] = accept();
  driven.replace(0);
  assert.deepEqual(accept(), [], 'one that never was there is not replaced');
  former!.says({ type: 'SUBSCRIBED', frameworkId });
  offer(former!, 'O0');
  driven.replace(0);
  const [next] = accept();
  next!.says({ type: 'SUBSCRIBED', frameworkId: 'F1' as FrameworkId });
  driven.advance(5);
  assert.equal(driven.waiting(), 2);
  sendStatus(former!, 'churn-1.1', 'TASK_LOST');
  offer(former!, 'O1');
  sendStatus(former!, 'churn-1.2', 'TASK_FINISHED');
  driven.advance(6);
  const types = former!.sent().map(({ type }) => type);
  assert.equal(types.includes('TEARDOWN'), false, 'it still has the task that was lost');
  assert.equal(driven.subscribed(), 1, 'in one place there is one framework');
  sendStatus(former!, 'churn-1.3', 'TASK_FINISHED');
  driven.advance(7);
  assert.deepEqual(
    former!.sent().map(({ type }) => type),
    ['TEARDOWN'],
  );
  offer(former!, 'O3');
  assert.deepEqual(former!.sent(), [], 'an offer that crossed the teardown is not declined');
  former!.ends('framework removed');
  offer(next!, 'O2');
  sendStatus(next!, 'churn-1-2.1', 'TASK_FINISHED');
  sendStatus(next!, 'churn-1-2.2', 'TASK_FINISHED');
  assert.deepEqual(accept(), []);
  assert.equal(driven.subscribed(), 1);
  assert.deepEqual([measures.counts.ended, measures.counts.frameworksLeft], [4, 1]);
});

test('a process submits one more task even if its frameworks have had none', () => {
  const { context } = writtenMaster();
  const frameworks = ['a', 'b'].map((name) => ({ name, role: name, behavior: DEFAULT_BEHAVIOR }));
  const batches = (): TaskBatch[] => [{ ...BATCH, framework: 1 }];
  const driven = driveFrameworks({ name: 'test', agents: [], frameworks, batches }, { ...context, workers: 2 });
  driven.begin(0);
  driven.advance(0);
  driven.submitOne(1);
  assert.deepEqual([driven.waiting(), context.measures.counts.submitted], [1, 1]);
});

test('at the end only tasks that would run for long are killed', () => {
  const { driven, accept } = drive({ ...BATCH, count: 1 }, { ...BATCH, count: 1, lengthMs: 60_000 });
  const link = welcome(accept);
  offer(link, 'O0');
  link.sent();
  driven.stop(false);
  driven.advance(1);
  assert.deepEqual(link.sent(), [{ type: 'KILL', taskId: 'churn-1.2', agentId }]);
});

const MANY = 2 * MAX_STARTING;

function driveMany() {
  const driving = drive(...Array.from({ length: MANY / 100 }, (_, job) => ({ ...BATCH, job, count: 100 })));
  const link = welcome(driving.accept);
  const tick = (): void => {
    for (let i = 0; i < MANY / MAX_PER_TICK; i++) driving.driven.advance(driving.clock.nowMs);
  };
  let offers = 0;
  /** Offers more than all tasks need; returns the number of launches so far. */
  const offerAll = (): number => {
    for (let i = 0; i < MANY / 100; i++) offer(link, `O${offers++}`, 'cpus:100;mem:3200');
    return driving.measures.counts.launched;
  };
  tick();
  return { ...driving, link, tick, offerAll };
}

test('new tasks wait while many earlier ones have yet to run, and their latency includes that', () => {
  const { driven, clock, measures, link, tick, offerAll } = driveMany();
  assert.equal(offerAll(), MAX_STARTING);
  clock.nowMs = 5000;
  tick();
  assert.deepEqual([offerAll(), measures.counts.submitted, driven.waiting()], [MAX_STARTING, MANY, MAX_STARTING]);
  sendStatus(link, 'churn-1.1', 'TASK_RUNNING');
  tick();
  assert.equal(offerAll(), MAX_STARTING + 100);
  assert.ok(recorded(measures.latencies).offerLatencyMs.maxValue >= 5_000_000);
  driven.stop(true);
  assert.deepEqual([driven.waiting(), measures.counts.withdrawn], [0, MAX_STARTING - 100]);
});

test('tasks that get no offers do not keep later ones from their frameworks', () => {
  const { clock, tick, offerAll } = driveMany();
  clock.nowMs = 1000;
  tick();
  assert.equal(offerAll(), MAX_STARTING + EXPIRED_PER_SECOND);
});

test('tasks that have not ended count with the delay that they already have', () => {
  const { driven, accept, clock, measures } = drive({ ...BATCH, count: 3 });
  const link = welcome(accept);
  clock.nowMs = 100;
  offer(link, 'O0');
  const unfinishedAt = (nowMs: number): number[] => {
    const recorder = new LatencyRecorder(measures.latencies.periods);
    driven.recordUnfinished(recorder, nowMs);
    const { taskLatencyMs: times } = recorded(recorder);
    return [
      times.totalCount,
      ...[50, 100].map((percent) => Math.round(times.getValueAtPercentile(percent) / 1e5) * 100),
    ];
  };
  assert.deepEqual(unfinishedAt(500), [3, 100, 500], 'two were launched after 100 ms, and one still waits');
  assert.deepEqual(unfinishedAt(3000), [3, 2000, 3000], 'the two should have ended after a second');

  driven.stop(true);
  assert.equal(recorded(measures.withdrawn).taskLatencyMs.totalCount, 1);
  assert.equal(unfinishedAt(3000)[0], 2);
});
