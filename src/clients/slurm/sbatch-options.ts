/** The options and variables of sbatch. */
import { refused } from './errors.js';
import { JOB_OPTIONS } from './job-options.js';
import type { GivenOption, OptionSpecs, VariableSpecs } from './option-table.js';
import { PROGRAM_VARIABLES } from './shared-options.js';

/** Reads an option of which only some values are supported. */
function only(name: string, values: RegExp, reason: string): (value: string) => GivenOption[] {
  return (value) => {
    if (!values.test(value)) throw refused(`--${name}`, value, reason);
    return [[name, value]];
  };
}

export const SBATCH_OPTIONS = {
  ...JOB_OPTIONS,
  array: { short: 'a', value: 'INDICES[%N]', help: 'run once for each index, such as 1-9:2; at most N at a time' },
  'get-user-env': { value: 'MODE', isOptional: true, help: 'add the variables of a login shell on this machine' },
  'ignore-pbs': { help: 'skip #PBS and #BSUB lines, which are refused otherwise' },
  input: {
    short: 'i',
    value: 'FILE',
    help: 'only /dev/null or none',
    read: only('input', /^(?:\/dev\/null|none)$/i, 'write exec < FILE in the script'),
  },
  'kill-on-invalid-dep': {
    value: 'yes|no',
    help: 'cancel the job when its dependency can no longer be met; default: no',
    read: only('kill-on-invalid-dep', /^(?:yes|no)$/i, 'write yes or no'),
  },
  'no-requeue': { help: 'never start the job a second time' },
  parsable: { help: 'print only the number of the job' },
  propagate: {
    value: 'LIMITS',
    isOptional: true,
    help: 'only NONE: a script has the ulimits of the agent',
    read: only('propagate', /^none$/i, 'a script has the limits of the agent; call ulimit in the script'),
  },
  requeue: {
    value: 'expedite',
    isOptional: true,
    help: 'start the job again also when its node is unreachable; expedite is refused',
    read: only('requeue', /^$/, 'a requeued job keeps its priority; omit the value'),
  },
  'test-only': { help: 'check the options, and submit nothing' },
  wait: { short: 'W', help: 'wait for the end of the job, and exit with its status' },
  wrap: { value: 'COMMAND', help: 'run this with sh, instead of a script' },

  'wait-all-nodes': { value: '0|1', ignored: 'a job starts on all its nodes together' },

  batch: { value: 'FEATURES', refused: 'the script runs on the first node; use --constraint' },
  'export-file': { value: 'FILE', refused: 'use --export' },
  gid: { value: 'GROUP', refused: 'a job has the groups of its user' },
  uid: { value: 'USER', refused: 'set METE_USER' },
} as const satisfies OptionSpecs;

/** Those of ignored options are ignored, too. */
export const SBATCH_VARIABLES: VariableSpecs<typeof SBATCH_OPTIONS> = {
  ...PROGRAM_VARIABLES,
  SBATCH_ACCOUNT: 'account',
  SBATCH_ARRAY_INX: 'array',
  SBATCH_BATCH: 'batch',
  SBATCH_BURST_BUFFER: 'bb',
  SBATCH_CLUSTER_CONSTRAINT: 'cluster-constraint',
  SBATCH_CLUSTERS: 'clusters',
  SBATCH_CONSTRAINT: 'constraint',
  SBATCH_CONTAINER: 'container',
  SBATCH_CONTAINER_ID: 'container-id',
  SBATCH_CORE_SPEC: 'core-spec',
  SBATCH_CPUS_PER_GPU: 'cpus-per-gpu',
  SBATCH_DISTRIBUTION: 'distribution',
  SBATCH_ERROR: 'error',
  SBATCH_EXCLUSIVE: 'exclusive',
  SBATCH_EXPORT: 'export',
  SBATCH_GET_USER_ENV: 'get-user-env',
  SBATCH_GPU_BIND: 'gpu-bind',
  SBATCH_GPUS: 'gpus',
  SBATCH_GPUS_PER_NODE: 'gpus-per-node',
  SBATCH_GPUS_PER_SOCKET: 'gpus-per-socket',
  SBATCH_GPUS_PER_TASK: 'gpus-per-task',
  SBATCH_GRES: 'gres',
  SBATCH_IGNORE_PBS: 'ignore-pbs',
  SBATCH_INPUT: 'input',
  SBATCH_JOB_NAME: 'job-name',
  SBATCH_MEM_PER_CPU: 'mem-per-cpu',
  SBATCH_MEM_PER_GPU: 'mem-per-gpu',
  SBATCH_MEM_PER_NODE: 'mem',
  SBATCH_NO_KILL: 'no-kill',
  SBATCH_NO_REQUEUE: 'no-requeue',
  SBATCH_OPEN_MODE: 'open-mode',
  SBATCH_OUTPUT: 'output',
  SBATCH_OVERCOMMIT: 'overcommit',
  SBATCH_PARTITION: 'partition',
  SBATCH_QOS: 'qos',
  SBATCH_REQUEUE: 'requeue',
  SBATCH_RESERVATION: 'reservation',
  SBATCH_RUNTIME: 'runtime',
  SBATCH_SIGNAL: 'signal',
  SBATCH_SPREAD_JOB: 'spread-job',
  SBATCH_THREAD_SPEC: 'thread-spec',
  SBATCH_THREADS_PER_CORE: 'threads-per-core',
  SBATCH_TIMELIMIT: 'time',
  SBATCH_TRES_BIND: 'tres-bind',
  SBATCH_TRES_PER_TASK: 'tres-per-task',
  SBATCH_WAIT: 'wait',
  SBATCH_WCKEY: 'wckey',
};
