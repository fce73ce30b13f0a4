/** The sentences with which a comparison of two versions begins. */
import { counted } from '../../base/counted.js';
import { timesText } from '../../charts/units.js';
import { logarithmOf } from './regression.js';
import { boundText, type BusySide, type Shift } from './shift.js';

export interface ShiftedFigure {
  readonly title: string;
  readonly shift: Shift;
  /** The medians of the sides. */
  readonly before: number;
  readonly after: number;
  /** Of the side with fewer. */
  readonly runs: number;
  readonly busy: BusySide;
  readonly format: (value: number) => string;
}

type Figures = readonly ShiftedFigure[];

/** The names of the sides. */
type Names = Readonly<Record<'before' | 'after', string>>;

function ofKind(figures: Figures, kind: Shift['kind']): Figures {
  return figures.filter(({ shift }) => shift.kind === kind);
}

/** The figure with the largest gap. REQUIRES: there is one. */
function widestOf(figures: Figures): ShiftedFigure {
  const size = ({ before, after }: ShiftedFigure): number => Math.abs(logarithmOf(after) - logarithmOf(before));
  return figures.toSorted((a, b) => size(b) - size(a))[0]!;
}

/** `task latency p99 (1.50×: 15 ms instead of 10 ms)`. */
function gapText({ title, before, after, format }: ShiftedFigure): string {
  const factor = before > 0 && after > 0 ? `${timesText(after / before)}: ` : '';
  return `${title} (${factor}${format(after)} instead of ${format(before)})`;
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
  const more = runs === 1 ? ', three or more times,' : '';
  return [`Other programs loaded the machine ${when}; repeat both${more} on a quiet one.`];
}

function doubts(figures: Figures, names: Names): string[] {
  const open = ofKind(figures, 'undecided');
  if (open.length === 0) return [];

  const widest = widestOf(open);
  const claim = open.every(({ runs }) => runs === 1) ? 'One run cannot tell' : 'More runs are needed to tell';
  const share = open.length === figures.length ? '' : ` in ${open.length} of ${figures.length} figures`;
  return [
    `${claim} ${names.after} from ${names.before}${share}.`,
    `The largest ${share === '' ? 'gap' : 'such gap'} so far is in ${gapText(widest)}.`,
    ...adviceFor(widest, names),
  ];
}

/** How the side `later` compares with the side `baseline`. It is called equal only if all figures are. */
export function shiftAnswer(figures: Figures, baseline: string, later: string): string {
  if (figures.length === 0) return `${later} and ${baseline} have no figure in common.`;

  const bounds = figures.flatMap(({ shift }) => (shift.kind === 'equal' ? shift.bound : []));
  if (bounds.length === figures.length) {
    return `${later} is equal to ${baseline} ${boundText(Math.max(...bounds))}, in ${counted(figures.length, 'figure')}.`;
  }
  if (figures.every(({ before, after, runs }) => runs === 1 && before === after)) {
    return `${later} has the same figures as ${baseline}.`;
  }

  const names = { before: baseline, after: later };
  return [...differences(figures, names), ...doubts(figures, names)].join(' ');
}
