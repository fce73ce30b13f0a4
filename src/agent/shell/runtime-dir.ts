/**
 * The runtime directory holds records that must not survive a reboot, unlike the checkpoint. For each executor that
 * outlives the agent it has a file, named after the container, with its process: `PID START_TICKS`. The agents of a
 * machine share the directory. Each has a subdirectory named after its work directory, which exists while it has files.
 *
 * The directory may disappear at any time (a cleaner of /tmp, an operator). Executors are then found by the environment
 * of their processes (containers/processes/adopt.ts). The files make that search unnecessary, and also identify
 * processes whose environment is not readable.
 */
import { createHash } from 'node:crypto';
import { accessSync, constants, mkdirSync, readFileSync, rmdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { MeteError } from '../../base/errors.js';
import { namesIn } from '../../platform/system/files.js';
import type { CheckpointOf } from '../../protocol/stored/checkpoint.js';
import type { CheckpointWrite } from '../../platform/storage/agent-store.js';
import { KEYS, processKey } from '../core/checkpoint.js';
import type { CheckpointEntry } from '../core/recovered.js';

const SYSTEM = '/var/run';
/** Write permission for group and others. */
const OTHERS_WRITE = 0o022;

function mayWrite(path: string): boolean {
  try {
    accessSync(path, constants.W_OK | constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

/**
 * The default runtime directory, as in Mesos: below /var/run if that is writable, else below the directory for
 * temporary files.
 */
export function defaultRuntimeDir(system = SYSTEM): string {
  const path = join(system, 'mete');
  const exists = statSync(path, { throwIfNoEntry: false }) !== undefined;
  return mayWrite(exists ? path : system) ? path : join(tmpdir(), `mete-runtime-${process.getuid?.() ?? 0}`);
}

function unusable(path: string, reason: string, cause?: unknown): MeteError {
  const hint = 'use a directory writable only by the user of the agent, such as --runtime-dir=/var/run/mete';
  return new MeteError('INVALID_ARGUMENT', { field: 'runtime directory', value: path, reason, hint, cause });
}

/**
 * Creates and validates the runtime directory and returns the subdirectory of the agent in `workDir`. Throws MeteError
 * INVALID_ARGUMENT: anyone with write access could make the agent kill any process.
 */
export function prepareRuntimeDir(given: string, workDir: string): string {
  const path = resolve(given);
  try {
    mkdirSync(path, { recursive: true, mode: 0o755 });
    const { uid, mode } = statSync(path);
    const own = process.getuid?.() ?? uid;
    if (uid !== own && uid !== 0) throw unusable(path, `it is owned by another user (${uid})`);
    if ((mode & OTHERS_WRITE) !== 0) throw unusable(path, 'it is writable by other users');
    accessSync(path, constants.R_OK | constants.W_OK | constants.X_OK);
  } catch (cause) {
    if (cause instanceof MeteError) throw cause;
    throw unusable(path, `it cannot be used: ${(cause as Error).message}`, cause);
  }
  return agentRuntimeDir(path, workDir);
}

/** The subdirectory of the agent in `workDir`, an absolute path. */
export function agentRuntimeDir(given: string | undefined, workDir: string): string {
  const name = createHash('sha256').update(workDir).digest('hex').slice(0, 16);
  return join(resolve(given ?? defaultRuntimeDir()), name);
}

/** Reads a process record; null if truncated or missing. */
function readProcessFile(path: string): { pid: number; startTicks: number } | null {
  try {
    const [, pid, startTicks] = /^(\d+) (\d+)\n$/.exec(readFileSync(path, 'latin1')) ?? [];
    return pid === undefined ? null : { pid: Number(pid), startTicks: Number(startTicks) };
  } catch {
    return null;
  }
}

function remove(directory: string, names: readonly string[]): void {
  for (const name of names) rmSync(join(directory, name), { force: true });
  try {
    rmdirSync(directory);
  } catch {
    // It is not empty, or was removed.
  }
}

/** The container id in a checkpoint key; null for other keys. */
function runOf(key: string): string | null {
  return key.startsWith(KEYS.runs) ? (key.split('/', 2)[1] ?? null) : null;
}

/** The process records as files in a directory. They are removed with the records of their executors. */
export class ProcessRecordFiles {
  /** Containers that have a file. Those of command tasks have none: the launcher of their command host records them. */
  private readonly noted = new Set<string>();

  /** Write errors are reported to `warn` and otherwise ignored. */
  constructor(
    private readonly directory: string,
    private readonly warn: (error: Error) => void,
  ) {}

  /** Reads the records of checkpointed executors and removes all others. */
  read(entries: readonly CheckpointEntry[]): CheckpointEntry[] {
    const known = new Set(entries.map(([key]) => runOf(key)));
    const found: CheckpointEntry[] = [];
    const useless: string[] = [];
    for (const name of namesIn(this.directory)) {
      const forked = known.has(name) ? readProcessFile(join(this.directory, name)) : null;
      if (forked === null) useless.push(name);
      else {
        this.noted.add(name);
        found.push([processKey(name), { type: 'PROCESS', ...forked }]);
      }
    }
    if (useless.length > 0) remove(this.directory, useless);
    return found;
  }

  /** Applies a checkpoint write to the files. */
  follow({ key, record }: CheckpointWrite): void {
    try {
      if (record?.type === 'PROCESS') this.write(runOf(key)!, record);
      else if (record === null && !key.includes('/tasks/')) this.forget(key);
    } catch (error) {
      this.warn(error as Error);
    }
  }

  private write(containerId: string, { pid, startTicks }: CheckpointOf<'PROCESS'>): void {
    this.noted.add(containerId);
    mkdirSync(this.directory, { recursive: true, mode: 0o700 });
    writeFileSync(join(this.directory, containerId), `${pid} ${startTicks}\n`);
  }

  private forget(key: string): void {
    const containerId = runOf(key);
    if (key === KEYS.runs) remove(this.directory, namesIn(this.directory));
    else if (containerId !== null && this.noted.delete(containerId)) remove(this.directory, [containerId]);
  }
}
