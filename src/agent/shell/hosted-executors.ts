/**
 * Containers of command tasks. Sandbox, fetched files, user and control group are prepared here; executor and command
 * run in the command host (command-hosts.ts).
 */
import { chmodSync } from 'node:fs';
import type { FrameworkOwner } from '../../authorizer/authorizer.js';
import { withFields } from '../../base/with-fields.js';
import type { Link, LinkHandlers } from '../../base/link.js';
import type { HostedContainer, HostedProcess, NestedContainer } from '../executor/protocol/messages.js';
import type { ContainerGroup } from '../../containers/cgroups/cgroups.js';
import type { Container } from '../../containers/container.js';
import { type Containerizer, containerizerFor, type ContainerSetup, setupOf } from '../../containers/containerizer.js';
import { CONTAINER_VARIABLE, type Marks } from '../../containers/processes/members.js';
import { linkVolumes, openVolumes } from '../../containers/sandbox/persistent-volumes.js';
import { isSent } from '../../containers/sandbox/fetcher.js';
import { guardGroup, guardRun } from '../../containers/sandbox/guards.js';
import { logsOf } from '../../containers/sandbox/log-folder.js';
import { createDirectory, createSandbox } from '../../containers/sandbox/sandbox.js';
import { canSwitchUser, type User, userToRunAs } from '../../containers/launch/users.js';
import { hasImage } from '../../protocol/container-images.js';
import type { ContainerId } from '../../protocol/schema/schema.js';
import { devicesOfTask } from '../core/device-state.js';
import type { LaunchExecutor } from '../core/events.js';
import { describeLaunch } from '../core/launch.js';
import type { AgentState, Executor } from '../core/state.js';
import { taskToRun, userOfGrouped } from '../core/task-users.js';
import type { CommandHosts, GivenTask, HostedEvents, NestedRequest } from './command-hosts.js';
import type { TaskSecrets } from './task-secrets.js';
import { pathWithProgram, type WorkDir } from './work-dir.js';
import type { Isolation } from './isolation.js';
import { checkLinkable } from './volumes.js';

export interface HostedExecutorsOptions {
  readonly hosts: CommandHosts;
  readonly containerizers: readonly Containerizer[];
  readonly secrets: TaskSecrets;
  readonly state: AgentState;
  readonly isolation?: Isolation | null;
  readonly workDir: WorkDir;
  readonly switchUser: boolean;
  /** Soft limit of open files for commands; null: inherited. */
  readonly openFiles: number | null;
  /** Whether the ACLs permit a principal to run tasks as a user. */
  readonly mayRunAs: (owner: FrameworkOwner, user: string) => boolean;
  /** Opens the link between an executor and the core. */
  readonly link: (open: (handlers: LinkHandlers) => Link) => void;
  readonly started: (process: HostedProcess) => void;
  readonly fetch: (effect: LaunchExecutor, user: User | null, signal: AbortSignal) => Promise<void>;
}

/** The container of a command. `pid` is 0 until the command is started. */
export class HostedExecutor implements Container {
  pid = 0;
  startTicks = 0;
  readonly ended: Promise<number>;
  private exit!: (status: number) => void;
  private hasExited = false;
  private ending: AbortController | undefined;

  constructor(
    private readonly hosts: CommandHosts,
    readonly containerId: string,
    readonly directory: string,
    readonly group: ContainerGroup | undefined,
  ) {
    const exited = new Promise<number>((resolve) => (this.exit = resolve));
    this.ended = group === undefined ? exited : exited.then((status) => group.close().then(() => status));
  }

  /** Aborted when it has exited. Only task groups need it. */
  get exitSignal(): AbortSignal {
    return this.hasExited ? AbortSignal.abort() : (this.ending ??= new AbortController()).signal;
  }

  started({ pid, startTicks }: HostedProcess): void {
    this.pid = pid;
    this.startTicks = startTicks;
  }

  exited(status: number): void {
    this.hasExited = true;
    this.ending?.abort();
    this.exit(status);
  }

  marks(): Marks {
    const sessions = new Set(this.pid === 0 ? [] : [this.pid]);
    return { variable: `${CONTAINER_VARIABLE}=${this.containerId}`, sessions };
  }

  async destroy(): Promise<void> {
    this.hosts.destroy(this.containerId);
    await this.ended;
  }

  release(): void {
    // The command is not a child of this process.
  }
}

/** The user of the command. Without `switchUser` it is the agent's, unless the command itself names one. */
function userOf({ user, task, frameworkInfo }: LaunchExecutor, switchUser: boolean): User | null {
  if (user !== null) return userToRunAs(user, switchUser);
  return task && userToRunAs(taskToRun({ switchUser }, frameworkInfo, task).command?.user, canSwitchUser());
}

/** The task of an executor; null: not delivered yet; undefined: none is left. */
function givenTask({ launched, queued }: Executor): GivenTask | null | undefined {
  const [task] = launched.values();
  if (task !== undefined) return { task: task.info, isRunning: task.state !== 'TASK_STAGING' };
  return queued.size > 0 ? null : undefined;
}

export class HostedExecutors {
  constructor(private readonly options: HostedExecutorsOptions) {}

  /** Creates the container of a command and starts its executor. Rejects with MeteError on failure. */
  async start(effect: LaunchExecutor, group: ContainerGroup | undefined, signal: AbortSignal): Promise<HostedExecutor> {
    const { hosts, workDir, switchUser, fetch, containerizers, secrets } = this.options;
    const { containerId, directory, executorInfo } = effect;
    const { container } = executorInfo;
    try {
      const containerizer = containerizerFor(containerizers, container);
      const user = userOf(effect, switchUser);
      const isDefault = executorInfo.type === 'DEFAULT';
      guardRun(workDir.path, directory, user);
      createSandbox(directory, isDefault ? null : user);
      // Its tasks have sandboxes below it. None of them may replace those of others, so it belongs to the agent.
      if (isDefault) chmodSync(directory, 0o755);
      secrets.checkTask(effect);
      const resolveSecret = secrets.resolverOf(effect.frameworkInfo);
      const secretFiles = secrets.createFiles({ containerId, directory, user }, container, resolveSecret);

      // The task must be able to write to its files, and only the image says which user it runs as.
      const { uris = [] } = executorInfo.command ?? {};
      const awaitsImage = containerizer.name === 'mesos' && hasImage(container) && uris.every(isSent);
      if (uris.length > 0 && !awaitsImage) await fetch(effect, user, signal);
      // The pull may write to the log before the files arrive.
      else if (uris.length > 0) createDirectory(logsOf(directory), user);

      const { command = {}, resources = [], limits } = effect.task ?? {};
      const { devices } = effect;
      const setup = await containerizer.prepare({
        containerId,
        container,
        command,
        resources,
        limits,
        devices,
        group,
        directory,
        user,
        signal,
        resolveSecret,
        secretFiles,
        fetchAs: awaitsImage ? (owner) => fetch(effect, owner, signal) : undefined,
      });
      if (setup === null) {
        checkLinkable(resources);
        linkVolumes(openVolumes(workDir.path, resources, directory), directory);
      }
      const executor = new HostedExecutor(hosts, containerId, directory, group);
      await hosts.start(this.containerOf(effect, user, group, setup), this.eventsOf(executor));
      return executor;
    } catch (error) {
      await group?.close();
      throw error;
    }
  }

  /** Adopts an executor of a former run. */
  adopt({ containerId, directory }: Executor, group: ContainerGroup | undefined): HostedExecutor {
    const { hosts, started } = this.options;
    const executor = new HostedExecutor(hosts, containerId, directory, group);
    const process = hosts.processOf(containerId);
    if (process !== undefined && process.pid > 0) {
      executor.started(process);
      started(process);
    }
    hosts.adopt(containerId, this.eventsOf(executor));
    return executor;
  }

  private eventsOf(executor: HostedExecutor): HostedEvents {
    const { link, started, state, switchUser } = this.options;
    return {
      link,
      started: (process) => {
        executor.started(process);
        started(process);
      },
      exited: (status) => executor.exited(status),
      prepare: (request) => this.prepareNested(executor, request),
      release: (nestedId) => {
        // With cgroups v1, the count of OOM kills is removed with the container.
        this.options.isolation?.checkMemoryLimit(executor.containerId as ContainerId);
        void this.releaseNested(nestedId);
      },
      describe: () => {
        const known = state.containers.get(executor.containerId as ContainerId);
        const given = known === undefined ? undefined : givenTask(known);
        // Nothing can tell which tasks of a group had started.
        if (known === undefined || given === undefined || !known.generated) return null;
        const [queued] = known.queued.values();
        const task = given?.task ?? queued?.info;
        const effect = describeLaunch(state, known, task === undefined ? [] : [task]);
        const { group, containerId } = executor;
        const setup = setupOf(this.options.containerizers, containerId);
        return { container: this.containerOf(effect, userOf(effect, switchUser), group, setup), given };
      },
    };
  }

  private async prepareNested(parent: HostedExecutor, request: NestedRequest): Promise<NestedContainer> {
    const { state, isolation } = this.options;
    const containerId = parent.containerId as ContainerId;
    const task = state.containers.get(containerId)?.launched.get(request.task.taskId);
    const own = task && isolation?.enterTask(containerId, task.info);

    const setup = await this.setUpNested(parent, request, own ?? parent.group);
    return own === undefined ? { setup } : { setup, entrances: own.entrances };
  }

  private async setUpNested(
    { containerId, exitSignal, directory: parentDirectory }: HostedExecutor,
    { nestedId, task, directory }: NestedRequest,
    group: ContainerGroup | undefined,
  ): Promise<ContainerSetup | null> {
    const { container, command = {}, resources = [] } = task;
    const { containerizers, state, switchUser, workDir, secrets } = this.options;
    const executor = state.containers.get(containerId as ContainerId);
    if (executor === undefined) throw new Error('the executor of the task has ended');

    const usual = userOfGrouped(executor, container, this.options.mayRunAs);
    const user = userToRunAs(command.user ?? usual ?? undefined, switchUser);
    const nestedGroup = group && { ...group, path: `${group.path}/${nestedId.slice(containerId.length + 1)}` };
    const resolveSecret = secrets.resolverOf(executor.framework.info);
    const parent = { directory: parentDirectory, resources: executor.info.resources ?? [] };
    const request = { containerId: nestedId, container, command, resources, directory, user, resolveSecret, parent };
    const containerizer = containerizerFor(containerizers, container);
    // The agent may have restarted before it answered.
    const known = setupOf(containerizers, nestedId);
    if (known !== null) return known;
    await this.releaseNested(nestedId);
    try {
      const secretFiles = secrets.createFiles(request, container, resolveSecret);
      const held = executor.launched.get(task.taskId);
      const devices = held && devicesOfTask(state.devices, held);
      const own = { secretFiles, devices, group: nestedGroup, signal: exitSignal };
      const setup = await containerizer.prepare({ ...request, ...own });
      if (setup !== null) return setup;

      // Unlike a container, a plain process reaches its sandbox by the path on the machine.
      guardGroup(parentDirectory);
      checkLinkable(resources);
      linkVolumes(openVolumes(workDir.path, resources, directory), directory);
      return null;
    } catch (error) {
      secrets.removeFiles(nestedId);
      throw error;
    }
  }

  private async releaseNested(nestedId: string): Promise<void> {
    this.options.secrets.removeFiles(nestedId);
    await Promise.all(this.options.containerizers.map((containerizer) => containerizer.release(nestedId)));
  }

  private containerOf(
    { containerId, directory, environment, executorInfo }: LaunchExecutor,
    user: User | null,
    group: ContainerGroup | undefined,
    setup: ContainerSetup | null,
  ): HostedContainer {
    const { workDir, openFiles } = this.options;
    const PATH = pathWithProgram(workDir, environment['PATH']);
    return {
      containerId,
      directory,
      environment: withFields(environment, { PATH, [CONTAINER_VARIABLE]: containerId }),
      user,
      openFiles,
      program: workDir.program,
      entrances: group?.entrances ?? [],
      setup,
      isDefault: executorInfo.type === 'DEFAULT',
    };
  }
}
