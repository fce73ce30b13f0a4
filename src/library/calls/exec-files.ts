/** The option `files`. The agent downloads each named file from this process, and all folders as one archive. */
import { createWriteStream, realpathSync, rmSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { invalid } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import { agesOf } from '../../containers/sandbox/content-times.js';
import type { FileServer, SharedFiles } from '../../framework/task/shell/file-server.js';
import { nameInSandbox, readTree, RESERVED_NAMES } from '../../framework/task/shell/local-tree.js';
import { missingPackages } from '../../framework/task/shell/node-packages.js';
import { archiveOf } from '../../framework/task/shell/tar-stream.js';
import type { TreeEntry } from '../../framework/task/shell/tree-entry.js';
import { makeTemporaryDirectory } from '../../platform/system/temporary-directory.js';
import { checkPaths } from './task-options.js';

const ARCHIVE = '.mete-folders.tar';

function warn(text: string): void {
  process.emitWarning(text, 'MeteWarning');
}

/** Throws MeteError INVALID_ARGUMENT. */
export function sentFiles(paths: readonly string[]): TreeEntry[] {
  checkPaths(paths);
  const sources = paths.map((path) => ({ field: 'files', path, base: '.' }));
  const entries = [...readTree(sources, { warn })];
  if (entries.some(({ name }) => name === ARCHIVE))
    throw invalid('files', ARCHIVE, 'its name is reserved', 'rename it');

  const missing = missingPackages(entries);
  if (missing !== null) warn(missing);
  return entries;
}

/** The folder of this machine for which the sandbox stands: the working directory, or the one around the first path. */
export function originOf(paths: readonly string[]): string {
  const isBelow = paths.some((path) => resolve(nameInSandbox(path)) === resolve(path));
  if (paths.length === 0 || isBelow) return process.cwd();

  // Node knows a module by its real path. A missing folder is reported when the files are read.
  const folder = dirname(resolve(paths[0]!));
  return orElse(() => realpathSync(folder), folder);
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

/** Serves entries as one archive, which the agent extracts. Throws MeteError. */
export async function shareArchive(server: FileServer, entries: readonly TreeEntry[]): Promise<SharedFiles> {
  if (entries.length === 0) return server.share([]);

  const directory = makeTemporaryDirectory('mete-files-');
  const path = join(directory, ARCHIVE);
  const shared = server.share([{ name: ARCHIVE, path }]);
  const release = (): void => {
    shared.release();
    rmSync(directory, { recursive: true, force: true });
  };

  await pipeline(archiveOf(entries, agesOf(entries, entries)), createWriteStream(path)).catch((error: unknown) => {
    release();
    throw error;
  });
  // The agent removes a cached archive from the sandbox after it has extracted it.
  return { uris: shared.uris.map((uri) => ({ ...uri, extract: true, cache: true })), release };
}

/** Serves the files while `work` runs. Throws MeteError. */
export async function withSharedFiles<T>(
  server: FileServer,
  all: readonly TreeEntry[],
  work: (uris: SharedFiles['uris']) => Promise<T>,
): Promise<T> {
  const files = all.filter(isNamedFile).map((file) => ({ ...file, isExecutable: (file.mode & 0o100) !== 0 }));
  const entries = all.filter((entry) => !isNamedFile(entry));
  const archive = await shareArchive(server, entries);
  const shared = server.share(files);
  try {
    return await work([...shared.uris, ...archive.uris]);
  } finally {
    shared.release();
    archive.release();
  }
}
