/** The option `files`. The agent downloads each named file from this process, and all folders as one archive. */
import { createWriteStream, existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { invalid } from '../../base/errors.js';
import type { FileServer, SharedFiles } from '../../framework/task/shell/file-server.js';
import { nameInSandbox, readTree, RESERVED_NAMES } from '../../framework/task/shell/local-tree.js';
import { missingPackages } from '../../framework/task/shell/node-packages.js';
import { archiveOf } from '../../framework/task/shell/tar-stream.js';
import type { TreeEntry } from '../../framework/task/shell/tree-entry.js';
import { makeTemporaryDirectory } from '../../platform/system/temporary-directory.js';

const ARCHIVE = '.mete-folders.tar';

function warn(text: string): void {
  process.emitWarning(text, 'MeteWarning');
}

/** Throws MeteError INVALID_ARGUMENT. */
export function sentFiles(paths: readonly string[]): TreeEntry[] {
  if (!Array.isArray(paths as unknown)) throw invalid('files', paths, 'it is not a list', "write ['input.txt']");

  const sources = paths.map((path) => {
    if (typeof path === 'string' && existsSync(path)) return { field: 'files', path, base: '.' };
    throw invalid('files', path, 'it is not a file or folder', 'check the path');
  });
  const entries = [...readTree(sources, { warn })];
  if (entries.some(({ name }) => name === ARCHIVE))
    throw invalid('files', ARCHIVE, 'its name is reserved', 'rename it');

  const missing = missingPackages(entries);
  if (missing !== null) warn(missing);
  return entries;
}

/** The files of `exec`. Programs for 0.2.0 expect each path under its base name, so that is a link if it is free. */
export function filesOfCommand(paths: readonly string[]): TreeEntry[] {
  const entries = sentFiles(paths);
  const taken = new Set([...RESERVED_NAMES, ARCHIVE, '', ...entries.map(({ name }) => name.split('/')[0])]);

  const links = new Map<string, TreeEntry>();
  for (const given of paths) {
    const path = resolve(given);
    const name = basename(path);
    if ((links.get(name)?.path ?? path) !== path) taken.add(name);
    links.set(name, { kind: 'link', name, path, mode: 0o777, bytes: 0, target: nameInSandbox(given) || '.' });
  }
  return [...entries, ...[...links.values()].filter(({ name }) => !taken.has(name))];
}

function isNamedFile({ kind, skip }: TreeEntry): boolean {
  return kind === 'file' && skip === undefined;
}

/** Serves the files while `work` runs. Throws MeteError. */
export async function withSharedFiles<T>(
  server: FileServer,
  all: readonly TreeEntry[],
  work: (uris: SharedFiles['uris']) => Promise<T>,
): Promise<T> {
  const files = all.filter(isNamedFile).map((file) => ({ ...file, isExecutable: (file.mode & 0o100) !== 0 }));
  const entries = all.filter((entry) => !isNamedFile(entry));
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
