/** The table of `mete bench` without arguments, in 80 columns: both engines and their ratio, cold and warm. */
import { mesosFigure } from './mesos.js';
import { digits, shortDuration, times } from './numbers.js';
import { type Problem, sizeText } from './problem.js';
import type { BenchRecord, RunRecord } from './record.js';
import { summarize } from './statistics.js';

export const PHASES = ['cold', 'warm'] as const;

/** Milliseconds of a step: the first sample of a process, or the median of the later half. Null without a sample. */
export function phaseMs(run: RunRecord | undefined, metric: string, phase: (typeof PHASES)[number]): number | null {
  const samples = run?.measurements.find((one) => one.metric === metric)?.samples;
  if (samples === undefined) return null;
  return phase === 'cold' ? samples[0]! : summarize(samples.slice(samples.length >> 1)).median;
}

function shown(timeMs: number | null): string {
  return timeMs === null ? '–' : shortDuration(timeMs);
}

const WIDTHS = [9, 9, 6, 9, 9, 6, 10];

function line(name: string, cells: readonly string[] = []): string {
  return `${name.padEnd(22)}${cells.map((cell, i) => cell.padStart(WIDTHS[i]!)).join('')}`.trimEnd();
}

export function overviewText(problem: Problem, record: BenchRecord): string {
  const runs = record.runs.filter((run) => run.problem === problem.name);
  const engines = ['native', 'typescript'].map((name) => runs.find(({ contender }) => contender === name));
  const size = runs[0]?.size ?? {};
  const body = Object.entries(problem.metrics).flatMap(([name, { group }]) => {
    const cells = PHASES.flatMap((phase) => {
      const [native = null, typescript = null] = engines.map((run) => phaseMs(run, name, phase));
      const ratio = native === null || typescript === null ? '–' : times(typescript / native);
      return [shown(native), shown(typescript), ratio];
    });
    const mesos = shown(mesosFigure(problem, size, name)?.ms ?? null);
    return [...(group === undefined ? [] : [group]), line(`  ${name}`, [...cells, mesos])];
  });
  const memory = engines.map((run) => (run === undefined ? '–' : `${digits(run.peakRssMb)} MB`));
  const table = [
    line(sizeText(size)),
    `${' '.repeat(25)}cold ----------------   warm ----------------`,
    line('', ['native', 'TS', 'ratio', 'native', 'TS', 'ratio', 'Mesos *']),
    ...body,
    line('peak memory', ['', '', '', ...memory]),
    '',
    'TS: the TypeScript engine. Ratio: TS / native. Cold: the first time in a new',
    'process. Warm: the median after V8 has compiled the code. A round declines all',
    'offers and runs a cycle. Resources.plus is the same code with either engine.',
    "* From another run on another machine: Mesos' own benchmarks, on 2 vCPUs of an",
    "  AMD EPYC. Mesos' round is only the cycle.",
  ];
  const { machine, node, version, absent, failures } = record;
  return [
    ...(runs.length === 0 ? [] : table),
    `mete ${version}, Node ${node}, ${machine.cpu} x ${machine.cpus}`.slice(0, 80),
    ...absent.map(({ contender, reason }) => `not run: ${contender}: ${reason}`),
    ...failures.map(({ problem: name, reason }) => `FAILED ${name}: ${reason}`),
  ].join('\n');
}
