/**
 * Commands of an executor with its own process. Their working directory is `tasks/<task id>` below the sandbox (where
 * Mesos has a link of that name to the sandbox of a nested container), and their URIs are fetched here. If the executor
 * was launched for one command, as agents of former releases do, it is the sandbox itself, with the URIs fetched.
 */
import { randomUUID } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { commandOf } from '../../containers/launch/command.js';
import type { FetchOptions } from '../../containers/sandbox/fetcher.js';
import { refuseContainer, VOLUMES } from '../../containers/refuse-container.js';
import { outputIn } from '../../containers/sandbox/log-folder.js';
import { createDirectory, makeParents } from '../../containers/sandbox/sandbox.js';
import type { SessionRecords } from '../../containers/processes/sessions.js';
import { loginVariables } from '../../containers/launch/login-variables.js';
import { withRlimits } from '../../containers/launch/rlimits.js';
import { canSwitchUser, userToRunAs } from '../../containers/launch/users.js';
import type { Launch, Launcher } from '../../containers/launch/launcher.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import { type CommandContext, environmentOfTask } from './command-task.js';

export interface SandboxOptions {
  readonly launcher: Launcher;
  /** The sandbox of the executor, as in the environment of tasks. */
  readonly directory: string;
  /** A path to the sandbox that is accessible to this process. */
  readonly place: string;
  readonly containerId: string;
  /** The variables that tasks inherit from their executor. */
  readonly environment: Readonly<Record<string, string>>;
  /** The soft limit of open files to set for a command; null: none. */
  readonly openFiles: () => Promise<number | null>;
  readonly sessions: SessionRecords;
}

/** Fetches the URIs of a command. The fetcher is imported only if needed. */
export async function fetchUris(sandbox: string, options: FetchOptions): Promise<void> {
  const { createFetcher } = await import('../../containers/sandbox/fetcher.js');
  const arrivals = join(sandbox, '.fetch', randomUUID());
  try {
    await createFetcher(arrivals).fetch(options);
  } finally {
    await rm(arrivals, { recursive: true, force: true });
  }
}

const PERSISTENT =
  'The executor was started for tasks without volumes; use another executor for tasks with persistent volumes';

/** Validates the task's own ContainerInfo. Only the agent can create volumes, so the tasks of a group have none. */
function checkContainer({ container, resources = [] }: TaskInfo, alone: boolean): void {
  const hasVolumes = (container?.volumes ?? []).length > 0;
  const hasPersistent = resources.some(({ disk }) => disk?.persistence !== undefined);
  const ofGroup = hasVolumes ? VOLUMES : hasPersistent ? PERSISTENT : null;
  const refusal = refuseContainer(container) ?? (alone ? null : ofGroup);
  if (refusal !== null) throw new Error(`Failed to launch container: ${refusal}`);
}

/** Creates the directory and fetches the files. `alone`: the executor was launched for this command only. */
async function prepare(info: TaskInfo, alone: boolean, options: SandboxOptions, signal: AbortSignal): Promise<Launch> {
  checkContainer(info, alone);
  const { place, containerId } = options;
  const below = alone ? [] : ['tasks', info.taskId];
  const directory = join(place, ...below);
  const command = withRlimits(commandOf(info.command ?? {}), info.container);
  const user = userToRunAs(info.command?.user, canSwitchUser());
  if (!alone) {
    makeParents(place, dirname(directory));
    createDirectory(directory, user);
    const uris = info.command?.uris ?? [];
    if (uris.length > 0) await fetchUris(place, { uris, directory, user, signal });
  }
  // The executor has those of its own user.
  const sandbox = join(options.directory, ...below);
  const given = user === null ? options.environment : { ...options.environment, ...loginVariables(user, sandbox) };
  return {
    id: info.taskId,
    command,
    directory,
    environment: environmentOfTask(info, given, containerId, sandbox),
    user,
    openFiles: await options.openFiles(),
    ...outputIn(sandbox, directory),
  };
}

export function sandboxCommands(options: SandboxOptions, alone: boolean): CommandContext {
  const { launcher, sessions } = options;
  return {
    launcher,
    prepare: (info, { signal }) => prepare(info, alone, options, signal),
    started: ({ pid }) => sessions.add(pid),
    ended: (process) => {
      sessions.remove(process.pid);
      process.acknowledge();
    },
  };
}
