/** Bar charts as SVG: one group per step, one bar per contender, on a logarithmic scale. */
import { escaped } from '../../src/sim/report/markup.js';
import type { Figure, Unit } from '../../src/sim/report/report.js';
import { logScale } from '../../src/sim/report/scale.js';
import { valueText } from '../../src/sim/report/units.js';

/** Grouped bars on a logarithmic scale. */
export interface BarChart {
  readonly title: string;
  readonly unit: Unit;
  readonly groups: readonly BarGroup[];
  /** The legend of the colors. */
  readonly key?: readonly { readonly text: string; readonly color: string }[];
}

export interface BarGroup {
  readonly label: string;
  readonly bars: readonly Bar[];
}

export interface Bar {
  readonly label: string;
  readonly value: number;
  /** Text at the end of the bar; absent: the value. */
  readonly text?: string;
  /** A CSS color. */
  readonly color: string;
}

const LEFT = 150;
const PLOT = 470;
const RIGHT = 120;
const BAR = 14;
const GAP = 12;
const TOP = 22;
/** Minimum length, so that the smallest bar is visible. */
const MIN_SHARE = 0.004;

/** Charts that are compared with this one, and have its unit, share its axis. */
export function barChart(chart: BarChart, compared: readonly BarChart[] = []): string {
  const groups = [chart, ...compared].flatMap((one) => (one.unit === chart.unit ? one.groups : []));
  const positive = groups.flatMap((group) => group.bars.map((bar) => bar.value)).filter((value) => value > 0);
  const scale = logScale(Math.min(...positive, Infinity), Math.max(...positive, 0), chart.unit);
  const x = (value: number): number => LEFT + Math.max(MIN_SHARE, scale.position(value)) * PLOT;
  const parts: string[] = [];
  let y = TOP;
  for (const group of chart.groups) {
    const middle = y + (group.bars.length * BAR) / 2 + 4;
    parts.push(`<text x="${LEFT - 8}" y="${middle}" text-anchor="end">${escaped(group.label)}</text>`);
    for (const bar of group.bars) {
      const text = bar.text ?? valueText(bar.value, chart.unit);
      const width = (x(bar.value) - LEFT).toFixed(1);
      parts.push(
        `<rect x="${LEFT}" y="${y}" width="${width}" height="${BAR - 2}" fill="${escaped(bar.color)}">` +
          `<title>${escaped(`${bar.label}: ${text}`)}</title></rect>`,
        `<text x="${(x(bar.value) + 5).toFixed(1)}" y="${y + BAR - 4}">${escaped(text)}</text>`,
      );
      y += BAR;
    }
    y += GAP;
  }
  const lines = scale.ticks.map((tick) => {
    const at = (LEFT + scale.position(tick.value) * PLOT).toFixed(1);
    return (
      `<line x1="${at}" x2="${at}" y1="${TOP - 6}" y2="${y - GAP / 2}" class="grid"/>` +
      `<text x="${at}" y="${TOP - 10}" text-anchor="middle" class="tick">${escaped(tick.text)}</text>`
    );
  });
  const key = (chart.key ?? []).map(({ text, color }) => {
    return `<span><i style="background:${escaped(color)}"></i>${escaped(text)}</span>`;
  });
  return (
    `<figure class="bars"><figcaption>${escaped(chart.title)}</figcaption><p class="key">${key.join('')}</p>` +
    `<svg viewBox="0 0 ${LEFT + PLOT + RIGHT} ${y}" role="img"><title>${escaped(chart.title)}</title>` +
    `${lines.join('')}${parts.join('')}</svg></figure>`
  );
}

export function barFigure(chart: BarChart, compared: readonly BarChart[]): Figure {
  return { kind: 'figure', html: barChart(chart, compared) };
}
