/** srun: starts tasks on the nodes of the job that it runs in. Outside of a job it first submits one for them. */
import { basename } from 'node:path';
import { Readable } from 'node:stream';
import { printCounts } from '../../base/run-lengths.js';
import { localAddressTowards } from '../../framework/driver/shell/addresses.js';
import type { JobRecord } from '../../protocol/job-records.js';
import { HOLDER_LABEL } from '../../protocol/messages/task-signals.js';
import type { CommandContext } from '../cli/context.js';
import { cancellable } from '../cli/interrupts.js';
import type { MasterClient } from '../cli/master-client.js';
import { findContainer } from '../cli/tasks/exec.js';
import { attempts, awaitJob, connect } from './cluster.js';
import type { SlurmCommand } from './command.js';
import type { Environment } from './environment.js';
import { refused, SlurmError } from './errors.js';
import { rowsOf } from './job-rows.js';
import { Options } from './options.js';
import { checkGres, ownJobVariables } from './own-job.js';
import { RemoteLink, type RemoteNode } from './remote-link.js';
import { checkStep, MPI_TYPES, SRUN_OPTIONS, SRUN_VARIABLES } from './srun-options.js';
import { layoutOf, type Part, StepMarks, takeAny } from './step-layout.js';
import { localLink, StepNode } from './step-node.js';
import type { Step } from './step-tasks.js';
import { runStep } from './step.js';
import { jobOf, submit } from './submit.js';
import { readTimeLimit } from './values.js';

/** Delay before `srun` prints that it waits. */
const NOTICE_AFTER_MS = 2_000;

/**
 * The script of a job of srun. It ends with the status that srun writes into a pipe. It fails if srun dies, which
 * closes the pipe, or has not connected within a minute. It survives SIGTERM, so that the tasks have time to end.
 */
const HOLDER = `#!/bin/sh
cd "$MESOS_SANDBOX" && mkfifo .status || exit
trap '' TERM
(trap - TERM; sleep 60; [ -e .connected ] || echo > .status) &
read -r status < .status
exit "\${status:-1}"`;
/** Runs beside the tasks of the first node. It keeps the pipe open, and copies its input into it. */
const REPORTER = `cd "$MESOS_SANDBOX"; until [ -p .status ]; do sleep 0.1; done; : > .connected; exec cat > .status`;

/** Waits until the job runs on all its nodes. Throws SlurmError if it has ended. */
function awaitStart(
  request: MasterClient,
  number: number,
  onWait: (job: JobRecord) => void,
  signal?: AbortSignal,
): Promise<JobRecord> {
  return awaitJob(
    request,
    number,
    (job) => {
      const [row] = rowsOf(job);
      if (job.ended !== null) throw new SlurmError(`job ${number} has ended: ${row?.launchFailure || row?.state}`);
      if (job.instances.filter(({ state }) => state === 'RUNNING').length === job.count) return job;
      onWait(job);
      return undefined;
    },
    signal,
  );
}

/** By their positions in the job. */
async function remoteNodesOf(
  request: MasterClient,
  job: JobRecord,
  hosts: ReadonlyMap<number, string>,
): Promise<Map<number, RemoteNode>> {
  const instances = job.instances.filter(({ index }) => hosts.has(index));
  const found = instances.map(async ({ index, task_id: task }) => {
    const container = await findContainer(request, task ?? '');
    return [index, { host: hosts.get(index)!, job: job.number, container }] as const;
  });
  return new Map(await Promise.all(found));
}

/** Connects to the nodes. */
async function reach(
  remote: ReadonlyMap<number, RemoteNode>,
  context: CommandContext,
): Promise<{ nodes: Map<number, StepNode>; address: string }> {
  const [first] = remote.values();
  const [, host = '127.0.0.1'] = /@\[?(.+?)\]?:\d+$/.exec(first?.container.agent.pid ?? '') ?? [];
  const address = await localAddressTowards(host);

  const open = (node: RemoteNode): StepNode =>
    new StepNode(node.host, (receive, fail) => new RemoteLink(node, context, receive, fail));
  return { nodes: new Map([...remote].map(([position, node]) => [position, open(node)])), address };
}

async function closeAll(nodes: Step['nodes']): Promise<void> {
  await Promise.all([...nodes.values()].map((node) => node.close()));
}

/** Returns a function that ends a job of srun with a status. */
function startReporter(first: StepNode): (status: number) => void {
  const launch = { words: ['/bin/sh', '-c', REPORTER], env: {}, inherits: 'all', input: 'pipe' } as const;
  const reporter = first.start(launch, { output: () => Promise.resolve() });

  // It ends with the job, whose state srun reports.
  reporter.ended.catch(() => undefined);
  return (status) => reporter.feed(Readable.from([Buffer.from(`${status}\n`)]));
}

/** The variables that say what a running job has on each node. The scheduler may have decided that. */
function sizesOf({ instances, resources: requested }: JobRecord): Environment {
  const listOf = (name: string): string =>
    printCounts(instances.map(({ resources = requested }) => Math.ceil(resources[name] ?? 0)));
  return { SLURM_JOB_CPUS_PER_NODE: listOf('cpus'), METE_HOST_GPUS: listOf('gpus') };
}

async function runInJob(
  options: Options,
  command: readonly string[],
  job: Environment,
  context: CommandContext,
): Promise<number> {
  await checkGres(options, context);

  const { METE_HOSTS: all, METE_HOST: host = '', METE_INDEX: index, MESOS_SANDBOX: sandbox = '' } = job;
  const hosts = (all ?? host).split(',');
  const place = layoutOf(options, hosts, job);
  const limit = readTimeLimit(options.get('time') ?? '0');
  const marks = new StepMarks(sandbox);
  // A task of a step that starts another one shares its resources with it.
  const isSharing = options.has('overlap') || job['SLURM_STEP_ID'] !== undefined;
  let parts: Part[] | null = null;
  let isQuiet = options.has('quiet');
  const [pauses, startMs] = [attempts(), Date.now()];
  while (parts === null) {
    marks.release();
    await pauses.next();
    parts = place(isSharing ? takeAny : marks.take);
    if (parts !== null || isQuiet || Date.now() - startMs < NOTICE_AFTER_MS) continue;
    isQuiet = true;
    context.err('srun: waiting for other steps to end; --exact divides the cpus of a node, and --overlap shares them');
  }
  try {
    const localNode = all === undefined ? 0 : Number(index);
    const others = new Map(parts.filter(({ node }) => node !== localNode).map(({ node }) => [node, hosts[node]!]));
    let remote = new Map<number, RemoteNode>();
    if (others.size > 0) {
      const request = connect(context, Infinity);
      const started = await awaitStart(request, Number(job['SLURM_JOB_ID']), () => null);
      remote = await remoteNodesOf(request, started, others);
    }

    const { nodes, address } = await reach(remote, context);
    nodes.set(localNode, new StepNode(host, localLink(context.environment)));
    const step = { options, command, id: marks.nextStep(), limit, isInJob: true, hosts, parts, job };
    return await runStep({ ...step, nodes, localNode, address }, context).finally(() => closeAll(nodes));
  } finally {
    marks.release();
  }
}

async function runAsJob(options: Options, command: readonly string[], context: CommandContext): Promise<number> {
  const request = connect(context);
  const submission = { options, defaultName: basename(command[0]!), command: command[0], ...context };
  const translated = await jobOf(submission, request);
  const spec = { ...translated, labels: { ...translated.labels, [HOLDER_LABEL]: '' }, script: HOLDER, requeue: false };
  const startMs = Date.now();
  const { number, warning } = await submit(request, spec, options);
  let isQuiet = options.has('quiet');
  const tell = ({ waits_for: cause }: JobRecord): void => {
    if (isQuiet || cause === null || Date.now() - startMs < NOTICE_AFTER_MS) return;
    isQuiet = true;
    context.err(`srun: job ${number} queued and waiting for resources; ${warning ?? `mete why ${number} says why`}`);
  };
  let opened: Step['nodes'] = new Map();
  try {
    const started = await cancellable(({ signal }) =>
      awaitStart(connect(context, Infinity, signal), number, tell, signal),
    );
    const hosts = rowsOf(started)[0]!.hosts;
    const { nodes, address } = await reach(await remoteNodesOf(request, started, new Map(hosts.entries())), context);
    opened = nodes;
    const report = startReporter(nodes.get(0)!);
    const job = { ...spec.env, ...sizesOf(started), SLURM_JOB_ID: `${number}`, SLURM_JOB_NAME: spec.displayName };
    // The job may have only some of the listed nodes.
    const parts = layoutOf(new Options([...options.given, ['nodelist', '']]), hosts, job)(takeAny) ?? [];
    const status = await runStep({ options, command, id: 0, hosts, parts, job, nodes, address }, context);
    report(status);
    const { state } = await awaitJob(request, number, (now) => (now.ended === null ? undefined : rowsOf(now)[0]));
    if (state !== 'COMPLETED' && state !== 'FAILED') context.err(`srun: error: job ${number} has ended: ${state}`);
    return status || Number(state !== 'COMPLETED');
  } catch (error) {
    await request(`/jobs/${number}/stop?active`, {});
    throw error;
  } finally {
    await closeAll(opened);
  }
}

export const srun: SlurmCommand = {
  usage: '[OPTION…] COMMAND [ARGUMENT…]',
  options: SRUN_OPTIONS,
  variables: SRUN_VARIABLES,
  hasProgram: true,
  async run({ options, operands }, context) {
    if (options.get('mpi') === 'list') return void context.out(['MPI plugin types are...', ...MPI_TYPES].join('\n\t'));
    if (operands.length === 0) throw new SlurmError('a command is missing');
    const { SLURM_JOB_ID: id, MESOS_SANDBOX: sandbox } = context.environment;
    const isInJob = id !== undefined && sandbox !== undefined;
    const job = isInJob ? await ownJobVariables(options, context) : context.environment;
    checkStep({ options, operands }, job);

    const named = options.get('jobid');
    if (named !== undefined && !(isInJob && named === id)) {
      throw refused('--jobid', named, 'only the job that srun runs in is supported; enter another one with mete exec');
    }
    return isInJob ? runInJob(options, operands, job, context) : runAsJob(options, operands, context);
  },
};
