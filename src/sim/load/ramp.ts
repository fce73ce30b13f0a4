/** The results of tests with several rates: the steps of a growing rate, and the runs of a search. */
import type { LineChart, Part, Point, Section } from '../report/report.js';
import { valueText } from '../../charts/units.js';
import { figureTitle } from './figure-titles.js';
import { parseObjective } from './objective.js';
import type { LoadResult, Step, Trial } from './result.js';
import { hasFailed, isLimited, utilizationText, verdictText } from './verdict.js';

/** Columns after the rate. The unit is in the title where all rows share it. */
const COLUMNS = [
  ['submitted', 'submittedPerSecond', ''],
  ['launched', 'launchesPerSecond', ''],
  ['offer p99', 'offerLatencyMs.p99', 'ms'],
  ['task p50', 'taskLatencyMs.p50', 'ms'],
  ['task p99', 'taskLatencyMs.p99', 'ms'],
  ['master cpus', 'masterCpus', ''],
  ['generator cpus', 'generatorCpus', ''],
  ['generator pause', 'generatorPauseMs', 'ms'],
  ['machine', 'machineUse', 'share'],
  ['cluster', 'clusterUse', 'share'],
  ['loop delay', 'masterLoopDelayMs', 'ms'],
] as const;

type Rates = Pick<LoadResult, 'objective' | 'search'>;

/** The run that has confirmed the rate of a search, or the last step that was held. */
export function heldStep({ objective, search }: Rates): Step | null {
  if (objective === undefined) return search?.trials.find(({ isLong, hasPassed }) => isLong && hasPassed) ?? null;

  const passed = objective.isReached ? objective.steps.slice(0, -1) : objective.steps;
  // Earlier versions did not judge steps.
  return passed.findLast(({ verdict }) => (verdict?.outcome ?? 'held') === 'held') ?? null;
}

/** Tasks per second of that run or step; null: there is none. */
export function heldRate(result: Rates): number | null {
  if (result.objective === undefined) return result.search?.rate ?? null;

  const held = heldStep(result);
  return held === null ? null : achievedRate(held);
}

/** The lowest rate above the held one that has failed. */
export function firstFailure(result: Rates): Step | null {
  const { objective, search } = result;
  if (search === undefined) return objective?.isReached === true ? (objective.steps.at(-1) ?? null) : null;

  const above = search.trials.filter(
    ({ rate, hasPassed, verdict }) =>
      !hasPassed && (verdict === undefined || hasFailed(verdict)) && rate > (heldRate(result) ?? 0),
  );
  return above.sort((a, b) => a.rate - b.rate)[0] ?? null;
}

function achievedRate({ rate, verdict }: Step): number {
  return verdict?.rate ?? rate;
}

/** Whether there are steps or runs, and none of them has a sample of the figure in its condition. */
export function lacksSamples({ objective, search }: Rates): boolean {
  const text = objective?.text ?? search?.limit;
  const steps: readonly Step[] = objective?.steps ?? search?.trials ?? [];
  if (text === undefined || steps.length === 0) return false;

  const { figure } = parseObjective(text);
  return steps.every(({ figures }) => figures[figure] === undefined);
}

/** What the steps have shown of their objective. */
function reachText(text: string, steps: readonly Step[]): string {
  const { figure, isReached } = parseObjective(text);
  const sampled = steps.filter(({ figures }) => figures[figure] !== undefined);
  const last = sampled.at(-1);
  if (last === undefined) return 'no samples';
  if (isReached(last.figures)) return `reached at ${valueText(achievedRate(last), 'tasks/s')}`;

  const judged = sampled.findLast(({ verdict }) => verdict?.outcome !== 'inconclusive');
  return judged === undefined
    ? 'no step had enough data'
    : `not reached up to ${valueText(achievedRate(judged), 'tasks/s')}`;
}

function outcomeText({ verdict }: Step): string {
  return verdict === undefined ? '–' : verdictText(verdict);
}

export function trialText(trial: Trial): string {
  const outcome = trialOutcome(trial);
  if (trial.isRepeat === true) return `repeated for longer: ${outcome}`;
  return trial.isLong ? `long run: ${outcome}` : outcome;
}

function trialOutcome(trial: Trial): string {
  const { hasPassed: isPass, verdict } = trial;
  if (isPass) return 'passed';
  if (verdict?.outcome === 'held') return verdictText(verdict, 'held, but not passed');
  if (verdict?.outcome === 'inconclusive' && verdict.isReached === true) return verdictText(verdict, 'over the limit');
  return outcomeText(trial);
}

/** One row per step or run; null if the test had one rate. */
export function stepTable({ objective, search }: Rates): { heads: string[]; rows: string[][] } | null {
  const heads = ['tasks/s', ...COLUMNS.map(([title]) => title), 'verdict'];
  const rowOf = ({ rate, figures }: Step, outcome: string): string[] => [
    valueText(rate, ''),
    ...COLUMNS.map(([, name, unit]) => valueText(figures[name] ?? NaN, unit)),
    outcome,
  ];
  const rows =
    objective?.steps.map((step) => rowOf(step, outcomeText(step))) ??
    search?.trials.map((trial) => rowOf(trial, trialText(trial)));
  return rows === undefined ? null : { heads, rows };
}

/** The highest rate, and what has ended the way up. */
export function rampFacts(result: LoadResult): [name: string, value: string][] {
  const { objective, search, processes } = result;
  const held = heldRate(result);
  const heldText = held === null ? 'none' : valueText(held, 'tasks/s');
  const failedAt = (step: Step, limit: string): [string, string][] => {
    const { verdict } = step;
    const reason = verdict === undefined ? limit : verdictText(verdict, isLimited(verdict) ? undefined : limit);
    return [
      ['first failure', `${valueText(step.rate, 'tasks/s')}: ${reason}; ${utilizationText(step.figures, processes)}`],
    ];
  };

  if (search !== undefined) {
    if (lacksSamples(result)) return [['highest rate', `none; limit: ${search.limit}: no samples`]];

    const failed = firstFailure(result);
    return [
      ['highest rate', `${heldText}; limit: ${search.limit}`],
      ...(failed === null ? [] : failedAt(failed, search.limit)),
    ];
  }
  if (objective === undefined) return [];

  const { text, isReached, steps } = objective;
  const last = steps.at(-1);
  if (last === undefined) return [['objective', `${text}: the test ended during the first step`]];

  return [
    ['sustained rate', heldText],
    ['objective', `${text}: ${reachText(text, steps)}`],
    ...(isReached
      ? failedAt(last, parseObjective(text).isReached(last.figures) ? text : 'tasks were not launched')
      : []),
  ];
}

/** The latency by rate, and a section with the steps or runs; null if the test had one rate. */
export function rampParts(result: Rates): { readonly chart: LineChart; readonly section: Section } | null {
  const { objective, search } = result;
  const limit = search?.limit ?? objective?.text;
  if (limit === undefined) return null;

  const { heads, rows } = stepTable(result)!;
  const table: Part = { kind: 'table', columns: heads.map((title) => ({ title })), rows };
  const [chart, cpus] = rampCharts(limit, search?.trials.toSorted((a, b) => a.rate - b.rate) ?? objective!.steps);
  const heading =
    search === undefined
      ? { title: 'Steps', about: 'The submission rate grows with each step.' }
      : {
          title: 'Runs',
          about: 'Short runs bisect the rate, and a long run confirms it. The other sections show the last run.',
        };
  return { chart, section: { ...heading, parts: [table, cpus] } };
}

function rampCharts(text: string, steps: readonly Step[]): [latency: LineChart, cpus: LineChart] {
  const { figure, bound } = parseObjective(text);
  const points = (...names: readonly string[]): Point[] =>
    steps.map(({ rate, figures }) => [rate, ...names.map((name) => figures[name] ?? null)]);
  const [name, title] = figure.startsWith('taskLatencyMs')
    ? ['taskLatencyMs', 'Task latency']
    : ['offerLatencyMs', 'Offer latency'];
  const latency = { name: title, levels: ['p50', 'p99'], points: points(`${name}.p50`, `${name}.p99`) };
  return [
    {
      kind: 'lines',
      title: `${title} by rate`,
      unit: 'ms',
      scale: 'log',
      xUnit: 'tasks/s',
      series: [latency],
      limits: figure.startsWith(name) ? [{ value: bound, text: `limit of ${figureTitle(figure)}` }] : [],
    },
    {
      kind: 'lines',
      title: 'CPUs used by rate',
      unit: 'cpus',
      xUnit: 'tasks/s',
      series: [
        { name: 'master', points: points('masterCpus') },
        { name: 'generator', points: points('generatorCpus') },
      ],
    },
  ];
}
