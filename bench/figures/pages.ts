/** The files of the manual that are generated from stored results: charts, and the marked parts of pages. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { barChartFile } from '../../src/sim/report/bar-chart.js';
import clusterInUse from '../allocator/cluster-in-use/scenario.js';
import overview from '../allocator/overview/scenario.js';
import { curvesChart } from '../curves/chart.js';
import type { CurveRecord } from '../curves/points.js';
import { casesChart, gainsChart } from '../harness/charts.js';
import { figuresOf } from '../harness/rows.js';
import { HEADLINE_PARTS } from './headline.js';
import { FOLDER, resultsOf } from './measurements.js';
import { inUseCases, runsOf, stepsIn, TABLES } from './tables.js';

const PAGES = ['README.md', 'docs/performance.md'];
const MARKED_PART = /^(<!-- figures: (\w+) -->)\n[^]*?^(<!-- end -->)$/gm;

function overviewChart(): string {
  const figures = figuresOf(overview, runsOf('engines'));
  const steps = stepsIn(figures.runs);
  const rows = figures.rows.filter(({ name }) => steps.includes(name));
  return barChartFile(
    gainsChart(
      figures,
      rows.map((row) => ({ label: row.name, row })),
    ),
  );
}

function inUseChart(): string {
  const cases = inUseCases().map(({ title, runs }) => ({ label: title, figures: figuresOf(clusterInUse, runs) }));
  return barChartFile(casesChart('Time for a round of offers: 10,000 agents, 1,000 frameworks', cases));
}

function withTables(page: string): string {
  return readFileSync(page, 'utf8').replace(MARKED_PART, (_, start: string, name: string, end: string) => {
    const table = TABLES[name] ?? HEADLINE_PARTS[name];
    if (table === undefined) throw new Error(`${page}: bench/figures has no table "${name}"`);
    return `${start}\n\n${table()}\n\n${end}`;
  });
}

/** The content of each file, by its path. */
export function generatedFiles(): Map<string, string> {
  const { runs, paths } = resultsOf<CurveRecord>('curves')[0]!;
  return new Map([
    [join(FOLDER, 'engines.svg'), overviewChart()],
    [join(FOLDER, 'in-use.svg'), inUseChart()],
    [join(FOLDER, 'curves.svg'), curvesChart(runs, paths)],
    ...PAGES.map((page) => [page, withTables(page)] as const),
  ]);
}
