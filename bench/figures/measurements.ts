/** The commands behind the figures of the manual, and the files with their raw results. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export const FOLDER = 'docs/figures';

const SHORT = '--warm-up 8secs --duration 18secs --allow-overload';
const FEW = `load --agents 10000 --mix plain:10 --job-tasks 1 --rate 40 ${SHORT}`;
const MANY = `load --agents 5000 --mix plain:2000 --job-tasks 1 --rate 500 ${SHORT}`;
const POOLS =
  "load --agents 2000 --agent-resources 'cpus:8;mem:16000' --task-cpus 2 --task-length 5secs --rate 0 --fill 0.8 " +
  '--mix plain:10,filtering:10,reviving:10,spreading:10,slow:5,pooling:2 ' +
  '--warm-up 30secs --duration 60secs --drain 3mins --allow-overload';
const GATHERING =
  'bench offer-flow --quick --size agents=30 --size mix=gathering:3 --size percent=60 --size jobTasks=10 ' +
  '--contender mete-flow --contender mesos-flow';
const DECLINES = 'load steady --size declines --rate 20 --warm-up 3secs --duration 10secs --allow-overload --tls';
const FULL = 'load mixed-tasks --size full --warm-up 7secs --duration 16secs --allow-overload --tls';

/** Flags that make a variant of a load test. */
const VARIANTS = { mesos: '--master-flag offer-flow=mesos', typescript: '--engine typescript' };

/** `runs`: for a command that does not repeat its measurement itself. */
export const MEASUREMENTS = {
  engines: { command: 'bench', runs: 1 },
  'in-use': { command: 'bench cluster-in-use', runs: 1 },
  growth: {
    command:
      'bench growth --size agents=1000000 --size frameworks=10000 --contender native --contender typescript --processes 3',
    runs: 1,
  },
  capacity: { command: 'bench capacity --peers', runs: 1 },
  'flow-few': { command: FEW, runs: 3 },
  'flow-few-mesos': { command: `${FEW} ${VARIANTS.mesos}`, runs: 3 },
  'flow-many': { command: MANY, runs: 3 },
  'flow-many-mesos': { command: `${MANY} ${VARIANTS.mesos}`, runs: 3 },
  'flow-pools': { command: POOLS, runs: 3 },
  'flow-pools-mesos': { command: `${POOLS} ${VARIANTS.mesos}`, runs: 3 },
  'flow-gathering': { command: GATHERING, runs: 1 },
  'master-declines': { command: DECLINES, runs: 3 },
  'master-declines-typescript': { command: `${DECLINES} ${VARIANTS.typescript}`, runs: 3 },
  'master-full': { command: FULL, runs: 3 },
  'master-full-typescript': { command: `${FULL} ${VARIANTS.typescript}`, runs: 3 },
  curves: { command: 'bench curves --peers', runs: 1 },
  'job-array': { command: 'load job-array --agents 5000', runs: 3 },
  'job-backlog': { command: 'load job-backlog --agents 5000 --allow-overload', runs: 3 },
  workers: { command: 'bench workers', runs: 1 },
} as const;

export type MeasurementName = keyof typeof MEASUREMENTS;

/** The starts of the names of the measurements that the README shows. */
export const HEADLINE = ['in-use', 'engines', 'capacity', 'master-declines'];

function filesOf(name: MeasurementName): string[] {
  const { runs } = MEASUREMENTS[name];
  return Array.from({ length: runs }, (_, i) => join(FOLDER, runs === 1 ? `${name}.json` : `${name}-${i + 1}.json`));
}

/** The runs of the measurements alternate, so that those in one table share the slow times of the machine. */
export function measure(names: readonly MeasurementName[]): void {
  const runs = names.flatMap((name) => filesOf(name).map((file, round) => ({ ...MEASUREMENTS[name], file, round })));
  for (const { command, file } of runs.sort((a, b) => a.round - b.round)) {
    console.error(`mete ${command}`);
    const words = command.replaceAll("'", '').split(' ');
    execFileSync(process.execPath, ['dist/bin/mete.js', ...words, '--json', file], { stdio: 'inherit' });
  }
}

export function isMeasured(name: MeasurementName): boolean {
  return filesOf(name).every((file) => existsSync(file));
}

/** The stored result of each run. */
export function resultsOf<Result>(name: MeasurementName): Result[] {
  return filesOf(name).map((file) => JSON.parse(readFileSync(file, 'utf8')) as Result);
}
