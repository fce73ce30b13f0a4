/** `mete jobs` and `mete job NAME`: the jobs that the master looks after. */
import { timeBetween } from '../../../../base/duration.js';
import { integer } from '../../../../platform/settings/value-types.js';
import {
  endOf,
  hasEnded,
  healthyText,
  inOrder,
  provenTitle,
  restartsText,
  screenState,
  shownState,
  specFacts,
} from '../../../columns/jobs.js';
import type { RangeObstacle, RunView } from '../../../../protocol/job-responses.js';
import { clientOf, type ShowFlags } from '../../client-flags.js';
import type { CommandContext } from '../../context.js';
import { listJobs } from '../../lookup/job-list.js';
import { jobCalled } from '../../lookup/job-tasks.js';
import { shortIdsAmong } from '../../../columns/ids.js';
import { ageText, clockText, factLines, timeText } from '../../object-text.js';
import { printableCell, printTable, type TerminalSize, wrapWords } from '../../table.js';
import { missingTasks } from '../../tasks/task-table.js';
import { progressText } from './describe.js';
import { type JobSummary, type JobView, nameOfJob, readJob } from './requests.js';

export interface ShowJobFlags extends ShowFlags {
  readonly all?: boolean;
  readonly queue?: boolean;
  readonly limit?: string;
  readonly offset?: string;
}

/** Instances that `mete job` shows. */
const SHOWN_INSTANCES = 50;
/** Of the one-time jobs that have ended, a terminal shows the last few of the last day. */
const RECENT_JOBS = 10;
const RECENT_SECONDS = 86_400;
/** The jobs that are read for a terminal without `--all` or `--limit`. */
const TERMINAL_JOBS = 1000;

const COUNT = integer({ min: 0, max: Number.MAX_SAFE_INTEGER });

function untilText(seconds: number): string {
  return `in ${timeBetween(Date.now(), seconds * 1000, Math.round)}`;
}

function startText({ planned_start: start = null, promised }: JobSummary): string {
  return start === null ? '' : `${untilText(start)} (${promised === true ? 'promised' : 'estimate'})`;
}

/** JSON has the state that tables show. The master does not send FAILING. */
function withShownState(job: JobSummary): object {
  return { ...job, state: shownState(job) };
}

function lastRunText({ last_run: run }: JobSummary): string {
  return run === null ? '' : `${run.state} ${ageText(run.ended ?? run.started ?? 0)}`;
}

function instancesText(job: JobSummary): string {
  if (job.state === 'SCHEDULED') return job.last_run === null ? '' : `last ${lastRunText(job).toLowerCase()} ago`;
  return job.service && job.healthy < job.running ? `${progressText(job)}, ${job.healthy} healthy` : progressText(job);
}

/** A terminal has no room for messages in the table, so they follow it; columns that say nothing are left out. */
function jobTable(jobs: readonly JobSummary[], terminal: TerminalSize): string {
  if (!terminal.isTerminal) {
    const rows = jobs.map((job) => [
      job.name,
      shownState(job),
      progressText(job),
      job.role,
      ageText(job.created),
      String(job.healthy),
      job.last_run?.state ?? '',
      job.next_run === null ? '' : clockText(job.next_run),
      job.message,
      String(job.priority ?? 0),
      typeof job.planned_start === 'number' ? clockText(job.planned_start) : '',
    ]);
    const head = [
      'NAME',
      'STATE',
      'INSTANCES',
      'ROLE',
      'AGE',
      'HEALTHY',
      'LAST RUN',
      'NEXT RUN',
      'MESSAGE',
      'PRIORITY',
      'START',
    ];
    return printTable(head, rows, terminal);
  }
  const all: readonly (readonly [title: string, cell: (job: JobSummary) => string])[] = [
    ['#', ({ position }) => String(position ?? '')],
    ['NAME', ({ name }) => name],
    ['DISPLAY NAME', (job) => job.display_name ?? ''],
    ['STATE', screenState],
    ['INSTANCES', (job) => instancesText(job) + restartsText(job)],
    ['PRIORITY', ({ priority = 0 }) => (priority === 0 ? '' : String(priority))],
    ['START', startText],
    ['NEXT RUN', ({ next_run: next }) => (next === null ? '' : untilText(next))],
    ['ROLE', ({ role }) => role],
    ['AGE', ({ created }) => ageText(created)],
  ];
  const columns = all.filter(([, cell]) => jobs.some((job) => !['', '*'].includes(cell(job))));
  const rows = jobs.map((job) => columns.map(([, cell]) => cell(job)));
  const table = printTable(
    columns.map(([title]) => title),
    rows,
    terminal,
  );
  return (
    table +
    messageLines(
      jobs.map(({ name, message }) => [name, message]),
      terminal,
    )
  );
}

function messageLines(messages: readonly (readonly [of: string, text: string])[], terminal: TerminalSize): string {
  const lines = messages.filter(([, text]) => text !== '').map(([of, text]) => printableCell(`${of}: ${text}`));
  return lines.length === 0 ? '' : `\n\n${lines.map((line) => wrapWords(line, terminal.columns, '  ')).join('\n')}`;
}

function activeAndRecent(jobs: readonly JobSummary[]): JobSummary[] {
  const isOver = (job: JobSummary): boolean => hasEnded(job) && !job.service && job.schedule === null;
  const recent = jobs.filter((job) => isOver(job) && endOf(job) > Date.now() / 1000 - RECENT_SECONDS);
  const shown = new Set(recent.slice(0, RECENT_JOBS));
  return jobs.filter((job) => !isOver(job) || shown.has(job));
}

export async function showJobs(words: readonly string[], flags: ShowJobFlags, context: CommandContext): Promise<void> {
  const request = clientOf(flags, context);
  const search = words.join(' ');
  const offset = COUNT.read(flags.offset ?? '0', '--offset');
  const limit = flags.limit === undefined ? undefined : COUNT.read(flags.limit, '--limit');
  const isQueue = flags.queue === true;
  const isSelection = isQueue || search !== '' || offset > 0 || limit !== undefined;
  const isBrief = context.terminal.isTerminal && flags.all !== true && flags.json !== true;

  const response = await listJobs(request, {
    search,
    isQueue,
    offset,
    limit: limit ?? (isBrief ? TERMINAL_JOBS : undefined),
  });
  if (flags.json === true) {
    context.out(JSON.stringify({ ...response, jobs: response.jobs.map(withShownState) }, null, 2));
    return;
  }
  const isEmpty = response.jobs.length === 0 && context.terminal.isTerminal;
  const all = isQueue ? response.jobs : inOrder(response.jobs);
  const shown = isBrief && !isSelection ? activeAndRecent(all) : all;
  if (isEmpty)
    context.err(`mete: ${isSelection ? 'no job matches' : 'there are no jobs; docs/run/services.md has examples'}`);
  else context.out(jobTable(shown, context.terminal));

  const past = search !== '' && !isQueue && all.length === 0 ? await jobCalled(request, search) : null;
  if (past?.archived === true) context.err(`mete: the history has a job with this name; see mete job ${past.name}`);

  const next = offset + all.length;
  const later = Math.max(0, (response.total ?? 0) - next);
  const ended = all.length - shown.length;
  // The master lists ended jobs last, so all that follow one have ended, too.
  if (ended > 0) context.err(`mete: ${ended + later} more ended earlier; mete jobs --all lists them`);
  else if (later > 0) context.err(`mete: ${later} more; add words to filter them, or --offset ${next}`);

  if (response.missing !== undefined) {
    const fact = `agents have tasks or volumes of jobs that the restored backup lacks: ${response.missing.join(', ')}`;
    const text = printableCell(`mete: ${fact}; submit them again to take those back`);
    context.err(wrapWords(text, context.terminal.columns, '  '));
  }

  // After a failover, the state of running instances is unknown at first.
  const isUnknown = response.jobs.some(({ state }) => state === 'STARTING' || state === 'UPDATING');
  const missing = isUnknown ? await missingTasks(request) : null;
  if (missing !== null) context.err(`mete: ${missing}`);
}

function runTable(runs: readonly RunView[], terminal: TerminalSize): string {
  const rows = runs.map(({ state, scheduled, started, ended, count, message }) => [
    clockText(scheduled ?? started ?? 0),
    count > 1 ? `${count} × ${state}` : state,
    started === null ? '' : timeBetween(started * 1000, ended === null ? Date.now() : ended * 1000),
    message || (scheduled === null ? 'started by a user' : ''),
  ]);
  return printTable(['RUN', 'STATE', 'TIME', 'MESSAGE'], rows, terminal);
}

function instanceTable({ instances, service, spec }: JobView, terminal: TerminalSize): string {
  const hasHealth = service || spec.health !== undefined;
  const shortId = shortIdsAmong(instances.flatMap(({ agent_id: id }) => id ?? []));
  const rows = instances.map((instance) => {
    const { index, state, retry, started = null, ended = null } = instance;
    return [
      String(index),
      retry === null ? state : `${state} ${timeBetween(Date.now(), retry * 1000, Math.ceil)}`,
      ...(hasHealth ? [healthyText(instance)] : []),
      instance.task_id ?? '',
      shortId(instance.agent_id ?? ''),
      started === null ? '' : `${ageText(started)} ago`,
      started === null ? '' : timeBetween(started * 1000, ended === null ? Date.now() : ended * 1000),
      String(instance.failures),
      instance.message,
    ];
  });
  const health = hasHealth ? ['HEALTHY'] : [];
  const head = ['INDEX', 'STATE', ...health, 'TASK', 'AGENT', 'STARTED', 'TIME', 'FAILURES', 'MESSAGE'];
  return printTable(head, rows, terminal);
}

function versionTable({ versions = [], spec }: JobView, terminal: TerminalSize): string {
  const hasPrincipals = versions.some(({ deployed_by: by }) => typeof by === 'string');
  const rows = versions.map(({ revision, healthy, replaced, fields, deployed_by: by }) => [
    String(revision),
    healthy ? 'yes' : 'no',
    replaced === null ? 'current' : `${ageText(replaced)} ago`,
    fields.join(', '),
    by ?? '',
  ]);
  const head = ['REVISION', provenTitle(spec).toUpperCase(), 'REPLACED', 'DIFFERS IN'];
  return printTable(hasPrincipals ? [...head, 'DEPLOYED BY'] : head, rows, terminal);
}

const OBSTACLE_TEXTS: Partial<Record<RangeObstacle, string>> = {
  count: 'it has at most 100 instances',
  resources: 'it has the resource disk',
  files: 'one of its files is called tasks',
  requeue: 'requeue is false',
  timeout: 'its timeout is below one second',
  duration: 'its duration is below one second',
  env: 'env sets a variable of the index',
  secrets: 'secrets sets a variable of the index',
};

/** Whether the indices of an array share tasks, or why not. */
function rangesText(job: JobView): string {
  const { count, service, succeeded, range_obstacle: obstacle, range_size: size = 1 } = job;
  if (count <= 1 || service || obstacle === undefined) return '';
  if (obstacle !== null) return `not used: ${OBSTACLE_TEXTS[obstacle] ?? `it has the field ${obstacle}`}`;
  if (size > 1) return `up to ${size} indices in a task`;

  // The size says nothing about a job that has ended: a restarted master does not know it.
  return succeeded === 0 || hasEnded(job) ? '' : 'not used now: the commands are too slow, or their agents too old';
}

export async function showJob(text: string, flags: ShowJobFlags, context: CommandContext): Promise<void> {
  const { out, terminal } = context;
  const request = clientOf(flags, context);
  const job = await readJob(request, await nameOfJob(request, text), flags.json === true ? 1_000_000 : SHOWN_INSTANCES);
  if (flags.json === true) return out(JSON.stringify(withShownState(job), null, 2));
  const { name, instances, instances_total: total, next_run: next, runs, versions = [], volumes = [] } = job;
  out(
    factLines(
      [
        ['Job', name],
        ['Number', job.number ? String(job.number) : ''],
        ['Display name', job.display_name ?? ''],
        ['State', terminal.isTerminal ? screenState(job) : shownState(job)],
        ['Message', job.message],
        ['Instances', job.state === 'SCHEDULED' ? String(job.count) : instancesText(job) + restartsText(job)],
        ['Next run', next === null ? '' : `${clockText(next)} (${untilText(next)})`],
        ['Archived', job.archived === true ? 'the history keeps its results, but not its command' : ''],
        ...specFacts(job.spec).filter(([title]) => job.archived !== true || title !== 'Restart'),
        ['Ranges', rangesText(job)],
        ['Role', job.role],
        ['Principal', job.principal ?? ''],
        ['Framework', job.framework_id ?? ''],
        ['Version', job.archived === true ? '' : String(job.version)],
        ['Created', timeText(job.created)],
        ['Changed', timeText(job.changed)],
      ],
      terminal,
    ),
  );
  if (terminal.isTsv === true) return;
  if (runs.length > 0) out(`\n${runTable(runs, terminal)}`);
  if (versions.length > 1) out(`\n${versionTable(job, terminal)}`);
  const withRivals = [...volumes, ...(job.rival_volumes ?? [])].sort((a, b) => a.index - b.index);
  const shortId = shortIdsAmong(withRivals.map(({ agent_id: id }) => id));
  const volumeRows = withRivals.map(({ index, id, agent_id: agent }) => [String(index), id, shortId(agent)]);
  if (volumes.length > 0) out(`\n${printTable(['INDEX', 'VOLUME', 'AGENT'], volumeRows, terminal)}`);
  if (instances.length > 0) out(`\n${instanceTable(job, terminal)}`);
  const hidden = total - instances.length;
  if (hidden > 0) context.err(`mete: ${hidden} more instances; mete job ${name} --json lists them`);
}
