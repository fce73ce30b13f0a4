/** What a simulation has found, in one or two sentences, and the chart that shows it. */
import { counted } from '../../../base/counted.js';
import { valueText } from '../../../charts/units.js';
import { MIN_RATIO } from '../../../sim/report/estimate.js';
import type { BarChart } from '../../../sim/report/report.js';
import type { SimulationResult } from '../../../sim/workloads/simulate-workload.js';
import { spanText } from './metrics.js';

/** Shares that are closer than this do not differ. */
const MIN_SHARE_GAP = 0.05;

/** A figure that may tell runs apart. */
interface Contrast {
  readonly title: string;
  /** What the best and the worst run do, before their values. */
  readonly claims: { readonly best: string; readonly worst: string };
  readonly unit: string;
  readonly better: 'more' | 'less';
  readonly values: readonly number[];
}

/** Another seed could explain a smaller factor. */
export function isClear(a: number, b: number): boolean {
  return Math.max(a, b) > MIN_RATIO * Math.min(a, b);
}

function tailWaits(results: readonly SimulationResult[]): Contrast {
  const values = results.map(({ waitingMs }) => waitingMs.p99);
  const claims = { best: 'the p99 wait is shortest', worst: 'the p99 wait is longest' };
  return { title: 'Wait of a task, p99', claims, unit: 'ms', better: 'less', values };
}

/** The figures in which the runs differ, the most telling one first. A role's share comes last. */
function contrastsOf(results: readonly SimulationResult[]): Contrast[] {
  const time = { unit: 'ms', better: 'less' } as const;
  const ofAll: Contrast[] = [
    {
      title: 'Time until all tasks end',
      claims: { best: 'all tasks end soonest', worst: 'the last task ends latest' },
      ...time,
      // A run with unfinished tasks has no such time.
      values: results.map(({ makespanMs, open }) => (open === 0 ? makespanMs : NaN)),
    },
    {
      title: 'Wait of a task, median',
      claims: { best: 'the median wait is shortest', worst: 'the median wait is longest' },
      ...time,
      values: results.map(({ waitingMs }) => waitingMs.p50),
    },
    tailWaits(results),
    {
      title: 'Fairness; 1 means equal shares',
      claims: { best: 'the fairness index is highest', worst: 'the fairness index is lowest' },
      unit: '',
      better: 'more',
      values: results.map(({ fairness }) => fairness ?? NaN),
    },
  ];
  const shares = results[0]!.roles.map(({ name }, at): Contrast => {
    const values = results.map(({ roles }) => roles[at]!.meanShare);
    return {
      title: `Mean share of ${name}`,
      claims: { best: `the role ${name} gets its largest share`, worst: `the role ${name} gets its smallest share` },
      unit: 'share',
      better: 'more',
      values,
    };
  });

  const factorOf = ({ values }: Contrast): number => Math.max(...values) / Math.min(...values);
  const clearest = (contrasts: readonly Contrast[]): Contrast[] =>
    contrasts
      .filter(({ values }) => isClear(Math.min(...values), Math.max(...values)))
      .sort((a, b) => factorOf(b) - factorOf(a));
  const wide = shares.filter(({ values }) => Math.max(...values) - Math.min(...values) >= MIN_SHARE_GAP);
  return [...clearest(ofAll), ...clearest(wide).slice(0, 1)];
}

/** Begins with the run that stands out: the best one, or the worst if most of the others are about as good as the best. */
function contrastSentence({ claims, unit, better, values }: Contrast, labels: readonly string[]): string {
  const order = values.map((value, at) => ({ value, text: valueText(value, unit), label: labels[at]! }));
  order.sort((a, b) => (better === 'less' ? a.value - b.value : b.value - a.value));
  const best = order[0]!;
  const worst = order.at(-1)!;

  const alike = order.slice(1, -1).filter(({ value }) => !isClear(value, best.value)).length;
  if (2 * alike >= order.length - 1) {
    const some = alike + 2 === order.length ? '' : `${alike + 1} of `;
    const last = order[alike]!;
    const range = last.text === best.text ? `about ${best.text}` : `${best.text} to ${last.text}`;
    const others = `${range} with ${some}the ${order.length - 1} other policies`;
    return `With ${worst.label}, ${claims.worst}: ${worst.text}, against ${others}.`;
  }

  const close = alike === 0 ? '' : ` (${counted(alike, 'other comes', 'others come')} close)`;
  return `With ${best.label}${close}, ${claims.best}: ${best.text}, against ${worst.text} with ${worst.label}.`;
}

function runAnswer({ submitted, open, makespanMs, waitingMs, used }: SimulationResult): string {
  const all = valueText(submitted, '');
  const ended =
    open === 0 ? `All ${all} tasks ended after` : `${valueText(submitted - open, '')} of ${all} tasks ended within`;
  const [scarcest] = Object.entries(used).sort(([, a], [, b]) => b - a);
  const use =
    scarcest === undefined ? '' : `, with ${valueText(scarcest[1], 'share')} of the ${scarcest[0]} in use on average`;

  const least = open > 0 ? 'at least ' : '';
  const waits = ` A task waited ${least}${spanText(waitingMs.p50)} in the median, and ${least}${spanText(waitingMs.p99)} at p99.`;
  return `${ended} ${spanText(makespanMs)}${use}.${waitingMs.count === 0 ? '' : waits}`;
}

/** The size of the runs, and whether their waits leave out unfinished tasks. */
function scopeSentence(results: readonly SimulationResult[]): string {
  const most = Math.max(...results.map(({ submitted }) => submitted));
  const size = `A run had ${results.every(({ submitted }) => submitted === most) ? '' : 'up to '}${valueText(most, '')} ${most === 1 ? 'task' : 'tasks'}`;

  const open = Math.max(...results.map((result) => result.open));
  return open === 0 ? `${size}.` : `${size}; up to ${valueText(open, '')} did not end, so waits are lower bounds.`;
}

export function simulationAnswer(results: readonly SimulationResult[]): string {
  const [first] = results;
  if (results.length === 1) return runAnswer(first!);

  const labels = results.map(({ label }) => label);
  const sentences = contrastsOf(results)
    .slice(0, 2)
    .map((contrast) => contrastSentence(contrast, labels));
  if (sentences.length > 0) return [...sentences, scopeSentence(results)].join(' ');

  const runs = labels.length === 2 ? labels.join(' and ') : `the ${labels.length} runs`;
  return `Waits, fairness and shares hardly differ between ${runs}. ${runAnswer(first!)}`;
}

/** Of a run with preemption, and the same run without. */
export function preemptionAnswer(on: SimulationResult, off: SimulationResult): string {
  const { tasks, waitingMs } = on.lostWork!;
  const [highest] = waitingMs;
  const without = off.lostWork!.waitingMs.find(({ priority }) => priority === highest?.priority);
  if (tasks === 0) return `With ${on.label}, no task is preempted.`;

  const cost = `With ${on.label}, preemption stops ${counted(tasks, 'task')}`;
  if (highest === undefined || without === undefined) return `${cost}.`;

  const subject = `the p99 wait${waitingMs.length > 1 ? ' of the highest priority' : ''}`;
  if (!isClear(highest.p99, without.p99)) return `${cost}, and ${subject} stays at about ${spanText(highest.p99)}.`;
  return `${cost}, and ${subject} is ${spanText(highest.p99)} instead of ${spanText(without.p99)}.`;
}

/** The figure of the answer's first sentence, for each run. REQUIRES: there are several. */
export function contrastChart(results: readonly SimulationResult[]): BarChart {
  const { title, unit, values } = contrastsOf(results)[0] ?? tailWaits(results);

  const groups = results.map(({ label }, at) => ({ label, bars: [{ label, value: values[at]!, color: 0 }] }));
  return { kind: 'bars', title, unit, groups, key: [] };
}
