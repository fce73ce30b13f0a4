/**
 * Arguments that are not UTF-8, such as names of files in Latin-1. Node has already replaced their bytes in
 * `process.argv`, but Linux still has them.
 */
import { readFileSync } from 'node:fs';
import { invalid } from '../../base/errors.js';
import { nameOf, REPLACEMENT, shownAs } from '../../base/file-names.js';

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

/** Messages carry UTF-8, so a command would get other bytes than those given. Throws MeteError INVALID_ARGUMENT. */
export function checkUtf8(field: string, texts: readonly string[]): void {
  const bad = texts.find((text) => shownAs(text) !== text);
  if (bad === undefined) return;
  const hint = `let a shell write the other bytes, as in sh -c 'cat "$(printf "caf\\351")"'`;
  throw invalid(field, shownAs(bad), 'it is not UTF-8', hint);
}
