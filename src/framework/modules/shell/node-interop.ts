/**
 * Where CommonJS and ES modules load each other, esbuild follows Babel. An adapter between the two gives Node's value.
 * Its exports are a getter, so that a cycle finds them, too.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { relative } from 'node:path';
import type { BuildFailure, OnResolveResult, Plugin, PluginBuild } from 'esbuild';
import type { Fields } from '../../../base/fields.js';

/** The namespace of adapters. */
export const ADAPTER = 'adapter';

const VIEW = `const view = (more) => Object.defineProperties(Object.create(Object.getPrototypeOf(all)), {
  ...Object.fromEntries(Object.getOwnPropertyNames(all).map((name) =>
    [name, { get: () => all[name], enumerable: Object.prototype.propertyIsEnumerable.call(all, name) }])),
  ...more,
});`;

const REQUIRED = "'module.exports' in all ? all['module.exports']";

/** What the importer gets, if `all` is what esbuild's `require` gives. */
const VALUES = {
  importedScript: 'all?.__esModule ? view({ default: { value: all, enumerable: true } }) : all',
  requiredModule: `${REQUIRED} : view({ __esModule: 'default' in all ? { value: true, enumerable: true } : {} })`,
  /** Runners mark each module with `__esModule`, as esbuild does. */
  requiredModuleOfRunner: `${REQUIRED} : all`,
};

/** Node's error for `require` of a module with top-level `await`. The getter throws it for each attempt. */
const ASYNC_MODULE = `Object.defineProperty(module, 'exports', { get() {
  const message = 'require() cannot be used on an ESM graph with top-level await. Use import() instead.';
  throw Object.assign(new Error(message), { code: 'ERR_REQUIRE_ASYNC_MODULE' });
} });`;

export function adapterOf(file: string, kind: keyof typeof VALUES | 'asyncModule'): OnResolveResult {
  const place = { path: `${relative(process.cwd(), file)}.cjs`, namespace: ADAPTER };
  if (kind === 'asyncModule') return { ...place, pluginData: ASYNC_MODULE };

  const contents = `let value;
    const adapt = (all) => { ${VALUES[kind].includes('view') ? VIEW : ''} return ${VALUES[kind]}; };
    Object.defineProperty(module, 'exports', { get: () => (value ??= adapt(require(${JSON.stringify(file)}))) });`;
  return { ...place, pluginData: contents };
}

const ONLY_STATIC_IMPORTS: Plugin = {
  name: 'static',
  setup(set) {
    set.onResolve({ filter: /./ }, ({ kind }) =>
      ['import-statement', 'entry-point'].includes(kind) ? null : { external: true },
    );
  },
};

/** Whether an ES module, or one that it imports, has a top-level `await`. esbuild says so only by refusing such a build. */
export async function awaitsAtTop({ esbuild, initialOptions }: PluginBuild, file: string): Promise<boolean> {
  const options = { bundle: true, write: false, format: 'cjs', platform: 'node', logLevel: 'silent' } as const;
  const { conditions = [] } = initialOptions;
  return esbuild.build({ ...options, conditions, entryPoints: [file], plugins: [ONLY_STATIC_IMPORTS] }).then(
    () => false,
    ({ errors = [] }: Partial<BuildFailure>) => errors.some(({ text }) => text.startsWith('Top-level await')),
  );
}

export function serveAdapters(set: PluginBuild): void {
  set.onLoad({ filter: /./, namespace: ADAPTER }, ({ pluginData }) => ({
    contents: pluginData as string,
    resolveDir: process.cwd(),
  }));
}

/**
 * Whether code takes its default import of CommonJS for `exports.default`: it calls it, or reads a member that only that
 * has. Node would fail, but such code has always worked in a bundle.
 */
export function expectsBabelDefault(importer: string, request: string, file: string): boolean {
  const text = readFileSync(importer, 'utf8');
  const from = String.raw`[^;'"]*['"]${request.replace(/[^\w/]/g, '\\$&')}['"]`;
  if (new RegExp(String.raw`import\(${from}\)\)\.default\(`).test(text)) return true;

  const binding = String.raw`(?:\bimport\s+|\bdefault\s+as\s+|\bdefault:\s*|\b(?:const|let|var)\s+(?=\w+\s*=\s*\(await))`;
  const exported = Object(createRequire(file).cache[file]?.exports) as Fields;

  return [...text.matchAll(new RegExp(String.raw`${binding}(\w+)${from}`, 'g'))].some(([, name]) => {
    const members = Array.from(text.matchAll(new RegExp(String.raw`\b${name}\.(\w+)`, 'g')), ([, member]) => member!);
    const isCalled = new RegExp(String.raw`(?<![\w$.])${name}[(\x60]|\b(?:new|extends)\s+${name}(?![\w$.])`).test(text);
    return isCalled || members.some((member) => !(member in exported) && member in Object(exported['default']));
  });
}
