/** Bar charts as SVG: one group per step, one bar per contender, on a logarithmic scale. */
import { escaped } from './markup.js';
import type { BarChart } from './report.js';
import { logScale } from './scale.js';
import { valueText } from './units.js';

const LEFT = 150;
const PLOT = 470;
const RIGHT = 120;
const BAR = 14;
const GAP = 12;
const TOP = 22;
/** Minimum length, so that the smallest bar is visible. */
const MIN_SHARE = 0.004;

export function barChart(chart: BarChart): string {
  const positive = chart.groups.flatMap((group) => group.bars.map((bar) => bar.value)).filter((value) => value > 0);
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
