/** Line charts of a report: series with their percentiles, marks, limits and tooltips. */
import { escaped, markupOf } from '../../charts/markup.js';
import { type Mark, plot } from '../../charts/plot.js';
import { extent, linearScale, logScale, type Scale } from '../../charts/scale.js';
import { valueText } from '../../charts/units.js';
import type { LineChart, Series } from './report.js';
import { tooltips } from './tooltips.js';

const LAYOUT = { width: 560, height: 250, margin: { left: 52, right: 8, top: 26, bottom: 24 } };

/** Number of colors in the palette, see style.ts. */
const COLORS = 8;

/** The drawn part of a series. */
interface PlottedSeries {
  readonly series: Series;
  readonly color: number;
  /** Segments without gaps: x, then one value per level. */
  readonly segments: readonly (readonly (readonly number[])[])[];
}

function segmentsOf(series: Series): number[][][] {
  const segments: number[][][] = [];
  let run: number[][] = [];
  const count = series.levels?.length ?? 1;
  for (const [x, ...values] of series.points.toSorted((a, b) => a[0] - b[0])) {
    const known = values.slice(0, count).filter((value) => value !== null && Number.isFinite(value)) as number[];
    if (known.length === count && Number.isFinite(x)) run.push([x, ...known]);
    else if (run.length > 0) {
      segments.push(run);
      run = [];
    }
  }
  return run.length > 0 ? [...segments, run] : segments;
}

function valuesOf({ segments }: PlottedSeries): number[] {
  return segments.flat().flatMap((row) => row.slice(1));
}

function scaleOfValues(chart: LineChart, drawn: readonly PlottedSeries[]): Scale {
  const limits = (chart.limits ?? []).map((limit) => limit.value);
  const values = [...drawn.flatMap(valuesOf), ...limits].filter(Number.isFinite);
  if (chart.scale === 'log') return logScale(...extent(values.filter((value) => value > 0)), chart.unit);

  return linearScale(...extent([0, ...values]), chart.unit, 5, true);
}

/** The first level is a line. The others are thin lines, with a band down to the level below. */
function marksOf({ series, color, segments }: PlottedSeries): Mark[] {
  return segments.flatMap((rows) => {
    const levels = Array.from({ length: series.levels?.length ?? 1 }, (_, level) => {
      return rows.map((row) => ({ x: row[0]!, y: row[level + 1]! }));
    });
    const bands = levels.slice(1).map((points, below): Mark => {
      return { kind: 'area', class: `band c${color}`, points, base: levels[below]!, opacity: 0.32 / (below + 1) };
    });
    const lines = levels.map((points, level): Mark => {
      return { kind: 'line', class: `${level === 0 ? 'line' : 'edge'} c${color}`, points };
    });
    return [...bands.toReversed(), ...lines.toReversed()];
  });
}

/** Alternative text for screen readers: minimum and maximum of each line. */
function altText(drawn: readonly PlottedSeries[], chart: LineChart): string {
  const lines = drawn.map((one) => {
    const [low, high] = extent(valuesOf(one));
    if (!Number.isFinite(low)) return `${one.series.name}: no data`;
    return `${one.series.name}: ${valueText(low, chart.unit)} to ${valueText(high, chart.unit)}`;
  });
  return lines.join('; ');
}

function legendOf(drawn: readonly PlottedSeries[]): string {
  const items = drawn.map(({ series, color }) => {
    const levels = series.levels === undefined ? '' : ` (${series.levels.join(', ')})`;
    return `<span><i class="c${color}"></i>${escaped(series.name + levels)}</span>`;
  });
  return `<p class="key">${items.join('')}</p>`;
}

/** The chart with its title and legend. */
export function lineChart(chart: LineChart): string {
  const drawn = chart.series.map((series, i): PlottedSeries => {
    return { series, color: (series.color ?? i) % COLORS, segments: segmentsOf(series) };
  });
  const all = drawn.map(({ series, segments }) => ({ series, rows: segments.flat() }));
  const [first, last] = extent(all.flatMap(({ rows }) => rows.map((row) => row[0]!)));
  const hasData = Number.isFinite(first);
  const xUnit = chart.xUnit ?? 'ms';

  const marks: Mark[] = [
    ...(chart.marks ?? []).map(({ at, text }): Mark => ({ kind: 'rule', class: 'mark', axis: 'x', at, text })),
    ...(chart.limits ?? []).map(({ value, text }): Mark => ({
      kind: 'rule',
      class: 'mark',
      axis: 'y',
      at: value,
      text,
    })),
    ...drawn.flatMap(marksOf),
    ...tooltips(all, xUnit, chart.unit).map(({ from, to, text }): Mark => {
      return { kind: 'rect', class: 'reading', x: [from, to], y: [-Infinity, Infinity], title: text };
    }),
  ];
  if (!hasData) marks.push({ kind: 'note', text: 'no data' });

  const svg = plot({
    ...LAYOUT,
    label: `${chart.title}. ${altText(drawn, chart)}`,
    x: linearScale(hasData ? first : 0, hasData ? last : 1, xUnit, 7, false),
    y: scaleOfValues(chart, drawn),
    axes: ['left', 'bottom'],
    marks,
  });
  return `<figure class="lines"><figcaption>${escaped(chart.title)}</figcaption>${legendOf(drawn)}${markupOf(svg)}</figure>`;
}
