/** Leads the functions of `node:fs` to sent packages. Resolvers such as Prettier's search for packages with them. */
import fs from 'node:fs';
import { resolve } from 'node:path';
import { type Change, changeArguments, changeFileFunctions, pathIn } from './change-arguments.js';
import type { FileUse } from './project-wire.js';
import { usesRealPaths } from './real-paths.js';
import type { SentCopies } from './sent-copies.js';

/** By the name of a function, the use of its first argument. Streams call `open`. */
const READERS: Readonly<Record<string, FileUse>> = {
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

/** Of the second argument of `open`. */
function onlyReads(flags: unknown): boolean {
  return typeof flags === 'number' ? flags === fs.constants.O_RDONLY : typeof flags !== 'string' || flags === 'r';
}

export function hookFiles(copies: SentCopies): void {
  for (const [name, use] of Object.entries(READERS)) {
    const change: Change = (given) => {
      // Node's recursive `rm` passes buffers, and must see what is really there.
      const isReal = usesRealPaths() || Buffer.isBuffer(given[0]) || (name === 'open' && !onlyReads(given[1]));
      const path = isReal ? null : pathIn(given[0]);
      if (path === null || (use !== 'list' && !path.includes('node_modules'))) return;

      const whole = resolve(path);
      const found = copies.find(whole, use);
      if (found !== whole) given[0] = found;
    };

    if (name === 'realpath') for (const one of [fs.realpath, fs.realpathSync]) changeArguments(one, 'native', change);
    changeFileFunctions(name, change);
  }
}
