/**
 * In JavaScript, a request that Node can resolve means Node's file and gives Node's value. All others, and those of
 * TypeScript, are left to esbuild, which resolves them as tsx and Vitest do.
 */
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { dirname, resolve } from 'node:path';
import type { ImportKind, OnResolveArgs, OnResolveResult, PluginBuild } from 'esbuild';
import { compilesAsScript } from './code-loads.js';
import { ADAPTER, adapterOf, awaitsAtTop, expectsBabelDefault } from './node-interop.js';
import { ImportResolver, requiredFile } from './node-resolver.js';
import { hasModuleType, isCommonJs, packageOf } from './package-folders.js';
import { type LoadedSource, TYPESCRIPT } from './typescript-configs.js';

const JAVASCRIPT = /\.[cm]?js$/;
const BUNDLED = /\.(?:[cm]?js|json)$/;

/** Marks a question to esbuild itself. */
const OF_BUNDLER = Symbol('of bundler');

export interface Program {
  /** Node alone runs its JavaScript. False with a runner, and for a module, which runs only as a bundle. */
  readonly isPlainNode: boolean;
  /** Absent without a runner. */
  readonly ofRunner?: LoadedSource | undefined;
}

function isImport(kind: ImportKind): boolean {
  return kind === 'import-statement' || kind === 'dynamic-import';
}

function cached<T>(cache: Map<string, T>, key: string, find: () => T): T {
  if (!cache.has(key)) cache.set(key, find());
  return cache.get(key)!;
}

/** Serves all builds of one bundle. */
export class NodeRules {
  private readonly imports = new ImportResolver();
  private readonly replacements = new Map<string, Promise<string>>();
  private readonly scripts = new Map<string, boolean>();
  private readonly awaiting = new Map<string, Promise<boolean>>();
  private readonly moduleTypes = new Map<string, boolean>();
  /** The imported files that esbuild has not resolved itself. It does not know their `type`. */
  private readonly replaced = new Set<string>();

  /** `textFile`: the file of a function that is sent as text. That runs only as a bundle, too. */
  constructor(
    private readonly program: Program,
    private readonly textFile: string | undefined,
  ) {}

  close(): void {
    this.imports.close();
  }

  /** Null: as esbuild resolves it. A symbol in `pluginData` asks only for the file. */
  async resolve(set: PluginBuild, given: OnResolveArgs): Promise<OnResolveResult | null> {
    const { path, kind, importer, resolveDir } = given;
    const isOwnQuestion = given.pluginData === OF_BUNDLER || given.namespace === ADAPTER;
    const source = isOwnQuestion ? '' : this.sourceOfRunner(given);
    if (source !== '') return { path: source };
    if (isOwnQuestion || !JAVASCRIPT.test(importer) || isBuiltin(path)) return null;

    const key = JSON.stringify([path, kind, resolveDir]);
    const file = await cached(this.replacements, key, () => this.replacementOf(set, given));
    const found = file === '' ? null : { path: file };
    if (typeof given.pluginData === 'symbol') return found;

    if (kind === 'require-call') return (await this.requiredModule(set, file)) ?? found;
    if (!this.needsAdapters(importer)) return found;

    const target = file || (path.startsWith('.') ? resolve(resolveDir, path) : await this.ofBundler(set, given));
    return this.importedScript(given, target) ?? found;
  }

  /** The adapter for an import of a file; null if it needs none. */
  importedScript({ path, kind, importer }: OnResolveArgs, file: string): OnResolveResult | null {
    if (!isImport(kind) || !JAVASCRIPT.test(importer) || !this.needsAdapters(importer)) return null;
    if (!/\.c?js$/.test(file) || !existsSync(file) || !this.isScript(file)) return null;

    return expectsBabelDefault(importer, path, file) ? null : adapterOf(realpathSync(file), 'importedScript');
  }

  /** For `./a.js`, tsx takes `a.ts` even if both exist; esbuild only if `a.js` is missing. '' for all other requests. */
  private sourceOfRunner({ path, importer, resolveDir }: OnResolveArgs): string {
    if (this.program.ofRunner === undefined || !path.startsWith('.') || !JAVASCRIPT.test(path)) return '';
    if (packageOf(importer) !== null || !existsSync(resolve(resolveDir, path))) return '';

    const file = requiredFile(path, importer);
    return TYPESCRIPT.test(file) && dirname(importer) === resolveDir ? file : '';
  }

  private async requiredModule(set: PluginBuild, file: string): Promise<OnResolveResult | null> {
    if (!/\.m?js$/.test(file) || this.isCommonJs(file) || compilesAsScript(readFileSync(file, 'utf8'))) return null;
    if (await cached(this.awaiting, file, () => awaitsAtTop(set, file))) return adapterOf(file, 'asyncModule');

    return adapterOf(file, this.program.isPlainNode ? 'requiredModule' : 'requiredModuleOfRunner');
  }

  /** esbuild gives Node's default import only to files that it knows as ES modules by extension or `type`. */
  private needsAdapters(importer: string): boolean {
    if (importer === this.textFile || importer.endsWith('.mjs')) return false;

    const hasType = importer.endsWith('.js') && cached(this.moduleTypes, importer, () => hasModuleType(importer));
    return hasType ? this.replaced.has(importer) : this.program.isPlainNode;
  }

  private isCommonJs(file: string): boolean {
    return cached(this.scripts, file, () => isCommonJs(file));
  }

  private isScript(file: string): boolean {
    return this.isCommonJs(file) && compilesAsScript(readFileSync(file, 'utf8'));
  }

  /** Node's file; '' if esbuild's is right. */
  private async replacementOf(set: PluginBuild, given: OnResolveArgs): Promise<string> {
    const { path, kind, importer } = given;
    const imports = isImport(kind);
    // Both take the path of an import literally, if its file exists.
    if (imports ? !/^[\w@#][^:]*$/.test(path) : kind !== 'require-call') return '';

    const { ofRunner } = this.program;
    const required = requiredFile(path, importer);
    const mayBeAlias = ofRunner !== undefined && !path.startsWith('.') && packageOf(importer) === null;
    const bundled = imports || mayBeAlias ? await this.ofBundler(set, given) : '';
    const file = imports && bundled !== required ? await this.imports.fileOf(path, importer) : required;
    if (!BUNDLED.test(file) || (imports && file === bundled)) return '';

    // A runner may follow `paths` in JavaScript, too.
    if (mayBeAlias && file !== bundled && ofRunner(bundled) !== undefined) return '';

    if (imports) this.replaced.add(file);
    return realpathSync(file);
  }

  private async ofBundler(set: PluginBuild, { path, kind, importer, resolveDir }: OnResolveArgs): Promise<string> {
    return (await set.resolve(path, { kind, importer, resolveDir, pluginData: OF_BUNDLER })).path;
  }
}
