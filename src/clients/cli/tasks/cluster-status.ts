/** `mete status` without an object: resources, agents, frameworks and the latest failures of the cluster. */
import { hostPort } from '../../../base/host-port.js';
import { resourceText } from '../../columns/column.js';
import { frameworkState } from '../../columns/frameworks.js';
import type { FrameworkJson, OverviewJson } from '../../../protocol/master-responses.js';
import type { CommandContext } from '../context.js';
import type { MasterClient } from '../master-client.js';
import { shortIdsAmong } from '../../columns/ids.js';
import { factLines, timeText } from '../object-text.js';
import { printTable } from '../table.js';
import { searchTasks } from '../../common/task-lists.js';
import { FAILED, taskTable } from './task-table.js';

const MAX_FRAMEWORKS = 10;

/** `3 active, 1 draining`, without zeros. */
function countText(counts: Readonly<Record<string, number>>): string {
  const shown = Object.entries(counts).filter(([, count]) => count > 0);
  return shown.map(([name, count]) => `${count} ${name.replace(/^TASK_/, '').toLowerCase()}`).join(', ') || 'none';
}

function frameworkTable(frameworks: readonly FrameworkJson[], { terminal }: CommandContext): string {
  if (frameworks.length === 0 || terminal.isTsv === true) return '';
  const shown = frameworks.slice(0, MAX_FRAMEWORKS);
  const shortId = shortIdsAmong(frameworks.map(({ id }) => id));
  const rows = shown.map((framework) => [
    terminal.isTerminal ? shortId(framework.id) : framework.id,
    framework.name,
    frameworkState(framework),
    String(framework.tasks.TASK_RUNNING ?? 0),
    resourceText(framework.used_resources),
  ]);
  const title = shown.length < frameworks.length ? ` (${shown.length} of ${frameworks.length})` : '';
  return `\n\nFrameworks${title}:\n${printTable(['ID', 'NAME', 'STATE', 'RUNNING', 'USED'], rows, terminal)}`;
}

export async function showCluster(
  request: MasterClient,
  flags: { readonly json?: boolean },
  context: CommandContext,
): Promise<void> {
  const overview = (await request('/overview')) as OverviewJson;
  if (flags.json === true) return context.out(JSON.stringify(overview, null, 2));
  const used = Object.entries(overview.resources)
    .filter(([, { total }]) => total > 0)
    .map(([name, { total, allocated }]) => `${name} ${allocated} of ${total}`);
  const facts = factLines(
    [
      ['Cluster', overview.cluster],
      ['Master', hostPort(overview.hostname, overview.port)],
      ['Version', overview.mete_version],
      ['Elected', timeText(overview.elected_time)],
      ['Agents', countText(overview.agents)],
      ['Tasks', countText(overview.tasks)],
      ['Used', used.join(', ')],
    ],
    context.terminal,
  );
  const failed = await searchTasks(request, 'completed', { state: FAILED });
  context.out(facts + frameworkTable(overview.frameworks, context) + taskTable('Latest failures', failed, context));
}
