/** `mete load`: starts the processes of a load test, shows its progress and prints the result. */
import { randomBytes } from 'node:crypto';
import { rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, cpus, loadavg } from 'node:os';
import { join } from 'node:path';
import { makeTemporaryDirectory } from '../../../platform/system/temporary-directory.js';
import { packageVersion } from '../../../base/package-folder.js';
import { credentialOfClient, type PrincipalSecret } from '../../../platform/settings/credentials.js';
import type { LoadConfiguration, TestConfiguration } from '../../../daemon/settings/load-settings.js';
import { tlsFilesOf, warnIfUnverified } from '../../../daemon/settings/tls-settings.js';
import { chooseEngine } from '../../../allocator/native/create-engine.js';
import { comparisonReport } from '../../../sim/load/comparison.js';
import { loadReport } from '../../../sim/load/load-report.js';
import { checkUnused, createMasterMetrics, setQuotas } from '../../../sim/load/master-metrics.js';
import { type Objective, parseObjective } from '../../../sim/load/objective.js';
import { openRemoteWorker, type RemoteWorker } from '../../../sim/load/worker-channel.js';
import { type LoadResult, type Measured, readResult, resultOf } from '../../../sim/load/result.js';
import { runLoad } from '../../../sim/load/run-load.js';
import type { Setup } from '../../../sim/load/scenarios.js';
import { checkOpenFiles, type LoadSizes, sourceAddresses } from '../../../sim/load/system-limits.js';
import { createAuthority, issueCertificate } from '../../../platform/tls/certificates.js';
import { Tls, type TlsFiles } from '../../../platform/tls/tls.js';
import { reportPage } from '../../../sim/report/page.js';
import { countAgents, quotasOfWorkload } from '../../../sim/workloads/model/amounts.js';
import { createCancelController } from '../interrupts.js';
import { createLiveDisplay, type LiveDisplay } from '../live-display.js';
import { comparisonText, resultText, rowLine, rowTable } from './output.js';
import { openWorkload, type OpenWorkload, setupOf } from './setup.js';
import { type LoadedMaster, openMaster, type TestProcesses } from './master-under-test.js';
import { type MasterClient, clientAt } from '../master-client.js';
import { type ChildDaemon, waitUntilReady, startChild, stopChild } from '../../../daemon/child-process.js';
import { checkOutputs, writeOutput } from '../../../platform/storage/output-file.js';
import { ExitCode, type CommandContext } from '../context.js';
import { CancelledError } from '../report-error.js';

/** Agents per load generator process if --processes is unset. */
const AGENTS_PER_PROCESS = 20_000;

/** Default growth and maximum duration of a test with an objective. */
const RAMP = { growth: 1.25, durationMs: 600_000 };

/** Request timeout for a master under load. */
const REQUEST_TIMEOUT_MS = 30_000;

/** Runs a scenario and returns the exit code. `masterSource` is the flag or variable that named the master. */
export function load(
  name: string,
  config: LoadConfiguration,
  context: CommandContext,
  masterSource: string,
): Promise<number> {
  const objective = config.until === undefined ? null : parseObjective(config.until);
  const setup = setupOf(name, config, objective === null ? {} : RAMP);
  return runTest({ setup, objective, config, masterSource }, context);
}

type Given = Pick<Test, 'setup' | 'objective' | 'config' | 'masterSource'>;

/** Runs a scenario or plays trace files, and returns the exit code. */
export async function runTest(given: Given, context: CommandContext): Promise<number> {
  const { setup, config } = given;
  checkOutputs({ '--json': config.json, '--html': config.html }, setup.trace?.files);
  const opened = await openWorkload(setup);
  if (opened.note !== undefined) context.out(opened.note);
  try {
    return await runOpened({ ...given, opened }, context);
  } finally {
    opened.close();
  }
}

async function runOpened(given: Given & Pick<Test, 'opened'>, context: CommandContext): Promise<number> {
  const { setup, config, opened } = given;
  const sizes = sizesOf(opened, config);
  // A master started for the test needs no authentication, unless a master flag sets credentials.
  const authenticates = setup.parameters.masterFlag?.some((flag) => flag.startsWith('credentials=')) === true;
  const warn = (text: string): void => context.err(`mete: ${text}`);
  const credential = config.master === undefined && !authenticates ? null : credentialOfClient(config, warn);
  checkOpenFiles(sizes);
  const interrupts = watchSignals();
  const live = createLiveDisplay();
  const processes = createProcesses(context, interrupts.start);
  const startedAt = new Date().toISOString();
  const [before = 0] = loadavg();
  try {
    const { workDir } = processes;
    const tls = config.tls ? certificatesIn(workDir, config.tlsCurves) : tlsFilesIn(config, context.environment);
    if (config.master !== undefined) warnIfUnverified(config, tls, warn);
    const master = await openMaster(setup, config, processes, tls);
    // On an existing master, names need a random suffix, because another test may run at the same time.
    const nameSuffix = master.isOwn ? '' : `-${randomBytes(4).toString('hex')}`;
    const access = { credential, tls, nameSuffix };
    const test = { ...given, sizes, master, processes, live, ...access };
    const measured = await measure(test, interrupts);
    live.close();
    const result = resultOf(measured, {
      program: packageVersion(),
      startedAt,
      setup,
      api: config.api,
      processes: sizes.processes,
      machine: {
        cpus: availableParallelism(),
        model: cpus()[0]?.model ?? 'unknown',
        node: process.version,
        load: before,
      },
      master: aboutMaster(master, config),
    });
    const code = printResult(result, context);
    save(result, config);
    return code;
  } finally {
    live.close();
    await processes.close();
    interrupts.close();
  }
}

/** How SIGINT and SIGTERM end a test. A second signal exits immediately. */
interface Interrupts {
  /** Aborted by a signal before `begin`. */
  readonly start: AbortSignal;
  /** From now on, a signal ends the test with the results so far. Throws CancelledError if there was one. */
  readonly begin: () => void;
  readonly isStopped: () => boolean;
  readonly close: () => void;
}

function watchSignals(): Interrupts {
  const start = createCancelController();
  let hasBegun = false;
  let isStopped = false;
  const onSignal = (): void => {
    if (isStopped) process.exit(ExitCode.CANCELLED);
    isStopped = true;
    if (!hasBegun) start.abort(new CancelledError());
  };
  process.on('SIGINT', onSignal).on('SIGTERM', onSignal);
  return {
    start: start.signal,
    begin: () => {
      start.signal.throwIfAborted();
      hasBegun = true;
    },
    isStopped: () => isStopped,
    close: () => void process.off('SIGINT', onSignal).off('SIGTERM', onSignal),
  };
}

/** Compares results of `--json` and returns the exit code. */
export function compareLoads(
  paths: readonly string[],
  html: string | undefined,
  { out }: Pick<CommandContext, 'out'>,
): number {
  checkOutputs({ '--html': html }, paths);
  const results = paths.map(readResult);
  out(comparisonText(paths, results));
  if (html !== undefined) writeOutput('--html', html, [reportPage(comparisonReport(paths, results))]);
  return ExitCode.OK;
}

function sizesOf({ workload }: OpenWorkload, config: TestConfiguration): LoadSizes {
  const { agents, frameworks } = workload;
  const count = countAgents(agents);
  const processes = config.processes ?? Math.ceil(count / AGENTS_PER_PROCESS);
  return { agents: count, frameworks: frameworks.length, processes, hasMaster: config.master === undefined };
}

/** The configured files. A master started for the test needs a certificate; without one they are for another master. */
export function tlsFilesIn(config: TestConfiguration, environment: CommandContext['environment']): TlsFiles | null {
  const files = tlsFilesOf(config, environment);
  return config.master === undefined && files?.cert === undefined ? null : files;
}

/** Makes certificates for the master, agents and frameworks of a test. */
function certificatesIn(directory: string, curves: string | undefined): TlsFiles {
  const authority = createAuthority({ name: 'mete load', days: 1 });
  const { cert, key } = issueCertificate(authority, { name: 'load', hosts: ['127.0.0.1'], days: 1 });
  const files = { ca: join(directory, 'ca.crt'), cert: join(directory, 'tls.crt'), key: join(directory, 'tls.key') };
  writeFileSync(files.ca, authority.cert);
  writeFileSync(files.cert, cert);
  writeFileSync(files.key, key, { mode: 0o600 });
  return { ...files, curves };
}

interface Processes extends TestProcesses {
  readonly close: () => Promise<void>;
}

/** Removes settings from the environment: masters of a test are configured by flags only. */
function withoutSettings(environment: CommandContext['environment']): Record<string, string | undefined> {
  const others = Object.entries(environment).filter(([name]) => !/^(METE_(?!ADDON)|MESOS_)/.test(name));
  return Object.fromEntries(others);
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
    async start(name, args) {
      const child = startChild(name, args, workDir, self, inherited);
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

interface Test {
  readonly setup: Setup;
  readonly opened: OpenWorkload;
  readonly config: TestConfiguration;
  readonly sizes: LoadSizes;
  readonly objective: Objective | null;
  readonly master: LoadedMaster;
  readonly masterSource: string;
  readonly processes: Processes;
  readonly live: LiveDisplay;
  readonly credential: PrincipalSecret | null;
  readonly tls: TlsFiles | null;
  readonly nameSuffix: string;
}

async function measure(test: Test, interrupts: Interrupts): Promise<Measured> {
  const { setup, opened, config, objective, master, live, credential, nameSuffix } = test;
  const { workload, tasks: allTasks } = opened;
  const identity = test.tls === null ? null : new Tls(test.tls);
  const requestAt = (address: string): MasterClient =>
    clientAt(address, credential, REQUEST_TIMEOUT_MS, identity, interrupts.start);
  const request: MasterClient = (path, body) => requestAt(master.address())(path, body);
  const figures = createMasterMetrics({ leader: master.address, all: master.addresses, requestAt });
  if (!master.isOwn && !config.sharedMaster) {
    checkUnused(await figures.readAll(), master.address(), test.masterSource);
  }
  await setQuotas(request, quotasOfWorkload(workload));
  const workers = await openParts(test);
  interrupts.begin();
  return runLoad({
    setup,
    workload,
    allTasks,
    objective,
    drainMs: config.drainMs,
    killMaster: master.kill,
    principal: credential?.principal,
    nameSuffix,
    workers,
    readMaster: figures.read,
    readAll: figures.readAll,
    onRow: (row) => live.show(live.redraws ? rowTable(row) : [rowLine(row)]),
    isStopped() {
      master.check();
      return interrupts.isStopped();
    },
  });
}

function openParts({ setup, config, sizes, master, processes, live, ...more }: Test): Promise<RemoteWorker[]> {
  const { processes: workers } = sizes;
  const { credential, tls, nameSuffix } = more;
  const common = { setup, master: master.address(), workers, api: config.api, leaves: !master.isOwn };
  const own = { ...common, credential, tls, nameSuffix };
  const open = async (worker: number): Promise<RemoteWorker> => {
    const { child } = await processes.start(`part-${worker}`, ['load-part']);
    const sources = sourceAddresses(worker, sizes, master.address());
    return openRemoteWorker(child, { ...own, worker, sources }, (text) => live.say(`mete: ${text}`));
  };
  return Promise.all(Array.from({ length: workers }, (_, worker) => open(worker)));
}

function aboutMaster({ address, addresses, isOwn }: LoadedMaster, config: TestConfiguration): LoadResult['master'] {
  const { engine, transport, zk, zkSessionTimeoutMs: sessionTimeoutMs } = config;
  const own = isOwn ? { engine: chooseEngine(engine).name, transport } : { engine: 'its own' };
  const about = { address: address(), isOwn, ...own };
  return zk === undefined ? about : { ...about, elected: { from: addresses.length, sessionTimeoutMs } };
}

function save(result: LoadResult, { json, html }: TestConfiguration): void {
  if (json !== undefined) writeOutput('--json', json, [`${JSON.stringify(result)}\n`]);
  if (html !== undefined) writeOutput('--html', html, [reportPage(loadReport(result))]);
}

function printResult(result: LoadResult, { out, err }: CommandContext): number {
  out(resultText(result));
  const { isCut, problems, counts } = result;
  if (isCut) {
    err('mete: the test was interrupted; lost tasks cannot be detected');
    return ExitCode.CANCELLED;
  }
  for (const problem of problems) err(`mete: ${problem}`);
  if (problems.length > 0) return ExitCode.FAILED;
  out(`no tasks lost: ${counts.ended} tasks completed exactly once; no resources are left allocated`);
  return ExitCode.OK;
}
