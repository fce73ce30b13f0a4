/**
 * Output of a process through pipes, which `tee` appends to its files. A program that opens its output again, as in
 * `echo text > /dev/stdout`, would otherwise empty the file. Each `tee` ends with the last process that has its pipe
 * open, and outlives this one. The native launcher copies output itself (native/launcher/outputs.h).
 */
import { spawn } from 'node:child_process';
import { closeSync, constants } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { closeOutput, type OpenOutput } from '../sandbox/sandbox.js';
import { makePipe, openEnds } from './named-pipes.js';
import { withoutOpenFiles } from './open-files.js';
import type { User } from './users.js';

export interface CopiedOutput extends OpenOutput {
  /**
   * Resolves when no process has the pipes open and everything is in the files; to false if a part could not be
   * written, since the disk was full.
   */
  readonly copied: Promise<boolean>;
}

const ENDS = { own: constants.O_RDONLY, child: constants.O_WRONLY };
/** Exit status of `tee` after a failed write. */
const WRITE_FAILED = 1;

/** A process that does not count as a member may hold the pipes open for longer. */
const COPY_MS = 1000;

/** Waits for the last output of a process whose members have ended. Resolves to false if a part of it is missing. */
export async function untilCopied({ copied }: Pick<CopiedOutput, 'copied'>): Promise<boolean> {
  const over = new AbortController();
  const timeout = sleep(COPY_MS, true, { signal: over.signal }).catch(() => true);
  const isWhole = await Promise.race([copied, timeout]);
  over.abort();
  return isWhole;
}

/** Starts to copy a pipe to a file. Returns the end for the command. */
function copyTo(file: number, path: string, user: User | null): { end: number; copied: Promise<boolean> } {
  const { own, child: end } = openEnds(path, ENDS, user);
  try {
    // When the disk is full, the second output lets it read on, so that the command does not end.
    const copier = spawn('tee', ['/dev/null'], {
      stdio: withoutOpenFiles([own, file, 'ignore']),
      detached: true,
      env: { PATH: process.env['PATH'] ?? '/usr/bin:/bin' },
    });
    const copied = new Promise<boolean>((resolve) => {
      copier.once('exit', (code) => resolve(code !== WRITE_FAILED)).once('error', () => resolve(false));
    });
    if (copier.pid === undefined) throw new Error('cannot start tee, which writes its output');
    copier.unref();
    return { end, copied };
  } catch (error) {
    closeSync(end);
    throw error;
  } finally {
    closeSync(own);
  }
}

/**
 * Replaces open output files, which it closes, by pipes to them; on systems without named pipes the files themselves
 * are used.
 */
export async function copyOutput(files: OpenOutput, user: User | null): Promise<CopiedOutput> {
  const directory = await mkdtemp(join(tmpdir(), 'mete-output-')).catch(() => null);
  if (directory === null) return { ...files, copied: Promise.resolve(true) };
  const paths = { stdout: join(directory, '1'), stderr: join(directory, '2') };
  try {
    await makePipe(paths.stdout, paths.stderr);
  } catch {
    await rm(directory, { recursive: true, force: true });
    return { ...files, copied: Promise.resolve(true) };
  }
  const ends: { -readonly [K in keyof OpenOutput]: OpenOutput[K] } = { stdout: 'ignore', stderr: 'ignore' };
  const copies: Promise<boolean>[] = [];
  try {
    for (const name of ['stdout', 'stderr'] as const) {
      const { [name]: file } = files;
      if (file === 'ignore') continue;
      const { end, copied } = copyTo(file, paths[name], user);
      ends[name] = end;
      copies.push(copied);
    }
    return { ...ends, copied: Promise.all(copies).then((all) => all.every((isWhole) => isWhole)) };
  } catch (error) {
    closeOutput(ends);
    throw error;
  } finally {
    closeOutput(files);
    await rm(directory, { recursive: true, force: true });
  }
}
