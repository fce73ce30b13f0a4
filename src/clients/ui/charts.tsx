/**
 * Charts of the last hour: use by role, waiting frameworks, offers and ended tasks. Pointer and arrow keys select a
 * time in all charts at once; without one, the latest values are shown.
 */
import type { PlotPoint } from '../../charts/downsample.js';
import type { Mark } from '../../charts/plot.js';
import { linearScale, plainScale } from '../../charts/scale.js';
import type { HistoryJson } from '../../protocol/master-responses.js';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { usePageContext } from './context.js';
import { amount, clock, count, duration, rate } from './format.js';
import { requestJson } from './http-client.js';
import { usePoll } from './poll.js';
import { Svg } from './svg.jsx';

const POLL_MS = 10_000;
const LAYOUT = { width: 300, height: 64, margin: { left: 0, right: 0, top: 2, bottom: 0 } };

/** Samples to move by key. */
const STEPS: Readonly<Record<string, number>> = { ArrowLeft: -1, ArrowRight: 1 };

/** Values over time; areas are stacked. */
interface Series {
  readonly name: string;
  readonly values: readonly number[];
  /** The number of its color. */
  readonly color: number;
}

interface Chart {
  readonly title: string;
  readonly areas: readonly Series[];
  /** A limit above the areas. */
  readonly line?: readonly number[];
  readonly text: (value: number) => string;
}

function chartsOf(history: HistoryJson): Chart[] {
  const { cpus, waiting_tasks: tasks, offers, ended_tasks: ended, failed_tasks: failed } = history;
  const rest = cpus.others.some((value) => value > 0) ? [{ name: 'others', values: cpus.others, color: 7 }] : [];
  const roles = cpus.roles.map(({ name, used }, color) => ({ name, values: used, color }));
  const good = ended.map((value, i) => Math.max(0, value - failed[i]!));
  const stated = { title: 'Waiting tasks', areas: [{ name: '', values: tasks, color: 1 }], text: count };
  return [
    { title: 'CPUs by role', areas: [...roles, ...rest], line: cpus.total, text: (value) => amount(value, 'cpus') },
    { title: 'Waiting frameworks', areas: [{ name: '', values: history.waiting_frameworks, color: 1 }], text: count },
    ...(tasks.some((value) => value > 0) ? [stated] : []),
    { title: 'Offers', areas: [{ name: '', values: offers, color: 0 }], text: rate },
    {
      title: 'Ended tasks',
      areas: [
        { name: 'failed', values: failed, color: 6 },
        { name: 'others', values: good, color: 2 },
      ],
      text: rate,
    },
  ];
}

/** The sums of the first areas: the upper edge of each. */
function edgesOf(areas: readonly Series[]): number[][] {
  let below: readonly number[] = [];
  return areas.map(({ values }) => {
    const edge = values.map((value, i) => value + (below[i] ?? 0));
    below = edge;
    return edge;
  });
}

interface PlotProps {
  readonly chart: Chart;
  readonly times: readonly number[];
  readonly at: number | null;
  readonly onSelect: (at: number | null) => void;
}

function Plot({ chart: { title, areas, line = [], text }, times, at, onSelect }: PlotProps): JSX.Element {
  const last = times.length - 1;
  const start = times[0]!;
  const end = times[last]!;
  const edges = edgesOf(areas);
  const peak = Math.max(0, ...(edges.at(-1) ?? []));
  const y = linearScale(0, Math.max(peak, ...line), '', 4, true);
  const now = at ?? last;
  const sum = edges.at(-1)?.[now] ?? 0;
  const of = line.length === 0 ? '' : ` of ${text(line[now]!)}`;
  const pointed = (event: PointerEvent & { readonly currentTarget: SVGSVGElement }): void => {
    const { left, width } = event.currentTarget.getBoundingClientRect();
    const wanted = start + ((end - start) * (event.clientX - left)) / width;
    const next = times.findIndex((time) => time >= wanted);
    onSelect(next < 0 ? last : next);
  };
  const pressed = (event: KeyboardEvent): void => {
    const step = STEPS[event.key];
    if (step !== undefined) onSelect(Math.min(last, Math.max(0, now + step)));
  };

  const pointsOf = (values: readonly number[]): PlotPoint[] => values.map((value, i) => ({ x: times[i]!, y: value }));
  const stacked = edges.map((edge, i): Mark => ({
    kind: 'area',
    class: `area c${areas[i]!.color}`,
    points: pointsOf(edge),
  }));
  const marks: Mark[] = [
    ...[y.high, y.high / 2].map((value): Mark => ({ kind: 'rule', class: 'grid', axis: 'y', at: value })),
    ...stacked.toReversed(),
  ];
  if (line.length > 0) marks.push({ kind: 'line', class: 'limit', points: pointsOf(line) });
  if (at !== null) marks.push({ kind: 'rule', class: 'cursor', axis: 'x', at: times[at]! });

  const named = areas.filter(({ name }) => name !== '');
  return (
    <figure>
      <figcaption>
        {title} <b>{text(sum)}</b>
        {of}
      </figcaption>
      <div class="plot">
        <Svg
          of={{
            ...LAYOUT,
            label: `${title}: ${text(sum)}${of}; at most ${text(peak)}`,
            x: plainScale(start, end),
            y,
            marks,
          }}
          tabIndex={0}
          onPointerMove={pointed}
          onPointerLeave={() => onSelect(null)}
          onKeyDown={pressed}
          onBlur={() => onSelect(null)}
        />
        <span class="scale" aria-hidden="true">
          {text(y.high)}
        </span>
      </div>
      <p class="times" aria-hidden="true">
        <span>{clock(start)}</span> <span>{clock(end)}</span>
      </p>
      {named.length === 0 ? null : (
        <p class="legend">
          {named.map(({ name, values, color }) => (
            <span key={name} class={`c${color}`}>
              {name} {text(values[now]!)}
            </span>
          ))}
        </p>
      )}
    </figure>
  );
}

export function RecentCharts(): JSX.Element | null {
  const { now } = usePageContext();
  const [at, select] = useState<number | null>(null);
  const { data } = usePoll<HistoryJson>('history', requestJson, POLL_MS);
  // Two samples make a line.
  if (data === null || data.times.length < 2) return null;
  const { times } = data;
  const span = Math.round((times.at(-1)! - times[0]!) / 60);
  const time = at === null ? undefined : times[at];
  return (
    <section class="recent" aria-label="Last hour">
      <h2>
        {span < 55 ? `Last ${Math.max(1, span)} min` : 'Last hour'}{' '}
        <span class="soft">{time === undefined ? '' : `at ${clock(time)}, ${duration(now - time)} ago`}</span>
      </h2>
      <div>
        {chartsOf(data).map((chart) => (
          <Plot key={chart.title} chart={chart} times={times} at={time === undefined ? null : at} onSelect={select} />
        ))}
      </div>
    </section>
  );
}
