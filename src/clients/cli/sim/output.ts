/** Simulation results as tables: a comparison of policies, and the roles if there is one policy. */
import { counted } from '../../../base/counted.js';
import type { GroupResult } from '../../../sim/workloads/measure.js';
import { countAgents } from '../../../sim/workloads/model/amounts.js';
import type { SimulationResult } from '../../../sim/workloads/simulate-workload.js';
import type { Workload } from '../../../sim/workloads/model/workload.js';
import { jobMetricsOf, type Metric, metricsOf, spanText } from './metrics.js';
import { paragraph, resultTable } from '../result-text.js';
import type { TerminalSize } from '../table.js';

/** Maximum roles to print, sorted by wait time. */
const ROLES_SHOWN = 20;

const percent = (share: number | null | undefined): string =>
  share === null || share === undefined ? '–' : `${(share * 100).toFixed(share < 0.0995 && share > 0 ? 1 : 0)} %`;

function sizeOf({ agents, frameworks }: Workload): string {
  return `${counted(countAgents(agents), 'agent')}, ${counted(frameworks.length, 'framework')}`;
}

/** The terminal output. */
export function printResults(
  workload: Workload,
  results: readonly SimulationResult[],
  notes: readonly string[],
  terminal: TerminalSize,
): string {
  const parts = [
    paragraph(`${workload.name}: ${sizeOf(workload)}, ${counted(results[0]!.submitted, 'task')}`, terminal),
  ];
  for (const metrics of [metricsOf(results), jobMetricsOf(results)]) {
    if (metrics.length > 0) parts.push(overview(results, metrics, terminal));
  }
  parts.push(results.length === 1 ? rolesTable(results[0]!.roles, terminal) : sharesTable(results, terminal));
  parts.push(...notes.map((note) => paragraph(note, terminal)));
  return parts.join('\n\n');
}

const FORMATTERS: Readonly<Record<Metric['unit'], (value: number) => string>> = {
  ms: spanText,
  share: percent,
  index: (value) => value.toFixed(3),
  factor: (value) => value.toFixed(1),
  count: String,
};

function overview(results: readonly SimulationResult[], metrics: readonly Metric[], terminal: TerminalSize): string {
  const rows = results.map((result) => {
    const cells = metrics.map(({ unit, valueOf }) => {
      const value = valueOf(result);
      return value === null ? '–' : FORMATTERS[unit](value);
    });
    return [result.label, ...cells];
  });
  return resultTable(['policy', ...metrics.map(({ title }) => title)], rows, terminal);
}

function rolesTable(roles: readonly GroupResult[], terminal: TerminalSize): string {
  const shown = [...roles].sort((a, b) => b.waitingMs.p99 - a.waitingMs.p99).slice(0, ROLES_SHOWN);
  const rows = shown.map(({ name, ended, waitingMs: { p50, p90, p99 }, meanShare, lastShare }) => {
    return [name, String(ended), ...[p50, p90, p99].map(spanText), percent(meanShare), percent(lastShare)];
  });
  const table = resultTable(['role', 'tasks', 'wait p50', 'p90', 'p99', 'mean share', 'at the end'], rows, terminal);
  const rest = roles.length - shown.length;
  return rest > 0 ? `${table}\n${moreRoles(rest)}` : table;
}

/** Shares of roles by policy, sorted by their difference. */
function sharesTable(results: readonly SimulationResult[], terminal: TerminalSize): string {
  const rows = results[0]!.roles.map(({ name }, i) => {
    return { name, shares: results.map(({ roles }) => roles[i]!.meanShare) };
  });
  const spread = ({ shares }: { shares: number[] }): number => Math.max(...shares) - Math.min(...shares);
  const shown = rows.sort((a, b) => spread(b) - spread(a)).slice(0, ROLES_SHOWN);
  const table = resultTable(
    ['mean share of', ...results.map(({ label }) => label)],
    shown.map(({ name, shares }) => [name, ...shares.map(percent)]),
    terminal,
  );
  return rows.length > shown.length ? `${table}\n${moreRoles(rows.length - shown.length)}` : table;
}

function moreRoles(count: number): string {
  return `… and ${count} more roles (--json prints all)`;
}
