/** Leads the functions of `node:fs` that only read to sent copies. Resolvers such as Prettier's search with them. */
import fs from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { orElse } from '../../../base/or-else.js';
import { usesRealPaths } from './real-paths.js';
import type { SentCopies, Use } from './sent-copies.js';

/** By the name of a function, the use of its first argument. Streams call `open`. */
const USES: Readonly<Record<string, Use>> = {
  access: 'test',
  exists: 'test',
  lstat: 'test',
  stat: 'test',
  opendir: 'list',
  readdir: 'list',
  copyFile: 'read',
  cp: 'read',
  open: 'read',
  readFile: 'read',
  realpath: 'read',
};

/** Replaces a function, if the object has it. Its name and properties stay. `change` may replace arguments. */
export function changeArguments(object: object, name: string, change: (given: unknown[]) => void): void {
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

/** The path of a string or a `file:` URL; null for other values. */
export function pathIn(value: unknown): string | null {
  if (typeof value === 'string') return value;
  return value instanceof URL ? orElse(() => fileURLToPath(value), null) : null;
}

function onlyReads(flags: unknown): boolean {
  return typeof flags === 'number' ? flags === fs.constants.O_RDONLY : typeof flags !== 'string' || flags === 'r';
}

export function hookFiles(copies: SentCopies): void {
  for (const [name, use] of Object.entries(USES)) {
    const change = (given: unknown[]): void => {
      const path = usesRealPaths() ? null : pathIn(given[0]);
      if (path === null || !copies.mayLead(path, use) || (name === 'open' && !onlyReads(given[1]))) return;

      const whole = resolve(path);
      const found = copies.find(whole, use);
      if (found !== whole) given[0] = found;
    };

    if (name === 'realpath') for (const one of [fs.realpath, fs.realpathSync]) changeArguments(one, 'native', change);
    changeArguments(fs, name, change);
    changeArguments(fs, `${name}Sync`, change);
    changeArguments(fs.promises, name, change);
  }
}
