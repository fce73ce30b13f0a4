/**
 * Compiles generated source code to functions. They are several times faster than closures over schemas, because each
 * field has its own code. The source has only field names and words of schemas, no external input.
 */

/** Runs `source`, which returns a list of functions; `given` has the values that it can use, by name. */
export function makeFunctions<F>(source: string, given: Readonly<Record<string, unknown>>): F[] {
  const names = Object.keys(given);
  const make = new Function(...names, `'use strict';\n${source}`) as (...values: unknown[]) => F[];
  return make(...names.map((name) => given[name]));
}
