/** `--threshold` of `mete bench compare` and `mete load compare`: their last lines, and their exit code. */
import { counted } from '../../base/counted.js';
import { invalid } from '../../base/errors.js';
import { printableCell } from '../../base/printable.js';
import { type Change, type Comparison, isBeyondNoise, worsening } from '../../sim/report/regression.js';
import { ExitCode } from './report-error.js';

export const THRESHOLD_HELP =
  'exit with 1 if a run has failed, or a figure is worse than in the first file by more than this, as 20%, and beyond the noise';

/** Returns a share. A bare number could be a share, a percentage or a factor. Throws MeteError. */
export function readThreshold(text: string): number {
  if (/^\d+(\.\d+)? ?%$/.test(text)) return parseFloat(text) / 100;
  throw invalid('--threshold', text, 'it is not a percentage', 'write it as 20%');
}

const percent = (share: number): string => `${Number((100 * share).toFixed(1))}%`;

export function reportGate({ changes, faults }: Comparison, threshold: number, out: (line: string) => void): number {
  const worse = changes.filter((change) => worsening(change) > threshold);
  const describe = (change: Change): string => `${change.name} is ${percent(worsening(change))} worse`;
  const failures = [...faults, ...worse.filter(isBeyondNoise).map(describe)];
  if (changes.length + faults.length === 0) failures.push('the files have no figure in common');

  out('');
  for (const change of worse) if (!isBeyondNoise(change)) out(printableCell(`within the noise: ${describe(change)}`));
  for (const failure of failures) out(printableCell(`FAILED: ${failure}`));
  if (failures.length > 0) return ExitCode.FAILED;

  out(`passed: no regression above ${percent(threshold)} in ${counted(changes.length, 'figure')}`);
  return ExitCode.OK;
}
