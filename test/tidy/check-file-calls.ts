/**
 * Keeps calls of `node:fs` out of a process whose disks may be remote. A synchronous call on a silent file server
 * stops the cores, and asynchronous ones use up the thread pool.
 */
import { checkReach } from './check-reach.js';
import { type Import, importsOf, resolveImport, type TextFile, type Violation } from './sources.js';

const loadedBy = (file: TextFile): Import[] => importsOf(file).filter(({ typeOnly }) => !typeOnly);

/** Checks the files that the entries load. An exception that is not needed is reported, too. */
export function checkFileCalls(
  files: readonly TextFile[],
  entries: readonly string[],
  exceptions: readonly string[],
): Violation[] {
  const edgesOf = (file: TextFile) => loadedBy(file).map(({ specifier }) => resolveImport(file.path, specifier));
  const unreached = new Set(checkReach(files, entries, edgesOf).map(({ path }) => path));

  const found: Violation[] = [];
  for (const file of files.filter(({ path }) => !unreached.has(path))) {
    for (const { specifier, line } of loadedBy(file)) {
      const reason = `imports ${specifier}, but its disk may be remote: use a FileThread`;
      if (/^(node:)?fs(\/promises)?$/.test(specifier)) found.push({ path: file.path, line, reason });
    }
  }

  const needless = exceptions.filter((path) => !found.some((one) => one.path === path));
  return [
    ...found.filter(({ path }) => !exceptions.includes(path)),
    ...needless.map((path) => ({ path, line: 1, reason: 'needs no exception for file calls' })),
  ];
}
