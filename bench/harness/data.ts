/** Locates the folder of a problem and reads its data files, for sources and compiled code. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import type { Problem } from './problem.js';

const BENCH = new URL('../', import.meta.url);

/** The folder `bench/SUBJECT/NAME/` of a problem; undefined if there is none. */
export function problemFolder(name: string): URL | undefined {
  const subjects = readdirSync(BENCH, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  return subjects.map((subject) => new URL(`${subject.name}/${name}/`, BENCH)).find(existsSync);
}

/** The list in a JSON file in the folder of a problem; empty if there is no such file. */
export function readData<T>(problem: Problem, file: string): T[] {
  const folder = problemFolder(problem.name);
  if (folder === undefined) return [];

  const path = new URL(file, folder);
  return existsSync(path) ? (JSON.parse(readFileSync(path, 'utf8')) as T[]) : [];
}
