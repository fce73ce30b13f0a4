/**
 * Code that Node loads from a file must get the bundled instance of one of the user's modules, not a second one.
 *
 * CommonJS is put into `require.cache`. ES modules have no such cache, so a hook resolves each to a facade that exports
 * the bundled values. A facade cannot follow a variable: a module that exports one is loaded again, with a warning.
 */
import { realpathSync } from 'node:fs';
import Module, { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';
import { orElse } from '../../../base/or-else.js';
import type { Loader, ResolveHook } from './node-loader.js';

/** Of all bundled ES modules, by the URL on the client. */
const namespaces = new Map<string, object>();
/** The URLs of those that no hook knows yet. */
const unhooked: string[] = [];
/** The exported names that a module assigns to. Other modules may export them again. */
const variables = new Set<string>();

/** The paths of a client's file on the agent. */
interface Places {
  readonly place: string;
  readonly copies: readonly string[];
  /** For a file of a linked package: where it is once that package has been fetched. */
  readonly inPackages: readonly string[];
}

type PlacesOf = (url: string) => Places;

function dataUrl(code: string): string {
  return `data:text/javascript,${encodeURIComponent(code)}`;
}

/** Node knows a module by its real path, unless it preserves links. */
function pathsOf(places: readonly string[]): Set<string> {
  return new Set(places.flatMap((place) => [place, orElse(() => realpathSync(place), place)]));
}

function facadeOf(url: string, place: string): string {
  const names = Object.keys(namespaces.get(url)!);
  const variable = names.find((name) => variables.has(name));

  if (variable === undefined) {
    const exports = names
      .map((name) => JSON.stringify(name))
      .map((name, i) => `const v${i} = all[${name}]; export { v${i} as ${name} };`);
    return `const all = meteNamespaces.get(${JSON.stringify(url)}); ${exports.join('')}`;
  }

  const file = JSON.stringify(pathToFileURL(place).href);
  const warning = `mete: warning: ${url} has two instances on the agent, because it exports the variable ${variable}; export an object or a function instead\n`;
  const ofDefault = names.includes('default') ? `export { default } from ${file};` : '';
  return `export * from ${file}; ${ofDefault} process.stderr.write(${JSON.stringify(warning)});`;
}

function facadeHook(facades: Readonly<Record<string, string>>): ResolveHook {
  return (request, context, next) => {
    const { parentURL = '', conditions = [] } = context;
    if (!parentURL.startsWith('file:') || ![...conditions].includes('import')) return next(request, context);

    // The file of a bundled module need not have travelled.
    const url = /^(?:[./]|file:)/.test(request) ? facades[new URL(request, parentURL).href] : undefined;
    if (url !== undefined) return { url, shortCircuit: true };

    const found = next(request, context);
    return { ...found, url: facades[found.url] ?? found.url };
  };
}

function hookFacades(placesOf: PlacesOf): void {
  const facades: Record<string, string> = {};
  for (const url of unhooked.splice(0)) {
    const { place, copies, inPackages } = placesOf(url);
    for (const path of pathsOf([place, ...copies])) facades[pathToFileURL(path).href] = dataUrl(facadeOf(url, place));
    for (const path of pathsOf(inPackages)) facades[pathToFileURL(path).href] = dataUrl(facadeOf(url, path));
  }

  (Module as unknown as Loader).registerHooks!({ resolve: facadeHook(facades) });
}

/** Defines the functions that the code of own-code.ts calls. */
export function shareModules(placesOf: PlacesOf, hasLinkedPackages: boolean): void {
  const meteShareModule = (url: string, bundled: { readonly exports: unknown }): void => {
    const { place, copies, inPackages } = placesOf(url);
    for (const filename of pathsOf([place, ...copies, ...inPackages])) {
      const shared = Object.assign(new Module(filename), { filename, loaded: true });
      Object.defineProperty(shared, 'exports', { get: () => bundled.exports });
      createRequire(filename).cache[filename] = shared;
    }
  };

  const meteShareNamespace = (url: string, namespace: object, assigned: readonly string[]): void => {
    namespaces.set(url, namespace);
    unhooked.push(url);
    for (const name of assigned) if (Object.hasOwn(namespace, name)) variables.add(name);
  };

  // A hook slows every later import, so it waits for the first import that may lead to one of the user's files.
  const meteBeforeImport = (request: unknown): void => {
    const mayLoadOwn = hasLinkedPackages || /^(?:[./]|file:)/.test(String(request));
    if (unhooked.length > 0 && mayLoadOwn) hookFacades(placesOf);
  };

  Object.assign(globalThis, { meteShareModule, meteShareNamespace, meteBeforeImport, meteNamespaces: namespaces });
}
