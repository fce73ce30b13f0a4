/** Compares load test results: first failures and different settings, then the figures. */
import type { Side } from '../report/regression.js';
import { valueText } from '../../charts/units.js';
import { faultOf } from './answer.js';
import { figureTitle } from './figure-titles.js';
import { FIGURE_NAMES, type FigureRow } from './figures.js';
import { apiText, machineText, masterText } from './load-report.js';
import { JOB_FIGURES, type JobFigure } from './jobs/job-figures.js';
import type { LostWork } from './lost-work.js';
import { sorterFacts } from './master-sorters.js';
import { parameterInWords } from './parameter-words.js';
import { heldRate } from './ramp.js';
import { comparedReads } from './read-figures.js';
import type { LoadResult } from './result.js';
import { isLimited, OUTCOME_TEXTS } from './verdict.js';

function settingsOf(result: LoadResult, isForPeople: boolean): Readonly<Record<string, string>> {
  const { setup, processes, master, objective, search, program } = result;
  const { scenario, parameters, seed } = setup;
  const given = Object.entries(parameters).map(([name, value]) =>
    isForPeople ? parameterInWords(name, value) : ([name, String(value)] as const),
  );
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
export function differences(sides: readonly Side<LoadResult>[], isForPeople: boolean): string[][] {
  const settings = sides.map(({ runs }) => runs.map(({ result }) => settingsOf(result, isForPeople)));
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
export function comparedRows(results: readonly LoadResult[]): FigureRow[] {
  const memory = (name: keyof LoadResult['memory'], title: string): FigureRow => {
    return { name, title, unit: 'bytes', better: 'less', values: results.map((result) => result.memory[name]) };
  };
  const lost = (name: string, title: string, field: keyof LostWork): FigureRow => {
    return { name, title, unit: '', better: 'less', values: results.map(({ lostWork }) => lostWork?.[field] ?? 0) };
  };
  const rows: FigureRow[] = [
    { name: 'heldRate', title: 'highest rate held', unit: 'tasks/s', better: 'more', values: results.map(heldRate) },
    ...[...FIGURE_NAMES].map(([name, { unit, better }]) => {
      const values = results.map(({ steady }) => steady[name] ?? null);
      return { name, title: figureTitle(name), unit, values, ...(better === undefined ? {} : { better }) };
    }),
    ...Object.entries(JOB_FIGURES).map(([name, { about, unit }]): FigureRow => {
      const values = results.map(({ jobs }) => jobs?.[name as JobFigure] ?? null);
      return { name, title: about, unit, values, ...(unit === 'ms' ? { better: 'less' } : {}) };
    }),
    ...comparedReads(results),
    lost('tasksPreempted', 'tasks preempted', 'tasks'),
    lost('cpuSecondsLost', 'cpu-seconds lost', 'cpuSeconds'),
    memory('bytesPerAgent', 'master memory per agent'),
    memory('bytesPerTask', 'master memory per task'),
  ];
  return rows.filter(({ values }) => values.some((value) => value !== null && value !== 0));
}
