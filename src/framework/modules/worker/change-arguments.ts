/** Lets hooks see and replace the arguments and results of Node's functions. */
import { isUtf8 } from 'node:buffer';
import fs from 'node:fs';
import { fileURLToPath } from 'node:url';
import { types } from 'node:util';
import { orElse } from '../../../base/or-else.js';

type AnyFunction = (...given: unknown[]) => unknown;

/** May replace arguments. A function that it returns replaces the result, also that for a callback or promise. */
export type Change = (given: unknown[]) => ((result: unknown) => unknown) | void;

/** Replaces a function or class, if the object has it. Its name and properties stay. */
export function changeArguments(object: object, name: string, change: Change): void {
  const functions = object as Record<string, AnyFunction | undefined>;
  const original = functions[name];
  if (original === undefined) return;

  functions[name] = new Proxy(original, {
    construct(target, given: unknown[], newTarget): object {
      change(given);
      return Reflect.construct(target, given, newTarget) as object;
    },
    apply(target, self, given: unknown[]): unknown {
      const replace = change(given);
      if (replace === undefined) return Reflect.apply(target, self, given);

      if (typeof given.at(-1) === 'function') {
        const done = given.pop() as AnyFunction;
        const answer: AnyFunction = (error, found) => (error === null ? done(null, replace(found)) : done(error));
        return Reflect.apply(target, self, [...given, answer]);
      }

      const result = Reflect.apply(target, self, given);
      return types.isPromise(result) ? result.then(replace) : replace(result);
    },
  });
}

/** `node:fs` may have a function with a callback, synchronous, and with a promise. */
export function changeFileFunctions(name: string, change: Change): void {
  changeArguments(fs, name, change);
  changeArguments(fs, `${name}Sync`, change);
  changeArguments(fs.promises, name, change);
}

/** The path of a string, a buffer or a `file:` URL; null for other values. */
export function pathIn(value: unknown): string | null {
  if (typeof value === 'string') return value === '' ? null : value;
  if (Buffer.isBuffer(value)) return isUtf8(value) ? value.toString() : null;
  return value instanceof URL ? orElse(() => fileURLToPath(value), null) : null;
}
