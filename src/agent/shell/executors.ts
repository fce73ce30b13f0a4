/**
 * Runs the executors of an agent as processes: launches, kills and reports them. The exit of an executor is reported
 * after its last messages were processed, so that its final updates count.
 */
import { isAbsolute } from 'node:path';
import { MeteError } from '../../base/errors.js';
import { exitOfError } from '../../base/start-error.js';
import { sleep } from '../../base/wait.js';
import { adoptContainer } from '../../containers/processes/adopt.js';
import type { ResourceLimits } from '../../containers/cgroups/cgroup-files.js';
import type { ContainerGroup } from '../../containers/cgroups/cgroups.js';
import type { Container, ContainerOptions, FoundContainer } from '../../containers/container.js';
import { type Containerizer, containerizerFor } from '../../containers/containerizer.js';
import { type Fetcher, type FetchOptions, isSent } from '../../containers/sandbox/fetcher.js';
import { type Command, commandOf } from '../../containers/launch/command.js';
import { loginVariables } from '../../containers/launch/login-variables.js';
import { childSoftLimit } from '../../containers/launch/open-files.js';
import { findLauncher } from '../../containers/launch/program.js';
import { LaunchTurns } from '../../containers/launch/launch-turns.js';
import { logsOf } from '../../containers/sandbox/log-folder.js';
import { linkVolumes, openVolumes } from '../../containers/sandbox/persistent-volumes.js';
import { guardRun } from '../../containers/sandbox/guards.js';
import { createDirectory, markEnd } from '../../containers/sandbox/sandbox.js';
import { obstacleTo } from '../../containers/launch/start-failure.js';
import { withRlimits } from '../../containers/launch/rlimits.js';
import { type User, userToRunAs } from '../../containers/launch/users.js';
import { createMesosContainerizer } from '../../containers/mesos-containerizer.js';
import type { Marks } from '../../containers/processes/members.js';
import type { ProcessEntry } from '../../containers/processes/proc.js';
import { readMembers, readUsages, type Usage } from '../../containers/processes/usage.js';
import { hasImage } from '../../protocol/container-images.js';
import { isRange, rangeOf } from '../../protocol/messages/ranges.js';
import type { ContainerId } from '../../protocol/schema/schema.js';
import type { LaunchExecutor } from '../core/events.js';
import type { CoreAccess } from './core-access.js';
import type { Isolation } from './isolation.js';
import { HostedExecutor, HostedExecutors, type HostedExecutorsOptions } from './hosted-executors.js';
import type { TaskSecrets } from './task-secrets.js';
import { codeDirectoryOf, pathWithProgram, type WorkDir } from './work-dir.js';
import { checkLinkable } from './volumes.js';

export interface ExecutorsOptions extends Pick<CoreAccess, 'push' | 'now'> {
  readonly workDir: WorkDir;
  readonly fetcher: Fetcher;
  readonly switchUser: boolean;
  /** Additional variables for an executor. */
  readonly environment?: (effect: LaunchExecutor) => Readonly<Record<string, string>>;
  /** In order of preference; absent: only `mesos`, without images. */
  readonly containerizers?: readonly Containerizer[] | undefined;
  readonly secrets: TaskSecrets;
  /** Null: containers are not isolated. */
  readonly isolation?: Isolation | null;
  /** Only containers with images get control groups. */
  readonly isolatesOnlyImages?: boolean | undefined;
  /** Whether the executor of a container is still connected. */
  readonly isLinked: (containerId: ContainerId) => boolean;
  readonly launched?: (effect: LaunchExecutor, error?: string) => void;
  /** The command hosts that run the executors of command tasks; absent: each is a process of its own. */
  readonly hosting?: Pick<HostedExecutorsOptions, 'hosts' | 'state' | 'link' | 'mayRunAs'>;
}

/** An exited executor of the former run, with an optional reason. */
export interface Gone {
  readonly containerId: ContainerId;
  readonly message?: string;
}

/** The executors found after a restart: running and exited ones. */
export interface Leftovers {
  readonly alive: readonly FoundContainer[];
  /** Executors of command tasks that run in a command host. */
  readonly hosted: readonly ContainerId[];
  readonly gone: readonly Gone[];
}

/** How long to wait for the last messages of an exited executor. */
const LAST_MESSAGES_MS = 1000;
const POLL_MS = 5;

/** A container from its launch request on. */
interface Entry {
  container: Container | null;
  /** Aborted when the container is destroyed, which cancels the preparation of the launch. */
  readonly giveUp: AbortController;
  readonly over: Promise<void>;
}

function environmentOf(
  effect: LaunchExecutor,
  workDir: WorkDir,
  user: User | null,
  openFiles: number | null,
): Record<string, string> {
  const { environment } = effect;
  return {
    ...(hasImage(effect.executorInfo.container) ? {} : loginVariables(user, effect.directory)),
    METE_CACHE_DIR: codeDirectoryOf(workDir, user),
    // Node raises its own limit. The executor lowers it for commands.
    ...(openFiles === null ? {} : { METE_OPEN_FILES: String(openFiles) }),
    ...environment,
    PATH: pathWithProgram(workDir, environment['PATH']),
  };
}

/**
 * Replaces the command `mete` with this program, started directly, since a script in the work directory cannot be
 * executed if that is mounted noexec. Null for other commands. Throws MeteError if the user cannot read the program.
 */
function ownProgram(command: Command, { program }: WorkDir, user: User | null): Command | null {
  if (command.shell || command.value !== 'mete') return null;
  const [execPath = '', ...args] = program;
  const script = args.findLast(isAbsolute);
  const obstacle = script === undefined || user === null ? null : obstacleTo(script, user, 'read');
  if (obstacle !== null) {
    const reason = `the executor cannot be started: ${obstacle.reason}`;
    const hint = `install mete where all users can read it (/opt/mete), or ${obstacle.hint}`;
    throw new MeteError('NOT_AVAILABLE', { field: 'user', value: user?.name, reason, hint });
  }
  return { shell: false, value: execPath, arguments: [...program, ...command.arguments.slice(1)] };
}

/** Fetches the URIs of an executor's command into its sandbox. */
async function fetchUris(
  fetcher: Fetcher,
  { executorInfo, containerId, frameworkInfo }: LaunchExecutor,
  where: Omit<FetchOptions, 'uris'>,
): Promise<void> {
  const uris = executorInfo.command?.uris ?? [];
  if (uris.length === 0) return;
  try {
    if (uris.some(isSent)) createDirectory(logsOf(where.directory), where.user);
    await fetcher.fetch({ uris, principal: frameworkInfo.principal, ...where });
  } catch (error) {
    throw new Error(`Failed to fetch all URIs for container '${containerId}': ${(error as Error).message}`);
  }
}

/** Whether the command host runs the executor. It is the only one that starts commands in images. */
function isHosted(effect: LaunchExecutor, isShared = false): boolean {
  const { startsContainers, task, executorInfo } = effect;
  return startsContainers === true || (task !== null && (isShared || hasImage(executorInfo.container)));
}

/** Creates the control group of a container, if it gets one. */
function groupFor(
  effect: LaunchExecutor,
  { hasOwnGroups }: Containerizer,
  { isolation, isolatesOnlyImages = false }: ExecutorsOptions,
): ContainerGroup | undefined {
  const startsImage = effect.startsImages === true || hasImage(effect.executorInfo.container);
  if (hasOwnGroups || (isolatesOnlyImages && !startsImage)) return undefined;
  return isolation?.enter(effect.containerId, !startsImage);
}

async function start(
  effect: LaunchExecutor,
  options: ExecutorsOptions,
  containerizers: readonly Containerizer[],
  openFiles: number | null,
  signal: AbortSignal,
): Promise<Container> {
  const { workDir } = options;
  const { containerId, directory, executorInfo } = effect;
  const { container } = executorInfo;
  const containerizer = containerizerFor(containerizers, container);
  const command = commandOf(executorInfo.command ?? {});
  const user = userToRunAs(effect.user ?? undefined, options.switchUser);
  const own = ownProgram(command, workDir, user);
  guardRun(workDir.path, directory, user);
  const { command: info = {}, resources = [] } = executorInfo;
  const { secrets } = options;
  const resolveSecret = secrets.resolverOf(effect.frameworkInfo);
  const createFiles = () => secrets.createFiles({ containerId, directory, user }, container, resolveSecret);
  const secretFiles = hasImage(container) ? createFiles() : undefined;
  const child: ContainerOptions = {
    containerId,
    command: own ?? (hasImage(container) ? command : withRlimits(command, container)),
    directory,
    environment: {
      ...environmentOf(effect, workDir, user, openFiles),
      ...options.environment?.(effect),
      ...secrets.environmentOf(effect),
    },
    user,
    openFiles: own === null ? openFiles : null,
    hasPipes: own === null,
    group: groupFor(effect, containerizer, options),
    prepareSandbox: async () => {
      if (secretFiles === undefined) createFiles();
      await fetchUris(options.fetcher, effect, { directory, user, signal });
      if (hasImage(container)) return;

      // The tasks of a group may have images.
      if (executorInfo.type !== 'DEFAULT') checkLinkable(resources);
      linkVolumes(openVolumes(workDir.path, resources, directory), directory);
    },
  };
  const { group } = child;
  const about = { containerId, container, command: info, resources, devices: effect.devices };
  const request = { ...about, group, directory, user, signal, resolveSecret, secretFiles };
  return containerizer.start(child, request);
}

function sumOf(usages: Iterable<Usage>): Usage {
  const sum = { processes: 0, userSeconds: 0, systemSeconds: 0, memoryBytes: 0 };
  for (const usage of usages) {
    sum.processes += usage.processes;
    sum.userSeconds += usage.userSeconds;
    sum.systemSeconds += usage.systemSeconds;
    sum.memoryBytes += usage.memoryBytes;
  }
  return sum;
}

function adoptBy(containerizers: readonly Containerizer[], found: FoundContainer, group?: ContainerGroup): Container {
  for (const containerizer of containerizers) {
    const container = containerizer.adopt(found, group);
    if (container !== null) return container;
  }
  return adoptContainer(found, group);
}

/** One for all containers, since the default reason collects a stack trace each time. */
const DESTROYED = new DOMException('the container is destroyed', 'AbortError');

/** Starts or adopts containers, waits for their exit, and reports both to the core. */
export class Executors {
  private readonly entries = new Map<ContainerId, Entry>();
  private readonly launchTurns = new LaunchTurns();
  private readonly openFiles = childSoftLimit();
  private readonly containerizers: readonly Containerizer[];
  private readonly hosted: HostedExecutors | undefined;

  constructor(private readonly options: ExecutorsOptions) {
    const { hosting, fetcher, containerizers = [createMesosContainerizer()] } = options;
    const runsRanges = findLauncher() !== null;
    this.containerizers = containerizers;
    this.hosted =
      hosting &&
      new HostedExecutors({
        ...options,
        ...hosting,
        containerizers,
        openFiles: this.openFiles,
        started: (process) => this.started(process, process.containerId as ContainerId),
        fetch: (effect, user, signal) => {
          const range = runsRanges && effect.task !== null && isRange(effect.task) ? rangeOf(effect.task) : null;
          return fetchUris(fetcher, effect, { directory: effect.directory, user, signal, range });
        },
      });
  }

  get count(): number {
    return this.entries.size;
  }

  launch(effect: LaunchExecutor): void {
    this.enter(effect.containerId, null, (entry) => this.launchContainer(effect, entry));
  }

  /** Adopts a container of a former run. `isUnknown`: its process is not yet known to the core. */
  adopt(found: FoundContainer, isUnknown: boolean): void {
    const containerId = found.containerId as ContainerId;
    const group = this.options.isolation?.takeOver(containerId);
    const container = adoptBy(this.containerizers, found, group);
    if (isUnknown) this.started(container, containerId);
    this.enter(containerId, container, (entry) => this.awaitExit(container, entry, containerId));
  }

  /** Adopts the executor of a command task, which runs in a command host. */
  adoptHosted(containerId: ContainerId): void {
    const { hosting, isolation } = this.options;
    const executor = hosting?.state.containers.get(containerId);
    if (this.hosted === undefined || executor === undefined) return;
    const container = this.hosted.adopt(executor, isolation?.takeOver(containerId));
    this.enter(containerId, container, (entry) => this.awaitExit(container, entry, containerId));
  }

  /** Changes the limits of containers that do not have a control group of the agent. */
  resize(containerId: ContainerId, limits: () => ResourceLimits): void {
    this.containerOf(containerId)?.resize?.(limits());
  }

  /** Undefined unless it is running. */
  containerOf(containerId: ContainerId): Container | undefined {
    return this.entries.get(containerId)?.container ?? undefined;
  }

  destroy(containerId: ContainerId): void {
    const entry = this.entries.get(containerId);
    if (entry === undefined || entry.giveUp.signal.aborted) return;
    entry.giveUp.abort(DESTROYED);
    void entry.container?.destroy();
  }

  /** Kills all containers except those of `keep`; resolves when they are gone. */
  async destroyAll(keep: ReadonlySet<ContainerId> = new Set()): Promise<void> {
    const over: Promise<void>[] = [];
    for (const [containerId, entry] of this.entries) {
      if (keep.has(containerId)) {
        entry.container?.release();
        continue;
      }
      this.destroy(containerId);
      over.push(entry.over);
    }
    await Promise.all(over);
  }

  usage(): Usage {
    return sumOf(this.usages().values());
  }

  /** Usage of each running container. */
  usages(): ReadonlyMap<ContainerId, Usage> {
    const marks = this.marks();
    return marks.size === 0 ? new Map<ContainerId, Usage>() : readUsages(marks);
  }

  /** The processes of each running container. */
  members(): ReadonlyMap<ContainerId, readonly ProcessEntry[]> {
    return readMembers(this.marks());
  }

  private marks(): Map<ContainerId, Marks> {
    const marks = new Map<ContainerId, Marks>();
    for (const [id, { container }] of this.entries) if (container !== null) marks.set(id, container.marks());
    return marks;
  }

  private enter(containerId: ContainerId, container: Container | null, run: (entry: Entry) => Promise<void>): void {
    const entry: Entry = {
      container,
      giveUp: new AbortController(),
      over: Promise.resolve().then(async () => {
        await run(entry);
        this.entries.delete(containerId);
      }),
    };
    this.entries.set(containerId, entry);
  }

  private async launchContainer(effect: LaunchExecutor, entry: Entry): Promise<void> {
    await this.launchTurns.next();
    const { options, hosted, containerizers } = this;
    const { push, now } = options;
    const { containerId, executorInfo } = effect;
    const { signal } = entry.giveUp;
    try {
      if (hosted !== undefined && isHosted(effect, options.hosting?.state.config.sharedCommandExecutor)) {
        const containerizer = containerizerFor(containerizers, executorInfo.container);
        entry.container = await hosted.start(effect, groupFor(effect, containerizer, options), signal);
      } else {
        entry.container = await start(effect, options, containerizers, this.openFiles, signal);
      }
    } catch (error) {
      options.launched?.(effect, (error as Error).message);
      options.isolation?.leave(containerId);
      options.secrets.removeFiles(containerId);
      options.fetcher.ended(effect.directory);
      const { message } = error as Error;
      push({ type: 'ExecutorFailedToStart', at: now(), containerId, message, ...exitOfError(error) });
      return this.release(containerId);
    }
    options.launched?.(effect);
    if (!(entry.container instanceof HostedExecutor)) this.started(entry.container, containerId);
    await this.awaitExit(entry.container, entry, containerId);
  }

  private started({ pid, startTicks }: Pick<Container, 'pid' | 'startTicks'>, containerId: ContainerId): void {
    this.options.push({ type: 'ExecutorStarted', at: this.options.now(), containerId, pid, startTicks });
  }

  private async awaitExit(container: Container, entry: Entry, containerId: ContainerId): Promise<void> {
    const { push, now, isolation, secrets } = this.options;
    if (entry.giveUp.signal.aborted) void container.destroy();
    const status = await container.ended;
    secrets.removeFiles(containerId);
    isolation?.checkMemoryLimit(containerId);
    isolation?.leave(containerId);
    markEnd(container.directory);
    this.options.fetcher.ended(container.directory);
    // All messages of a hosted executor precede its exit.
    if (!(container instanceof HostedExecutor)) await this.awaitLastMessages(containerId);
    push({ type: 'ExecutorExited', at: now(), containerId, status });
    await this.release(containerId);
  }

  private async awaitLastMessages(containerId: ContainerId): Promise<void> {
    const endMs = performance.now() + LAST_MESSAGES_MS;
    // HTTP calls use separate connections and may still be unread when the event stream is closed.
    do await sleep(POLL_MS);
    while (this.options.isLinked(containerId) && performance.now() < endMs);
  }

  private async release(containerId: ContainerId): Promise<void> {
    await Promise.all(this.containerizers.map((containerizer) => containerizer.release(containerId)));
  }
}
