/**
 * The driver for custom frameworks, modelled on Mesos' SchedulerDriver: callbacks for events of the master, methods for
 * calls. It resubscribes after a disconnect, acknowledges a status when its callback is done (by default), and
 * reconciles tasks that are silent for long.
 */
import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
// Not the global one, which a test with a virtual cluster may have faked.
import { setImmediate } from 'node:timers';
import { amountsIn } from '../../../allocator/checks/amounts.js';
import type { LogFields, LogLevel } from '../../../base/core.js';
import { defined } from '../../../base/defined.js';
import type { ErrorFacts } from '../../../base/error-facts.js';
import { invalid, MeteError } from '../../../base/errors.js';
import type { FiltersMessage } from '../../../protocol/messages/common.js';
import type { DemandMessage, DemandRequestMessage, UnmetRequest } from '../../../protocol/messages/demand.js';
import type { FrameworkInfo, MasterInfo } from '../../../protocol/messages/framework.js';
import type { MessageOf, SchedulerCall } from '../../../protocol/messages/messages.js';
import type { InverseOfferMessage, OfferMessage, OperationMessage } from '../../../protocol/messages/offer.js';
import type { AgentId, ExecutorId, FrameworkId, OfferId, TaskId } from '../../../protocol/schema/schema.js';
import type { TaskInfo, TaskStatus } from '../../../protocol/messages/task.js';
import { createRealClock } from '../../../platform/runner/clock.js';
import { Tls } from '../../../platform/tls/tls.js';
import { type Connector, connectWithTls } from '../../../platform/transport/transport.js';
import { connectWith } from '../../../platform/transport/credentialed-transport.js';
import { createRunner, type EffectBatch } from '../../../platform/runner/runner.js';
import { chooseConnector } from '../../../platform/transport/choose-transport.js';
import { quantitiesToRecord } from '../../../resources/quantities.js';
import { Resources } from '../../../resources/resources.js';
import type { Notice, SchedulerEffect, SchedulerInput } from '../core/events.js';
import { reduceScheduler } from '../core/reduce-scheduler.js';
import { createScheduler, rolesOf, type SchedulerState } from '../core/scheduler-state.js';
import { checkCall } from './check-call.js';
import { createMasterSource, type Masters, type MasterSource } from './master-source.js';
import { createSchedulerLink, type SchedulerLink } from './scheduler-link.js';
import type { Demand, DriverRequest, ReviveOptions, SchedulerDriverOptions } from './scheduler-options.js';
import { type Drive, type SchedulerCore, VIRTUAL_SOURCE, type VirtualMasters } from './virtual-masters.js';

/** What callbacks return: nothing, or a promise if they are async. */
type Done = unknown;

/** The methods of a `SchedulerDriver`, which callbacks get. A test can implement them. */
export type Driver = Pick<SchedulerDriver, keyof SchedulerDriver>;

/**
 * Callbacks of a framework. Only `resourceOffers` is required. Callbacks may be async; later ones do not wait for them.
 * An exception in a callback, or the rejection of its promise, ends the driver.
 */
export interface Scheduler {
  resourceOffers(driver: Driver, offers: readonly OfferMessage[]): void;
  registered?(driver: Driver, frameworkId: FrameworkId, master: MasterInfo | undefined): void;
  reregistered?(driver: Driver, master: MasterInfo | undefined): void;
  disconnected?(driver: Driver, reason: string): void;
  offerRescinded?(driver: Driver, offerId: OfferId): void;
  inverseOffers?(driver: Driver, offers: readonly InverseOfferMessage[]): void;
  inverseOfferRescinded?(driver: Driver, offerId: OfferId): void;
  statusUpdate?(driver: Driver, status: TaskStatus): void;
  operationStatusUpdate?(driver: Driver, status: MessageOf<'UPDATE_OPERATION_STATUS'>['status']): void;
  frameworkMessage?(driver: Driver, executorId: ExecutorId, agentId: AgentId, data: Uint8Array): void;
  agentLost?(driver: Driver, agentId: AgentId): void;
  executorLost?(driver: Driver, executorId: ExecutorId, agentId: AgentId, status: number): void;
  /** No registered agent can meet these requests of the stated demand. Without this callback it is logged. */
  demandUnmet?(driver: Driver, requests: readonly UnmetRequest[]): void;
  /** With the framework label `mete.leases`: whether other frameworks wait for resources, at each change. */
  othersWait?(driver: Driver, areWaiting: boolean): void;
  /** The master ended the subscription. The driver stops. Branch on `facts`, not on the message. */
  error?(driver: Driver, message: string, facts: ErrorFacts): void;
  /** Without it, warnings and errors are warnings of the process. */
  log?(level: LogLevel, text: string, fields?: LogFields): void;
}

/** How a driver ended: `error` is the reason of the master, or null if the framework stopped it. */
export interface DriverEnd {
  readonly error: string | null;
}

export class SchedulerDriver {
  private readonly masters: MasterSource;
  private core: SchedulerCore | null = null;
  private links: SchedulerLink | null = null;
  /** Warnings that were emitted because the framework has no `log`. */
  private readonly warned = new Set<string>();
  private isStarting = false;
  /** The driver was stopped while it started, before it had a core. */
  private earlyStop: { readonly failover: boolean } | null = null;
  private settle: { resolve: (end: DriverEnd) => void; reject: (error: unknown) => void } | null = null;
  private readonly ended: Promise<DriverEnd>;
  private hasEnded = false;
  /** The framework after its latest UPDATE_FRAMEWORK. */
  private framework: FrameworkInfo;

  /** Throws MeteError INVALID_ARGUMENT for invalid addresses. */
  constructor(
    private readonly scheduler: Scheduler,
    private readonly options: SchedulerDriverOptions,
  ) {
    const { masters, sessionTimeoutMs, tls, frameworkInfo } = options;
    this.framework = frameworkInfo;
    const identity = tls === undefined || 'material' in tls ? tls : new Tls(tls);
    this.masters = isVirtual(masters) ? VIRTUAL_SOURCE : createMasterSource(masters, sessionTimeoutMs, identity);
    this.ended = new Promise((resolve, reject) => (this.settle = { resolve, reject }));
    this.ended.catch(() => undefined); // `join` reports the error
  }

  /**
   * Starts to connect and resolves without waiting for the connection. Throws MeteError: TRANSPORT_UNAVAILABLE, or the
   * error of an invalid demand.
   */
  async start(): Promise<void> {
    if (this.core !== null) throw used();
    this.isStarting = true;
    const { offerConstraints, suppressedRoles } = this.options;
    const demand = this.options.demand && this.demandByRole(this.options.demand);
    if (demand !== undefined) checkCall({ type: 'REVIVE', demand }, this.framework, undefined);
    const frameworkInfo = { hostname: hostname(), ...this.options.frameworkInfo };
    const connect = connectWithTls(await chooseConnector(this.options.transport), this.masters.tls);
    const { credential } = this.options;
    const transport = { connect: credential === undefined ? connect : connectWith(connect, credential) };
    const seed = randomBytes(4).readUInt32LE();
    const more = defined({ offerConstraints, suppressedRoles, demand });
    const state = createScheduler({ frameworkInfo, masters: this.masters.addresses, seed, ...more });
    const core = (this.core = this.createCore(state, transport));
    core.push({ type: 'Started', at: core.now() });
    if (this.earlyStop !== null) this.stop(this.earlyStop.failover);
    await this.masters.follow(
      (master) => void core.push({ type: 'MasterDetected', at: core.now(), master }),
      (level, text, fields) => this.log(level, text, fields),
    );
  }

  private createCore(state: SchedulerState, transport: Connector): SchedulerCore {
    const { masters } = this.options;
    const fail = (error: unknown): void => this.fail(error);
    if (isVirtual(masters)) return (masters.drive as Drive)(state, (effect) => this.performOne(effect), fail);
    const core = createRunner<SchedulerState, SchedulerInput, SchedulerEffect, SchedulerCall>({
      core: { reduce: reduceScheduler },
      state,
      clock: createRealClock(),
      perform: (batch) => this.perform(batch),
      onDefect: fail,
    });
    this.links = createSchedulerLink({ transport, now: () => core.now(), push: (event) => core.push(event) });
    return core;
  }

  /** Resolves when the driver has ended; rejects with the exception of a callback. */
  join(): Promise<DriverEnd> {
    return this.ended;
  }

  /** `start`, then `join`. */
  async run(): Promise<DriverEnd> {
    await this.start();
    return this.join();
  }

  /**
   * Tears the framework down and kills its tasks. With `failover` the master keeps them for `failoverTimeoutSeconds`.
   */
  stop(failover = false): void {
    const { core } = this;
    if (core !== null) core.push({ type: 'StopRequested', at: core.now(), failover });
    else if (this.isStarting) this.earlyStop = { failover };
    else this.log('warn', 'stop() is ignored: the driver is not started');
  }

  /** The framework's id; null before the first subscription. */
  get frameworkId(): FrameworkId | null {
    return this.core?.state.frameworkId ?? null;
  }

  launchTasks(offerIds: readonly OfferId[], tasks: readonly TaskInfo[], filters?: FiltersMessage): void {
    this.acceptOffers(offerIds, [{ type: 'LAUNCH', launch: { taskInfos: [...tasks] } }], filters);
  }

  acceptOffers(offerIds: readonly OfferId[], operations: readonly OperationMessage[], filters?: FiltersMessage): void {
    const call: SchedulerCall = { type: 'ACCEPT', offerIds: [...offerIds], operations: [...operations] };
    this.call(filters === undefined ? call : { ...call, filters });
  }

  declineOffer(offerId: OfferId, filters?: FiltersMessage): void {
    this.call({ type: 'DECLINE', offerIds: [offerId], ...(filters === undefined ? {} : { filters }) });
  }

  /**
   * Removes filters and resumes offers of some roles, or all, and replaces their demand. Throws MeteError if the demand
   * is invalid; the earlier one stays.
   */
  reviveOffers(given?: readonly string[] | ReviveOptions): void {
    const { roles, demand }: ReviveOptions = isList(given) ? { roles: given } : (given ?? {});
    this.call({
      type: 'REVIVE',
      ...(roles === undefined ? {} : { roles: [...roles] }),
      ...(demand === undefined ? {} : { demand: this.demandByRole(demand) }),
    });
  }

  suppressOffers(roles?: readonly string[]): void {
    this.call({ type: 'SUPPRESS', ...(roles === undefined ? {} : { roles: [...roles] }) });
  }

  killTask(taskId: TaskId, agentId?: AgentId): void {
    this.call({ type: 'KILL', taskId, ...(agentId === undefined ? {} : { agentId }) });
  }

  acknowledge(status: TaskStatus): void {
    const { taskId, agentId, uuid } = status;
    if (agentId !== undefined && uuid !== undefined) this.call({ type: 'ACKNOWLEDGE', agentId, taskId, uuid });
  }

  sendFrameworkMessage(executorId: ExecutorId, agentId: AgentId, data: Uint8Array): void {
    this.call({ type: 'MESSAGE', executorId, agentId, data });
  }

  /** Requests the latest status of the given tasks, or of all tasks if the list is empty. */
  reconcileTasks(tasks: readonly { readonly taskId: TaskId; readonly agentId?: AgentId }[] = []): void {
    this.call({ type: 'RECONCILE', tasks: [...tasks] });
  }

  /**
   * Sends any call of the protocol. Throws MeteError if the master would reject it: INVALID_MESSAGE with the invalid
   * field, LIMIT_EXCEEDED if it is too long, or the error of an invalid demand. If the invalid call is an ACCEPT, its
   * offers are declined.
   */
  call(call: SchedulerCall): void {
    const { core } = this;
    try {
      checkCall(call, this.framework, this.links?.protocolVersion);
    } catch (error) {
      const { type, offerIds } = call as { type: string; offerIds?: OfferId[] };
      const isNamed = Array.isArray(offerIds) && offerIds.every((id) => typeof id === 'string');
      const decline = { type: 'DECLINE', offerIds: offerIds ?? [] } as const;
      if (type === 'ACCEPT' && isNamed) core?.push({ type: 'CallMade', at: core.now(), call: decline });
      throw error;
    }
    if (core === null) return this.log('warn', `${call.type} is ignored: the driver is not started`);
    if (call.type === 'UPDATE_FRAMEWORK') this.framework = call.frameworkInfo;
    core.push({ type: 'CallMade', at: core.now(), call });
  }

  /** Throws MeteError INVALID_ARGUMENT for a list if the framework has several roles. */
  private demandByRole(demand: Demand): DemandMessage {
    if (!isList(demand))
      return Object.fromEntries(Object.entries(demand).map(([role, list]) => [role, list.map(toMessage)]));
    const [role, ...others] = rolesOf(this.framework);
    if (role !== undefined && others.length === 0) return { [role]: demand.map(toMessage) };
    const reason = 'it is a list, but the framework does not have exactly one role';
    const hint = 'give an object with a list for each role';
    throw new MeteError('INVALID_ARGUMENT', { field: 'demand', value: demand, reason, hint });
  }

  private perform({ sends, rest }: EffectBatch<SchedulerEffect, SchedulerCall>): void {
    this.links?.send(sends);
    for (const effect of rest) this.performOne(effect);
  }

  private performOne(effect: SchedulerEffect): void {
    if (effect.type === 'ConnectMaster') this.links?.connect(effect.address);
    else if (effect.type === 'CloseLink') this.links?.close(effect.link, effect.reason);
    else if (effect.type === 'Log') this.log(effect.level, effect.text, effect.fields);
    else if (effect.type === 'Notify') this.watch(this.notify(effect.notice));
    else if (effect.type === 'Stopped') this.finish(effect.error);
  }

  /** Without `log`, warnings are those of the process (`process.on('warning')`), each text once. */
  private log(level: LogLevel, text: string, fields?: LogFields): void {
    const { scheduler, warned } = this;
    if (scheduler.log !== undefined) return scheduler.log(level, text, fields);
    if ((level !== 'warn' && level !== 'error') || warned.has(text)) return;
    warned.add(text);
    const details = fields?.['reason'] === undefined ? '' : `: ${String(fields['reason'])}`;
    process.emitWarning(`${this.framework.name}: ${text}${details}`, 'MeteWarning');
  }

  /** The promise of an async callback: its rejection ends the driver, like an exception. */
  private watch(done: Done): void {
    if (!(done instanceof Promise)) return;
    done.catch((error: unknown) => {
      // `join` has already resolved, so it cannot report the error.
      if (this.hasEnded) throw error;
      this.core?.stop();
      this.fail(error);
    });
  }

  private notify(notice: Notice): Done {
    const { scheduler } = this;
    switch (notice.type) {
      case 'SUBSCRIBED':
        return this.subscribed(notice);
      case 'DISCONNECTED':
        return scheduler.disconnected?.(this, notice.reason);
      case 'OFFERS':
        return scheduler.resourceOffers(this, notice.offers);
      case 'RESCIND':
        return scheduler.offerRescinded?.(this, notice.offerId);
      case 'INVERSE_OFFERS':
        return scheduler.inverseOffers?.(this, notice.inverseOffers);
      case 'RESCIND_INVERSE_OFFER':
        return scheduler.inverseOfferRescinded?.(this, notice.inverseOfferId);
      case 'UPDATE':
        return this.updated(notice.status);
      case 'EXECUTOR_MESSAGE':
        return scheduler.frameworkMessage?.(this, notice.executorId, notice.agentId, notice.data);
      case 'UPDATE_OPERATION_STATUS':
        return scheduler.operationStatusUpdate?.(this, notice.status);
      case 'FAILURE':
        return this.failed(notice);
      case 'DEMAND_UNMET':
        return this.demandUnmet(notice.requests);
      case 'ERROR':
        return scheduler.error?.(this, notice.message, notice.facts ?? {});
      case 'HEARTBEAT':
        return scheduler.othersWait?.(this, notice.othersWait === true);
    }
  }

  private updated(status: TaskStatus): Done {
    const done: Done = this.scheduler.statusUpdate?.(this, status);
    if (this.options.implicitAcknowledgements === false) return done;
    if (done instanceof Promise) return done.then(() => this.acknowledge(status));
    this.acknowledge(status);
    return undefined;
  }

  private isReregistration = false;

  private subscribed({ frameworkId, masterInfo }: MessageOf<'SUBSCRIBED'>): Done {
    if (this.isReregistration) return this.scheduler.reregistered?.(this, masterInfo);
    this.isReregistration = true;
    return this.scheduler.registered?.(this, frameworkId, masterInfo);
  }

  private demandUnmet(requests: readonly UnmetRequest[]): Done {
    const { scheduler } = this;
    if (scheduler.demandUnmet !== undefined) return scheduler.demandUnmet(this, requests);
    for (const { message } of requests) this.log('warn', `no agent can run a task: it ${message}`);
    return undefined;
  }

  private failed({ agentId, executorId, status }: MessageOf<'FAILURE'>): Done {
    if (agentId === undefined) return undefined;
    if (executorId === undefined) return this.scheduler.agentLost?.(this, agentId);
    return this.scheduler.executorLost?.(this, executorId, agentId, status ?? -1);
  }

  private finish(error: string | null): void {
    const { core } = this;
    // The callbacks of this turn run first.
    setImmediate(() => {
      core?.stop();
      void this.masters.close().finally(() => {
        this.hasEnded = true;
        this.settle?.resolve({ error });
      });
    });
  }

  private fail(error: unknown): void {
    this.hasEnded = true;
    this.links?.closeAll('the framework has failed');
    void this.masters.close();
    this.settle?.reject(error);
  }
}

function isVirtual(masters: Masters | VirtualMasters): masters is VirtualMasters {
  return typeof masters === 'object' && 'type' in masters && masters.type === 'virtual';
}

function isList<T>(value: readonly T[] | object | undefined): value is readonly T[] {
  return Array.isArray(value);
}

function used(): MeteError {
  return invalid('driver', 'started', 'a driver can be started only once', 'create a new driver');
}

/** Converts `Resources` to plain amounts. Everything else is left for `checkCall`, even a request that is no object. */
function toMessage(request: DriverRequest): DemandRequestMessage {
  if (!(request?.resources instanceof Resources)) return request as DemandRequestMessage;
  return { ...request, resources: quantitiesToRecord(amountsIn('demand.resources', request.resources)) };
}
