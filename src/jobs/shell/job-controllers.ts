/**
 * Runs the job controllers of the leading master, one for each principal that has jobs. A controller is a framework
 * like others: it speaks the ordinary protocol over a connection inside the process, so roles, quotas and ACLs apply.
 */
import { randomBytes } from 'node:crypto';
import type { LinkId, LogFunction } from '../../base/core.js';
import { errorMessage } from '../../base/errors.js';
import { intoColumns, intoRows } from '../../protocol/codec/columns.js';
import type { TaskId } from '../../protocol/schema/schema.js';
import { AGENT_POLL_MS, type AgentList, watchAgents } from '../core/agent-watch.js';
import { adoptFramework, createController } from '../core/create.js';
import {
  type ControllerEffect,
  type ControllerEvent,
  expectedVersion,
  isDryRun,
  type JobCall,
  namesOf,
  specsOf,
} from '../core/events.js';
import type { Numbering } from '../core/numbers.js';
import { isLost, isService } from '../core/policies.js';
import { needsFramework, reduceController } from '../core/reduce.js';
import { createFindings, type Findings, foundNames } from '../core/restore/findings.js';
import { RollbackWatch } from '../core/restore/rollback.js';
import type { ControllerState, Job } from '../core/state.js';
import { handOver, inheritedTasks, planTakeover } from '../core/takeover.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import type { SchedulerCall, SchedulerEvent } from '../../protocol/messages/messages.js';
import { JOBS_REMOTE } from '../../protocol/job-identity.js';
import type { JobOperation, StoredJob, StoredRestore } from '../../protocol/stored/jobs.js';
import type { Clock } from '../../platform/runner/clock.js';
import { createRunner, type EffectBatch, type Runner } from '../../platform/runner/runner.js';
import { timeZones } from '../../platform/runner/time-zones.js';
import type { MasterState } from '../../master/core/state.js';
import type { MasterDriver, MasterRegistrar } from '../../master/shell/drive-master.js';
import type { JobArchive } from './archive.js';
import { budgetExcess, bytesOfSpecs, DEFAULT_JOB_BUDGET, type Excess, type JobBudget } from './budget.js';
import { createPartSharer } from './equal-parts.js';
import { evictableJobs } from './evict-ended.js';
import type { FoundJob } from './found-job.js';
import { InheritedTasks } from './inherited-tasks.js';
import type { JobHistory } from './job-history.js';
import { endedJobOf } from './job-record.js';
import { caseConflict, hasAddresses, nameConflict } from './names.js';
import type { JobPolicy, Submitter } from './policy.js';
import { type JobCallback, WaitingCalls } from './waiting-calls.js';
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
  /** Warns the owner of a job that the files of this description have something at the path of its volume. */
  reportCoveredVolume(spec: JobSpec): void;
  /** Calls `listener` when the healthy instances of a job have changed, until the result is called. */
  onServiceChange(listener: (name: string) => void): () => void;
  /** Answers the calls that wait with an error, and all later ones. */
  stop(): void;
}

type Controller = Runner<ControllerState, ControllerEvent>;
type Batch = EffectBatch<ControllerEffect, SchedulerCall>;

/** The time of day is read at this interval. Smaller differences than the tolerance are ignored. */
const CLOCK_CHECK_MS = 10_000;
const CLOCK_TOLERANCE_MS = 1_000;

/** A revocation stops jobs within this time after the master has read it. */
const POLICY_CHECK_MS = 1_000;

/** How often a restored master looks whether its jobs have caught up. */
const CATCH_UP_CHECK_MS = 50;

/** The registry may have the change already. */
const STOPPED = 'This master has stopped before it could confirm the change; look at the job before you repeat it';

export function createJobControllers(options: JobControllersOptions): JobControllers {
  return new Controllers(options);
}

class Controllers implements JobControllers {
  catchingUp: Promise<void> | null = null;
  private readonly controllers = new Map<string | null, Controller>();
  private readonly waiting = new WaitingCalls();
  private readonly listeners = new Set<(name: string) => void>();
  private readonly numbering: Numbering = {
    last: 0,
    isNameTaken: (name) => this.find(name) !== undefined || this.waiting.usesOf(name).some((use) => use.name === name),
  };
  private readonly shareParts = createPartSharer();
  private readonly inherited = new InheritedTasks();
  private registrar: MasterRegistrar | null = null;
  private hasStopped = false;
  private clockOffsetMs = 0;
  private policyGeneration = 0;
  private cancelClockCheck: (() => void) | null = null;
  private cancelPolicyCheck: (() => void) | null = null;
  private cancelAgentCheck: (() => void) | null = null;
  private cancelSettling: (() => void) | null = null;
  private listAgents: (isForced: boolean, nowMs: number) => AgentList | null = () => null;
  private findings: Findings | null = null;
  private rollback: RollbackWatch | null = null;

  constructor(private readonly options: JobControllersOptions) {}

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
    this.findings = createFindings(registrar.registry.jobs);
    this.listAgents = watchAgents(this.options.state, () => this.findings);
    this.rollback = this.watchRollback(registrar);
    this.numbering.last = registrar.registry.jobs.lastNumber;
    if (this.hasStopped) return;
    this.archive?.index();
    for (const { job } of registrar.registry.jobs.jobs.values()) this.controllerOf(job.principal ?? null);
    for (const { job } of this.list()) this.noteInherited(job);
    if (this.findings?.isSettled === false) this.beginCatchUp(this.findings);
    this.checkAgents();
  }

  /** A new registry, such as one in memory, is no earlier state of the cluster. */
  private watchRollback({ registry, previousLeader }: MasterRegistrar): RollbackWatch | null {
    if (previousLeader === undefined) return null;

    return new RollbackWatch(this.options.state, registry, this.findings, {
      find: (name) => this.find(name)?.job,
      lastNumber: () => this.numbering.last,
    });
  }

  private checkRollback(): void {
    const { log, mayAct } = this.options;
    const findings = this.rollback?.check() ?? null;
    if (findings === null || findings === this.findings || !mayAct()) return;

    log('warn', 'the registry was rolled back: agents have newer tasks or volumes; adopting them as after a restore');
    this.findings = findings;
    this.cancelSettling?.();
    this.store([{ type: 'SET_JOB_RESTORE', restore: { atMs: findings.restoredMs } }], () => undefined);
    this.beginCatchUp(findings);
  }

  private beginCatchUp(findings: Findings): void {
    void this.readHistory(findings);
    this.catchingUp ??= this.awaitCatchUp();
  }

  private async readHistory(findings: Findings): Promise<void> {
    const { history, log } = this.options;
    findings.isHistoryAwaited = true;
    try {
      await history?.collect(findings, (name) => this.find(name) !== undefined);
    } catch (error) {
      log('error', `only agents can say what has happened since the backup: ${errorMessage(error)}`);
    }

    findings.isHistoryAwaited = false;
    if (!this.hasStopped) this.reportAgents(true);
  }

  private async awaitCatchUp(): Promise<void> {
    const { clock } = this.options;
    const isBehind = (): boolean =>
      this.findings!.isInGrace || [...this.controllers.keys()].some((one) => !this.findings!.caughtUp.has(one));
    while (isBehind() && !this.hasStopped) {
      await new Promise<void>((resolve) => clock.wakeAt(clock.nowMs() + CATCH_UP_CHECK_MS, resolve));
    }
    this.catchingUp = null;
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

  frameworkOf(principal: string | null): string | undefined {
    return this.controllers.get(principal)?.state.driver.frameworkId ?? undefined;
  }

  archiveRemoved(): void {
    for (const { state } of this.controllers.values()) {
      this.archive?.add(state.forgotten.splice(0).map((job) => endedJobOf(state, job)));
    }
  }

  list(): FoundJob[] {
    const states = [...this.controllers.values()].map(({ state }) => state);
    return states.flatMap((state) => [...state.jobs.values()].map((job) => ({ state, job })));
  }

  missingNames(isVisible: Parameters<typeof foundNames>[1]): string[] {
    const names = this.findings === null ? [] : foundNames(this.findings, isVisible);
    const lacksDescription = (spec?: JobSpec): boolean => spec === undefined || (isLost(spec) && isService(spec));
    return names.filter((name) => lacksDescription(this.find(name)?.job.stored.spec));
  }

  call(
    { principal, credential }: Submitter,
    given: JobCall,
    answer: JobCallback,
    takenOver: readonly FoundJob[] = [],
    retry?: () => void,
  ): void {
    if (this.hasStopped) return answer(503, STOPPED);
    const names = namesOf(given);
    const specs = specsOf(given);
    for (const { notify } of specs) {
      const refusal = notify === undefined ? null : this.options.webhooks.refusal(notify.url);
      if (refusal !== null) return answer(403, `notify: ${refusal}`);
    }
    const conflict = this.raceOf(principal, names, specs);
    if (conflict !== null) return answer(409, conflict);
    for (const spec of specs) {
      const owner = takenOver.find(({ job }) => job.stored.spec.name === spec.name)?.state ?? { principal };
      const taken = nameConflict(this, owner.principal, spec, expectedVersion(given, spec.name));
      if (taken !== null) return answer(409, taken);
    }
    const bytes = bytesOfSpecs(specs);
    const excess = this.excessOf(principal, given, bytes);
    if (excess !== null) {
      // While a job is being written, both the registry and its call count it. That alone may cause the excess.
      const unansweredBytes = excess.isOwn ? this.waiting.bytesOf(principal) : this.waiting.bytes;
      if (retry !== undefined && excess.bytes > 0 && excess.bytes <= unansweredBytes) return this.waiting.defer(retry);

      const states = [...this.controllers.values()].map(({ state }) => state);
      const owners = states.filter((state) => !excess.isOwn || state.principal === principal);
      const evicted = evictableJobs(owners, given, excess.bytes);
      if (evicted.length === 0 || retry === undefined) return answer(409, excess.message);
      if (!isDryRun(given)) return this.evict(evicted, (isDone) => (isDone ? retry() : answer(409, excess.message)));
    }
    const controller = this.controllerOf(principal);
    if (takenOver.length > 0) {
      const plans = planTakeover(controller.state, takenOver, given);
      if ('status' in plans) return answer(plans.status, plans.message);
      if (isDryRun(given)) return answer(200, '', plans);
      this.moveJobs(takenOver, controller, credential);
    }
    const request = this.waiting.add({ principal, names, bytes, answer });
    const call = this.withOwnVersions(controller, this.shareParts(given));
    controller.push({ type: 'JobCalled', at: controller.now(), request, call, credential });
  }

  /** Calls `done` when the removals are stored; with false if none has succeeded. */
  private evict(jobs: readonly FoundJob[], done: (isDone: boolean) => void): void {
    const statuses: number[] = [];
    for (const { state, job } of jobs) {
      this.call(
        { principal: state.principal },
        { type: 'REMOVE', name: job.stored.spec.name, makesRoom: true },
        (status) => {
          // 404: another submission has evicted it. 503: the retry reports that the master has stopped.
          if (statuses.push(status) === jobs.length) done(statuses.some((one) => [200, 404, 503].includes(one)));
        },
      );
    }
  }

  /** Both controllers change at once, so that the jobs are never missing, or there twice. */
  private moveJobs(jobs: readonly FoundJob[], to: Controller, credential: string | undefined): void {
    for (const found of jobs) {
      for (const [taskId] of inheritedTasks(found.job)) this.inherited.set(taskId, null);
      const job = handOver(found, to.state, credential);
      this.noteInherited(job);
      const from = this.controllerOf(found.state.principal);
      from.push({ type: 'JobTakenOver', at: from.now(), name: job.stored.spec.name });
    }
    to.push({ type: 'JobsInherited', at: to.now(), names: jobs.map(({ job }) => job.stored.spec.name) });
  }

  private noteInherited(job: Job): void {
    for (const [taskId, host] of inheritedTasks(job)) this.inherited.set(taskId, this.controllerOf(host || null).state);
  }

  /** Passes the status of an inherited task to the controller of its job. False: it is for the one that has got it. */
  private relay(receiver: Controller, message: SchedulerEvent): boolean {
    if (message.type !== 'UPDATE' || !this.inherited.has(message.status.taskId)) return false;
    const { taskId } = message.status;
    const owner = this.findByTask(taskId)?.state;
    if (owner === undefined) {
      receiver.state.handedOver.delete(taskId);
      return false;
    }

    const controller = this.controllerOf(owner.principal);
    const { link, phase } = owner.driver;
    // Otherwise the owner reconciles the task when it has subscribed.
    if (link !== null && phase === 'SUBSCRIBED')
      controller.push({ type: 'MessageReceived', at: controller.now(), link, message });
    return true;
  }

  /** Sends the calls of a controller; one about an inherited task on the connection of its host. */
  private send(link: LinkId, calls: readonly SchedulerCall[]): void {
    const { driver } = this.options;
    const toHost = ({ driver: host }: ControllerState, call: SchedulerCall): void => {
      if (host.link !== null && host.phase === 'SUBSCRIBED') driver.receive(host.link, call);
    };
    const own = calls.map((call) => this.inherited.divert(call, toHost)).filter((call) => call !== null);

    // As single events, the acknowledgements of a large array would fill the master's queue and delay its launches.
    for (const call of intoColumns(own) ?? own) driver.receive(link, call);
  }

  /** Why the registry has no room for a call; null if it has. A repeated submission needs none. */
  private excessOf(principal: string | null, call: JobCall, bytes: number): Excess | null {
    const space = this.registrar!.space?.();
    const isRepeated = call.type === 'CREATE' && this.controllers.get(principal)?.state.byKey.has(call.key ?? '');
    if (bytes === 0 || space === undefined || isRepeated === true) return null;

    return budgetExcess(this.options.budget ?? DEFAULT_JOB_BUDGET, space, {
      principal,
      bytes: this.waiting.bytes + bytes,
      ownBytes: this.waiting.bytesOf(principal) + bytes,
      addsJobs: specsOf(call).some(({ name }) => this.find(name) === undefined),
    });
  }

  /** A name belongs to one principal and has one spelling, also while its job is being added, and within a call. */
  private raceOf(principal: string | null, names: readonly string[], specs: readonly JobSpec[]): string | null {
    const services = new Set(specs.filter(hasAddresses).map(({ name }) => name));
    const spellings = new Map<string, string>();

    for (const name of names) {
      const latest = this.waiting.usesOf(name).at(-1);
      const spelling = spellings.get(name.toLowerCase()) ?? latest?.name ?? name;
      if (spelling !== name && services.has(name)) return caseConflict(name, spelling);
      if (latest?.name === name && latest.call.principal !== principal) {
        return `another principal is changing job ${name}; use a different name`;
      }
      if (services.has(name)) spellings.set(name.toLowerCase(), name);
    }
    return null;
  }

  /** The version of another principal's job was compared already; for this controller the job is new. */
  private withOwnVersions({ state }: Controller, call: JobCall): JobCall {
    const isForeign = (name: string): boolean => !state.jobs.has(name) && this.find(name) !== undefined;
    if (call.type === 'APPLY') return isForeign(call.spec.name) ? { ...call, version: 0 } : call;
    if (call.type !== 'APPLY_ALL') return call;
    const own = Object.entries(call.versions ?? {}).filter(([name]) => !isForeign(name));
    return { ...call, versions: Object.fromEntries(own) };
  }

  reportCoveredVolume(spec: JobSpec): void {
    const found = this.find(spec.name);
    if (found === undefined || this.hasStopped) return;

    const controller = this.controllerOf(found.state.principal);
    controller.push({ type: 'VolumeCovered', at: controller.now(), spec });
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
    this.cancelSettling?.();
    this.options.webhooks.close();
    for (const controller of this.controllers.values()) controller.stop();
    for (const { answer } of this.waiting.takeAll()) answer(503, STOPPED);
  }

  private controllerOf(principal: string | null): Controller {
    const found = this.controllers.get(principal);
    if (found !== undefined) return found;
    const { clock, onDefect, mayAct, policy, address: master } = this.options;
    const seed = randomBytes(4).readUInt32LE();
    const { jobs } = this.registrar!.registry;
    const refusalOf = (job: StoredJob): string =>
      policy.refusal({ principal, credential: job.credential }, job.spec)?.message ?? '';
    const mayManage = (role: string): boolean =>
      this.options.state.authorizer?.approves(principal, 'MANAGE_JOBS', role) ?? false;
    const { numbering, findings, rollback } = this;
    const identity = { principal, user: policy.user, refusalOf, mayManage, numbering, findings, rollback };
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
    this.inherited.prune(this.controllers.values(), (taskId, { storedFramework }) => {
      const framework = storedFramework === null ? undefined : this.options.state.frameworks.get(storedFramework);
      return this.findByTask(taskId) !== undefined || framework?.tasks.has(taskId) === true;
    });
  }

  /** The tasks from before a restore need a controller for their statuses and results. */
  private serveFindings(findings: Findings, wasSettled: boolean): void {
    const { principals, isSettled, restoredMs } = findings;
    for (const principal of principals) adoptFramework(this.controllerOf(principal).state);
    if (isSettled === wasSettled) return;

    // The next leader reads the evidence again, unless the controllers have had the time to store what follows from it.
    const { clock, log, mayAct } = this.options;
    this.cancelSettling = clock.wakeAt(clock.nowMs() + AGENT_POLL_MS, () => {
      if (!mayAct()) return;

      const restore = { atMs: restoredMs, settled: true, skipped: { ...findings.skipped } };
      this.store([{ type: 'SET_JOB_RESTORE', restore }], () => undefined);
      for (const job of this.missingNames(() => true)) {
        log('warn', 'agents have tasks or volumes of a job that the backup lacks; apply it again', { job });
      }
    });
  }

  /** Writes keep their order, and follow those of the archive. */
  private store(operations: readonly JobOperation[], stored: () => void): void {
    const store = (): void => this.registrar!.store(operations, stored);
    if (this.archive === undefined) store();
    else this.archive.afterWrites(store);
  }

  /** Also tears down the frameworks of jobs that no controller will subscribe with, as after the loss of a registry. */
  private reportAgents(isForced: boolean): void {
    this.checkRollback();

    const { state: master, driver, log } = this.options;
    const { findings } = this;
    const wasSettled = findings?.isSettled ?? true;
    const list = this.listAgents(isForced, this.options.clock.nowMs());
    if (list === null) return;
    if (findings !== null) this.serveFindings(findings, wasSettled);

    const controllers = [...this.controllers.values()];
    for (const each of controllers) each.push({ type: 'AgentsChanged', at: each.now(), list });
    for (const frameworkId of new Set(list.tasks.map((task) => task.frameworkId))) {
      const isOwned = controllers.some(
        ({ state }) => state.driver.frameworkId === frameworkId && needsFramework(state),
      );
      if (isOwned || master.frameworks.get(frameworkId)?.recovered !== true) continue;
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
    for (const effect of rest) if (effect.type === 'RouteInheritedTasks') this.noteInherited(effect.job);
    for (const { link, messages } of sends) this.send(link, messages);
    for (const effect of rest) {
      if (effect.type === 'ConnectMaster') this.connect(controller, principal);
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
        this.waiting.take(effect.request)?.answer(effect.status, effect.message, effect.applied);
      }
    }
  }

  private connect(controller: Controller, principal: string | null): void {
    const own = {
      remote: JOBS_REMOTE,
      takesColumns: true,
      send: (messages: readonly unknown[]): void => {
        const events = messages as readonly SchedulerEvent[];

        // The rows of one message may belong to several controllers.
        for (const message of this.inherited.isEmpty ? events : intoRows(events)) {
          if (this.relay(controller, message)) continue;
          controller.push({ type: 'MessageReceived', at: controller.now(), link, message });
        }
      },
      close: (reason: string): void => {
        this.options.driver.gone(link, reason);
        controller.push({ type: 'LinkClosed', at: controller.now(), link, reason });
      },
    };
    const link: LinkId = this.options.driver.open(own, principal);
    controller.push({ type: 'MasterLinkOpened', at: controller.now(), link, master: this.options.address });
  }
}
