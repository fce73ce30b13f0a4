/** The tables of the manual, made from the stored results. */
import { valueText } from '../../src/charts/units.js';
import type { LoadResult } from '../../src/sim/load/result.js';
import { boundText } from '../../src/sim/report/shift.js';
import overview from '../allocator/overview/scenario.js';
import { capacityTable } from '../curves/capacity.js';
import type { CurveRecord } from '../curves/points.js';
import { IN_USE_METRICS } from '../harness/in-use.js';
import { markdownTable } from '../harness/markdown.js';
import { mesosFigure } from '../harness/mesos.js';
import { shortDuration } from '../harness/numbers.js';
import type { ContenderName } from '../harness/problem.js';
import type { BenchRecord } from '../harness/record.js';
import { inPhase } from '../harness/phases.js';
import { type Estimate, estimate, gainOf, gainText, samplesByProcess, spreadText } from '../harness/spread.js';
import { isMeasured, type MeasurementName, MEASUREMENTS, resultsOf } from './measurements.js';

const ENGINES = ['C++', 'TypeScript', 'C++ is'];

type Runs = BenchRecord['runs'];

export function runsOf(name: MeasurementName): Runs {
  return resultsOf<BenchRecord>(name)[0]!.runs;
}

function warmRuns(): Runs {
  return runsOf('engines').map((run) => inPhase(run, 'warm'));
}

/** Without those of a cluster in use, which has its own table at the full size. */
export function stepsIn(runs: Runs): string[] {
  return runs[0]!.measurements.map(({ metric }) => metric).filter((step) => !Object.hasOwn(IN_USE_METRICS, step));
}

/** By the names of the cases of `cluster-in-use`. */
const IN_USE_TITLES: Readonly<Record<string, string>> = {
  ports: 'tasks of 500 sizes with ports',
  'ports-rows': 'the same through the batch interface',
  sizes: 'tasks of 500 sizes',
  equal: 'equal tasks',
  idle: 'no tasks',
};

export function inUseCases(): { title: string; runs: Runs }[] {
  const all = runsOf('in-use');
  return Object.entries(IN_USE_TITLES).map(([name, title]) => ({
    title,
    runs: all.filter((run) => run.case === name),
  }));
}

function timeOf(runs: Runs, contender: ContenderName, step: string): Estimate {
  const { measurements } = runs.find((run) => run.contender === contender)!;
  return estimate(samplesByProcess(measurements.find(({ metric }) => metric === step)!));
}

function timeText(time: Estimate): string {
  return `${shortDuration(time.median)} ${spreadText(time)}`.trim();
}

function engineCells(runs: Runs, step: string): string[] {
  const native = timeOf(runs, 'native', step);
  const typescript = timeOf(runs, 'typescript', step);
  return [timeText(native), timeText(typescript), gainText(gainOf(native, typescript))];
}

function machine(): string {
  const { version, node, machine: used } = resultsOf<BenchRecord>('engines')[0]!;
  const others = new Map<string, string[]>();
  for (const name of (Object.keys(MEASUREMENTS) as MeasurementName[]).filter(isMeasured)) {
    const result = resultsOf<BenchRecord | LoadResult>(name)[0]!;
    const [own, cpu] =
      'program' in result ? [result.program, result.machine.model] : [result.version, result.machine.cpu];
    const origin = cpu === used.cpu ? `With mete ${own}` : `With mete ${own} on an ${cpu}`;
    if (own !== version || cpu !== used.cpu) others.set(origin, [...(others.get(origin) ?? []), `\`${name}\``]);
  }

  const line = `Measured with mete ${version} and Node ${node}, on ${used.cpus} cores of an ${used.cpu}.`;
  return [line, ...[...others].map(([origin, names]) => `${origin}: ${names.join(', ')}.`)].join('\n');
}

function engines(): string {
  const runs = warmRuns();
  const rows = stepsIn(runs).map((step) => {
    const mesos = mesosFigure(overview, runs[0]!.size, step);
    return [step, ...engineCells(runs, step), mesos === null ? '' : shortDuration(mesos.ms)];
  });
  return markdownTable(['10,000 agents, 1,000 frameworks', ...ENGINES, 'Mesos, other machine'], rows);
}

function inUse(): string {
  const rows = inUseCases().map(({ title, runs }) => {
    const longest = shortDuration(timeOf(runs, 'native', 'longest cycle').median);
    return [title, ...engineCells(runs, 'round in use'), longest];
  });
  return markdownTable(['a round of 10,000 agents and 1,000 frameworks', ...ENGINES, 'longest cycle, C++'], rows);
}

function growth(): string {
  const runs = runsOf('growth');
  const rows = stepsIn(runs).map((step) => [step, ...engineCells(runs, step)]);
  const peaks = runs.map(({ peakRssMb }) => `${valueText(peakRssMb, '')} MB`);
  return markdownTable(['1,000,000 agents, 10,000 frameworks', ...ENGINES], [...rows, ['peak memory', ...peaks, '']]);
}

function capacity(): string {
  const { runs, paths } = resultsOf<CurveRecord>('capacity')[0]!;
  const { head, rows } = capacityTable(runs, paths);
  return markdownTable(head, rows);
}

/** A figure of a load test's steady phase, over all runs. */
export function steadyFigure(name: MeasurementName, key: string): Estimate {
  return estimate([resultsOf<LoadResult>(name).map(({ steady }) => steady[key]!)]);
}

function startsText(name: MeasurementName): string {
  const starts = steadyFigure(name, 'launchesPerSecond');
  return `${valueText(starts.median, '')} ${spreadText(starts)}`;
}

const LOAD_COLUMNS = ['starts a second', 'wait p50', 'p99', "master's cpus"];

function loadCells(name: MeasurementName): string[] {
  const waits = ['p50', 'p99'].map((rank) => timeText(steadyFigure(name, `startupLatencyMs.${rank}`)));
  const cpus = steadyFigure(name, 'masterCpus');
  return [startsText(name), ...waits, `${cpus.median.toFixed(2)} ${spreadText(cpus)}`];
}

/** The same cells for the case in virtual time. It has waits, but neither a measured rate nor a CPU time. */
function virtualCells(flow: ContenderName): string[] {
  const runs = runsOf('flow-gathering');
  const waits = ['median wait', 'p99 wait'].map((metric) => shortDuration(timeOf(runs, flow, metric).median));
  return ['', ...waits, ''];
}

function flows(): string {
  const cases = [
    ['10 frameworks, 10,000 agents', 'flow-few'],
    ['2,000 frameworks, 5,000 agents', 'flow-many'],
    ['47 frameworks with 2 holders, 2,000 busy agents', 'flow-pools'],
  ] as const;
  const rows = cases.flatMap(([title, name]) => [
    [title, ...loadCells(name)],
    ["… with Mesos' flow", ...loadCells(`${name}-mesos`)],
  ]);

  const gathering = [
    ['3 frameworks that gather, 30 agents, virtual time', ...virtualCells('mete-flow')],
    ["… with Mesos' flow", ...virtualCells('mesos-flow')],
  ];
  return markdownTable(['', ...LOAD_COLUMNS], [...rows, ...gathering]);
}

/** The cases in which the engines are compared in a master, and the figure that is the cost of equal work in each. */
const MASTER_CASES = {
  'master-declines': { title: 'an offer that is declined', cost: 'masterOfferMs' },
  'master-full': { title: 'a task on a full cluster', cost: 'masterTaskMs' },
} as const;

type MasterCase = keyof typeof MASTER_CASES;

/** A saturated master makes fewer offers for a task. Beyond this ratio of their numbers, tasks are not equal work. */
const MAX_OFFERS_RATIO = 1.15;

function isEqualWork(name: MasterCase): boolean {
  if (MASTER_CASES[name].cost === 'masterOfferMs') return true;

  const ratio = steadyFigure(name, 'offersPerTask').median / steadyFigure(`${name}-typescript`, 'offersPerTask').median;
  return Math.max(ratio, 1 / ratio) <= MAX_OFFERS_RATIO;
}

/** How much of a master's CPU time C++ saves, as `15 % less`, or why there is no such claim. */
export function masterSavingText(name: MasterCase): string {
  if (!isEqualWork(name)) return 'unknown: unequal work';

  const { cost } = MASTER_CASES[name];
  const gain = gainOf(steadyFigure(name, cost), steadyFigure(`${name}-typescript`, cost));
  const percent = Math.round(100 * Math.abs(1 - 1 / gain.ratio));
  const text = `${percent} % ${gain.ratio >= 1 ? 'less' : 'more'}`;
  if (gain.kind === 'less' || gain.kind === 'more') return text;
  return gain.kind === 'equal' ? `the same, ${boundText(gain.bound)}` : `${text}, but more runs are needed to be sure`;
}

function masterEngines(): string {
  const rows = (Object.keys(MASTER_CASES) as MasterCase[]).flatMap((name) => {
    const { title, cost } = MASTER_CASES[name];
    const both = (key: string): Estimate[] => [steadyFigure(name, key), steadyFigure(`${name}-typescript`, key)];
    const counts = (key: string): string[] => both(key).map((one) => `${valueText(one.median, '')} ${spreadText(one)}`);

    return [
      [title, ...both(cost).map(timeText), masterSavingText(name)],
      ['… offers a second', ...counts('offersPerSecond'), ''],
      ...(cost === 'masterTaskMs' ? [['… offers for a task', ...counts('offersPerTask'), '']] : []),
    ];
  });
  return markdownTable(["a master's CPU time for", 'C++', 'TypeScript', 'C++ needs'], rows);
}

function bursts(): string {
  const cellsOf = (name: MeasurementName): string[] => {
    const latencies = ['p50', 'p99'].map((rank) => timeText(steadyFigure(name, `taskLatencyMs.${rank}`)));
    return [startsText(name), ...latencies];
  };

  return markdownTable(
    ['5,000 agents', 'starts a second', 'latency p50', 'p99'],
    [
      ['one array of 100,000 instances of 3 s', ...cellsOf('job-array')],
      ['10,000 waiting jobs of 50 users', ...cellsOf('job-backlog')],
    ],
  );
}

function memory(): string {
  const results = resultsOf<LoadResult>('job-array');
  const sizeOf = (key: 'bytesPerAgent' | 'bytesPerTask'): string =>
    valueText(estimate([results.map((result) => result.memory[key]!)]).median, 'bytes');

  return `The master needs ${sizeOf('bytesPerAgent')} of memory for an agent, and ${sizeOf('bytesPerTask')} for a running instance.`;
}

function workers(): string {
  const runs = runsOf('workers');
  const cellsOf = (step: string, one: ContenderName, two: ContenderName): string[] => {
    const alone = timeOf(runs, one, step);
    const paired = timeOf(runs, two, step);
    return [timeText(alone), timeText(paired), gainText(gainOf(paired, alone))];
  };

  const rows = stepsIn(runs).flatMap((step) => [
    [`${step}: Piscina workers of an agent`, ...cellsOf(step, 'one-worker', 'two-workers')],
    [`${step}: plain threads`, ...cellsOf(step, 'one-thread', 'two-threads')],
  ]);
  return markdownTable(['', 'one', 'two', 'two are'], rows);
}

/** By the name in a page's comment. */
export const TABLES: Readonly<Record<string, () => string>> = {
  machine,
  inUse,
  engines,
  growth,
  capacity,
  flows,
  masterEngines,
  bursts,
  memory,
  workers,
};
