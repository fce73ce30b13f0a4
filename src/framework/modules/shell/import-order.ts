/**
 * Node runs the imports of a bundle before all its code, but a package may need what an earlier import has set up. So a
 * package outside of the bundle is imported by an `await`, at the place where esbuild puts its import. A module in
 * between exports it again, which keeps its bindings live.
 */
import { resolve } from 'node:path';
import type { Metafile, OnResolveArgs, OnResolveResult, PluginBuild } from 'esbuild';

/** The namespace of the modules in between, and the prefix of their requests. */
export const IN_ORDER = 'in-order';
const SELF = 'self';

/** A statement of the bundle. esbuild counts on its hoisting, and may use its namespace in the line before. */
const STATEMENT = new RegExp(String.raw`^(__reExport.*\n)?import (?:\* as (\S+) from )?"${IN_ORDER}:(.+)";\n`, 'gm');

/** For an import of a file that Node itself loads. `request`: that of the bundle. `inCycles`: see `findCycles`. */
export function importInOrder(given: OnResolveArgs, request: string, inCycles: ReadonlySet<string>): OnResolveResult {
  const isInOrder = given.kind === 'import-statement' && !inCycles.has(given.importer);
  return isInOrder ? { path: request, namespace: IN_ORDER } : { path: request, external: true };
}

/**
 * Adds the files that import a package in order, and are in an import cycle. Returns whether there were any. An agent
 * may enter the cycle elsewhere than the program has, and call such a file before its imports. So they must run first.
 */
export function findCycles({ inputs }: Metafile, inCycles: Set<string>): boolean {
  const importsOf = (file: string): string[] =>
    (inputs[file]?.imports ?? []).flatMap(({ kind, path }) => (kind === 'import-statement' ? [path] : []));
  const isInCycle = (file: string): boolean => {
    const reached = new Set(importsOf(file));
    for (const one of reached) for (const next of importsOf(one)) reached.add(next);
    return reached.has(file);
  };

  const isBetween = (file: string): boolean => file.startsWith(`${IN_ORDER}:`);
  const importers = Object.keys(inputs).filter((file) => !isBetween(file) && importsOf(file).some(isBetween));
  const before = inCycles.size;
  for (const file of importers.filter(isInCycle)) inCycles.add(resolve(file));
  return inCycles.size > before;
}

/** `export *` leaves out the default export. esbuild reads each name that it cannot see from the namespace. */
function moduleFor(path: string): string {
  const request = JSON.stringify(`${IN_ORDER}:${path}`);
  return `export * from ${request};
    import * as all from ${request};
    import * as own from '${SELF}';
    if ('default' in all) Object.defineProperty(own, 'default', { get: () => all.default, enumerable: true });`;
}

export function serveImportsInOrder(set: PluginBuild): void {
  set.onLoad({ filter: /./, namespace: IN_ORDER }, ({ path }) => ({ contents: moduleFor(path) }));
  set.onResolve({ filter: /./, namespace: IN_ORDER }, ({ path, importer }) =>
    path === SELF ? { path: importer, namespace: IN_ORDER } : { path, external: true },
  );
}

/**
 * If esbuild saw the `await`, it would make all importers asynchronous, and those cannot be required. The number of
 * lines stays, so the source map is still valid.
 */
export function withImportsInOrder(code: string): string {
  return code.replace(STATEMENT, (_lines, use: string = '', name: string | undefined, request: string) => {
    const declaration = name === undefined ? '' : `var ${name} = `;

    // The space before the parenthesis keeps the build of mete from taking this text for an import of its own.
    return `${declaration}await import ("${request}");\n${use}`;
  });
}
