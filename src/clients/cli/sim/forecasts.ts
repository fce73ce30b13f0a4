/** `mete sim … --forecasts`: how many real waits are in the intervals that `mete why` forecasts. */
import { invalid } from '../../../base/errors.js';
import { valueText } from '../../../charts/units.js';
import { flagOf } from '../../../platform/settings/setting.js';
import { type CheckedForecast, checkForecasts } from '../../../sim/workloads/forecast-check.js';
import type { Workload } from '../../../sim/workloads/model/workload.js';
import { type CommandContext, ExitCode } from '../context.js';
import { engineOfFlags } from '../engine-flags.js';
import { createSyncLiveDisplay } from '../live-display.js';
import { checkResultFiles, writeResult } from '../result-files.js';
import { printAnswer, resultTable } from '../result-text.js';
import { startRuns } from '../time-left.js';
import type { SimulationFlags } from './flags.js';
import { preemptionOfFlags } from './preemption-flags.js';

/** Intervals are rounded to seconds. */
const ROUNDING_MS = 1_000;

/** Where forecasts get the resources of a waiting task from, and whether simulated frameworks state their demand. */
const SOURCES = { 'stated demand': true, 'latest task': false } as const;

const COUNTS = ['forecasts', 'estimates', 'in interval', 'earlier', 'later'];
const TITLES = ['needs known from', ...COUNTS, 'from', 'to', 'wait'];

export function measureForecasts(
  workload: Workload,
  everyMs: number,
  flags: SimulationFlags,
  context: CommandContext,
): number {
  const reason = 'it cannot be combined with --forecasts';
  for (const other of ['policy', 'compare', 'csv', 'html', 'roleSorter', 'frameworkSorter'] as const) {
    if (flags[other] !== undefined) throw invalid(flagOf(other), flags[other], reason, 'leave it out');
  }
  if (preemptionOfFlags(flags) !== undefined) throw invalid('--preemption', true, reason, 'leave it out');
  checkResultFiles(flags);
  const { factory } = engineOfFlags({ ...flags }, context);
  const live = createSyncLiveDisplay();
  const progressOf = startRuns(Object.keys(SOURCES).length);
  const results = Object.entries(SOURCES).map(([needs, statesDemand], at) => {
    const onProgress = (elapsedMs: number, forecasts: number): void => {
      live.show([
        `${progressOf(at, elapsedMs / (flags.until ?? Infinity))}; ${needs}: ${valueText(elapsedMs, 'ms')} of virtual time, ${forecasts} forecasts`,
      ]);
    };
    const options = { engine: factory, seed: flags.seed, everyMs, untilMs: flags.until, statesDemand, onProgress };
    return { needs, forecasts: checkForecasts(workload, options) };
  });
  live.clear();
  live.close();

  const rows = results.map(({ needs, forecasts }) => [needs, ...figuresOf(forecasts)]);
  printAnswer(forecastsAnswer(rows), context);
  context.out(resultTable(TITLES, rows, context.terminal));
  if (flags.json !== undefined)
    writeResult('--json', flags.json, [`${JSON.stringify({ results }, null, 2)}\n`], context);
  return ExitCode.OK;
}

function forecastsAnswer(rows: readonly (readonly string[])[]): string {
  const shares = rows.flatMap((row) => {
    const share = row[TITLES.indexOf('in interval')];
    return share === '–' ? [] : `${share} of the time if needs are known from the ${row[0]}`;
  });
  if (shares.length === 0) return 'No forecast named an interval that could be checked.';
  return `The real wait was in the forecast interval ${shares.join(', and ')}.`;
}

/** The counts, the shares of the real waits, and medians of the interval's ends and of the waits. */
function figuresOf(forecasts: readonly CheckedForecast[]): string[] {
  const estimates = forecasts.flatMap(({ forecast, waitMs, hasEnded }) => {
    if (forecast.type !== 'interval' || forecast.toMs === Infinity) return [];
    // At the end of the simulation it may be open whether a wait ends within its interval.
    if (!hasEnded && waitMs <= forecast.toMs + ROUNDING_MS) return [];
    return [{ ...forecast, waitMs }];
  });
  const earlier = estimates.filter(({ fromMs, waitMs }) => waitMs < fromMs - ROUNDING_MS).length;
  const later = estimates.filter(({ toMs, waitMs }) => waitMs > toMs + ROUNDING_MS).length;
  const count = estimates.length;
  const shares = [count - earlier - later, earlier, later].map((part) => {
    return count === 0 ? '–' : `${Math.round((part / count) * 100)} %`;
  });
  const medians = (['fromMs', 'toMs', 'waitMs'] as const).map((field) => {
    const sorted = estimates.map((one) => one[field]).sort((a, b) => a - b);
    return valueText(sorted[count >> 1] ?? Infinity, 'ms');
  });
  return [String(forecasts.length), String(count), ...shares, ...medians];
}
