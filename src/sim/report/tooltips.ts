/**
 * Tooltips of a line chart: the values of all lines at one time, as titles of invisible columns. They work without
 * script and without embedding the data. A column with several points shows their range.
 */
import type { Series, Unit } from './report.js';
import { extent } from '../../charts/scale.js';
import { digits, displayUnit, valueText } from '../../charts/units.js';

const MAX_COLUMNS = 120;

interface Tooltip {
  readonly from: number;
  readonly to: number;
  readonly text: string;
}

interface Rows {
  readonly series: Series;
  /** x, then one value per level; sorted by x. */
  readonly rows: readonly (readonly number[])[];
}

/** Column boundaries: half-way between points if there are few, else equidistant. */
function edgesOf(times: readonly number[]): number[] {
  const first = times[0]!;
  const last = times.at(-1)!;
  if (times.length > MAX_COLUMNS) {
    return Array.from({ length: MAX_COLUMNS + 1 }, (_, i) => first + ((last - first) * i) / MAX_COLUMNS);
  }
  return [first, ...times.slice(1).map((time, i) => (time + times[i]!) / 2), last];
}

function rangeText(low: number, high: number, unit: Unit): string {
  const a = valueText(low, unit);
  const b = valueText(high, unit);
  if (a === b) return a;
  const shown = displayUnit(unit, high);
  // Two values in the same unit show it once: 2–7 ms.
  return b.endsWith(shown.suffix) && a.endsWith(shown.suffix) ? `${digits(low / shown.per)}–${b}` : `${a} – ${b}`;
}

function rowText({ series }: Rows, rows: readonly (readonly number[])[], unit: Unit): string {
  const names = series.levels ?? [''];
  const parts = names.map((name, level) => {
    const [low, high] = extent(rows.map((row) => row[level + 1]!));
    return `${name}${name === '' ? '' : ' '}${rangeText(low, high, unit)}`;
  });
  return `${series.name}: ${parts.join(', ')}`;
}

export function tooltips(all: readonly Rows[], xUnit: Unit, unit: Unit): Tooltip[] {
  const times = [...new Set(all.flatMap(({ rows }) => rows.map((row) => row[0]!)))].sort((a, b) => a - b);
  if (times.length === 0) return [];
  const edges = edgesOf(times);
  const next = all.map(() => 0);
  return edges.slice(1).flatMap((to, i) => {
    const from = edges[i]!;
    const last = i === edges.length - 2;
    const lines = all.flatMap((one, which) => {
      const start = next[which]!;
      let end = start;
      while (end < one.rows.length && (last || one.rows[end]![0]! < to)) end++;
      next[which] = end;
      return end === start ? [] : [rowText(one, one.rows.slice(start, end), unit)];
    });
    if (lines.length === 0) return [];
    const at = times.length > MAX_COLUMNS ? (from + to) / 2 : times[i]!;
    return [{ from, to, text: [valueText(at, xUnit), ...lines].join('\n') }];
  });
}
