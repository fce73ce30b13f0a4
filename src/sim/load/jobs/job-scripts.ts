/** What each scenario of jobs does. All use only the master's public HTTP API. */
import type { Random } from '../../../base/random.js';
import type { JobView } from '../../../protocol/job-responses.js';
import type { JobSpec } from '../../../protocol/messages/job.js';
import { amountsOf } from '../../workloads/model/amounts.js';
import { sleepCommand } from '../../workloads/model/sleep-task.js';
import type { AgentGroup, Need } from '../../workloads/model/workload.js';
import type { DrivenAgents } from '../drive-agents.js';
import type { JobScriptName, ScenarioParameters } from '../scenario-types.js';
import type { WorkerContext } from '../worker-context.js';
import type { JobClient } from './job-client.js';
import type { JobFigure } from './job-figures.js';
import type { JobLedger } from './job-ledger.js';
import type { JobSubmitter } from './job-submitter.js';

/** What a script works with. */
export interface Stage {
  readonly context: WorkerContext;
  readonly parameters: ScenarioParameters;
  readonly groups: readonly AgentGroup[];
  /** How many tasks with this need fit the empty cluster. */
  readonly roomFor: (need: Need) => number;
  readonly agents: DrivenAgents;
  readonly client: JobClient;
  readonly ledger: JobLedger;
  readonly submitter: JobSubmitter;
  readonly random: Random;
  readonly figures: Partial<Record<JobFigure, number>>;
  /** A new name that begins with this letter. */
  readonly nameOf: (letter: string) => string;
  /** The test submits nothing more. */
  readonly isStopped: () => boolean;
  /** Waits for a condition. Rejects when the test stops. */
  readonly until: (condition: () => boolean | Promise<boolean>) => Promise<void>;
  /** Whether the master was killed. */
  readonly isKilled: () => boolean;
}

export interface JobScript {
  /** Creates the state at which the measurement begins. */
  readonly prepare?: (stage: Stage) => Promise<void>;
  readonly run: (stage: Stage) => Promise<void> | void;
  /** The measurement ends with `run`; otherwise after `--duration`. */
  readonly hasEnd: boolean;
}

const JOB_CPUS = [1, 1, 1, 1, 2, 2, 4, 4, 8, 16];
const MIN_CPUS = 0.125;
const MB_PER_CPU = [1024, 2048, 4096];
const GANG_SIZES = [2, 4, 8, 16];

/** Time limits, as multiples of the mean run time. */
const LIMITS = [3, 6, 12, 30, 60, 360];
const FILLER_LIMIT = 30;

const SUBMITTING_CLIENTS = 16;
const SERVICE_INSTANCES = 10;

/** Instances of services count as healthy after 5 s. */
const HEALTHY_MS = 6000;

const JOINING_AGENTS = 3;

/** The backlog runs for this time before the reads begin. */
const READS_AFTER_MS = 4000;

/** The master is idle if it uses less than this share of a CPU for this time. The wait for that has a timeout. */
const IDLE = { cpus: 0.1, ms: 300, timeoutMs: 15_000 };

function sleeping(lengthMs: number): string {
  return sleepCommand(lengthMs).value!;
}

function pause({ context, until }: Stage, ms: number): Promise<void> {
  const endMs = context.nowMs() + ms;
  return until(() => context.nowMs() >= endMs);
}

/** The milliseconds that `work` takes. */
async function timed({ context }: Stage, work: () => Promise<unknown>): Promise<number> {
  const startMs = context.nowMs();
  await work();
  return context.nowMs() - startMs;
}

/** The milliseconds of CPU time that the master uses during `work`. */
async function cpuTimed({ client }: Stage, work: () => Promise<unknown>): Promise<number> {
  const readMs = async (): Promise<number> => {
    const metrics = JSON.parse(await client.send('/metrics/process')) as Record<string, number>;
    return 1000 * (metrics['process/cpu_user_secs']! + metrics['process/cpu_system_secs']!);
  };
  const beforeMs = await readMs();
  await work();
  return (await readMs()) - beforeMs;
}

async function untilIdle(stage: Stage): Promise<void> {
  const { nowMs } = stage.context;
  const endMs = nowMs() + IDLE.timeoutMs;
  await stage.until(
    async () => (await cpuTimed(stage, () => pause(stage, IDLE.ms))) < IDLE.cpus * IDLE.ms || nowMs() > endMs,
  );
}

/** A job of random size, run time and user. It fits the empty cluster, because each job must run in the end. */
function randomJob({ parameters, random, nameOf, roomFor }: Stage): JobSpec {
  const { taskLengthMs = 0, jobUsers = 1, jobLimits = 0, gangs = 0 } = parameters;
  const need = { cpus: random.pick(JOB_CPUS), mem: 0 };
  need.mem = need.cpus * random.pick(MB_PER_CPU);
  while (need.cpus > MIN_CPUS && roomFor(need) === 0) Object.assign(need, { cpus: need.cpus / 2, mem: need.mem / 2 });

  const isGang = random.chance(gangs);
  const limitMs = Math.max(1000, taskLengthMs * random.pick(LIMITS));
  return {
    name: nameOf(isGang ? 'g' : 'j'),
    user: `u${Math.floor(random.unit() * jobUsers)}`,
    command: sleeping(Math.round(taskLengthMs * (0.2 + 1.6 * random.unit()))),
    resources: need,
    ...(random.chance(jobLimits) ? { duration: `${limitMs}ms` } : {}),
    ...(isGang ? { gang: true, count: Math.max(1, Math.min(random.pick(GANG_SIZES), roomFor(need))) } : {}),
  };
}

/** Fills each agent with one task that does not end by itself, and queues jobs behind them. */
async function queueOnFullCluster(stage: Stage): Promise<void> {
  const { parameters, groups, submitter, ledger, nameOf, until } = stage;
  const { taskLengthMs = 0, jobLimits = 0, jobCount = 0 } = parameters;
  const limit = jobLimits > 0 ? { duration: `${Math.max(1000, taskLengthMs * FILLER_LIMIT)}ms` } : {};
  const agentsByCpus = new Map<number, number>();
  for (const { count, resources } of groups) {
    const { cpus = 0 } = amountsOf(resources);
    agentsByCpus.set(cpus, (agentsByCpus.get(cpus) ?? 0) + count);
  }

  // Largest first: small fillers would otherwise take the large agents.
  for (const [cpus, count] of [...agentsByCpus].sort(([a], [b]) => b - a)) {
    await submitter.submit({
      name: nameOf('f'),
      user: 'u0',
      command: sleeping(Infinity),
      resources: { cpus },
      count,
      ...limit,
    });
    await until(() => ledger.waiting === 0);
  }

  await submitter.apply(Array.from({ length: jobCount }, () => randomJob(stage)));
  await untilIdle(stage);
}

/** Ends the fillers within one mean run time, and submits a job for each one that starts. */
function churn(stage: Stage): void {
  const { context, parameters, ledger, submitter, random, figures, isStopped } = stage;
  for (const { finish } of ledger.tasks.values()) {
    context.timers.add(context.nowMs() + random.unit() * (parameters.taskLengthMs ?? 0), { due: finish }, '');
  }

  if ((parameters.gangs ?? 0) > 0) figures.gangsStarted = 0;
  ledger.onStart = ({ count }, index) => {
    if (index > 0 || isStopped()) return;
    if (count > 1) figures.gangsStarted = (figures.gangsStarted ?? 0) + 1;
    void submitter.submit(randomJob(stage));
  };
}

function submitInTurn(stage: Stage): void {
  const submit = async (): Promise<void> => {
    while (!stage.isStopped()) await stage.submitter.submit(randomJob(stage));
  };
  for (let i = 0; i < SUBMITTING_CLIENTS; i++) void submit();
}

async function deployServices(stage: Stage): Promise<void> {
  const { parameters, submitter, ledger, figures, nameOf, until } = stage;
  const names = Array.from({ length: parameters.jobCount ?? 0 }, () => nameOf('s'));
  const common = {
    user: 'u0',
    count: SERVICE_INSTANCES,
    restart: 'always',
    resources: { cpus: 0.1 },
    ports: ['http'],
    shutdownDelay: '0secs',
    update: { maxSurge: 5 },
  } satisfies Partial<JobSpec>;
  // The versions differ in their run time.
  const deploy = async (lengthMs: number): Promise<void> => {
    await submitter.apply(names.map((name) => ({ ...common, name, command: sleeping(lengthMs) })));
    await until(() => {
      const { tasks } = ledger;
      return (
        tasks.size === SERVICE_INSTANCES * names.length &&
        [...tasks.values()].every((task) => task.lengthMs === lengthMs)
      );
    });
  };

  figures.servicesUpMs = await timed(stage, () => deploy(100_000_000));
  await pause(stage, HEALTHY_MS);
  figures.servicesUpdateMs = await timed(stage, () => deploy(200_000_000));
}

/** A tenth of the agents become free while the master is down. */
async function restart(stage: Stage): Promise<void> {
  const { client, ledger, figures, isKilled, until } = stage;
  await until(isKilled);

  const fillers = [...ledger.tasks.values()];
  for (const { finish } of fillers.slice(0, Math.ceil(fillers.length / 10))) finish();
  figures.jobsAnswerMs = await timed(stage, () => client.send(`/jobs/${lastJob(stage)}`));
}

/** Agents that are too small for any job join one after the other. */
async function join(stage: Stage): Promise<void> {
  const { agents, figures, until } = stage;
  const cpuMs = await cpuTimed(stage, async () => {
    for (let i = 0; i < JOINING_AGENTS; i++) {
      const expected = agents.registered + 1;
      agents.add('cpus:0.5;mem:512');
      await until(() => agents.registered >= expected);
      await untilIdle(stage);
    }
  });
  figures.joinCpuMs = cpuMs / JOINING_AGENTS;
}

function lastJob({ ledger }: Stage): string {
  return [...ledger.jobs.keys()].at(-1)!;
}

/** Each read of a command or the web UI: the master's CPU time while no job ends, then its latency under load. */
async function read(stage: Stage): Promise<void> {
  const { client, figures } = stage;
  const viewOf = async (name: string): Promise<JobView> => JSON.parse(await client.send(`/jobs/${name}`)) as JobView;
  const { number = 0 } = await viewOf(lastJob(stage));
  let waiting = lastJob(stage);
  const why = async (): Promise<void> => {
    const { framework_id: framework, request_id: request, role } = await viewOf(waiting);
    const query = new URLSearchParams({ framework: framework ?? '', request, request_role: role });
    await client.send(`/why?${query.toString()}`);
  };
  const reads: [JobFigure, JobFigure, () => Promise<unknown>][] = [
    ['queueCpuMs', 'queueMs', () => client.send('/history/jobs?active')],
    ['queueOneCpuMs', 'queueOneMs', () => client.send(`/history/jobs?active&number=${number}`)],
    ['listCpuMs', 'listMs', () => client.send('/jobs')],
    ['whyCpuMs', 'whyMs', why],
    ['overviewCpuMs', 'overviewMs', () => client.send('/overview')],
  ];
  for (const [cpuFigure, , send] of reads) figures[cpuFigure] = await cpuTimed(stage, send);

  churn(stage);
  await pause(stage, READS_AFTER_MS);
  const last = randomJob(stage);
  await stage.submitter.submit(last);
  waiting = last.name;
  await Promise.all(reads.map(async ([, figure, send]) => (figures[figure] = await timed(stage, send))));
}

export const JOB_SCRIPTS: Readonly<Record<JobScriptName, JobScript>> = {
  backlog: { prepare: queueOnFullCluster, run: churn, hasEnd: false },
  submit: { prepare: queueOnFullCluster, run: submitInTurn, hasEnd: false },
  services: { run: deployServices, hasEnd: true },
  restart: { prepare: queueOnFullCluster, run: restart, hasEnd: true },
  join: { prepare: queueOnFullCluster, run: join, hasEnd: true },
  reads: { prepare: queueOnFullCluster, run: read, hasEnd: true },
};
