/** `--threshold` of `mete bench compare` and `mete load compare`: their answer, their last lines, and their exit code. */
import { counted } from '../../base/counted.js';
import { invalid } from '../../base/errors.js';
import { printableCell } from '../../base/printable.js';
import { type Change, type Comparison, judgeChange, type Judgement } from '../../sim/report/regression.js';
import { ExitCode } from './report-error.js';
import { paragraph, PIPE } from './result-text.js';
import { type TerminalSize, wrapWords } from './table.js';

export const THRESHOLD_HELP =
  'exit with 1 if a run has failed, or a figure is worse than in the baseline by more than this, as 20%; exit with 75 if more runs are needed to decide';

/** Returns a share. A bare number could be a share, a percentage or a factor. Throws MeteError. */
export function readThreshold(text: string): number {
  if (/^\d+(\.\d+)? ?%$/.test(text)) return parseFloat(text) / 100;
  throw invalid('--threshold', text, 'it is not a percentage', 'write it as 20%');
}

const percent = (share: number): string => `${Number((100 * share).toFixed(1))}%`;

function describe({ name, before, after, worsening, basis }: Change & Judgement): string {
  if (worsening > 0 && before.includes(0)) return `${name} is worse; the baseline has a run with 0`;

  const text = `${name} is ${percent(Math.abs(worsening))} ${worsening < 0 ? 'better' : 'worse'}`;

  // The tables show medians, so the verdict names any other basis.
  if (basis === 'shortest') return `${text} in its shortest times`;
  return before.length + after.length > 2 ? `${text} on average` : text;
}

function whyUndecided({ before, after, wasBusier }: Change): string {
  if (wasBusier) return 'the machine was busier than in the baseline';
  if (before.length + after.length === 2) return 'single runs do not show the noise';
  if (Math.min(before.length, after.length) === 1) return 'a single run does not show its noise';
  return `the ${before.length} and ${after.length} runs are too few for their noise`;
}

const ADVICE =
  'inconclusive: repeat both sides in turn, on a quiet machine. Collect the files of each side in a directory, ' +
  'at least three, and compare the directories.';

interface Objections {
  readonly failures: readonly string[];
  readonly doubts: readonly string[];
}

/** The worst figure comes first. People get the titles of figures, and scripts their names. */
function objectionsOf({ changes, faults, doubts }: Comparison, threshold: number, isForPeople: boolean): Objections {
  const judged = changes.map((change) => {
    const name = isForPeople ? change.title : change.name;
    return { ...change, name, ...judgeChange(change, threshold, changes.length) };
  });
  if (isForPeople) judged.sort((a, b) => b.worsening - a.worsening);

  const failures = [...faults, ...judged.filter(({ outcome }) => outcome === 'failed').map(describe)];
  if (changes.length + faults.length === 0) failures.push('the files have no figure in common');

  const undecided = judged.filter(({ outcome }) => outcome === 'inconclusive');
  return {
    failures,
    doubts: [...doubts, ...undecided.map((change) => `${describe(change)}, but ${whyUndecided(change)}`)],
  };
}

export function gateAnswer(comparison: Comparison, threshold: number): string {
  const { failures, doubts } = objectionsOf(comparison, threshold, true);
  const firstOf = ([first, ...others]: readonly string[]): string =>
    `${first!.replace(/\.$/, '')}${others.length === 0 ? '' : ` (and ${others.length} more)`}.`;

  const gate = `The gate of ${percent(threshold)}`;
  if (failures.length > 0) return `${gate} fails: ${firstOf(failures)}`;
  if (doubts.length > 0) return `${gate} needs more runs: ${firstOf(doubts)}`;
  return `${gate} passes: no regression of that size in ${counted(comparison.changes.length, 'figure')}.`;
}

export function reportGate(
  comparison: Comparison,
  threshold: number,
  out: (line: string) => void,
  terminal: TerminalSize = PIPE,
): number {
  const { failures, doubts } = objectionsOf(comparison, threshold, terminal.isTerminal);
  const width = Math.min(terminal.columns, PIPE.columns);

  out('');
  for (const doubt of doubts) out(wrapWords(printableCell(`undecided: ${doubt}`), width, '  '));
  for (const failure of failures) out(paragraph(printableCell(`FAILED: ${failure}`), terminal, '  '));
  if (failures.length > 0) return ExitCode.FAILED;

  if (doubts.length > 0) {
    out(wrapWords(ADVICE, width, '  '));
    return ExitCode.TRY_AGAIN;
  }

  out(`passed: no regression above ${percent(threshold)} in ${counted(comparison.changes.length, 'figure')}`);
  return ExitCode.OK;
}
