/** Compares load test results: first failures and different settings, then the figures. */
import { estimate } from '../report/estimate.js';
import type { Side } from '../report/regression.js';
import type { ComparedRow, LineChart, Part, Report } from '../report/report.js';
import { valueText } from '../../charts/units.js';
import { FIGURE_NAMES } from './figures.js';
import { apiText, faultOf, machineText, masterText, pointsOf } from './load-report.js';
import { JOB_FIGURES, type JobFigure } from './jobs/job-figures.js';
import type { LostWork } from './lost-work.js';
import { sorterFacts } from './master-sorters.js';
import { heldRate } from './ramp.js';
import { comparedReads } from './read-figures.js';
import type { LoadResult } from './result.js';
import { isLimited, OUTCOME_TEXTS } from './verdict.js';

function settingsOf(result: LoadResult): Readonly<Record<string, string>> {
  const { setup, processes, master, objective, search, program } = result;
  const { scenario, parameters, seed } = setup;
  const given = Object.entries(parameters).map(([name, value]) => [name, String(value)] as const);
  return {
    scenario,
    ...Object.fromEntries(given),
    seed: String(seed),
    until: objective?.text ?? search?.limit ?? '–',
    api: apiText(result),
    processes: String(processes),
    master: masterText(master),
    engine: master.engine,
    ...Object.fromEntries(sorterFacts(result.sorters)),
    transport: master.transport ?? '–',
    'session timeout': master.elected === undefined ? '–' : valueText(master.elected.sessionTimeoutMs, 'ms'),
    machine: machineText(result),
    mete: program,
  };
}

export function titleOf({ name, runs }: Side<LoadResult>): string {
  return runs.length === 1 ? name : `${name} (median of ${runs.length})`;
}

/** Settings in which the tests differ, with the values of each side. */
export function differences(sides: readonly Side<LoadResult>[]): string[][] {
  const settings = sides.map(({ runs }) => runs.map(({ result }) => settingsOf(result)));
  const names = new Set(settings.flat().flatMap((one) => Object.keys(one)));

  return [...names].flatMap((name) => {
    const values = settings.map((side) => [...new Set(side.map((one) => one[name] ?? '–'))]);
    return new Set(values.flat()).size > 1 ? [[name, ...values.map((side) => side.join(', '))]] : [];
  });
}

/** Failures, and results that must not be taken at face value; one per line. */
export function faults(sides: readonly Side<LoadResult>[]): string[] {
  const runs = sides.flatMap((side) => side.runs);
  return runs.flatMap(({ file, result }) => {
    const { verdict, unfinishedTasks = 0 } = result;
    const doubts = [
      faultOf(result),
      verdict !== undefined && isLimited(verdict) ? `The test was ${OUTCOME_TEXTS[verdict.outcome]}.` : null,
      verdict?.outcome === 'inconclusive' ? 'The test has not enough data for a verdict.' : null,
      unfinishedTasks > 0 ? `${unfinishedTasks} tasks did not end, so the latencies are lower bounds.` : null,
    ];
    return doubts.flatMap((text) => (text === null ? [] : [`${file}: ${text}`]));
  });
}

/** Steady-state figures that at least one test has. The sustained rate comes first, memory last. */
export function comparedRows(results: readonly LoadResult[]): ComparedRow[] {
  const memory = (name: keyof LoadResult['memory']): ComparedRow => {
    return { name, unit: 'bytes', better: 'less', values: results.map((result) => result.memory[name]) };
  };
  const lost = (name: string, field: keyof LostWork): ComparedRow => {
    return { name, unit: '', better: 'less', values: results.map(({ lostWork }) => lostWork?.[field] ?? 0) };
  };
  const rows: ComparedRow[] = [
    { name: 'heldRate', unit: 'tasks/s', better: 'more', values: results.map(heldRate) },
    ...[...FIGURE_NAMES].map(([name, { unit, better }]) => {
      const values = results.map(({ steady }) => steady[name] ?? null);
      return { name, unit, values, ...(better === undefined ? {} : { better }) };
    }),
    ...Object.entries(JOB_FIGURES).map(([name, { unit }]): ComparedRow => {
      const values = results.map(({ jobs }) => jobs?.[name as JobFigure] ?? null);
      return { name, unit, values, ...(unit === 'ms' ? { better: 'less' } : {}) };
    }),
    ...comparedReads(results),
    lost('tasksPreempted', 'tasks'),
    lost('cpuSecondsLost', 'cpuSeconds'),
    memory('bytesPerAgent'),
    memory('bytesPerTask'),
  ];
  return rows.filter(({ values }) => values.some((value) => value !== null && value !== 0));
}

/** As `comparedRows`, with the median of each side's runs. */
export function medianRows(sides: readonly Side<LoadResult>[]): ComparedRow[] {
  const all = sides.flatMap(({ runs }) => runs);

  return comparedRows(all.map(({ result }) => result)).map((row) => {
    const values = sides.map(({ runs }) => {
      const samples = runs.flatMap((run) => row.values[all.indexOf(run)] ?? []);
      return samples.length === 0 ? null : estimate([samples]).median;
    });
    return { ...row, values };
  });
}

export function comparisonReport(sides: readonly Side<LoadResult>[]): Report {
  const names = sides.map(titleOf);
  const runs = sides.flatMap((side) => side.runs);
  const chart = (name: string, title: string): LineChart => {
    const series = runs.map(({ file, result }) => ({ name: file, points: pointsOf(result, [name]) }));
    return { kind: 'lines', title, unit: FIGURE_NAMES.get(name)!.unit, series };
  };
  const charts = [
    chart('endsPerSecond', 'Tasks ended per second'),
    chart('offerLatencyMs.p99', 'Offer latency, p99'),
    chart('taskLatencyMs.p99', 'Task latency, p99'),
    chart('masterCpus', 'CPUs used by the master'),
  ];
  const settings = differences(sides);
  const columns = ['', ...names].map((title) => ({ title, text: true }));
  const parts: Part[] = [
    ...faults(sides).map((text): Part => ({ kind: 'text', tone: 'bad', text })),
    settings.length === 0
      ? { kind: 'text', text: 'The settings are the same.' }
      : { kind: 'table', columns, rows: settings },
  ];
  const comparison: Part = { kind: 'comparison', runs: names, rows: medianRows(sides) };
  return {
    title: 'Load tests compared',
    sections: [
      { title: 'Differences', parts },
      { title: 'Steady state', parts: [comparison] },
      { title: 'Over time', parts: charts },
    ],
  };
}
