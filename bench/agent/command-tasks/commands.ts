/** A framework that runs shell commands on one agent, many at a time. */
import { userInfo } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { SchedulerDriver } from '../../../src/framework/driver/shell/scheduler-driver.js';
import type { ContainerInfo } from '../../../src/protocol/messages/container.js';
import type { OfferMessage } from '../../../src/protocol/messages/offer.js';
import { isTerminal, type TaskInfo } from '../../../src/protocol/messages/task.js';
import type { TaskId } from '../../../src/protocol/schema/schema.js';
import { resourcesToMessages } from '../../../src/resources/message-form.js';
import { parseResources } from '../../../src/resources/parse-text.js';

/** With the overhead of its executor a task needs 0.11 cpus. */
const RESOURCES = resourcesToMessages(parseResources('cpus:0.01;mem:1'));
const CPUS_PER_TASK = 0.11;
const POLL_MS = 2;

export class Commands {
  running = 0;
  /** Commands that exited with status 0. */
  finished = 0;
  /** When each command was launched, in milliseconds since 1970. */
  readonly launchedMs = new Map<TaskId, number>();
  private readonly failures: string[] = [];
  private readonly seenRunning = new Set<TaskId>();
  private readonly seenEnded = new Set<TaskId>();
  private readonly driver: SchedulerDriver;
  private command = '';
  private wanted = 0;
  private launched = 0;
  private ended = 0;
  private atATime = 0;

  /** `container`: of each command; absent: plain processes. */
  constructor(
    master: string,
    private readonly container?: ContainerInfo,
  ) {
    this.driver = new SchedulerDriver(
      {
        resourceOffers: (_driver, offers) => offers.forEach((offer) => this.use(offer)),
        statusUpdate: (_driver, { state, taskId, message = '' }) => {
          // A status whose acknowledgement is late is sent again.
          if (state === 'TASK_RUNNING') this.running += this.add(this.seenRunning, taskId);
          if (!isTerminal(state) || this.add(this.seenEnded, taskId) === 0) return;
          this.ended++;
          if (state === 'TASK_FINISHED') this.finished++;
          else this.failures.push(`${state} ${message}`);
        },
      },
      { masters: [master], frameworkInfo: { user: userInfo().username, name: 'commands', checkpoint: true } },
    );
  }

  async start(): Promise<void> {
    await this.driver.start();
  }

  /** Runs a command so many times; resolves when all have exited. */
  async run(command: string, times: number, atATime: number): Promise<void> {
    this.launch(command, times, atATime);
    await this.until(() => this.ended === this.wanted);
  }

  /** Starts commands that keep running; resolves when all run. */
  async keep(command: string, times: number): Promise<void> {
    const running = this.running + times;
    this.launch(command, times, times);
    await this.until(() => this.running === running);
  }

  stop(): void {
    this.driver.stop();
  }

  private launch(command: string, times: number, atATime: number): void {
    this.command = command;
    this.wanted += times;
    // Commands of earlier calls may still run.
    this.atATime = atATime + this.launched - this.ended;
    this.driver.reviveOffers();
  }

  /** Returns 1 for a task that was not in the set, otherwise 0. */
  private add(seen: Set<TaskId>, taskId: TaskId): number {
    const before = seen.size;
    return seen.add(taskId).size - before;
  }

  private async until(isDone: () => boolean): Promise<void> {
    while (!isDone()) {
      if (this.failures.length > 0) throw new Error(`a command failed: ${this.failures[0]}`);
      await sleep(POLL_MS);
    }
  }

  private use({ id, agentId, resources }: OfferMessage): void {
    const cpus = resources.find(({ name }) => name === 'cpus')?.scalar ?? 0;
    const room = this.atATime - (this.launched - this.ended);
    const count = Math.min(this.wanted - this.launched, room, Math.floor(cpus / CPUS_PER_TASK));
    if (count <= 0) return this.driver.declineOffer(id, { refuseSeconds: 0.01 });
    const tasks = Array.from({ length: count }, (): TaskInfo => {
      const taskId = `command-${this.launched++}` as TaskId;
      const command = { value: this.command };
      const { container } = this;
      return { name: taskId, taskId, agentId, resources: RESOURCES, command, ...(container && { container }) };
    });
    const nowMs = performance.timeOrigin + performance.now();
    for (const { taskId } of tasks) this.launchedMs.set(taskId, nowMs);
    this.driver.launchTasks([id], tasks, { refuseSeconds: 0 });
  }
}
