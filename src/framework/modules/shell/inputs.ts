/**
 * Resolves the inputs of a module: files, directories and glob patterns become a list of files with size and
 * modification time, sorted by path and without duplicates. Unreadable files and directories are errors before anything
 * is launched.
 */
import { createHash } from 'node:crypto';
import { closeSync, fstatSync, openSync, readSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { constants, gunzipSync } from 'node:zlib';
import { defined } from '../../../base/defined.js';
import { pathOf } from '../../../base/file-names.js';
import { orElse } from '../../../base/or-else.js';
import { compareUtf8 } from '../../../base/utf8.js';
import { MeteError } from '../../../base/errors.js';
import type { InputFile } from '../../../modules/definition.js';
import { type FileInFolder, refuseCredentials } from '../../task/shell/credentials.js';
import { inputPathsOf, unreadable, type Warn } from './input-paths.js';

/** Maximum number of input files, copies included. */
const MAX_INPUTS = 1_000_000;
/** Files examined between two turns of the event loop. */
const BATCH_SIZE = 256;

/**
 * Finds the input files. A word is a file, a directory (all files below it except hidden ones) or a glob pattern for
 * both. `copies` repeats the list. With `onIgnored`, `.meteignore` applies, and directories must not have credentials.
 * Throws MeteError INVALID_ARGUMENT or LIMIT_EXCEEDED.
 */
export async function gatherInputs(words: readonly string[], copies = 1, onIgnored?: Warn): Promise<InputFile[]> {
  const found = new Set<string>();
  const named: string[] = [];
  const unnamed: FileInFolder[] = [];
  for (const word of words) {
    const folder = resolve(word);
    const isFolder = orElse(() => statSync(pathOf(folder)).isDirectory(), false);
    for (const path of inputPathsOf(word, onIgnored)) {
      found.add(path);
      if (isFolder) unnamed.push({ folder, path });
      else named.push(path);
    }
  }
  if (onIgnored !== undefined) refuseCredentials('input', named, unnamed);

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
