/** The ledger of a load test of jobs: it finds instances that are lost or run twice. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AgentId, FrameworkId, TaskId } from '../../../src/protocol/schema/schema.js';
import { driveAgents } from '../../../src/sim/load/drive-agents.js';
import { checkEnd } from '../../../src/sim/load/end-check.js';
import { JobLedger } from '../../../src/sim/load/jobs/job-ledger.js';
import { recorded, writtenMaster } from './written-master.js';

const agentId = 'S0' as AgentId;
const frameworkId = 'F0' as FrameworkId;

/** One agent, and a job `a` of two instances that is due at time 0. */
function cluster() {
  const { context, accept, clock } = writtenMaster();
  const ledger = new JobLedger(context);
  driveAgents([{ count: 1, resources: 'cpus:4;mem:1024' }], context, ledger.observe);
  const link = accept()[0]!;
  link.says({ type: 'AGENT_REGISTERED', agentId, masterId: 'M', totalPingTimeoutSeconds: 75 });
  ledger.startMs = 0;
  ledger.add({ name: 'a', user: 'u0', isService: false, count: 2, dueMs: 0 });

  const run = (id: string): void => {
    const resources = [{ name: 'cpus', type: 'SCALAR', scalar: 1 } as const];
    const task = { name: 'a', taskId: id as TaskId, agentId, resources, command: { value: 'sleep 1' } };
    link.says({ type: 'RUN_TASK', frameworkInfo: { id: frameworkId, user: 'u0', name: 'jobs' }, task });
  };
  /** Lets time pass, and acknowledges all updates. */
  const settle = (nowMs: number): void => {
    clock.nowMs = nowMs;
    context.timers.advance(nowMs);
    for (let sent = link.sent(); sent.length > 0; sent = link.sent()) {
      for (const message of sent) {
        if (message.type !== 'STATUS_UPDATE') continue;
        const { taskId, uuid } = message.update.status;
        link.says({ type: 'STATUS_UPDATE_ACKNOWLEDGEMENT', agentId, frameworkId, taskId, uuid: uuid! });
      }
    }
  };
  const problems = (): string[] => {
    const counts = { ...context.measures.counts, waiting: ledger.waiting, live: ledger.tasks.size };
    return checkEnd({ counts, master: {}, nameSuffix: '', mayRepeat: false, drainMs: 1000 });
  };
  return { ledger, link, run, settle, problems, ...context.measures };
}

test('an instance has ended when the master has acknowledged its end', () => {
  const { run, settle, problems, counts, latencies } = cluster();
  settle(200);
  for (const id of ['a.0.x', 'a.1.y', 'a.1.y', 'other.0.z']) run(id);
  settle(300);
  assert.deepEqual([counts.running, counts.ended, counts.busyCpus], [2, 0, 2]);
  settle(1240);
  assert.deepEqual([problems(), counts.busyCpus], [[], 0]);
  assert.equal(Math.round(recorded(latencies).taskLatencyMs.maxValue / 10_000), 24);
});

test('an instance that never starts, and one that starts twice, are both found', () => {
  const { run, settle, problems } = cluster();
  run('a.0.x');
  settle(1000);
  run('a.0.y');
  settle(2000);
  assert.match(problems().join('\n'), /^--drain 1secs expired with 1 task waiting .*\n1 instances of jobs ran twice$/);
});

test('an instance that the master kills must run again', () => {
  const { link, run, settle, problems } = cluster();
  for (const id of ['a.0.x', 'a.1.y']) run(id);
  link.says({ type: 'KILL_TASK', frameworkId, taskId: 'a.0.x' as TaskId });
  settle(1000);
  assert.match(problems()[0]!, /expired with 1 task waiting and 0 running/);
  run('a.0.z');
  settle(2000);
  assert.deepEqual(problems(), []);
});

test('at the end of a backlog tasks end at once, and count with their wait until then', () => {
  const { ledger, run, settle, problems, latencies, withdrawn } = cluster();
  run('a.0.x');
  settle(500);
  ledger.hurry();
  run('a.1.y');
  settle(500);
  assert.deepEqual(problems(), []);
  assert.deepEqual(
    [latencies, withdrawn].map((one) => recorded(one).taskLatencyMs.totalCount),
    [0, 2],
  );
});
