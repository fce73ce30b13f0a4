/**
 * The containerizer `docker`: containers of type DOCKER, run by the Docker Engine. Each has the name `mesos-` and its
 * id, as in Mesos. After its end it is kept for a while, so that operators can look at it.
 */
import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { timerMs } from '../../base/duration.js';
import { MeteError } from '../../base/errors.js';
import { noteCachedImage } from '../sandbox/outdated-image.js';
import { UNKNOWN_STATUS } from '../launch/wait-status.js';
import type { ResourceLimits } from '../cgroups/cgroup-files.js';
import type { Container, ContainerOptions, FoundContainer } from '../container.js';
import type { Containerizer, ContainerRequest } from '../containerizer.js';
import { variablesOf } from '../launch/command-variables.js';
import type { User } from '../launch/users.js';
import { CONTAINER_VARIABLE } from '../processes/members.js';
import { outputIn } from '../sandbox/log-folder.js';
import { openVolumes } from '../sandbox/persistent-volumes.js';
import { createSandbox } from '../sandbox/sandbox.js';
import type { ContainerInfo } from '../../protocol/messages/container.js';
import { DockerAccounts } from './accounts.js';
import { DockerContainer, type DockerContainerOptions, removeContainer } from './container.js';
import type { CreateBody } from './create-body.js';
import { describeContainer, type DockerRules, limitsOf } from './describe-container.js';
import { DockerEngine } from './engine.js';
import { originOf, pullImage, type RegistryLogin, withTag } from './images.js';
import type { DockerSetup } from './setup.js';
import { prepareSandboxVolumes } from './volumes.js';

export interface DockerOptions extends DockerRules {
  readonly socket: string;
  /** The work directory of the agent, which identifies its containers. */
  readonly workDir: string;
  /** How long a container is kept after its end. */
  readonly removeDelayMs: number;
  /** Whether to kill containers of a former run of the agent that it does not know. */
  readonly killOrphans: boolean;
  /** The credentials for the registry of an image; null: none. */
  readonly login: (image: string) => Promise<RegistryLogin | null>;
  readonly log: (level: 'info' | 'warn', text: string, fields?: Record<string, string>) => void;
}

const WORK_DIR_LABEL = 'mete.work-dir';
const ID_LABEL = 'mete.container-id';

/** Variables of an executor that are about the machine of the agent. */
const OF_MACHINE: ReadonlySet<string> = new Set(['PATH', 'HOME', 'METE_CACHE_DIR', 'METE_OPEN_FILES']);

const RETRY_MS = 1000;

const nameOf = (containerId: string): string => `mesos-${containerId}`;

interface ListedContainer {
  readonly Names: readonly string[];
  readonly State: string;
  readonly Labels: Readonly<Record<string, string>>;
}

interface InspectedEnd {
  readonly State: { readonly FinishedAt: string };
}

class DockerContainerizer implements Containerizer {
  readonly name = 'docker';
  readonly hasOwnGroups = true;
  private readonly setups = new Map<string, DockerSetup>();
  private readonly accounts: DockerAccounts;

  constructor(
    private readonly options: DockerOptions,
    private readonly engine: DockerEngine,
  ) {
    const { workDir, sandboxDirectory } = options;
    const labels = { [WORK_DIR_LABEL]: workDir };
    this.accounts = new DockerAccounts(engine, join(workDir, 'accounts'), sandboxDirectory, labels);
  }

  /** Finds the containers that a former run has started. Those that have ended meanwhile still have their status. */
  async recover(): Promise<void> {
    for (const { Labels, State } of await this.list()) {
      const containerId = Labels[ID_LABEL] ?? '';
      if (State !== 'created') this.setups.set(containerId, this.setupFor(containerId, null));
    }
  }

  refusalOf(container: ContainerInfo | undefined): string | null {
    return container?.type === 'DOCKER' ? null : '';
  }

  async prepare(request: ContainerRequest): Promise<DockerSetup> {
    return this.prepareWith(request, {});
  }

  /** Its container exists, so that a command does not run twice. */
  setupOf(containerId: string): DockerSetup | null {
    const setup = this.setups.get(containerId);
    return setup === undefined ? null : { ...setup, body: null };
  }

  async start(options: ContainerOptions, request: ContainerRequest): Promise<Container> {
    const { containerId, directory, user, group, prepareSandbox } = options;
    try {
      createSandbox(directory, user);
      await prepareSandbox?.(directory, user);
      const environment = Object.fromEntries(
        Object.entries(options.environment).filter(([name]) => !OF_MACHINE.has(name)),
      );
      const { sandboxDirectory } = this.options;
      const own = { MESOS_DIRECTORY: sandboxDirectory, [CONTAINER_VARIABLE]: containerId };
      const { name, body } = await this.prepareWith(request, { ...environment, ...own });
      const container = await DockerContainer.start(this.optionsOf(name, directory, user), body!);
      return this.containerOf(containerId, directory, container.pid, container.startTicks, Promise.resolve(container));
    } finally {
      // The engine has control groups of its own.
      await group?.close();
    }
  }

  adopt({ containerId, directory, pid, startTicks }: FoundContainer): Container | null {
    if (!this.setups.has(containerId)) return null;
    const found = this.find(this.optionsOf(nameOf(containerId), directory, null));
    return this.containerOf(containerId, directory, pid, startTicks, found);
  }

  async release(containerId: string): Promise<void> {
    if (!this.setups.delete(containerId)) return;
    void this.removeLater(nameOf(containerId), this.options.removeDelayMs);
    return Promise.resolve();
  }

  async sweep(keep: ReadonlySet<string>): Promise<void> {
    const { killOrphans, removeDelayMs, log } = this.options;
    for (const { Labels, State, Names } of await this.list()) {
      const containerId = Labels[ID_LABEL] ?? '';
      if (keep.has(containerId)) continue;
      const name = Names[0]?.slice(1) ?? nameOf(containerId);
      this.setups.delete(containerId);
      if (State !== 'running') {
        void this.removeLater(name, removeDelayMs - (await this.endedAgoMs(name).catch(() => 0)));
      } else if (killOrphans) {
        log('info', 'killing an unknown Docker container of a former run', { name });
        await removeContainer(this.engine, name).catch((error: Error) => this.warn(name, error));
      }
    }
  }

  private setupFor(containerId: string, body: CreateBody | null): DockerSetup {
    return { containerizer: 'docker', socket: this.options.socket, name: nameOf(containerId), body };
  }

  /** Pulls the image and describes the container. Rejects if the engine or the rules of the agent refuse it. */
  private async prepareWith(request: ContainerRequest, given: Readonly<Record<string, string>>): Promise<DockerSetup> {
    const { workDir } = this.options;
    const { container, command, resources, containerId, directory, user, resolveSecret, secretFiles } = request;
    if (container === undefined) throw new Error('No docker info found in container info');
    const environment: Record<string, string> = { ...given, MESOS_CONTAINER_NAME: nameOf(containerId) };
    Object.assign(environment, variablesOf(command, resolveSecret));
    const labels = { [WORK_DIR_LABEL]: workDir, [ID_LABEL]: containerId };
    const persistent = openVolumes(workDir, resources, directory);
    const about = { container, command, resources, directory, secretFiles, persistent, environment, labels };
    const body = describeContainer({ ...about, user, devices: request.devices, limits: request.limits }, this.options);
    prepareSandboxVolumes(container, directory, persistent, user);
    // The user of the image may be any. On the machine others cannot enter the directory of the files.
    for (const file of secretFiles?.values() ?? []) chmodSync(file, 0o444);
    await this.pull(request, container.docker!);
    if (user?.login !== undefined) await this.addAccount(body, user);

    const setup = this.setupFor(containerId, body);
    this.setups.set(containerId, setup);
    return setup;
  }

  /** An image that was built on this machine is never replaced by one of the same name in a registry. */
  private async pull(
    { directory, signal }: ContainerRequest,
    { image, forcePullImage = false }: NonNullable<ContainerInfo['docker']>,
  ): Promise<void> {
    const pull = async (): Promise<void> =>
      pullImage(this.engine, image, { signal, login: await this.options.login(image) });
    const origin = forcePullImage ? null : await originOf(this.engine, image);
    if (origin === null) return pull();
    if (origin === 'built' || !withTag(image).endsWith(':latest')) return;

    await pull().catch((error: Error) => {
      signal.throwIfAborted();
      noteCachedImage(directory, image, error instanceof MeteError ? error.reason : error.message);
    });
  }

  /** Never rejects: most tasks need no account. */
  private async addAccount(body: CreateBody, user: User): Promise<void> {
    try {
      body.HostConfig.Mounts.push(...(await this.accounts.mountsFor(body, user)));
    } catch (error) {
      const fields = { image: body.Image, error: (error as Error).message };
      this.options.log('warn', 'a task user has no name in its container', fields);
    }
  }

  private optionsOf(name: string, directory: string, user: DockerContainerOptions['user']): DockerContainerOptions {
    const output = outputIn(directory);
    return { engine: this.engine, name, output, user };
  }

  /** Null: the engine does not have the container any more. Retries while the engine does not respond. */
  private async find(options: DockerContainerOptions): Promise<DockerContainer | null> {
    for (;;) {
      try {
        return await DockerContainer.find(options);
      } catch (error) {
        this.warn(options.name, error as Error);
        await sleep(RETRY_MS);
      }
    }
  }

  /** The container of an executor; null: the engine does not have it any more. */
  private containerOf(
    containerId: string,
    directory: string,
    pid: number,
    startTicks: number,
    container: Promise<DockerContainer | null>,
  ): Container {
    const ended = container.then(async (found) => (found === null ? UNKNOWN_STATUS : (await found.ended).status));
    const signal = async (name: string): Promise<void> => (await container)?.signal(name);
    return {
      containerId,
      directory,
      pid,
      startTicks,
      group: undefined,
      ended,
      marks: () => ({ variable: `${CONTAINER_VARIABLE}=${containerId}`, sessions: new Set([pid]) }),
      destroy: async () => {
        await signal('SIGKILL');
        await ended;
      },
      release: () => void container.then((found) => found?.release()),
      resize: (limits) => void this.resize(container, limits),
    };
  }

  private async resize(container: Promise<DockerContainer | null>, limits: ResourceLimits): Promise<void> {
    const found = await container;
    await found?.limits.change(limitsOf(limits, this.options)).catch((error: Error) => this.warn('resize', error));
  }

  private list(): Promise<ListedContainer[]> {
    const filters = JSON.stringify({ label: [`${WORK_DIR_LABEL}=${this.options.workDir}`] });
    return this.engine.json({ path: '/containers/json', query: { all: true, filters } });
  }

  private async endedAgoMs(name: string): Promise<number> {
    const { State } = await this.engine.json<InspectedEnd>({ path: `/containers/${name}/json` });
    return Math.max(0, Date.now() - (Date.parse(State.FinishedAt) || 0));
  }

  private async removeLater(name: string, delayMs: number): Promise<void> {
    await sleep(timerMs(delayMs), undefined, { ref: false });
    await removeContainer(this.engine, name).catch((error: Error) => this.warn(name, error));
  }

  private warn(name: string, error: Error): void {
    this.options.log('warn', 'Docker failed', { name, error: error.message });
  }
}

/** Connects to the engine. Rejects with MeteError if it does not respond. */
export async function openDockerContainerizer(options: DockerOptions): Promise<Containerizer> {
  const engine = new DockerEngine(options.socket);
  await engine.check();
  const containerizer = new DockerContainerizer(options, engine);
  await containerizer.recover();
  return containerizer;
}
