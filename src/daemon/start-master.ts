/** Runs a master: core, transport, registry, election and HTTP routes. All decisions are made in the core. */
import { randomUUID } from 'node:crypto';
import { hostname as machineName } from 'node:os';
import type { LogFunction } from '../base/core.js';
import type { EngineFactory } from '../allocator/engine/engine.js';
import type { AllocatorOptions } from '../allocator/state.js';
import type { Acls } from '../authorizer/acls.js';
import { isLoopback } from '../base/host-port.js';
import type { RateLimits } from '../base/request-limit.js';
import { refusedConnection } from '../base/audit.js';
import { type MeteError, stackText } from '../base/errors.js';
import type { ExchangeHandler } from '../base/exchange.js';
import type { Link, LinkHandlers } from '../base/link.js';
import { JobHistory } from '../jobs/shell/job-history.js';
import { checkClosing, type Closing } from '../master/shell/members/closing.js';
import { Membership } from '../master/shell/members/membership.js';
import { NOT_LEADING } from '../platform/transport/close-reason.js';
import { agentCommand } from '../protocol/join.js';
import { domainOf } from '../protocol/messages/common.js';
import type { MasterInfo } from '../protocol/messages/framework.js';
import type { OperatorEvent } from '../protocol/messages/operator.js';
import { type Clock, createRealClock } from '../platform/runner/clock.js';
import { TurnGate } from '../platform/runner/turn-gate.js';
import { createMemoryRegistrar } from '../platform/storage/memory-registrar.js';
import { createLoggingLevel, raisedLog } from '../platform/telemetry/logging-level.js';
import { watchProcess } from '../platform/telemetry/process-metrics.js';
import { FULL_WARNING } from '../platform/transport/connections.js';
import {
  hostPort,
  limitsWith,
  type Listener,
  type Transport,
  type TransportLimits,
} from '../platform/transport/transport.js';
import type { MasterConfig } from '../master/core/config.js';
import { MASTER_CAPABILITIES } from '../master/core/recovery.js';
import { createMaster } from '../master/core/create-master.js';
import type { MasterState } from '../master/core/state.js';
import type { Election } from '../platform/ha/election.js';
import { createStandaloneElection } from '../platform/ha/standalone-election.js';
import { ipNumber } from '../protocol/stored/master-znode.js';
import { externalAddress } from '../platform/transport/external-address.js';
import { driveMaster, type MasterDriver, type MasterRegistrar } from '../master/shell/drive-master.js';
import { DEFAULT_JOB_BUDGET, type JobBudget, principalBudgetBytes, totalBudgetBytes } from '../jobs/shell/budget.js';
import { jobFiguresOf } from '../jobs/shell/metrics.js';
import { MetricsExporter, type ReloadFailures } from '../platform/telemetry/typed-metrics.js';
import {
  type AdmissionOptions,
  authorityOfTasks,
  linkRefusal,
  listenerRules,
  routeAccess,
} from './master-admission.js';
import { MASTER_DURATIONS, MASTER_METRICS } from './master-metrics.js';
import { createProbes } from './master-probes.js';
import { DriverTokens } from '../jobs/shell/driver-tokens.js';
import { createJobControllers, type JobControllersOptions } from '../jobs/shell/job-controllers.js';
import { JobPolicy, type Trust } from '../jobs/shell/policy.js';
import { jobRoutes } from '../jobs/shell/routes.js';
import { FileStore, type StoreSettings } from '../jobs/shell/store/file-store.js';
import { withTickets } from '../jobs/shell/store/job-files.js';
import { referencesOf } from '../jobs/shell/store/references.js';
import { createWebhooks } from '../jobs/shell/webhooks.js';
import { type HistorySettings, TaskHistory } from '../master/shell/history/history.js';
import { MESOS_VERSION } from '../protocol/mesos-version.js';
import { Leadership } from '../master/shell/leadership.js';
import type { LeadershipStatus } from '../master/shell/leadership-status.js';
import { MasterRoster, requestReport } from '../master/shell/master-roster.js';
import { MessageLimit } from '../master/shell/message-limit.js';
import { watchRecentUse } from '../master/shell/recent-use.js';
import { Revocations } from '../master/shell/revocations.js';
import { createRoutes } from '../master/shell/routes.js';
import { watchWhitelist } from '../master/shell/whitelist.js';
import { Handover } from '../master/shell/handover.js';
import { watchForRestart } from './master-restarts.js';
import { atMost } from '../base/wait.js';
import type { SortersJson } from '../protocol/master-responses.js';

export interface MasterOptions extends AdmissionOptions {
  /** 0 picks a free port. */
  readonly port: number;
  /** The advertised address, if it differs. */
  readonly advertise?: {
    readonly ip?: string | undefined;
    readonly port?: number | undefined;
    readonly hostname?: string | undefined;
  };
  readonly transport: Transport;
  readonly reloadFailures?: ReloadFailures;
  readonly limits?: Partial<TransportLimits>;
  readonly engine: EngineFactory;
  readonly allocator: Omit<AllocatorOptions, 'engine'>;
  /** For `/sorters`; absent: there is no such route. */
  readonly sorterStatus?: (() => SortersJson) | undefined;
  readonly core: Omit<MasterConfig, 'masterInfo' | 'allocator' | 'startMs' | 'awaitsRegistry'>;
  /** Version of mete; `MESOS_VERSION` is the compatible version of Mesos. */
  readonly version: string;
  /** Whitelist file of the hosts whose resources are offered; absent: all hosts. */
  readonly whitelist?: string;
  /** Whether this master runs jobs while it leads; default: true. */
  readonly jobs?: boolean;
  /** The store for the files of jobs; absent: none. */
  readonly store?: StoreSettings | undefined;
  /** Hosts of the webhooks of jobs; default: all if `host` is a loopback address, else none. */
  readonly notifyHosts?: readonly string[] | undefined;
  /** How much of the registry jobs may take; absent: the default. */
  readonly jobBudget?: JobBudget;
  readonly refusesVolumes?: boolean;
  /** The history of ended tasks on disk; absent: none. */
  readonly history?: HistorySettings | undefined;
  /** The metrics report how full its disk is. */
  readonly workDir?: string | undefined;
  /** Path of the event journal. */
  readonly journal?: string | undefined;
  readonly log: LogFunction;
  /** Leader election, closed with the master; absent: a single master. */
  readonly election?: Election;
  /**
   * Opens the registry once this master is elected; `onFailure` is called when a write fails. Absent: an in-memory
   * registry.
   */
  readonly openRegistrar?: (
    leader: MasterInfo,
    onFailure: (error: MeteError) => void,
    onWritten: (ms: number) => void,
  ) => Promise<MasterRegistrar>;
  /** Rate limits of the messages of frameworks. */
  readonly rateLimits?: RateLimits;
  /** Timeout for the authentication of frameworks and agents. */
  readonly authenticationTimeoutMs?: number;
  /** Log file, served over HTTP as `/master/log`. */
  readonly logFile?: string | undefined;
  /** Directory of the web UI; absent: no web UI. */
  readonly webuiDir?: string | undefined;
  /** Maximum number of operator event streams. */
  readonly maxSubscribers?: number;
  /** Receives the events of the operator API. */
  readonly onEvent?: ((event: OperatorEvent) => void) | undefined;
  /** Absent: the system clock. */
  readonly clock?: Clock;
  /** The core threw an error, which is a bug; the process should exit. */
  readonly onDefect: (error: unknown) => void;
  /** The master lost its leadership or must exit for another reason; absent: `onDefect` is called. */
  readonly onExit?: (reason: string, code: number) => void;
  /** The master should be closed and started again (master-restarts.ts); absent: it keeps running. */
  readonly onRestart?: ((reason: string) => void) | undefined;
}

export interface RunningMaster {
  /** The advertised `host:port`. */
  readonly address: string;
  readonly masterInfo: MasterInfo;
  /** The command that adds a machine, with a new token; null if one has joined, or none can. */
  firstInvitation(): Promise<string | null>;
  /** Applies the revocations that `tls` has now, and new ACLs if there are any. */
  updateAccess(acls?: Acls): void;
  /** `flushMs` limits the wait for the history's last writes. */
  close(flushMs?: number): Promise<void>;
}

function describeMaster(options: MasterOptions, boundPort: number): MasterInfo {
  const { advertise = {}, host, election, allocator: { domain = null } = {} } = options;
  const isWildcard = host === '0.0.0.0' || host === '::';
  const hostname = advertise.hostname ?? (isWildcard ? machineName() : host);
  const defaultIp = election === undefined ? '127.0.0.1' : externalAddress();
  const ip = advertise.ip ?? (isWildcard ? defaultIp : host);
  const port = advertise.port ?? boundPort;
  return {
    id: randomUUID(),
    ip: ipNumber(ip),
    port,
    pid: `master@${hostPort(ip, port)}`,
    hostname,
    version: MESOS_VERSION,
    address: { hostname, ip, port },
    ...(domain === null ? {} : { domain: domainOf(domain) }),
    capabilities: MASTER_CAPABILITIES.map((type) => ({ type })),
  };
}

function watchHosts(path: string, driver: MasterDriver, log: LogFunction): { stop(): void } {
  return watchWhitelist(
    path,
    (hostnames) => driver.operate({ type: 'UPDATE_WHITELIST', hostnames }, () => undefined),
    (text) => log('warn', `whitelist: ${text}`, { path }),
  );
}

/** The address for invitations. A host name may mean nothing on the machine that joins. */
function outerAddress({ advertise, host }: MasterOptions, { port }: MasterInfo): string {
  return hostPort(advertise?.ip ?? (host === '0.0.0.0' || host === '::' ? externalAddress() : host), port);
}

function closingOf({ access, authority, allowsClearText = true }: MasterOptions): Closing {
  const hasAuthority = authority !== undefined;
  return { isClosed: access?.isClosed === true, hasAuthority, keepsPrincipals: !hasAuthority || allowsClearText };
}

/** For connections to a master that is not the leader: they are closed, and clients look for the leader again. */
const NO_HANDLERS: LinkHandlers = { frame: () => undefined, closed: () => undefined };

interface Handlers {
  driver?: MasterDriver;
  routes?: ExchangeHandler;
  leadership?: Leadership;
  tokens?: DriverTokens;
  membership?: Membership | null;
}

function acceptLink({ driver, leadership, membership }: Handlers, link: Link): LinkHandlers {
  if (leadership!.isElected && membership?.hasRegistry !== false) return driver!.accept(link);
  link.close(NOT_LEADING);
  return NO_HANDLERS;
}

function listen(
  options: MasterOptions,
  handlers: Handlers,
  gate: TurnGate,
  onFault: (error: unknown) => void,
): Promise<Listener> {
  const { transport, host, port, limits } = options;
  return transport.listen({
    host,
    port,
    ...(limits === undefined ? {} : { limits }),
    onLink: (link) => acceptLink(handlers, link),
    ...listenerRules(options),
    isOwnToken: (token) => handlers.tokens!.isSigned(token),
    onExchange: (exchange) => handlers.routes!(exchange),
    onRefused(remote, reason) {
      options.log('warn', 'connection refused', { remote, reason });
      options.access?.audit?.record(refusedConnection(remote, reason));
    },
    onConnection: () => gate.noteConnection(),
    onFull: () => options.log('warn', FULL_WARNING),
    onFault,
  });
}

function configOf(options: MasterOptions, masterInfo: MasterInfo, startMs: number): MasterConfig {
  return {
    ...options.core,
    masterInfo,
    allocator: { ...options.allocator, engine: options.engine, stopwatch: () => performance.now() },
    startMs,
    awaitsRegistry: true,
  };
}

function trustOf(options: MasterOptions): Trust {
  const { access: { credentials, sessionKey, isClosed } = {}, tls } = options;
  return { credentials, sessionKey, tls, isClosed, authority: authorityOfTasks(options)?.cert };
}

function jobOptions(
  options: MasterOptions,
  info: MasterInfo,
  state: MasterState,
): Pick<JobControllersOptions, 'policy' | 'address' | 'webhooks' | 'timeOfDayMs' | 'budget' | 'refusesVolumes'> {
  const { host, advertise, notifyHosts = isLoopback(host) ? ['*'] : [] } = options;
  const address = hostPort(advertise?.ip ?? info.hostname ?? host, info.port);
  const timeOfDayMs = options.clock === undefined ? Date.now : undefined;
  const policy = new JobPolicy(state, trustOf(options));
  return {
    policy,
    address,
    webhooks: createWebhooks(notifyHosts),
    timeOfDayMs,
    budget: options.jobBudget,
    refusesVolumes: options.refusesVolumes,
  };
}

/** The options of the routes that come from the options of the master. */
function routeOptions({ logFile, limits, maxSubscribers, webuiDir }: MasterOptions) {
  return {
    webuiDir,
    files: new Map(logFile === undefined ? [] : [['/master/log', logFile]]),
    limits: limitsWith(limits),
    ...(maxSubscribers === undefined ? {} : { maxSubscribers }),
  };
}

/**
 * Starts a master. Resolves when it listens; without an election, when the registry is read too. Throws MeteError:
 * ADDRESS_IN_USE, INVALID_ARGUMENT, JOURNAL_FAILED and, without an election, errors of the registry.
 */
export async function startMaster(options: MasterOptions): Promise<RunningMaster> {
  const opened: { listener?: Listener } = {};
  try {
    return await start(options, opened);
  } catch (error) {
    // Open connections would keep the process running.
    await opened.listener?.close('the master could not start');
    await options.election?.close();
    throw error;
  }
}

/** The master as the job controllers use it. */
function withTokens(driver: MasterDriver, tokens: DriverTokens): JobControllersOptions['driver'] {
  return { ...driver, receive: (link, call) => driver.receive(link, tokens.addTo(call)) };
}

/** With a listener, events are published even while no client subscribes to them. */
function publishing(onEvent: MasterOptions['onEvent'], driver: MasterDriver): MasterDriver {
  if (onEvent === undefined) return driver;
  driver.onPublish(onEvent);
  const watching = { type: 'WATCH', watching: true } as const;
  driver.operate(watching, () => undefined);
  return { ...driver, operate: (call, answer) => driver.operate(call.type === 'WATCH' ? watching : call, answer) };
}

type ConnectionRules = Pick<
  Parameters<typeof driveMaster>[0],
  'credentials' | 'authenticationTimeoutMs' | 'failures' | 'audit' | 'messageLimit'
>;

/** How connections are authenticated and limited. */
function connectionRulesOf({ access, authenticationTimeoutMs, rateLimits }: MasterOptions): ConnectionRules {
  const limit = rateLimits === undefined ? {} : { messageLimit: new MessageLimit(rateLimits, () => performance.now()) };
  const { credentials, failures, audit } = access ?? {};
  return { credentials, authenticationTimeoutMs, failures, audit, ...limit };
}

async function start(options: MasterOptions, opened: { listener?: Listener }): Promise<RunningMaster> {
  const { onDefect, version, journal, onExit = (reason) => onDefect(new Error(reason)) } = options;
  const level = createLoggingLevel(options.log);
  const log = raisedLog(options.log, () => level.current);
  const onFault = (error: unknown): void => log('error', 'request handler failed', { error: stackText(error) });
  // No request arrives before the promise of the listener is handled, so these are set in time.
  const handlers: Handlers = {};
  const gate = new TurnGate(createRealClock(Date.now() - performance.now()));
  const listener = (opened.listener = await listen(options, handlers, gate, onFault));
  const clock = options.clock ?? gate;
  const masterInfo = describeMaster(options, listener.port);
  const config = configOf(options, masterInfo, clock.nowMs());
  const state = createMaster(config);
  /** Stops the driver, so that no effect is performed after the exit. */
  const leave = (reason: string, code: number): void => {
    roster.stop();
    jobs?.stop();
    driver.stop();
    onExit(reason, code);
  };
  const mayAct = (): boolean => leadership.mayAct();
  const nowMs = (): number => clock.nowMs();
  const hasStandbys = options.election !== undefined;
  const history = options.history && new TaskHistory(state, { ...options.history, nowMs, mayAct, log, hasStandbys });
  const tokens: DriverTokens = new DriverTokens(
    trustOf(options),
    () => jobs,
    (task) => (store === null || jobs === null ? task : withTickets(store, jobs, task)),
  );
  const membership = options.authority === undefined ? null : new Membership(options.authority, () => updateAccess());
  const exporter = new MetricsExporter(MASTER_METRICS);
  const onWritten = exporter.durations(MASTER_DURATIONS.write);
  const driver = publishing(
    options.onEvent,
    driveMaster({
      state,
      config,
      clock: options.clock ?? gate.ofMaster,
      journal,
      version,
      log,
      onDefect,
      onExit: leave,
      mayAct,
      onTurn: () => history?.take(),
      onAllocated: exporter.durations(MASTER_DURATIONS.allocation),
      readToken: tokens.read,
      refusalOf: (link) => linkRefusal(options, membership, link),
      ...connectionRulesOf(options),
    }),
  );
  const common = { state, driver: withTokens(driver, tokens), clock, log, onDefect, mayAct };
  const jobHistory = history && new JobHistory(options.history, history, nowMs, log);
  const jobs =
    options.jobs === false
      ? null
      : createJobControllers({ ...common, history: jobHistory, ...jobOptions(options, masterInfo, state) });
  const revocations = new Revocations(options.tls ?? null, driver);
  let givenAcls = options.core.acls;
  const updateAccess = (given?: Acls): void => {
    revocations.update();
    givenAcls = given ?? givenAcls;
    const acls = givenAcls && (membership?.addTo(givenAcls) ?? givenAcls);
    const isChanged = JSON.stringify(acls?.members) !== JSON.stringify(state.authorizer?.members);
    if (acls !== undefined && (given !== undefined || isChanged))
      driver.operate({ type: 'UPDATE_ACCESS', acls }, () => undefined);
  };
  let registrar: MasterRegistrar | null = null;
  const references = () => referencesOf(registrar!.registry.jobs);
  const store: FileStore | null = options.store
    ? new FileStore({ ...options.store, references, mayAct, nowMs: Date.now, log })
    : null;
  const leadership = new Leadership({
    election: options.election ?? createStandaloneElection(),
    masterInfo,
    log,
    async takeOver() {
      const open = options.openRegistrar ?? (() => Promise.resolve(createMemoryRegistrar()));
      registrar = await open(
        masterInfo,
        (error) => leave(`Failed to write the registry: ${error.message}`, 1),
        onWritten,
      );
      if (!isLoopback(options.host)) await checkClosing(registrar, closingOf(options));
      history?.start(registrar.previousLeader ?? null);
      driver.recover(membership?.recover(registrar) ?? registrar);
      store?.start();
      revocations.recover(registrar);
      updateAccess();
      jobs?.recover(registrar);

      // Turns run in order, so the core has the registry after this one.
      await new Promise<void>((resolve) => gate.defer(resolve));
    },
    isRecovered: () => state.electedMs !== null,
    leave: (reason) => leave(reason, 1),
  });
  Object.assign(handlers, { driver, leadership, tokens, membership });
  const roster = new MasterRoster({
    self: masterInfo,
    version,
    acls: () => state.authorizer?.acls,
    isLeading: () => leadership.isElected,
    candidates: async () => (await options.election?.candidates?.()) ?? [],
    requestReport: (address, signal) => requestReport(options.tls ?? null, address, signal),
    nowMs,
    log,
  });
  const metrics = watchProcess();
  const recentUse = watchRecentUse(state, nowMs);
  const close = async (flushMs?: number): Promise<void> => {
    roster.stop();
    jobs?.stop();
    await driver.windDown();

    // The listener closes first, because clients such as PyMesos retry after a lost connection, but not after a 503.
    // The core stops in the same tick, so it does not take the closed connections for lost agents and frameworks.
    const closed = listener.close('master shutting down');
    driver.stop();

    const flushed = Promise.all([history?.close(), jobHistory?.close()]);
    await (flushMs === undefined ? flushed : atMost(flushMs, flushed));
    await registrar?.close?.();
    await leadership.close();
    await closed;
    await store?.close();
    for (const part of [metrics, recentUse, level]) part.stop();
    state.allocator.close();
  };
  const leadershipStatus = (): LeadershipStatus => leadership.status();
  const probes = createProbes({
    workDir: options.workDir,
    historyDir: options.history?.directory,
    store: options.store?.backend,
    election: options.election,
    log,
  });
  const printMetrics = async (): Promise<string> => {
    const probed = await probes.all();
    const space = registrar?.space?.();
    const { jobBudget = DEFAULT_JOB_BUDGET, tls = null } = options;
    return exporter.print({
      ...probed,
      tls,
      reloadFailures: options.reloadFailures,
      state: leadershipStatus().type === 'leading' ? state : null,
      isContending: leadership.isContending,
      masters: hasStandbys && leadership.isElected ? roster.list() : [],
      jobs: jobFiguresOf(jobs?.list() ?? [], nowMs()),
      registry:
        space === undefined
          ? null
          : {
              ...space,
              budgetBytes: totalBudgetBytes(jobBudget, space),
              principalBudgetBytes: principalBudgetBytes(jobBudget, space),
            },
    });
  };
  const served = { state, driver, history, metrics, printMetrics, recentUse, version, log, level, onFault, nowMs };
  handlers.routes = createRoutes({
    transportName: options.transport.name,
    sorterStatus: options.sorterStatus,
    ...served,
    ...routeOptions(options),
    access: routeAccess(options, membership, tokens),
    membership,
    address: outerAddress(options, masterInfo),
    leadershipStatus,
    roster,
    electionServers: probes.electionServers,
    jobRoutes: (access) => jobRoutes({ state, access, leadershipStatus, jobs, store }),
  });
  log('info', 'master listening', { address: masterInfo.pid, id: masterInfo.id, engine: state.allocator.engineName });
  const failed = leadership.begin().then(
    () => null,
    (error: unknown) => ({ error }),
  );
  const failure = options.election === undefined ? await failed : null;
  if (failure !== null) {
    await close();
    throw failure.error;
  }
  if (hasStandbys) void roster.watch();
  const whitelist = options.whitelist === undefined ? null : watchHosts(options.whitelist, driver, log);
  const handover = new Handover(state, log);
  const restarts = watchForRestart({
    nowMs,
    timeOfDayMs: options.clock === undefined ? Date.now : nowMs,
    isLeading: () => leadership.isElected,
    isHandoverDue: () => handover.isDue(nowMs(), roster.standbySinceMs),
    restart: options.onRestart,
    log,
  });
  const stop = async (flushMs?: number): Promise<void> => {
    restarts.stop();
    whitelist?.stop();
    await close(flushMs);
    log('info', 'master stopped');
  };
  const firstInvitation = async (): Promise<string | null> => {
    if (membership === null || membership.members.some(({ kind }) => kind === 'agent')) return null;
    return agentCommand(outerAddress(options, masterInfo), await membership.invite('agent', undefined));
  };
  const address = hostPort(masterInfo.address?.ip ?? options.host, masterInfo.port);
  return { address, masterInfo, firstInvitation, updateAccess, close: stop };
}
