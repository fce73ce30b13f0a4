/**
 * Finds the calls by which a file loads modules. esbuild offers no syntax tree, but it replaces a global name only in
 * code, and only where no variable hides it. So each candidate gets a number, and the replaced ones are real.
 */
import { extname } from 'node:path';
import { compileFunction } from 'node:vm';
import type { Loader } from 'esbuild';
import { orElse } from '../../../base/or-else.js';
import { loadEsbuild } from './esbuild-package.js';

export type Callee = 'require' | 'require.resolve' | 'import' | 'import.meta.resolve';

/** The literal parts of a request. Between each two is a computed one. */
export type Request = readonly string[];

export interface Load {
  readonly callee: Callee;
  /** The offset of the callee. */
  readonly at: number;
  /** Several if a condition chooses among them. */
  readonly requests: readonly Request[];
}

const CALL = /(?<![\w$#]|[^.]\.)(require\.resolve|require|import\.meta\.resolve|import)\s*\(/g;
const LITERAL_CALL = /(?:require|import)\s*\(\s*(?:'[^'\n]*'|"[^"\n]*")\s*[,)]/y;
const TOKEN = /(["'`])(?:\\[^]|(?!\1)[^\\])*\1|\?[.?]|[^]/y;
const ASSIGNED = /(?<![\w$.])([A-Za-z_$][\w$]*)(?:\s*=(?![=>])| (?:of|in) )/g;
const STRICT = /^(?:\s|\/\/.*\r?\n|\/\*(?:[^*]|\*(?!\/))*\*\/|#!.*\r?\n)*(['"])use strict\1/;
const OF_COMMONJS = ['exports', 'module', 'require', '__dirname', '__filename'];

/** Words that esbuild cannot replace, since they are never variables. */
export const RESERVED: ReadonlySet<string> = new Set(
  (
    'await break case catch class const continue debugger default delete do else enum export extends false finally ' +
    'for function if import in instanceof new null return super switch this throw true try typeof var void while ' +
    'with yield let static async of arguments'
  ).split(' '),
);

/** JavaScript without comments and needless spaces; '' if the text does not parse. */
export async function plainCode(path: string, text: string, define: Record<string, string> = {}): Promise<string> {
  const loader = (/[jt]sx?$/.exec(extname(path))?.[0] ?? 'js') as Loader;
  const tsconfigRaw = { compilerOptions: { experimentalDecorators: true } };
  const form = { minifyWhitespace: true, legalComments: 'none', charset: 'utf8', logLevel: 'silent' } as const;
  try {
    return (await loadEsbuild().transform(text, { ...form, loader, define, tsconfigRaw })).code;
  } catch {
    return '';
  }
}

function requestOf(terms: readonly (readonly string[])[]): Request {
  const parts = [''];
  for (const [token = '', ...more] of terms) {
    const text = more.length === 0 && /^["'`]./s.test(token) ? token.slice(1, -1) : null;
    const [first, ...rest] = text === null ? ['', ''] : token.startsWith('`') ? text.split(/\$\{[^}]*\}/) : [text];
    parts.push(parts.pop()! + first!, ...rest);
  }
  return parts;
}

/** Parses the argument that begins at an offset of plain code. */
function requestsAt(code: string, at: number): Request[] {
  const requests: Request[] = [];
  let terms: string[][] = [[]];
  let depth = 0;

  TOKEN.lastIndex = at;
  for (let found = TOKEN.exec(code); found !== null; found = TOKEN.exec(code)) {
    const [token] = found;
    if (depth > 0 || !'+?:,)'.includes(token)) {
      depth += Number('([{'.includes(token)) - Number(')]}'.includes(token));
      terms.at(-1)!.push(token);
    } else if (token === '+') {
      terms.push([]);
    } else {
      if (token !== '?') requests.push(requestOf(terms));
      if (',)'.includes(token)) break;
      terms = [[]];
    }
  }
  return requests;
}

/** In the order of the text. `late`: without the plain literals, which the bundler follows. */
export async function loadsIn(path: string, text: string, which: 'all' | 'late'): Promise<Load[]> {
  const callees = new Map<number, Callee>();
  const marked = text.replace(CALL, (call, callee: Callee, at: number) => {
    LITERAL_CALL.lastIndex = at;
    if (which === 'late' && LITERAL_CALL.test(text)) return call;

    callees.set(at, callee);
    return `${callee.startsWith('require') ? 'require' : '__meteDynamic'}(__meteAt${at},`;
  });
  if (callees.size === 0) return [];

  const code = await plainCode(path, marked, { require: '__meteLoad', __meteDynamic: '__meteLoad' });
  const loads = [...code.matchAll(/__meteLoad\(__meteAt(\d+),/g)].map((call) => {
    const at = Number(call[1]);
    return { callee: callees.get(at)!, at, requests: requestsAt(code, call.index + call[0].length) };
  });
  return loads.sort((a, b) => a.at - b.at);
}

/** False for a text with the syntax of ES modules. */
export function compilesAsScript(text: string): boolean {
  return orElse(() => Boolean(compileFunction(text.replace(/^\uFEFF?#!/, '//'))), false);
}

export function isStrict(text: string): boolean {
  return STRICT.test(text);
}

/** Whether CommonJS assigns to an undeclared variable, or reads `arguments.callee`. Both throw in a bundle. */
export async function needsSloppyMode(path: string, text: string): Promise<boolean> {
  const names = new Set<string>();
  for (const { index, 1: name = '' } of text.matchAll(ASSIGNED)) {
    const isDeclaration = /(?:var|let|const) $/.test(text.slice(Math.max(0, index - 6), index));
    if (!isDeclaration && !RESERVED.has(name) && !OF_COMMONJS.includes(name) && !(name in globalThis)) names.add(name);
  }
  if (names.size === 0 && !text.includes('arguments.callee')) return false;

  const code = await plainCode(path, text, Object.fromEntries([...names].map((name) => [name, '__meteFree'])));
  return /__meteFree=(?!=)|for\(__meteFree (?:of|in)\b|\barguments\.callee\b/.test(code);
}
