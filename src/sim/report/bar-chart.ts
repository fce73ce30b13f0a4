/** Bar charts of a report, or as a file: groups of horizontal bars on a linear scale from zero. */
import { element, escaped, markupOf, type SvgElement } from '../../charts/markup.js';
import { type Mark, plot } from '../../charts/plot.js';
import { linearScale, plainScale } from '../../charts/scale.js';
import { valueText } from '../../charts/units.js';
import type { BarChart, Color } from './report.js';
import { LIGHT } from './style.js';

const WIDTH = 740;
const AXIS_HEIGHT = 18;
const MAX_TICKS = 6;

/** Heights in pixels: of the row of a bar, of the bar itself, and of the room above and below a group. */
const ROW = 17;
const BAR = 14;
const PADDING = 3;

/** The margins are estimated from the lengths of their texts. */
const LETTER_WIDTH = 6.6;
const MAX_LETTERS = 44;

/** A file has no page around it, and may be shown on a dark one. */
const FILE_STYLE =
  'svg { font: 12px sans-serif; background: #fff } .grid { stroke: #d9dee5 } .tick { fill: #5b6675 } ' +
  '.mark { stroke: #5b6675; stroke-dasharray: 4 3 } .title { font-size: 15px; font-weight: 600 }';
const FILE_HEADING = { height: 50, left: 12, title: 22, key: 42 };

/** A page has its colors in variables, which follow the light or dark mode. */
function pageColor(color: Color): string {
  return typeof color === 'number' ? `var(--c${color % LIGHT.length})` : `var(--${color})`;
}

function fileColor(color: Color): string {
  return typeof color === 'number' ? LIGHT[color % LIGHT.length]! : '#6b7280';
}

function shortened(label: string): string {
  return label.length > MAX_LETTERS ? `…${label.slice(1 - MAX_LETTERS)}` : label;
}

function marginFor(texts: readonly string[]): number {
  return Math.ceil(LETTER_WIDTH * (2 + Math.max(0, ...texts.map(({ length }) => length))));
}

function plotOf({ title, unit, groups, reference }: BarChart, fillOf: (color: Color) => string, top = 0): SvgElement {
  const marks: Mark[] = reference === undefined ? [] : [{ kind: 'rule', class: 'mark', axis: 'x', at: reference }];
  const texts: string[] = [];

  // Here y counts pixels from the top.
  let y = 0;
  for (const { label, bars } of groups) {
    y += PADDING * Math.min(bars.length, 2);
    marks.push({
      kind: 'text',
      x: 0,
      y: y + (bars.length * ROW - (ROW - BAR)) / 2,
      side: 'left',
      text: shortened(label),
    });

    for (const bar of bars) {
      const text = bar.text ?? valueText(bar.value, unit);
      const x = bar.value > 0 ? bar.value : 0;
      marks.push({ kind: 'rect', x: [0, x], y: [y, y + BAR], fill: fillOf(bar.color), title: `${bar.label}: ${text}` });
      marks.push({ kind: 'text', x, y: y + BAR / 2, side: 'right', text });
      texts.push(text);
      y += ROW;
    }
    y += PADDING * Math.min(bars.length, 2);
  }

  const values = groups.flatMap(({ bars }) => bars.map(({ value }) => value)).filter(Number.isFinite);
  const left = marginFor(groups.map(({ label }) => shortened(label)));
  return plot({
    width: WIDTH,
    height: top + AXIS_HEIGHT + y,
    margin: { left, right: marginFor(texts), top: top + AXIS_HEIGHT, bottom: 0 },
    label: title,
    x: linearScale(0, Math.max(reference ?? 0, ...values), unit, MAX_TICKS, false),
    y: plainScale(y, 0),
    axes: ['top'],
    marks,
  });
}

/** The chart with its title and legend. */
export function barChart(chart: BarChart): string {
  const key = chart.key.map(
    ({ text, color }) => `<span><i style="background:${escaped(pageColor(color))}"></i>${escaped(text)}</span>`,
  );
  return (
    `<figure class="bars"><figcaption>${escaped(chart.title)}</figcaption><p class="key">${key.join('')}</p>` +
    `${markupOf(plotOf(chart, pageColor))}</figure>`
  );
}

/** The content of an SVG file, with title and legend above the bars. */
export function barChartFile(chart: BarChart): string {
  const { attributes, children } = plotOf(chart, fileColor, FILE_HEADING.height);
  const key = chart.key.map(({ text, color }, at) => {
    return element('tspan', { fill: fileColor(color), dx: at === 0 ? 0 : ROW }, `■ ${text}`);
  });
  const heading = [
    element('text', { class: 'title', x: FILE_HEADING.left, y: FILE_HEADING.title }, chart.title),
    element('text', { x: FILE_HEADING.left, y: FILE_HEADING.key }, ...key),
  ];

  const root = { xmlns: 'http://www.w3.org/2000/svg', width: WIDTH, ...attributes };
  return `${markupOf(element('svg', root, element('style', {}, FILE_STYLE), ...heading, ...children))}\n`;
}
