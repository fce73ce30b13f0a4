/** The options that describe a job, which sbatch and srun share. */
import { malformed, refused } from './errors.js';
import { readHostFile } from './hostlist.js';
import type { GivenOption, OptionSpecs } from './option-table.js';
import {
  CLUSTERS,
  NO_BURST_BUFFERS,
  NO_DETAILS,
  NO_FEDERATION,
  NO_LICENSES,
  NO_RESERVATIONS,
  readHostsOf,
} from './shared-options.js';

export const NO_BINDING = 'tasks are not bound to processors';
const NO_TOPOLOGY = 'mete knows no topology of the network';
const NO_FREQUENCIES = 'frequencies are not changed';
const NO_SAMPLING = 'tasks are not sampled';
const NO_MAIL = 'mete sends no mail';
const NO_BUNDLES = 'use mete run --image for containers';
const NO_SYSTEM_CORES = 'mete keeps no cores for the system; start the agent with fewer cpus';

/** Their product is the default number of tasks on a node. */
export const PROCESSOR_OPTIONS = ['sockets-per-node', 'cores-per-socket', 'threads-per-core'];
const IMPLIES_TASKS = 'with --nodes, multiplies the default number of tasks; selects no nodes';

/** Reads `-B SOCKETS[:CORES[:THREADS]]`. Of a range, the minimum counts. */
function readNodeInfo(value: string): GivenOption[] {
  const parts = value.split(':');
  if (parts.length > PROCESSOR_OPTIONS.length || !parts.every((part) => /^(?:\*|\d+(?:-\d+)?)$/.test(part))) {
    throw malformed('--extra-node-info', value, 'write SOCKETS[:CORES[:THREADS]]');
  }
  return parts.flatMap((part, i) => (part === '*' ? [] : [[PROCESSOR_OPTIONS[i]!, part.replace(/-.*/, '')] as const]));
}

function readDistribution(value: string): GivenOption[] {
  if (/(?:^|,)pack$/i.test(value)) throw refused('--distribution', value, 'tasks are always divided evenly');
  return [['distribution', value]];
}

/** Reads the value of an option that takes a file name with patterns. */
export function readFileNameOf(name: string): (value: string) => GivenOption[] {
  return (value) => {
    const patterns = value.includes('\\') ? [] : (value.match(/%\d*./gs) ?? []);
    if (patterns.some((pattern) => pattern.endsWith('S'))) {
      throw refused(`--${name}`, value, 'jobs have no SLUID for %S; use %j and %r');
    }
    return [[name, value]];
  };
}

const SUPPORTED = {
  account: { short: 'A', value: 'ROLE', help: 'the role of the job; default: METE_ROLE' },
  begin: { short: 'b', value: 'TIME', help: 'start no earlier than this, such as 22:00 or now+1hour' },
  chdir: { short: 'D', value: 'DIR', help: 'the working directory' },
  clusters: CLUSTERS,
  comment: { value: 'TEXT', help: 'a text for squeue and sacct' },
  constraint: { short: 'C', value: 'FEATURES', help: 'use only nodes with these features: a&b, a|b or a&(b|c)' },
  'cores-per-socket': { value: 'N', help: IMPLIES_TASKS },
  'cpus-per-gpu': { value: 'N', help: 'cpus for each GPU' },
  'cpus-per-task': { short: 'c', value: 'N', help: 'cpus for each task; default: 1' },
  dependency: { short: 'd', value: 'LIST', help: 'wait for other jobs, such as afterok:7:8_2,aftercorr:9,singleton' },
  distribution: { short: 'm', value: 'METHOD', help: 'the order of ranks: block or cyclic', read: readDistribution },
  error: { short: 'e', value: 'FILE', help: 'the file for standard error', read: readFileNameOf('error') },
  exclude: { short: 'x', value: 'HOSTS', help: 'do not use these nodes', read: readHostsOf('exclude') },
  exclusive: { value: 'KIND', isOptional: true, help: 'take whole nodes; user, mcs and topo are refused' },
  export: { value: 'LIST', help: 'the variables to pass on: ALL (default), NONE, NAME or NAME=VALUE' },
  'extra-node-info': { short: 'B', value: 'S:C:T', help: 'sockets, cores and threads in one', read: readNodeInfo },
  'gpu-bind': { value: 'METHOD', help: 'the GPUs of each task: none, closest, per_task:N, single:N or map_gpu:LIST' },
  gpus: { short: 'G', value: '[MODEL:]N', help: 'GPUs in all' },
  'gpus-per-node': { value: '[MODEL:]N', help: 'GPUs on each node' },
  'gpus-per-task': { value: '[MODEL:]N', help: 'GPUs for each task' },
  gres: { value: 'LIST', help: 'other resources on each node, such as gpu:a100:2,fpga:1' },
  hold: { short: 'H', help: 'wait for scontrol release' },
  'job-name': { short: 'J', value: 'NAME', help: 'the name of the job' },
  mem: { value: 'SIZE', help: 'memory on each node, such as 4G; 0: all' },
  'mem-per-cpu': { value: 'SIZE', help: 'memory for each cpu' },
  'mem-per-gpu': { value: 'SIZE', help: 'memory for each GPU' },
  mincpus: { value: 'N', help: 'at least so many cpus on each node' },
  nice: { value: 'N', isOptional: true, help: 'start after your jobs with a lower N; default: 100' },
  'no-kill': { short: 'k', value: 'off', isOptional: true, help: 'only for jobs on one node, where it has no effect' },
  nodefile: {
    short: 'F',
    value: 'FILE',
    help: '--nodelist from a file',
    read: (path) => [['nodelist', readHostFile(path)]],
  },
  nodelist: { short: 'w', value: 'HOSTS', help: 'use these nodes, such as n[1-3]', read: readHostsOf('nodelist') },
  nodes: { short: 'N', value: 'MIN[-MAX]', help: 'the number of nodes' },
  ntasks: { short: 'n', value: 'N', help: 'the number of tasks; default: one on each node' },
  'ntasks-per-gpu': { value: 'N', help: 'tasks for each GPU' },
  'ntasks-per-node': { aliases: ['tasks-per-node'], value: 'N', help: 'tasks on each node; with --ntasks, at most' },
  'open-mode': { value: 'MODE', help: 'how output files are opened: truncate (default) or append' },
  output: { short: 'o', value: 'FILE', help: 'the file for output, such as %x-%j.out', read: readFileNameOf('output') },
  overcommit: { short: 'O', help: 'let the tasks on a node share the cpus of one' },
  partition: { short: 'p', value: 'NAMES', help: 'use nodes of these partitions; default: main' },
  qos: { short: 'q', value: 'NAME', help: 'a label for squeue and sacct; it sets no limit or priority' },
  quiet: { short: 'Q', help: 'print only errors and warnings' },
  signal: { value: '[B:]SIGNAL[@SECONDS]', help: 'send a signal before the time limit, and at preemption' },
  'sockets-per-node': { value: 'N', help: IMPLIES_TASKS },
  'threads-per-core': { value: 'N', help: IMPLIES_TASKS },
  time: { short: 't', value: 'TIME', help: 'the time limit: MINUTES, HH:MM:SS or DAYS-HH[:MM:SS]' },
  tmp: { value: 'SIZE', help: 'disk on each node' },
  wckey: { value: 'KEY', help: 'a label for squeue and sacct' },
} as const satisfies OptionSpecs;

const IGNORED = {
  'acctg-freq': { value: 'LIST', ignored: NO_SAMPLING },
  'consolidate-segments': { ignored: NO_TOPOLOGY },
  contiguous: { ignored: NO_TOPOLOGY },
  'cpu-freq': { value: 'RANGE', ignored: NO_FREQUENCIES },
  'delay-boot': { value: 'MINUTES', ignored: 'nodes are never rebooted for a job' },
  'gpu-freq': { value: 'LIST', ignored: NO_FREQUENCIES },
  'gres-flags': { value: 'FLAGS', ignored: NO_BINDING },
  hint: { value: 'KIND', ignored: NO_BINDING },
  'mail-type': { value: 'EVENTS', ignored: NO_MAIL },
  'mail-user': { value: 'USER', ignored: NO_MAIL },
  'mem-bind': { value: 'METHOD', ignored: NO_BINDING },
  'mem-update': { value: 'MARGIN@DELAY', ignored: 'a job keeps all its memory' },
  network: { value: 'LIST', ignored: NO_TOPOLOGY },
  'ntasks-per-core': { value: 'N', ignored: NO_BINDING },
  'ntasks-per-socket': { value: 'N', ignored: NO_BINDING },
  oversubscribe: { short: 's', ignored: 'jobs never share cpus' },
  prefer: { value: 'FEATURES', ignored: 'any node that meets --constraint may run the job' },
  profile: { value: 'KINDS', ignored: NO_SAMPLING },
  segment: { value: 'N', ignored: NO_TOPOLOGY },
  'spread-segments': { ignored: NO_TOPOLOGY },
  stepmgr: { ignored: 'the master never manages steps' },
  switches: { value: 'N[@TIME]', ignored: NO_TOPOLOGY },
  'time-min': { value: 'TIME', ignored: 'a job always gets its whole --time' },
  'use-min-nodes': { ignored: 'a job always gets the fewest nodes' },
  verbose: { short: 'v', ignored: NO_DETAILS },
} as const satisfies OptionSpecs;

const REFUSED = {
  bb: { value: 'SPEC', refused: NO_BURST_BUFFERS },
  bbf: { value: 'FILE', refused: NO_BURST_BUFFERS },
  'cluster-constraint': { value: 'FEATURES', refused: NO_FEDERATION },
  container: { value: 'BUNDLE', refused: NO_BUNDLES },
  'container-id': { value: 'ID', refused: NO_BUNDLES },
  'core-spec': { short: 'S', value: 'N', refused: NO_SYSTEM_CORES },
  deadline: { value: 'TIME', refused: 'a waiting job has no deadline; use --time' },
  extra: { value: 'TEXT', refused: 'use --comment or --constraint' },
  'gpus-per-socket': { value: '[MODEL:]N', refused: 'use --gpus-per-node' },
  licenses: { short: 'L', value: 'LIST', refused: NO_LICENSES },
  'mcs-label': { value: 'LABEL', refused: 'jobs are not separated by labels; use --exclusive' },
  'oom-kill-step': { value: '0|1', isOptional: true, refused: 'the memory limit applies to the whole job' },
  priority: { value: 'N', refused: 'use --nice' },
  reboot: { refused: 'nodes are never rebooted for a job' },
  reservation: { value: 'NAMES', refused: NO_RESERVATIONS },
  resources: { value: 'LIST', refused: 'use --gres' },
  'resv-ports': { value: 'N', isOptional: true, refused: 'use mete run with ports' },
  runtime: { value: 'NAME', refused: NO_BUNDLES },
  'spread-job': { refused: 'give the number of nodes with --nodes' },
  'thread-spec': { value: 'N', refused: NO_SYSTEM_CORES },
  'tres-bind': { value: 'LIST', refused: 'use --gpu-bind' },
  'tres-per-task': { value: 'LIST', refused: 'use --cpus-per-task and --gpus-per-task' },
} as const satisfies OptionSpecs;

export const JOB_OPTIONS = { ...SUPPORTED, ...IGNORED, ...REFUSED };
