/** The files of the manual that are generated from stored results: charts, and the marked parts of pages. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { barChartFile } from '../../src/sim/report/bar-chart.js';
import { curvesChart } from '../curves/chart.js';
import { CONTENDERS } from '../curves/paths.js';
import type { CurveRecord } from '../curves/points.js';
import { FOLDER, isMeasured, resultsOf } from './measurements.js';
import { inUseCases, type Runs, stepsIn, TABLES, timeOf, warmRuns } from './tables.js';

const PAGES = ['README.md', 'docs/performance.md'];
const MARKED_PART = /^(<!-- figures: (\w+) -->)\n[^]*?^(<!-- end -->)$/gm;
const ENGINES = ['native', 'typescript'] as const;

/** A bar for each engine in each group. */
function enginesChart(title: string, steps: readonly { label: string; runs: Runs; step: string }[]): string {
  const groups = steps.map(({ label, runs, step }) => ({
    label,
    bars: ENGINES.map((name) => ({
      label: name,
      value: timeOf(runs, name, step).median,
      color: CONTENDERS[name].color,
    })),
  }));
  const key = ENGINES.map((name) => ({ text: name, color: CONTENDERS[name].color }));
  return barChartFile({ kind: 'bars', title, unit: 'ms', groups, key });
}

function overviewChart(): string {
  const runs = warmRuns();
  const steps = stepsIn(runs).map((step) => ({ label: step, runs, step }));
  return enginesChart('Warm times of both engines', steps);
}

function inUseChart(): string {
  const steps = inUseCases().map(({ title, runs }) => ({ label: title, runs, step: 'round in use' }));
  return enginesChart('A round of 10,000 agents and 1,000 frameworks', steps);
}

function withTables(page: string): string {
  return readFileSync(page, 'utf8').replace(MARKED_PART, (_, start: string, name: string, end: string) => {
    const table = TABLES[name];
    if (table === undefined) throw new Error(`${page}: bench/figures/tables.ts has no table "${name}"`);
    return `${start}\n\n${table()}\n\n${end}`;
  });
}

/** The content of each file, by its path. */
export function generatedFiles(): Map<string, string> {
  const { runs, paths } = resultsOf<CurveRecord>('curves')[0]!;
  return new Map([
    [join(FOLDER, 'engines.svg'), overviewChart()],
    ...(isMeasured('in-use') ? [[join(FOLDER, 'in-use.svg'), inUseChart()] as const] : []),
    [join(FOLDER, 'curves.svg'), curvesChart(runs, paths)],
    ...PAGES.map((page) => [page, withTables(page)] as const),
  ]);
}
