/**
 * The numbers and names of the jobs that sbatch has submitted from this account, in a file for each day. Snakemake polls
 * its jobs by name. If a restore loses one without a trace, only this account still knows which number had that name.
 */
import { appendFileSync, existsSync, mkdirSync, rmSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { orElse } from '../../base/or-else.js';
import { namesIn, readOrEmpty } from '../../platform/system/files.js';
import type { CommandContext } from '../cli/context.js';

type Environment = CommandContext['environment'];

const KEPT_DAYS = 30;

function directoryOf({ XDG_CACHE_HOME: caches = '', HOME: home = '' }: Environment): string | null {
  if (isAbsolute(caches)) return join(caches, 'mete-sbatch');
  return isAbsolute(home) ? join(home, '.cache/mete-sbatch') : null;
}

function append(directory: string, line: string): void {
  const file = join(directory, new Date().toISOString().slice(0, 10));
  if (!existsSync(file)) {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    for (const day of namesIn(directory).sort().slice(0, -KEPT_DAYS)) rmSync(join(directory, day), { force: true });
  }
  appendFileSync(file, line);
}

/** Never throws: the job is submitted, also if the home directory is read-only. */
export function keepReceipt(environment: Environment, number: number, name: string): void {
  const directory = directoryOf(environment);
  if (directory !== null) orElse(() => append(directory, `${number}\t${JSON.stringify(name)}\n`), undefined);
}

/** The name of each number that was submitted with one of these names. */
export function readReceipts(environment: Environment, names: readonly string[]): Map<number, string> {
  const directory = directoryOf(environment);
  const files = directory === null ? [] : namesIn(directory).map((day) => join(directory, day));
  const wanted = new Map(names.map((name) => [JSON.stringify(name), name]));

  const receipts = new Map<number, string>();
  for (const line of files.flatMap((file) => readOrEmpty(file, 'utf8').split('\n'))) {
    const [number = '', quoted = ''] = line.split('\t');
    const name = wanted.get(quoted);
    if (name !== undefined && /^\d{1,15}$/.test(number)) receipts.set(Number(number), name);
  }
  return receipts;
}
