/** The `files` of `exec`. The agent downloads each file from this process, and all folders as one archive. */
import { createWriteStream, statSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { invalid } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import type { FileServer, SentFile, SharedFiles } from '../../framework/task/shell/file-server.js';
import { readTree, type TreeEntry } from '../../framework/task/shell/local-tree.js';
import { END_OF_ARCHIVE, tarEntry } from '../../framework/task/shell/tar-stream.js';
import { makeTemporaryDirectory } from '../../platform/system/temporary-directory.js';

const ARCHIVE = '.mete-folders.tar';
const RESERVED_NAMES: readonly string[] = ['stdout', 'stderr', ARCHIVE];

export interface ExecFiles {
  readonly files: readonly SentFile[];
  /** Those of all folders. */
  readonly entries: readonly TreeEntry[];
}

/** Throws MeteError INVALID_ARGUMENT. */
export function sentFiles(paths: readonly string[]): ExecFiles {
  if (typeof paths === 'string') throw invalid('files', paths, 'it is not a list', "write ['input.txt']");

  const byName = new Map<string, SentFile & { readonly isFolder: boolean }>();
  for (const given of paths) {
    const path = resolve(given);
    const name = basename(path);
    const found = orElse(() => statSync(path), null);
    if (found === null || name === '' || !(found.isFile() || found.isDirectory())) {
      throw invalid('files', given, 'it is not a file or folder', 'check the path');
    }
    if (RESERVED_NAMES.includes(name) || (byName.get(name)?.path ?? path) !== path) {
      throw invalid('files', given, `the working directory has another file named ${name}`, 'rename it');
    }
    byName.set(name, { name, path, isExecutable: (found.mode & 0o100) !== 0, isFolder: found.isDirectory() });
  }

  const all = [...byName.values()];
  const folders = all
    .filter(({ isFolder }) => isFolder)
    .map(({ path, name }) => ({ field: 'files', path, name, base: '.' }));
  return { files: all.filter(({ isFolder }) => !isFolder), entries: [...readTree(folders)] };
}

function* archiveOf(entries: readonly TreeEntry[]): Generator<Buffer> {
  // The stream keeps pieces, and `tarEntry` reuses their memory.
  for (const entry of entries) for (const piece of tarEntry(entry)) yield Buffer.from(piece);
  yield END_OF_ARCHIVE;
}

/** Serves the files while `work` runs. Throws MeteError. */
export async function withSharedFiles<T>(
  server: FileServer,
  { files, entries }: ExecFiles,
  work: (uris: SharedFiles['uris']) => Promise<T>,
): Promise<T> {
  const directory = entries.length === 0 ? null : makeTemporaryDirectory('mete-exec-');
  const archives = directory === null ? [] : [{ name: ARCHIVE, path: join(directory, ARCHIVE) }];
  const shared = server.share([...files, ...archives]);
  try {
    for (const { path } of archives) await pipeline(archiveOf(entries), createWriteStream(path));

    // The agent removes a cached archive from the sandbox after it has extracted it.
    const uris = shared.uris.map((uri) => (uri.outputFile === ARCHIVE ? { ...uri, extract: true, cache: true } : uri));
    return await work(uris);
  } finally {
    shared.release();
    if (directory !== null) await rm(directory, { recursive: true, force: true });
  }
}
