/** What a simulation has found, in a few sentences, and the chart that shows it. */
import { counted } from '../../../base/counted.js';
import { valueText } from '../../../charts/units.js';
import { logarithmOf } from '../../../sim/report/regression.js';
import type { BarChart } from '../../../sim/report/report.js';
import { boundText, medianOf, type Shift } from '../../../sim/report/shift.js';
import type { SimulationResult } from '../../../sim/workloads/simulate-workload.js';
import { spanText } from './metrics.js';
import { type BySeed, cannotTell, moreRunsAdvice, pairedShift } from './seeds.js';

/** The results of each policy. */
export type Compared = readonly BySeed<SimulationResult>[];

/** A figure that may tell policies apart. */
interface Figure {
  readonly title: string;
  /** Its name in a sentence. */
  readonly name: string;
  /** What the best and the worst policy do, before their values. */
  readonly claims: { readonly best: string; readonly worst: string };
  readonly unit: string;
  readonly better: 'more' | 'less';
  /** NaN if a run has no such figure. */
  readonly valueOf: (result: SimulationResult) => number;
}

const TIME = { unit: 'ms', better: 'less' } as const;

const TAIL_WAIT: Figure = {
  title: 'Wait of a task, p99',
  name: 'the p99 wait',
  claims: { best: 'the p99 wait is shortest', worst: 'the p99 wait is longest' },
  ...TIME,
  valueOf: ({ waitingMs }) => waitingMs.p99,
};

const FIGURES: readonly Figure[] = [
  {
    title: 'Time until all tasks end',
    name: 'the time until all tasks end',
    claims: { best: 'all tasks end soonest', worst: 'the last task ends latest' },
    ...TIME,
    valueOf: ({ makespanMs, open }) => (open === 0 ? makespanMs : NaN),
  },
  {
    title: 'Wait of a task, median',
    name: 'the median wait',
    claims: { best: 'the median wait is shortest', worst: 'the median wait is longest' },
    ...TIME,
    valueOf: ({ waitingMs }) => waitingMs.p50,
  },
  TAIL_WAIT,
  {
    title: 'Fairness; 1 means equal shares',
    name: 'the fairness index',
    claims: { best: 'the fairness index is highest', worst: 'the fairness index is lowest' },
    unit: '',
    better: 'more',
    valueOf: ({ fairness }) => fairness ?? NaN,
  },
];

function mediansOf(compared: Compared, { valueOf }: Figure): number[] {
  return compared.map((results) => medianOf(results.map(valueOf)));
}

/** The share of the role for which the policies differ most; none without roles. */
function widestShare(compared: Compared): Figure[] {
  const shares = compared[0]![0]!.roles.map(({ name }, at) => {
    const figure: Figure = {
      title: `Mean share of ${name}`,
      name: `the share of ${name}`,
      claims: { best: `the role ${name} gets its largest share`, worst: `the role ${name} gets its smallest share` },
      unit: 'share',
      better: 'more',
      valueOf: ({ roles }) => roles[at]?.meanShare ?? NaN,
    };
    const medians = mediansOf(compared, figure);
    return { figure, gap: Math.max(...medians) - Math.min(...medians) };
  });
  return shares
    .sort((a, b) => b.gap - a.gap)
    .slice(0, 1)
    .map(({ figure }) => figure);
}

interface Ranked {
  readonly label: string;
  readonly median: number;
  readonly text: string;
  readonly fromBest: Shift;
  /** Whether the worst policy is clearly worse than this one. */
  readonly beatsWorst: boolean;
}

/** A figure, and the policies from the best to the worst. */
interface Contrast extends Figure {
  readonly order: readonly Ranked[];
  /** `differs`: the worst is clearly worse than the best. `equal`: all are equal to the best. */
  readonly outcome: 'differs' | 'equal' | 'undecided';
}

function contrastOf(compared: Compared, figure: Figure): Contrast {
  const { valueOf, better, unit } = figure;
  const policies = compared.map((results) => {
    const values = results.map(valueOf);
    return { label: results[0]!.label, values, median: medianOf(values) };
  });
  policies.sort((a, b) => (better === 'less' ? a.median - b.median : b.median - a.median));

  const comparisons = FIGURES.length * (policies.length - 1);
  const order = policies.map(({ label, values, median }): Ranked => {
    const fromBest = pairedShift(policies[0]!.values, values, better, comparisons);
    const beatsWorst = pairedShift(values, policies.at(-1)!.values, better, comparisons).kind === 'worse';
    return { label, median, text: valueText(median, unit), fromBest, beatsWorst };
  });
  const areEqual = order.every(({ fromBest }) => fromBest.kind === 'equal');
  return { ...figure, order, outcome: order[0]!.beatsWorst ? 'differs' : areEqual ? 'equal' : 'undecided' };
}

/** The figures that all runs have, the one with the widest gap first. A role's share comes last. */
function contrastsOf(compared: Compared): Contrast[] {
  const gapOf = ({ order }: Contrast): number =>
    Math.abs(logarithmOf(order[0]!.median) - logarithmOf(order.at(-1)!.median));
  const judged = (figures: readonly Figure[]): Contrast[] =>
    figures
      .filter(({ valueOf }) => compared.flat().every((result) => !Number.isNaN(valueOf(result))))
      .map((figure) => contrastOf(compared, figure))
      .sort((a, b) => gapOf(b) - gapOf(a));
  return [...judged(FIGURES), ...judged(widestShare(compared))];
}

/** Begins with the policy that stands out: the best one, or the worst if most others may be as good as the best. */
function contrastSentence({ claims, order }: Contrast): string {
  const best = order[0]!;
  const worst = order.at(-1)!;
  const others = order.slice(0, -1);
  const alike = others.slice(1).filter(({ fromBest }) => fromBest.kind !== 'worse');

  if (2 * alike.length >= others.length && others.every(({ beatsWorst }) => beatsWorst)) {
    const texts = others.toSorted((a, b) => a.median - b.median).map(({ text }) => text);
    const range = texts[0] === texts.at(-1) ? `about ${texts[0]}` : `${texts[0]} to ${texts.at(-1)}`;
    return `With ${worst.label}, ${claims.worst}: ${worst.text}, against ${range} with the ${others.length} other policies.`;
  }

  const close = alike.length === 0 ? '' : ` (${counted(alike.length, 'other')} may be as good)`;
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

export function simulationAnswer(compared: Compared): string {
  const results = compared[0]!;
  if (compared.length === 1) return runAnswer(results[0]!);

  const contrasts = contrastsOf(compared);
  const differing = contrasts.filter(({ outcome }) => outcome === 'differs');
  const open = contrasts.filter(({ outcome }) => outcome === 'undecided');
  const advice = moreRunsAdvice(results.length);
  const scope = scopeSentence(compared.flat());
  if (differing.length > 0) {
    const names = new Intl.ListFormat('en-GB').format(open.map(({ name }) => name));
    const doubts = open.length === 0 ? [] : [`The seeds leave ${names} undecided; ${advice}.`];
    return [...differing.slice(0, 2).map(contrastSentence), ...doubts, scope].join(' ');
  }

  const labels = compared.map(([first]) => first!.label);
  const policies = labels.length === 2 ? labels.join(' and ') : `the ${labels.length} policies`;
  const [widest] = open;
  if (widest !== undefined) {
    const ends = [widest.order[0]!, widest.order.at(-1)!].map(({ text, label }) => `${text} with ${label}`);
    const gap = `The largest open gap is in ${widest.name}: ${ends.join(', and ')}.`;
    return `${cannotTell(results.length)} ${policies} apart; ${advice}. ${gap} ${scope}`;
  }

  const bounds = contrasts.flatMap(({ order }) =>
    order.flatMap(({ fromBest }) => (fromBest.kind === 'equal' ? fromBest.bound : [])),
  );
  return `Waits, fairness and shares are equal ${boundText(Math.max(...bounds))} with ${policies}. ${runAnswer(results[0]!)}`;
}

/** Of a policy with preemption, and the same policy without. */
export function preemptionAnswer(on: BySeed<SimulationResult>, off: BySeed<SimulationResult>): string {
  const { label, lostWork } = on[0]!;
  const stopped = on.map((result) => result.lostWork!.tasks);
  if (stopped.every((tasks) => tasks === 0)) return `With ${label}, no task is preempted.`;

  const [fewest, most] = [Math.min(...stopped), Math.max(...stopped)];
  const cost = `With ${label}, preemption stops ${fewest === most ? '' : `${fewest} to `}${counted(most, 'task')}`;
  const [highest, ...lower] = lostWork!.waitingMs;
  const waitOf = (result: SimulationResult): number =>
    result.lostWork!.waitingMs.find(({ priority }) => priority === highest?.priority)?.p99 ?? NaN;
  const [before, after] = [off.map(waitOf), on.map(waitOf)];
  if ([...before, ...after].some(Number.isNaN)) return `${cost}.`;

  const subject = `the p99 wait${lower.length > 0 ? ' of the highest priority' : ''}`;
  const [wait, without] = [after, before].map((values) => spanText(medianOf(values)));
  const { kind } = pairedShift(before, after, 'less', 1);
  if (kind === 'equal') return `${cost}, and ${subject} stays at about ${wait}.`;
  if (kind !== 'undecided') return `${cost}, and ${subject} is ${wait} instead of ${without}.`;
  return `${cost}. ${cannotTell(on.length)} whether it changes ${subject}, so far ${wait} instead of ${without}; ${moreRunsAdvice(on.length)}.`;
}

/** The figure of the answer's first sentence, for each policy. REQUIRES: there are several. */
export function contrastChart(compared: Compared): BarChart {
  const contrasts = contrastsOf(compared);
  const firstThat = (kind: Contrast['outcome']): Contrast | undefined =>
    contrasts.find(({ outcome }) => outcome === kind);
  const figure = firstThat('differs') ?? firstThat('undecided') ?? TAIL_WAIT;

  const groups = mediansOf(compared, figure).map((value, at) => {
    const { label } = compared[at]![0]!;
    return { label, bars: [{ label, value, color: 0 }] };
  });
  return { kind: 'bars', title: figure.title, unit: figure.unit, groups, key: [] };
}
