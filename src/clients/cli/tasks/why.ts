/** `mete why`: why a job, framework, task or role waits for resources, as the master explains it. */
import { timeBetween } from '../../../base/duration.js';
import { MeteError } from '../../../base/errors.js';
import { parseIndices } from '../../../base/index-set.js';
import { resourceText } from '../../columns/column.js';
import { demandText } from '../../columns/frameworks.js';
import type { ExplanationJson, PlanJson, ReasonJson } from '../../../protocol/master-responses.js';
import { type ClientFlags, clientOf } from '../client-flags.js';
import type { CommandContext } from '../context.js';
import { jobLine } from '../jobs/managed/describe.js';
import { readJob } from '../jobs/managed/requests.js';
import { findObject } from '../lookup/find-object.js';
import { jobCalled, jobInsteadOfTask } from '../lookup/job-tasks.js';
import type { ClusterObject } from '../lookup/records.js';
import type { MasterClient } from '../master-client.js';
import { shortId } from '../object-text.js';
import { printableCell, printTable, wrapWords } from '../table.js';

export interface WhyFlags extends ClientFlags {
  readonly json?: boolean;
}

/** Number of agents printed; `--json` has all that the master lists. */
const MAX_AGENTS = 5;
/** Number of instances of a job that are looked at, each with a request. */
const MAX_INSTANCES = 50;

/** Text lines are not wider, so that they stay readable. */
const MAX_WIDTH = 80;

function queryOf(object: ClusterObject<'framework' | 'task' | 'role'>): URLSearchParams {
  if (object.kind !== 'task') return new URLSearchParams({ [object.kind]: object.id });
  return new URLSearchParams({ task: object.id, framework: object.record.framework_id });
}

function printPlan({ text, waits_for: waitsFor, earlier }: PlanJson, width: number): string {
  const list = (title: string, items: readonly string[]): string[] => {
    const lines = items.map((item) => wrapWords(`- ${printableCell(item)}`, width, '  '));
    return lines.length === 0 ? [] : [title, ...lines];
  };
  const start = wrapWords(`Planned start: ${printableCell(text)}.`, width);
  return [start, ...list('It comes after:', waitsFor), ...list('It would start:', earlier)].join('\n');
}

function printExplanation(explanation: ExplanationJson, { terminal }: CommandContext): string {
  const { summary, demand = [], plan, forecast, reasons, agents } = explanation;
  if (terminal.isTsv === true) {
    return printTable(['REASON', 'TEXT'], reasons.map(({ reason, text }) => [reason, text]), terminal);
  }
  const width = Math.min(terminal.columns, MAX_WIDTH);
  const sections = [wrapWords(printableCell(summary), width)];
  const waits = demandText(plan?.request === undefined ? demand : demand.filter(({ id }) => id === plan.request));
  if (waits !== '') sections.push(wrapWords(`It waits for ${printableCell(waits)}.`, width));
  if (plan !== undefined) sections.push(printPlan(plan, width));
  if (forecast !== undefined) sections.push(wrapWords(`Forecast: ${printableCell(forecast.text)}.`, width));
  const others = reasons.filter(({ text }) => !summary.includes(text.replace(/^it /, '')));
  const lines = others.map(({ text }) => wrapWords(`- ${printableCell(text)}`, width, '  '));
  if (lines.length > 0) sections.push(['Also:', ...lines].join('\n'));
  if (agents.length > 0) {
    const hosts = new Set(agents.map(({ hostname }) => hostname));
    const rows = agents.slice(0, MAX_AGENTS).map(({ id, hostname, free, text }) => {
      const name = hosts.size === agents.length ? hostname : `${terminal.isTerminal ? shortId(id) : id} (${hostname})`;
      return [name, resourceText(free), text];
    });
    const table = printTable(['AGENT', 'FREE', 'NOT OFFERED'], rows, terminal);
    sections.push(`Agents with the most free resources:\n${table}`);
  }
  return sections.join('\n\n');
}

/** The preemptions that the first instances of a job have notice of. */
async function noticesOf(request: MasterClient, name: string): Promise<string[]> {
  const { instances, framework_id: framework } = await readJob(request, name, MAX_INSTANCES);
  const notices: string[] = [];
  for (const { task_id: task, state } of instances) {
    if (task === null || framework === null || (state !== 'RUNNING' && state !== 'STOPPING')) continue;
    const query = new URLSearchParams({ framework, task });
    const found = (await request(`/why?${query.toString()}`).catch(() => null)) as ExplanationJson | null;
    if (found?.reasons.some(({ reason }) => reason === 'preemption') === true) notices.push(found.summary);
  }
  return notices;
}

/** What a job does that needs no resources now. It may have got them since its state was printed. */
async function progressOf(request: MasterClient, name: string): Promise<ReasonJson | null> {
  const { instances, waiting } = await readJob(request, name, MAX_INSTANCES);
  const [next] = instances.filter(({ retry }) => retry !== null).sort((a, b) => a.retry! - b.retry!);
  if (next !== undefined) {
    const left = timeBetween(Date.now(), Math.max(Date.now(), next.retry! * 1000), Math.ceil);
    return { reason: 'backoff', text: `instance ${next.index} is in its backoff for another ${left}` };
  }
  const starting = instances.find(({ state }) => state === 'STARTING');
  const reason = 'demand-met';
  if (starting !== undefined) return { reason, text: `has its resources: instance ${starting.index} is starting` };
  return waiting === 0 ? { reason, text: 'no longer waits' } : null;
}

/** `sweep` for `sweep.7`, if that job has this index; else null. An index that waits or is in a range is no task. */
async function jobOfIndex(request: MasterClient, text: string): Promise<string | null> {
  const [, name, index] = /^([\w-]+)\.(\d+)$/.exec(text) ?? [];
  const job = name === undefined ? null : await jobCalled(request, name);
  if (job === null) return null;
  const hasIndex = parseIndices(job.spec.indices ?? '')?.includes(Number(index)) ?? Number(index) < job.count;
  return hasIndex ? job.name : null;
}

export async function explainWaiting(text: string, flags: WhyFlags, context: CommandContext): Promise<void> {
  const request = clientOf(flags, context);
  const job = await jobInsteadOfTask(request, text);
  if (job !== null && flags.json !== true && context.terminal.isTsv !== true) {
    const print = (line: string): void => context.out(wrapWords(line, Math.min(context.terminal.columns, MAX_WIDTH)));
    print(jobLine(job));
    if (job.running > 0) for (const line of await noticesOf(request, job.name)) print(line);
    if (job.waiting === 0 || job.framework_id === null) return;
    context.out('');
    const { parallelism = Infinity } = job.spec;
    if (job.running >= parallelism) return print(`Job ${job.name} waits: its parallelism is ${parallelism}.`);
  }
  const found = findObject(request, ['framework', 'task', 'role'], job?.framework_id ?? text);
  const object = await found.catch(async (error: unknown) => {
    if (!(error instanceof MeteError) || error.code !== 'NOT_FOUND') throw error;
    const array = await jobOfIndex(request, text);
    if (array !== null) return array;
    const { field, value, reason, hint } = error;
    const withJobs = hint.replace(/^see /, 'see mete jobs, ');
    throw new MeteError('NOT_FOUND', { field: `job, ${field}`, value, reason, hint: withJobs });
  });
  if (typeof object === 'string') return explainWaiting(object, flags, context);
  const query = queryOf(object);
  // Jobs share a framework: what another job waits for is of no interest.
  if (job !== null) {
    query.set('request', job.request_id);
    query.set('request_role', job.role);
  }
  let explanation = (await request(`/why?${query.toString()}`)) as ExplanationJson;
  // The framework of jobs leaves the roles that are forbidden to it. That is a result of the wait, not its cause.
  if (job !== null && object.kind === 'framework' && object.record.roles?.length === 0 && job.message !== '') {
    const reasons = [{ reason: 'not-subscribed', text: job.message }];
    explanation = { ...explanation, summary: `Job ${job.name} waits: ${job.message}.`, reasons };
  }
  if (job !== null && explanation.reasons[0]?.reason === 'demand-met') {
    const progress = await progressOf(request, job.name);
    if (progress !== null) {
      const summary = `Job ${job.name} ${progress.reason === 'backoff' ? 'waits: ' : ''}${progress.text}.`;
      explanation = { ...explanation, summary, reasons: [progress] };
    }
  }
  context.out(flags.json === true ? JSON.stringify(explanation, null, 2) : printExplanation(explanation, context));
}
