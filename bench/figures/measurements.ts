/** The commands behind the figures of the manual, and the files with their raw results. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export const FOLDER = 'docs/figures';

const ORDINARY =
  'load --agents 10000 --mix plain:10 --job-tasks 1 --rate 40 --warm-up 6secs --duration 14secs --allow-overload';
const MESOS_FLOW = `${ORDINARY} --master-flag first-offers=0 --master-flag reoffer-interval=1secs`;

/** `runs`: for a command that does not repeat its measurement itself. */
export const MEASUREMENTS = {
  engines: { command: 'bench', runs: 1 },
  growth: {
    command:
      'bench growth --size agents=1000000 --size frameworks=10000 --contender native --contender typescript --repeats 3',
    runs: 1,
  },
  capacity: { command: 'bench capacity --peers', runs: 1 },
  flow: { command: ORDINARY, runs: 3 },
  'flow-mesos': { command: MESOS_FLOW, runs: 3 },
  'flow-mesos-typescript': { command: `${MESOS_FLOW} --engine typescript`, runs: 3 },
  curves: { command: 'bench curves --peers --repeats 1', runs: 1 },
  'job-array': { command: 'load job-array --agents 5000', runs: 3 },
  'job-backlog': { command: 'load job-backlog --agents 5000 --allow-overload', runs: 3 },
  workers: { command: 'bench workers', runs: 1 },
} as const;

export type MeasurementName = keyof typeof MEASUREMENTS;

export const FLOWS = ['flow', 'flow-mesos', 'flow-mesos-typescript'] as const;

/** The measurements that the README shows. */
export const HEADLINE: readonly MeasurementName[] = ['engines', 'capacity', ...FLOWS];

function filesOf(name: MeasurementName): string[] {
  const { runs } = MEASUREMENTS[name];
  return Array.from({ length: runs }, (_, i) => join(FOLDER, runs === 1 ? `${name}.json` : `${name}-${i + 1}.json`));
}

/** The runs of the measurements alternate, so that those in one table share the slow times of the machine. */
export function measure(names: readonly MeasurementName[]): void {
  const runs = names.flatMap((name) => filesOf(name).map((file, round) => ({ ...MEASUREMENTS[name], file, round })));
  for (const { command, file } of runs.sort((a, b) => a.round - b.round)) {
    console.error(`mete ${command}`);
    execFileSync(process.execPath, ['dist/bin/mete.js', ...command.split(' '), '--json', file], { stdio: 'inherit' });
  }
}

/** The stored result of each run. */
export function resultsOf<Result>(name: MeasurementName): Result[] {
  return filesOf(name).map((file) => JSON.parse(readFileSync(file, 'utf8')) as Result);
}
