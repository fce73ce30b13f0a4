/**
 * Code that Node loads from a file must get the bundled instance of one of the user's modules, not a second one.
 *
 * CommonJS is put into `require.cache`. ES modules have no such cache, so a hook resolves each to a facade that exports
 * the bundled values. A facade cannot follow a variable: its import fails, since a second instance has other state.
 */
import { realpathSync } from 'node:fs';
import Module, { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';
import { orElse } from '../../../base/or-else.js';
import type { Loader, ResolveHook } from './node-loader.js';

type Namespace = Readonly<Record<string, unknown>>;

/** Of all bundled ES modules, by the URL on the client. */
const namespaces = new Map<string, Namespace>();
/** The URLs of those that no hook knows yet. */
const unhooked: string[] = [];
/** The exported names that modules may assign to after their evaluation. */
const variables: (readonly [owner: Namespace, name: string])[] = [];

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

/** Whether an export is a variable of its own module, or of another one from which it is exported again. */
function isVariable(namespace: Namespace, name: string): boolean {
  return variables.some(([owner, one]) => one === name && Object.is(owner[name], namespace[name]));
}

function facadeOf(url: string): string {
  const namespace = namespaces.get(url)!;
  const names = Object.keys(namespace);
  const exports = names
    .map((name) => JSON.stringify(name))
    .map((name, i) => `const v${i} = all[${name}]; export { v${i} as ${name} };`);

  const variable = names.find((name) => isVariable(namespace, name));
  const reason = `${url} exports the variable ${variable}, which a file outside of its bundle cannot import; export an object or a function instead`;
  const start = variable === undefined ? '' : `throw new Error(${JSON.stringify(reason)});`;
  return `${start} const all = meteNamespaces.get(${JSON.stringify(url)}); ${exports.join('')}`;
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
    const facade = dataUrl(facadeOf(url));
    for (const path of pathsOf([place, ...copies, ...inPackages])) facades[pathToFileURL(path).href] = facade;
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

  const meteShareNamespace = (url: string, namespace: Namespace, assigned: readonly string[]): void => {
    namespaces.set(url, namespace);
    unhooked.push(url);
    for (const name of assigned) if (Object.hasOwn(namespace, name)) variables.push([namespace, name]);
  };

  // A hook slows every later import, so it waits for the first import that may lead to one of the user's files.
  const meteBeforeImport = (request: unknown): void => {
    const mayLoadOwn = hasLinkedPackages || /^(?:[./]|file:)/.test(String(request));
    if (unhooked.length > 0 && mayLoadOwn) hookFacades(placesOf);
  };

  Object.assign(globalThis, { meteShareModule, meteShareNamespace, meteBeforeImport, meteNamespaces: namespaces });
}
