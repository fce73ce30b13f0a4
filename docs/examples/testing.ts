/** A test of a framework without a server: see docs/node/testing.md. */
import assert from 'node:assert/strict';
import { type OfferMessage, type Scheduler, SchedulerDriver, type TaskId, type TaskInfo, type TaskStatus } from 'mete';
import { testCluster } from 'mete/testing';

const RESOURCES: NonNullable<TaskInfo['resources']> = [
  { name: 'cpus', type: 'SCALAR', scalar: 1 },
  { name: 'mem', type: 'SCALAR', scalar: 64 },
];

/** Keeps one task running, and launches it again when it is lost. */
class KeepsOne implements Scheduler {
  launched = 0;
  isRunning = false;

  resourceOffers(driver: SchedulerDriver, offers: readonly OfferMessage[]): void {
    for (const { id, agentId } of offers) {
      if (this.isRunning) driver.declineOffer(id);
      else {
        this.isRunning = true;
        const taskId = `task-${++this.launched}` as TaskId;
        const command = { value: 'serve' };
        driver.launchTasks([id], [{ name: 'task', taskId, agentId, resources: RESOURCES, command }]);
      }
    }
  }

  statusUpdate(driver: SchedulerDriver, { state }: TaskStatus): void {
    if (state === 'TASK_RUNNING') return;
    this.isRunning = false;
    driver.reviveOffers();
  }
}

const cluster = await testCluster({ agents: 2, task: () => ({ end: 'stay' }) });
const scheduler = new KeepsOne();
const driver = new SchedulerDriver(scheduler, {
  masters: cluster.masters,
  frameworkInfo: { user: 'me', name: 'keeper' },
});
await driver.start();
await cluster.run('10s');
assert.equal(scheduler.launched, 1);

for (const agent of [0, 1]) cluster.loseAgent(agent, { after: '3s' });
cluster.restartAgent(0, { after: '1m' });
await cluster.until(() => scheduler.launched === 2);
console.log(`launched again after ${Math.round(cluster.nowMs / 1000)} virtual seconds`);
