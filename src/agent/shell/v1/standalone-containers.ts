/**
 * Standalone containers: operators launch them on an agent, without a framework. They end with the agent. Their
 * sandboxes are in `containers` of the work directory, as in Mesos, until they are removed.
 */
import { rmSync } from 'node:fs';
import { constants } from 'node:os';
import { join } from 'node:path';
import { resourceLimits } from '../../../containers/amounts.js';
import { commandOf, DEFAULT_PATH } from '../../../containers/launch/command.js';
import { variablesOf } from '../../../containers/launch/command-variables.js';
import type { Container } from '../../../containers/container.js';
import { type Containerizer, containerizerFor } from '../../../containers/containerizer.js';
import type { Cgroups } from '../../../containers/cgroups/cgroups.js';
import { signalAll } from '../../../containers/processes/members.js';
import { loginVariables } from '../../../containers/launch/login-variables.js';
import { childSoftLimit } from '../../../containers/launch/open-files.js';
import { guardShared } from '../../../containers/sandbox/guards.js';
import type { SecretFiles } from '../../../containers/sandbox/secret-files.js';
import { hasImage } from '../../../protocol/container-images.js';
import type { ResolveSecret } from '../../../containers/sandbox/secrets.js';
import { canSwitchUser, currentUser, userToRunAs } from '../../../containers/launch/users.js';
import type { AgentContainer, AgentOperatorCallBody } from '../../../protocol/messages/agent-operator.js';
import { deviceVariables } from '../../../resources/devices.js';
import type { ContainerId, ExecutorId } from '../../../protocol/schema/schema.js';
import { pickDevices } from '../../core/device-state.js';
import type { DeviceState } from '../../core/state.js';
import type { ParentContainer } from './open-process.js';

export type StandaloneLaunch = AgentOperatorCallBody<'LAUNCH_CONTAINER'>;

export interface StandaloneOptions {
  readonly workDir: string;
  readonly containerizers: readonly Containerizer[];
  /** Null: resources are not enforced. */
  readonly cgroups: Cgroups | null;
  readonly devices: DeviceState;
  /** Reports the devices of a container to the core. */
  readonly holdDevices: (containerId: string, ids: readonly string[]) => void;
  readonly secrets: { readonly resolve: ResolveSecret; readonly files: SecretFiles };
}

/** A container that is being started. */
interface Start {
  readonly giveUp: AbortController;
  readonly over: Promise<unknown>;
}

interface Entry {
  readonly container: Container;
  /** Of its command. */
  readonly user: string | undefined;
  isOver: boolean;
}

export class StandaloneContainers {
  /** Null: it is being started. */
  private readonly entries = new Map<string, Entry | null>();
  private readonly starts = new Map<string, Start>();

  constructor(private readonly options: StandaloneOptions) {}

  has(id: string): boolean {
    return this.entries.has(id);
  }

  /** Rejects with MeteError, or an Error with a text of Mesos for an unsupported container. */
  async launch(body: StandaloneLaunch): Promise<void> {
    const id = body.containerId.value;
    const containerizer = containerizerFor(this.options.containerizers, body.container);
    const giveUp = new AbortController();
    const started = this.start(body, containerizer, giveUp.signal);
    this.entries.set(id, null);
    this.starts.set(id, { giveUp, over: started.catch(() => undefined) });
    try {
      const container = await started;
      const entry: Entry = { container, user: body.command?.user, isOver: false };
      this.entries.set(id, entry);
      void container.ended.then(async () => {
        entry.isOver = true;
        await this.release(id, containerizer);
      });
      // It was killed while it started.
      if (giveUp.signal.aborted) await container.destroy();
    } catch (error) {
      this.entries.delete(id);
      await this.release(id, containerizer);
      throw error;
    } finally {
      this.starts.delete(id);
    }
  }

  private async start(
    { containerId: { value: id }, command = {}, container, resources = [], limits }: StandaloneLaunch,
    containerizer: Containerizer,
    signal: AbortSignal,
  ): Promise<Container> {
    const {
      cgroups,
      workDir,
      secrets: { resolve: resolveSecret, files },
    } = this.options;
    const directory = this.sandboxOf(id);
    const user = userToRunAs(command.user, canSwitchUser());
    const own = { PATH: DEFAULT_PATH, MESOS_SANDBOX: directory, MESOS_DIRECTORY: directory };
    const options = { containerId: id, command: commandOf(command), directory, user, openFiles: childSoftLimit() };
    guardShared(workDir, join(workDir, 'containers'), user);
    const createFiles = (): ReadonlyMap<string, string> => files.create(options, container, resolveSecret);
    const isPlain = !hasImage(container);
    const usual = isPlain ? loginVariables(user, directory) : {};
    const devices = pickDevices(this.options.devices, resources);
    this.options.holdDevices(
      id,
      devices.map((device) => device.id),
    );
    const ofDevices = deviceVariables(this.options.devices.all, devices, isPlain ? 'all' : 'own');
    const environment = { ...usual, ...own, ...variablesOf(command, resolveSecret), ...ofDevices };
    const secretFiles = isPlain ? undefined : createFiles();
    const group = resources.length === 0 ? undefined : cgroups?.create(id, resourceLimits(resources, limits));
    const prepareSandbox = (): Promise<void> => {
      if (isPlain) createFiles();
      return Promise.resolve();
    };
    const request = { containerId: id, container, command, resources, directory, user, resolveSecret, secretFiles };
    const child = { ...options, group, environment, prepareSandbox };
    return containerizer.start(child, { ...request, limits, devices, group, signal });
  }

  private sandboxOf(id: string): string {
    return join(this.options.workDir, 'containers', id);
  }

  private async release(id: string, containerizer: Containerizer): Promise<void> {
    this.options.secrets.files.remove(id);
    await containerizer.release(id);
    this.options.holdDevices(id, []);
  }

  groupOf(id: string): Container['group'] {
    return this.entries.get(id)?.container.group;
  }

  wait(id: string): Promise<number> | undefined {
    return this.entries.get(id)?.container.ended;
  }

  /** Returns false for an unknown or ended container. */
  kill(id: string, signal: number = constants.signals.SIGKILL): boolean {
    const entry = this.entries.get(id) ?? null;
    const start = this.starts.get(id);
    if (start !== undefined) start.giveUp.abort();
    if (entry === null || entry.isOver) return start !== undefined;
    if (signal === constants.signals.SIGKILL) void entry.container.destroy();
    else signalAll(entry.container.marks(), signal);
    return true;
  }

  /** A running container as the parent of others. */
  asParent(id: string): ParentContainer | undefined {
    const entry = this.entries.get(id) ?? null;
    if (entry === null || entry.isOver) return undefined;
    const {
      container: { pid, directory },
      user = currentUser(),
    } = entry;
    return {
      containerId: id as ContainerId,
      directory,
      pid,
      user: canSwitchUser() ? user : null,
      generated: false,
      info: { executorId: id as ExecutorId },
      framework: { info: { name: id, user } },
      launched: new Map(),
      queued: new Map(),
    };
  }

  /** The running ones. */
  describe(): AgentContainer[] {
    return [...this.entries].flatMap(([id, entry]) => {
      if (entry === null || entry.isOver) return [];
      const containerId = id as ContainerId;
      return [{ containerId, containerStatus: { containerId, executorPid: entry.container.pid } }];
    });
  }

  /** Removes an ended container with its sandbox, also one of a former run. Returns false while it runs. */
  remove(id: string): boolean {
    const entry = this.entries.get(id);
    if (entry === null || entry?.isOver === false) return false;
    this.entries.delete(id);
    rmSync(this.sandboxOf(id), { recursive: true, force: true });
    return true;
  }

  /** Kills all, also those that are being started. */
  async close(): Promise<void> {
    for (const { giveUp } of this.starts.values()) giveUp.abort();
    await Promise.all([...this.starts.values()].map(({ over }) => over));
    const running = [...this.entries.values()].filter((entry) => entry !== null);
    await Promise.all(running.map(({ container }) => container.destroy()));
  }
}
