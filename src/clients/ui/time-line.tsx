/** Time lines of the history: the cpus of a group over a period, and when a task ran. */
import type { JSX } from 'preact';
import type { Mark } from '../../charts/plot.js';
import { plainScale } from '../../charts/scale.js';
import type { HistoryTaskJson } from '../../protocol/history-responses.js';
import { amount, exact } from './format.js';
import { Svg } from './svg.jsx';
import { TONES } from './task-states.js';

/** In seconds. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

const LAYOUT = { width: 1000, height: 100, label: 'CPUs over time' };

/** The least height as a share of the peak, so that any use is visible. */
const MIN_SHARE = 0.06;

/** Steps from zero to the peak, which is written beside them. */
export function UsageLine({ values }: { readonly values: readonly number[] }): JSX.Element {
  const peak = Math.max(0, ...values);
  const points = [...values, 0].map((value, x) => ({ x, y: value === 0 ? 0 : Math.max(MIN_SHARE, value / peak) }));
  const steps: Mark = { kind: 'area', class: 'area c0', points, isStepped: true };

  return (
    <span class="time-line">
      <Svg of={{ ...LAYOUT, x: plainScale(0, values.length), y: plainScale(0, 1), marks: [steps] }} />
      <span class="soft">peak {amount(peak, 'cpus')}</span>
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
  const percent = (at: number): number => 100 * plainScale(span.from, span.to).position(at);
  const left = Math.min(99, percent(start));
  const text = `${exact(start)} to ${end === undefined ? 'now' : exact(end)}`;
  return (
    <span class="time-line run" role="img" aria-label={text} title={text}>
      <i class={TONES[state] ?? ''} style={{ marginLeft: `${left}%`, width: `${percent(end ?? span.to) - left}%` }} />
    </span>
  );
}
