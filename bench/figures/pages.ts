/** The files of the manual that are generated from stored results: charts, and the marked parts of pages. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { barChartFile } from '../../src/sim/report/bar-chart.js';
import { curvesChart } from '../curves/chart.js';
import { CONTENDERS } from '../curves/paths.js';
import type { CurveRecord } from '../curves/points.js';
import { FOLDER, resultsOf } from './measurements.js';
import { stepsIn, TABLES, timeOf, warmRuns } from './tables.js';

const PAGES = ['README.md', 'docs/performance.md'];
const MARKED_PART = /^(<!-- figures: (\w+) -->)\n[^]*?^(<!-- end -->)$/gm;
const ENGINES = ['native', 'typescript'] as const;

function enginesChart(): string {
  const runs = warmRuns();
  const groups = stepsIn(runs).map((step) => ({
    label: step,
    bars: ENGINES.map((name) => ({
      label: name,
      value: timeOf(runs, name, step).median,
      color: CONTENDERS[name].color,
    })),
  }));
  const key = ENGINES.map((name) => ({ text: name, color: CONTENDERS[name].color }));
  return barChartFile({ kind: 'bars', title: 'Warm times of both engines', unit: 'ms', groups, key });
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
    [join(FOLDER, 'engines.svg'), enginesChart()],
    [join(FOLDER, 'curves.svg'), curvesChart(runs, paths)],
    ...PAGES.map((page) => [page, withTables(page)] as const),
  ]);
}
