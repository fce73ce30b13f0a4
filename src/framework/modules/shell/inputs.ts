/**
 * Resolves the inputs of a module: files, directories and glob patterns become a list of files with size and
 * modification time, sorted by path and without duplicates. Unreadable files and directories are errors before anything
 * is launched.
 */
import { createHash } from 'node:crypto';
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { constants, gunzipSync } from 'node:zlib';
import { glob, isDynamicPattern } from 'tinyglobby';
import { defined } from '../../../base/defined.js';
import { pathOf } from '../../../base/file-names.js';
import { orElse } from '../../../base/or-else.js';
import { compareUtf8 } from '../../../base/utf8.js';
import { errorMessage, MeteError } from '../../../base/errors.js';
import type { InputFile } from '../../../modules/definition.js';
import { completeReads } from './complete-reads.js';
import { type Warn, warnOfIgnored, withoutIgnored } from './ignored-inputs.js';
import { withoutLinkLoops } from './link-loops.js';

/** Maximum number of input files, copies included. */
const MAX_INPUTS = 1_000_000;
/** Files examined between two turns of the event loop. */
const BATCH_SIZE = 256;

/**
 * Finds the input files. A word is a file, a directory (all files below it except hidden ones) or a glob pattern for
 * both. `copies` repeats the list. With `onIgnored`, `.meteignore` applies.
 * Throws MeteError INVALID_ARGUMENT or LIMIT_EXCEEDED.
 */
export async function gatherInputs(words: readonly string[], copies = 1, onIgnored?: Warn): Promise<InputFile[]> {
  const found = new Set<string>();
  for (const word of words) for (const path of await filesOf(word, onIgnored)) found.add(path);
  const paths = [...found].sort(compareUtf8);
  if (paths.length * copies > MAX_INPUTS) {
    throw new MeteError('LIMIT_EXCEEDED', {
      field: 'input',
      value: paths.length * copies,
      reason: `a module reads at most ${MAX_INPUTS} files`,
      hint: 'join small files, or run it several times',
    });
  }
  const files: InputFile[] = [];
  for (let at = 0; at < paths.length; at += BATCH_SIZE) {
    for (const path of paths.slice(at, at + BATCH_SIZE)) files.push(describe(path, files.length));
    await setImmediate();
  }
  const inputs: InputFile[] = [];
  for (let copy = 0; copy < copies; copy++) {
    for (const file of files) inputs.push({ ...file, index: inputs.length });
  }
  return inputs;
}

/** Hidden files and directories, which `**` does not match. */
const HIDDEN = '**/.*';

/**
 * The files that match a pattern, or all files below an input directory. Throws MeteError if a directory below the
 * latter cannot be read, or a link leads nowhere, because files would be missing. Patterns skip them: the user could
 * not exclude them.
 */
async function filesIn(patterns: string | string[], directory?: string): Promise<string[]> {
  const failures: NodeJS.ErrnoException[] = [];
  const fs = completeReads((error) => failures.push(error));
  const where = directory === undefined ? {} : { cwd: directory, ignore: HIDDEN };
  const paths = await glob(patterns, { ...where, absolute: true, onlyFiles: true, fs });
  const [failure] = failures;
  if (failure !== undefined && directory !== undefined) {
    const check = failure.code === 'ENOENT' ? 'remove this link, or restore its target' : 'check its permissions';
    const hint = `${check}; the pattern ${join(directory, '**')} skips it`;
    throw unreadable(resolve(failure.path ?? directory), hint, failure);
  }
  return withoutLinkLoops(paths);
}

/** The patterns for a word. A directory that it matches stands for all files below, also if it ends with `*`. */
function patternsOf(word: string): string[] {
  const pattern = word.replace(/\/+$/, '');
  return /(^|[^*])\*$/.test(pattern) ? [pattern, `${pattern}/**`] : [word];
}

async function filesOf(word: string, onIgnored: Warn | undefined): Promise<string[]> {
  const found = await stat(pathOf(word)).catch(() => null);
  if (found?.isFile() === true) return [resolve(word)];
  if (found?.isDirectory() === true) {
    const files = await filesIn('**', word);
    return onIgnored === undefined ? files : withoutIgnored(files, word, onIgnored);
  }

  if (found !== null) throw refusal(word, 'not a regular file or directory', 'pass files or directories');
  if (!isDynamicPattern(word)) throw refusal(word, 'no such file or directory', 'check the path');
  const matches = await filesIn(patternsOf(word));
  if (matches.length === 0) throw refusal(word, 'no file matches the pattern', 'check the pattern, and quote it');
  if (onIgnored !== undefined) warnOfIgnored(matches, onIgnored);
  return matches;
}

/** Magic numbers of compressed files. */
const MAGIC: readonly (readonly [kind: NonNullable<InputFile['compression']>, hex: RegExp])[] = [
  ['gzip', /^1f8b08/],
  // A frame, or a skippable frame, which pzstd writes before each frame.
  ['zstd', /^(28b52ffd|5.2a4d18)/],
  ['bzip2', /^425a683.(314159265359|177245385090)/],
  ['xz', /^fd377a585a00/],
  ['lz4', /^04224d18/],
];
/** Magic numbers of archives. That of tar is in its first header. */
const ARCHIVES: readonly (readonly [kind: NonNullable<InputFile['archive']>, hex: RegExp])[] = [
  // The second is an empty archive, the third the first part of a split one.
  ['zip', /^504b(0304|0506|0708)/],
  ['tar', /^.{514}7573746172/],
  ['7z', /^377abcaf271c/],
  ['rar', /^526172211a07/],
];
const HEAD_BYTES = 512;
const END_BYTES = 4096;
/** Byte order marks of UTF-16; the first could also be the one of UTF-32. */
const MARKS: readonly (readonly [NonNullable<InputFile['encoding']>, hex: RegExp])[] = [
  ['utf-16le', /^fffe(?!0000)/],
  ['utf-16be', /^feff/],
];

/** Hashes the last bytes before the offset `end` of an open file. */
export function hashBefore(descriptor: number, end: number): string {
  const bytes = Buffer.alloc(Math.min(end, END_BYTES));
  readSync(descriptor, bytes, 0, bytes.length, end - bytes.length);
  return createHash('sha256').update(bytes).digest('hex').slice(0, 16);
}

/** Describes a file. Its first bytes determine compression, archive and encoding, not its name. */
function describe(path: string, index: number): InputFile {
  let descriptor: number | null = null;
  try {
    descriptor = openSync(pathOf(path), 'r');
    const { size, mtimeMs, ino } = fstatSync(descriptor);
    const buffer = Buffer.allocUnsafe(HEAD_BYTES);
    const head = buffer.subarray(0, readSync(descriptor, buffer, 0, HEAD_BYTES, 0));
    const hex = head.toString('hex');
    const compression = MAGIC.find(([, start]) => start.test(hex))?.[0];
    const content = compression === 'gzip' ? startOfGzip(head).toString('hex') : hex;
    const archive = ARCHIVES.find(([, start]) => start.test(content))?.[0];
    const encoding = MARKS.find(([, start]) => start.test(hex))?.[0];
    return {
      index,
      path,
      bytes: size,
      mtimeMs,
      inode: ino,
      endHash: hashBefore(descriptor, size),
      ...defined({ compression, archive, encoding }),
    };
  } catch (cause) {
    throw unreadable(path, 'check its permissions, or leave it out', cause);
  } finally {
    if (descriptor !== null) closeSync(descriptor);
  }
}

/** Decompresses the first bytes; empty if they are corrupted. */
function startOfGzip(head: Uint8Array): Buffer {
  return orElse(() => gunzipSync(head, { finishFlush: constants.Z_SYNC_FLUSH }), Buffer.alloc(0));
}

function unreadable(path: string, hint: string, cause: unknown): MeteError {
  const reason = `it cannot be read: ${errorMessage(cause)}`;
  return refusal(path, reason, hint, cause);
}

function refusal(value: string, reason: string, hint: string, cause?: unknown): MeteError {
  return new MeteError('INVALID_ARGUMENT', { field: 'input', value, reason, hint, cause });
}
