/**
 * Drives the agent's core: turns input from connections, executors and the master into events, and performs the
 * effects.
 */
import { approvesFramework, type Authorizer } from '../../authorizer/authorizer.js';
import { NO_AUDIT } from '../../base/audit.js';
import { defined } from '../../base/defined.js';
import type { Link, LinkHandlers } from '../../base/link.js';
import type { LinkId, LogFunction } from '../../base/core.js';
import { AGENT_EVENTS } from '../../protocol/messages/agent.js';
import { EXECUTOR_CALLS } from '../../protocol/messages/executor.js';
import type { AgentEvent as AgentMessage, ExecutorCall, MessageType } from '../../protocol/messages/messages.js';
import { hideSecrets } from '../../protocol/messages/hidden-secrets.js';
import { shortenMessage } from '../../protocol/messages/long-messages.js';
import { repairMessage } from '../../protocol/schema/repair.js';
import type { ContainerId } from '../../protocol/schema/schema.js';
import type { Clock } from '../../platform/runner/clock.js';
import { CoreLinks, type LinkEvent, type MessageLink } from '../../platform/runner/core-links.js';
import { createRunner, type PushResult } from '../../platform/runner/runner.js';
import { LINK_PATH } from '../../platform/transport/transport.js';
import type { Cgroups } from '../../containers/cgroups/cgroups.js';
import type { SentFolders } from '../../containers/folders/sent-folders.js';
import { createFetcher, type Fetcher } from '../../containers/sandbox/fetcher.js';
import { withholdOpenFiles } from '../../containers/launch/open-files.js';
import { markEnd } from '../../containers/sandbox/sandbox.js';
import type { AgentEffect, AgentEvent, LaunchExecutor, DiskPressure } from '../core/events.js';
import { reduceAgent } from '../core/reduce.js';
import type { AgentState } from '../core/state.js';
import type { AgentOptions } from './agent-options.js';
import type { CheckpointFiles } from './checkpoint-files.js';
import type { ClusterAcls } from './cluster-acls.js';
import type { CommandHosts } from './command-hosts.js';
import type { CoreAccess } from './core-access.js';
import { watchDevices } from './devices.js';
import { createExecutorAuthentication, type ExecutorAuthentication } from './executor-authentication.js';
import { createLaunchAudit, type LaunchAudit } from './launch-audit.js';
import { Executors, type Leftovers } from './executors.js';
import type { HostedExecutorsOptions } from './hosted-executors.js';
import { createIsolation, createResizer, type Isolation } from './isolation.js';
import { MemoryWatch } from './memory-watch.js';
import type { AgentAccess } from './operator-access.js';
import type { Out, Turn } from './held-effects.js';
import { OutputGate } from './write-ahead.js';
import { dropOverflow } from './slow-executors.js';
import { watchPorts } from './ports-watch.js';
import { noteOwner } from './sandbox-owners.js';
import { watchSandboxes } from './sandbox-watch.js';
import { TaskSecrets, type TaskSecretsOptions } from './task-secrets.js';
import { addQueuedVolumes, addVolumes, clearVolumes, markDestroyed, resumeClearing } from './volumes.js';
import type { WorkDir } from './work-dir.js';

export interface AgentDriverOptions extends Omit<AgentOptions, 'workDir'> {
  readonly state: AgentState;
  readonly clock: Clock;
  readonly workDir: WorkDir;
  /** Null: containers are not isolated. */
  readonly cgroups: Cgroups | null;
  /** Run the executors of command tasks. */
  readonly hosts: CommandHosts;
  readonly folders: SentFolders;
  readonly secrets: TaskSecretsOptions['secrets'];
  readonly acls: Authorizer & Pick<ClusterAcls, 'use'>;
  readonly withKey: AgentAccess['withKey'];
  readonly store: CheckpointFiles;
  /** The checkpoint failed. Effects that depend on it, and all later ones, are not performed. */
  readonly onStoreFailure: (error: unknown) => void;
  /** The core has exited. */
  readonly onExit: (exit: Exit) => void;
}

/** The exit of the core. */
export type Exit = Omit<Extract<AgentEffect, { type: 'Exit' }>, 'type'>;

export interface AgentDriver {
  /** Accepts a connection of an executor. */
  accept(link: Link): LinkHandlers;
  /** Adds a connection with its own message encoding: a stream of the v1 API. */
  open(link: MessageLink): LinkId;
  /** Handles a message on the connection of an executor. */
  receive(link: LinkId, message: ExecutorCall): PushResult;
  /** A connection added with `open` was closed. */
  gone(link: LinkId, reason: string): void;
  /** Sets the address of the leading master, or null. */
  detected(master: string | null): void;
  /** The first call: reports the executors of a former run, if any. */
  recover(leftovers: Leftovers): void;
  /** Sets the devices of a standalone container. */
  readonly holdDevices: (containerId: string, ids: readonly string[]) => void;
  readonly setDiskPressure: (pressure: DiskPressure) => void;
  shutDown(how: StopMode): void;
  readonly executors: Executors;
  counters(): Readonly<Record<string, number>>;
  stop(): void;
}

/**
 * How to stop an agent: keep its executors running (`leave`), kill them (`end`), or also unregister from the master
 * (`unregister`).
 */
export type StopMode = 'leave' | 'end' | 'unregister';

const TAKES: ReadonlySet<MessageType> = new Set([
  ...Object.keys(AGENT_EVENTS),
  ...Object.keys(EXECUTOR_CALLS),
] as MessageType[]);

/** Connects to masters. A newer attempt replaces an earlier one. */
function createConnector(
  { transport, transportToMaster = transport, limits, log }: AgentDriverOptions,
  links: CoreLinks<AgentMessage | ExecutorCall>,
  opened: (link: LinkId, master: string) => void,
  failed: () => void,
): (master: string) => Promise<void> {
  let attempts = 0;
  return async (master) => {
    const attempt = ++attempts;
    const { id, handlers } = links.reserve();
    const url = `ws://${master}${LINK_PATH}`;
    try {
      const link = await transportToMaster.connect({ url, handlers, ...defined({ limits }) });
      links.opened(id, link);
      if (attempt === attempts) opened(id, master);
      else link.close('replaced by a newer attempt');
    } catch (error) {
      log('warn', 'failed to connect to the master', { master, error: (error as Error).message });
      if (attempt === attempts) failed();
    }
  };
}

function authenticationOf({ state, access, log }: AgentDriverOptions): ExecutorAuthentication | null {
  const tokenKey = access?.tokenKey;
  if (tokenKey === undefined) return null;
  const refused = (remote: string, reason: string): void => log('warn', 'authentication failed', { remote, reason });
  return createExecutorAuthentication(state, tokenKey, access?.areTokensOptional === true, refused);
}

type Incoming = LinkEvent<AgentMessage | ExecutorCall>;

/** Rejects calls of executors with invalid tokens and disconnects them. */
function checked(
  auth: ExecutorAuthentication,
  push: (event: Incoming) => PushResult,
  close: (link: LinkId, reason: string) => void,
): (event: Incoming) => PushResult {
  return (event) => {
    const refusal = event.type === 'MessageReceived' ? auth.refusal(event.link, event.message as ExecutorCall) : null;
    if (refusal === null || event.type !== 'MessageReceived') return push(event);
    close(event.link, refusal);
    return 'accepted';
  };
}

/** Whether an effect prepares a running executor for tasks that are sent to it in the same turn. */
function precedesSends({ type }: Turn['rest'][number]): boolean {
  return type === 'LinkVolumes' || type === 'ConfineDevices';
}

/** Performs the effects of a turn after its checkpoint is written. */
function createTurnGate(
  { store, onStep, onStoreFailure, onDefect }: AgentDriverOptions,
  send: (link: LinkId, messages: readonly Out[]) => void,
  performOne: (effect: Turn['rest'][number]) => void,
  onStall: (isStalled: boolean) => void,
): OutputGate {
  return new OutputGate({
    store,
    onStall,
    perform: ({ sends, rest }) => {
      for (const effect of rest) if (precedesSends(effect)) performOne(effect);
      for (const { link, messages } of sends) {
        onStep?.(`send ${messages[0]?.type ?? ''}`);
        send(link, messages);
      }
      for (const effect of rest) {
        if (effect.type === 'Checkpoint' || precedesSends(effect)) continue;
        onStep?.(effect.type);
        performOne(effect);
      }
    },
    onFailure: onStoreFailure,
    onDefect,
  });
}

/** Adopts running executors of a former run and reports the others as exited. */
function report(
  { alive, hosted, gone }: Leftovers,
  { state, hosts }: AgentDriverOptions,
  executors: Executors,
  { push, now }: CoreAccess,
): void {
  for (const found of alive) {
    const known = state.containers.get(found.containerId as ContainerId)?.pid ?? null;
    executors.adopt(found, known === null);
  }
  for (const containerId of hosted) executors.adoptHosted(containerId);
  hosts.recovered();
  for (const exited of gone) {
    markEnd(state.containers.get(exited.containerId)?.directory ?? '');
    push({ type: 'ExecutorExited', at: now(), status: -1, ...exited });
  }
}

interface Helpers {
  readonly fetcher: Fetcher;
  readonly isolation: Isolation | null;
  readonly auth: ExecutorAuthentication | null;
  readonly secrets: TaskSecrets;
  readonly links: CoreLinks<AgentMessage | ExecutorCall>;
  readonly audit: LaunchAudit;
}

function executorsOf(
  { state, workDir, hosts, containerizers, isolation, acls }: AgentDriverOptions,
  { push, now }: CoreAccess,
  { auth, links, audit, ...own }: Helpers,
): Executors {
  const link: HostedExecutorsOptions['link'] = (open) => {
    const { id, handlers } = links.reserve();
    links.opened(id, open(handlers));
  };
  return new Executors({
    ...own,
    launched: audit.launched,
    hosting: { hosts, state, link, mayRunAs: (owner, user) => approvesFramework(acls, owner, 'RUN_TASK', user) },
    containerizers,
    isolatesOnlyImages: isolation === undefined,
    workDir,
    switchUser: state.config.switchUser,
    environment: (effect) => auth?.environment(effect) ?? {},
    push,
    now,
    isLinked: (containerId) => (state.containers.get(containerId)?.link ?? null) !== null,
  });
}

/**
 * Checks the memory limit before a terminal status of an executor is processed. The executor may not know that a
 * process was killed by the limit, and a command can succeed nevertheless: in `sort FILE | wc -l` only the status of
 * `wc` counts.
 */
function checkLimitFirst(isolation: Isolation, state: AgentState, event: Incoming): void {
  if (event.type !== 'MessageReceived') return;

  const { message } = event;
  if (message.type === 'EXECUTOR_UPDATE') {
    const executor = state.links.get(event.link);
    if (executor !== undefined) message.status = isolation.checkStatus(executor, message.status);
  } else if (message.type === 'EXECUTOR_SUBSCRIBE') {
    // Tasks may have ended while the agent was down.
    const executor = state.frameworks.get(message.frameworkId)?.executors.get(message.executorId);
    if (executor === undefined) return;
    for (const update of message.unacknowledgedUpdates ?? [])
      update.status = isolation.checkStatus(executor, update.status);
  }
}

function linksOf(
  log: LogFunction,
  now: () => number,
  push: (event: Incoming) => PushResult,
): CoreLinks<AgentMessage | ExecutorCall> {
  return new CoreLinks<AgentMessage | ExecutorCall>({
    accepts: TAKES,
    now,
    push,
    onLong: (link, { message, reason }) => {
      const instead = message.type === 'EXECUTOR_TO_FRAMEWORK' ? null : (shortenMessage(message) ?? message);
      if (instead !== message) log('warn', `${message.type} dropped or shortened: ${reason}`, { link });
      return instead;
    },
    onUnreadable: (link, { type }, error) => log('warn', `${type} not sent: ${error.message}`, { link }),
    // No buffer limit: a slow executor is not dead and ends with its process, and a lost master closes its connection.
    sendBufferBytes: () => Infinity,
    onInvalid(link, invalid) {
      const status = invalid.messageType === 'EXECUTOR_UPDATE' ? repairMessage(invalid) : null;
      if (status === null) return false;
      log('warn', `invalid fields in a status: ${invalid.error.message}`, { link });
      const event = { type: 'MessageReceived', at: now(), link, message: status as ExecutorCall } as const;
      return push(event) !== 'refused';
    },
    onRefused: (link, remote, error) => log('warn', `connection closed: ${error.message}`, { link, remote }),
  });
}

/** Starts the periodic checks of sandboxes, ports and devices; returns the functions that end them. */
function startWatches(options: AgentDriverOptions, core: CoreAccess, executors: Executors): (() => void)[] {
  return [
    watchSandboxes(options.sandboxLimits, core, options.folders),
    watchPorts(options.portLimits, { ...core, members: () => executors.members() }),
    watchDevices(options.devices?.check, core),
  ];
}

export function driveAgent(options: AgentDriverOptions): AgentDriver {
  const { state, clock, log, withKey } = options;
  const auth = authenticationOf(options);
  const secrets = new TaskSecrets(options);
  const launch = (effect: LaunchExecutor): void => {
    noteOwner(effect, options.workDir.path);
    executors.launch(effect);
  };
  const perform = (effect: Turn['rest'][number]): void => {
    if (effect.type === 'CloseLink') links.close(effect.link, effect.reason);
    else if (effect.type === 'Log') log(effect.level, effect.text, effect.fields);
    else if (effect.type === 'UseClusterAcls') options.acls.use(effect.acls);
    else if (effect.type === 'RevokeCertificates') options.onRevoked?.(effect.ids);
    else if (effect.type === 'ConnectMaster') void connect(effect.address);
    else if (effect.type === 'LaunchExecutor') launch(effect);
    else if (effect.type === 'ResizeExecutor') resize(effect);
    else if (effect.type === 'ConfineDevices') isolation?.confine(effect.containerId);
    else if (effect.type === 'DestroyExecutor') executors.destroy(effect.containerId);
    else if (effect.type === 'LinkVolumes') addVolumes(options, core, effect);
    else if (effect.type === 'RemoveVolumes') void clearVolumes(options, effect.volumes);
    else if (effect.type === 'Exit') options.onExit(effect);
  };
  const audit = createLaunchAudit(options.access?.audit ?? NO_AUDIT, state);
  const send = (link: LinkId, out: readonly Out[]): void =>
    links.send(link, secrets.deliver(link, dropOverflow(out, link, links.waitingBytesOf(link), options)).map(withKey));
  const onStall = (isStalled: boolean): void => core.push({ type: 'CheckpointStalled', at: core.now(), isStalled });
  const gate = createTurnGate(options, audit.watched(send), perform, onStall);
  const runner = createRunner<AgentState, AgentEvent, AgentEffect, Out>({
    core: { reduce: reduceAgent },
    state,
    clock,
    perform: (turn) => {
      for (const effect of turn.rest) if (effect.type === 'RemoveVolumes') markDestroyed(options, effect.volumes);
      gate.pass(turn);
    },
    onDefect: options.onDefect,
  });
  const core: CoreAccess = {
    state,
    push: (event) => void feed(event),
    now: () => runner.now(),
    warn: (text, error) => log('warn', text, { error: error.message }),
  };
  const memory = new MemoryWatch({ ...core, members: () => executors.members() });
  const feed = (event: AgentEvent): PushResult => {
    memory.precede(event);
    if (event.type === 'ExecutorStarted') addQueuedVolumes(options, core, event.containerId);
    return runner.push(event);
  };
  const isolation = options.cgroups === null ? null : createIsolation(options.cgroups, core);
  const push = (event: Incoming): PushResult => {
    if (event.type === 'MessageReceived') hideSecrets(event.message);
    if (isolation !== null) checkLimitFirst(isolation, state, event);
    return feed(event);
  };
  const guarded = auth === null ? push : checked(auth, push, (link, reason) => links.close(link, reason));
  const links = linksOf(log, core.now, guarded);
  const connect = createConnector(
    options,
    links,
    (link, master) => runner.push({ type: 'MasterLinkOpened', at: runner.now(), link, master }),
    () => runner.push({ type: 'MasterUnreachable', at: runner.now() }),
  );
  // The checkpoint is open at this point.
  withholdOpenFiles();
  const store = { master: () => state.master, tls: options.tls ?? null };
  const fetcher = createFetcher(options.workDir.fetchDirectory, options.fetcherLimits, store, options.folders);
  const executors = executorsOf(options, core, { fetcher, isolation, auth, links, secrets, audit });
  const resize = createResizer({ state, isolation, executors });
  const watchEnds = [...startWatches(options, core, executors), memory.start()];

  return {
    executors,
    accept: (link) => {
      const { id, handlers } = links.reserve();
      links.opened(id, link);
      runner.push({ type: 'LinkOpened', at: runner.now(), link: id, remote: link.remote });
      return auth === null ? handlers : auth.guard(id, handlers, link.local);
    },
    open: (link) => links.openMessageLink(link),
    receive: (link, message) => push({ type: 'MessageReceived', at: runner.now(), link, message }),
    gone: (link, reason) => links.gone(link, reason),
    detected: (master) => void runner.push({ type: 'MasterDetected', at: runner.now(), master }),
    recover: (leftovers) => {
      runner.push({ type: 'RecoveryBegan', at: runner.now() });
      report(leftovers, options, executors, core);
      void resumeClearing(options, core);
    },
    setDiskPressure: (pressure) => void runner.push({ type: 'DiskPressureChanged', at: runner.now(), ...pressure }),
    holdDevices: (containerId, ids) =>
      void runner.push({ type: 'StandaloneDevices', at: runner.now(), containerId, ids }),
    shutDown: (how) => {
      const mode = { unregister: how === 'unregister', keepExecutors: how === 'leave' };
      runner.push({ type: 'ShutdownRequested', at: runner.now(), ...mode });
    },
    counters: () => ({
      ...links.counters,
      ...runner.counters,
      links: links.count,
      waiting: runner.waiting,
      ...fetcher.figures(),
    }),
    stop() {
      for (const end of watchEnds) end();
      gate.close();
      isolation?.stop();
      links.closeAll('the agent is shutting down');
      runner.stop();
    },
  };
}
