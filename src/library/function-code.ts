/**
 * The code of a function that runs on agents. A function that a module exports is bundled with that module and its
 * imports, as jobs are. Any other function is sent as text: it may use its arguments and globals only.
 */
import { createRequire, findSourceMap } from 'node:module';
import { dirname } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { transform } from 'esbuild';
import { MeteError } from '../base/errors.js';
import { modulePath } from '../base/package-folder.js';
import { bundleText, type JobBundle } from '../framework/modules/shell/bundle.js';
import { type AnyFunction, type Place, placeOf } from './function-place.js';
import { nameOfFunction } from './remote-function.js';

export type FunctionCode = Pick<JobBundle, 'code' | 'sha256' | 'mapStack'> & {
  readonly name: string;
  /** False: it is sent as text. */
  readonly isExport: boolean;
};

const FREE = '__meteFree_';
/** A module with a top-level `await` that is not evaluated in this time is the one that waits for the call. */
const EVALUATION_MS = 500;

function fileOf({ url }: Place): string | null {
  const path = url.split('?')[0]!;
  return path.startsWith('file:') ? fileURLToPath(path) : path.startsWith('/') ? path : null;
}

/** Whether a file is the program itself, which may have been started through a link or without its extension. */
function isMain(file: string): boolean {
  try {
    return createRequire(file).resolve(process.argv[1] ?? '') === file;
  } catch {
    return false; // there is no such file, as with --eval
  }
}

/** The exports of a module that is loaded already; null if it has not finished its evaluation. */
async function exportsOf({ url, source }: Place, file: string): Promise<unknown> {
  const load = createRequire(file);
  if (file in load.cache) return load(file);
  if (!url.startsWith('file:') || !/\bexport\b/.test(source)) return null;
  // Only a top-level `await` cannot be translated to CommonJS.
  const mayWait = await transform(source, { format: 'cjs', logLevel: 'silent' }).then(() => false, () => true);
  return Promise.race([import(url), ...(mayWait ? [delay(EVALUATION_MS, null)] : [])]);
}

/** The expression for a function among the exports of `module`. The module of the program itself is never sent. */
async function exportOf(code: AnyFunction, place: Place, file: string): Promise<string | null> {
  if (isMain(file)) return null;
  const module = (await exportsOf(place, file).catch(() => null)) as Readonly<Record<string, unknown>> | null;
  if ((module as unknown) === code) return 'module.default';
  const name = Object.keys(module ?? {}).find((key) => module![key] === code);
  return name === undefined ? null : `module[${JSON.stringify(name)}]`;
}

function refusal(name: string, reason: string, hint: string): MeteError {
  return new MeteError('INVALID_ARGUMENT', { field: 'function', value: name, reason, hint });
}

const WORDS = /[\p{ID_Start}$_][\p{ID_Continue}$]*/gu;
/** What compilers leave in functions: esbuild's helper for names. */
const HELPERS: ReadonlySet<string> = new Set(['__name']);

/** What makes the text of a function an expression, also that of a method. */
interface Frame {
  readonly before: string;
  readonly after: string;
}

const FRAMES: readonly Frame[] = [{ before: '(', after: ')' }, { before: 'Object.values({', after: '})[0]' }];

/** Throws MeteError if the function uses variables that are not sent. */
async function expressionOf(code: AnyFunction, name: string, hiding: readonly string[]): Promise<Frame> {
  const text = Function.prototype.toString.call(code);
  if (/\{\s*\[native code\]\s*\}$/.test(text)) {
    throw refusal(name, 'its code is not available: it is built in or bound', 'wrap it: (item) => f(item)');
  }
  const isKnown = (word: string): boolean => HELPERS.has(word) || (word in globalThis && !hiding.includes(word));
  const words = [...new Set(text.match(WORDS))].filter((word) => !isKnown(word));
  for (const frame of FRAMES) {
    const marked = await withMarks(`${frame.before}${text}${frame.after}`, words);
    if (marked === null) continue;
    const found = new Set(marked.match(WORDS));
    const free = words.find((word) => found.has(`${FREE}${word}`));
    if (free === undefined) return frame;
    const reason = `it uses the variable ${free}, which is not sent to agents`;
    throw refusal(name, reason, `pass ${free} as an argument, or export the function from a module of its own`);
  }
  throw refusal(name, 'its text is not a function', 'export it from a module of its own');
}

/** Words that esbuild cannot replace, since they are never variables. */
const RESERVED: ReadonlySet<string> = new Set(
  ('await break case catch class const continue debugger default delete do else enum export extends false finally ' +
    'for function if import in instanceof new null return super switch this throw true try typeof var void while ' +
    'with yield let static async of arguments').split(' '),
);

/** The compiled text, in which all variables of outer scopes are marked; null if it has another syntax. */
async function withMarks(expression: string, words: readonly string[]): Promise<string | null> {
  const names = words.filter((word) => !RESERVED.has(word));
  const define = Object.fromEntries(names.map((word) => [word, `${FREE}${word}`]));
  try {
    return (await transform(`export default ${expression}`, { define, format: 'esm', logLevel: 'silent' })).code;
  } catch {
    return null;
  }
}

/** Finds and bundles the code of a function. Throws MeteError INVALID_ARGUMENT. */
export async function codeOf(code: AnyFunction): Promise<FunctionCode> {
  const name = nameOfFunction(code);
  const place = placeOf(code);
  const file = place === null ? null : fileOf(place);
  const exported = file === null ? null : await exportOf(code, place!, file);
  const wrapper = JSON.stringify(modulePath('library/remote-function'));
  const start = `import { remoteFunction } from ${wrapper};`;
  const resolveDir = file === null ? process.cwd() : dirname(file);
  if (exported !== null) {
    const contents = `${start} import * as module from ${JSON.stringify(file)};
export default remoteFunction(${exported});`;
    return { name, isExport: true, ...(await bundleText(name, { contents, resolveDir, loader: 'js' })) };
  }
  const { before, after } = await expressionOf(code, name, place?.hiding ?? []);
  const prefix = `export default remoteFunction(${before}`;
  const bundle = await bundleText(name, {
    contents: `${prefix}${padding(place, prefix.length)}${String(code)}${after});
${start}
function __name(named) { return named; }
${sourceMapOf(place)}`,
    resolveDir,
    sourcefile: file ?? '<function>',
    loader: 'js',
  });
  return { name, isExport: false, ...bundle };
}

/** The function keeps its line and column, so that errors name them. `used`: columns before it in the first line. */
function padding(place: Place | null, used: number): string {
  if (place === null) return '';
  const { line, column } = place;
  return line === 0 ? ' '.repeat(Math.max(0, column - used)) : '\n'.repeat(line) + ' '.repeat(column);
}

/** The source map of the compiled module leads to its source. */
function sourceMapOf(place: Place | null): string {
  const map = place === null ? undefined : findSourceMap(place.url);
  if (map === undefined) return '';
  const json = Buffer.from(JSON.stringify(map.payload)).toString('base64');
  return `//# sourceMappingURL=data:application/json;base64,${json}`;
}
