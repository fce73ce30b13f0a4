/** Lets hooks see and replace the arguments of Node's functions. */
import fs from 'node:fs';
import { fileURLToPath } from 'node:url';
import { orElse } from '../../../base/or-else.js';

export type Change = (given: unknown[]) => void;

/** Replaces a function, if the object has it. Its name and properties stay. `change` may replace arguments. */
export function changeArguments(object: object, name: string, change: Change): void {
  const functions = object as Record<string, ((...given: unknown[]) => unknown) | undefined>;
  const original = functions[name];
  if (original === undefined) return;

  functions[name] = new Proxy(original, {
    apply(target, self, given: unknown[]): unknown {
      change(given);
      return Reflect.apply(target, self, given);
    },
  });
}

/** Where `node:fs` may have a function: with a callback, synchronous, and with a promise. */
export function formsOf(name: string): (readonly [object: object, key: string])[] {
  return [
    [fs, name],
    [fs, `${name}Sync`],
    [fs.promises, name],
  ];
}

export function changeFileFunctions(name: string, change: Change): void {
  for (const [object, key] of formsOf(name)) changeArguments(object, key, change);
}

/** The path of a string or a `file:` URL; null for other values. */
export function pathIn(value: unknown): string | null {
  if (typeof value === 'string') return value;
  return value instanceof URL ? orElse(() => fileURLToPath(value), null) : null;
}

/** Of the second argument of `open`. */
export function onlyReads(flags: unknown): boolean {
  return typeof flags === 'number' ? flags === fs.constants.O_RDONLY : typeof flags !== 'string' || flags === 'r';
}
