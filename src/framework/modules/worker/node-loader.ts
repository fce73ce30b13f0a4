/** The types of the parts of Node's module loader that mete calls or hooks into. */
import type Module from 'node:module';

interface ImportContext {
  readonly parentURL?: string;
  readonly conditions?: Iterable<string>;
}

interface Resolved {
  readonly url: string;
  readonly shortCircuit?: boolean;
}

interface ResolveOptions {
  readonly paths?: readonly string[];
}

type Resolve = (request: string, context: ImportContext) => Resolved | Promise<Resolved>;
export type ResolveHook = (request: string, context: ImportContext, next: Resolve) => Resolved | Promise<Resolved>;

/** Older versions of Node lack the functions for hooks, and no hook of theirs sees a `require.resolve`. */
export interface Loader {
  _resolveFilename: (request: string, parent?: Module | null, isMain?: boolean, options?: ResolveOptions) => string;
  _load: (request: string, parent?: Module | null, ...more: unknown[]) => unknown;
  _nodeModulePaths(folder: string): string[];
  readonly globalPaths: readonly string[];
  prototype: { _compile: (this: Module, code: string, file: string, ...more: unknown[]) => unknown };
  register?(url: string): void;
  registerHooks?(hooks: { resolve: ResolveHook }): void;
}
