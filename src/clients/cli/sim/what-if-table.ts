/** What frameworks hold and are offered in a simulated cluster, with and without changes. */
import { valueText } from '../../../charts/units.js';
import type { Forecast } from '../../../sim/workloads/what-if.js';
import { fitsTerminal, formatTable, printableCell, type TerminalSize } from '../table.js';

const UNITS = ['cpus', 'MB', 'gpus'];

/** `3 cpus, 512 MB`; a dash if empty. */
function amountsText(amounts: Float64Array | undefined): string {
  const parts = [...(amounts ?? [])].flatMap((amount, i) => {
    return amount === 0 ? [] : [`${Number(amount.toFixed(1))} ${UNITS[i]!}`];
  });
  return parts.length === 0 ? '–' : parts.join(', ');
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
  return formatTable(
    head,
    frameworks.flatMap(({ name, role, now, runs }) => [
      [`${name} (${role})`],
      ['  allocated', ...runs.map(() => now)],
      ['  offered', ...runs.map(({ offered }) => offered)],
      [`  ${time}`, ...runs.map(({ later }) => later)],
    ]),
  );
}
