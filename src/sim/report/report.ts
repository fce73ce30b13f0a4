/**
 * The content of a report as plain data; `reportPage` (page.ts) renders it as one self-contained HTML file.
 *
 * Times are in milliseconds and sizes in bytes. The unit determines the format: `ms` and `bytes` are scaled to a
 * readable unit (1,200 ms: 1.2 s), `share` is shown in percent (0.25: 25 %), any other text is appended to the number
 * (`tasks/s`), and an empty unit shows only the number. All texts are plain text; HTML in them is escaped.
 */
import type { Unit } from '../../charts/units.js';
import type { Shift } from './shift.js';

export type { Unit };

export interface Report {
  readonly title: string;
  /** What was found, in one or two sentences. The page opens with it. */
  readonly answer: string;
  /** The one chart that shows the answer; absent: there are no figures. */
  readonly chart?: BarChart | LineChart | undefined;
  /** Methods and the machine come last. */
  readonly sections: readonly Section[];
}

export interface Section {
  readonly title: string;
  /** Anchor, and name in the navigation; absent: the title. */
  readonly id?: string;
  /** A sentence below the title. */
  readonly about?: string;
  readonly parts: readonly Part[];
}

export type Part = LineChart | BarChart | Table | Comparison | Facts | Paragraph;

/** Lines over time. Consecutive charts are shown side by side if the page is wide enough. */
export interface LineChart {
  readonly kind: 'lines';
  readonly title: string;
  readonly unit: Unit;
  readonly series: readonly Series[];
  /** Absent: linear, from zero. On a logarithmic scale, values not above zero are at the bottom. */
  readonly scale?: 'linear' | 'log';
  /** Unit of x; absent: `ms`, time since the start. */
  readonly xUnit?: Unit;
  /** Vertical lines: the end of the warm-up, a failure. */
  readonly marks?: readonly { readonly at: number; readonly text: string }[];
  /** Horizontal lines: an objective, a capacity. */
  readonly limits?: readonly { readonly value: number; readonly text: string }[];
}

/**
 * One line, or percentiles of one quantity. The number of points is unlimited: downsampling keeps the peaks. With
 * `levels` (['p50', 'p90', 'p99'], ascending) a point has one value per level: the first is a line, the area up to the
 * others is shaded.
 */
export interface Series {
  readonly name: string;
  readonly levels?: readonly string[];
  readonly points: readonly Point[];
  /**
   * Index in the color palette; absent: the position of the series. Gives a quantity the same color in several charts.
   */
  readonly color?: number;
}

/** x, then one value, or one per level; null (or NaN) is a gap. */
export type Point = readonly [x: number, ...values: (number | null)[]];

/** Groups of horizontal bars on a linear scale from zero. */
export interface BarChart {
  readonly kind: 'bars';
  readonly title: string;
  readonly unit: Unit;
  readonly groups: readonly BarGroup[];
  /** The legend of the colors. */
  readonly key: readonly { readonly text: string; readonly color: Color }[];
  /** A vertical line, as at a ratio of 1. */
  readonly reference?: number;
}

/** An index in the palette, or a meaning. `muted` is for what may be noise. */
export type Color = number | 'good' | 'bad' | 'muted';

export interface BarGroup {
  readonly label: string;
  readonly bars: readonly Bar[];
}

export interface Bar {
  readonly label: string;
  readonly value: number;
  /** Text at the end of the bar; absent: the value. */
  readonly text?: string;
  readonly color: Color;
}

export interface Table {
  readonly kind: 'table';
  readonly title?: string;
  /** The first column has the row names. Columns of numbers are right-aligned, those of `text` left-aligned. */
  readonly columns: readonly Column[];
  readonly rows: readonly (readonly Cell[])[];
}

export interface Column {
  readonly title: string;
  /** Unit of its numbers; absent: none. */
  readonly unit?: Unit;
  readonly text?: boolean;
}

/** Null is an empty cell. */
export type Cell = string | number | null | MarkedCell;

export interface MarkedCell {
  readonly value: string | number | null;
  /** Tooltip of the cell. */
  readonly hint?: string;
  readonly tone?: 'good' | 'bad';
}

/** Compares runs: one column per run, with ratios to the first run. */
export interface Comparison {
  readonly kind: 'comparison';
  readonly title?: string;
  readonly runs: readonly string[];
  readonly rows: readonly ComparedRow[];
}

export interface ComparedRow {
  readonly name: string;
  readonly unit: Unit;
  /** One value per run. */
  readonly values: readonly (number | null)[];
  /** For each run, how it differs from the first. Only `better` and `worse` have a color. */
  readonly shifts?: readonly (Shift | null)[];
}

/** Names and values: totals, or the conditions of a test. */
export interface Facts {
  readonly kind: 'facts';
  readonly facts: readonly (readonly [name: string, value: string])[];
}

export interface Paragraph {
  readonly kind: 'text';
  readonly text: string;
  /** `note` is small, `bad` is highlighted, and `finding` is the answer of a section. */
  readonly tone?: 'note' | 'bad' | 'finding';
}
