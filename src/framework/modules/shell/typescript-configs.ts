/**
 * Which tsconfig.json compiles a file. esbuild takes the nearest. But that may only refer to others, as with Nx and Vite,
 * or the program's runner may name another. Such a file is compiled here, with the options of its own config.
 */
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, extname, join, resolve, sep } from 'node:path';
import type { Loader, TsconfigRaw } from 'esbuild';
import { invalid } from '../../../base/errors.js';
import { orElse } from '../../../base/or-else.js';
import { MAX_VALUES, parseLimitedJson } from '../../../base/parse-limits.js';
import { pathsDownTo } from '../../task/shell/ignore-rules.js';
import { loadEsbuild } from './esbuild-package.js';
import { packageOf } from './package-folders.js';

/** The JavaScript that this process runs for a file; undefined if it has not loaded it. */
export type LoadedSource = (path: string) => string | undefined;

/** Test runners rewrite modules into a form that only they can load. */
export const OF_TEST_RUNNER = /__vite_ssr_|^\(\{"Object\.<anonymous>"|^\(function/;
export const TYPESCRIPT = /\.[cm]?tsx?$/;

/** Each matches a string, or what JSON lacks: a comment, or a comma at the end of a list. */
const JSON_TOKEN = /("(?:\\.|[^"\\])*")|\/\/.*|\/\*[^]*?\*\/|^\uFEFF/g;
const LAST_COMMA = /("(?:\\.|[^"\\])*")|,(?=\s*[\]}])/g;

type Options = NonNullable<TsconfigRaw['compilerOptions']> & { readonly emitDecoratorMetadata?: boolean };
type Lists = Partial<Record<'files' | 'include' | 'exclude', readonly string[]>>;

interface Written extends Lists {
  readonly extends?: string | readonly string[];
  readonly compilerOptions?: Options;
  readonly references?: readonly { readonly path: string }[];
}

/** With all that it extends. Its lists and `baseUrl` have absolute paths. */
export interface Config extends Lists {
  readonly path: string;
  readonly options: Options;
  /** Where `paths` begin without a `baseUrl`. */
  readonly pathsBase?: string;
  readonly references: readonly string[];
}

function readWritten(path: string): Written {
  const text = orElse(() => readFileSync(path, 'utf8'), '');
  const json = text.replace(JSON_TOKEN, '$1').replace(LAST_COMMA, '$1');
  return orElse(() => parseLimitedJson(json, MAX_VALUES.item) as Written, {});
}

function readConfig(path: string, seen: readonly string[] = []): Config {
  const written = readWritten(path);
  const folder = dirname(path);
  const whole = (one: string): string => resolve(folder, one.replace('${configDir}', dirname(seen[0] ?? path)));

  let config: Omit<Config, 'path' | 'references'> = { options: {} };
  for (const base of [written.extends ?? []].flat()) {
    const found = [base, `${base}/tsconfig.json`]
      .map((request) => orElse(() => createRequire(path).resolve(request), ''))
      .find((one) => one.endsWith('.json') && !seen.includes(one));
    const inherited = found === undefined ? config : readConfig(found, [...seen, path]);
    config = { ...config, ...inherited, options: { ...config.options, ...inherited.options } };
  }

  const { baseUrl, paths } = written.compilerOptions ?? {};
  const options = { ...config.options, ...written.compilerOptions, ...(baseUrl && { baseUrl: whole(baseUrl) }) };
  const lists: Lists = {};
  for (const name of ['files', 'include', 'exclude'] as const)
    if (written[name]) lists[name] = written[name].map(whole);

  const references = (written.references ?? [])
    .map((one) => whole(one.path))
    .map((one) => (one.endsWith('.json') ? one : join(one, 'tsconfig.json')));
  return { ...config, ...lists, ...(paths && { pathsBase: folder }), path, options, references };
}

/** A pattern also matches what is below a folder. */
function matches(pattern: string, path: string): boolean {
  const wildcards: Readonly<Record<string, string>> = { '**/': '(?:.*/)?', '*': '[^/]*', '?': '[^/]' };
  const source = pattern.replaceAll(sep, '/').replace(/\*\*\/|[^\w/]/g, (part) => wildcards[part] ?? `\\${part}`);
  return new RegExp(`^${source}(?:/|$)`).test(path.replaceAll(sep, '/'));
}

function includes({ path: own, files, include, exclude = [] }: Config, path: string): boolean {
  if (files?.includes(path) === true) return true;

  const patterns = include ?? (files === undefined ? [dirname(own)] : []);
  return patterns.some((one) => matches(one, path)) && !exclude.some((one) => matches(one, path));
}

/** The config that tsx or ts-node was told to use. */
function configOfRunner(): string | undefined {
  const tsNode = Reflect.get(process, Symbol.for('ts-node.register.instance')) as
    { configFilePath?: string } | undefined;
  const named = tsNode?.configFilePath ?? process.env['TSX_TSCONFIG_PATH'] ?? process.env['TS_NODE_PROJECT'];
  return named === undefined || named === '' ? undefined : resolve(named);
}

export class TypeScriptConfigs {
  private readonly configs = new Map<string, Config>();
  /** By directory. */
  private readonly nearest = new Map<string, string | undefined>();

  constructor(readonly loadedSource?: LoadedSource) {}

  configOf(path: string): Config | undefined {
    const nearest = this.nearestTo(path);
    const named = configOfRunner();
    if (named !== undefined && named !== nearest && includes(this.read(named), path)) return this.read(named);
    if (nearest === undefined) return undefined;

    // The loop also visits the references that it adds.
    const candidates = new Set([nearest]);
    for (const candidate of candidates) {
      const config = this.read(candidate);
      if (includes(config, path) && (candidate === nearest || this.followsReferences(path))) return config;
      for (const reference of config.references) candidates.add(reference);
    }
    return this.read(nearest);
  }

  /** JavaScript; null if esbuild finds the config by itself. Throws MeteError INVALID_ARGUMENT. */
  async compile(path: string, text: string): Promise<string | null> {
    const config = this.otherConfigOf(path);
    if (config === undefined) return null;

    const loader = /tsx?$/.exec(extname(path))![0] as Loader;
    const tsconfigRaw = { compilerOptions: config.options };
    const form = { sourcefile: path, sourcemap: 'inline', target: 'node22', logLevel: 'silent' } as const;
    try {
      return (await loadEsbuild().transform(text, { ...form, loader, tsconfigRaw })).code;
    } catch (cause) {
      throw invalid('module', path, `${config.path} cannot compile it: ${String(cause)}`, 'fix the module', cause);
    }
  }

  /** The paths that `paths` and `baseUrl` give a request, if esbuild does not find the config of its file. */
  targetsOf(importer: string, request: string): string[] {
    const { options: { paths = {}, baseUrl } = {}, pathsBase = '' } = this.otherConfigOf(importer) ?? {};

    const aliases = Object.entries(paths).flatMap(([pattern, targets]) => {
      const [start = '', end] = pattern.split('*');
      const isMatch = end === undefined ? request === start : request.startsWith(start) && request.endsWith(end);
      const middle = request.slice(start.length, request.length - (end ?? '').length);
      return isMatch ? [{ start, targets: targets.map((target) => target.replace('*', () => middle)) }] : [];
    });
    const [longest] = aliases.sort((a, b) => b.start.length - a.start.length);

    const targets = longest?.targets ?? (baseUrl === undefined ? [] : [request]);
    return targets.map((target) => resolve(baseUrl ?? pathsBase, target));
  }

  private otherConfigOf(path: string): Config | undefined {
    const config = TYPESCRIPT.test(path) && packageOf(path) === null ? this.configOf(path) : undefined;
    return config?.path === this.nearestTo(path) ? undefined : config;
  }

  /** tsc and test runners do. tsx and ts-node, which have compiled the other loaded files, do not. */
  private followsReferences(path: string): boolean {
    const loaded = this.loadedSource?.(path);
    return loaded === undefined || OF_TEST_RUNNER.test(loaded);
  }

  private nearestTo(path: string): string | undefined {
    const directory = dirname(path);
    if (!this.nearest.has(directory)) {
      const paths = pathsDownTo(directory).map((folder) => join(folder, 'tsconfig.json'));
      const found = paths.findLast((one) => existsSync(one));
      this.nearest.set(directory, found);
    }
    return this.nearest.get(directory);
  }

  private read(path: string): Config {
    if (!this.configs.has(path)) this.configs.set(path, readConfig(path));
    return this.configs.get(path)!;
  }
}
