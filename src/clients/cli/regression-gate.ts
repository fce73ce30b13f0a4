/** `--threshold` of `mete bench compare` and `mete load compare`: their last lines, and their exit code. */
import { counted } from '../../base/counted.js';
import { invalid } from '../../base/errors.js';
import { printableCell } from '../../base/printable.js';
import { type Change, type Comparison, judgeChange, type Judgement } from '../../sim/report/regression.js';
import { ExitCode } from './report-error.js';
import { wrapWords } from './table.js';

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
  return `the ${before.length} and ${after.length} runs vary too much`;
}

const ADVICE =
  'inconclusive: repeat both sides in turn, on a quiet machine. Collect the files of each side in a directory, ' +
  'at least three, and compare the directories.';

export function reportGate(
  { changes, faults, doubts }: Comparison,
  threshold: number,
  out: (line: string) => void,
): number {
  const judged = changes.map((change) => ({ ...change, ...judgeChange(change, threshold, changes.length) }));
  const undecided = judged.filter(({ outcome }) => outcome === 'inconclusive');
  const allDoubts = [...doubts, ...undecided.map((change) => `${describe(change)}, but ${whyUndecided(change)}`)];

  const failures = [...faults, ...judged.filter(({ outcome }) => outcome === 'failed').map(describe)];
  if (changes.length + faults.length === 0) failures.push('the files have no figure in common');

  out('');
  for (const doubt of allDoubts) out(wrapWords(printableCell(`undecided: ${doubt}`), 80, '  '));
  for (const failure of failures) out(printableCell(`FAILED: ${failure}`));
  if (failures.length > 0) return ExitCode.FAILED;

  if (allDoubts.length > 0) {
    out(wrapWords(ADVICE, 80, '  '));
    return ExitCode.TRY_AGAIN;
  }

  out(`passed: no regression above ${percent(threshold)} in ${counted(changes.length, 'figure')}`);
  return ExitCode.OK;
}
