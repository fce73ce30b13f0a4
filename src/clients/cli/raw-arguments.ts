/**
 * Arguments that are not UTF-8, such as names of files in Latin-1. Node has already replaced their bytes in
 * `process.argv`, but Linux still has them.
 */
import { readFileSync } from 'node:fs';
import { nameOf, REPLACEMENT } from '../../base/file-names.js';

/** The last arguments of this process, with bytes that are not UTF-8 as in `nameOf`. */
export function rawArguments(args: readonly string[], path = '/proc/self/cmdline'): readonly string[] {
  if (!args.some((text) => text.includes(REPLACEMENT))) return args;
  try {
    const words = readFileSync(path, 'latin1').split('\0').slice(0, -1).slice(-args.length);
    return words.length === args.length ? words.map((word) => nameOf(Buffer.from(word, 'latin1'))) : args;
  } catch {
    return args;
  }
}
