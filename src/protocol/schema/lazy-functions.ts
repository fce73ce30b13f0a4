/**
 * Generated functions that are compiled at their first use. A process uses few of the message types, and compiling all
 * would take a quarter of the start of a client.
 */
import { makeFunctions } from './make-functions.js';

type Compiled = (first: never, second: never) => unknown;

/** Generated names are a letter and a number. */
const CALLED_NAMES = /\b[a-z]\d+(?=\()/g;

export class LazyFunctions<F extends Compiled> {
  private readonly compiled = new Map<string, F>();
  /** The source of functions that are not compiled yet, by name. */
  private readonly waiting = new Map<string, string>();

  /** `given` and `helpers`: the values and the source that all functions can use. */
  constructor(
    private readonly given: Readonly<Record<string, unknown>>,
    private readonly helpers: string = '',
  ) {}

  /** Adds a function; it can call all others by name. */
  define(name: string, parameters: string, body: string): void {
    this.waiting.set(name, `function ${name}(${parameters}) {${body}}`);
  }

  get(name: string): F {
    if (this.waiting.size > 0) this.compile();
    return this.compiled.get(name)!;
  }

  /** Stands for a function. At the first call, `define` adds that function and returns its name. */
  onDemand(define: () => string): F {
    let real: F | undefined;
    const stub: Compiled = (first, second) => (real ??= this.get(define()))(first, second);
    return stub as F;
  }

  private compile(): void {
    const names = [...this.waiting.keys()];
    const source = [...this.waiting.values()].join('\n');
    const earlier = [...new Set(source.match(CALLED_NAMES))].filter((name) => this.compiled.has(name));
    const given = { ...this.given, ...Object.fromEntries(earlier.map((name) => [name, this.compiled.get(name)])) };
    const functions = makeFunctions<F>(`${this.helpers}\n${source}\nreturn [${names.join(', ')}];`, given);
    names.forEach((name, i) => this.compiled.set(name, functions[i]!));
    this.waiting.clear();
  }
}
