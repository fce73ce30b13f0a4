/**
 * The tasks of a group with images, volumes or cgroups. Each has a container of its own, which the agent prepares, and
 * its sandbox is `tasks/<task id>` below that of the executor.
 */
import { dirname, join } from 'node:path';
import type { HostedContainer } from '../protocol/messages.js';
import { createDirectory, makeParents } from '../../../containers/sandbox/sandbox.js';
import { canSwitchUser, userToRunAs } from '../../../containers/launch/users.js';
import type { LaunchedProcess, Launcher } from '../../../containers/launch/launcher.js';
import type { CommandContext } from '../command-task.js';
import { launcherFor } from '../../../containers/launch/container-launcher.js';
import { launchOf } from './hosted-launch.js';
import { fetchUris } from '../sandbox-commands.js';
import type { NestedRequests } from './nested-requests.js';

export interface NestedOptions {
  readonly container: HostedContainer;
  readonly launcher: Launcher;
  readonly openFiles: (wanted: number | null) => Promise<number | null>;
  readonly nested: NestedRequests;
  /** Unique in the container of the executor. */
  readonly number: number;
  readonly started: (process: LaunchedProcess) => void;
}

/** Rejects when a task is killed that waits for its image; what was prepared is released then. */
async function unlessKilled<T>(preparing: Promise<T>, signal: AbortSignal, release: () => void): Promise<T> {
  const killed = new Promise<never>((_resolve, reject) => {
    signal.addEventListener('abort', () => reject(new Error('Killed before it started')), { once: true });
  });
  try {
    return await Promise.race([preparing, killed]);
  } catch (error) {
    preparing.then(release, () => undefined);
    throw error;
  }
}

export function nestedCommand({ container, nested, number, started, ...options }: NestedOptions): CommandContext {
  const { containerId, openFiles } = container;
  const nestedId = `${containerId}.${number}`;
  let { launcher } = options;
  return {
    containerId: nestedId,
    get launcher() {
      return launcher;
    },
    prepare: async (info, { signal }) => {
      const directory = join(container.directory, 'tasks', info.taskId);
      const user = userToRunAs(info.command?.user, canSwitchUser()) ?? container.user;
      makeParents(container.directory, dirname(directory));
      createDirectory(directory, user);
      const uris = info.command?.uris ?? [];
      if (uris.length > 0) await fetchUris(container.directory, { uris, directory, user, signal });
      signal.throwIfAborted();
      const preparing = nested.prepare(containerId, nestedId, info, directory);
      const { setup, entrances = container.entrances } = await unlessKilled(preparing, signal, () =>
        nested.release(containerId, nestedId),
      );
      launcher = launcherFor(setup, options.launcher);
      const own = { ...container, containerId: nestedId, directory, user, setup, entrances };
      return launchOf(info, own, await options.openFiles(openFiles));
    },
    failed: () => nested.release(containerId, nestedId),
    started,
    ended: (process) => {
      process.acknowledge();
      nested.release(containerId, nestedId);
    },
  };
}
