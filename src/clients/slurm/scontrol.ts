/** scontrol: shows jobs, nodes, partitions and settings, converts lists of hosts, and holds, requeues or updates jobs. */
import { MAX_INDICES } from '../../base/index-set.js';
import { printableCell } from '../../base/printable.js';
import type { CommandContext } from '../cli/context.js';
import type { MasterClient } from '../cli/master-client.js';
import { CLUSTER_NAME, connect, readJobs } from './cluster.js';
import type { SlurmCommand } from './command.js';
import { refused, SlurmError, UNKNOWN_JOB } from './errors.js';
import { compressHosts, expandHosts } from './hostlist.js';
import { isActive, type JobRow, labelOf, outputPathOf, readJobIds, rowsWithIds } from './job-rows.js';
import { momentOr, printField } from './moments.js';
import { allPartitions, DEFAULT_PARTITION, type Node, partitionsOf, printGres, readNodes } from './nodes.js';
import { actOn, isWhole } from './scancel.js';
import { printFeatures, totalOf, usedOf } from './sinfo.js';
import { endOf, fieldOfJob, MIN_JOB_AGE_SECONDS, NONE, startOf } from './squeue.js';
import { SCONTROL_OPTIONS, SCONTROL_VARIABLES } from './scontrol-options.js';
import { readUpdate } from './scontrol-update.js';
import { KILL_WAIT_SECONDS } from './submit.js';
import { printSpan } from './values.js';

const REQUESTS =
  'show job|node|partition|config|hostnames|hostlist, hold|release|requeue JOB, update JobId=JOB FIELD=VALUE…, ping';

const SETTINGS = {
  ClusterName: CLUSTER_NAME,
  KillWait: `${KILL_WAIT_SECONDS} sec`,
  MaxArraySize: MAX_INDICES,
  MinJobAge: `${MIN_JOB_AGE_SECONDS} sec`,
  MpiDefault: 'none',
};

function linesOfJob(row: JobRow, timeFormat: string | undefined): string[] {
  const { job, hosts, index } = row;
  const field = (name: string): string => printField(fieldOfJob(row, name), timeFormat);
  const time = (seconds: number | null): string => printField(momentOr(seconds, 'Unknown'), timeFormat);
  const ifAny = (name: string, value: string | undefined): string[] => (value ? [`${name}=${value}`] : []);
  const member = index === null ? '' : ` ArrayJobId=${job.number} ArrayTaskId=${index}`;
  const throttle = job.parallelism === null ? '' : ` ArrayTaskThrottle=${job.parallelism}`;
  // The message of an array may be about the end of another member.
  const waiting = row.state === 'PENDING' && !(index !== null && job.instance_message) ? job.message : '';
  return [
    `JobId=${row.number}${member}${throttle} JobName=${job.display_name}`,
    `UserId=${field('username')}(${field('userid')}) GroupId=${field('groupname')}(${field('groupid')})`,
    `Priority=${job.priority} Nice=${field('nice')} Account=${field('account')} QOS=${field('qos')}`,
    `JobState=${row.state} Reason=${row.reason} Dependency=${field('dependency')}`,
    `Requeue=${Number(job.requeue)} Restarts=${row.restarts} ExitCode=${row.exitCode}:${row.signal}`,
    `RunTime=${printSpan(row.elapsed)} TimeLimit=${printSpan(row.timeLimit)}`,
    `SubmitTime=${field('submittime')}`,
    `StartTime=${time(startOf(row))} EndTime=${time(endOf(row))}`,
    `Partition=${field('partition')}`,
    `ReqNodeList=${field('reqnodes') || NONE} ExcNodeList=${field('excnodes') || NONE}`,
    `NodeList=${field('nodelist')}`,
    ...ifAny('BatchHost', hosts[0]),
    `NumNodes=${row.nodes} NumCPUs=${row.cpus} NumTasks=${field('numtasks')} CPUs/Task=${field('mincpus')}`,
    `TRES=${field('tres-alloc')}`,
    `ReqTRES=${field('tres-alloc')}`,
    `AllocTRES=${hosts.length === 0 ? NONE : field('tres-alloc')}`,
    `MinMemory${labelOf(row, 'mem-per-cpu') === undefined ? 'Node' : 'CPU'}=${field('minmemory')}`,
    `Features=${field('feature')}`,
    `Command=${field('command')}`,
    `WorkDir=${field('workdir')}`,
    ...ifAny('Comment', labelOf(row, 'comment')),
    ...ifAny('SystemComment', row.launchFailure || waiting),
    ...ifAny('StdErr', outputPathOf(row, 'stderr')),
    ...ifAny('StdOut', outputPathOf(row, 'stdout')),
    ...ifAny('TresPerNode', field('tres-per-node').replace('N/A', '')),
  ];
}

function linesOfNode(node: Node): string[] {
  return [
    `NodeName=${node.name}`,
    `CPUAlloc=${usedOf(node, 'cpus')} CPUTot=${totalOf(node, 'cpus')}`,
    `AvailableFeatures=${printFeatures(node)}`,
    `Gres=${printGres(node.total ?? {}) || NONE}`,
    `NodeAddr=${node.name} NodeHostName=${node.name}`,
    `RealMemory=${totalOf(node, 'mem')} AllocMem=${usedOf(node, 'mem')}`,
    `State=${node.state.toUpperCase()} TmpDisk=${totalOf(node, 'disk')}`,
    `Partitions=${partitionsOf(node).join(',')}`,
    ...(node.reason === '' ? [] : [`Reason=${node.reason}`]),
  ];
}

function linesOfPartition(name: string, all: readonly Node[]): string[] {
  const nodes = all.filter((node) => partitionsOf(node).includes(name));
  const cpus = nodes.reduce((sum, node) => sum + totalOf(node, 'cpus'), 0);
  return [
    `PartitionName=${name}`,
    `Default=${name === DEFAULT_PARTITION ? 'YES' : 'NO'} MaxNodes=UNLIMITED MaxTime=UNLIMITED`,
    `Nodes=${compressHosts(nodes.map((node) => node.name))}`,
    `State=UP TotalCPUs=${cpus} TotalNodes=${nodes.length}`,
  ];
}

/** Each record is a list of lines. */
async function recordsOf(entity: string, name: string | undefined, context: CommandContext): Promise<string[][]> {
  const request = connect(context);
  if (/^job(?:s|id)?$/.test(entity)) {
    const ids = name === undefined ? undefined : readJobIds([name]);
    const since = ids === undefined ? Date.now() / 1000 - MIN_JOB_AGE_SECONDS : undefined;
    const rows = rowsWithIds(await readJobs(request, { number: ids?.map(({ number }) => number), since }), ids);
    if (rows.length === 0 && ids !== undefined) throw new SlurmError(UNKNOWN_JOB);
    if (rows.length === 0) return [['No jobs in the system']];
    return rows.map((row) => linesOfJob(row, context.environment['SLURM_TIME_FORMAT']));
  }
  if (!/^(?:nodes?|part(?:itions?)?)$/.test(entity)) throw refused('request', `show ${entity}`, `use ${REQUESTS}`);
  const nodes = await readNodes(request);
  const names = name === undefined ? undefined : expandHosts(name);
  const records = entity.startsWith('node')
    ? nodes.filter((node) => names?.includes(node.name) ?? true).map(linesOfNode)
    : allPartitions(nodes)
        .filter((one) => names?.includes(one) ?? true)
        .map((one) => linesOfPartition(one, nodes));
  if (records.length === 0 && name !== undefined) throw refused(entity, name, 'it does not exist; sinfo lists them');
  return records;
}

async function show(words: readonly string[], isOneLine: boolean, context: CommandContext): Promise<string[]> {
  const [given = '', name] = words.flatMap((word) => word.split('='));
  const entity = given.toLowerCase();
  if (/^conf/.test(entity)) return Object.entries(SETTINGS).map(([key, value]) => `${key.padEnd(23)} = ${value}`);
  if (entity.startsWith('host')) {
    const hosts = expandHosts(name ?? context.environment['SLURM_NODELIST'] ?? '');
    if (hosts.length === 0) throw new SlurmError('the list of hosts is empty');
    if (/^hostnames?$/.test(entity)) return hosts;
    if (entity === 'hostlist') return [compressHosts(hosts)];
  }
  const records = (await recordsOf(entity, name, context)).map((lines) => lines.map(printableCell));
  if (!isOneLine) return records.map((lines) => `${lines.join('\n   ')}\n`);

  // Clients split the line at blanks, which only the texts of the user have in Slurm.
  const asWord = (line: string): string => (line.startsWith('SystemComment=') ? line.replaceAll(' ', '_') : line);
  return records.map((lines) => lines.map(asWord).join(' '));
}

async function rowsByJob(
  request: MasterClient,
  ids: ReturnType<typeof readJobIds>,
): Promise<Map<JobRow['job'], JobRow[]>> {
  const jobs = await readJobs(request, { number: ids.map(({ number }) => number) });
  const unknown = ids.find((id) => rowsWithIds(jobs, [id]).length === 0);
  if (unknown !== undefined) throw new SlurmError(`${UNKNOWN_JOB}: ${unknown.text}`);
  return Map.groupBy(rowsWithIds(jobs, ids), (row) => row.job);
}

async function change(action: string, words: readonly string[], context: CommandContext): Promise<void> {
  const ids = readJobIds(words.map((word) => word.replace(/^job(?:id)?=/i, '')));
  if (ids.length === 0) throw new SlurmError(`${action} needs a job id`);
  const request = connect(context);
  for (const [job, rows] of await rowsByJob(request, ids)) {
    const id = String(job.number);
    if (action === 'requeue') {
      if (job.description_lost === true) throw refused('job', id, 'a restore has lost its script; submit it again');
      if (!job.requeue) throw refused('job', id, 'it was submitted with --no-requeue, or by srun');
      const begun = rows.filter(({ state }) => state !== 'PENDING');
      if (begun.length === 0) throw refused('job', id, 'it has not started');
      await actOn(request, begun, action);
    } else if (!rows.some(isActive)) throw refused('job', id, 'it has ended');
    else if (isWhole(job, rows)) await request(`/jobs/${id}/${action}`, {});
    else throw refused('job', id, `${action} takes only the whole array`);
  }
}

async function update(words: readonly string[], context: CommandContext): Promise<void> {
  const { id, changesFor } = readUpdate(words);
  const request = connect(context);
  for (const [job, rows] of await rowsByJob(request, readJobIds([id]))) {
    const number = String(job.number);
    if (!rows.some(isActive)) throw refused('job', number, 'it has ended');
    if (!isWhole(job, rows)) throw refused('job', number, 'update takes only the whole array');

    await request(`/jobs/${number}/adjust`, changesFor(job));
  }
}

export const scontrol: SlurmCommand = {
  usage: `[OPTION…] ${REQUESTS}`,
  options: SCONTROL_OPTIONS,
  variables: SCONTROL_VARIABLES,
  async run({ options, operands: [given = '', ...words] }, context) {
    const verb = given.toLowerCase().replace('uhold', 'hold');
    if (verb === 'show') {
      context.write((await show(words, options.has('oneliner'), context)).map((line) => `${line}\n`).join(''));
    } else if (verb === 'ping') {
      await connect(context, 0)('/health');
      context.out(`Slurmctld(primary) at ${CLUSTER_NAME} is UP`);
    } else if (['hold', 'release', 'requeue'].includes(verb)) await change(verb, words, context);
    else if (verb === 'update') await update(words, context);
    else throw refused('request', given, `it is not supported; use ${REQUESTS}`);
    return 0;
  },
};
