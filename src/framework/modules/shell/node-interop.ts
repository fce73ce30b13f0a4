/**
 * Where CommonJS and ES modules load each other, esbuild follows Babel. An adapter between the two gives Node's value.
 * Its exports are a getter, so that a cycle finds them, too.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { relative } from 'node:path';
import type { OnResolveResult, PluginBuild } from 'esbuild';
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

export function adapterOf(file: string, kind: keyof typeof VALUES): OnResolveResult {
  const contents = `let value;
    const adapt = (all) => { ${VALUES[kind].includes('view') ? VIEW : ''} return ${VALUES[kind]}; };
    Object.defineProperty(module, 'exports', { get: () => (value ??= adapt(require(${JSON.stringify(file)}))) });`;
  return { path: `${relative(process.cwd(), file)}.cjs`, namespace: ADAPTER, pluginData: contents };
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
