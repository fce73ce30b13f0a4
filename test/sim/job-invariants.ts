/** The guarantees of docs/run/services.md, checked during a play against what really runs and what the registry has. */
import { countOf, maxUnavailableOf, shutdownDelayMsOf } from '../../src/jobs/core/policies.js';
import type { ControllerState } from '../../src/jobs/core/state.js';
import { isTerminal, type TaskInfo } from '../../src/protocol/messages/task.js';
import type { AgentId, TaskId } from '../../src/protocol/schema/schema.js';
import type { StoredJob, StoredNotification } from '../../src/protocol/stored/jobs.js';
import type { Cluster } from '../../src/sim/cluster/cluster.js';
import { healthOf } from '../../src/sim/cluster/task-behavior.js';
import type { World } from '../../src/sim/cluster/world.js';

/** Schedules of plays are due every minute. */
const PERIOD_MS = 60_000;

/** How often the plays reached what the checks are about. */
export type Coverage = Record<'tasks' | 'runs' | 'omitted' | 'delays' | 'moves' | 'rollbacks' | 'notified', number>;

export class JobInvariants {
  readonly coverage: Coverage = { tasks: 0, runs: 0, omitted: 0, delays: 0, moves: 0, rollbacks: 0, notified: 0 };
  /** No task was lost, and no user asked for a repetition: each index of a run starts at most once. */
  isOnce = true;
  private readonly launched = new Map<TaskId, TaskInfo>();
  private readonly runs = new Map<string, TaskId>();
  private listed = new Set<TaskId>();
  /** When the shutdown delay of a task that was listed ends. */
  private readonly sparedUntil = new Map<TaskId, number>();
  private registryNumber = 0;
  private readonly stored = new Map<string, StoredJob>();
  private readonly notifications = new Map<string, { isDelivered: boolean }>();

  constructor(
    private readonly world: World,
    private readonly cluster: Cluster,
    private readonly fail: (what: string) => void,
  ) {}

  /** Tasks that really run, by job and index. */
  running(): Map<string, TaskInfo[]> {
    const found = new Map<string, TaskInfo[]>();
    for (const { process, ended } of this.cluster.executors.values()) {
      if (ended || process?.alive !== true) continue;
      for (const { info, state } of process.state.tasks.values()) {
        if (!isTerminal(state)) found.set(info.name, [...(found.get(info.name) ?? []), info]);
      }
    }
    return found;
  }

  private wasUnreachable(agentId: AgentId | undefined): boolean {
    const { written } = this.cluster.masters.disk;
    return written.some((operation) => operation.type === 'MARK_AGENT_UNREACHABLE' && operation.agentId === agentId);
  }

  /** An index runs twice only if one of the agents was unreachable, and never with `unreachable: wait`. */
  taskLaunched(task: TaskInfo): void {
    const { name, taskId, command } = task;
    this.launched.set(taskId, task);
    this.coverage.tasks++;
    const tasks = this.running().get(name) ?? [];
    const isExcused = !/^(db|cron)\./.test(name) && tasks.some(({ agentId }) => this.wasUnreachable(agentId));
    if (tasks.length > 1 && !isExcused) this.fail(`${name} runs as ${tasks.map((one) => one.taskId).join()}`);
    if (!name.startsWith('sweep.') && task.maxCompletionTimeMs !== undefined) this.fail(`${taskId} has a time limit`);
    const time = command?.environment?.variables?.find((variable) => variable.name === 'METE_SCHEDULED')?.value;
    if (time === undefined) return;
    const first = this.runs.get(`${name} ${time}`);
    if (first !== undefined && this.isOnce) this.fail(`the run at ${time} has started as ${first} and as ${taskId}`);
    this.runs.set(`${name} ${time}`, taskId);
  }

  /** After an event of the leader's controller. `isCall`: a user may have asked for fewer instances. */
  controllerChanged(state: ControllerState, isCall: boolean): void {
    const listed = new Set<TaskId>();
    for (const [taskId, { isHealthy, phase, job, isMoving }] of state.byTask) {
      const { spec } = job.stored;
      if (isHealthy) {
        listed.add(taskId);
        const task = this.launched.get(taskId);
        const isSick = task === undefined || (task.healthCheck !== undefined && healthOf(task) === 'never');
        if (isSick) this.fail(`${taskId} is listed, but was never healthy`);
      } else if (this.listed.has(taskId)) {
        this.sparedUntil.set(taskId, this.world.nowMs + shutdownDelayMsOf(spec));
        if (phase !== 'stopping' || isCall) continue;
        if (isMoving) this.coverage.moves++;
        const least = countOf(spec) - maxUnavailableOf(spec);
        if (job.healthy < least) this.fail(`${taskId} stops, and leaves ${job.healthy} healthy instances`);
      }
    }
    this.listed = listed;
    this.registryChanged();
  }

  /** A new leader knows only what was stored, and its predecessor may have listed more. */
  leaderStarted(state: ControllerState): void {
    for (const taskId of this.listed) {
      const instance = state.byTask.get(taskId);
      if (instance?.isHealthy !== false) continue;
      this.sparedUntil.set(taskId, this.world.nowMs + shutdownDelayMsOf(instance.job.stored.spec));
    }
    this.listed.clear();
  }

  /** The controller kills no task that is listed, or was within the shutdown delay. */
  killSent(taskId: TaskId, agentId: AgentId | undefined): void {
    const untilMs = this.sparedUntil.get(taskId);
    if (untilMs !== undefined) this.coverage.delays++;
    const isEarly = this.listed.has(taskId) || this.world.nowMs < (untilMs ?? 0);
    if (isEarly && !this.wasUnreachable(agentId)) this.fail(`${taskId} is killed before the end of its shutdown delay`);
  }

  private registryChanged(): void {
    const { disk } = this.cluster.masters;
    if (disk.number === this.registryNumber) return;
    this.registryNumber = disk.number;
    for (const [name, { job }] of disk.view.jobs.jobs) {
      const before = this.stored.get(name);
      this.stored.set(name, job);
      for (const { id } of job.notifications ?? []) {
        if (!this.notifications.has(id)) this.notifications.set(id, { isDelivered: false });
      }
      if (job.message !== before?.message && job.message?.includes('rolled back') === true) this.coverage.rollbacks++;
      if (before?.createdMs === job.createdMs) this.checkRuns(before, job);
    }
  }

  /** Every time of the schedule is recorded once: as a run, or as missed or skipped. */
  private checkRuns({ dueMs: fromMs }: StoredJob, { dueMs: toMs, runs = [] }: StoredJob): void {
    if (runs.filter(({ state }) => state === 'RUNNING').length > 1) this.fail('two runs are running');
    if (fromMs === undefined || toMs === undefined) return;
    if (toMs < fromMs) this.fail('the schedule goes back');
    for (let atMs = fromMs; atMs < toMs; atMs += PERIOD_MS) {
      const records = runs.filter(({ scheduledMs = 0, count = 1 }) =>
        atMs <= scheduledMs && atMs > scheduledMs - count * PERIOD_MS);
      if (records.length !== 1) this.fail(`the run at ${atMs} has ${records.length} records`);
      else this.coverage[records[0]!.startedMs === undefined ? 'omitted' : 'runs']++;
    }
  }

  /** A notification is stored before it is sent. */
  posted({ id }: StoredNotification, isDelivered: boolean): void {
    this.registryChanged();
    const known = this.notifications.get(id);
    if (known === undefined) return this.fail(`notification ${id} is sent, but was never stored`);
    if (isDelivered && !known.isDelivered) this.coverage.notified++;
    known.isDelivered ||= isDelivered;
  }

  undelivered(): string[] {
    return [...this.notifications].filter(([, { isDelivered }]) => !isDelivered).map(([id]) => id);
  }
}
