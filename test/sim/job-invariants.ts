/** The guarantees of docs/run/services.md, checked during a play against what really runs and what the registry has. */
import { countOf, maxUnavailableOf, shutdownDelayMsOf } from '../../src/jobs/core/policies.js';
import { type JobCall, namesOf } from '../../src/jobs/core/events.js';
import type { ControllerState, Job } from '../../src/jobs/core/state.js';
import { isTerminal, type TaskInfo } from '../../src/protocol/messages/task.js';
import type { AgentId, TaskId } from '../../src/protocol/schema/schema.js';
import type { JobEntry, StoredJob, StoredNotification } from '../../src/protocol/stored/jobs.js';
import type { Cluster } from '../../src/sim/cluster/cluster.js';
import { healthOf } from '../../src/sim/cluster/task-behavior.js';
import type { World } from '../../src/sim/cluster/world.js';
import { PARALLELISM } from './job-choices.js';
import { LossWatch } from './loss-watch.js';

/** Schedules of plays are due every minute. */
const PERIOD_MS = 60_000;

/** How often the plays reached what the checks are about. */
const COVERED = [
  'tasks',
  'runs',
  'omitted',
  'delays',
  'moves',
  'rollbacks',
  'notified',
  'followers',
  'files',
  'rejected',
  'volumes',
] as const;
export type Coverage = Record<(typeof COVERED)[number], number>;

/** The tasks that made the result of a job. */
function resultIn(entry: JobEntry | undefined): string {
  const tasks = [...(entry?.instances.values() ?? [])].map(({ ended }) => ended?.taskId);
  return JSON.stringify([entry?.job.version, entry?.job.runs?.find(({ startedMs }) => startedMs), tasks]);
}

export class JobInvariants {
  readonly coverage = Object.fromEntries(COVERED.map((name) => [name, 0])) as Coverage;
  /** No task was lost, and no user asked for a repetition: each index of a run starts at most once. */
  isOnce = true;
  private readonly losses = new LossWatch();
  private readonly launched = new Map<TaskId, TaskInfo>();
  private readonly runs = new Map<string, TaskId>();
  private listed = new Set<TaskId>();
  /** When the shutdown delay of a task that was listed ends. */
  private readonly sparedUntil = new Map<TaskId, number>();
  private registryNumber = 0;
  private readonly stored = new Map<string, StoredJob>();
  private readonly notifications = new Map<string, { isDelivered: boolean }>();
  /** By follower, the results with which it last started; a user's call for it permits a repetition. */
  private readonly usedResults = new Map<string, string>();
  /** The descriptions that had a listed instance, by their labels, which are random. */
  private readonly healthyLabels = new Set<string>();
  private readonly volumes = new Map<string, { readonly id: string; readonly agentId: AgentId }>();
  /** The versions of all jobs after the last event, and the file of that event. */
  private versions = '';
  private lastFile: JobCall | null = null;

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

  /** After each event of any process. */
  noteLosses(): void {
    this.losses.update(this.cluster, this.world.nowMs);
  }

  /** An index runs twice only if an agent was lost with the earlier task, and never with `unreachable: wait`. */
  taskLaunched(task: TaskInfo): void {
    const { name, taskId, command } = task;
    this.launched.set(taskId, task);
    this.coverage.tasks++;
    const tasks = this.running().get(name) ?? [];
    const isOfService = /^(web|app|node)\./.test(name);
    const mayMove = !/^(db|cron|store|report)\./.test(name);
    const unexcused = tasks.filter((one) => !mayMove || !this.losses.wasLost(one.taskId, isOfService));
    if (unexcused.length > 1) this.fail(`${name} runs as ${tasks.map((one) => one.taskId).join()}`);
    if (name.startsWith('store.')) this.checkVolume(task);
    const parallel = [...this.running().keys()].filter((other) => other.startsWith('cron.')).length;
    if (parallel > PARALLELISM) this.fail(`${parallel} instances of cron run`);
    if (!name.startsWith('sweep.') && task.maxCompletionTimeMs !== undefined) this.fail(`${taskId} has a time limit`);
    const time = command?.environment?.variables?.find((variable) => variable.name === 'METE_SCHEDULED')?.value;
    if (time === undefined) return;
    const first = this.runs.get(`${name} ${time}`);
    if (first !== undefined && this.isOnce) this.fail(`the run at ${time} has started as ${first} and as ${taskId}`);
    this.runs.set(`${name} ${time}`, taskId);
  }

  /** An index gets another volume only if its agent has lost the first one. Plays delete no job with volumes. */
  private checkVolume({ name, taskId, agentId, resources = [] }: TaskInfo): void {
    const id = resources.find(({ disk }) => disk?.persistence !== undefined)?.disk?.persistence?.id;
    if (id === undefined) return this.fail(`${taskId} has no volume`);
    const first = this.volumes.get(name);
    this.volumes.set(name, { id, agentId });
    if (first?.id === id) this.coverage.volumes++;
    const agent = first === undefined ? undefined : this.cluster.master.state.agents.get(first.agentId);
    const isThere = agent?.checkpointed.lots.some(({ descriptor }) => descriptor.disk?.persistence?.id === first?.id);
    if (first?.id !== id && isThere === true) this.fail(`${taskId} has left its volume ${first?.id}`);
  }

  /** A file that is rejected, or applied a second time, changes nothing. */
  private checkFile(state: ControllerState, call: JobCall | null, isRejected: boolean): void {
    const before = this.versions;
    this.versions = [...state.jobs]
      .map(([name, { stored }]) => `${name} ${stored.version}`)
      .sort()
      .join();
    if (call?.type === 'APPLY_ALL' && (isRejected || call === this.lastFile)) {
      this.coverage[isRejected ? 'rejected' : 'files']++;
      if (this.versions !== before) this.fail(`a file has changed ${before} to ${this.versions}`);
    }
    this.lastFile = isRejected ? null : call;
  }

  /** A follower starts when no predecessor runs, and never twice on the same results. */
  private checkFollower(before: StoredJob | undefined, job: StoredJob): void {
    const waits = (one?: StoredJob): boolean => one?.held === true || one?.pending !== undefined;
    if (!waits(before) || waits(job) || job.version !== before?.version) return;
    this.coverage.followers++;
    const { name, after = {} } = job.spec;
    const others = Object.keys(after).map((other) => this.cluster.masters.disk.view.jobs.jobs.get(other));
    const states = others.flatMap((entry) => [...(entry?.instances.values() ?? [])].map(({ state }) => state));
    if (states.includes('LAUNCHED')) this.fail(`${name} starts while a predecessor runs`);
    const results = others.map(resultIn).join();
    if (this.usedResults.get(name) === results) this.fail(`${name} starts twice on ${results}`);
    this.usedResults.set(name, results);
  }

  /** After an event of the leader's controller. With a call, a user may have asked for fewer instances. */
  controllerChanged(state: ControllerState, call: JobCall | null, isRejected: boolean): void {
    const isCall = call !== null;
    this.checkFile(state, call, isRejected);
    for (const name of call === null ? [] : namesOf(call)) this.usedResults.delete(name);

    const listed = new Set<TaskId>();
    for (const [taskId, { phase, job, task: own }] of state.byTask) {
      const { isHealthy, isMoving } = own;
      const { spec } = job.stored;
      this.losses.addTask(taskId, own.agentId);
      if (isHealthy) {
        listed.add(taskId);
        const task = this.launched.get(taskId);
        this.healthyLabels.add(task?.labels?.find(({ key }) => key === 'for')?.value ?? '');
        const isSick = task === undefined || (task.healthCheck !== undefined && healthOf(task) === 'never');
        if (isSick) this.fail(`${taskId} is listed, but was never healthy`);
      } else if (this.listed.has(taskId)) {
        this.sparedUntil.set(taskId, this.world.nowMs + shutdownDelayMsOf(spec));
        if (phase !== 'stopping' || isCall) continue;
        if (isMoving) this.coverage.moves++;
        if (job.healthy < this.minHealthy(job))
          this.fail(`${taskId} stops, and leaves ${job.healthy} healthy instances`);
      }
    }
    this.listed = listed;
    this.registryChanged();
  }

  /** An update leaves out instances on dead machines, but that costs instances with volumes no majority. */
  private minHealthy({ stored: { spec, volumes = [] }, instances }: Job): number {
    if (spec.everyAgent === true) return 0;

    const count = countOf(spec);
    const usual = count - maxUnavailableOf(spec);
    const dead = [...instances.values()].filter(({ index, task, ended }) => {
      const last = task ?? volumes.find((volume) => volume.index === index) ?? ended;
      return index < count && last !== null && this.losses.isDead(last.agentId, this.world.nowMs);
    }).length;

    const isNeeded = (healthy: number): boolean => 2 * healthy <= count && 2 * (count - dead) > count;
    let least = usual - dead;
    while (spec.volume !== undefined && least < usual && isNeeded(least)) least++;
    return least;
  }

  /** A new leader knows only what was stored, and its predecessor may have listed more. */
  leaderStarted(state: ControllerState): void {
    for (const taskId of this.listed) {
      const instance = state.byTask.get(taskId);
      if (instance?.task.isHealthy !== false) continue;
      this.sparedUntil.set(taskId, this.world.nowMs + shutdownDelayMsOf(instance.job.stored.spec));
    }
    this.listed.clear();
  }

  /** The controller kills no task that is listed, or was within the shutdown delay. */
  killSent(taskId: TaskId): void {
    const untilMs = this.sparedUntil.get(taskId);
    if (untilMs !== undefined) this.coverage.delays++;
    const isEarly = this.world.nowMs < (untilMs ?? 0) && !this.losses.wasLost(taskId, true);
    if (isEarly || this.listed.has(taskId)) this.fail(`${taskId} is killed before the end of its shutdown delay`);
  }

  private registryChanged(): void {
    const { disk } = this.cluster.masters;
    if (disk.number === this.registryNumber) return;
    this.registryNumber = disk.number;
    for (const [name, { notifications = [] }] of this.stored) {
      if (disk.view.jobs.jobs.has(name)) continue;
      // A deleted job drops its notifications.
      for (const { id } of notifications) this.notifications.set(id, { isDelivered: true });
      this.stored.delete(name);
    }
    for (const [name, { job }] of disk.view.jobs.jobs) {
      const before = this.stored.get(name);
      this.stored.set(name, job);
      for (const { id } of job.notifications ?? []) {
        if (!this.notifications.has(id)) this.notifications.set(id, { isDelivered: false });
      }
      if (job.message !== before?.message && job.message?.includes('rolled back') === true) {
        this.coverage.rollbacks++;
        const isHealthy = job.spec.restart !== 'always' || this.healthyLabels.has(job.spec.labels?.['for'] ?? '');
        if (!isHealthy) this.fail(`${name} has returned to a version that was never healthy`);
      }
      this.checkFollower(before, job);
      if (before?.createdMs === job.createdMs) this.checkRuns(before, job);
    }
  }

  /** Every time of the schedule is recorded once: as a run, or as missed or skipped. */
  private checkRuns({ dueMs: fromMs }: StoredJob, { dueMs: toMs, runs = [] }: StoredJob): void {
    if (runs.filter(({ state }) => state === 'RUNNING').length > 1) this.fail('two runs are running');
    if (fromMs === undefined || toMs === undefined) return;
    if (toMs < fromMs) this.fail('the schedule goes back');
    for (let atMs = fromMs; atMs < toMs; atMs += PERIOD_MS) {
      const records = runs.filter(
        ({ scheduledMs = 0, count = 1 }) => atMs <= scheduledMs && atMs > scheduledMs - count * PERIOD_MS,
      );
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
