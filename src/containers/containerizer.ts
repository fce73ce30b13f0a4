/**
 * The interface between the agent and its containerizers, which start executors and command tasks in containers.
 *
 * To add one: implement this interface, allow its name in `--containerizers`
 * (src/daemon/settings/container-settings.ts), and open it in src/daemon/containerizers.ts. Each container goes to the
 * first containerizer, in the order of that setting, whose `refusalOf` returns null. Command tasks are started by the
 * command host, another process: `prepare` resolves to the data that it needs, and `launcherFor`
 * (launch/container-launcher.ts) turns that data into a launcher whose processes run in the container. Add the new type
 * of data there, too.
 */
import type { CommandInfo, Resource } from '../protocol/messages/common.js';
import type { ContainerInfo } from '../protocol/messages/container.js';
import type { TaskInfo } from '../protocol/messages/task.js';
import type { Device } from '../resources/devices.js';
import type { ContainerGroup } from './cgroups/cgroups.js';
import type { Container, ContainerOptions, FoundContainer } from './container.js';
import type { ResolveSecret } from './sandbox/secrets.js';
import type { User } from './launch/users.js';

/** A container to create. */
export interface ContainerRequest {
  readonly containerId: string;
  readonly container: ContainerInfo | undefined;
  /** The command of the task, or of the executor if that runs in the container. */
  readonly command: CommandInfo;
  /** Those of the processes in the container. */
  readonly resources: readonly Resource[];
  /** The `limits` of its task, for a containerizer with `hasOwnGroups`. */
  readonly limits?: TaskInfo['limits'];
  /** The devices that the agent has assigned to it; absent: none. */
  readonly devices?: readonly Device[] | undefined;
  /** Absent: the agent does not limit the container. */
  readonly group?: ContainerGroup | undefined;
  /** The sandbox on the agent; `prepare` needs it to exist. */
  readonly directory: string;
  /** Null: the user of the agent. */
  readonly user: User | null;
  /** Resolves secrets, such as the credentials of the image. */
  readonly resolveSecret: ResolveSecret;
  /** The executor of a task in a group: its sandbox, which has volumes for all tasks, and its resources. */
  readonly parent?: { readonly directory: string; readonly resources: readonly Resource[] } | undefined;
  /** The files of volumes with secrets, by the path in the container. */
  readonly secretFiles?: ReadonlyMap<string, string> | undefined;
  /** For a container of `mesos` with an image: fetches its files, as the user that it runs as, before volumes are added. */
  readonly fetchAs?: ((user: User | null) => Promise<void>) | undefined;
  /** Aborted when the container is destroyed before it has started. */
  readonly signal: AbortSignal;
}

/** What another process needs to start processes in a container: plain data. Each containerizer has its own type. */
export interface ContainerSetup {
  /** The name of the containerizer. */
  readonly containerizer: string;
}

export interface Containerizer {
  /** As in `--containerizers`. */
  readonly name: string;
  /** Whether its containers are limited without a control group of the agent. */
  readonly hasOwnGroups: boolean;
  /** Null: it accepts the container; '': the container is for another containerizer; else the reason to reject it. */
  refusalOf(container: ContainerInfo | undefined): string | null;
  /** Prepares a container: images, volumes, networks. Resolves to null if its processes are plain processes. */
  prepare(request: ContainerRequest): Promise<ContainerSetup | null>;
  /** The setup of a container that was prepared before, also by a former run of the agent; null: none. */
  setupOf(containerId: string): ContainerSetup | null;
  /** Prepares a container and starts an executor in it. Rejects with MeteError, and then closes `options.group`. */
  start(options: ContainerOptions, request: ContainerRequest): Promise<Container>;
  /** Adopts the container of an executor that a former run of the agent has started. Null: it is not its own. */
  adopt(found: FoundContainer, group: ContainerGroup | undefined): Container | null;
  /**
   * Frees what `prepare` has taken, after the last process of the container has ended. Containers without anything to
   * free are ignored. Never rejects.
   */
  release(containerId: string): Promise<void>;
  /** After a restart of the agent: releases all containers except those of `keep`. */
  sweep(keep: ReadonlySet<string>): Promise<void>;
}

/** The containerizer of a container. Throws if all refuse, with a text for the framework in Mesos' words. */
export function containerizerFor(
  containerizers: readonly Containerizer[],
  container: ContainerInfo | undefined,
): Containerizer {
  const reasons: string[] = [];
  for (const containerizer of containerizers) {
    const reason = containerizer.refusalOf(container);
    if (reason === null) return containerizer;
    if (reason !== '') reasons.push(reason);
  }
  throw new Error(reasons[0] ?? notSupported(containerizers.map(({ name }) => name)));
}

/** How a container was prepared; null: its processes are plain processes. */
export function setupOf(containerizers: readonly Containerizer[], containerId: string): ContainerSetup | null {
  for (const containerizer of containerizers) {
    const setup = containerizer.setupOf(containerId);
    if (setup !== null) return setup;
  }
  return null;
}

/** No containerizer supports the type of the container. */
export function notSupported(names: readonly string[]): string {
  const message = 'could create a container for the provided TaskInfo/ExecutorInfo message';
  return `None of the enabled containerizers (${names.join(', ')}) ${message}`;
}
