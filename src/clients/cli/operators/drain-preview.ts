/** What a drain does to the tasks of an agent: which move, which start again elsewhere, and which are lost. */
import { timeBetween } from '../../../base/duration.js';
import { FATES, fateCounts } from '../../columns/jobs.js';
import type { DrainView } from '../../../protocol/job-responses.js';
import type { CommandContext } from '../context.js';
import { findJob } from '../jobs/managed/requests.js';
import { type MasterClient, unlessNotFound } from '../master-client.js';
import { shortTaskId } from '../object-text.js';
import { printableCell, printTable, wrapWords } from '../table.js';

const MAX_TASKS = 20;
/** The least time between two lines of progress. */
const PROGRESS_MS = 5_000;

/** Null if the master no longer knows the agent. */
export async function readDrain(request: MasterClient, agentId: string): Promise<DrainView | null> {
  return (await unlessNotFound(request(`/drains/${encodeURIComponent(agentId)}`))) as DrainView | null;
}

/** The lines that follow the name of the agent; tasks that are lost come first. */
export function previewText({ tasks }: DrainView, { terminal }: CommandContext): string {
  if (tasks.length === 0) return '';
  const sorted = FATES.flatMap(([fate]) => tasks.filter((task) => task.fate === fate));
  const rows = sorted
    .slice(0, MAX_TASKS)
    .map(({ task_id: id, name, fate }) => [terminal.isTerminal ? shortTaskId(id) : id, name, fate]);
  const more = tasks.length > MAX_TASKS ? [`and ${tasks.length - MAX_TASKS} more`] : [];
  const counts = fateCounts(tasks).map((line) => wrapWords(line, terminal.columns, '  '));
  return ['', '', printTable(['ID', 'NAME', 'FATE'], rows, terminal), ...more, '', ...counts].join('\n');
}

/** Returns a function that prints now and then what a drain waits for. */
export function progressPrinter(request: MasterClient, agentId: string, context: CommandContext): () => Promise<void> {
  let printed = '';
  let lookedMs = performance.now();
  return async () => {
    if (performance.now() - lookedMs < PROGRESS_MS) return;
    lookedMs = performance.now();
    const { tasks = [], deadline = null } = (await readDrain(request, agentId)) ?? {};
    const moving = tasks.find(({ fate }) => fate === 'MOVES')?.job ?? null;
    const job = moving === null ? null : await findJob(request, moving);
    const why = job === null ? '' : `; ${job.name}: ${job.message || 'its replacement is not healthy yet'}`;
    const line = `${tasks.length === 1 ? '1 task is' : `${tasks.length} tasks are`} left${why}`;
    if (line === printed || tasks.length === 0) return;
    printed = line;
    const left = job === null || deadline === null ? '' : `; killed in ${timeBetween(Date.now(), deadline * 1000)}`;
    context.err(`mete: ${printableCell(line)}${left}`);
  };
}
