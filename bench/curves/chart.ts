/** Draws latency against rate as one SVG file, with a panel for each path. */
import { element, markupOf, type SvgElement } from '../../src/charts/markup.js';
import { type Mark, plot } from '../../src/charts/plot.js';
import { extent, logScale, plainScale, type Scale } from '../../src/charts/scale.js';
import { valueText } from '../../src/charts/units.js';
import { type Contender, CONTENDERS, type Path } from './paths.js';
import { contendersIn, curveOf, type CurvePoint, type CurveRun } from './points.js';

const PANEL = { width: 380, height: 240, margin: { left: 44, right: 14, top: 40, bottom: 24 } };
const COLUMNS = 2;
const PADDING = 10;
const KEY = { height: 50, itemWidth: 205 };

/** Room beside the first and the last rate, as a factor. */
const RATE_MARGIN = 1.5;

const STYLE = [
  'svg { font: 11px sans-serif; background: #fff } .grid { stroke: #d9dee5 } .tick { fill: #5b6675; font-size: 10px }',
  '.title { font-weight: bold; font-size: 12px } .band { fill: currentColor }',
  '.p99, .p50, .dot { fill: none; stroke: currentColor; stroke-linecap: round }',
  '.p99 { stroke-width: 2 } .p50 { stroke-dasharray: 3 4 } .dot { stroke-width: 6 }',
  ...Object.entries(CONTENDERS).map(([name, { color }]) => `.${name} { color: ${color} }`),
].join(' ');

/** Logarithmic, with a tick at each measured rate. */
function rateScale(rates: readonly number[]): Scale {
  const [low, high] = extent(rates);
  const { position } = plainScale(Math.log(low / RATE_MARGIN), Math.log(high * RATE_MARGIN));
  const ticks = rates.map((value) => ({ value, text: `${valueText(value, '')}/s` }));
  return { high, ticks, position: (rate) => position(Math.log(rate)) };
}

function marksOf(curve: readonly CurvePoint[], name: Contender): Mark[] {
  if (curve.length === 0) return [];

  const points = (level: 'p50' | 'p99', key: 'low' | 'median' | 'high'): { x: number; y: number }[] =>
    curve.map((point) => ({ x: point.rate, y: point[level][key] }));
  const medians = points('p99', 'median');
  const overloaded = medians.filter((_, i) => curve[i]!.isOverloaded);
  return [
    { kind: 'area', class: `band ${name}`, points: points('p99', 'high'), base: points('p99', 'low'), opacity: 0.15 },
    { kind: 'line', class: `p50 ${name}`, points: points('p50', 'median') },
    { kind: 'line', class: `p99 ${name}`, points: medians },
    ...medians.map((point): Mark => ({ kind: 'line', class: `dot ${name}`, points: [point] })),
    ...overloaded.map((point): Mark => ({
      kind: 'text',
      ...point,
      text: '×',
      side: 'right',
      fill: CONTENDERS[name].color,
    })),
  ];
}

function panelOf(runs: readonly CurveRun[], path: Path, index: number, y: Scale): SvgElement {
  const label = `${path.title}, ${valueText(path.agents, 'agents')}`;
  const marks = contendersIn(runs)
    .toReversed()
    .flatMap((name) => marksOf(curveOf(runs, path, name), name));
  const reached = path.rates.filter((rate) => runs.some((run) => run.path === path.name && run.rate === rate));
  const x = rateScale(reached.length === 0 ? path.rates : reached);
  const { children } = plot({ ...PANEL, label, x, y, axes: ['left', 'bottom'], marks });

  const left = PADDING + (index % COLUMNS) * PANEL.width;
  const top = KEY.height + Math.floor(index / COLUMNS) * PANEL.height;
  return element(
    'g',
    { transform: `translate(${left} ${top})` },
    element('text', { y: 18, class: 'title' }, label),
    ...children,
  );
}

function explanationOf(runs: readonly CurveRun[]): string {
  const points = new Set(runs.map(({ path, contender, rate }) => `${path} ${contender} ${rate}`));
  const basis = points.size < runs.length ? 'medians of the runs. Band: lowest to highest p99' : 'one run at each rate';
  return `Latency by rate. Solid: p99, dashed: p50; ${basis}. ×: a run did not keep up.`;
}

export function curvesChart(runs: readonly CurveRun[], paths: readonly Path[]): string {
  const latencies = runs.flatMap(({ p50Ms = 0, p99Ms = 0 }) => [p50Ms, p99Ms]).filter((ms) => ms > 0);
  const y = logScale(...extent(latencies), 'ms');
  const key = contendersIn(runs).map((name, i) => {
    const { title, color } = CONTENDERS[name];
    return element('text', { x: PADDING + i * KEY.itemWidth, y: 20, fill: color, class: 'title' }, `● ${title}`);
  });

  const explanation = explanationOf(runs);
  const width = PADDING + COLUMNS * PANEL.width;
  const height = KEY.height + Math.ceil(paths.length / COLUMNS) * PANEL.height + PADDING;
  const svg = element(
    'svg',
    {
      xmlns: 'http://www.w3.org/2000/svg',
      width,
      viewBox: `0 0 ${width} ${height}`,
      role: 'img',
      'aria-label': explanation,
    },
    element('style', {}, STYLE),
    ...key,
    element('text', { x: PADDING, y: 40, class: 'tick' }, explanation),
    ...paths.map((path, i) => panelOf(runs, path, i, y)),
  );
  return `${markupOf(svg)}\n`;
}
