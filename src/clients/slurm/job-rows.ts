/** The records of jobs as the rows of squeue, sacct and scontrol: one for a job, or one for each member of an array. */
import { resolve } from 'node:path';
import { ownValue } from '../../base/fields.js';
import { parseIndices, printIndices } from '../../base/index-set.js';
import { accountName, ownUser } from '../../base/own-user.js';
import type { EndCause, InstanceRecord, JobRecord, WaitReason } from '../../protocol/job-records.js';
import { type Environment, jobUser } from './environment.js';
import { refused } from './errors.js';
import { expandHosts } from './hostlist.js';
import { type Amounts, DEFAULT_PARTITION } from './nodes.js';
import type { Options } from './options.js';
import { fillPattern, printSize } from './values.js';

/** With their abbreviations. */
export const STATES = {
  PENDING: 'PD',
  RUNNING: 'R',
  COMPLETING: 'CG',
  COMPLETED: 'CD',
  FAILED: 'F',
  CANCELLED: 'CA',
  TIMEOUT: 'TO',
  OUT_OF_MEMORY: 'OOM',
  NODE_FAIL: 'NF',
  PREEMPTED: 'PR',
} as const;
export type State = keyof typeof STATES;

/** States that filters may name, and that no job has here. */
const OTHER_STATES = `SUSPENDED S CONFIGURING CF BOOT_FAIL BF DEADLINE DL RESIZING RS RESV_DEL_HOLD RD REQUEUED RQ
  REQUEUE_FED RF REQUEUE_HOLD RH REVOKED RV SIGNALING SI SPECIAL_EXIT SE STAGE_OUT SO STOPPED ST`.split(/\s+/);

const STATE_OF_CAUSE: Partial<Record<EndCause, State>> = {
  timeout: 'TIMEOUT',
  memory: 'OUT_OF_MEMORY',
  preempted: 'PREEMPTED',
  lost: 'NODE_FAIL',
};

export const NEVER_SATISFIED = 'DependencyNeverSatisfied';

const WAIT_REASONS: Readonly<Record<WaitReason, string>> = {
  permission: 'InvalidAccount',
  release: 'JobHeldUser',
  time: 'BeginTime',
  backoff: 'BeginTime',
  jobs: 'Dependency',
  'failed-jobs': NEVER_SATISFIED,
  'larger-agents': 'PartitionConfig',
  resources: 'Resources',
  parallelism: 'JobArrayTaskLimit',
};

const END_REASONS: Partial<Record<State, string>> = {
  TIMEOUT: 'TimeLimit',
  OUT_OF_MEMORY: 'OutOfMemory',
  NODE_FAIL: 'NodeDown',
  PREEMPTED: 'Preempted',
};

/** What Slurm reports as the signal of a job whose output cannot be opened. */
const LAUNCH_FAILURE = 53;

export interface JobRow {
  readonly job: JobRecord;
  /** `7`, `7_2`, or for members that have not started `7_[3-9%2]`. */
  readonly id: string;
  readonly number: number;
  /** `2` or `3-9%2`; null outside of arrays. */
  readonly index: string | null;
  readonly state: State;
  readonly reason: string;
  readonly hosts: readonly string[];
  readonly nodes: number;
  readonly cpus: number;
  /** What it has or had on each node, if that depends on the node. Otherwise one entry for all nodes together. */
  readonly sizes: readonly Amounts[];
  readonly started: number | null;
  readonly ended: number | null;
  /** In seconds. */
  readonly elapsed: number;
  /** In seconds. */
  readonly timeLimit: number | null;
  readonly exitCode: number;
  readonly signal: number;
  readonly restarts: number;
  /** Why its command was never started; else empty. */
  readonly launchFailure: string;
}

export function isActive({ state }: Pick<JobRow, 'state'>): boolean {
  return state === 'PENDING' || state === 'RUNNING' || state === 'COMPLETING';
}

export function isArray({ indices, count, gang }: JobRecord): boolean {
  return indices !== null || (count > 1 && !gang);
}

/** An instance that starts counts as running: some clients take CONFIGURING for an end. */
function stateOf(job: JobRecord, instance: InstanceRecord | undefined): State {
  switch (instance?.state) {
    case undefined:
    case 'WAITING':
      return job.ended === null ? 'PENDING' : 'CANCELLED';
    case 'STARTING':
    case 'RUNNING':
    case 'UNREACHABLE':
      return 'RUNNING';
    case 'STOPPING':
      return 'COMPLETING';
    case 'SUCCEEDED':
      return 'COMPLETED';
    case 'CANCELLED':
      return 'CANCELLED';
    case 'FAILED':
      return (instance.cause === null ? undefined : STATE_OF_CAUSE[instance.cause]) ?? 'FAILED';
  }
}

/** The least that a job needs on so many nodes together. As in Slurm, the memory 0 stands for all. */
export function requestedBy({ resources, tasks, all_memory: hasAll }: JobRecord, nodes: number): Amounts {
  const amounts = Object.entries({ cpus: 1, ...resources, ...(hasAll === true ? { mem: 0 } : {}) }).map(
    ([name, amount]) => {
      const ofNodes = nodes * (name === 'cpus' ? Math.ceil(amount) : amount);
      return [name, Math.max(ofNodes, (tasks?.count ?? 0) * (ownValue(tasks?.resources, name) ?? 0))] as const;
    },
  );
  return Object.fromEntries(amounts);
}

function totalOf(sizes: readonly Amounts[], name: string): number {
  return sizes.reduce((sum, size) => sum + Math.ceil(ownValue(size, name) ?? 0), 0);
}

function waitReasonOf({ waits_for: cause, exceeds_quota: exceedsQuota }: JobRecord): string {
  if (cause === 'larger-agents' && exceedsQuota === true) return 'AssociationResourceLimit';
  return cause === null ? 'None' : WAIT_REASONS[cause];
}

/** Until the scheduler has chosen the nodes for a job's `tasks`, their number is the estimate of its submission. */
function nodesOf({ gang, count, labels }: JobRecord, hasNodes: boolean): number {
  if (!gang) return 1;
  return hasNodes ? count : Math.max(count, Number(labels['slurm.nodes']) || 1);
}

/** `instances`: those on its nodes; the first runs the script. */
function rowOf(job: JobRecord, index: string | null, instances: readonly InstanceRecord[]): JobRow {
  const [first] = instances;
  const state = stateOf(job, first);
  const run = state === 'PENDING' ? undefined : first;
  const isOver = !isActive({ state });
  const ended = isOver ? (run?.ended ?? job.ended ?? job.created) : null;
  const started = state === 'PENDING' ? null : (run?.started ?? ended ?? Date.now() / 1000);
  const hasNotStarted = state === 'FAILED' && run?.cause === 'setup';
  const signal = state === 'FAILED' ? (hasNotStarted ? LAUNCH_FAILURE : (run?.signal ?? 0)) : 0;
  const ofExit = signal === 0 ? 'NonZeroExitCode' : 'JobLaunchFailure';
  const failure = job.description_lost === true && run?.task_id === null ? 'LostInRestore' : ofExit;
  const isUnmet = state === 'CANCELLED' && (first ?? job).unmet === true;
  const ofEnd = isUnmet ? NEVER_SATISFIED : (END_REASONS[state] ?? 'None');
  const other = instances.some((one) => one.state === 'UNREACHABLE') ? 'NodeDown' : ofEnd;

  // Several instances of a gang of `mete run` may share a node.
  const allHosts = run === undefined ? [] : instances.flatMap(({ host }) => host ?? []);
  const hosts = job.gang && job.labels['slurm.partition'] === undefined ? [...new Set(allHosts)] : allHosts;
  const nodes = nodesOf(job, run !== undefined);
  const sizes = run?.resources === undefined ? [requestedBy(job, nodes)] : instances.map((one) => one.resources ?? {});
  return {
    job,
    id: index === null ? String(job.number) : `${job.number}_${/^\d+$/.test(index) ? index : `[${index}]`}`,
    number: first?.number ?? job.number,
    index,
    state,
    reason: state === 'PENDING' ? waitReasonOf(job) : state === 'FAILED' ? failure : other,
    hosts,
    nodes: hosts.length < allHosts.length ? hosts.length : nodes,
    cpus: totalOf(sizes, 'cpus'),
    sizes,
    started,
    ended,
    elapsed: started === null ? 0 : Math.floor(ended ?? Date.now() / 1000) - Math.floor(started),
    timeLimit: run?.time_limit === undefined ? job.time_limit : run.time_limit,
    exitCode: state === 'FAILED' && signal === 0 ? (run?.exit_code ?? 1) : 0,
    signal,
    restarts: first?.restarts ?? 0,
    launchFailure: hasNotStarted ? run.message : '',
  };
}

/** Whether a member is selected, by its index and its own number. */
type MemberFilter = (index: number, number: number | null) => boolean;

/** Members that have not started share a row, unless `isEach`. */
export function rowsOf(job: JobRecord, isEach = false, isSelected: MemberFilter = () => true): JobRow[] {
  const instances = job.instances.toSorted((a, b) => a.index - b.index);
  if (!isArray(job)) return [rowOf(job, null, instances)];
  const begun = instances.filter(({ index, number }) => isSelected(index, number));
  const unstarted = (parseIndices(job.unstarted) ?? []).filter((index) => isSelected(index, null));
  const limit = job.parallelism === null || unstarted.length === 1 ? '' : `%${job.parallelism}`;
  const rest = isEach || unstarted.length === 0 ? unstarted.map(String) : [printIndices(unstarted) + limit];
  return [...begun.map((one) => rowOf(job, String(one.index), [one])), ...rest.map((text) => rowOf(job, text, []))];
}

export interface JobId {
  readonly text: string;
  readonly number: number;
  /** Null: the whole job, or the member that has this number. */
  readonly indices: ReadonlySet<number> | null;
  readonly step: string | null;
}

/** Reads `7`, `7_2`, `7_[1-3,5]` and `7.batch`, apart by commas or blanks. Throws SlurmError. */
export function readJobIds(texts: readonly string[]): JobId[] {
  return (texts.join(',').match(/(?:\[[^[\]]*\]|[^,\s])+/g) ?? []).map((text) => {
    const [, number, one, several, step = null] =
      /^(\d{1,15})(?:_(?:(\d+)|\[([^%\]]+)(?:%\d+)?\]|\*))?(?:\.(\w+))?$/.exec(text) ?? [];
    const listed = one ?? several;
    const indices = listed === undefined ? undefined : parseIndices(listed);
    if (number === undefined || indices === null) throw refused('job id', text, 'write 7, 7_2 or 7_[1-3]');
    return { text, number: Number(number), indices: indices === undefined ? null : new Set(indices), step };
  });
}

/** The indices of a vanished array are unknown, so each one that an id names has failed. */
function vanishedMembers(job: JobRecord, ids: readonly JobId[]): JobRow[] {
  const named = ids.flatMap(({ number, indices }) => (number === job.number ? [...(indices ?? [])] : []));
  return [...new Set(named)].map((index) => rowOf(job, String(index), job.instances));
}

/** The rows of the jobs and members that the ids name; without ids all. */
export function rowsWithIds(jobs: readonly JobRecord[], ids: readonly JobId[] | undefined, isEach = false): JobRow[] {
  const whole = new Set(ids?.filter(({ indices }) => indices === null).map(({ number }) => number));
  const members = new Set(ids?.flatMap(({ number, indices }) => [...(indices ?? [])].map((one) => `${number}_${one}`)));
  return jobs.flatMap((job) => {
    if (ids === undefined || whole.has(job.number)) return rowsOf(job, isEach);
    if (job.vanished === true) return vanishedMembers(job, ids);

    const isSelected: MemberFilter = (index, own) => whole.has(own ?? -1) || members.has(`${job.number}_${index}`);
    return isArray(job) ? rowsOf(job, isEach, isSelected) : [];
  });
}

/** What sbatch has stored about the job; undefined for jobs of `mete run`. */
export function labelOf({ job }: JobRow, name: string): string | undefined {
  return job.labels[`slurm.${name}`];
}

export function partitionOf(row: JobRow): string {
  return labelOf(row, 'partition') ?? row.job.constraints['partition'] ?? DEFAULT_PARTITION;
}

export function accountOf({ job: { role } }: JobRow): string | undefined {
  return role === '*' ? undefined : role;
}

/** Such as `cpu=4,mem=2G,node=2`. */
export function printTres({ sizes, nodes }: Pick<JobRow, 'sizes' | 'nodes'>): string {
  const [cpus, mem, gpus] = [totalOf(sizes, 'cpus'), totalOf(sizes, 'mem'), totalOf(sizes, 'gpus')];
  return `cpu=${cpus},mem=${printSize(mem)},node=${nodes}${gpus === 0 ? '' : `,gres/gpu=${gpus}`}`;
}

export function outputPathOf(
  { job, number, index, hosts, restarts }: JobRow,
  stream: 'stdout' | 'stderr',
): string | undefined {
  const pattern = job[stream] ?? job.stdout;
  const member = /^\d+$/.test(index ?? '') ? Number(index) : undefined;
  const numbers = { j: number, A: job.number, a: member, b: member && member % 10, r: restarts };
  const values = { ...numbers, x: job.display_name, u: job.user, N: hosts[0], '%': '%' };
  return pattern === null ? undefined : resolve(job.chdir ?? '/', fillPattern(pattern, values));
}

/** Reads names and abbreviations of states. Throws SlurmError. */
export function readStates(words: readonly string[]): State[] {
  const all = Object.keys(STATES) as State[];
  return words.flatMap((given) => {
    const word = given.toUpperCase();
    const found = all.filter((state) => [state, STATES[state], 'ALL'].includes(word));
    if (found.length > 0 || OTHER_STATES.includes(word)) return found;
    throw refused('state', given, `use ${all.join(', ')}`);
  });
}

/** The users of `--me` and `--user`, for the master's filter. `isOwn`: without these, those of the caller. */
export function usersOf(options: Options, environment: Environment, isOwn = false): string[] | undefined {
  const own = [...new Set([ownUser(), jobUser(environment)])];
  if (options.has('me') || (isOwn && !options.has('user'))) return own;
  const aliases = [ownUser(), accountName(), String(process.getuid?.())];
  return options.list('user')?.flatMap((user) => (aliases.includes(user) ? own : user));
}

/** The filters `--partition`, `--qos` and `--nodelist`, which the master does not have. */
export function rowFilterOf(options: Options): (row: JobRow) => boolean {
  const [partitions, qos] = [options.list('partition'), options.list('qos')];
  const hosts = options.has('nodelist') ? new Set(expandHosts(options.get('nodelist')!)) : undefined;
  return (row) =>
    (partitions?.some((name) => partitionOf(row).split(',').includes(name)) ?? true) &&
    (qos?.includes(labelOf(row, 'qos') ?? 'normal') ?? true) &&
    (hosts === undefined || row.hosts.some((host) => hosts.has(host)));
}
