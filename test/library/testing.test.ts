/** The test cluster in virtual time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Scheduler, SchedulerDriver } from '../../src/framework/driver/shell/scheduler-driver.js';
import { type TestCluster, testCluster, type TestClusterOptions } from '../../src/library/testing/testing.js';
import type { TaskInfo, TaskStatus } from '../../src/protocol/messages/task.js';
import type { TaskId } from '../../src/protocol/schema/schema.js';

const frameworkInfo = { user: 'u', name: 'f', roles: ['r'], capabilities: [{ type: 'MULTI_ROLE' as const }] };
const resources: NonNullable<TaskInfo['resources']> = [{ name: 'cpus', type: 'SCALAR', scalar: 1 }];

/** Launches a task on each first offer, and returns the states of the tasks, with the virtual time in seconds. */
async function play(options: TestClusterOptions, act: (cluster: TestCluster) => Promise<void>): Promise<string[]> {
  const cluster = await testCluster(options);
  const seen: string[] = [];
  // Drivers ask for the state of a task from time to time, so it may be reported again.
  const note = (text: string): void => {
    if (seen.some((line) => line.endsWith(` ${text}`))) return;
    seen.push(`${Math.round(cluster.nowMs / 1000)} ${text}`);
  };
  let count = 0;
  // Async callbacks are awaited before time passes.
  const record = async (_driver: SchedulerDriver, { taskId, state }: TaskStatus): Promise<void> => {
    await Promise.resolve();
    note(`${taskId} ${state}`);
  };
  const statusUpdate = record as NonNullable<Scheduler['statusUpdate']>;
  const scheduler: Scheduler = {
    resourceOffers: (driver, offers) => {
      for (const { id, agentId } of offers) {
        const taskId = `t${++count}` as TaskId;
        driver.launchTasks([id], [{ name: 't', taskId, agentId, resources, command: { value: 'x' } }]);
      }
      driver.suppressOffers();
    },
    statusUpdate,
  };
  const driver = new SchedulerDriver(scheduler, { masters: cluster.masters, frameworkInfo });
  await driver.start();
  await act(cluster);
  driver.stop();
  await cluster.run(10);
  assert.deepEqual(await driver.join(), { error: null });
  return seen;
}

test('tasks run and end as the test says, in virtual time', async () => {
  const ends = { t1: { runs: '1h' }, t2: { runs: '2m', end: 'fail' } } as const;
  const task = ({ taskId }: TaskInfo): object => ends[taskId as string as keyof typeof ends];
  const seen = await play({ agents: 2, task }, (cluster) => cluster.run('2h'));
  assert.deepEqual(
    seen.map((line) => line.replace(/^\d+ /, '')),
    ['t1 TASK_RUNNING', 't2 TASK_RUNNING', 't2 TASK_FAILED', 't1 TASK_FINISHED'],
  );
  const [, , failed, finished] = seen.map((line) => Number(line.split(' ')[0]));
  assert.ok(failed! >= 120 && failed! < 130 && finished! >= 3600 && finished! < 3610);
  assert.deepEqual(await play({ agents: 2, task }, (cluster) => cluster.run('2h')), seen);
});

test('a lost agent loses its tasks', async () => {
  const seen = await play({ task: () => ({ end: 'stay' }) }, async (cluster) => {
    cluster.loseAgent(0, { after: '30s' });
    await cluster.run('10m');
    assert.throws(() => cluster.loseAgent(1), /agent 1: there is no such agent; give a number from 0 to 0/);
    assert.throws(() => cluster.loseAgent(0, { after: 'soon' }), /after "soon"/);
    await assert.rejects(
      cluster.until(() => false, { within: '1s' }),
      { code: 'TIMED_OUT' },
    );
  });
  assert.match(seen.at(-1)!, /t1 TASK_LOST$/);
});

test('the option flow decides how many agents the first event after a REVIVE has', async () => {
  async function firstEvent(options: TestClusterOptions): Promise<number> {
    const cluster = await testCluster({ agents: 20, ...options });
    const sizes: number[] = [];
    const scheduler: Scheduler = { resourceOffers: (_, offers) => void sizes.push(offers.length) };
    const driver = new SchedulerDriver(scheduler, { masters: cluster.masters, frameworkInfo, suppressedRoles: ['r'] });
    await driver.start();
    await cluster.until(() => driver.frameworkId !== null);

    driver.reviveOffers();
    await cluster.until(() => sizes.length > 0);
    return sizes[0];
  }

  assert.equal(await firstEvent({ flow: 'master' }), 8);
  assert.equal(await firstEvent({ flow: 'mesos' }), 20);
  assert.equal(await firstEvent({}), 20);
  await assert.rejects(testCluster({ flow: 'real' as never }), /flow "real".*use master or mesos/);
});
