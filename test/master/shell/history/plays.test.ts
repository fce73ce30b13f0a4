/**
 * Random plays with the master's core and real files: tasks start and end while masters crash, and while their agent is
 * partitioned. Whenever the agent has reported, the history has every task once, with all of its time.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TaskStatus } from '../../../../src/protocol/messages/task.js';
import type { ExecutorId, TaskId } from '../../../../src/protocol/schema/schema.js';
import fc from '../../../property.js';
import { TaskHistory } from '../../../../src/master/shell/history/history.js';
import { copyOf, type HistoryRecord, NOWHERE, recordOf } from '../../../../src/master/shell/history/record.js';
import type { ReportedTask } from '../../../../src/protocol/messages/agent.js';
import { launched, reregisterAgent, running, TOTAL } from '../../agent-fixtures.js';
import { nextMaster } from '../../failover-fixtures.js';
import { type AgentPeer, asFramework, type FrameworkPeer, World } from '../../harness.js';
import { BOUNDS, temporaryDirectory } from './fixtures.js';

const CONFIG = { maxReportedTasks: 1000, agentReregisterTimeoutMs: 1000 };
const STEPS = ['launch', 'launch', 'finish', 'finish', 'acknowledge', 'write', 'crash', 'partition', 'wait'] as const;

interface ModelTask {
  readonly launchedMs: number;
  endedMs?: number;
  isAcknowledged: boolean;
  /** A master gave it up, and counted the time until then. */
  lostMs: number;
}

class Play {
  private readonly directory = temporaryDirectory();
  private readonly tasks = new Map<string, ModelTask>();
  private readonly info;
  private world = new World(CONFIG);
  private readonly first = this.world.agent(TOTAL);
  private agent: AgentPeer = this.first;
  private framework: FrameworkPeer;
  private history = this.openHistory();

  constructor(isPartitionAware: boolean) {
    const capabilities = isPartitionAware ? [{ type: 'PARTITION_AWARE' as const }] : [];
    this.info = { id: asFramework('F'), user: 'ann', name: 'f', checkpoint: true, capabilities };
    this.framework = this.world.framework(this.info);
  }

  private openHistory(): TaskHistory {
    const { world, directory } = this;
    const own = { nowMs: () => world.nowMs, mayAct: () => this.world === world, log: () => undefined };
    const history = new TaskHistory(world.state, { ...BOUNDS, directory, ...own });
    history.start(null);
    return history;
  }

  private unended(): [string, ModelTask][] {
    return [...this.tasks].filter(([, { endedMs }]) => endedMs === undefined);
  }

  launch(): void {
    if (this.unended().length === 3) return;
    const id = `t${this.tasks.size}`;
    this.acknowledge();
    this.framework.send({ type: 'REVIVE' });
    this.world.settle();
    for (const { id: offer } of this.framework.offers()) {
      this.framework.send({ type: 'DECLINE', offerIds: [offer], filters: { refuseSeconds: 0 } });
    }
    launched(this.world, this.framework, this.agent, id);
    this.tasks.set(id, { launchedMs: this.world.nowMs, isAcknowledged: false, lostMs: 0 });
  }

  finish(): void {
    const [id, task] = this.unended()[0] ?? [];
    if (task === undefined) return;
    task.endedMs = this.world.nowMs;
    this.agent.update(this.info.id, this.agent.status(id!, 'TASK_FINISHED', { timestamp: task.endedMs / 1000 }));
  }

  /** With `isLost` the acknowledgements reach the master, but not the agent. */
  acknowledge(isLost = false): void {
    for (const status of this.framework.statuses()) if (status.uuid !== undefined) this.framework.acknowledge(status);
    for (const { taskId } of this.agent.take('STATUS_UPDATE_ACKNOWLEDGEMENT')) {
      this.tasks.get(taskId)!.isAcknowledged ||= !isLost;
    }
  }

  async write(): Promise<void> {
    this.history.take();
    await this.history.maintain();
  }

  wait(): void {
    this.world.advance(100_000);
  }

  async crash(isOdd: boolean): Promise<void> {
    if (isOdd) this.acknowledge(true);
    const { world: before, history } = this;
    history.take();
    this.world = nextMaster(before, CONFIG);
    await history.close();
    this.world.nowMs = before.nowMs + 5000;
    this.world.settle();
    this.history = this.openHistory();
    this.framework = this.world.framework(this.info);
    if (isOdd) this.finish();
    this.reregister();
  }

  partition(isOdd: boolean): void {
    this.agent.close();
    if (isOdd) this.finish();
    this.world.advance(1000);
    for (const { id } of this.world.state.frameworks.get(this.info.id)!.unreachableTasks.values()) {
      this.tasks.get(id)!.lostMs = this.world.nowMs;
    }
    this.world.advance(isOdd ? 1000 : 100_000);
    this.reregister();
  }

  private reregister(): void {
    const report = (isAcknowledged: boolean): ReportedTask[] =>
      [...this.tasks]
        .filter(([, task]) => task.isAcknowledged === isAcknowledged)
        .map(([id, task]) => {
          const end = task.endedMs === undefined ? {} : { endedMs: task.endedMs, state: 'TASK_FINISHED' as const };
          return { ...running(this.info, this.first, id), launchedMs: task.launchedMs, ...end };
        });
    const tasks = report(false);
    this.agent = reregisterAgent(this.world, this.first, { frameworks: [this.info], tasks });
    this.world.settle();
    this.agent.takeOne('LIST_COMPLETED_TASKS');
    this.agent.send({ type: 'COMPLETED_TASKS', frameworks: [this.info], tasks: report(true) });
    for (const { taskId, state } of tasks) {
      if (state === 'TASK_FINISHED') this.agent.update(this.info.id, this.agent.status(taskId, state));
    }
  }

  async check(): Promise<void> {
    const records: HistoryRecord[] = [];
    await this.history.read(
      () => ({ wants: () => true, add: (one) => void records.push(copyOf(one)) }),
      () => true,
    );
    for (const [id, { launchedMs, endedMs = this.world.nowMs, lostMs }] of this.tasks) {
      const own = records.filter((one) => one.id === id);
      assert.equal(
        own.reduce((sum, { tasks }) => sum + tasks, 0),
        1,
        `${id} counts once`,
      );
      const ms = own.reduce((sum, { startMs, endMs }) => sum + endMs - startMs, 0);
      assert.ok([endedMs, Math.max(endedMs, lostMs)].includes(launchedMs + ms), `${id} has ${ms} ms`);
    }
  }

  close(): Promise<void> {
    return this.history.close();
  }
}

test('every task and every second counts once, through crashes and partitions', async () => {
  const step = fc.tuple(fc.constantFrom(...STEPS), fc.boolean(), fc.boolean());
  const numRuns = Number(process.env['METE_HISTORY_PLAYS'] ?? 25);
  const script = fc.array(step, { size: 'medium', maxLength: 40 });
  await fc.assert(
    fc.property(fc.boolean(), script, async (isPartitionAware, steps) => {
      const play = new Play(isPartitionAware);
      try {
        for (const [name, isOdd, isChecked] of steps) {
          await (name === 'acknowledge' ? play.acknowledge() : play[name](isOdd));
          if (isChecked && isOdd) await play.check();
        }
        await play.check();
      } finally {
        await play.close();
      }
    }),
    { seed: 1, numRuns },
  );
});

test('a command ends when its executor says so, on any clock; a kill by its health check is a failure', () => {
  const recordAfter = (skewMs: number, end: Partial<TaskStatus>, asIndex = false): HistoryRecord => {
    const world = new World(CONFIG);
    const agent = world.agent(TOTAL);
    const id = asFramework('F');
    launched(world, world.framework({ id, user: 'ann', name: 'f' }), agent, 't');
    const after = (ms: number): Partial<TaskStatus> => ({ timestamp: (world.nowMs + skewMs + ms) / 1000 });
    agent.update(id, agent.status('t', 'TASK_RUNNING', after(0)));
    const last = agent.status('t', 'TASK_FINISHED', { ...after(2000), ...end });
    world.advance(10_000);
    agent.update(id, last);
    const task = [...world.state.frameworks.get(id)!.tasks.values()][0]!;
    const framework = { ...task.framework, info: { ...task.framework.info, runsJobs: true } };
    const index = { ...task, framework, id: 'a.7@5.x' as TaskId, executorId: 'a.5.x' as ExecutorId };
    return recordOf(asIndex ? index : task, NOWHERE, world.nowMs);
  };
  const ofIndex = recordAfter(0, {}, true);
  assert.equal(ofIndex.endMs - ofIndex.startMs, 2000);
  const lengths = [0, -3_600_000, 3_600_000].map((skewMs) => recordAfter(skewMs, {}));
  assert.deepEqual(
    lengths.map(({ startMs, endMs }) => endMs - startMs),
    [2000, 2000, 10_000],
  );
  assert.equal(recordAfter(0, { state: 'TASK_KILLED', healthy: false }).state, 'TASK_FAILED');
  assert.equal(recordAfter(0, { state: 'TASK_KILLED' }).state, 'TASK_KILLED');
});
