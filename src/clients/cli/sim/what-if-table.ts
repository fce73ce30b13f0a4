/** What frameworks hold and are offered in a simulated cluster, with and without changes. */
import { counted } from '../../../base/counted.js';
import { valueText } from '../../../charts/units.js';
import type { Forecast } from '../../../sim/workloads/what-if.js';
import { resultTable } from '../result-text.js';
import { fitsTerminal, formatTable, printableCell, type TerminalSize } from '../table.js';

const UNITS = ['cpus', 'MB', 'gpus'];

/** `3 cpus, 512 MB`; a dash if empty. */
function amountsText(amounts: Float64Array | undefined): string {
  const parts = [...(amounts ?? [])].flatMap((amount, i) => {
    return amount === 0 ? [] : [`${Number(amount.toFixed(1))} ${UNITS[i]!}`];
  });
  return parts.length === 0 ? '–' : parts.join(', ');
}

/** The framework whose resources differ most: with the changes against without them, or else from now. */
export function whatIfAnswer(before: readonly Forecast[], after: readonly Forecast[] | null, afterMs: number): string {
  const time = `In ${valueText(afterMs, 'ms')}`;
  const frameworks = (after ?? before).map(({ name, now, later }, at) => {
    const other = after === null ? now : before[at]?.later;
    const gap = [...later].map((amount, kind) => Math.abs(amount - (other?.[kind] ?? 0)));
    return { name, gap, own: amountsText(later), other: amountsText(other) };
  });

  const differing = frameworks.filter(({ own, other }) => own !== other);
  const [most] = differing.sort((a, b) => b.gap[0]! - a.gap[0]! || b.gap[1]! - a.gap[1]!);
  if (most === undefined)
    return `${time}, no framework holds other resources than ${after === null ? 'now' : 'without the changes'}.`;

  const [own, other] = [most.own, most.other].map((text) => (text === '–' ? 'nothing' : text));
  const more =
    differing.length === 1
      ? ''
      : ` ${counted(differing.length - 1, 'other framework differs', 'other frameworks differ')} less.`;
  return `${time}, ${most.name} holds ${own}; ${after === null ? 'now it holds' : 'without the changes it would hold'} ${other}.${more}`;
}

/** One line for each framework; several if the terminal is too narrow for that. `after`: null if nothing is changed. */
export function whatIfTable(
  before: readonly Forecast[],
  after: readonly Forecast[] | null,
  afterMs: number,
  terminal: TerminalSize,
): string {
  const time = `in ${valueText(afterMs, 'ms')}`;
  const frameworks = (after ?? before).map((changed, i) => {
    const runs = after === null ? [changed] : [before[i], changed];
    return {
      name: printableCell(changed.name),
      role: printableCell(changed.role),
      now: amountsText(changed.now),
      runs: runs.map((run) => ({ offered: amountsText(run?.offered), later: amountsText(run?.later) })),
    };
  });
  if (frameworks.length === 0) return 'No frameworks: none is subscribed and none was added (--add-framework).';
  const changed = after === null ? [] : ['changed: offered', `changed: ${time}`];
  const wide = formatTable(
    ['framework', 'role', 'allocated', 'offered', time, ...changed],
    frameworks.map(({ name, role, now, runs }) => [name, role, now, ...runs.flatMap((of) => [of.offered, of.later])]),
  );
  if (fitsTerminal(wide, terminal)) return wide;
  const head = after === null ? ['framework', 'resources'] : ['framework', 'unchanged', 'changed'];
  return resultTable(
    head,
    frameworks.flatMap(({ name, role, now, runs }) => [
      [`${name} (${role})`],
      ['  allocated', ...runs.map(() => now)],
      ['  offered', ...runs.map(({ offered }) => offered)],
      [`  ${time}`, ...runs.map(({ later }) => later)],
    ]),
    terminal,
  );
}
