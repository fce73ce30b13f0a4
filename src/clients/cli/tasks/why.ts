/** `mete why`: why a job, framework, task or role waits for resources, as the master explains it. */
import { invalid, MeteError } from '../../../base/errors.js';
import { parseIndices } from '../../../base/index-set.js';
import type { InstanceView } from '../../../protocol/job-responses.js';
import { resourceText } from '../../columns/column.js';
import { demandText } from '../../columns/frameworks.js';
import { frameworkOfInstance } from '../../columns/jobs.js';
import { backoffText, explainJob, otherReasons } from '../../common/explain-job.js';
import type { ExplanationJson, PlanJson } from '../../../protocol/master-responses.js';
import { clientOf, type ShowFlags } from '../client-flags.js';
import type { CommandContext } from '../context.js';
import { jobLine } from '../jobs/managed/describe.js';
import { type JobView, readJob } from '../jobs/managed/requests.js';
import { findObject } from '../lookup/find-object.js';
import { jobCalled, jobInsteadOfTask } from '../lookup/job-tasks.js';
import { type MasterClient, unlessNotFound } from '../master-client.js';
import { shortIdsAmong } from '../../columns/ids.js';
import { printableCell, printTable, wrapWords } from '../table.js';

/** Number of agents printed; `--json` has all that the master lists. */
const MAX_AGENTS = 5;
/** Number of instances of a job that are looked at, each with a request. */
const MAX_INSTANCES = 50;

/** Text lines are not wider, so that they stay readable. */
const MAX_WIDTH = 80;

/** The query for the framework, task or role that a text names. Throws MeteError. */
async function queryFor(request: MasterClient, text: string): Promise<URLSearchParams> {
  const object = await findObject(request, ['framework', 'task', 'role'], text).catch((error: unknown) => {
    if (!(error instanceof MeteError) || error.code !== 'NOT_FOUND') throw error;

    const { field, value, reason, hint } = error;
    const withJobs = hint.replace(/^see /, 'see mete jobs, ');
    throw new MeteError('NOT_FOUND', { field: `job, ${field}`, value, reason, hint: withJobs });
  });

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
    return printTable(
      ['REASON', 'TEXT'],
      reasons.map(({ reason, text }) => [reason, text]),
      terminal,
    );
  }
  const width = Math.min(terminal.columns, MAX_WIDTH);
  const sections = [wrapWords(printableCell(summary), width)];
  const waits = demandText(plan?.request === undefined ? demand : demand.filter(({ id }) => id === plan.request));
  if (waits !== '') sections.push(wrapWords(`It waits for ${printableCell(waits)}.`, width));
  if (plan !== undefined) sections.push(printPlan(plan, width));
  if (forecast !== undefined) sections.push(wrapWords(`Forecast: ${printableCell(forecast.text)}.`, width));
  const lines = otherReasons(explanation).map((text) => wrapWords(`- ${printableCell(text)}`, width, '  '));
  if (lines.length > 0) sections.push(['Also:', ...lines].join('\n'));
  if (agents.length > 0) {
    const hosts = new Set(agents.map(({ hostname }) => hostname));
    const shortId = shortIdsAmong(agents.map(({ id }) => id));
    const rows = agents.slice(0, MAX_AGENTS).map(({ id, hostname, free, text }) => {
      const name = hosts.size === agents.length ? hostname : `${terminal.isTerminal ? shortId(id) : id} (${hostname})`;
      return [name, resourceText(free), text];
    });
    const table = printTable(['AGENT', 'FREE', 'NOT OFFERED'], rows, terminal);
    sections.push(`Agents with the most free resources:\n${table}`);
  }
  return sections.join('\n\n');
}

/** Null if the master does not know the task. */
async function explainTask(
  request: MasterClient,
  job: JobView,
  instance: InstanceView,
): Promise<ExplanationJson | null> {
  const framework = frameworkOfInstance(job, instance);
  if (framework === null || instance.task_id === null) return null;

  const query = new URLSearchParams({ framework, task: instance.task_id });
  return (await unlessNotFound(request(`/why?${query.toString()}`))) as ExplanationJson | null;
}

/** The preemptions that the first instances of a job have notice of. */
async function noticesOf(request: MasterClient, name: string): Promise<string[]> {
  const job = await readJob(request, name, MAX_INSTANCES);
  const notices: string[] = [];
  for (const instance of job.instances) {
    if (instance.state !== 'RUNNING' && instance.state !== 'STOPPING') continue;
    const found = await explainTask(request, job, instance).catch(() => null);
    if (found?.reasons.some(({ reason }) => reason === 'preemption') === true) notices.push(found.summary);
  }
  return notices;
}

interface JobIndex {
  readonly job: JobView;
  /** Absent: the job has no instances yet. */
  readonly instance: InstanceView | undefined;
}

/** What `sweep.7` names; null if there is no such job, or it lacks the index. */
async function jobIndexOf(request: MasterClient, text: string): Promise<JobIndex | null> {
  const [, name, digits] = /^([\w-]+)\.(\d+)$/.exec(text) ?? [];
  const named = name === undefined ? null : await jobCalled(request, name).catch(() => null);
  if (named === null) return null;
  const index = Number(digits);
  const job = await readJob(request, named.name, named.instances_total);
  const instance = job.instances.find((one) => one.index === index);
  const hasIndex = parseIndices(job.spec.indices ?? '')?.includes(index) ?? index < job.count;
  return instance !== undefined || hasIndex ? { job, instance } : null;
}

/** Explains an instance by its state, which is newer than its tasks. Null: it waits for what its job waits for. */
async function explainInstance(request: MasterClient, { job, instance }: JobIndex): Promise<ExplanationJson | null> {
  if (instance === undefined || instance.state === 'WAITING') return null;
  const { index, state, message, retry } = instance;
  const name = `Instance ${job.name}.${index}`;
  const explanation = (reason: string, text: string): ExplanationJson => {
    const summary = `${name} ${text}${message === '' ? '' : `: ${message.replace(/\.$/, '')}`}.`;
    const held = retry !== null && job.spec.hold === true ? [{ reason: 'job', text: job.message }] : [];
    return { summary, reasons: [{ reason, text }, ...held], agents: [] };
  };
  if (retry !== null) return explanation('backoff', backoffText(retry, Date.now()));
  const ofTask = state === 'CANCELLED' ? null : await explainTask(request, job, instance);
  return ofTask ?? explanation('demand-met', `does not wait for resources; it is ${state}`);
}

export async function explainWaiting(text: string, flags: ShowFlags, context: CommandContext): Promise<void> {
  if (text === '') throw invalid('job, framework, task or role', text, 'it is empty', 'give an id or a name');
  const request = clientOf(flags, context);
  const show = (found: ExplanationJson): void =>
    context.out(flags.json === true ? JSON.stringify(found, null, 2) : printExplanation(found, context));
  const index = await jobIndexOf(request, text);
  const ofInstance = index === null ? null : await explainInstance(request, index);
  if (ofInstance !== null) return show(ofInstance);
  const job = index?.job ?? (await jobInsteadOfTask(request, text));
  if (job !== null && flags.json !== true && context.terminal.isTsv !== true) {
    const print = (line: string): void => context.out(wrapWords(line, Math.min(context.terminal.columns, MAX_WIDTH)));
    print(jobLine(job));
    if (job.running > 0) for (const line of await noticesOf(request, job.name)) print(line);
    if (job.waiting === 0 || job.framework_id === null) return;
    context.out('');
  }

  if (job === null || job.framework_id === null) {
    return show((await request(`/why?${(await queryFor(request, text)).toString()}`)) as ExplanationJson);
  }
  const explanation = await explainJob(request, job, Date.now()).catch((error: unknown) => {
    if (!(error instanceof MeteError) || error.code !== 'NOT_FOUND' || error.facts.kind === 'NO_SUCH_JOB') throw error;

    const reason = 'you may view the job, but not the framework of its principal';
    throw new MeteError('FORBIDDEN', { field: 'job', value: job.name, reason, hint: 'see the ACL view_frameworks' });
  });
  show(explanation);
}
