/**
 * Starts an agent process: core, transport, executors, checkpoint and HTTP endpoints. All decisions are in the core.
 * When the agent exits, all its processes have ended before or wait for its restart.
 */
import { randomInt } from 'node:crypto';
import { basename, join } from 'node:path';
import type { LogFunction } from '../../base/core.js';
import { invalid, stackText } from '../../base/errors.js';
import { atMost } from '../../base/wait.js';
import { textOrFile } from '../../platform/settings/value-types.js';
import type { ContainerId } from '../../protocol/schema/schema.js';
import { CHECKPOINT_FORM } from '../../protocol/stored/checkpoint.js';
import type { Resources } from '../../resources/resources.js';
import { createRealClock } from '../../platform/runner/clock.js';
import { createLoggingLevel, raisedLog } from '../../platform/telemetry/logging-level.js';
import { readBootId } from '../../platform/system/system.js';
import { hostPort, type Listener } from '../../platform/transport/transport.js';
import type { Cgroups } from '../../containers/cgroups/cgroups.js';
import { SentFolders } from '../../containers/folders/sent-folders.js';
import { DEFAULT_LIMITS } from '../../containers/sandbox/fetcher.js';
import { createMesosContainerizer } from '../../containers/mesos-containerizer.js';
import { canSwitchUser } from '../../containers/launch/users.js';
import { type MasterWatch, watchAddress } from '../../platform/ha/master-watch.js';
import type { AgentConfig } from '../core/config.js';
import { graceMsOf } from '../core/shutdown.js';
import { type AgentState, waitingContainers } from '../core/state.js';
import { freeReserved } from './disk-reserve.js';
import { watchDisk } from './disk-watch.js';
import { type AgentDriver, driveAgent, type Exit, type StopMode } from './drive-agent.js';
import { describeAgent, listensEverywhere } from './agent-info.js';
import { type AgentHandlers, openListener } from './agent-listener.js';
import { ClusterAcls } from './cluster-acls.js';
import { CommandHosts } from './command-hosts.js';
import { modelAttributes, withDevices } from './devices.js';
import { withTokenKey } from './executor-authentication.js';
import { outdatedExecutors } from './outdated-executors.js';
import { containersOf, forgetRun, type FormerRun, openFormerRun } from './recover-containers.js';
import { completeResources, namedResources, readMachine } from './resources.js';
import { openAccess } from './operator-access.js';
import { createRoutes } from './routes.js';
import { defaultRuntimeDir, prepareRuntimeDir } from './runtime-dir.js';
import { openAgentCgroups } from './isolation.js';
import { guardFormerDirectories } from './former-guards.js';
import { createSandboxGc, type SandboxGc } from './sandbox-gc.js';
import { openSecrets } from './task-secrets.js';
import { openTaskUsers } from './task-users.js';
import { prepareWorkDir, type WorkDir } from './work-dir.js';
import { StandaloneContainers } from './v1/standalone-containers.js';
import { lockWorkDir, type WorkDirLock } from './work-dir-lock.js';
import type { AgentOptions } from './agent-options.js';
import { recoverAgent } from './recover-agent.js';

export type Ended = Pick<Exit, 'reason' | 'code'>;

export interface RunningAgent {
  /** The advertised `host:port`. */
  readonly address: string;
  readonly workDir: string;
  /** Resolves when the agent has exited, with the exit code for its process. */
  readonly ended: Promise<Ended>;
  /**
   * Stops the agent and resolves when it has exited. Executors are shut down gracefully (`end`, the default;
   * `unregister` also removes the agent from the master), or those of checkpointing frameworks keep running and wait
   * for it (`leave`).
   */
  close(how?: StopMode): Promise<void>;
}

/** Extra time for a shutdown beyond the grace period of the executors. */
const MARGIN_MS = 5000;
/** Exit code after a fatal error. */
const FAILED = 70;

function readMaster(master: string): string {
  const address = textOrFile(master, 'master');
  if (/^(\[[^\]]+\]|[^:/\s]+):\d{1,5}$/.test(address)) return address;
  const hint = 'use host:port, or file:// and the path of a file that contains host:port';
  throw invalid('master', address, 'it is not an address', hint);
}

function watchOf(master: string | MasterWatch): MasterWatch {
  return typeof master === 'string' ? watchAddress(readMaster(master)) : master;
}

function resourcesOf(options: AgentOptions, workDir: string): Resources {
  const cpuset = options.imageIsolation?.cpuset ?? options.isolation?.cpuset;
  const { value, names } = namedResources(options.resources);
  return withDevices(completeResources(value, names, readMachine(workDir, cpuset)), options.devices?.all ?? []);
}

function configOf(options: AgentOptions, port: number, workDir: string, startMs: number): AgentConfig {
  const devices = options.devices?.all ?? [];
  const attributes = [...(options.attributes ?? []), ...modelAttributes(devices)];
  const { info, ip, advertisedIp } = describeAgent({ ...options, attributes }, port);
  const { switchUser = canSwitchUser() } = options.core;
  return {
    ...options.core,
    release: options.version,
    agentInfo: info,
    resources: resourcesOf(options, workDir),
    devices,
    workDir,
    seed: randomInt(2 ** 32),
    // Executors run on this machine, so they use the bound port.
    endpoint: hostPort(listensEverywhere(options.host) ? ip : options.host, port),
    advertisedIp,
    switchUser,
    isRoot: canSwitchUser(),
    confines: switchUser && canSwitchUser() && options.taskUids !== undefined,
    isolates: options.isolation !== undefined || options.containerizers !== undefined,
    recover: options.recover === 'cleanup' ? 'cleanup' : 'reconnect',
    startMs,
  };
}

/**
 * Starts an agent and resolves when it listens. Throws MeteError: ADDRESS_IN_USE; ALREADY_EXISTS if another agent uses
 * the work directory; INVALID_ARGUMENT, also for a forbidden reconfiguration; CHECKPOINT_… for errors of the
 * checkpoint.
 */
export async function startAgent(options: AgentOptions): Promise<RunningAgent> {
  if (typeof options.master === 'string') readMaster(options.master);
  const workDir = prepareWorkDir(options.workDir, options.program);
  const runtimeDir = prepareRuntimeDir(options.runtimeDir ?? defaultRuntimeDir(), workDir.path);
  const lock = await lockWorkDir(workDir.path, workDir.metaDirectory, (text) => options.log('warn', text));
  try {
    const { strict = true, bootId = readBootId(), log, onStep } = options;
    const damage = (error: string): void => log('error', 'skipping a corrupted part of the checkpoint', { error });
    const onRecordFailure = (error: Error): void => log('warn', 'failed to record a process', { error: error.message });
    const cgroups = await openAgentCgroups(options, runtimeDir);
    const makeRoom = (bytes: number): boolean => freeReserved(workDir.path, bytes);
    const kept = { strict, bootId, runtimeDir, damage, onRecordFailure, onStep, makeRoom };
    const former = await openFormerRun(workDir.metaDirectory, kept);
    const hosts = await openHosts(workDir, bootId, options);
    try {
      const access = withTokenKey(options.access ?? {}, workDir.metaDirectory);
      return await startIn({ workDir, lock, former, cgroups, hosts }, { ...options, access });
    } catch (error) {
      await hosts.close();
      await former.store.close();
      throw error;
    }
  } catch (error) {
    lock.release();
    throw error;
  }
}

function openHosts({ metaDirectory, program }: WorkDir, bootId: string, options: AgentOptions): Promise<CommandHosts> {
  const { version, log } = options;
  return CommandHosts.open({ directory: join(metaDirectory, 'commands'), program, bootId, version, log });
}

/** The resources that an agent holds on its machine. */
interface Held {
  readonly workDir: WorkDir;
  readonly lock: WorkDirLock;
  readonly former: FormerRun;
  readonly cgroups: Cgroups | null;
  readonly hosts: CommandHosts;
}

async function startIn({ workDir, lock, former, cgroups, hosts }: Held, options: AgentOptions): Promise<RunningAgent> {
  const { version, logFile, containerizers = [createMesosContainerizer()] } = options;
  const inHosts = outdatedExecutors(hosts.oldestVersion(), options);
  if (inHosts !== null) throw inHosts;

  const level = createLoggingLevel(options.log);
  const log = raisedLog(options.log, () => level.current);
  const master = watchOf(options.master);
  const handlers: AgentHandlers = {};
  const onFault = (error: unknown): void => log('error', 'request handler failed', { error: stackText(error) });
  const listener = await openListener(options, former, handlers, onFault);
  const clock = createRealClock();
  const deniesDevices = cgroups?.filtersDevices ?? false;
  const newBootId = former.rebooted ? former.bootId : null;
  const config = { ...configOf(options, listener.port, workDir.path, clock.nowMs()), deniesDevices, newBootId };
  const recovered = recoverAgent(config, former, cgroups, hosts, options);
  const { state, leftovers } = await recovered.catch(async (error: unknown) => {
    await listener.close('the agent failed to start');
    throw error;
  });
  const removeUsers = openTaskUsers(workDir, options.taskUids, log);
  let exit!: (exit: Exit) => void;
  const exited = new Promise<Exit>((resolve) => (exit = resolve));
  // An agent with an id has registered before, and has stored the ACLs if there are any.
  const awaitsMaster = state.info.id === undefined && (options.access?.realms?.size ?? 0) > 0;
  const acls = new ClusterAcls({
    directory: workDir.metaDirectory,
    own: options.access?.authorizer,
    awaitsMaster,
    isClosed: options.access?.isClosed,
    log,
  });
  const { access, withKey } = openAccess(state, { ...options.access, authorizer: acls });
  const secrets = openSecrets(workDir.path, options.secretDir, acls, containersOf(leftovers));
  const maxBytes = options.fetcherLimits?.maxCacheBytes ?? DEFAULT_LIMITS.maxCacheBytes;
  const folders = new SentFolders({ workDir: workDir.path, maxBytes, log });
  const driver = driveAgent({
    ...options,
    folders,
    state,
    clock,
    workDir,
    cgroups,
    containerizers,
    hosts,
    secrets,
    log,
    acls,
    withKey,
    store: former.store,
    onStoreFailure: (error) => exit(endWithoutStore(state, error)),
    onExit: exit,
  });
  handlers.driver = driver;
  // An executor with a process of its own shows its version only when it reconnects. After the first registration of
  // this release none can be too old, so no other client can stop the agent in this way.
  handlers.onOutdated = (theirs) => {
    const isAwaited = state.phase === 'RECOVERING' && leftovers.alive.length > 0 && former.store.form < CHECKPOINT_FORM;
    const error = isAwaited ? outdatedExecutors(theirs, options) : null;
    if (error !== null) exit({ reason: error.message, code: FAILED, forGood: false, keep: waitingContainers(state) });
  };
  void lock.lost.then((error) => exit(endWithoutStore(state, error)));
  const nowMs = (): number => clock.nowMs();
  const gc = startGc(options, workDir, state, folders, log);
  void guardFormerDirectories(workDir.path, log);
  const devices = { devices: state.devices, holdDevices: driver.holdDevices };
  const standalone = new StandaloneContainers({ workDir: workDir.path, containerizers, cgroups, secrets, ...devices });
  const where = { workDir: workDir.path, logFile, gc, containerizers, standalone, pruneImages: options.pruneImages };
  handlers.routes = createRoutes({
    state,
    driver,
    hosts,
    nowMs,
    version,
    ...where,
    folders,
    tls: options.tls,
    reloadFailures: options.reloadFailures,
    access,
    level,
    onFault,
  });
  driver.recover(leftovers);
  const stopDiskWatch = watchDisk(workDir.path, options.minFreeDiskBytes, (pressure) => {
    driver.setDiskPressure(pressure);
    gc.setPressure(pressure.hasPressure);
  });
  master.watch((address) => driver.detected(address));
  log('info', 'agent listens', { address: state.config.endpoint, resources: String(state.config.resources) });

  const unregister = (): void => driver.shutDown('unregister');
  if (options.handlesSignals !== false) process.on('SIGUSR1', unregister);
  const ended = exited.then(async (how) => {
    process.off('SIGUSR1', unregister);
    removeUsers();
    stopDiskWatch();
    gc.close();
    await standalone.close();
    await clearUp(how, driver, listener, former, log);
    await folders.close();
    await hosts.close();
    cgroups?.release();
    level.stop();
    lock.release();
    log('info', 'agent stopped', { reason: how.reason });
    return { reason: how.reason, code: how.code };
  });
  return {
    address: hostPort(describeAgent(options, listener.port).ip, state.info.port ?? listener.port),
    workDir: workDir.path,
    ended,
    async close(how = 'end') {
      driver.shutDown(how);
      const graceMs = [...state.containers.values()].map((executor) => graceMsOf(state, executor));
      await atMost(Math.max(0, ...graceMs) + MARGIN_MS, exited);
      const keep = how === 'leave' ? waitingContainers(state) : [];
      exit({ reason: 'shutdown timed out', code: 1, forGood: how === 'unregister', keep });
      await ended;
    },
  };
}

/** Starts the garbage collection, which skips sandboxes of active executors. */
function startGc(
  options: AgentOptions,
  workDir: WorkDir,
  state: AgentState,
  folders: SentFolders,
  log: LogFunction,
): SandboxGc {
  const isInUse = (directory: string): boolean => state.containers.has(basename(directory) as ContainerId);
  const { path, wasFull } = workDir;
  const { minFreeDiskBytes } = options;
  const gc = createSandboxGc({ ...options.gc, minFreeDiskBytes, workDir: path, isInUse, folders, log });
  if (wasFull) log('warn', 'the disk is full: removing sandboxes of ended executors', { directory: path });
  gc.start(wasFull);
  return gc;
}

/** Cleans up after the core has exited or timed out: kills all processes except executors that wait for the agent. */
async function clearUp(
  { forGood, keep }: Exit,
  driver: AgentDriver,
  listener: Listener,
  { store }: FormerRun,
  log: LogFunction,
): Promise<void> {
  if (keep.length > 0) log('info', 'executors keep running and wait for the agent', { executors: keep.length });
  await driver.executors.destroyAll(new Set(keep));
  await listener.close('the agent is shutting down');
  driver.stop();
  try {
    if (forGood) await forgetRun(store);
    await store.close();
  } catch (error) {
    log('error', 'failed to close the checkpoint', { file: store.path, error: stackText(error) });
  }
}

/**
 * A checkpoint failure other than a full disk stops the agent, since effects must not precede their records. Its
 * executors wait for its restart.
 */
function endWithoutStore(state: AgentState, error: unknown): Exit {
  return { reason: stackText(error), code: FAILED, forGood: false, keep: waitingContainers(state) };
}
