/** Scales of D3, with ticks in the steps of a unit: 30 s and 6 h, where D3 alone would count milliseconds. */
import * as d3 from './d3-package.js';
import { digits, displayUnit, type DisplayUnit, type Unit } from './units.js';

export interface Scale {
  /** The value at the high end. */
  readonly high: number;
  /** 0 at the low end, 1 at the high end; values outside are clamped. */
  readonly position: (value: number) => number;
  readonly ticks: readonly Tick[];
}

export interface Tick {
  readonly value: number;
  readonly text: string;
}

/** Tolerance for rounding errors, in steps. */
const EPSILON = 1e-9;

/** Longer units are shown only at the last tick. */
const LONG_SUFFIX = 4;

/** A logarithmic axis with more decades skips some. */
const MAX_DECADE_TICKS = 8;

/** The smallest step for which at most `most` ticks span the range, both in the displayed unit. */
function stepFor(range: number, most: number, steps: readonly number[]): number {
  const least = range / most;
  const counted = least < 1 ? undefined : steps.find((step) => step >= least);
  if (counted !== undefined) return counted;

  const ten = 10 ** Math.floor(Math.log10(least));
  return [1, 2, 5].map((step) => step * ten).find((step) => step >= least * (1 - EPSILON)) ?? ten * 10;
}

function tickOf(value: number, shown: DisplayUnit, isLast: boolean): Tick {
  const suffix = isLast || shown.suffix.length <= LONG_SUFFIX ? shown.suffix : '';
  return { value, text: `${digits(value / shown.per)}${suffix}` };
}

/** A linear scale without ticks. */
export function plainScale(low: number, high: number): Scale {
  const scale = d3.scaleLinear([low, high], [0, 1]).clamp(true);
  return { high, position: (value) => scale(value), ticks: [] };
}

/** From `low` to `high` with about `most` ticks at most; `round` extends the ends to ticks. */
export function linearScale(low: number, high: number, unit: Unit, most: number, round: boolean): Scale {
  const top = high > low ? high : low + (low === 0 ? 1 : Math.abs(low));
  const shown = displayUnit(unit, Math.max(Math.abs(low), Math.abs(top)));
  const step = stepFor((top - low) / shown.per, most, shown.steps) * shown.per;
  const from = round ? Math.floor(low / step + EPSILON) * step : low;
  const to = round ? Math.ceil(top / step - EPSILON) * step : top;

  const last = Math.floor(to / step + EPSILON);
  const ticks = d3.range(Math.ceil(from / step - EPSILON), last + 1).map((i) => tickOf(i * step, shown, i === last));
  return { ...plainScale(from, to), ticks };
}

/**
 * Powers of ten that span the values, at least one decade; short ranges also have ticks at 2 and 5. Without positive
 * values it spans 1 to 10.
 */
export function logScale(low: number, high: number, unit: Unit): Scale {
  const from = low > 0 && low < Infinity ? Math.floor(Math.log10(low) + EPSILON) : 0;
  const to = Math.max(from + 1, high > 0 ? Math.ceil(Math.log10(high) - EPSILON) : 0);
  const scale = d3.scaleLog([10 ** from, 10 ** to], [0, 1]).clamp(true);

  const parts = to - from <= 2 ? [1, 2, 5] : [1];
  const ticks = d3.range(from, to + 1, Math.ceil((to - from) / MAX_DECADE_TICKS)).flatMap((power) => {
    const values = (power === to ? [1] : parts).map((part) => Number(`${part}e${power}`));
    return values.map((value) => tickOf(value, displayUnit(unit, value), power === to));
  });
  return { high: 10 ** to, position: (value) => scale(value), ticks };
}

/** Minimum and maximum; Infinity and -Infinity without numbers. */
export function extent(numbers: Iterable<number>): readonly [low: number, high: number] {
  const [low = Infinity, high = -Infinity] = d3.extent(numbers);
  return [low, high];
}
