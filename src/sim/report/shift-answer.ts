/** The sentences with which a comparison of two versions begins. */
import { timesText } from '../../charts/units.js';
import { MIN_RATIO } from './estimate.js';
import { logarithmOf } from './regression.js';
import { boundText, type Conditions, LEAST_BUSY_RUNS, type Shift } from './shift.js';

export interface ShiftedFigure extends Conditions {
  readonly title: string;
  readonly shift: Shift;
  /** The medians of the sides. */
  readonly before: number;
  readonly after: number;
  /** Of the side with fewer. */
  readonly runs: number;
  readonly format: (value: number) => string;
}

type Figures = readonly ShiftedFigure[];

/** The names of the sides. */
type Names = Readonly<Record<'before' | 'after', string>>;

function ofKind(figures: Figures, kind: Shift['kind']): Figures {
  return figures.filter(({ shift }) => shift.kind === kind);
}

function obstacleOf({ shift }: ShiftedFigure): string | undefined {
  return shift.kind === 'undecided' ? shift.obstacle : undefined;
}

function gapOf({ before, after }: ShiftedFigure): number {
  return Math.abs(logarithmOf(after) - logarithmOf(before));
}

/** '' if these are all figures. */
function shareText(some: Figures, figures: Figures): string {
  return some.length === figures.length ? '' : ` in ${some.length} of ${figures.length} figures`;
}

/** The figure with the largest gap. REQUIRES: there is one. */
function widestOf(figures: Figures): ShiftedFigure {
  return figures.toSorted((a, b) => gapOf(b) - gapOf(a))[0]!;
}

/** `task latency p99 (1.50×: 15 ms instead of 10 ms)`. */
function gapText({ title, before, after, format, lowerBound }: ShiftedFigure): string {
  if (lowerBound === 'after') return `${title} (at least ${format(after)} instead of ${format(before)})`;
  if (lowerBound === 'before') return `${title} (${format(after)} instead of at least ${format(before)})`;

  const factor = before > 0 && after > 0 ? `${timesText(after / before)}: ` : '';
  return `${title} (${factor}${format(after)} instead of ${format(before)})`;
}

/** The figures that no number of such runs would decide. They get no factor. */
function obstacles(figures: Figures, names: Names): string[] {
  return (['lowerBound', 'cold'] as const).flatMap((obstacle) => {
    const own = figures.filter((figure) => obstacleOf(figure) === obstacle);
    if (own.length === 0) return [];

    const side = own[0]![obstacle];
    const isOneSide = (side === 'before' || side === 'after') && own.every((figure) => figure[obstacle] === side);
    const where = isOneSide ? names[side] : 'one side or both';
    const reason = obstacle === 'cold' ? `${where} has cold times` : `${where} has only lower bounds`;
    return `${names.after} cannot be compared with ${names.before}${shareText(own, figures)}, where ${reason}.`;
  });
}

function differences(figures: Figures, names: Names): string[] {
  const found = (['worse', 'better'] as const).filter((kind) => ofKind(figures, kind).length > 0);

  return found.map((kind, at) => {
    const own = ofKind(figures, kind);
    const claim = at === 0 ? `${names.after} is ${kind} than ${names.before}` : `It is ${kind}`;
    const share = own.length === 1 ? '' : `${own.length} of ${figures.length} figures, most in `;
    return `${claim} in ${share}${gapText(widestOf(own))}.`;
  });
}

function adviceFor({ runs, busy }: ShiftedFigure, names: Names): string[] {
  if (busy === null) return runs === 1 ? ['Compare directories of three or more runs.'] : [];

  const when = busy === 'both' ? 'on both sides' : `more during ${names[busy]}`;
  const more = runs < LEAST_BUSY_RUNS ? ', three or more times,' : '';
  return [`Other programs loaded the machine ${when}; repeat both${more} on a quiet one.`];
}

function doubts(figures: Figures, names: Names): string[] {
  const open = ofKind(figures, 'undecided').filter((figure) => obstacleOf(figure) === undefined);
  if (open.length === 0) return [];

  const widest = widestOf(open);
  const claim = open.every(({ runs }) => runs === 1) ? 'One run cannot tell' : 'More runs are needed to tell';
  const share = shareText(open, figures);
  const gap = share === '' ? 'gap' : 'such gap';
  const soFar =
    gapOf(widest) < Math.log(MIN_RATIO)
      ? `So far, each ${gap} is ${boundText(MIN_RATIO - 1)}, but noise may hide a larger one.`
      : `The largest ${gap} so far is in ${gapText(widest)}.`;
  return [`${claim} ${names.after} from ${names.before}${share}.`, soFar, ...adviceFor(widest, names)];
}

/**
 * How the side `later` compares with the side `baseline`. It is called equal only if all figures are, and only in
 * `subject`, which names them.
 */
export function shiftAnswer(figures: Figures, baseline: string, later: string, subject: string): string {
  if (figures.length === 0) return `${later} and ${baseline} have no figure in common.`;

  const bounds = figures.flatMap(({ shift }) => (shift.kind === 'equal' ? shift.bound : []));
  if (bounds.length === figures.length) {
    const hasOutliers = figures.some(({ shift }) => shift.kind === 'equal' && shift.outliers !== undefined);
    const claim = `${later} is equal to ${baseline} ${boundText(Math.max(...bounds))} in ${subject}`;
    return hasOutliers ? `Apart from outliers, ${claim}.` : `${claim}.`;
  }

  const names = { before: baseline, after: later };
  const blocked = obstacles(figures, names);
  if (blocked.length === 0 && figures.every(({ before, after, runs }) => runs === 1 && before === after)) {
    return `${later} has the same figures as ${baseline} in ${subject}.`;
  }
  return [...blocked, ...differences(figures, names), ...doubts(figures, names)].join(' ');
}
