/** The environment of a job or step: that of the caller as far as `--export` says, and Slurm's variables. */
import { getPriority, hostname } from 'node:os';
import { printCounts } from '../../base/run-lengths.js';
import { defined } from '../../base/defined.js';
import { REPLACEMENT } from '../../base/file-names.js';
import { ownUser } from '../../base/own-user.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import { callerEnvironment } from '../cli/jobs/caller-environment.js';
import { type Allocation, gpusOf } from './allocation.js';
import { CLUSTER_NAME } from './cluster.js';
import { MEMORY_OPTIONS, type Options } from './options.js';
import { sizeOf, spread } from './values.js';

export type Environment = Readonly<Record<string, string | undefined>>;

/** The user of new jobs, as for `mete run`. */
export function jobUser(environment: Environment): string {
  return environment['METE_USER'] || ownUser();
}

/** The role of a new job: `--account`, or else as for `mete run`. */
export function jobRole(options: Options, environment: Environment): string | undefined {
  const role = options.get('account') || environment['METE_ROLE'];
  return role === '' || role === '*' ? undefined : role;
}

/** These are passed on even with `--export=NONE`: those of a login, and those by which commands find the master. */
const ALWAYS = /^(?:HOME|USER|LOGNAME|SHELL|PATH|XDG_CONFIG_HOME|METE_\w+|SLURM_\w+)$/;

/** These connect a task to the PMI server of its own step. */
const OF_PMI = /^(?:PMI_(?:FD|RANK|SIZE|JOBID)|PMIX_(?:NAMESPACE|RANK|SERVER_URI\d*))$/;

/** Reads `--export [ALL|NONE,]NAME[=VALUE],…`; a value in quotes may have commas. */
export function exportedBy(text = 'ALL', environment: Environment = {}): Record<string, string> {
  const items: string[] = text.match(/(?:"[^"]*"|'[^']*'|[^,])+/g) ?? [];
  const isAll = items.some((item) => item.toUpperCase() === 'ALL');
  const kept = Object.entries(callerEnvironment(environment)).filter(
    ([name]) => (isAll && !OF_PMI.test(name)) || ALWAYS.test(name) || items.includes(name),
  );
  const assigned = items.flatMap((item) => {
    const [, name, value = ''] = /^([^=]+)=(.*)$/s.exec(item) ?? [];
    return name === undefined ? [] : [[name, value.replace(/^(["'])(.*)\1$/s, '$2')] as const];
  });
  return Object.fromEntries([...kept, ...assigned]);
}

/** Warnings about variables whose bytes Node has replaced. They are no errors, since most jobs do not read them. */
export function warningsAbout(env: Environment = {}): string[] {
  return Object.keys(env)
    .filter((name) => env[name]?.includes(REPLACEMENT))
    .map((name) => `$${name} is not UTF-8`);
}

/** A job that is submitted by a job must not inherit the description of that one. */
const OF_OTHER_JOB = new RegExp(
  '^SLURM_(?:ARRAY_|JOB_|STEP|MEM_PER_|GPU|CPUS_|NTASKS|LAUNCH_NODE_|SRUN_COMM_|' +
    '(?:NPROCS|TASK_PID|DISTRIBUTION|OVERCOMMIT|EXPORT_ENV|RESTART_COUNT|THREADS_PER_CORE|TRES_PER_TASK|NETWORK|PROFILE)$)',
);

/** Options that have a variable only if they are given. Programs take `SLURM_NTASKS` as the sign of a parallel job. */
const WITH_VARIABLE = [
  'cpus-per-task',
  'cpus-per-gpu',
  'ntasks-per-node',
  'ntasks-per-gpu',
  'gpus',
  'gpus-per-node',
  'gpus-per-task',
  'gpu-bind',
  'gpu-freq',
  'network',
  'profile',
  'distribution',
  'ntasks-per-core',
  'ntasks-per-socket',
  'threads-per-core',
];

export function variableOf(option: string): string {
  return `SLURM_${option.toUpperCase().replaceAll('-', '_')}`;
}

function arrayVariables(indices: readonly number[]): Record<string, number | string> {
  const [min = 0, second = min + 1] = indices;
  const isEven = indices.every((index, i) => index === min + i * (second - min));
  return {
    SLURM_ARRAY_JOB_ID: '%A',
    SLURM_ARRAY_TASK_ID: '%a',
    SLURM_ARRAY_TASK_COUNT: indices.length,
    SLURM_ARRAY_TASK_MIN: min,
    SLURM_ARRAY_TASK_MAX: indices.at(-1) ?? min,
    SLURM_ARRAY_TASK_STEP: isEven ? second - min : 1,
  };
}

export function asText(variables: Readonly<Record<string, string | number | undefined>>): Record<string, string> {
  return Object.fromEntries(Object.entries(defined(variables)).map(([name, value]) => [name, String(value)]));
}

function hasStatedMemory(options: Options): boolean {
  return (sizeOf(options, options.lastOf(...MEMORY_OPTIONS) ?? 'mem') ?? 0) > 0;
}

/** The tasks on all nodes inherit it, so it must hold on each. */
function memoryVariable(options: Options, fields: Allocation['fields']): Record<string, number | undefined> {
  const option = options.lastOf(...MEMORY_OPTIONS) ?? 'mem';
  if (hasStatedMemory(options))
    return { [variableOf(option === 'mem' ? 'mem-per-node' : option)]: sizeOf(options, option) };
  if (fields.allMemory === true) return {};
  if (fields.tasks === undefined) return { SLURM_MEM_PER_NODE: fields.resources?.['mem'] };

  const { cpus = 1, mem } = fields.tasks.resources ?? {};
  return { SLURM_MEM_PER_CPU: mem === undefined ? undefined : Math.floor(mem / cpus) };
}

/** Such as `cpu=2,gres/gpu:a100=1`. */
function tresPerTask(options: Options): string | undefined {
  const cpus = options.get('cpus-per-task');
  const gpus = gpusOf(options, 'gpus-per-task');

  const items = cpus === undefined ? [] : [`cpu=${cpus}`];
  if (gpus !== undefined) items.push(`gres/gpu${gpus.model === undefined ? '' : `:${gpus.model}`}=${gpus.count}`);
  return items.join(',') || undefined;
}

/** `indices`: those of an array. */
export function jobEnvironment(
  options: Options,
  { nodes, tasks, partition, fields }: Allocation,
  indices: readonly number[] | null,
  environment: Environment,
): Required<Pick<JobSpec, 'env' | 'envPatterns'>> {
  const inherited = Object.entries(environment).filter(([name]) => !OF_OTHER_JOB.test(name));
  const { resources = {} } = fields;
  const isOpen = fields.tasks !== undefined;
  const hasOneNode = !isOpen && nodes === 1;
  const mayDiffer = isOpen || (nodes > 1 && options.has('exclusive'));
  const cpus = mayDiffer ? '%C' : printCounts(Array<string>(nodes).fill('%c'));
  const hasTaskPerCpu = tasks === undefined && options.has('exclusive') && !options.has('cpus-per-task');
  const exportOption = options.get('export')?.toUpperCase() === 'ALL' ? undefined : options.get('export');
  const constant = {
    ...(Object.fromEntries(WITH_VARIABLE.map((name) => [variableOf(name), options.get(name)])) as Environment),
    SLURM_CLUSTER_NAME: CLUSTER_NAME,
    SLURM_JOB_PARTITION: partition,
    SLURM_JOB_ACCOUNT: jobRole(options, environment),
    SLURM_JOB_QOS: options.get('qos') ?? 'normal',
    SLURM_JOB_USER: jobUser(environment),
    SLURM_JOB_UID: process.getuid?.(),
    SLURM_JOB_GID: process.getgid?.(),
    SLURM_SUBMIT_DIR: process.cwd(),
    SLURM_SUBMIT_HOST: hostname(),
    SLURM_JOB_NUM_NODES: nodes,
    SLURM_NNODES: nodes,
    SLURM_NTASKS: tasks,
    SLURM_NPROCS: tasks,
    SLURM_GPUS_ON_NODE: resources['gpus'],
    ...memoryVariable(options, fields),
    SLURM_OVERCOMMIT: options.has('overcommit') ? 1 : undefined,
    SLURM_JOB_DEPENDENCY: options.get('dependency'),
    SLURM_EXPORT_ENV: environment['SLURM_EXPORT_ENV'] ?? exportOption,
    SLURM_TRES_PER_TASK: tresPerTask(options),
    SLURM_PRIO_PROCESS: getPriority(),
    SLURM_PROCID: 0,
    SLURM_LOCALID: 0,
    SLURM_NODEID: 0,
    SLURM_GTIDS: 0,
  };
  const envPatterns = asText({
    ...(indices === null ? {} : arrayVariables(indices)),
    ...('gpus' in resources || options.has('exclusive') ? { SLURM_JOB_GPUS: '%I', SLURM_GPUS_ON_NODE: '%g' } : {}),
    ...(isOpen ? { SLURM_JOB_NUM_NODES: '%D', SLURM_NNODES: '%D' } : {}),
    ...(hasOneNode && fields.allMemory === true && !hasStatedMemory(options) ? { SLURM_MEM_PER_NODE: '%m' } : {}),
    SLURM_JOB_ID: '%j',
    SLURM_JOBID: '%j',
    SLURM_JOB_NAME: '%x',
    SLURM_JOB_NODELIST: '%L',
    SLURM_NODELIST: '%L',
    SLURMD_NODENAME: '%N',
    SLURM_CPUS_ON_NODE: '%c',
    SLURM_JOB_CPUS_PER_NODE: cpus,
    SLURM_TASKS_PER_NODE: isOpen ? '%T' : hasTaskPerCpu ? cpus : printCounts(spread(tasks ?? nodes, nodes)),
    SLURM_RESTART_COUNT: '%R',
    SLURM_JOB_START_TIME: '%S',
    SLURM_JOB_END_TIME: '%E',
    SLURM_TASK_PID: '%P',
  });
  const exported = exportedBy(options.get('export'), Object.fromEntries(inherited));
  return { env: { ...exported, ...asText(constant) }, envPatterns };
}
