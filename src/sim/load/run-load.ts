/**
 * The main process of a load test: waits until all agents and frameworks are registered, starts the workload, waits for
 * the last task, and checks that none was lost.
 */
import { defined } from '../../base/defined.js';
import { errorMessage, MeteError } from '../../base/errors.js';
import { countAgents } from '../workloads/model/amounts.js';
import type { Workload } from '../workloads/model/workload.js';
import { checkEnd } from './end-check.js';
import { silenceMs, SILENT_MS } from './figures.js';
import { packLatencies } from './histograms.js';
import type { JobProgress } from './jobs/job-figures.js';
import { type Judged, type JudgeOptions, judgeSpan } from './judge-span.js';
import { lostWorkOf } from './lost-work.js';
import type { Counts } from './measures.js';
import { memoryOf, rssOf } from './memory.js';
import { type OutageOptions, Outages } from './outages.js';
import { measureReads, type ReaderOptions } from './readers.js';
import { createRestart, isSubmitted, joinTimeout, type Restart, type RestartOptions } from './restart.js';
import type { Measured } from './result.js';
import { loadKindOf } from './scenarios.js';
import { Steps } from './steps.js';
import { isFull, isLimited } from './verdict.js';
import { type Span, Watch, type WatchOptions } from './watch.js';

export interface LoadOptions extends WatchOptions, RestartOptions, JudgeOptions, OutageOptions, ReaderOptions {
  readonly workload: Pick<Workload, 'agents' | 'frameworks'>;
  /** The number of tasks of a workload that ends with its last task; undefined: it does not end by itself. */
  readonly allTasks?: number | undefined;
  /** Suffix of the names of this test's frameworks and jobs. */
  readonly nameSuffix: string;
  /** Principal of agents and frameworks; undefined: no authentication. */
  readonly principal?: string | undefined;
  /** The file of their certificate. */
  readonly certificate?: string | undefined;
  /** All of /metrics/snapshot. */
  readonly readAll: () => Promise<Readonly<Record<string, number>>>;
  /** The number of this test's jobs that the master lists as active; absent without jobs. */
  readonly countActiveJobs?: () => Promise<number>;
  /** Why tasks wait now, in the master's words. It never rejects. */
  readonly readWaitReason?: () => Promise<string | undefined>;
  /** Maximum wait at the end for tasks that have not ended. */
  readonly drainMs: number;
  /** Gets the error that has ended the test early. The result then has what was measured until then. */
  readonly onFailure: (error: unknown) => void;
}

/** Maximum time at the end until the state of the master matches that of frameworks and agents. */
const SETTLE_MS = 10_000;

/** What a test has found so far. */
interface Findings {
  /** Metrics of the master before the agents joined. */
  before: Readonly<Record<string, number>>;
  joined: { readonly members: number; readonly bytes: number };
  /** Returns the steady state; null before it has begun. */
  steady: (() => Span) | null;
  steps: Steps | null;
  restart: Restart | null;
  /** Null if the test kills the master itself. */
  outages: Outages | null;
  readonly problems: string[];
  more: Pick<Measured, 'makespanMs' | 'lostWork' | 'reads' | 'waitReason'>;
}

/** Resolves to the results, however the test ends. */
export async function runLoad(options: LoadOptions): Promise<Measured> {
  const watch = new Watch(options, () => found.outages?.update());
  const found: Findings = {
    before: {},
    joined: { members: 0, bytes: 0 },
    steady: null,
    steps: null,
    restart: null,
    outages: null,
    problems: [],
    more: {},
  };

  try {
    await submitAll(watch, options, found);
    await drain(watch, options, found);
    await watch.sample('draining', 'unfinished');
    // After an interrupt the end state is unknown, also if it came while draining.
    return { ...measuredOf(watch, options, found), isCut: options.isStopped() };
  } catch (error) {
    options.onFailure(error);
    await watch.sample('draining', 'unfinished').catch(() => undefined); // a worker may be what has failed

    const measured = measuredOf(watch, options, found);
    const { verdict, unfinishedTasks } = measured;
    return {
      ...measured,
      verdict: isLimited(verdict) ? verdict : { outcome: 'inconclusive', backlog: verdict.backlog },
      unfinishedTasks: unfinishedTasks || measured.counts.waiting,
      isCut: false,
      failure: errorMessage(error),
    };
  }
}

/** From the first connection to the last submission. */
async function submitAll(watch: Watch, options: LoadOptions, found: Findings): Promise<void> {
  const { setup, workers, objective, readAll, allTasks = Infinity } = options;
  const { parameters } = setup;
  const { warmUpMs, durationMs, tasks } = parameters;
  found.before = await readAll();
  const { agents, frameworks } = await waitForAll(watch, options);
  if (parameters.restartAtMs === 0) found.outages = new Outages(watch, options);
  // All metrics of 1,000 frameworks cost the master a second, and leave garbage for the test.
  found.joined = { members: agents + frameworks, bytes: rssOf(await options.readMaster()) || rssOf(await readAll()) };

  if (watch.jobs !== null) {
    for (const worker of workers) worker.prepare();
    await watch.until('preparing', () => jobPhase(watch) !== 'preparing');
  }

  // Without a warm-up, the steady state begins with this sample, so that it has the tasks of the first moment.
  if (warmUpMs === 0) await watch.sample('steady', 'latencies');
  watch.start();
  const startMs = performance.timeOrigin + performance.now();
  for (const worker of workers) worker.begin(startMs);
  if (warmUpMs > 0) await watch.until('warm-up', () => watch.elapsedMs() >= warmUpMs);

  const endSteady = watch.window();
  const restart = createRestart(watch, options, { agents, frameworks });
  const steps = objective === null ? null : new Steps(watch, options, objective);
  Object.assign(found, { steady: endSteady, restart, steps });
  if ((parameters.readers ?? 0) > 0) await readAllKinds(watch, options, found);

  const isOver = (counts: Counts): boolean => {
    const isDone = jobPhase(watch) === 'done' || (allTasks === Infinity && isSubmitted(counts, tasks));
    const isLate = durationMs > 0 && watch.elapsedMs() >= durationMs;
    return !restart.isUnderWay() && (isLate || (isDone && !restart.isDue()) || haveEnded(counts, allTasks));
  };
  await watch.until('steady', async (counts) => {
    restart.update(counts);
    return (await steps?.update(counts)) === true || isOver(counts);
  });

  const steady = endSteady();
  found.steady = () => steady;
  if (haveEnded(watch.last.counts, allTasks)) found.more = { makespanMs: Math.round(watch.elapsedMs()) };
  if (options.isStopped()) return;

  // The master knows the reason only while the tasks wait.
  if (waitsBesideRoom(watch, options, found))
    found.more = { ...found.more, ...defined({ waitReason: await options.readWaitReason?.() }) };
  found.problems.push(...restart.problems());
  if (jobPhase(watch) === 'unfinished') found.problems.push('the scenario did not finish within --duration');
}

/** Whether tasks wait although the cluster has room, and neither master nor generator is known to be the limit. */
function waitsBesideRoom(watch: Watch, options: LoadOptions, found: Findings): boolean {
  const { waiting, launched } = watch.last.counts;
  if (waiting === 0) return false;

  const { verdict, figures } = found.steps?.result().objective.steps.at(-1) ?? judgedOf(watch, options, found);
  return launched === 0 || verdict?.outcome === 'offers' || (verdict?.outcome === 'cluster' && !isFull(figures));
}

/** The readers begin when a limited number of tasks runs. */
async function readAllKinds(watch: Watch, options: LoadOptions, found: Findings): Promise<void> {
  const { tasks, durationMs } = options.setup.parameters;
  const isReady = (counts: Counts): boolean => (tasks === 0 ? counts.submitted > 0 : isSubmitted(counts, tasks));
  await watch.until('steady', (counts) => isReady(counts) || watch.elapsedMs() >= durationMs);
  if (options.isStopped()) return;

  if (!isReady(watch.last.counts)) {
    found.problems.push('the readers did not begin: too few tasks ran within --duration');
    return;
  }
  for await (const read of measureReads(watch, options)) {
    found.more = { ...found.more, reads: [...(found.more.reads ?? []), read] };
  }
}

/** Throws if the scenario of jobs has failed. */
function jobPhase({ jobs }: Watch): JobProgress['phase'] | undefined {
  if (jobs?.failure === undefined) return jobs?.phase;
  throw new MeteError('UNAVAILABLE', {
    field: 'jobs',
    value: undefined,
    reason: jobs.failure,
    hint: 'see the log of the master',
  });
}

/** Waits for the last task, and checks that none was lost. */
async function drain(watch: Watch, options: LoadOptions, found: Findings): Promise<void> {
  const { setup, workers, drainMs, objective, limit, isStopped, readAll } = options;
  const { linkDrops, restartAtMs } = setup.parameters;
  const isOverloaded = (): boolean => isLimited(judgedOf(watch, options, found).verdict);
  const withdraws = objective !== null || loadKindOf(setup) !== 'rate' || (limit !== undefined && isOverloaded());
  for (const worker of workers) worker.stop(withdraws);

  const endMs = watch.elapsedMs() + drainMs;
  await watch.until('draining', (counts) => isDrained(counts) || watch.elapsedMs() >= endMs);
  if (isStopped()) return;

  // The final check would wait for the timeout of its requests, and that time would count as latency.
  const silentMs = silenceMs(watch.last);
  if (!isDrained(watch.last.counts) && silentMs >= SILENT_MS) throw silentError(silentMs, drainMs);

  found.problems.push(...(await problemsAt(watch, options, linkDrops > 0 || restartAtMs > 0)));
  if (!isStopped()) found.more = { ...found.more, ...lostWorkOf(found.before, await readAll()) };
}

/** The whole steady state. It is empty if the test has ended before. */
function judgedOf(watch: Watch, options: LoadOptions, { steady }: Findings): Judged {
  const span = steady?.() ?? { ...watch.window()(), backlog: [] };
  return judgeSpan(watch, options, span);
}

function measuredOf(
  watch: Watch,
  options: LoadOptions,
  found: Findings,
): Omit<Measured, 'isCut'> & Required<Pick<Measured, 'verdict' | 'unfinishedTasks'>> {
  const { before, joined, restart, problems, more } = found;
  const steps = found.steps?.result();
  const { figures, latencies, unfinished, verdict } = steps?.shown ?? judgedOf(watch, options, found);
  return {
    rows: watch.rows,
    steady: figures,
    latencies: packLatencies(latencies),
    unfinishedTasks: unfinished,
    verdict,
    marks: restart?.marks ?? [],
    events: found.outages?.events ?? [],
    ...(steps === undefined ? {} : { objective: steps.objective }),
    ...(watch.jobs === null ? {} : { jobs: watch.jobs.figures }),
    ...more,
    memory: memoryOf(watch, { agents: joined.members, beforeBytes: rssOf(before), joinedBytes: joined.bytes }),
    counts: watch.last.counts,
    problems,
  };
}

/** A lost task is on no agent and in no queue until its framework learns of the loss. */
function isDrained({ submitted, withdrawn, ended, waiting, live }: Counts): boolean {
  return waiting + live === 0 && ended >= submitted - withdrawn;
}

/** The task that is submitted when the master is killed does not count. */
function haveEnded({ ended, runningAfterKill }: Counts, tasks: number): boolean {
  return ended - Math.min(runningAfterKill, 1) >= tasks;
}

async function waitForAll(watch: Watch, options: LoadOptions): Promise<{ agents: number; frameworks: number }> {
  const { workload } = options;
  const agents = countAgents(workload.agents);
  const frameworks = workload.frameworks.length;
  const timeoutMs = joinTimeout(options, agents);
  const areAll = (counts: Counts): boolean => counts.agents >= agents && counts.frameworks >= frameworks;
  // The workers respond when they have read their trace.
  let respondedMs: number | null = null;
  let isSilent = false;
  const hasFailed = (): boolean => {
    const nowMs = watch.elapsedMs();
    respondedMs ??= nowMs;

    const wasSilent = isSilent;
    isSilent = silenceMs(watch.last) >= SILENT_MS;
    if (isSilent && !wasSilent) options.onNotice?.('the master has stopped answering');
    return watch.refusal !== null || nowMs - respondedMs > timeoutMs;
  };
  await watch.until('joining', (counts) => areAll(counts) || hasFailed());
  const { counts } = watch.last;
  if (areAll(counts) || options.isStopped()) return { agents, frameworks };
  const refusal = watch.refusal;
  if (refusal !== null) throw rejectedError(refusal, options);
  throw new MeteError('TIMED_OUT', {
    field: 'agents',
    value: counts.agents,
    reason: `expected ${agents} to register in time; ${counts.frameworks} of ${frameworks} frameworks subscribed`,
    hint: isSilent
      ? 'the master does not answer; check that it runs'
      : 'use fewer agents, or check the log of the master',
  });
}

function silentError(ms: number, drainMs: number): MeteError {
  return new MeteError('TIMED_OUT', {
    field: '--drain',
    value: `${drainMs}ms`,
    reason: `it has expired, and the master has not responded for ${Math.round(ms / 1000)} s`,
    hint: 'see the log of the master, or raise --drain',
  });
}

function rejectedError(refusal: string, { principal, certificate }: LoadOptions): MeteError {
  const reason = `the master rejects simulated agents or frameworks: ${refusal}`;
  if (principal === undefined && certificate !== undefined) {
    const hint =
      'the test registers both agents and frameworks; of the certificates of mete certs, only that of a master may';
    return new MeteError('NOT_AUTHENTICATED', { field: '--tls-cert', value: certificate, reason, hint });
  }
  return new MeteError('NOT_AUTHENTICATED', {
    field: '--principal',
    value: principal,
    reason,
    hint: 'set credentials that the master accepts: --principal NAME and --secret-file FILE, or --credential FILE',
  });
}

/** If all tasks have ended, repeats the check for some time: the last acknowledgements may still be in flight. */
async function problemsAt(
  watch: Watch,
  { readAll, countActiveJobs, isStopped, nameSuffix, drainMs }: LoadOptions,
  mayRepeat: boolean,
): Promise<string[]> {
  const endMs = watch.elapsedMs() + (isDrained(watch.last.counts) ? SETTLE_MS : 0);
  for (;;) {
    await watch.until('draining', () => true);
    const activeJobs = (await countActiveJobs?.()) ?? 0;
    const problems = checkEnd({
      counts: watch.last.counts,
      master: await readAll(),
      activeJobs,
      nameSuffix,
      mayRepeat: mayRepeat || watch.last.counts.disconnects > 0,
      drainMs,
    });
    if (problems.length === 0 || watch.elapsedMs() >= endMs || isStopped()) return problems;
  }
}
