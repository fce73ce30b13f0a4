/** The files for which a word of `--input` stands: a file, a directory, or a glob pattern for both. */
import { type readdirSync, statSync } from 'node:fs';
import { basename, relative, resolve } from 'node:path';
import { globSync, isDynamicPattern } from 'tinyglobby';
import { counted } from '../../../base/counted.js';
import { errorMessage, invalid, MeteError } from '../../../base/errors.js';
import { pathOf } from '../../../base/file-names.js';
import { orElse } from '../../../base/or-else.js';
import { printableCell } from '../../../base/printable.js';
import { IGNORE_FILE, rulesBehindLink } from '../../task/shell/ignore-rules.js';
import { whyUnsendable } from '../../task/shell/tree-entry.js';
import { nodesFrom, type TreeNode, TreeWalk, type WalkOptions } from '../../task/shell/tree-walk.js';

export type Warn = (text: string) => void;

/** The directory for recovered files in each ext4 file system. Only root can read it. */
const RECOVERED = 'lost+found';

const UNREADABLE_HINT = 'check its permissions, or leave it out with .meteignore';

function walkOf(warn: Warn | undefined, more: Partial<WalkOptions>): TreeWalk {
  return new TreeWalk({
    base: process.cwd(),
    keepsLinks: false,
    ignored: warn === undefined ? 'sent' : 'marked',
    ...more,
  });
}

function listed([first = '', ...others]: readonly string[]): string {
  return (
    printableCell(relative('.', first)) + (others.length === 0 ? '' : ` and ${counted(others.length, 'more input')}`)
  );
}

export function unreadable(path: string, hint: string, cause: unknown): MeteError {
  return invalid('input', path, `it cannot be read: ${errorMessage(cause)}`, hint, cause);
}

/** All files except hidden ones. What cannot be read is an error, because the result would lack a part. */
function filesIn(directory: string, warn: Warn | undefined): string[] {
  const onUnreadable = (path: string, error: NodeJS.ErrnoException): void => {
    if (basename(path) === RECOVERED || error.code === 'ELOOP') return;

    const check = error.code === 'ENOENT' ? 'remove this link, or restore its target' : 'check its permissions';
    throw unreadable(path, `${check}, or leave it out with .meteignore`, error);
  };
  const hidden: string[] = [];
  const omits = (name: string): boolean => {
    const isHidden = basename(name).startsWith('.');
    if (isHidden && ![IGNORE_FILE, '.git'].includes(basename(name))) hidden.push(resolve(directory, name));
    return isHidden;
  };
  const walk = walkOf(warn, { omits, onUnreadable, warn: (text) => warn?.(printableCell(text)) });

  const files: string[] = [];
  const ignored: string[] = [];
  try {
    for (const { entry, isIgnored } of nodesFrom(walk.nodeOf(resolve(directory), ''))) {
      if (entry.kind === 'file') (isIgnored ? ignored : files).push(entry.path);
    }
  } catch (error) {
    throw error instanceof MeteError ? error : unreadable(resolve(directory), 'check its permissions', error);
  }

  if (hidden.length > 0) warn?.(`skipped ${listed(hidden)}: hidden files are inputs only if you name them`);
  if (files.length + ignored.length === 0) warn?.(`${directory} has no input files`);
  if (ignored.length === 0) return files;
  if (files.length === 0) {
    throw invalid('input', directory, '.meteignore names all files in it', 'name the files, or a pattern for them');
  }
  warn?.(`skipped ${listed(ignored)}, which .meteignore names`);
  return files;
}

/** The patterns for a word. A directory that it matches stands for all files below, also if it ends with `*`. */
function patternsOf(word: string): string[] {
  const pattern = word.replace(/\/+$/, '');
  return /(^|[^*])\*$/.test(pattern) ? [pattern, `${pattern}/**`] : [word];
}

/** What the matcher needs of a `Dirent`. The walker has followed the links. */
function direntOf(path: string, isFolder: boolean): object {
  return { name: basename(path), isFile: () => !isFolder, isDirectory: () => isFolder, isSymbolicLink: () => false };
}

/**
 * A pattern names its files, whether a shell expands it or mete, so it also sends ignored ones. The library only
 * matches; it gets its entries from the walker.
 */
function matchesOf(word: string, warn: Warn | undefined): string[] {
  const folders = new Map<string, TreeNode>();
  const ignored = new Set<string>();
  let dirents: object[] = [];
  let failure: Error | undefined;

  // What cannot be read is an error later, if the pattern matches or enters it.
  const onUnreadable = (path: string): void => {
    const found = orElse(() => statSync(pathOf(path)), null);
    if (found !== null && basename(path) !== RECOVERED) dirents.push(direntOf(path, found.isDirectory()));
  };
  const walk = walkOf(warn, { onUnreadable });

  const enter = (folder: string): void => {
    const node = folders.get(folder) ?? walk.nodeOf(folder, basename(folder));
    const isFirst = !folders.has(folder) && warn !== undefined;
    if (isFirst && rulesBehindLink(folder, true, process.cwd(), [process.cwd()]) === null) ignored.add(folder);

    for (const child of node.children?.() ?? []) {
      const { path, kind } = child.entry;
      if (kind === 'folder') folders.set(path, child);
      if (child.isIgnored || ignored.has(folder)) ignored.add(path);
      dirents.push(direntOf(path, kind === 'folder'));
    }
  };
  const read = (folder: string): object[] => {
    dirents = [];
    try {
      enter(resolve(folder));
    } catch (error) {
      // The library would take any error for an empty directory.
      if (whyUnsendable(error) === null) failure ??= unreadable(resolve(folder), UNREADABLE_HINT, error);
    }
    return dirents;
  };

  const fs = { readdirSync: read as unknown as typeof readdirSync };
  // The walk begins in the folder that the pattern names literally.
  const [literal = ''] = /^[^*?[{(!\\]*\/(?=[^/])/.exec(word) ?? [];
  const options = { cwd: resolve(literal), absolute: true, fs };
  const matches = globSync(patternsOf(word.slice(literal.length)), options).map((path) => resolve(path));
  if (failure !== undefined) throw failure;

  const unexpected = matches.filter((path) => ignored.has(path)).sort();
  if (unexpected.length > 0) warn?.(`the pattern sends ${listed(unexpected)}, despite .meteignore`);
  return matches;
}

/** Absolute paths. With `warn`, `.meteignore` applies. Throws MeteError INVALID_ARGUMENT. */
export function inputPathsOf(word: string, warn: Warn | undefined): string[] {
  const found = orElse(() => statSync(pathOf(word)), null);
  if (found?.isFile() === true) return [resolve(word)];
  if (found?.isDirectory() === true) return filesIn(word, warn);
  if (found !== null) throw invalid('input', word, 'not a regular file or directory', 'pass files or directories');
  if (!isDynamicPattern(word)) throw invalid('input', word, 'no such file or directory', 'check the path');

  const matches = matchesOf(word, warn);
  if (matches.length > 0) return matches;
  throw invalid('input', word, 'no file matches the pattern', 'check the pattern, and quote it');
}
