/**
 * Draws every chart of mete as SVG: in reports, in the web UI and in the manual (docs/adr/0017). A caller lists marks in
 * the units of its data, and styles them by their classes.
 */
import * as d3 from './d3-package.js';
import { downsample, type PlotPoint } from './downsample.js';
import { element, type SvgElement } from './markup.js';
import type { Scale } from './scale.js';

type Sides = Readonly<Record<'left' | 'right' | 'top' | 'bottom', number>>;

export interface Plot {
  readonly width: number;
  readonly height: number;
  /** Room for the texts around the data; absent: none. */
  readonly margin?: Sides;
  /** The text for screen readers. */
  readonly label: string;
  readonly x: Scale;
  readonly y: Scale;
  /** The sides that show the ticks of a scale. */
  readonly axes?: readonly (keyof typeof AXES)[];
  /** Later marks cover earlier ones, but none covers the text of a vertical rule. */
  readonly marks: readonly Mark[];
}

export type Mark = Line | Area | Rect | Rule | Text | Note;

/** Its points are sorted by x. Their number is unlimited: downsampling keeps the peaks. */
interface Line {
  readonly kind: 'line';
  readonly class: string;
  readonly points: readonly PlotPoint[];
}

interface Area extends Omit<Line, 'kind'> {
  readonly kind: 'area';
  /** The lower edge; absent: zero. */
  readonly base?: readonly PlotPoint[];
  /** Each value lasts until the next one. */
  readonly isStepped?: boolean;
  readonly opacity?: number;
}

interface Rect {
  readonly kind: 'rect';
  readonly class?: string;
  readonly fill?: string;
  readonly x: readonly [from: number, to: number];
  readonly y: readonly [from: number, to: number];
  /** Its tooltip. */
  readonly title: string;
}

/** A line across the plot, at a value of an axis. */
interface Rule {
  readonly kind: 'rule';
  readonly class: string;
  readonly axis: 'x' | 'y';
  readonly at: number;
  readonly text?: string;
}

interface Text extends PlotPoint {
  readonly kind: 'text';
  readonly text: string;
  /** The side of the point on which the text stands. */
  readonly side: 'left' | 'right';
  readonly fill?: string;
}

/** A text in the middle of the plot. */
interface Note {
  readonly kind: 'note';
  readonly text: string;
}

/** The edges of the data in pixels, and the pixel of a value. */
interface Frame extends Sides {
  readonly x: (value: number) => number;
  readonly y: (value: number) => number;
}

/** Distance in pixels between a text and what it names. */
const GAP = 5;

/** Moves the baseline of a text so that its middle is at the given height. */
const HALF_TEXT = 4;

/** The texts of rules: the width of a letter in pixels, in the large font of narrow pages, and the height of a row. */
const LETTER_WIDTH = 9;
const ROW_EMS = 1.25;

/** In pixels, so that the smallest bar is visible. */
const MIN_RECT_WIDTH = 1.5;

const AXES = { left: leftAxis, top: topAxis, bottom: bottomAxis };

function rounded(pixels: number): number {
  return Math.round(pixels * 10) / 10;
}

function frameOf({ width, height, margin, x, y }: Plot): Frame {
  const left = margin?.left ?? 0;
  const right = width - (margin?.right ?? 0);
  const top = margin?.top ?? 0;
  const bottom = height - (margin?.bottom ?? 0);
  const across = d3.scaleLinear([left, right]);
  const up = d3.scaleLinear([bottom, top]);

  return {
    left,
    right,
    top,
    bottom,
    x: (value) => rounded(across(x.position(value))),
    y: (value) => rounded(up(y.position(value))),
  };
}

/** Texts stand on their grid lines, so that a long unit needs no wide margin. */
function leftAxis({ y: scale }: Plot, frame: Frame): SvgElement[] {
  return scale.ticks.flatMap(({ value, text }) => {
    const y = frame.y(value);
    return [
      element('line', { class: 'grid', x1: 0, x2: frame.right, y1: y, y2: y }),
      element('text', { x: 0, y: rounded(y - 3), class: 'tick' }, text),
    ];
  });
}

function topAxis({ x: scale }: Plot, frame: Frame): SvgElement[] {
  return scale.ticks.flatMap(({ value, text }) => {
    const x = frame.x(value);
    return [
      element('line', { class: 'grid', x1: x, x2: x, y1: frame.top, y2: frame.bottom }),
      element('text', { x, y: frame.top - GAP, 'text-anchor': 'middle', class: 'tick' }, text),
    ];
  });
}

/** Every other text has the class `odd`, which a narrow page can hide. */
function bottomAxis({ x: scale, height }: Plot, frame: Frame): SvgElement[] {
  return scale.ticks.flatMap(({ value, text }, i) => {
    const x = frame.x(value);
    const anchor = x < frame.left + 12 ? 'start' : x > frame.right - 20 ? 'end' : 'middle';
    return [
      element('line', { class: 'grid', x1: x, x2: x, y1: frame.bottom, y2: frame.bottom + GAP }),
      element('text', { x, y: height - GAP, 'text-anchor': anchor, class: i % 2 === 1 ? 'tick odd' : 'tick' }, text),
    ];
  });
}

function pixelsOf(points: readonly PlotPoint[], frame: Frame): PlotPoint[] {
  const pixels = downsample(points.map(({ x, y }) => ({ x: frame.x(x), y: frame.y(y) })));
  // Points inside a horizontal line add nothing.
  return pixels.filter(({ y }, i) => y !== pixels[i - 1]?.y || y !== pixels[i + 1]?.y);
}

/** D3 closes the path of a single point, so that round line caps show it. */
function pathOf(pixels: readonly PlotPoint[], isStepped = false): string {
  const line = d3.line<PlotPoint>(
    ({ x }) => x,
    ({ y }) => y,
  );
  return (isStepped ? line.curve(d3.curveStepAfter) : line)(pixels) ?? '';
}

function drawArea(area: Area, frame: Frame): SvgElement {
  const base = area.base ?? area.points.map(({ x }) => ({ x, y: 0 }));
  const outline = [...pixelsOf(area.points, frame), ...pixelsOf(base, frame).toReversed()];
  return element('path', { class: area.class, opacity: area.opacity?.toFixed(2), d: pathOf(outline, area.isStepped) });
}

function drawRect(rect: Rect, frame: Frame): SvgElement {
  const x = frame.x(rect.x[0]);
  const width = Math.max(MIN_RECT_WIDTH, rounded(frame.x(rect.x[1]) - x));
  const ends = rect.y.map(frame.y);
  const y = Math.min(...ends);
  const height = rounded(Math.max(...ends) - y);
  return element('rect', { class: rect.class, fill: rect.fill, x, y, width, height }, element('title', {}, rect.title));
}

/** The texts of the vertical rules. Each hangs in the highest row in which it covers no other one. */
function textsOfRules(marks: readonly Mark[], frame: Frame): SvgElement[] {
  const taken: { readonly row: number; readonly from: number; readonly to: number }[] = [];

  return marks.flatMap((mark) => {
    if (mark.kind !== 'rule' || mark.axis !== 'x' || mark.text === undefined) return [];

    const x = frame.x(mark.at);
    const side = x > (frame.left + frame.right) / 2 ? 'left' : 'right';
    const width = 2 * GAP + LETTER_WIDTH * mark.text.length;
    const from = side === 'left' ? x - width : x;
    const to = from + width;

    const covered = new Set(taken.filter((other) => other.from < to && from < other.to).map(({ row }) => row));
    let row = 0;
    while (covered.has(row)) row++;
    taken.push({ row, from, to });

    const dy = row === 0 ? undefined : `${row * ROW_EMS}em`;
    return element('text', { ...beside(x, side), y: frame.top + GAP, dy, class: 'hangs' }, mark.text);
  });
}

function drawRule({ class: name, axis, at, text }: Rule, frame: Frame): SvgElement[] {
  if (axis === 'x') {
    const x = frame.x(at);
    return [element('line', { class: name, x1: x, x2: x, y1: frame.top, y2: frame.bottom })];
  }

  const y = frame.y(at);
  const line = element('line', { class: name, x1: frame.left, x2: frame.right, y1: y, y2: y });
  if (text === undefined) return [line];
  return [line, element('text', { x: frame.right, y: rounded(y - GAP), 'text-anchor': 'end' }, text)];
}

function beside(x: number, side: Text['side']): SvgElement['attributes'] {
  return side === 'left' ? { x: rounded(x - GAP), 'text-anchor': 'end' } : { x: rounded(x + GAP) };
}

function draw(mark: Mark, frame: Frame): SvgElement[] {
  switch (mark.kind) {
    case 'line':
      return [element('path', { class: mark.class, d: pathOf(pixelsOf(mark.points, frame)) })];
    case 'area':
      return [drawArea(mark, frame)];
    case 'rect':
      return [drawRect(mark, frame)];
    case 'rule':
      return drawRule(mark, frame);
    case 'text': {
      const place = { ...beside(frame.x(mark.x), mark.side), y: rounded(frame.y(mark.y) + HALF_TEXT) };
      return [element('text', { ...place, fill: mark.fill }, mark.text)];
    }
    case 'note': {
      const middle = { x: (frame.left + frame.right) / 2, y: (frame.top + frame.bottom) / 2 };
      return [element('text', { ...middle, 'text-anchor': 'middle' }, mark.text)];
    }
  }
}

export function plot(spec: Plot): SvgElement {
  const frame = frameOf(spec);
  const axes = (spec.axes ?? []).flatMap((side) => AXES[side](spec, frame));
  const marks = spec.marks.flatMap((mark) => draw(mark, frame));
  const attributes = { viewBox: `0 0 ${spec.width} ${spec.height}`, role: 'img', 'aria-label': spec.label };
  return { tag: 'svg', attributes, children: [...axes, ...marks, ...textsOfRules(spec.marks, frame)] };
}
