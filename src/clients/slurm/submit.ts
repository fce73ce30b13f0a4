/** Translates the options of sbatch and srun into a job, and submits it. */
import { resolve } from 'node:path';
import { MAX_DURATION_MS } from '../../allocator/demand/demand-checks.js';
import { defined } from '../../base/defined.js';
import { INDICES_HINT, parseIndices } from '../../base/index-set.js';
import { MAX_NICE } from '../../protocol/job-limits.js';
import type { JobSummary } from '../../protocol/job-responses.js';
import { DEFAULT_MEM_LABEL } from '../../protocol/messages/default-mem-label.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import { submitOnce } from '../cli/jobs/managed/submit-once.js';
import type { MasterClient } from '../cli/master-client.js';
import { type Allocation, allocationOf } from './allocation.js';
import { checkClusters, withJobUser } from './cluster.js';
import { dependenciesOf, type Follower, isSingleton } from './dependencies.js';
import { asText, type Environment, jobEnvironment, jobRole, jobUser } from './environment.js';
import { malformed, refused, SlurmError } from './errors.js';
import { PROCESSOR_OPTIONS } from './job-options.js';
import { readMoment } from './moments.js';
import { readNodes } from './nodes.js';
import { plainNumerals } from './numerals.js';
import { MEMORY_OPTIONS, Options } from './options.js';
import { countOf, DAY, readInteger, readSignal, readTimeLimit, sizeOf } from './values.js';

/** The master names it by its number. */
export type NewJob = Omit<JobSpec, 'name'>;

/** Between SIGTERM and SIGKILL, as Slurm's default. */
export const KILL_WAIT_SECONDS = 30;
const DEFAULT_WARNING_SECONDS = '60';
const DEFAULT_NICE = '100';
const TIME_HINT = `write at most ${MAX_DURATION_MS / 1000 / DAY} days, or UNLIMITED`;

/** Options that the job keeps as labels `slurm.NAME`, for squeue and sacct. */
const LABELLED = [
  'comment',
  'qos',
  'wckey',
  'constraint',
  'cpus-per-task',
  'gpus',
  'gpus-per-task',
  'nodelist',
  'exclude',
];

/** Reads `--array 1-9:2%3`. */
function arrayOf(text: string): { indices: number[]; fields: Pick<JobSpec, 'indices' | 'parallelism'> } {
  const [, listed = '', limit = '0'] = /^\[?([^%\]]*)\]?(?:%(\d{1,10}))?$/.exec(plainNumerals(text)) ?? [];
  const indices = parseIndices(listed);
  if (indices === null) throw refused('--array', text, INDICES_HINT);
  const isLimited = Number(limit) > 0 && Number(limit) < indices.length;
  return { indices, fields: { indices: listed, ...(isLimited ? { parallelism: Number(limit) } : {}) } };
}

/** Reads `--signal [B:]SIGNAL[@SECONDS]`. */
function warningOf(text: string): NonNullable<JobSpec['warning']> {
  const [, flags = '', signal = '', seconds = DEFAULT_WARNING_SECONDS] =
    /^(?:([BR]{1,2}):)?(\w+)(?:@(\d{1,5}))?$/i.exec(plainNumerals(text)) ?? ['', '', text];
  return { signal: readSignal(signal), before: `${seconds}secs`, target: /b/i.test(flags) ? 'command' : 'steps' };
}

export function niceOf(nice: string, option = '--nice'): number {
  return readInteger(option, nice || DEFAULT_NICE, -MAX_NICE, MAX_NICE, malformed);
}

/** A time limit as the duration of a job; null: there is none. */
export function durationOf(option: string, text: string): string | null {
  const limit = readTimeLimit(text, option);
  if ((limit ?? 0) * 1000 > MAX_DURATION_MS) throw refused(option, text, TIME_HINT);
  return limit === null ? null : `${limit}secs`;
}

/** The fields that need no knowledge of the cluster. */
function plainFieldsOf(options: Options, environment: Environment): NewJob {
  const read = <T>(name: string, reader: (text: string) => T): T | undefined =>
    options.has(name) ? reader(options.get(name)!) : undefined;
  const duration = read('time', (text) => durationOf('--time', text)) ?? undefined;
  const begin = read('begin', (text) => readMoment('--begin', text, Date.now() / 1000, true));
  const exclusive = options.get('exclusive');
  if (exclusive) throw refused('--exclusive', exclusive, 'only whole nodes are supported; omit the value');
  const user = jobUser(environment);
  const requeue = options.lastOf('requeue', 'no-requeue');
  return defined({
    chdir: resolve(options.get('chdir') ?? '.'),
    umask: process.umask().toString(8).padStart(3, '0'),
    // Agents replace root as they do for `mete run`.
    user: user === 'root' ? undefined : user,
    role: jobRole(options, environment),
    nice: read('nice', niceOf) || undefined,
    duration,
    killTimeout: `${KILL_WAIT_SECONDS}secs`,
    warning: read('signal', warningOf),
    notBefore: begin === undefined ? undefined : new Date(begin * 1000).toISOString(),
    exclusive: exclusive === undefined ? undefined : true,
    hold: options.has('hold') || undefined,
    requeue: requeue === 'no-requeue' ? false : undefined,
    unreachable: requeue === 'requeue' ? 'replace' : undefined,
  });
}

/** With a fixed number of nodes and no number of tasks, Slurm starts a task for each requested thread. */
function withImpliedTasks(options: Options): Options {
  const [, nodes] = /^(\d+)(?:-\1)?$/.exec(options.get('nodes') ?? '') ?? [];
  const factors = PROCESSOR_OPTIONS.flatMap((name) => countOf(options, name) ?? []);
  if (nodes === undefined || factors.length === 0 || options.lastOf('ntasks', 'ntasks-per-node')) return options;

  const tasks = factors.reduce((product, factor) => product * factor, Number(nodes));
  return new Options([...options.given, ['ntasks', String(tasks)]]);
}

/** Refuses the options that only a job on one node can meet. */
function checkOneNode(options: Options): void {
  if (options.has('array')) throw refused('--array', options.get('array')!, 'its members must fit on one node');
  if (!/^(?:off|no)$/i.test(options.get('no-kill') ?? 'off')) {
    throw new SlurmError('option --no-kill is not supported: a job cannot go on without one of its nodes');
  }
}

/** A job that may have several nodes holds them with a gang, whose first instance runs the script. */
function gangOf({ nodes, fields }: Allocation): NewJob {
  if (fields.tasks !== undefined) return { gang: true, firstOnly: true };

  return nodes === 1 ? {} : { count: nodes, gang: true, maxPerAgent: 1, firstOnly: true };
}

async function chainFieldsOf(options: Options, follower: Follower, request: MasterClient): Promise<NewJob> {
  const dependency = options.get('dependency') ?? '';
  if (dependency === '') return {};

  const stop = /^yes$/i.test(options.get('kill-on-invalid-dep') ?? '') ? { stopIfUnmet: true } : {};
  return { ...(await dependenciesOf(dependency, follower, request)), afterOnce: true, ...stop };
}

export interface Submission {
  readonly options: Options;
  /** The name without `--job-name`. */
  readonly defaultName: string;
  /** What `scontrol show job` prints as the command. */
  readonly command: string | undefined;
  readonly environment: Environment;
}

/** The job without its program and output. Throws SlurmError. */
export async function jobOf(submission: Submission, request: MasterClient): Promise<NewJob> {
  const { defaultName, command } = submission;
  const options = withImpliedTasks(submission.options);
  checkClusters(options);
  const environment = await withJobUser(request, submission.environment);
  const plain = plainFieldsOf(options, environment);
  const displayName = options.get('job-name') || defaultName;
  const array = options.has('array') ? arrayOf(options.get('array')!) : null;
  const allocation = allocationOf(options, await readNodes(request));
  const { nodes, tasks = nodes, partition } = allocation;
  if (nodes > 1) checkOneNode(options);

  const follower = { isArray: array !== null, namesakes: { name: [displayName], user: [jobUser(environment)] } };
  const given = Object.fromEntries(LABELLED.map((name) => [name, options.get(name) || undefined]));
  if (options.lastOf(...MEMORY_OPTIONS) === 'mem-per-cpu')
    given['mem-per-cpu'] = String(sizeOf(options, 'mem-per-cpu'));
  const ids = { uid: process.getuid?.(), gid: process.getgid?.() };
  const ofMemory =
    options.lastOf(...MEMORY_OPTIONS) === undefined ? { [DEFAULT_MEM_LABEL.key]: DEFAULT_MEM_LABEL.value } : {};
  const labels = asText({ ...given, ...ids, partition, tasks, nodes: allocation.likelyNodes, command });
  return {
    displayName,
    ...plain,
    ...allocation.fields,
    ...array?.fields,
    ...gangOf(allocation),
    ...(await chainFieldsOf(options, follower, request)),
    ...jobEnvironment(options, allocation, array?.indices ?? null, environment),
    labels: {
      ...Object.fromEntries(Object.entries(labels).map(([name, value]) => [`slurm.${name}`, value])),
      ...ofMemory,
    },
  };
}

export async function submit(
  request: MasterClient,
  job: NewJob,
  options: Options,
): Promise<JobSummary & { number: number }> {
  const singleton = isSingleton(options.get('dependency') ?? '') ? '&singleton' : '';
  const summary = (await submitOnce(request, job, singleton)) as JobSummary & { number: number };

  // The instances of the job are its nodes, and a user of Slurm has not set maxPerAgent.
  const { shortage = null } = summary;
  if (shortage === null) return summary;
  const suitable = `${shortage.limit === 'max_per_agent' ? shortage.room : 'fewer'} that are suitable`;
  return {
    ...summary,
    warning: `it needs ${job.count ?? job.tasks?.minAgents} nodes, and the cluster has ${suitable}`,
  };
}
