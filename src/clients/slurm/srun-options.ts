/** The options and variables of srun. */
import type { Environment } from './environment.js';
import { refused } from './errors.js';
import { JOB_OPTIONS, NO_BINDING, readFileNameOf } from './job-options.js';
import type { GivenOption, OptionSpecs, VariableSpecs } from './option-table.js';
import { type CommandLine, isInJob } from './options.js';
import { NO_DETAILS, PROGRAM_VARIABLES } from './shared-options.js';
import { printSize, sizeOf } from './values.js';

const NO_HETEROGENEOUS_JOBS = 'mete has no heterogeneous jobs';
const NO_BROADCAST = 'all nodes must share the files of the program';
const NO_FANOUT = 'srun contacts each node directly';
const NO_HOOKS = 'call it in the script or the command';

export const MPI_TYPES = ['none', 'pmi2'];

function readMpi(value: string): GivenOption[] {
  if (value === 'list' || MPI_TYPES.includes(value)) return [['mpi', value]];
  throw refused('--mpi', value, 'use pmi2, as for MPICH, or none; start programs that need PMIx with mpirun');
}

function readPropagate(value: string): GivenOption[] {
  if (/^none$/i.test(value)) throw refused('--propagate', value, 'tasks always get the limits of srun');
  return [['propagate', value]];
}

export const SRUN_OPTIONS = {
  ...JOB_OPTIONS,
  exact: { help: 'take only the cpus that the step needs' },
  'external-launcher': { help: 'the same as --overlap', read: () => [['overlap', '']] },
  input: {
    short: 'i',
    value: 'SOURCE',
    help: 'the input of the tasks: all (default), none, a rank or a file',
    read: readFileNameOf('input'),
  },
  jobid: { value: 'JOB', help: 'only the job that srun runs in' },
  'kill-on-bad-exit': { short: 'K', value: '0|1', isOptional: true, help: 'end all tasks when one fails' },
  label: { short: 'l', help: 'put the rank before each line of output' },
  mpi: { value: 'KIND', help: 'pmi2 (default with several tasks), none, or list; pmix is refused', read: readMpi },
  overlap: { help: 'share cpus and GPUs with other steps' },
  'preserve-env': { short: 'E', help: "keep the job's SLURM_NTASKS and SLURM_NNODES" },
  propagate: {
    value: 'LIMITS',
    isOptional: true,
    help: 'tasks always get all ulimits of srun; NONE is refused',
    read: readPropagate,
  },
  pty: { help: 'give task 0 a terminal, and discard the output of the other tasks' },
  relative: { short: 'r', value: 'N', help: 'begin at node N of the job' },
  unbuffered: { short: 'u', help: 'pass output on at once, not in whole lines' },
  wait: { short: 'W', value: 'SECONDS', help: 'end the other tasks so long after the first has ended' },
  whole: { help: "take all of the job's cpus on the nodes of the step" },

  'bcast-exclude': { value: 'PATHS', ignored: 'no file is copied' },
  compress: { value: 'KIND', isOptional: true, ignored: 'no file is copied' },
  'cpu-bind': { aliases: ['cpu_bind'], value: 'METHOD', ignored: NO_BINDING },
  'disable-status': { short: 'X', ignored: 'SIGINT always goes to the tasks at once' },
  'msg-timeout': { value: 'SECONDS', ignored: NO_FANOUT },
  'slurmd-debug': { value: 'LEVEL', ignored: NO_DETAILS },
  threads: { short: 'T', value: 'N', ignored: NO_FANOUT },
  treewidth: { value: 'N', ignored: NO_FANOUT },

  async: { refused: 'start srun in the background' },
  bcast: { value: 'PATH', isOptional: true, refused: NO_BROADCAST },
  epilog: { value: 'PROGRAM', refused: NO_HOOKS },
  'het-group': { value: 'LIST', refused: NO_HETEROGENEOUS_JOBS },
  'ignore-signals': { value: 'SIGNALS', refused: 'ignore them in the tasks' },
  immediate: { short: 'I', value: 'SECONDS', isOptional: true, refused: 'srun always waits; limit it with timeout' },
  'multi-prog': { refused: 'select the program by SLURM_PROCID in a script' },
  'no-allocate': { short: 'Z', refused: 'every task belongs to a job' },
  parsable: { refused: 'it needs --async' },
  prolog: { value: 'PROGRAM', refused: NO_HOOKS },
  'quit-on-interrupt': { refused: 'SIGINT goes to the tasks, which decide whether to end' },
  'send-libs': { value: 'yes|no', isOptional: true, refused: NO_BROADCAST },
  'task-epilog': { value: 'PROGRAM', refused: NO_HOOKS },
  'task-prolog': { value: 'PROGRAM', refused: NO_HOOKS },
  'test-only': { refused: 'use sbatch --test-only' },
  'wait-for-children': { refused: 'call wait in the command' },
  x11: { value: 'NODES', isOptional: true, refused: 'mete does not forward X11' },
} as const satisfies OptionSpecs;

/** Refuses what the table cannot: words of the command, and options that only a step cannot meet. */
export function checkStep({ options, operands }: CommandLine, environment: Environment): void {
  if (operands.includes(':')) throw refused('argument', ':', NO_HETEROGENEOUS_JOBS);

  const features = options.get('constraint') ?? '';
  if (features !== '' && isInJob(environment) && environment['SLURM_JOB_NUM_NODES'] !== '1') {
    throw refused('--constraint', features, 'a step cannot select nodes by features; use --nodelist');
  }

  const ofJob = Number(environment['SLURM_MEM_PER_NODE']) || Infinity;
  if (isInJob(environment) && (sizeOf(options, 'mem') ?? 0) > ofJob) {
    throw refused('--mem', options.get('mem')!, `the job has only ${printSize(ofJob)} on a node`);
  }
}

/** Those of ignored options are ignored, too. */
export const SRUN_VARIABLES: VariableSpecs<typeof SRUN_OPTIONS> = {
  ...PROGRAM_VARIABLES,
  SLURM_ACCOUNT: 'account',
  SLURM_BCAST: 'bcast',
  SLURM_BURST_BUFFER: 'bb',
  SLURM_CLUSTER_CONSTRAINT: 'cluster-constraint',
  SLURM_CONSTRAINT: 'constraint',
  SLURM_CORE_SPEC: 'core-spec',
  SLURM_CPUS_PER_GPU: { outsideJob: 'cpus-per-gpu' },
  SLURM_CPUS_PER_TASK: { outsideJob: 'cpus-per-task' },
  SLURM_DEPENDENCY: 'dependency',
  SLURM_DISTRIBUTION: 'distribution',
  SLURM_EPILOG: 'epilog',
  SLURM_EXACT: 'exact',
  SLURM_EXCLUSIVE: 'exclusive',
  SLURM_EXPORT_ENV: 'export',
  SLURM_EXTERNAL_LAUNCHER: 'external-launcher',
  SLURM_GPU_BIND: 'gpu-bind',
  SLURM_GPUS: { outsideJob: 'gpus' },
  SLURM_GPUS_PER_NODE: { outsideJob: 'gpus-per-node' },
  SLURM_GPUS_PER_SOCKET: 'gpus-per-socket',
  SLURM_GPUS_PER_TASK: { outsideJob: 'gpus-per-task' },
  SLURM_GRES: 'gres',
  SLURM_IMMEDIATE: 'immediate',
  SLURM_JOB_ID: { outsideJob: 'jobid' },
  SLURM_JOB_NAME: { outsideJob: 'job-name' },
  SLURM_KILL_BAD_EXIT: 'kill-on-bad-exit',
  SLURM_LABELIO: 'label',
  SLURM_MEM_PER_CPU: { outsideJob: 'mem-per-cpu' },
  SLURM_MEM_PER_GPU: { outsideJob: 'mem-per-gpu' },
  SLURM_MEM_PER_NODE: { outsideJob: 'mem' },
  SLURM_MPI_TYPE: 'mpi',
  SLURM_NNODES: { outsideJob: 'nodes' },
  SLURM_JOB_NUM_NODES: { outsideJob: 'nodes' },
  SLURM_NO_KILL: 'no-kill',
  SLURM_NPROCS: { outsideJob: 'ntasks' },
  SLURM_NTASKS: { outsideJob: 'ntasks' },
  SLURM_NTASKS_PER_GPU: { outsideJob: 'ntasks-per-gpu' },
  SLURM_NTASKS_PER_NODE: { outsideJob: 'ntasks-per-node' },
  SLURM_OOM_KILL_STEP: 'oom-kill-step',
  SLURM_OOMKILLSTEP: 'oom-kill-step',
  SLURM_OPEN_MODE: 'open-mode',
  SLURM_OVERCOMMIT: 'overcommit',
  SLURM_OVERLAP: 'overlap',
  SLURM_PARTITION: 'partition',
  SLURM_PROLOG: 'prolog',
  SLURM_QOS: 'qos',
  SLURM_REMOTE_CWD: 'chdir',
  SLURM_RESERVATION: 'reservation',
  SLURM_RESV_PORTS: 'resv-ports',
  SLURM_SEND_LIBS: 'send-libs',
  SLURM_SIGNAL: 'signal',
  SLURM_SPREAD_JOB: 'spread-job',
  SLURM_SRUN_MULTI: 'multi-prog',
  SLURM_STDERRMODE: 'error',
  SLURM_STDINMODE: 'input',
  SLURM_STDOUTMODE: 'output',
  SLURM_STEP_GRES: 'gres',
  SLURM_TASK_EPILOG: 'task-epilog',
  SLURM_TASK_PROLOG: 'task-prolog',
  SLURM_THREAD_SPEC: 'thread-spec',
  SLURM_THREADS_PER_CORE: { outsideJob: 'threads-per-core' },
  SLURM_TIMELIMIT: 'time',
  SLURM_TRES_BIND: 'tres-bind',
  SLURM_TRES_PER_TASK: { outsideJob: 'tres-per-task' },
  SLURM_UNBUFFEREDIO: 'unbuffered',
  SLURM_WAIT: 'wait',
  SLURM_WCKEY: 'wckey',
  SLURM_WORKING_DIR: 'chdir',
  SRUN_CONTAINER: 'container',
  SRUN_CONTAINER_ID: 'container-id',
  SRUN_CPUS_PER_TASK: 'cpus-per-task',
  SRUN_ERROR: 'error',
  SRUN_EXPORT_ENV: 'export',
  SRUN_INPUT: 'input',
  SRUN_OUTPUT: 'output',
  SRUN_RUNTIME: 'runtime',
};
