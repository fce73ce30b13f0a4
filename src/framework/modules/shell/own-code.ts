/**
 * Prepares the user's own files for the bundler, so that they behave as in Node:
 *
 * - A computed `require` or `import` finds the bundled files that it may mean, and else those beside the file's place.
 * - CommonJS that is not strict stays so. A bundle is an ES module, so it has such a file as a text that Node compiles.
 * - Functions keep their text.
 *
 * The added code needs only the bundle's banner, since clients and older drivers load bundles, too. It precedes the
 * file in its first line, so lines keep their numbers.
 */
import { pathToFileURL } from 'node:url';
import { orElse } from '../../../base/or-else.js';
import { type Callee, compilesAsScript, isStrict, type Load, loadsIn } from './code-loads.js';
import { lateAssignedNames } from './function-assignments.js';
import { withMarks } from './function-marks.js';
import { matchesOf } from './named-files.js';
import { isCommonJs } from './package-folders.js';
import { TEXT_FILE_PREFIX } from './stack-mapper.js';

const REPLACEMENTS: Readonly<Record<Callee, string>> = {
  require: '__mete_require',
  'require.resolve': '__mete_require.resolve',
  import: '__mete_import',
  'import.meta.resolve': '__mete_resolve',
};

/**
 * Ends with a function that takes the bundle's `require`, the bundled modules by request, and whether the file
 * may delete from `require.cache`. Node then decides which instance it gets: the bundled one, until that is deleted.
 */
const REQUIRE = `var __mete_require = /* @__PURE__ */ ((outer, bundled, usesCache) => {
  const from = (request) => (/^[.#]/.test(request) ? meteCreateRequire(__metePlace.url) : outer);
  const ends = ['', '.js', '.json', '.ts', '/index.js', '/index.json', '/index.ts'];
  const hasFile = (request) => {
    try { return request[0] === '.' && /[.](c?js|json)$/.test(resolve(request)); } catch { return false; }
  };
  const load = (request) => {
    const end = ends.find((one) => bundled.has(request + one));
    if (end === undefined) return from(request)(request);
    const exported = bundled.get(request + end)();
    return usesCache && globalThis.meteShareModule && hasFile(request) ? from(request)(request) : exported;
  };
  const resolve = (request, options) => from(request).resolve(request, options);
  return Object.assign(load, outer, { resolve: Object.assign(resolve, outer.resolve) });
})`;

/** A script without these words cannot use its `require`, so it needs no copy of `REQUIRE`. */
const MAY_REACH_REQUIRE = /\b(?:require|eval|arguments)\b/;

/** `module.require` or `module['require']` with a request that begins with a literal, which the bundler must follow. */
const MODULE_REQUIRE = /(?<![\w$.])module(?:\.require|\[['"`]require['"`]\])(?=\(\s*['"`])/g;

const BESIDE = "(String(request).startsWith('.') ? new globalThis.URL(request, __metePlace.url).href : request)";
/** The space before the parenthesis keeps the build of mete from taking this text for an import of its own. */
const IMPORT = `var __mete_import = /* @__PURE__ */ ((bundled) => (request, options) =>
  bundled.get(request)?.() ?? (globalThis.meteBeforeImport?.(request), import (${BESIDE}, options)))`;
const RESOLVE = `var __mete_resolve = (request) => import.meta.resolve(${BESIDE});`;

/** Within `try`, the bundler leaves a missing file to Node, which fails only if it is loaded. */
function tableOf(path: string, loads: readonly Load[], callee: Callee, takesMatches: boolean): string {
  const requests = loads
    .flatMap((load) => (load.callee === callee ? load.requests : []))
    .flatMap((request) => (request.length === 1 ? request : takesMatches ? matchesOf(path, request) : []));

  const [start, load] = callee === 'import' ? ['async ()', 'await import'] : ['()', 'require'];
  const rows = [...new Set(requests)]
    .map((request) => JSON.stringify(request))
    .map((request) => `[${request}, ${start} => { try { return ${load}(${request}); } catch (e) { throw e; } }]`);
  return `/* @__PURE__ */ new globalThis.Map([${rows.join(', ')}])`;
}

function withReplacements(text: string, loads: readonly Load[]): string {
  return loads.reduceRight(
    (all, { at, callee }) => all.slice(0, at) + REPLACEMENTS[callee] + all.slice(at + callee.length),
    text,
  );
}

function compiledByNode(path: string, text: string, imports: readonly Load[]): string {
  const more = imports.length === 0 ? '' : ', __mete_import';
  const body = withReplacements(text, imports);
  const wrapped = `module.exports = function (exports, require, module, __filename, __dirname${more}) {${body}\n}`;
  const name = JSON.stringify(`/${TEXT_FILE_PREFIX}${Buffer.from(path).toString('base64url')}`);

  return `var __meteText = new (meteCreateRequire(__metePlace.url)('node:module'))('');
    __meteText._compile(${JSON.stringify(wrapped)}, __mete_require.resolve.paths('./')[0] + ${name});
    module.require ??= __mete_require;
    __meteText.exports.call(exports, exports, __mete_require, module, __filename, __dirname${more});`;
}

/** Whether the result of `ownCode` may let Node import one of the user's files. */
export function importsFiles(code: string): boolean {
  return code.includes(`var ${REPLACEMENTS.import} =`);
}

/** Lets the files that Node imports use this instance of an ES module. The bundler then keeps all of its exports. */
export function withSharedNamespace(path: string, code: string): string {
  if (!/\.m?js$/.test(path) || isCommonJs(path)) return code;

  const url = JSON.stringify(pathToFileURL(path).href);
  const share = `globalThis.meteShareNamespace?.(${url}, __meteSelf, ${JSON.stringify(lateAssignedNames(code))});`;
  return `import * as __meteSelf from ${JSON.stringify(path)};${code}\n;${share}`;
}

export function clearsCache(text: string): boolean {
  return /\bdelete\s+require\.cache\b/.test(text);
}

interface OwnCodeOptions {
  /** Bundles the files that a computed path may mean. */
  readonly bundlesMatches: boolean;
  /** Whether any of the user's files deletes from `require.cache`. Others may resolve the key for it. */
  readonly clearsCache: boolean;
  /** Whether whoever loads the bundle calls `useOriginalTexts`. */
  readonly keepsTexts: boolean;
}

/** The result may need the statement that defines `__metePlace`. */
export async function ownCode(path: string, given: string, project: OwnCodeOptions): Promise<string> {
  const takesMatches = project.bundlesMatches;
  const source = given.replace(/^\uFEFF?#!/, '//');
  const isScript = /\.c?js$/.test(path) && compilesAsScript(source) && orElse(() => isCommonJs(path), false);
  const isSloppy = isScript && !isStrict(source);
  const unmarked = { text: isSloppy ? source.replace(MODULE_REQUIRE, 'require') : source, registration: '' };
  const { text, registration } = isSloppy || !project.keepsTexts ? unmarked : withMarks(path, source);

  const usesCache = isScript && project.clearsCache && /\brequire\.(?:cache|resolve)\b/.test(text);
  const loads = await loadsIn(path, text, isSloppy || usesCache ? 'all' : 'late');
  const imports = loads.filter(({ callee }) => callee === 'import');
  const has = (start: Callee): boolean => loads.some(({ callee }) => callee.startsWith(start));

  const parts = [registration];
  if (isScript) parts.push(`globalThis.meteShareModule?.(${JSON.stringify(pathToFileURL(path).href)}, module);`);
  if (isSloppy && !MAY_REACH_REQUIRE.test(text)) {
    parts.push(`var ${REPLACEMENTS.require} = require;`);
  } else if (isSloppy || has('require')) {
    parts.push(`${REQUIRE}(require, ${tableOf(path, loads, 'require', takesMatches)}, ${usesCache});`);
  }
  if (imports.length > 0) parts.push(`${IMPORT}(${tableOf(path, loads, 'import', takesMatches)});`);
  if (has('import.meta.resolve')) parts.push(RESOLVE);

  const start = parts.join('').replaceAll('\n', '');
  return start + (isSloppy ? compiledByNode(path, text, imports) : withReplacements(text, loads));
}
