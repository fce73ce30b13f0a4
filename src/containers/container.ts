/**
 * A container: a sandbox and a process with its descendants, isolated if it has a cgroup. When its process exits or
 * `destroy` is called, all members are killed; then `ended` resolves with the status of the process. So nothing of the
 * container is left when `ended` has resolved.
 */
import type { ResourceLimits } from './cgroups/cgroup-files.js';
import type { ContainerGroup } from './cgroups/cgroups.js';
import type { Child } from './launch/child.js';
import { killAll, CONTAINER_VARIABLE, type Marks } from './processes/members.js';
import { readProcess } from './processes/proc.js';
import { untilCopied } from './launch/output-copies.js';
import { type RunningProcess, startProcess } from './launch/process.js';
import { createSandbox } from './sandbox/sandbox.js';
import { readSessions } from './processes/sessions.js';
import type { User } from './launch/users.js';

/** Options of a container and its main process. */
export interface ContainerOptions extends Omit<Child, 'entrances'> {
  readonly containerId: string;
  /** Absent: the container is not isolated. */
  readonly group?: ContainerGroup | undefined;
  /** Adds files to the new sandbox before the process starts. If it rejects, nothing is started. */
  readonly prepareSandbox?: (directory: string, user: User | null) => Promise<void>;
  /** As in `StartOptions`. */
  readonly hasPipes?: boolean | undefined;
}

/** A running container. */
export interface Container {
  readonly containerId: string;
  readonly directory: string;
  readonly pid: number;
  /** Start time; with `pid` it identifies the process uniquely. 0 if unknown. */
  readonly startTicks: number;
  readonly group: ContainerGroup | undefined;
  /** Resolves to the wait status of the process when all processes of the container are gone. Never rejects. */
  readonly ended: Promise<number>;
  /** How its members are identified at the moment. */
  marks(): Marks;
  /** Kills all members and resolves when they are gone. */
  destroy(): Promise<void>;
  /** Lets the container outlive this process. `ended` is meaningless afterwards. */
  release(): void;
  /** Changes its limits; absent: `group` does. */
  resize?(limits: ResourceLimits): void;
}

/** Kills every process of a container. None can escape from a cgroup. */
export async function endMembers(marks: Marks, group: ContainerGroup | undefined): Promise<void> {
  await killAll(marks);
  await group?.close();
}

/** Creates the sandbox and starts the process. Rejects with MeteError if either fails. */
export async function startContainer(options: ContainerOptions): Promise<Container> {
  const { containerId, command, directory, user, openFiles, group, hasPipes } = options;
  const start = async (): Promise<RunningProcess> => {
    createSandbox(directory, user);
    await options.prepareSandbox?.(directory, user);
    const environment = { ...options.environment, [CONTAINER_VARIABLE]: containerId };
    const child = { command, directory, environment, user, openFiles, entrances: group?.entrances ?? [] };
    return startProcess(child, undefined, { hasPipes });
  };
  const started = await start().catch(async (error: unknown) => {
    await group?.close();
    throw error;
  });
  const marks = (): Marks => ({
    variable: `${CONTAINER_VARIABLE}=${containerId}`,
    sessions: readSessions(directory).add(started.pid),
  });
  const ended = started.ended.then(async (status) => {
    await endMembers(marks(), group);
    await untilCopied(started);
    return status;
  });
  return {
    containerId,
    directory,
    group,
    pid: started.pid,
    startTicks: readProcess(started.pid)?.startTicks ?? 0,
    ended,
    marks,
    destroy: async () => {
      await endMembers(marks(), group);
      await ended;
    },
    release: started.release,
  };
}
