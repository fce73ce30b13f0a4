/** One load test: starts its processes, shows its progress, and stops them. */
import { randomBytes } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { rmSync } from 'node:fs';
import { availableParallelism, cpus, loadavg } from 'node:os';
import { errorMessage, invalid } from '../../../base/errors.js';
import { makeTemporaryDirectory } from '../../../platform/system/temporary-directory.js';
import { packageVersion } from '../../../base/package-folder.js';
import { credentialOfClient, type PrincipalSecret } from '../../../platform/settings/credentials.js';
import type { TestConfiguration } from '../../../daemon/settings/load-settings.js';
import { tlsFilesOf, tlsFilesOfClient } from '../../../daemon/settings/tls-settings.js';
import {
  checkUnused,
  countIdleFrameworks,
  createMasterMetrics,
  saveQuotas,
  setQuotas,
} from '../../../sim/load/master-metrics.js';
import { readSorters, SorterWatch } from '../../../sim/load/master-sorters.js';
import type { Objective } from '../../../sim/load/objective.js';
import { readWaitReason } from '../../../sim/load/wait-reason.js';
import { openRemoteWorker, type RemoteWorker } from '../../../sim/load/worker-channel.js';
import { type LoadResult, type Measured, resultOf } from '../../../sim/load/result.js';
import { runLoad } from '../../../sim/load/run-load.js';
import { checkTasksFit, hasSteadyRate, jobCaseOf, type Setup } from '../../../sim/load/scenarios.js';
import { checkOpenFiles, type LoadSizes, sourceAddresses } from '../../../sim/load/system-limits.js';
import { Tls, type TlsFiles } from '../../../platform/tls/tls.js';
import { IDLE_SORTER_WARNINGS, idleSortersAmong } from '../../../sim/workloads/idle-sorters.js';
import { countAgents, quotasOfWorkload } from '../../../sim/workloads/model/amounts.js';
import { createLiveDisplay, type LiveDisplay } from '../live-display.js';
import { download } from './download.js';
import { outlookText, rowLine, rowTable, type SearchOutlook } from './output.js';
import type { OpenWorkload } from './setup.js';
import { certificatesIn, GENERATOR_FLAGS, withoutSettings } from './surroundings.js';
import { ignoredFlags, type LoadedMaster, openMaster, type TestProcesses } from './master-under-test.js';
import { type MasterClient, clientAt } from '../master-client.js';
import { type ChildDaemon, waitUntilReady, startChild, stopChild } from '../../../daemon/child-process.js';
import type { CommandContext } from '../context.js';

import type { JobRecordsJson } from '../../../protocol/job-records.js';
import type { Interrupts } from './interrupts.js';

/** Agents per load generator process if --processes is unset. */
const AGENTS_PER_PROCESS = 20_000;

/** Request timeout for a master under load. */
const REQUEST_TIMEOUT_MS = 30_000;

/** Defaults of --drain. Accepted jobs are not withdrawn, so their whole backlog must run. */
const DRAIN_MS = { tasks: 60_000, jobs: 600_000 };

export interface TestPlan {
  readonly setup: Setup;
  readonly opened: OpenWorkload;
  readonly config: TestConfiguration;
  readonly objective: Objective | null;
  /** The flag or variable that named the master. */
  readonly masterSource: string;
  /** Of a search for the highest rate: the number of runs before this one. */
  readonly trial?: number;
  /** Of a search: the condition that fails the run. */
  readonly limit?: Objective;
  readonly outlook?: SearchOutlook;
}

export interface TestEnd {
  readonly result: LoadResult;
  /** The error that has ended the test early; null: there was none. */
  readonly failure: { readonly error: unknown } | null;
}

/**
 * Runs a test. `onEnd` gets its results before the processes are stopped, which may take long. Throws MeteError if the
 * test cannot start.
 */
export async function runOneTest<T>(
  plan: TestPlan,
  context: CommandContext,
  interrupts: Interrupts,
  onEnd: (end: TestEnd) => T,
): Promise<T> {
  const { setup, config } = plan;
  checkFlags(plan);
  // A shared master has other agents, too.
  if (!config.sharedMaster) checkTasksFit(setup, plan.opened.workload);
  const sizes = sizesOf(plan);
  // A master started for the test needs no authentication, unless a master flag sets credentials.
  const authenticates = setup.parameters.masterFlag?.some((flag) => flag.startsWith('credentials=')) === true;
  const warn = (text: string): void => context.err(`mete: ${text}`);
  if ((plan.trial ?? 0) === 0) for (const text of ignoredFlags(setup, config)) warn(`warning: ${text}`);
  const credential = config.master === undefined && !authenticates ? null : credentialOfClient(config, warn);
  const userSecret = setup.parameters.jobPrincipals === true ? randomBytes(16).toString('hex') : null;
  checkOpenFiles(sizes);

  const live = createLiveDisplay();
  const processes = createProcesses(context, interrupts.start);
  const startedAt = new Date().toISOString();
  const [before = 0] = loadavg();
  try {
    const { workDir } = processes;
    const tls = config.tls ? certificatesIn(workDir, config.tlsCurves) : tlsFilesIn(config, context.environment);
    const master = await openMaster(setup, config, processes, { tls, credential, userSecret });
    // On an existing master, names need a random suffix, because another test may run at the same time.
    const nameSuffix = master.isOwn ? '' : `-${randomBytes(4).toString('hex')}`;
    const access = { credential, userSecret, tls, nameSuffix };

    const identity = tls === null ? null : new Tls(tls);
    const parts = await partsOf(clientAt(master.address(), credential, REQUEST_TIMEOUT_MS, identity, interrupts.start));

    let failure: TestEnd['failure'] = null;
    const test = { ...plan, sizes, master, processes, live, ...access };
    const measured = await measure(test, interrupts, (error) => (failure = { error }));
    live.clear();
    live.close();
    if ((plan.trial ?? 0) === 0) for (const text of sorterWarnings(plan, measured, parts)) warn(`warning: ${text}`);

    const result = resultOf(measured, {
      program: packageVersion(),
      startedAt,
      setup,
      traceDigest: plan.opened.traceDigest,
      api: config.api,
      ...(config.awaitResponses ? { awaitsResponses: true } : {}),
      processes: sizes.processes,
      machine: {
        cpus: availableParallelism(),
        model: cpus()[0]?.model ?? 'unknown',
        node: process.version,
        load: before,
      },
      master: aboutMaster(master, parts, config),
    });
    return onEnd({ result, failure });
  } finally {
    live.close();
    await processes.close();
    interrupts.end();
  }
}

/** Rejects flags that would have no effect, or would make the check at the end wrong. */
function checkFlags({ setup, config, objective, limit }: TestPlan): void {
  const { readers = 0 } = setup.parameters;
  if (readers > 0 && (objective !== null || limit !== undefined)) {
    throw invalid('--readers', readers, 'reads are measured at one rate', 'remove it, or run without max and --until');
  }

  const { api, awaitResponses, sharedMaster, processes = 1 } = config;
  if (awaitResponses && api === 'native') {
    throw invalid('--await-responses', true, 'native calls have no responses', 'add --api json or --api protobuf');
  }
  if (jobCaseOf(setup) === null) return;

  const hint = 'remove it, or use a scenario with frameworks';
  if (api !== 'native') throw invalid('--api', api, 'jobs have an API of their own', hint);
  if (processes > 1) throw invalid('--processes', processes, 'one process must see the starts of all jobs', hint);
  if (sharedMaster) throw invalid('--shared-master', true, 'the jobs would run on real agents', hint);
}

function sizesOf({ opened, config, setup }: TestPlan): LoadSizes {
  const { agents, frameworks } = opened.workload;
  const count = countAgents(agents);
  const processes = config.processes ?? (jobCaseOf(setup) === null ? Math.ceil(count / AGENTS_PER_PROCESS) : 1);
  return { agents: count, frameworks: frameworks.length, processes, hasMaster: config.master === undefined };
}

/** The configured files. A master started for the test needs a certificate; without one they are for another master. */
export function tlsFilesIn(config: TestConfiguration, environment: CommandContext['environment']): TlsFiles | null {
  if (config.master !== undefined) return tlsFilesOfClient(config, environment);

  const files = tlsFilesOf(config, environment);
  return files?.cert === undefined ? null : files;
}

interface Processes extends TestProcesses {
  readonly close: () => Promise<void>;
}

function createProcesses({ self, environment }: CommandContext, start: AbortSignal): Processes {
  const inherited = withoutSettings(environment);
  const workDir = makeTemporaryDirectory('mete-load-');
  const children: ChildDaemon[] = [];
  const cleaners: (() => Promise<void>)[] = [];
  return {
    workDir,
    signal: start,
    atEnd: (clean) => void cleaners.push(clean),
    async start(name, args, nodeFlags = []) {
      const child = startChild(name, args, workDir, { ...self, args: [...nodeFlags, ...self.args] }, inherited);
      children.push(child);
      return { ...child, address: await waitUntilReady(child, start) };
    },
    async close() {
      // Stop the master last: the others still unregister from it.
      for (const child of children.reverse()) await stopChild(child);
      for (const clean of cleaners) await clean();
      rmSync(workDir, { recursive: true, force: true });
    },
  };
}

interface Test extends TestPlan {
  readonly sizes: LoadSizes;
  readonly master: LoadedMaster;
  readonly processes: Processes;
  readonly live: LiveDisplay;
  readonly credential: PrincipalSecret | null;
  readonly userSecret: string | null;
  readonly tls: TlsFiles | null;
  readonly nameSuffix: string;
}

async function measure(test: Test, interrupts: Interrupts, onFailure: (error: unknown) => void): Promise<Measured> {
  const { setup, opened, config, objective, master, live, credential, nameSuffix } = test;
  const { workload, tasks: allTasks } = opened;
  const identity = test.tls === null ? null : new Tls(test.tls);
  const requestAt = (address: string): MasterClient =>
    clientAt(address, credential, REQUEST_TIMEOUT_MS, identity, interrupts.start);
  const request: MasterClient = (path, body) => requestAt(master.address())(path, body);
  const figures = createMasterMetrics({ leader: master.address, all: master.addresses, requestAt });
  // The agents of the run before may still be leaving.
  if (!master.isOwn && !config.sharedMaster && (test.trial ?? 0) === 0) {
    const metrics = await figures.readAll();
    checkUnused(metrics, master.address(), test.masterSource, await countIdleFrameworks(request, metrics));
  }
  const reported = await readSorters(request);
  const sorters = reported === null ? null : new SorterWatch(request, reported);
  const quotas = quotasOfWorkload(workload);
  if (!master.isOwn && quotas.length > 0)
    await restoreQuotasAtEnd(
      test,
      identity,
      quotas.map(({ role }) => role),
    );
  await setQuotas(request, quotas);
  const workers = await openParts(test);
  const countActiveJobs = async (): Promise<number> => {
    const { jobs } = (await request('/history/jobs?active')) as JobRecordsJson;
    return jobs.filter(({ name }) => name.endsWith(nameSuffix)).length;
  };
  const reading = new AbortController();
  setMaxListeners(Infinity, reading.signal);

  const mayEndEarly = objective !== null || !hasSteadyRate(setup);
  const schedule = { endMs: setup.parameters.durationMs, mayEndEarly, search: test.outlook };

  interrupts.begin();
  const measured = await runLoad({
    setup,
    workload,
    allTasks,
    objective,
    limit: test.limit,
    isRemote: master.isRemote ?? false,
    findNewLeader: master.findNewLeader,
    ...(jobCaseOf(setup) === null ? {} : { countActiveJobs }),
    onFailure,
    drainMs: config.drainMs ?? (jobCaseOf(setup) === null ? DRAIN_MS.tasks : DRAIN_MS.jobs),
    killMaster: master.kill,
    principal: credential?.principal,
    certificate: test.tls?.cert,
    nameSuffix,
    download: (read) => download(master.address(), read, { credential, tls: identity, signal: reading.signal }),
    onNotice: (text) => live.say(`mete: ${text}`),
    workers,
    readMaster: figures.read,
    readAll: figures.readAll,
    readWaitReason: () => readWaitReason(request, workload.frameworks),
    onRow(row) {
      void sorters?.update();
      const outlook = outlookText(row, schedule);
      live.show(live.redraws ? rowTable(row, outlook) : [rowLine(row, outlook)]);
    },
    isStopped() {
      master.check();
      return interrupts.isStopped();
    },
  }).finally(() => reading.abort());
  if (sorters === null) return measured;

  if (!measured.isCut && measured.failure === undefined) await sorters.update();
  return { ...measured, sorters: sorters.sorters, problems: [...sorters.problems(), ...measured.problems] };
}

/** A guarantee that stayed on the user's master would withhold resources from its real work. */
async function restoreQuotasAtEnd(test: Test, identity: Tls | null, roles: readonly string[]): Promise<void> {
  const { master, credential, processes, live } = test;
  // Unlike the other requests, these also work after a signal.
  const request: MasterClient = (path, body) =>
    clientAt(master.address(), credential, REQUEST_TIMEOUT_MS, identity)(path, body);
  const restore = await saveQuotas(request, roles);
  const report = (error: unknown): void =>
    live.say(`mete: the master still has the quotas of the test: ${errorMessage(error)}`);
  processes.atEnd(() => restore().catch(report));
}

function sorterWarnings({ opened, config }: TestPlan, { sorters }: Measured, { engine }: MasterParts): string[] {
  if (sorters === undefined) {
    // Custom sorters run only in this engine.
    return engine === 'typescript' ? ['the master does not show its sorters; its log says whether one has failed'] : [];
  }
  if (config.sharedMaster) return [];

  // The roles of jobs are not part of the workload.
  const { frameworks } = opened.workload;
  const idle = idleSortersAmong(frameworks).filter((option) => frameworks.length > 0 || option !== 'roleSorter');
  return idle.filter((option) => sorters[option].name !== 'drf').map((option) => IDLE_SORTER_WARNINGS[option]);
}

function openParts({ setup, config, sizes, master, processes, live, ...more }: Test): Promise<RemoteWorker[]> {
  const { processes: workers } = sizes;
  const { credential, userSecret, tls, nameSuffix, objective } = more;
  const { parameters } = setup;
  const jobCase = jobCaseOf(setup);
  const jobs = jobCase === null ? null : { script: jobCase.script, parameters, userSecret };
  const periods = { warmUpMs: parameters.warmUpMs, stepMs: objective === null ? null : parameters.stepMs };
  const common = { setup, master: master.address(), workers, api: config.api, leaves: !master.isOwn };
  const own = { ...common, awaitsResponses: config.awaitResponses, credential, tls, nameSuffix, periods, jobs };
  const open = async (worker: number): Promise<RemoteWorker> => {
    const { child } = await processes.start(`part-${worker}`, ['load-part'], GENERATOR_FLAGS);
    const sources = sourceAddresses(worker, sizes, master.address());
    return openRemoteWorker(child, { ...own, worker, sources }, (text) => live.say(`mete: ${text}`));
  };
  return Promise.all(Array.from({ length: workers }, (_, worker) => open(worker)));
}

type MasterParts = Pick<LoadResult['master'], 'engine' | 'transport'>;

/** The engine and the transport that the master really uses. */
async function partsOf(request: MasterClient): Promise<MasterParts> {
  const version = (await request('/version')) as { mete_engine?: string; mete_transport?: string } | null;
  return { engine: version?.mete_engine ?? 'unknown', transport: version?.mete_transport ?? 'unknown' };
}

function aboutMaster(
  { address, addresses, isOwn }: LoadedMaster,
  parts: MasterParts,
  config: TestConfiguration,
): LoadResult['master'] {
  const { zk, zkSessionTimeoutMs: sessionTimeoutMs } = config;
  const about = { address: address(), isOwn, ...parts };
  return zk === undefined ? about : { ...about, elected: { from: addresses.length, sessionTimeoutMs } };
}
