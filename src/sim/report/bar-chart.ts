/** Bar charts of a report, or as a file: groups of horizontal bars on a logarithmic scale. */
import { element, escaped, markupOf, type SvgElement } from '../../charts/markup.js';
import { type Mark, plot } from '../../charts/plot.js';
import { extent, logScale, plainScale } from '../../charts/scale.js';
import { valueText } from '../../charts/units.js';
import type { BarChart } from './report.js';

const WIDTH = 740;
const MARGIN = { left: 150, right: 120, top: 16, bottom: 0 };

/** Heights in pixels: of the row of a bar, of the bar itself, and of the room above and below a group. */
const ROW = 14;
const BAR = 12;
const PADDING = 6;

/** A file has no page around it, and may be shown on a dark one. */
const FILE_STYLE = 'svg { font: 11px sans-serif; background: #fff } .grid { stroke: #d9dee5 } .tick { fill: #5b6675 }';

/** Here y counts pixels from the top. */
function marksOf(chart: BarChart): { readonly marks: Mark[]; readonly height: number } {
  const marks: Mark[] = [];
  let y = 0;
  for (const { label, bars } of chart.groups) {
    y += PADDING;
    marks.push({ kind: 'text', x: 0, y: y + (bars.length * ROW) / 2, side: 'left', text: label });

    for (const bar of bars) {
      const text = bar.text ?? valueText(bar.value, chart.unit);
      const x = bar.value > 0 ? bar.value : 0;
      marks.push({ kind: 'rect', x: [0, x], y: [y, y + BAR], fill: bar.color, title: `${bar.label}: ${text}` });
      marks.push({ kind: 'text', x, y: y + BAR / 2, side: 'right', text });
      y += ROW;
    }
    y += PADDING;
  }
  return { marks, height: y };
}

function plotOf(chart: BarChart, compared: readonly BarChart[], more: readonly Mark[] = []): SvgElement {
  const groups = compared.filter(({ unit }) => unit === chart.unit).flatMap((one) => one.groups);
  const values = groups.flatMap(({ bars }) => bars.map((bar) => bar.value)).filter((value) => value > 0);
  const { marks, height } = marksOf(chart);

  return plot({
    width: WIDTH,
    height: MARGIN.top + height,
    margin: MARGIN,
    label: chart.title,
    x: logScale(...extent(values), chart.unit),
    y: plainScale(height, 0),
    axes: ['top'],
    marks: [...marks, ...more],
  });
}

/** The chart with its title and legend. Its axis spans the `compared` charts with its unit, of which it is one. */
export function barChart(chart: BarChart, compared: readonly BarChart[]): string {
  const key = chart.key.map(
    ({ text, color }) => `<span><i style="background:${escaped(color)}"></i>${escaped(text)}</span>`,
  );
  return (
    `<figure class="bars"><figcaption>${escaped(chart.title)}</figcaption><p class="key">${key.join('')}</p>` +
    `${markupOf(plotOf(chart, compared))}</figure>`
  );
}

/** The content of an SVG file, with the legend in the right margin. */
export function barChartFile(chart: BarChart): string {
  const key = chart.key.map(({ text, color }, i): Mark => {
    return { kind: 'text', x: Infinity, y: ROW * (i + 1), side: 'right', text: `■ ${text}`, fill: color };
  });
  const { attributes, children } = plotOf(chart, [chart], key);
  const root = { xmlns: 'http://www.w3.org/2000/svg', width: WIDTH, ...attributes };
  return `${markupOf(element('svg', root, element('style', {}, FILE_STYLE), ...children))}\n`;
}
