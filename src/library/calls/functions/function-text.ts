/** A function as text. It may use its arguments and globals only. */
import { RESERVED } from '../../../framework/modules/shell/code-loads.js';
import { loadEsbuild } from '../../../framework/modules/shell/esbuild-package.js';
import { invalid, type MeteError } from '../../../base/errors.js';

/** The text of a function with what makes it an expression, also if it is a method. */
export interface Expression {
  readonly before: string;
  readonly text: string;
  readonly after: string;
  /** Declarations of the helpers that it uses. */
  readonly helpers: string;
}

const FREE = '__meteFree_';
const WORDS = /[\p{ID_Start}$_][\p{ID_Continue}$]*/gu;
const FRAMES = [
  { before: '(', after: ')' },
  { before: 'Object.values({', after: '})[0]' },
];

const NAMESPACE = '(module) { return module?.__esModule ? module : { ...module, default: module }; }';
const COROUTINE = `(...given) {
  const steps = given.at(-1)();
  const resume = ({ done, value }) => done ? value : Promise.resolve(value).then(next, (e) => resume(steps.throw(e)));
  const next = (value) => resume(steps.next(value));
  return Promise.resolve().then(next);
}`;
/** The helpers that TypeScript, esbuild and Babel call in functions: parameters and body by name. */
const HELPERS: ReadonlyMap<string, string> = new Map([
  ['__name', '(named) { return named; }'],
  ['__importStar', NAMESPACE],
  ['__toESM', NAMESPACE],
  ['_interopRequireWildcard', NAMESPACE],
  ['__awaiter', COROUTINE],
  ['__async', COROUTINE],
]);
/** The counters that Istanbul inserts for coverage. Those of agents are discarded. */
const COUNTERS = /^cov_\w+$/;
const NO_COUNTERS = '() { return { s: [], f: [], b: new Proxy({}, { get: () => [] }) }; }';
/** The bundle has these. */
const MODULE_VARIABLES = ['require', '__dirname', '__filename'];

/** The variables of outer scopes that an expression uses, among `names`; null if it has another syntax. */
async function freeIn(expression: string, names: readonly string[]): Promise<string[] | null> {
  const define = Object.fromEntries(names.map((word) => [word, `${FREE}${word}`]));
  try {
    const { code } = await loadEsbuild().transform(`keep(${expression})`, { define, logLevel: 'silent' });
    const found = new Set(code.match(WORDS));
    return names.filter((word) => found.has(`${FREE}${word}`));
  } catch {
    return null;
  }
}

/** The text, without the traces of compilers that are in the way. */
function textOf(code: object): string {
  return Function.prototype.toString
    .call(code)
    .replace(/\b(__awaiter|__async)\(this\b/g, '$1(null')
    .replace(/\b__vite_ssr_dynamic_import__\(/g, 'import(');
}

/** Whether a function uses its own `this`, or as an arrow function the one around it. */
export async function usesThis(code: object): Promise<boolean> {
  const text = textOf(code);
  if (!/\bthis\b/.test(text)) return false;
  // esbuild replaces `this` only outside of functions, so the body is also tried as that of an arrow function.
  const body = text.slice(text.search(/\)\s*\{/) + 1).replace(/\byield\b\s*\*?/g, 'await ');
  const asArrow = /^(async\s*)?(\([^]*?\)|[\w$]+)\s*=>/.test(text) ? await freeIn(text, ['this']) : null;
  return (asArrow ?? (await freeIn(`async () => ${body}`, ['this'])))?.length === 1;
}

/** The expression of a function, or the error for one that cannot be sent as text. `hiding`: as in `Place`. */
export async function expressionOf(
  code: object,
  name: string,
  hiding: readonly string[],
): Promise<Expression | MeteError> {
  const refusal = (reason: string, hint: string): MeteError => invalid('function', name, reason, hint);
  const text = textOf(code);
  if (/\{\s*\[native code\]\s*\}$/.test(text)) {
    return refusal('its code is not available: it is built in or bound', 'wrap it: (item) => f(item)');
  }
  const isKnown = (word: string): boolean =>
    RESERVED.has(word) || MODULE_VARIABLES.includes(word) || (word in globalThis && !hiding.includes(word));
  const words = [...new Set(text.match(WORDS))].filter((word) => !isKnown(word));
  for (const { before, after } of FRAMES) {
    const free = await freeIn(`${before}${text}${after}`, words);
    if (free === null) continue;
    const helperOf = (word: string): string | undefined => (COUNTERS.test(word) ? NO_COUNTERS : HELPERS.get(word));
    const missing = free.find((word) => helperOf(word) === undefined) ?? ((await usesThis(code)) ? 'this' : null);
    if (missing === null) {
      return { before, text, after, helpers: free.map((word) => `function ${word}${helperOf(word)}`).join('\n') };
    }
    if (missing === 'this') return refusal('it uses this, which is not sent', 'pass its fields as an argument');
    if (/^__vi(te_ssr)?_import/.test(missing)) {
      const reason = 'it uses an import of its module, which Vite or Vitest has rewritten';
      return refusal(reason, 'export the function from a module of its own, or use await import() inside it');
    }
    const reason = `it uses the variable ${missing}, which is not sent to agents`;
    return refusal(reason, `pass ${missing} as an argument, or export the function from a module of its own`);
  }
  return refusal('its text is not a function', 'export it from a module of its own');
}
