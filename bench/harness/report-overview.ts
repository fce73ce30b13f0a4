/** The table of `mete bench` without a problem, in 80 columns: both engines and their ratio, cold and warm. */
import { groupBy } from '../../src/base/group-by.js';
import { wrapWords } from '../../src/clients/cli/table.js';
import { IN_USE_METRICS } from './in-use.js';
import { mesosFigure } from './mesos.js';
import { digits, shortDuration } from './numbers.js';
import { type Problem, sizeText } from './problem.js';
import type { BenchRecord, RunRecord } from './record.js';
import { type Estimate, estimate, ratioText, samplesByProcess, SPREAD_LEGEND, spreadText } from './spread.js';
import { summarize } from './statistics.js';

export const PHASES = ['cold', 'warm'] as const;

type Phase = (typeof PHASES)[number];

/** A run with only the first sample of each process, or with the later half. A cluster in use is measured only warm. */
export function inPhase(run: RunRecord, phase: Phase): RunRecord {
  const measured = run.measurements.filter(({ metric }) => phase === 'warm' || !Object.hasOwn(IN_USE_METRICS, metric));
  const measurements = measured.map((one) => {
    const processes = samplesByProcess(one).map((all) =>
      phase === 'cold' ? all.slice(0, 1) : all.slice(all.length >> 1),
    );
    return { ...one, ...summarize(processes.flat()), samples: processes.flat(), processes };
  });
  return { ...run, measurements };
}

/** Of a step in a phase, in milliseconds; null without a sample. */
export function phaseEstimate(run: RunRecord | undefined, metric: string, phase: Phase): Estimate | null {
  const found = run && inPhase(run, phase).measurements.find((one) => one.metric === metric);
  return found === undefined ? null : estimate(samplesByProcess(found));
}

function shown(timeMs: number | undefined): string {
  return timeMs === undefined ? '–' : shortDuration(timeMs);
}

const WIDTHS = [8, 8, 7, 8, 8, 7, 5, 8];

function line(name: string, cells: readonly string[] = []): string {
  return `${name.padEnd(21)}${cells.map((cell, i) => cell.padStart(WIDTHS[i]!)).join('')}`.trimEnd();
}

/** The table of one case. */
function tableOf(problem: Problem, runs: readonly RunRecord[]): string[] {
  const engines = ['native', 'typescript'].map((name) => runs.find(({ contender }) => contender === name));
  const size = runs[0]?.size ?? {};
  const hasMesos = Object.keys(problem.metrics).some((name) => mesosFigure(problem, size, name) !== null);
  const body = Object.entries(problem.metrics).flatMap(([name, { group }]) => {
    const cells = PHASES.flatMap((phase) => {
      const [native = null, typescript = null] = engines.map((run) => phaseEstimate(run, name, phase));
      const hasBoth = native !== null && typescript !== null;
      const own = [shown(native?.median), shown(typescript?.median), hasBoth ? ratioText(typescript, native) : '–'];
      return phase === 'cold' ? own : [...own, hasBoth ? spreadText(native, typescript) : ''];
    });
    const mesos = hasMesos ? [shown(mesosFigure(problem, size, name)?.ms)] : [];
    return [...(group === undefined ? [] : [group]), line(`  ${name}`, [...cells, ...mesos])];
  });
  const memory = engines.map((run) => (run === undefined ? '–' : `${digits(run.peakRssMb)} MB`));
  return [
    wrapWords(sizeText(size), 80, '  '),
    `${' '.repeat(23)}cold ${'-'.repeat(16)}  warm ${'-'.repeat(21)}`,
    line('', ['native', 'TS', 'ratio', 'native', 'TS', 'ratio', '', hasMesos ? 'Mesos *' : '']),
    ...body,
    line('peak memory', ['', '', '', ...memory]),
    '',
  ];
}

export function overviewText(problem: Problem, record: BenchRecord): string {
  const runs = record.runs.filter((run) => run.problem === problem.name);
  const table = [
    ...[...groupBy(runs, (run) => run.case).values()].flatMap((ofCase) => tableOf(problem, ofCase)),
    'TS: the TypeScript engine. Ratio: TS / native. Cold: the first time in a new',
    'process. Warm: the median after V8 has compiled the code.',
    ...SPREAD_LEGEND,
    ...(problem.phaseNotes ?? []),
    ...new Set(runs.flatMap(({ warnings }) => warnings.map((warning) => `warning: ${warning}`))),
  ];
  const { machine, node, version, absent, failures } = record;
  return [
    ...(runs.length === 0 ? [] : table),
    `mete ${version}, Node ${node}, ${machine.cpu} x ${machine.cpus}`.slice(0, 80),
    ...absent.map(({ contender, reason }) => `not run: ${contender}: ${reason}`),
    ...failures.map(({ problem: name, reason }) => `FAILED ${name}: ${reason}`),
  ].join('\n');
}
