/**
 * Runs the job controllers of the leading master, one for each principal that has jobs. A controller is a framework
 * like others: it speaks the ordinary protocol over a connection inside the process, so roles, quotas and ACLs apply.
 */
import { randomBytes } from 'node:crypto';
import type { LogFunction } from '../../base/core.js';
import type { TaskId } from '../../protocol/schema/schema.js';
import { AGENT_POLL_MS, type AgentList, watchAgents } from '../core/agent-watch.js';
import { adoptFramework, createController } from '../core/create.js';
import type { ControllerEffect, ControllerEvent, JobCall } from '../core/events.js';
import type { Numbering } from '../core/numbers.js';
import { reduceController } from '../core/reduce.js';
import type { foundNames } from '../core/restore/findings.js';
import type { ControllerState } from '../core/state.js';
import { handOver } from '../core/takeover.js';
import type { SchedulerCall } from '../../protocol/messages/messages.js';
import type { JobOperation, StoredJob, StoredRestore } from '../../protocol/stored/jobs.js';
import type { RegistrySpace } from '../../platform/storage/registrar.js';
import type { Clock } from '../../platform/runner/clock.js';
import { createRunner, type EffectBatch } from '../../platform/runner/runner.js';
import { timeZones } from '../../platform/runner/time-zones.js';
import type { Framework, MasterState } from '../../master/core/state.js';
import type { MasterDriver, MasterRegistrar } from '../../master/shell/drive-master.js';
import { type NamedVolumes, watchVolumes } from '../core/volumes/named-volumes.js';
import { Admission } from './admission.js';
import type { JobArchive } from './archive.js';
import type { JobBudget } from './budget.js';
import { type Controller, ControllerLinks } from './controller-links.js';
import type { FoundJob } from './found-job.js';
import type { JobHistory } from './job-history.js';
import { endedJobOf } from './job-record.js';
import type { JobPolicy, Submitter } from './policy.js';
import { RestoreDriver } from './restore-driver.js';
import type { JobCallback } from './waiting-calls.js';
import type { Webhooks } from './webhooks.js';

/**
 * One event of the master may lead to many events here, such as the loss of an agent. With the master's limit, a
 * controller would fall behind in every turn.
 */
const EVENTS_PER_TURN = 8192;

export interface JobControllersOptions {
  readonly driver: Pick<MasterDriver, 'open' | 'receive' | 'gone' | 'operate'>;
  readonly state: MasterState;
  readonly clock: Clock;
  /** The time of day, if it can differ from `clock`: after it was set, or the machine was suspended. */
  readonly timeOfDayMs?: (() => number) | undefined;
  readonly log: LogFunction;
  readonly onDefect: (error: unknown) => void;
  readonly policy: JobPolicy;
  /** Where the drivers of modules reach this master. */
  readonly address: string;
  readonly webhooks: Webhooks;
  readonly budget?: JobBudget | undefined;
  /** The registry ends with the master, but the agents and their disks outlast it. */
  readonly refusesVolumes?: boolean | undefined;
  /** Absent: the master keeps no history. */
  readonly history?: JobHistory | undefined;
  /** Checked before effects are performed; if false, they are dropped. */
  readonly mayAct: () => boolean;
}

export interface JobControllers {
  readonly policy: JobPolicy;
  readonly archive: JobArchive | undefined;
  /** Starts the jobs of the registry; this master leads. */
  recover(registrar: MasterRegistrar): void;
  /** For some seconds after a restore, jobs are as old as the backup. This resolves then; it is null at other times. */
  readonly catchingUp: Promise<void> | null;
  /** The same for the list of services, which is also incomplete in the first seconds of a new registry. */
  awaitServices(): Promise<void> | null;
  /** After the loss or restore of a registry, only the instances on these agents are known; null at other times. */
  reportedAgents(): string[] | null;
  /** The last restore, as the registry has it. */
  readonly restore: StoredRestore | undefined;
  find(name: string): FoundJob | undefined;
  /** The job whose first number this is. */
  findByNumber(number: number): FoundJob | undefined;
  /** The job that has an instance with this task. */
  findByTask(taskId: TaskId): FoundJob | undefined;
  list(): FoundJob[];
  /** The id of the framework that runs the jobs of a principal. */
  frameworkOf(principal: string | null): string | undefined;
  /** The frameworks that ran them before the registry was lost. */
  predecessorsOf(principal: string | null): readonly Framework[];
  /** The jobs that a restored registry lacks, but whose tasks or volumes are on agents. */
  missingNames(isVisible: Parameters<typeof foundNames>[1]): string[];
  /** Gives the archive the jobs that controllers have just removed. Until their next write, neither has them. */
  archiveRemoved(): void;
  /**
   * An authorized call for a job of `owner`, or for a job that it will own. It is always answered, unless ended jobs
   * are removed to make room for it, or its room depends on other calls: then `retry` is called, which must authorize it
   * again.
   */
  call(owner: Submitter, call: JobCall, answer: JobCallback, takenOver?: readonly FoundJob[], retry?: () => void): void;
  /** Calls `listener` when the healthy instances of a job have changed, until the result is called. */
  onServiceChange(listener: (name: string) => void): () => void;
  /** Answers the calls that wait with an error, and all later ones. */
  stop(): void;
}

type Batch = EffectBatch<ControllerEffect, SchedulerCall>;

/** The time of day is read at this interval. Smaller differences than the tolerance are ignored. */
const CLOCK_CHECK_MS = 10_000;
const CLOCK_TOLERANCE_MS = 1_000;

/** A revocation stops jobs within this time after the master has read it. */
const POLICY_CHECK_MS = 1_000;

export function createJobControllers(options: JobControllersOptions): JobControllers {
  return new Controllers(options);
}

class Controllers implements JobControllers {
  private readonly controllers = new Map<string | null, Controller>();
  private readonly admission: Admission;
  private readonly links: ControllerLinks;
  private readonly restoreDriver: RestoreDriver;
  private readonly listeners = new Set<(name: string) => void>();
  private readonly numbering: Numbering = {
    last: 0,
    sequence: 0,
    leaderships: new Map(),
    isNameTaken: (name) => this.find(name) !== undefined || this.admission.isPending(name),
    isNumberTaken: (number) => this.findByNumber(number) !== undefined,
  };
  private readonly volumes: NamedVolumes;
  private registrar: MasterRegistrar | null = null;
  private hasStopped = false;
  private clockOffsetMs = 0;
  private policyGeneration = 0;
  private cancelClockCheck: (() => void) | null = null;
  private cancelPolicyCheck: (() => void) | null = null;
  private cancelAgentCheck: (() => void) | null = null;
  private listAgents: (isForced: boolean, nowMs: number) => AgentList | null = () => null;

  constructor(private readonly options: JobControllersOptions) {
    this.admission = new Admission(options, this);
    this.links = new ControllerLinks(options, this);
    this.volumes = watchVolumes(options.state);
    this.restoreDriver = new RestoreDriver(options, {
      volumes: this.volumes,
      leaderships: () => this.numbering.leaderships,
      find: (name) => this.find(name)?.job,
      lastNumber: () => this.numbering.last,
      principals: () => this.controllers.keys(),
      reportAgents: () => this.reportAgents(true),
      store: (operation) => this.store([operation], () => undefined),
    });
  }

  get catchingUp(): Promise<void> | null {
    return this.restoreDriver.catchingUp;
  }

  awaitServices(): Promise<void> | null {
    return this.restoreDriver.awaitServices();
  }

  reportedAgents(): string[] | null {
    return this.restoreDriver.reportedAgents();
  }

  get policy(): JobPolicy {
    return this.options.policy;
  }

  get archive(): JobArchive | undefined {
    return this.options.history?.archive;
  }

  get restore(): StoredRestore | undefined {
    return this.registrar?.registry.jobs.restore;
  }

  recover(registrar: MasterRegistrar): void {
    this.registrar = registrar;
    this.restoreDriver.load(registrar);
    this.listAgents = watchAgents(this.options.state, () => this.restoreDriver.findings);
    this.numbering.last = registrar.registry.jobs.lastNumber;
    for (const [id, last] of registrar.registry.jobs.leaderships) this.numbering.leaderships.set(id, last);
    if (this.hasStopped) return;
    this.archive?.index();
    for (const { job } of registrar.registry.jobs.jobs.values()) this.controllerOf(job.principal ?? null);
    for (const { job } of this.list()) this.links.noteInherited(job);
    this.restoreDriver.start();
    this.checkAgents();
  }

  find(name: string): FoundJob | undefined {
    for (const { state } of this.controllers.values()) {
      const job = state.jobs.get(name);
      if (job !== undefined) return { state, job };
    }
    return undefined;
  }

  findByNumber(number: number): FoundJob | undefined {
    for (const { state } of this.controllers.values()) {
      const job = state.byNumber.get(number);
      if (job !== undefined) return { state, job };
    }
    return undefined;
  }

  findByTask(taskId: TaskId): FoundJob | undefined {
    for (const { state } of this.controllers.values()) {
      const job = state.byTask.get(taskId)?.job;
      if (job !== undefined) return { state, job };
    }
    return undefined;
  }

  /** The controller that needs the statuses of a task: it is an instance, or may become one again. */
  ownerOf(taskId: TaskId): ControllerState | undefined {
    for (const { state } of this.controllers.values()) {
      if (state.byTask.has(taskId) || state.silentTasks.has(taskId)) return state;
    }
    return undefined;
  }

  frameworkOf(principal: string | null): string | undefined {
    return this.stateOf(principal)?.driver.frameworkId ?? undefined;
  }

  predecessorsOf(principal: string | null): readonly Framework[] {
    const id = this.stateOf(principal)?.driver.frameworkId ?? null;
    return (id === null ? undefined : this.options.state.frameworks.get(id))?.predecessors ?? [];
  }

  archiveRemoved(): void {
    for (const { state } of this.controllers.values()) {
      this.archive?.add(state.forgotten.splice(0).map((job) => endedJobOf(state, job)));
    }
  }

  list(): FoundJob[] {
    return this.states().flatMap((state) => [...state.jobs.values()].map((job) => ({ state, job })));
  }

  states(): ControllerState[] {
    return [...this.controllers.values()].map(({ state }) => state);
  }

  stateOf(principal: string | null): ControllerState | undefined {
    return this.controllers.get(principal)?.state;
  }

  space(): RegistrySpace | undefined {
    return this.registrar!.space?.();
  }

  missingNames(isVisible: Parameters<typeof foundNames>[1]): string[] {
    return this.restoreDriver.missingNames(isVisible);
  }

  call(...parts: Parameters<JobControllers['call']>): void {
    this.admission.call(...parts);
  }

  /** Both controllers change at once, so that the jobs are never missing, or there twice. */
  moveJobs(jobs: readonly FoundJob[], to: Controller, credential: string | undefined): void {
    for (const found of jobs) {
      this.links.forgetInherited(found.job);
      const job = handOver(found, to.state, credential);
      this.links.noteInherited(job);
      const from = this.controllerOf(found.state.principal);
      from.push({ type: 'JobTakenOver', at: from.now(), name: job.stored.spec.name });
    }
    to.push({ type: 'JobsInherited', at: to.now(), names: jobs.map(({ job }) => job.stored.spec.name) });
  }

  onServiceChange(listener: (name: string) => void): () => void {
    this.listeners.add(listener);
    return () => void this.listeners.delete(listener);
  }

  stop(): void {
    this.hasStopped = true;
    this.cancelClockCheck?.();
    this.cancelPolicyCheck?.();
    this.cancelAgentCheck?.();
    this.restoreDriver.stop();
    this.options.webhooks.close();
    for (const controller of this.controllers.values()) controller.stop();
    this.admission.stop();
  }

  /** Starts the controller of a principal that has none. */
  controllerOf(principal: string | null): Controller {
    const found = this.controllers.get(principal);
    if (found !== undefined) return found;
    const { clock, onDefect, mayAct, policy, address: master } = this.options;
    const seed = randomBytes(4).readUInt32LE();
    const { jobs } = this.registrar!.registry;
    const refusalOf = (job: StoredJob): string =>
      policy.storedRefusal({ principal, credential: job.credential }, job.spec)?.message ?? '';
    const mayManage = (role: string): boolean =>
      this.options.state.authorizer?.approves(principal, 'MANAGE_JOBS', role) ?? false;
    const { numbering, volumes } = this;
    const { findings, rollback } = this.restoreDriver;
    const identity = { principal, user: policy.user, refusalOf, mayManage, numbering, volumes, findings, rollback };
    const controller: Controller = createRunner<ControllerState, ControllerEvent, ControllerEffect, SchedulerCall>({
      core: { reduce: reduceController },
      state: createController({ ...identity, master, timeZones, seed, nowMs: clock.nowMs(), registry: jobs }),
      clock,
      turnLimit: EVENTS_PER_TURN,
      perform: (batch) => {
        if (mayAct()) this.perform(controller, principal, batch);
      },
      onDefect: (error) => {
        this.stop();
        onDefect(error);
      },
    });
    this.controllers.set(principal, controller);
    if (this.cancelClockCheck === null) this.checkClock();
    if (this.cancelPolicyCheck === null && policy.mayChange) this.checkPolicy();
    controller.push({ type: 'ClockSet', at: controller.now(), offsetMs: this.clockOffsetMs });
    controller.push({ type: 'Started', at: controller.now() });
    return controller;
  }

  private checkClock(): void {
    const { clock, timeOfDayMs } = this.options;
    if (timeOfDayMs === undefined) return;
    const nowMs = clock.nowMs();
    const offsetMs = timeOfDayMs() - nowMs;
    this.cancelClockCheck = clock.wakeAt(nowMs + CLOCK_CHECK_MS, () => this.checkClock());
    if (Math.abs(offsetMs - this.clockOffsetMs) < CLOCK_TOLERANCE_MS) return;
    this.clockOffsetMs = offsetMs;
    for (const each of this.controllers.values()) each.push({ type: 'ClockSet', at: each.now(), offsetMs });
  }

  private checkAgents(): void {
    const { clock } = this.options;
    this.cancelAgentCheck = clock.wakeAt(clock.nowMs() + AGENT_POLL_MS, () => this.checkAgents());
    this.reportAgents(false);
    this.links.prune(this.controllers.values());
  }

  /** Writes keep their order, and follow those of the archive. */
  private store(operations: readonly JobOperation[], stored: () => void): void {
    const store = (): void => this.registrar!.store(operations, stored);
    if (this.archive === undefined) store();
    else this.archive.afterWrites(store);
  }

  private reportAgents(isForced: boolean): void {
    this.restoreDriver.checkRollback();

    const { findings, rollback } = this.restoreDriver;
    const wasSettled = findings?.isSettled ?? true;
    const list = this.listAgents(isForced, this.options.clock.nowMs());
    if (list === null) return;

    // The tasks from before a restore need a controller for their statuses and results.
    for (const principal of findings?.principals ?? []) adoptFramework(this.controllerOf(principal).state);
    if (findings?.isSettled === true && !wasSettled) this.restoreDriver.settleSoon(findings);

    // A controller kills the tasks of deleted jobs. A teardown would also end what other agents have yet to report.
    if (rollback === null) this.endFormerCluster(list);
    else for (const { principal } of list.tasks) this.controllerOf(principal);

    for (const each of this.controllers.values()) each.push({ type: 'AgentsChanged', at: each.now(), list });
  }

  /** The jobs of a registry in memory end with its master. */
  private endFormerCluster({ tasks }: AgentList): void {
    const { state: master, driver, log } = this.options;
    for (const frameworkId of new Set(tasks.map((task) => task.frameworkId))) {
      if (master.frameworks.get(frameworkId)?.recovered !== true) continue;

      log('warn', 'ending the instances of jobs that the registry does not have', { framework: frameworkId });
      driver.operate({ type: 'TEARDOWN', frameworkId }, () => undefined);
    }
  }

  private checkPolicy(): void {
    const { clock, policy } = this.options;
    this.cancelPolicyCheck = clock.wakeAt(clock.nowMs() + POLICY_CHECK_MS, () => this.checkPolicy());
    policy.refresh();
    if (policy.generation === this.policyGeneration) return;
    this.policyGeneration = policy.generation;
    for (const each of this.controllers.values()) each.push({ type: 'PermissionsChanged', at: each.now() });
  }

  /** The operations that remove the jobs of other principals that these operations replace. */
  private takeOver(controller: Controller, operations: readonly JobOperation[]): JobOperation[] {
    const removals: JobOperation[] = [];
    for (const operation of operations) {
      if (operation.type !== 'SET_JOB') continue;
      const { name } = operation.job.spec;
      for (const other of this.controllers.values()) {
        if (other === controller || !other.state.jobs.has(name)) continue;
        other.push({ type: 'JobTakenOver', at: other.now(), name });
        removals.push({ type: 'REMOVE_JOB', name });
      }
    }
    return removals;
  }

  private perform(controller: Controller, principal: string | null, { sends, rest }: Batch): void {
    const { driver, log, webhooks } = this.options;
    for (const effect of rest) if (effect.type === 'RouteInheritedTasks') this.links.noteInherited(effect.job);
    for (const { link, messages } of sends) this.links.send(link, messages);
    for (const effect of rest) {
      if (effect.type === 'ConnectMaster') this.links.connect(controller, principal);
      else if (effect.type === 'ListAgents') this.reportAgents(true);
      else if (effect.type === 'CloseLink') driver.gone(effect.link, effect.reason);
      else if (effect.type === 'Log') log(effect.level, effect.text, { ...effect.fields, principal: principal ?? '' });
      else if (effect.type === 'StoreJobs') {
        const { write, operations } = effect;
        // The stored launches of a large array would otherwise wait until all its other offers are matched.
        const stored = (): void => controller.pushAhead({ type: 'JobsStored', at: controller.now(), write });
        this.store([...this.takeOver(controller, operations), ...operations], stored);
      } else if (effect.type === 'NoteJobs') {
        this.options.history?.note(effect.notes);
      } else if (effect.type === 'ArchiveJobs') {
        this.archive?.add(effect.jobs.map((job) => endedJobOf(controller.state, job)));
      } else if (effect.type === 'PublishService') {
        for (const listener of this.listeners) listener(effect.name);
      } else if (effect.type === 'PostWebhook') {
        const { name, notification } = effect;
        void webhooks.post(notification).then((result) => {
          controller.push({ type: 'WebhookPosted', at: controller.now(), name, id: notification.id, result });
        });
      } else if (effect.type === 'AnswerJobCall') {
        this.admission.answer(effect);
      }
    }
  }
}
