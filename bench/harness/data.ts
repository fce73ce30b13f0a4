/** Locates the folder of a problem and its data files, for sources and compiled code. */
import { existsSync, readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Problem } from './problem.js';

const BENCH = new URL('../', import.meta.url);

/** The folder `bench/SUBJECT/NAME/` of a problem. Throws if there is none. */
export function problemFolder(name: string): URL {
  const subjects = readdirSync(BENCH, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  const folder = subjects.map((subject) => new URL(`${subject.name}/${name}/`, BENCH)).find(existsSync);
  if (folder === undefined) throw new Error(`no folder of bench/ has the problem ${name}`);

  return folder;
}

/** The path of a file in the folder of a problem. */
export function dataPath(problem: Problem, file: string): string {
  return fileURLToPath(new URL(file, problemFolder(problem.name)));
}
