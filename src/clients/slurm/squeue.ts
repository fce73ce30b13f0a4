/** squeue: lists waiting and running jobs, and on request those that have ended lately. */
import { submitterOf } from '../../protocol/job-records.js';
import { CLUSTER_NAME, connect, readJobs, withJobUser } from './cluster.js';
import type { SlurmCommand } from './command.js';
import { printDependency } from './dependencies.js';
import { UNKNOWN_JOB } from './errors.js';
import { columnsOf, type Field, fieldOf, type FieldValue, printRows, sortRows } from './formats.js';
import { compressHosts } from './hostlist.js';
import {
  accountOf,
  isActive,
  type JobRow,
  labelOf,
  outputPathOf,
  partitionOf,
  printTres,
  readJobIds,
  readStates,
  rowFilterOf,
  rowsWithIds,
  type State,
  STATES,
  usersOf,
} from './job-rows.js';
import { momentOr } from './moments.js';
import { printGres } from './nodes.js';
import type { Options } from './options.js';
import { SQUEUE_OPTIONS, SQUEUE_VARIABLES } from './squeue-options.js';
import { printSize, printSpan } from './values.js';

/** How long jobs are listed after their end. */
export const MIN_JOB_AGE_SECONDS = 300;

export const NONE = '(null)';
const label =
  (name: string, absent = NONE) =>
  (row: JobRow): string =>
    labelOf(row, name) ?? absent;

const gpusIn =
  (option: string) =>
  (row: JobRow): string =>
    labelOf(row, option)?.replace(/^/, 'gres:gpu:') ?? 'N/A';

export function startOf({ started, job }: JobRow): number | null {
  return started ?? job.planned_start;
}

/** Of an active job: when its time limit ends. */
export function endOf(row: JobRow): number | null {
  const start = startOf(row);
  return row.ended ?? (start === null || row.timeLimit === null ? null : start + row.timeLimit);
}

function hostsOrReason({ state, reason, hosts }: JobRow): string {
  return state === 'PENDING' || reason !== 'None' ? `(${reason})` : compressHosts(hosts);
}

function timeLeft({ timeLimit: limit, elapsed }: JobRow): string {
  return printSpan(limit === null ? null : limit - elapsed, true);
}

function gresOf({ job }: JobRow): string {
  return printGres(job.resources).replace(/^(?=.)/, 'gres:') || 'N/A';
}

const FIELDS: readonly Field<JobRow>[] = [
  ['i', 'jobarrayid', 'JOBID', ({ id }) => id],
  ['A', 'jobid', 'JOBID', ({ number }) => number],
  ['F', 'arrayjobid', 'ARRAY_JOB_ID', ({ job }) => job.number],
  ['K', 'arraytaskid', 'ARRAY_TASK_ID', ({ index }) => index ?? 'N/A'],
  ['j', 'name', 'NAME', ({ job }) => job.display_name],
  ['u', 'username', 'USER', ({ job }) => submitterOf(job)],
  ['U', 'userid', 'UID', label('uid', 'N/A')],
  ['a', 'account', 'ACCOUNT', (row) => accountOf(row) ?? NONE],
  ['P', 'partition', 'PARTITION', partitionOf],
  ['q', 'qos', 'QOS', label('qos', 'normal')],
  ['t', 'statecompact', 'ST', ({ state }) => STATES[state]],
  ['T', 'state', 'STATE', ({ state }) => state],
  ['r', 'reason', 'REASON', ({ reason }) => reason],
  ['R', 'reasonlist', 'NODELIST(REASON)', hostsOrReason],
  ['N', 'nodelist', 'NODELIST', ({ hosts }) => compressHosts(hosts)],
  ['B', 'batchhost', 'EXEC_HOST', ({ hosts }) => hosts[0] ?? 'n/a'],
  ['n', 'reqnodes', 'REQ_NODES', label('nodelist', '')],
  ['x', 'excnodes', 'EXC_NODES', label('exclude', '')],
  ['Y', 'schednodes', 'SCHEDNODES', () => NONE],
  ['v', 'reservation', 'RESERVATION', () => NONE],
  ['D', 'numnodes', 'NODES', ({ nodes }) => nodes],
  ['C', 'numcpus', 'CPUS', ({ cpus }) => cpus],
  ['c', 'mincpus', 'MIN_CPUS', label('cpus-per-task', '1')],
  [
    'm',
    'minmemory',
    'MIN_MEMORY',
    (row) =>
      printSize(
        Number(labelOf(row, 'mem-per-cpu') ?? (row.job.all_memory === true ? 0 : row.job.resources['mem']) ?? 0),
      ),
  ],
  ['d', 'mintmpdisk', 'MIN_TMP_DISK', ({ job }) => job.resources['disk'] ?? 0],
  ['b', 'tres-per-node', 'TRES_PER_NODE', gresOf],
  ['f', 'feature', 'FEATURES', label('constraint')],
  ['M', 'timeused', 'TIME', ({ elapsed }) => printSpan(elapsed, true)],
  ['l', 'timelimit', 'TIME_LIMIT', ({ timeLimit }) => printSpan(timeLimit, true)],
  ['L', 'timeleft', 'TIME_LEFT', timeLeft],
  ['V', 'submittime', 'SUBMIT_TIME', ({ job }) => momentOr(job.created, '')],
  ['S', 'starttime', 'START_TIME', (row) => momentOr(startOf(row), 'N/A')],
  ['e', 'endtime', 'END_TIME', (row) => momentOr(endOf(row), row.state === 'PENDING' ? 'N/A' : 'NONE')],
  ['E', 'dependency', 'DEPENDENCY', ({ job, state }) => (state === 'PENDING' && printDependency(job)) || NONE],
  ['Q', 'prioritylong', 'PRIORITY', ({ job }) => job.priority],
  ['p', 'priority', 'PRIORITY', ({ job }) => job.priority],
  ['y', 'nice', 'NICE', ({ job }) => job.nice ?? 0],
  ['k', 'comment', 'COMMENT', label('comment')],
  ['w', 'wckey', 'WCKEY', label('wckey')],
  ['o', 'command', 'COMMAND', label('command')],
  ['Z', 'workdir', 'WORK_DIR', ({ job }) => job.chdir ?? NONE],
  ['', 'numtasks', 'TASKS', label('tasks', '1')],
  ['', 'tres-alloc', 'TRES_ALLOC', printTres],
  ['', 'exit_code', 'EXIT_CODE', ({ exitCode, signal }) => exitCode * 256 + signal],
  ['', 'restartcnt', 'RESTART_COUNT', ({ restarts }) => restarts],
  ['', 'stdout', 'STDOUT', (row) => outputPathOf(row, 'stdout') ?? NONE],
  ['', 'stderr', 'STDERR', (row) => outputPathOf(row, 'stderr') ?? NONE],
  ['', 'cluster', 'CLUSTER', () => CLUSTER_NAME],
  ['', 'gres', 'TRES_PER_NODE', gresOf],
  ['', 'tres', 'TRES_ALLOC', printTres],
  ['', 'tres-per-job', 'TRES_PER_JOB', gpusIn('gpus')],
  ['', 'tres-per-task', 'TRES_PER_TASK', gpusIn('gpus-per-task')],
  ['', 'cpus-per-task', 'CPUS_PER_TASK', label('cpus-per-task', '1')],
  ['', 'maxcpus', 'MAX_CPUS', ({ cpus }) => cpus],
  ['', 'maxnodes', 'MAX_NODES', ({ nodes }) => nodes],
  ['', 'nodes', 'NODELIST', ({ hosts }) => compressHosts(hosts)],
  ['', 'pendingtime', 'PENDING_TIME', ({ started, job }) => Math.floor((started ?? Date.now() / 1000) - job.created)],
  ['', 'requeue', 'REQUEUE', ({ job }) => Number(job.requeue)],
  ['', 'stdin', 'STDIN', () => '/dev/null'],
  ['G', 'groupid', 'GROUP', label('gid', 'N/A')],
  ['g', 'groupname', 'GROUP', label('gid', 'N/A')],
  ['h', 'oversubscribe', 'OVER_SUBSCRIBE', ({ job }) => (job.exclusive ? 'NO' : 'OK')],
  ['W', 'licenses', 'LICENSES', () => NONE],
];

export const fieldOfJob = (row: JobRow, name: string): FieldValue => fieldOf(FIELDS, 1, name)[3](row);

/** Rows that do not wait in the queue come after those that do. */
function positionOf({ state, job }: JobRow): number {
  return (state === 'PENDING' ? job.position : undefined) ?? Number.MAX_SAFE_INTEGER;
}

function standardFormat(options: Options): string {
  if (options.has('only-job-state')) return '%.18i %.2t';
  if (options.has('start')) return '%.18i %.9P %.8j %.8u %.2t %.19S %.6D %20Y %R';
  return `%.18i %.9P %.8j %.8u ${options.has('long') ? '%.8T %.10M %.9l' : '%.2t %.10M'} %.6D %R`;
}

export const squeue: SlurmCommand = {
  usage: '[OPTION…]',
  options: SQUEUE_OPTIONS,
  variables: SQUEUE_VARIABLES,
  async run({ options, operands }, context) {
    const columns = columnsOf(FIELDS, options, standardFormat(options));
    const named = readJobIds([...(options.list('jobs') ?? []), ...operands]);
    const ids = named.length === 0 ? undefined : named;
    const words = options.list('states') ?? (options.has('start') ? ['PD'] : ['PD', 'R', 'CG']);
    const states: readonly State[] = readStates(words);
    const hasEnded = states.some((state) => !isActive({ state }));
    const since = Date.now() / 1000 - MIN_JOB_AGE_SECONDS;
    const user = usersOf(options, await withJobUser(connect(context), context.environment));
    const filters = { name: options.list('name'), user, role: options.list('account') };
    const period = ids !== undefined ? {} : hasEnded ? { since } : { active: true as const };
    const number = ids?.map((id) => id.number);
    const request = connect(context);
    const jobs = await readJobs(request, { number, ...filters, ...period }, context.environment);
    const rows = rowsWithIds(jobs, ids, options.has('array'))
      .filter(rowFilterOf(options))
      .filter(({ state, ended }) => states.includes(state) && (ids !== undefined || (ended ?? since) >= since));
    // Scripts wait until this fails, as it does once Slurm has forgotten the job.
    if (rows.length === 0 && ids?.length === 1 && (await readJobs(request, { number, since })).length === 0) {
      context.err(`slurm_load_jobs error: ${UNKNOWN_JOB}`);
      return 1;
    }

    // Slurm's priorities decide its order. Here shares and durations do, too, so the queue orders equal rows.
    const isDefault = !options.has('sort') && !options.has('start');
    const tierOf = ({ job }: JobRow): number => (isDefault ? job.priority + (job.nice ?? 0) : 0);
    rows.sort((a, b) => tierOf(b) - tierOf(a) || positionOf(a) - positionOf(b) || b.job.priority - a.job.priority);
    const keys = options.list('sort') ?? (options.has('start') ? ['S'] : ['P', 't']);
    context.write(printRows(columns, sortRows(FIELDS, rows, keys), options, context.environment['SLURM_TIME_FORMAT']));
    return 0;
  },
};
