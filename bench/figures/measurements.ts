/** The commands behind the figures of the manual, and the files with their raw results. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export const FOLDER = 'docs/figures';

/** `runs`: for a command that does not repeat its measurement itself. */
export const MEASUREMENTS = {
  engines: { command: 'bench', runs: 1 },
  growth: {
    command:
      'bench growth --size agents=1000000 --size frameworks=10000 --contender native --contender typescript --repeats 3',
    runs: 1,
  },
  curves: { command: 'bench curves --peers', runs: 1 },
  'job-array': { command: 'load job-array --agents 5000', runs: 3 },
  'job-backlog': { command: 'load job-backlog --agents 5000 --allow-overload', runs: 3 },
  workers: { command: 'bench workers', runs: 1 },
} as const;

export type MeasurementName = keyof typeof MEASUREMENTS;

function filesOf(name: MeasurementName): string[] {
  const { runs } = MEASUREMENTS[name];
  return Array.from({ length: runs }, (_, i) => join(FOLDER, runs === 1 ? `${name}.json` : `${name}-${i + 1}.json`));
}

export function measure(name: MeasurementName): void {
  const { command } = MEASUREMENTS[name];
  for (const file of filesOf(name)) {
    console.error(`mete ${command}`);
    execFileSync(process.execPath, ['dist/bin/mete.js', ...command.split(' '), '--json', file], { stdio: 'inherit' });
  }
}

/** The stored result of each run. */
export function resultsOf<Result>(name: MeasurementName): Result[] {
  return filesOf(name).map((file) => JSON.parse(readFileSync(file, 'utf8')) as Result);
}
