/** The scheduler that testing.ts tests. */
import type { OfferMessage, Scheduler, SchedulerDriver, TaskId, TaskInfo, TaskStatus } from 'mete';

const RESOURCES: NonNullable<TaskInfo['resources']> = [
  { name: 'cpus', type: 'SCALAR', scalar: 1 },
  { name: 'mem', type: 'SCALAR', scalar: 64 },
];

/** Keeps one task running, and launches it again when it is lost. */
export class KeepsOne implements Scheduler {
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
