/**
 * `module.parent` of bundled CommonJS. Without it, a script that checks `!module.parent` would run as a program, and a
 * package would look for files beside the bundle instead of beside the module that requires it.
 */
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import type { Metafile } from 'esbuild';
import { plainCode } from './code-loads.js';
import { ADAPTER } from './node-interop.js';

const USES_PARENT = /\bmodule\??(?:\.parent\b|\[['"]parent['"]\])/;

/** Takes the place of a file, and returns its module. */
export const MODULE_AT = `(({ filename, dirname, url }) => {
  const load = meteCreateRequire(url), Module = load('node:module');
  return load.cache[filename] ?? Object.assign(new Module(filename), { filename, paths: Module._nodeModulePaths(dirname) });
})`.replaceAll('\n', '');

export class ModuleParents {
  /** By the path of a file that uses its parent, the path of that; null if it has none, and undefined until it is known. */
  private readonly parents = new Map<string, string | null | undefined>();

  /** `entry`: stands for the parent of a file that only the entry of the bundle loads. */
  constructor(private readonly entry: string) {}

  /** Call it for each file that the bundler reaches. This process knows the parent if it has loaded the file. */
  async note(path: string, text: string): Promise<void> {
    if (this.parents.has(path) || !USES_PARENT.test(text) || !USES_PARENT.test(await plainCode(path, text))) return;

    const loaded = createRequire(path).cache[path] as { readonly parent?: { readonly filename?: string } } | undefined;
    this.parents.set(path, loaded === undefined ? undefined : (loaded.parent?.filename ?? null));
  }

  parentOf(path: string): string | null {
    return this.parents.get(path) ?? null;
  }

  /** Gives each other file the first one that loads it. Returns whether there was one, so the build must be repeated. */
  complete({ inputs }: Metafile, start: string): boolean {
    const unknown = new Set([...this.parents].flatMap(([path, parent]) => (parent === undefined ? [path] : [])));
    if (unknown.size === 0) return false;

    const seen = new Set([start]);
    const visit = (name: string, parent: string): void => {
      for (const { path } of inputs[name]?.imports ?? []) {
        if (seen.has(path)) continue;

        seen.add(path);
        if (unknown.has(resolve(path))) this.parents.set(resolve(path), parent);
        visit(path, path.startsWith(`${ADAPTER}:`) ? parent : resolve(path));
      }
    };
    for (const path of unknown) this.parents.set(path, this.entry);
    visit(start, this.entry);
    return true;
  }
}
