/** Finds the OCI runtime of the machine (runc, crun …), checks it, and builds its command lines. */
import { execFile } from 'node:child_process';
import { constants, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { rm, rmdir } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { MeteError } from '../../base/errors.js';
import { canAccess, namesIn } from '../../platform/system/files.js';
import type { StartErrorCode } from '../../protocol/messages/command-exit.js';
import { Semaphore } from '../images/store/concurrency.js';
import type { Child } from '../launch/child.js';
import { DEFAULT_PATH } from '../launch/command.js';
import { cgroupMountPoints } from '../processes/mounts.js';

export interface OciRuntime {
  readonly program: string;
  /** The first line of `--version`. */
  readonly version: string;
}

const USUAL = ['runc', 'crun'];
const VERSION_MS = 20_000;
/** A runtime that hangs must not keep others from running. */
const DELETE_LIMITS = { timeout: 120_000, killSignal: 'SIGKILL' } as const;

const run = promisify(execFile);

function unusable(program: string, reason: string, cause?: unknown): MeteError {
  const hint = 'install runc (Debian, Ubuntu: apt install runc), or set --oci-runtime to the path of a runtime';
  return new MeteError('NOT_AVAILABLE', { field: '--oci-runtime', value: program, reason, hint, cause });
}

function isExecutable(path: string): boolean {
  return canAccess(path, constants.X_OK);
}

function search(name: string): string | undefined {
  if (name.includes('/')) return isExecutable(name) ? name : undefined;
  const places = [...(process.env['PATH'] ?? '').split(delimiter).filter(Boolean), ...DEFAULT_PATH.split(':')];
  return places.map((place) => join(place, name)).find(isExecutable);
}

/**
 * Finds the runtime of this name or path; without one, the first of the usual ones. Rejects with MeteError
 * NOT_AVAILABLE if there is none or it does not run.
 */
export async function findRuntime(name?: string): Promise<OciRuntime> {
  const program = name === undefined ? USUAL.map(search).find(Boolean) : search(name);
  if (program === undefined) throw unusable(name ?? USUAL.join(' or '), 'no such program');
  if (process.getuid?.() !== 0) throw unusable(program, 'containers with images need an agent that runs as root');
  try {
    const { stdout } = await run(program, ['--version'], { timeout: VERSION_MS });
    return { program, version: stdout.split('\n', 1)[0]!.trim() };
  } catch (cause) {
    throw unusable(program, `it does not run: ${(cause as Error).message}`, cause);
  }
}

/** How to reach a container by its runtime: plain data. */
export interface OciContainer {
  readonly runtime: string;
  /** The directory with the runtime's state. */
  readonly root: string;
  readonly id: string;
  readonly bundle: string;
}

/** The log of the runtime's call that creates a container, in its folder. */
const LOG = 'runtime.log';
const PID = 'pid';

export function pidFileOf({ bundle }: OciContainer): string {
  return join(bundle, PID);
}

/**
 * A call of the runtime as a child process. `environment`: variables by which members are found; `file`: its log in the
 * folder of the container.
 */
function runtimeCall(
  { runtime, root, bundle }: OciContainer,
  words: readonly string[],
  environment: Readonly<Record<string, string>>,
  file: string,
): Child {
  const log = ['--log', join(bundle, file), '--log-format', 'json'];
  return {
    command: { shell: false, value: runtime, arguments: [runtime, '--root', root, ...log, ...words] },
    directory: bundle,
    environment: { PATH: DEFAULT_PATH, ...environment },
    user: null,
  };
}

/** Starts the container in the background, or stays until it ends. */
export function runCall(
  container: OciContainer,
  inBackground: boolean,
  environment: Readonly<Record<string, string>>,
): Child {
  const background = inBackground ? ['--detach', '--pid-file', pidFileOf(container)] : [];
  return runtimeCall(container, ['run', ...background, '--bundle', container.bundle, container.id], environment, LOG);
}

/** A process beside the first one of a container. */
export interface ExecCall {
  readonly child: Child;
  /** Its log in the folder of the container. */
  readonly log: string;
  /** Removes its files, when it has ended or cannot be started. */
  readonly clear: () => void;
}

/** Prepares a process in a running container. `name` is unique there. */
export function execCall(
  container: OciContainer,
  name: string,
  process: object,
  environment: Readonly<Record<string, string>>,
  options: readonly string[] = [],
): ExecCall {
  const files = { process: `${name}.json`, log: `${name}.log` };
  const path = join(container.bundle, files.process);
  writeFileSync(path, JSON.stringify(process), { mode: 0o600 });
  const words = ['exec', ...options, '--process', path, container.id];
  return {
    child: runtimeCall(container, words, environment, files.log),
    log: files.log,
    clear: () => {
      for (const file of Object.values(files)) rmSync(join(container.bundle, file), { force: true });
    },
  };
}

/** The last error in a log of the runtime; '' if it has none. */
export function lastError({ bundle }: OciContainer, log = LOG): string {
  try {
    const lines = readFileSync(join(bundle, log), 'utf8').trim().split('\n').reverse();
    const entries = lines.map((line) => JSON.parse(line) as { level?: string; msg?: string });
    return entries.find(({ level }) => level === 'error' || level === 'fatal')?.msg ?? '';
  } catch {
    return '';
  }
}

/**
 * The code of a runtime's error for a program that cannot be executed; null for other errors. runc and crun report only
 * the words of Go and of strerror(3).
 */
export function startErrorIn(reason: string): StartErrorCode | null {
  if (!/\bexec\w*\b/.test(reason)) return null;
  if (/executable file .*not found|no such file or directory/i.test(reason)) return 'ENOENT';
  return /permission denied|is a directory/i.test(reason) ? 'EACCES' : null;
}

/**
 * Many runtimes at a time would leave no processor time to the agent and its tasks, and would not start containers
 * sooner.
 */
export const RUNTIME_SLOTS = new Semaphore(availableParallelism());

/** The mount points of all control groups, read once. */
let hierarchies: readonly string[] | null = null;

/**
 * Removes what the runtime keeps of a container without processes: its state and its empty control groups. That spares
 * the start of a program for each container. False: something is left, and the runtime has to delete it.
 */
export async function forgetContainer({ root, id }: OciContainer, cgroupsPath: string): Promise<boolean> {
  hierarchies ??= cgroupMountPoints();
  for (const mount of hierarchies) {
    try {
      await rmdir(join(mount, cgroupsPath));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') return false;
    }
  }

  try {
    await rm(join(root, id), { recursive: true, force: true });
    return true;
  } catch {
    return false;
  }
}

/**
 * runc 1.1 mounts its own program into the state of a container, for a moment at each `exec`. If it is killed in that
 * moment, as a health check is when its task ends, the mount stays, and not even runc can remove the state.
 */
async function unmountLeftovers({ root, id }: OciContainer): Promise<void> {
  const state = join(root, id);
  const paths = namesIn(state)
    .filter((name) => name.startsWith('runc.'))
    .map((name) => join(state, name));

  if (paths.length > 0) await run('umount', ['--lazy', ...paths], { ...DELETE_LIMITS, env: { PATH: DEFAULT_PATH } });
}

/** Removes the container and its control groups, and kills what still runs in it. Never rejects. */
export async function deleteContainer(container: OciContainer): Promise<void> {
  const { runtime, root, id } = container;
  const words = ['--root', root, 'delete', '--force', id];

  await unmountLeftovers(container).catch(() => undefined);
  await RUNTIME_SLOTS.run(() => run(runtime, words, DELETE_LIMITS)).catch(() => undefined);
}
