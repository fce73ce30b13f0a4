/** Finds the script that a command runs, which travels with it. */
import { statSync } from 'node:fs';
import { basename, isAbsolute } from 'node:path';

const INTERPRETER = /^(?:node|deno|bun|python[\d.]*|ruby|perl|php|Rscript|julia|(?:ba|da|z)?sh)$/;

/** The file that a command runs, if it is here: `./backup.sh`, `node server.js`. An empty sandbox would not have it. */
export function scriptOf([program = '', first = '']: readonly string[]): string[] {
  const script = INTERPRETER.test(basename(program)) ? first : program.includes('/') ? program : '';
  const isBelow = script !== '' && !isAbsolute(script) && !script.split('/').includes('..');
  try {
    return isBelow && statSync(script).isFile() ? [script] : [];
  } catch {
    return [];
  }
}
