/**
 * esbuild ignores `emitDecoratorMetadata`, since it knows no types. Code that reads the metadata would silently compute
 * other values, so a file with decorators is bundled as its project compiles it. Without the project's compiler, it is
 * refused if any code may read the metadata.
 */
import { createRequire } from 'node:module';
import { dirname } from 'node:path';
import type TypeScript from 'typescript';
import { invalid } from '../../../base/errors.js';
import { orElse } from '../../../base/or-else.js';
import { plainCode } from './code-loads.js';
import { packageOf } from './package-folders.js';
import { OF_TEST_RUNNER, TYPESCRIPT, type TypeScriptConfigs } from './typescript-configs.js';

/** In plain code: a key of the metadata, a listing of all keys, or what may define `Reflect.metadata`, which gets them. */
const READS = /["'`]design:|MetadataKeys\b|\bReflect\.metadata[?|]*=(?!=)|(?<!typeof )\bReflect\b(?!\??\.\w)/;
/** These packages only store the metadata. */
const STORES = ['reflect-metadata', '@abraham/reflection'];

/** A program knows the types that a file imports, such as whether an enum has numbers. Null without a compiler. */
function programFor(path: string, config: string): TypeScript.Program | null {
  const ts = orElse(() => createRequire(path)('typescript') as typeof TypeScript, null);
  if (ts?.createProgram === undefined) return null;

  const json: unknown = ts.readConfigFile(config, (file) => ts.sys.readFile(file)).config;
  return ts.createProgram([path], {
    ...ts.parseJsonConfigFileContent(json, ts.sys, dirname(config)).options,
    composite: false,
    noEmit: false,
    noEmitOnError: false,
    emitDeclarationOnly: false,
    outDir: dirname(config),
    rootDir: dirname(config),
    sourceMap: false,
    inlineSourceMap: true,
  });
}

export class DecoratorMetadata {
  /** The latest of each tsconfig.json. It also has the files that its first one imports. */
  private readonly programs = new Map<string, TypeScript.Program>();
  /** By path, the texts that may read metadata. */
  private readonly candidates = new Map<string, string>();
  /** A file that lacks its metadata. */
  private lacking: { readonly path: string; readonly config: string } | undefined;

  constructor(private readonly configs: TypeScriptConfigs) {}

  /** Call it for each file that the bundler reaches. */
  note(path: string, text: string): void {
    const isStore = STORES.includes(packageOf(path)?.name ?? '');
    if (!isStore && /design:|MetadataKeys|\bmetadata\b/.test(text)) this.candidates.set(path, text);
  }

  /** Call it after a build. `unseen`: packages whose code is unknown. Throws MeteError INVALID_ARGUMENT. */
  async check(unseen: readonly string[]): Promise<void> {
    if (this.lacking === undefined) return;

    const reader = (await this.findReader()) ?? unseen[0];
    if (reader === undefined) return;

    const { path, config } = this.lacking;
    const reason = `${config} sets emitDecoratorMetadata, which needs TypeScript's compiler, and ${reader} may read the metadata`;
    throw invalid('module', path, reason, 'install typescript 5 in the project, or run its compiled JavaScript');
  }

  /** JavaScript; null if esbuild can compile the file. Throws MeteError INVALID_ARGUMENT. */
  async compile(path: string, text: string): Promise<string | null> {
    if (!TYPESCRIPT.test(path) || !/(?<![\w'"]|\* )@[A-Za-z_$(]/.test(text)) return null;
    if (!(await plainCode(path, text)).includes('__decorateClass(')) return null;

    const loaded = this.configs.loadedSource?.(path);
    // The program may run without the metadata, too, as with tsx.
    if (loaded !== undefined && !/(?<!get|Own)metadata\w*\)?\(["']design:/i.test(loaded)) return null;
    if (loaded !== undefined && !OF_TEST_RUNNER.test(loaded)) return loaded;

    const config = this.configs.configOf(path);
    return config?.options.emitDecoratorMetadata === true ? this.emit(path, config.path) : null;
  }

  private async findReader(): Promise<string | undefined> {
    for (const [path, text] of this.candidates) if (READS.test(await plainCode(path, text))) return path;
    return undefined;
  }

  private emit(path: string, config: string): string | null {
    const known = this.programs.get(config);
    const program = known?.getSourceFile(path) === undefined ? programFor(path, config) : known;
    if (program === null) {
      this.lacking = { path, config };
      return null;
    }
    this.programs.set(config, program);

    let code = '';
    program.emit(program.getSourceFile(path), (name, output) => {
      if (/\.[cm]?jsx?$/.test(name)) code = output;
    });
    if (code !== '') return code;

    const reason = 'it needs emitDecoratorMetadata, but TypeScript emits no code for it';
    throw invalid('module', path, reason, 'run the compiled JavaScript of the project');
  }
}
