/** Time lines of the history: the cpus of a group over a period, and when a task ran. */
import type { JSX } from 'preact';
import type { HistoryTaskJson } from '../../protocol/history-responses.js';
import { amount, exact } from './format.js';
import { TONES } from './task-states.js';

/** In seconds. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

const HEIGHT = 100;

/** Any use is visible. */
const LEAST_HEIGHT = 6;

/** Steps from zero to the peak, which is written beside them. */
export function UsageLine({ values }: { readonly values: readonly number[] }): JSX.Element {
  const peak = Math.max(0, ...values);
  const heightOf = (value: number): number => (value === 0 ? 0 : Math.max(LEAST_HEIGHT, (HEIGHT * value) / peak));
  const steps = values.map((value) => `V${(HEIGHT - heightOf(value)).toFixed(1)}h1`).join('');
  const text = amount(peak, 'cpus');
  return (
    <span class="time-line">
      <svg viewBox={`0 0 ${values.length} ${HEIGHT}`} preserveAspectRatio="none" role="img" aria-label="CPUs over time">
        <path class="area c0" d={`M0,${HEIGHT}${steps}V${HEIGHT}Z`} />
      </svg>
      <span class="soft">peak {text}</span>
    </span>
  );
}

export function Axis({ span: { from, to } }: { readonly span: Span }): JSX.Element {
  return (
    <p class="times">
      <span>{exact(from)}</span> <span>{exact(to)}</span>
    </p>
  );
}

export function TaskBar({ task, span }: { readonly task: HistoryTaskJson; readonly span: Span }): JSX.Element {
  const { start, end, state } = task;
  const percent = (at: number): number => 100 * Math.min(1, Math.max(0, (at - span.from) / (span.to - span.from) || 0));
  const left = Math.min(99, percent(start));
  const text = `${exact(start)} to ${end === undefined ? 'now' : exact(end)}`;
  return (
    <span class="time-line run" role="img" aria-label={text} title={text}>
      <i class={TONES[state] ?? ''} style={{ marginLeft: `${left}%`, width: `${percent(end ?? span.to) - left}%` }} />
    </span>
  );
}
