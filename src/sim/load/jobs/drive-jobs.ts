/** Drives a scenario of jobs in one process: its agents, and either the jobs of a workload or a script. */
import { errorMessage } from '../../../base/errors.js';
import { createRandom } from '../../../base/random.js';
import { sleep } from '../../../base/wait.js';
import type { JobSpec } from '../../../protocol/messages/job.js';
import { amountsOfAgents } from '../../workloads/model/amounts.js';
import { gangRoomOf } from '../../workloads/model/job-traits.js';
import { sleepCommand } from '../../workloads/model/sleep-task.js';
import { isGang, type TaskBatch, type Workload } from '../../workloads/model/workload.js';
import { driveAgents, type DrivenAgents } from '../drive-agents.js';
import type { DrivenWork } from '../driven-work.js';
import type { JobScriptName, ScenarioParameters } from '../scenario-types.js';
import type { WorkerContext } from '../worker-context.js';
import { createJobClient } from './job-client.js';
import type { JobProgress } from './job-figures.js';
import { JobLedger } from './job-ledger.js';
import { JOB_SCRIPTS, type Stage } from './job-scripts.js';
import { JobSubmitter } from './job-submitter.js';

export interface JobOptions {
  /** Null: each batch of the workload is a job. */
  readonly script: JobScriptName | null;
  readonly parameters: ScenarioParameters;
  /** The secret of all users; null: they do not authenticate as principals of their own. */
  readonly userSecret: string | null;
}

export interface DrivenJobs extends DrivenWork {
  readonly agents: DrivenAgents;
  /** Tasks whose terminal status the master has not acknowledged. */
  readonly tasks: () => number;
  readonly prepare: () => void;
  readonly progress: () => JobProgress;
}

const POLL_MS = 20;

/** Concurrent requests that stop jobs. */
const STOPPING_CLIENTS = 16;

export function driveJobs(workload: Workload, options: JobOptions, context: WorkerContext): DrivenJobs {
  const { parameters, userSecret } = options;
  const { counts } = context.measures;
  const script = options.script === null ? null : JOB_SCRIPTS[options.script];
  const state = { phase: 'preparing' as JobProgress['phase'], isStopped: false, isKilled: false, serial: 0 };
  let failure: string | undefined;
  const fail = (error: unknown): void => {
    // A script ends with an error when the test stops.
    if (!state.isStopped) failure ??= errorMessage(error);
    state.isStopped = true;
  };

  const ledger = new JobLedger(context);
  const client = createJobClient(context, userSecret);
  const submitter = new JobSubmitter(context, client, ledger, userSecret !== null, fail);
  const agents = driveAgents(workload.agents, context, ledger.observe);
  const roomOf = gangRoomOf(workload.agents);
  const stage: Stage = {
    context,
    parameters,
    groups: workload.agents,
    roomFor: (need) => roomOf(need, undefined),
    agents,
    client,
    ledger,
    submitter,
    random: createRandom(context.seed).split('jobs'),
    figures: {},
    nameOf: (letter) => `${letter}${state.serial++}${context.nameSuffix}`,
    isStopped: () => state.isStopped,
    isKilled: () => state.isKilled,
    async until(condition) {
      while (!(await condition())) {
        if (state.isStopped) throw new Error('the test has stopped');
        await sleep(POLL_MS);
      }
    },
  };
  counts.allCpus = amountsOfAgents(workload.agents).cpus;

  const source = script === null ? workload.batches()[Symbol.iterator]() : null;
  let next = source?.next();
  const add = (batch: TaskBatch): void => void submitter.submit(jobOf(batch, stage), ledger.startMs! + batch.atMs);
  const enter = (phase: JobProgress['phase']) => (): void => void (state.phase = phase);
  return {
    agents,
    tasks: () => ledger.tasks.size,
    subscribed: () => 0,
    waiting: () => ledger.waiting,
    starting: () => 0,
    recordUnfinished(recorder, nowMs) {
      ledger.recordUnfinished(recorder, nowMs);
      submitter.recordUnfinished(recorder, nowMs);
    },
    progress() {
      const retries = client.retries() === 0 ? {} : { retriedRequests: client.retries() };
      return {
        phase: state.phase,
        figures: { ...stage.figures, ...retries },
        ...(failure === undefined ? {} : { failure }),
      };
    },
    prepare() {
      const preparation = script === null && context.tls ? submitter.openConnections() : script?.prepare?.(stage);
      Promise.resolve(preparation).then(enter(script?.hasEnd === true ? 'unfinished' : 'running'), fail);
    },
    begin(startMs) {
      ledger.startMs = startMs;
      Promise.resolve(script?.run(stage)).then(enter(script?.hasEnd === true ? 'done' : 'running'), fail);
    },
    add,
    advance(nowMs) {
      const { startMs } = ledger;
      if (startMs === null || state.isStopped) return;
      for (; next?.done === false && startMs + next.value.atMs <= nowMs; next = source?.next()) {
        add(next.value);
      }
    },
    submitOne() {
      const { onStart } = ledger;
      state.isKilled = true;
      ledger.onStart = (job, index) => {
        // A task that the killed master had sent arrives before the agents notice the kill.
        if (agents.reregistered > 0) counts.runningAfterKill = 1;
        onStart(job, index);
      };
    },
    stop(withdraw) {
      state.isStopped = true;
      if (!withdraw) return;

      ledger.hurry();
      submitter.withdraw();
      void stopJobs(stage, true);
    },
    close(leave) {
      state.isStopped = true;
      submitter.withdraw();
      client.close();
      if (leave) void stopJobs(stage, false);
    },
  };
}

function jobOf(batch: TaskBatch, { parameters, nameOf }: Stage): JobSpec {
  const { job, count, need, lengthMs, priority } = batch;
  return {
    name: nameOf('j'),
    user: `u${job % (parameters.jobUsers ?? 1)}`,
    command: sleepCommand(lengthMs).value!,
    resources: { cpus: need.cpus, mem: need.mem },
    ...(count > 1 ? { count } : {}),
    ...(isGang(batch) ? { gang: true } : {}),
    ...(priority === undefined ? {} : { priority }),
  };
}

/** Stops the services, or all jobs that have not ended. */
async function stopJobs({ ledger, client, context }: Stage, onlyServices: boolean): Promise<void> {
  const jobs = [...ledger.jobs.values()].filter(({ isService, started, count, tasks }) => {
    return isService || (!onlyServices && (started.size < count || tasks > 0));
  });
  const stopNext = async (): Promise<void> => {
    for (let job = jobs.pop(); job !== undefined; job = jobs.pop()) {
      await client.send(`/jobs/${job.name}/stop`, {}, job.user).catch(context.onFault);
    }
  };
  await Promise.all(Array.from({ length: STOPPING_CLIENTS }, stopNext));
}
