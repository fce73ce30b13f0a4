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

type Resolve = (request: string, context: ImportContext) => Resolved;
export type ResolveHook = (request: string, context: ImportContext, next: Resolve) => Resolved;

/** The hooks of `registerHooks` do not see a `require.resolve` in every version of Node, so mete also wraps these. */
export interface Loader {
  _resolveFilename: (request: string, parent?: Module | null, isMain?: boolean, options?: ResolveOptions) => string;
  _load: (request: string, parent?: Module | null, ...more: unknown[]) => unknown;
  _nodeModulePaths(folder: string): string[];
  readonly globalPaths: readonly string[];
  registerHooks?(hooks: { resolve: ResolveHook }): void;
}
