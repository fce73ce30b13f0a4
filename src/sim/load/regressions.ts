/** The figures by which `mete load compare --threshold` judges tests against the first. */
import { type Estimate, estimate } from '../report/estimate.js';
import type { Change, Comparison } from '../report/regression.js';
import { comparedRows } from './comparison.js';
import { FIGURE_NAMES } from './figures.js';
import { faultOf } from './load-report.js';
import { heldRate } from './ramp.js';
import type { LoadResult } from './result.js';
import { OUTCOME_TEXTS } from './verdict.js';

/** Of the figures of each second. The others repeat these, describe the generator, or are single extremes. */
const STEADY_FIGURES = ['endsPerSecond', 'masterTaskMs', 'taskLatencyMs.p50', 'taskLatencyMs.p99'];

/** Tests that differ in these have done different work. Settings of the master may differ. */
function workOf({ setup, search, objective }: LoadResult): Record<string, unknown> {
  const { agents, rate } = setup.parameters;
  const until = search?.limit ?? objective?.text;
  return { scenario: setup.scenario, agents, until, rate: until === undefined ? rate : undefined };
}

/** The range is that between the quartiles of the seconds, so one pause is no regression, even if it raises a p99. */
function estimateOf({ rows }: LoadResult, name: string, value: number): Estimate {
  const seconds = rows.flatMap(({ phase, figures }) => (phase === 'steady' ? (figures[name] ?? []) : []));
  // A held rate is no single sample: all seconds of its run confirm it.
  if (name === 'heldRate') return { median: value, low: value, high: value, count: Infinity };
  if (seconds.length === 0) return estimate([[value]]);

  const { low, high, count } = estimate([seconds]);
  return { median: value, low: Math.min(low, value), high: Math.max(high, value), count };
}

function compareWith(baseline: LoadResult, result: LoadResult, file: string): Comparison {
  const work = workOf(result);
  const others = Object.entries(workOf(baseline)).flatMap(([name, value]) => (work[name] === value ? [] : [name]));
  if (others.length > 0)
    return { changes: [], faults: [`${file} differs from the first test in ${others.join(', ')}`] };

  const changes: Change[] = [];
  const faults: string[] = [];
  const outcome = result.verdict?.outcome ?? 'held';
  if (baseline.verdict?.outcome === 'held' && outcome !== 'held') {
    faults.push(`${file}: the first test held its rate, but this one: ${OUTCOME_TEXTS[outcome]}`);
  }

  // Two searches end at different rates, so their other figures cannot be compared.
  const isJudged = (name: string): boolean =>
    heldRate(baseline) === null ? STEADY_FIGURES.includes(name) || !FIGURE_NAMES.has(name) : name === 'heldRate';

  for (const { name, unit, better, values } of comparedRows([baseline, result])) {
    const [before = null, after = null] = values;
    // Memory per agent and per task depend on when the master has collected garbage.
    if (better === undefined || before === null || unit === 'bytes' || !isJudged(name)) continue;

    if (after === null) faults.push(`${file} has no ${name}`);
    else
      changes.push({
        name: `${file}: ${name}`,
        better,
        before: estimateOf(baseline, name, before),
        after: estimateOf(result, name, after),
      });
  }
  return { changes, faults };
}

export function compareWithFirst(files: readonly string[], results: readonly LoadResult[]): Comparison {
  const failed = results.flatMap((result, at) => {
    const fault = faultOf(result);
    return fault === null ? [] : [`${files[at]}: ${fault}`];
  });
  const parts = results.slice(1).map((result, at) => compareWith(results[0]!, result, files[at + 1]!));

  return {
    changes: parts.flatMap(({ changes }) => changes),
    faults: [...failed, ...parts.flatMap(({ faults }) => faults)],
  };
}
