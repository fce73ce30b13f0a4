/**
 * Writes result files. Before a long computation, `checkOutputs` rejects files that cannot be written or that are also
 * inputs. Files are written atomically.
 */
import { closeSync, existsSync, mkdirSync, openSync, realpathSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { errorMessage, invalid, type MeteError } from '../../base/errors.js';
import { pathOf } from '../../base/file-names.js';
import { replaceFile } from '../../base/replace-file.js';

/** Size of a write; smaller pieces are buffered. */
const BLOCK_BYTES = 64 * 1024;

function unwritable(field: string, path: string, cause: unknown): MeteError {
  return invalid(field, path, `cannot write the file (${errorMessage(cause)})`, 'use another file', cause);
}

/** Device and inode, the same for all links to a file; null if it does not exist, or is a device or a pipe. */
function identityOf(path: string): string | null {
  const stat = statSync(path, { bigint: true, throwIfNoEntry: false });
  return stat?.isFile() === true ? `${stat.dev}:${stat.ino}` : null;
}

/**
 * Checks the output files of flags or fields, without changing them. `inputs` are files that will be read. Throws
 * MeteError if an output cannot be written, is an input, or is used twice.
 */
export function checkOutputs(
  outputs: Readonly<Record<string, string | undefined>>,
  inputs: Iterable<string> = [],
): void {
  const taken = new Map<string, string>();
  const made: string[] = [];
  try {
    for (const [field, path] of Object.entries(outputs)) {
      if (path === undefined) continue;
      const identity = tryOpen(field, path, made);
      const other = taken.get(identity);
      if (other !== undefined) throw unwritable(field, path, new Error(`${other} writes the same file`));
      taken.set(identity, field);
    }
  } finally {
    for (const path of made) rmSync(path, { force: true });
  }
  if (taken.size === 0) return;
  for (const input of inputs) {
    const field = taken.get(identityOf(input) ?? '');
    if (field === undefined) continue;
    const reason = `the result would overwrite an input file (${input})`;
    throw invalid(field, outputs[field], reason, 'use another file');
  }
}

/** Node's recursive mkdir never returns where an existing parent answers ENOENT, as /proc does. */
export function makeDirectories(path: string): void {
  if (existsSync(pathOf(path))) return;
  if (dirname(path) !== path) makeDirectories(dirname(path));
  mkdirSync(pathOf(path));
}

/** Creates the folder of an output file. Throws MeteError. */
export function makeFolderFor(field: string, path: string | undefined): void {
  if (path === undefined) return;

  try {
    makeDirectories(dirname(path));
  } catch (cause) {
    throw unwritable(field, path, cause);
  }
}

/** Opens a file for writing and returns its identity. A new file is added to `made`. */
function tryOpen(field: string, path: string, made: string[]): string {
  const isNew = !existsSync(path);
  try {
    closeSync(openSync(path, 'a'));
  } catch (cause) {
    throw unwritable(field, path, cause);
  }
  if (isNew) made.push(path);
  return identityOf(path) ?? `${field} alone`;
}

/** Writes a result. Throws MeteError; the existing file is then unchanged. */
export function writeOutput(field: string, path: string, pieces: Iterable<string | Uint8Array>): void {
  try {
    const existing = statSync(path, { throwIfNoEntry: false });
    // Devices and pipes are written to, not replaced.
    if (existing !== undefined && !existing.isFile()) return writeThrough(path, pieces);
    // A symbolic link is kept; its target is replaced.
    const target = existing === undefined ? path : realpathSync(path);
    replaceFile(target, (file) => writeAll(file, pieces), { survives: 'process-crash', mode: existing?.mode });
  } catch (cause) {
    // Errors of the producer are rethrown unchanged.
    throw (cause as NodeJS.ErrnoException).syscall === undefined ? cause : unwritable(field, path, cause);
  }
}

function writeThrough(path: string, pieces: Iterable<string | Uint8Array>): void {
  const file = openSync(path, 'w');
  try {
    writeAll(file, pieces);
  } finally {
    closeSync(file);
  }
}

function writeAll(file: number, pieces: Iterable<string | Uint8Array>): void {
  let waiting: Uint8Array[] = [];
  let bytes = 0;
  const flush = (): void => {
    writeFileSync(file, Buffer.concat(waiting));
    waiting = [];
    bytes = 0;
  };
  for (const piece of pieces) {
    // The producer may reuse the buffer of a piece after the next one.
    waiting.push(Buffer.from(piece));
    bytes += piece.length;
    if (bytes >= BLOCK_BYTES) flush();
  }
  flush();
}
