/** srun: starts tasks on the nodes of the job that it runs in. Outside of a job it first submits one for them. */
import { basename } from 'node:path';
import type { JobRecord } from '../../protocol/job-records.js';
import { HOLDER_LABEL } from '../../protocol/messages/task-signals.js';
import type { CommandContext } from '../cli/context.js';
import { cancellable } from '../cli/interrupts.js';
import type { MasterClient } from '../cli/master-client.js';
import { findContainer, runInContainer } from '../cli/tasks/exec.js';
import { attempts, awaitJob, connect } from './cluster.js';
import type { SlurmCommand } from './command.js';
import { refused, SlurmError } from './errors.js';
import { rowsOf } from './job-rows.js';
import { Options } from './options.js';
import { checkStep, SRUN_OPTIONS, SRUN_VARIABLES } from './srun-options.js';
import { layoutOf, type Part, StepMarks, takeAny } from './step-layout.js';
import { runStep, type Step } from './step.js';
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
[ ! -s .connected ] || kill -s KILL "$(cat .connected)"
exit "\${status:-1}"`;
/** Keeps the pipe open. The script kills it, or a cancelled job would wait for it until its kill timeout. */
const CONNECT = `trap '' TERM; cd "$MESOS_SANDBOX"; until [ -p .status ]; do sleep 0.1; done; echo $$ > .connected
exec sleep 2147483647 3> .status`;
const REPORT = 'echo "$0" > "$MESOS_SANDBOX/.status"';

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

async function containersOf(request: MasterClient, job: JobRecord, nodes: number[]): Promise<Step['containers']> {
  const instances = job.instances.filter(({ index }) => nodes.includes(index));
  return new Map(
    await Promise.all(
      instances.map(async ({ index, task_id: task }) => [index, await findContainer(request, task ?? '')] as const),
    ),
  );
}

async function runInJob(options: Options, command: readonly string[], context: CommandContext): Promise<number> {
  const job = context.environment;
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
    const remote = parts.map(({ node }) => node).filter((node) => all !== undefined && node !== Number(index));
    let containers: Step['containers'] = new Map();
    if (remote.length > 0) {
      const request = connect(context, Infinity);
      const started = await awaitStart(request, Number(job['SLURM_JOB_ID']), () => null);
      containers = await containersOf(request, started, remote);
    }
    const step = { options, command, id: marks.nextStep(), limit, isInJob: true, hosts, parts, job, containers };
    return await runStep(step, context);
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
  try {
    const started = await cancellable(({ signal }) =>
      awaitStart(connect(context, Infinity, signal), number, tell, signal),
    );
    const hosts = rowsOf(started)[0]!.hosts;
    const containers = await containersOf(request, started, [...hosts.keys()]);
    const inFirst = (...words: string[]): Promise<number> =>
      runInContainer(containers.get(0)!, ['sh', '-c', ...words], {}, context);
    // It ends with the job, whose state is reported below.
    inFirst(CONNECT).catch(() => undefined);
    const cpus = String(spec.resources?.['cpus']);
    const own = { SLURM_JOB_ID: `${number}`, SLURM_JOB_NAME: spec.displayName, SLURM_JOB_CPUS_PER_NODE: cpus };
    const job = { ...spec.env, ...own };
    // The job may have only some of the listed nodes.
    const parts = layoutOf(new Options([...options.given, ['nodelist', '']]), hosts, job)(takeAny) ?? [];
    const status = await runStep({ options, command, id: 0, hosts, parts, job, containers }, context);
    await inFirst(REPORT, String(status)).catch(() => undefined);
    const { state } = await awaitJob(request, number, (now) => (now.ended === null ? undefined : rowsOf(now)[0]));
    if (state !== 'COMPLETED' && state !== 'FAILED') context.err(`srun: error: job ${number} has ended: ${state}`);
    return status || Number(state !== 'COMPLETED');
  } catch (error) {
    await request(`/jobs/${number}/stop?active`, {});
    throw error;
  }
}

export const srun: SlurmCommand = {
  usage: '[OPTION…] COMMAND [ARGUMENT…]',
  options: SRUN_OPTIONS,
  variables: SRUN_VARIABLES,
  hasProgram: true,
  run({ options, operands }, context) {
    if (operands.length === 0) throw new SlurmError('a command is missing');
    checkStep({ options, operands }, context.environment);
    const mpi = options.get('mpi') ?? 'none';
    if (mpi !== 'none') throw refused('--mpi', mpi, 'there is no PMI server; start MPI programs with mpirun');
    const { SLURM_JOB_ID: id, MESOS_SANDBOX: sandbox } = context.environment;
    const isInJob = id !== undefined && sandbox !== undefined;
    const named = options.get('jobid');
    if (named !== undefined && !(isInJob && named === id)) {
      throw refused('--jobid', named, 'only the job that srun runs in is supported; enter another one with mete exec');
    }
    return (isInJob ? runInJob : runAsJob)(options, operands, context);
  },
};
