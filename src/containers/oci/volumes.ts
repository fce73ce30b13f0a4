/**
 * Turns the volumes of a container into mounts. Relative paths in the container are in the sandbox, as in Mesos. Paths
 * in a sandbox must not lead out of it: a task or its files may have put links there.
 */
import { chownSync, existsSync, mkdirSync, realpathSync, statSync } from 'node:fs';
import { isAbsolute, join, posix } from 'node:path';
import type { ContainerInfo } from '../../protocol/messages/container.js';
import { findOnHost } from '../processes/host-files.js';
import { pathInSandbox, type PersistentVolume } from '../sandbox/persistent-volumes.js';
import type { Mount } from './spec.js';

export interface VolumeRules {
  /** The sandbox on the agent. */
  readonly directory: string;
  /** Where the container sees its sandbox. */
  readonly target: string;
  /** Whether volumes may be paths of the agent. */
  readonly allowsPrivileged: boolean;
  /** The files of volumes with secrets, by their path in the container. */
  readonly secretFiles?: ReadonlyMap<string, string> | undefined;
  /** The directories with the files of images, by their volume. */
  readonly images?: ReadonlyMap<Volume, string>;
  /** The sandbox of the executor of a task in a group, and the persistent volumes in it. */
  readonly parent?: { readonly directory: string; readonly persistent: readonly PersistentVolume[] } | undefined;
}

export type Volume = NonNullable<ContainerInfo['volumes']>[number];

/** Mount points that would hide what the runtime sets up. */
const RESERVED = /^\/(?:$|(?:proc|sys|dev)(?:\/|$))/;

function targetOf(containerPath: string, sandbox: string): string {
  const target = posix.resolve(sandbox, containerPath);
  const isInside = isAbsolute(containerPath) || target.startsWith(`${sandbox}/`);
  if (isInside && target !== sandbox && !RESERVED.test(target)) return target;
  throw new Error(`Invalid volume: the container path '${containerPath}' is not allowed`);
}

/** What a volume shows, on the agent. */
interface Source {
  readonly path: string;
  /** It is in a persistent volume that the task may only read. */
  readonly isReadOnly?: boolean;
}

/** Directories in the sandbox of an executor that only the agent may change: it creates those of other tasks there. */
const OF_AGENT = /^(?:tasks|containers|\.[^/]*)(?:\/|$)/;

/** A directory that the tasks of a group share. */
function inParent(path: string, { parent, directory }: VolumeRules): Source {
  if (parent === undefined) throw new Error('SANDBOX_PATH volume PARENT type only works for nested container');
  if (OF_AGENT.test(posix.normalize(path))) {
    throw new Error(`Invalid volume: the path '${path}' in the sandbox of the executor is reserved`);
  }
  return inSandbox(parent.directory, path, parent.persistent, directory);
}

/** A directory or file in a sandbox; a missing directory is created with the owner of `ownSandbox`. */
function inSandbox(
  sandbox: string,
  wanted: string,
  persistent: readonly PersistentVolume[],
  ownSandbox = sandbox,
): Source {
  if (isAbsolute(wanted)) throw new Error(`Path '${wanted}' in SANDBOX_PATH volume is absolute`);
  const { directory, path, isReadOnly } = pathInSandbox(sandbox, wanted, persistent);
  const root = realpathSync(directory);
  const source = join(root, path);
  if (source !== root && !source.startsWith(`${root}/`)) throw escape(path);
  // The existing part of the path is checked first, so that nothing is created outside.
  let present = source;
  while (!existsSync(present)) present = join(present, '..');
  if (realpathSync(present) !== present) throw escape(path);
  const made = present === source ? undefined : mkdirSync(source, { recursive: true });
  if (made !== undefined) {
    const { uid, gid } = statSync(ownSandbox);
    for (let own = source; own.length >= made.length; own = join(own, '..')) chownSync(own, uid, gid);
  }
  return { path: source, isReadOnly };
}

function escape(path: string): Error {
  return new Error(`Invalid volume: the path '${path}' leads out of the sandbox`);
}

function onHost(path: string, { allowsPrivileged }: VolumeRules): Source {
  if (!allowsPrivileged) {
    const hint = 'use a path in the sandbox, or start the agent with --allow-privileged';
    throw new Error(`The volume '${path}' is a host path, which the agent does not allow; ${hint}`);
  }
  if (!isAbsolute(path)) throw new Error(`Path '${path}' in HOST_PATH volume is not absolute`);
  if (findOnHost(path) === null) throw new Error(`Path '${path}' in HOST_PATH volume does not exist`);
  return { path };
}

function sourceOf(volume: Volume, persistent: readonly PersistentVolume[], rules: VolumeRules): Source {
  const { hostPath, source, containerPath } = volume;
  const { directory } = rules;
  const files = rules.images?.get(volume);
  if (files !== undefined) return { path: files };
  if (hostPath !== undefined) {
    return isAbsolute(hostPath) ? onHost(hostPath, rules) : inSandbox(directory, hostPath, persistent);
  }
  switch (source?.type) {
    case 'HOST_PATH':
      return onHost(source.hostPath?.path ?? '', rules);
    case 'SANDBOX_PATH':
      if (source.sandboxPath?.type === 'PARENT') return inParent(source.sandboxPath.path, rules);
      if (!isAbsolute(containerPath)) throw new Error("'container_path' is relative for SANDBOX_PATH volume SELF type");
      return inSandbox(directory, source.sandboxPath?.path ?? '', persistent);
    case 'SECRET': {
      const file = rules.secretFiles?.get(containerPath);
      if (file !== undefined) return { path: file };
      throw new Error(`Invalid volume: the secret of '${containerPath}' has no file`);
    }
    default:
      throw new Error(`Invalid volume: the source ${source?.type ?? 'UNKNOWN'} is not supported`);
  }
}

export function bindMount(source: string, destination: string, mode: 'RW' | 'RO'): Mount {
  return { destination, source, options: ['rbind', mode === 'RO' ? 'ro' : 'rw', 'nosuid', 'nodev'] };
}

/** The sandbox and the volumes as mounts. Throws with a text for the framework. */
export function volumeMounts(
  volumes: readonly Volume[],
  persistent: readonly PersistentVolume[],
  rules: VolumeRules,
): Mount[] {
  const { directory, target } = rules;
  return [
    bindMount(directory, target, 'RW'),
    ...persistent.map(({ path, containerPath, mode }) => bindMount(path, targetOf(containerPath, target), mode)),
    ...volumes.map((volume) => {
      const { path, isReadOnly = false } = sourceOf(volume, persistent, rules);
      return bindMount(path, targetOf(volume.containerPath, target), isReadOnly ? 'RO' : volume.mode);
    }),
  ];
}
