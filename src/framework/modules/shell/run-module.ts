/**
 * Runs a module on a cluster: bundles its code, resolves its inputs, subscribes as a framework, serves code and inputs
 * to agents, launches tasks on offers, merges the results, and tears the framework down. All decisions are in ../core;
 * this folder has sockets, files and the clock.
 */
import { randomBytes } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { hostname } from 'node:os';
import { resolve } from 'node:path';
import { defined } from '../../../base/defined.js';
import { invalid, MeteError } from '../../../base/errors.js';
import { frameworkUser } from '../../../base/own-user.js';
import type { AnyModule, InputFile, OptionValue, Work } from '../../../modules/definition.js';
import { readOptions } from '../../../modules/check-module.js';
import type { ModuleTask } from '../../../modules/module-task.js';
import type { FrameworkInfo } from '../../../protocol/messages/framework.js';
import type { TaskSpec } from '../../../protocol/messages/task-spec.js';
import { UNACKNOWLEDGED_STARTS } from '../../../protocol/messages/unacknowledged-starts.js';
import { quantitiesToRecord } from '../../../resources/quantities.js';
import { executorOf } from '../../task/core/task-info.js';
import { needsOf, roleOf } from '../../task/core/template.js';
import { type PlaceOptions, placeTowards } from '../../task/shell/file-server.js';
import { createMasterSource } from '../../driver/shell/master-source.js';
import { pack } from '../../../protocol/codec/pack.js';
import { pinOptions } from '../../../platform/tls/pinned.js';
import type { FrameworkId, TaskId } from '../../../protocol/schema/schema.js';
import { checkOutputs, makeFolderFor } from '../../../platform/storage/output-file.js';
import { makeTemporaryDirectory } from '../../../platform/system/temporary-directory.js';
import type { TlsIdentity } from '../../../platform/tls/tls.js';
import { principalIn } from '../../../platform/settings/credentials.js';
import { withCredential } from '../../../platform/transport/credentialed-transport.js';
import { DRIVER_FAILOVER_SECONDS, CLIENT_CAPABILITIES } from '../../driver/core/calls.js';
import type { ClientOptions } from '../../task/shell/run-one-task.js';
import { createModule, type ModuleConfig, type ModuleProgress, type ModuleState } from '../core/module-state.js';
import { type Transport, withTls } from '../../../platform/transport/transport.js';
import { builtInModules, bundleModule, type ModuleBundle } from './bundle.js';
import { type InputOrigin, linkCopies, withOrigin } from './input-origin.js';
import { gatherInputs } from './inputs.js';
import { type ModuleOutcome, threwError } from './module-outcome.js';
import { executeModule } from './drive-module.js';
import { type ModuleServer, startModuleServer } from './module-server.js';
import type { RunnerPiece } from '../worker/module-wire.js';
import type { CodeOrigin } from '../worker/load-code.js';
import { faultError } from '../worker/project-guard.js';
import { ownPlaceVariables, placeVariables } from '../worker/sent-places.js';
import { encodeValue } from '../worker/values.js';
import { errorDetails, inputDetails } from './failure-details.js';
import { withFileHint } from './missing-file.js';
import { PackageServer } from './package-server.js';
import { currentSettings, withConditions } from './program-settings.js';
import { LiveProject, projectAt, type ProjectFacts, type ProjectView } from './project-view.js';
import { bundleRunner, codeForAgents, type OnOutput, RunnerLinks } from './runner-links.js';
import { filesOfModule, isCarried, type SentFiles } from './sent-files.js';
import { thrownText } from './stack-mapper.js';

/** Where agents reach this process. */
type Listening = Pick<PlaceOptions, 'advertisedHost' | 'port'>;

export interface RunModuleOptions extends Omit<ClientOptions, 'connectTimeoutMs' | 'onWaiting'>, Listening {
  /** A built-in module ('pi', 'wordcount') or the path of a module. */
  readonly module: string;
  /** Options of the module, as values or strings. */
  readonly options?: Readonly<Record<string, unknown>>;
  /** Files, directories, glob patterns. */
  readonly inputs?: readonly string[];
  /** Files and folders for the working directory of its tasks. */
  readonly files?: readonly string[];
  /** This process is a driver, so the files around it are not the user's project. */
  readonly isDriver?: boolean;
  /** Of inputs that are copies from another machine. */
  readonly inputOrigin?: InputOrigin;
  /** Gets warnings about inputs that `.meteignore` names. Absent: its rules do not apply. */
  readonly onIgnored?: (text: string) => void;
  /** Repeats each input so many times, as separate files. */
  readonly copies?: number;
  /** Also writes the result to this file. */
  readonly out?: string;
  /** Its tasks. Their cpus and memory default to those in the module, their user to that of this process. */
  readonly task?: TaskSpec;
  /** The module fails after so many failures of one piece; default 3. */
  readonly maxAttempts?: number;
  /** Name of the framework; default `mete MODULE`. */
  readonly name?: string;
  readonly principal?: string;
  /** Whether tasks survive a restart of their agent; default true. */
  readonly checkpoint?: boolean;
  /** Failover timeout: how long the master keeps the tasks after a disconnect. */
  readonly failoverTimeoutSeconds?: number;
  /** The module fails without a master within this time at first … */
  readonly masterTimeoutMs?: number;
  /** … and after this time when the master was lost. */
  readonly reconnectTimeoutMs?: number;
  /** Gets what `run` prints; default: it goes to standard error. */
  readonly onOutput?: OnOutput;
  readonly onProgress?: (progress: ModuleProgress) => void;
  /** Takes over this framework, of which this process is a task. */
  readonly driver?: {
    readonly frameworkId: FrameworkId;
    readonly taskId: TaskId;
    /** Receives the outcome. Afterwards the framework ends, and the master kills what is left of its tasks. */
    readonly deliver?: (outcome: ModuleOutcome) => void;
  };
}

type GivenConfig = Pick<ModuleConfig, 'maxFailures' | 'masterTimeoutMs' | 'reconnectTimeoutMs' | 'ownTaskId'>;

/** Memory of the executor, in addition to its tasks. */
const EXECUTOR_MEM_MB = 32;
const DEFAULT_FAILOVER_SECONDS = 60;

/**
 * Runs a module to its end. Throws MeteError for errors found before the first launch: in the module, its options,
 * inputs or addresses. Later errors are in the outcome.
 */
export async function runModule(given: RunModuleOptions): Promise<ModuleOutcome> {
  const startMs = performance.now();
  const masters = createMasterSource(given.masters, given.sessionTimeoutMs, given.tls);
  makeFolderFor('out', given.out);
  checkOutputs({ out: given.out });
  const files = filesOfModule(given.files ?? [], given.onIgnored);
  const directory = makeTemporaryDirectory('mete-job-');
  const links = new RunnerLinks(given.onOutput ?? ((_stream, bytes) => process.stderr.write(bytes)));
  const packages = new PackageServer();
  let { inputOrigin } = given;
  let server: ModuleServer | null = null;
  try {
    const [bundle, runner, inputs, place] = await Promise.all([
      bundleModule(given.module, directory, {
        beforeLoad: (built) => (inputOrigin &&= linkCopies(inputOrigin, built)),
      }),
      bundleRunner(),
      gatherInputs(given.inputs ?? [], given.copies, given.onIgnored),
      placeTowards(masters.towards, masters.tls !== null, given),
    ]);
    const { module } = bundle;
    if (module.takesInput === true && given.inputs === undefined) throw missing('input', 'pass the input files');
    // Checked again with all sources known: the result must not overwrite them.
    checkOutputs({ out: given.out }, new Set([...bundle.sources, ...inputs.map(({ path }) => path)]));
    const options = readOptions(module.options ?? {}, given.options ?? {});
    const shown = withOrigin(inputs, inputOrigin);
    const work = splitWork(bundle, shown, options);
    let state: ModuleState | null = null;
    const code = codeForAgents(runner, bundle);
    const [view, facts] = projectOf(given, bundle) ?? [];
    server = await startModuleServer({
      ...place,
      project: view,
      onUpgrade: (path) => links.onUpgrade(path) ?? packages.onUpgrade(path),
      code,
      inputs,
      directory,
      expects: (taskId) => state?.attempts.has(taskId as TaskId) === true,
    });
    const { cpus, memMb: mem } = module.needs;
    // The user is that of the framework.
    const { user: _user, ...spec } = given.task ?? {};
    const task = { ...spec, resources: { cpus, mem, ...spec.resources } };
    const job = { name: module.name, sha256: code.sha256, bytes: code.bytes.length, url: server.codeUrl };
    const limits = { memoryMb: task.resources.mem, timeoutMs: 0 };
    const { uris: ofPackages, source } = await packages.share(server, bundle);
    const uris = [...ofPackages, ...(await server.share(files?.entries ?? [])).uris];
    const env = executorVariables(given, bundle, files);
    const origin = defined({ source, project: facts && projectAt(server, facts) });
    const encode = taskEncoder({ job, options, limits }, work, inputs, server, links, origin);
    state = createModule({
      scheduler: {
        frameworkInfo: frameworkInfo(given, module, task),
        masters: masters.addresses,
        seed: randomBytes(4).readUInt32LE(),
      },
      name: module.name,
      task,
      executor: executorOf({ ...task, env, ...(uris.length > 0 && { uris }) }, module.name, EXECUTOR_MEM_MB),
      work,
      encodeTask: encode,
      describeFailure: failureDescriber(bundle, work, inputs, links, files),
      ...givenConfig(given),
    });
    return await executeModule(state, {
      module,
      mapStack: bundle.mapStack,
      options,
      inputs: shown,
      inputOrigin,
      server,
      masters,
      transport: transportToMaster(place.transport, masters.tls, given),
      startMs,
      out: given.out,
      signal: given.signal,
      deliver: given.driver?.deliver,
      onProgress: given.onProgress,
      onLog: given.onLog ?? (() => undefined),
    });
  } finally {
    links.close();
    packages.close();
    await masters.close();
    await server?.close();
    await rm(directory, { recursive: true, force: true });
  }
}

/** Null: the module is built in, or its job has no list of the project. */
function projectOf(
  { module, isDriver }: RunModuleOptions,
  { stored, packages }: ModuleBundle,
): readonly [ProjectView, ProjectFacts] | null {
  if (stored !== undefined) return [stored, { roots: stored.list.roots, packages: stored.list.packages }];
  if (isDriver === true || builtInModules().includes(module)) return null;

  const project = new LiveProject();
  return [project, project.add(packages, resolve(module))];
}

function executorVariables(
  { task, files: paths = [] }: RunModuleOptions,
  { packages }: ModuleBundle,
  files: SentFiles | undefined,
): Readonly<Record<string, string>> {
  const env = { ...(packages.key === '' ? task?.env : withConditions(task?.env)), ...currentSettings() };
  if (files === undefined) return env;
  return { ...env, ...(isCarried(paths) ? ownPlaceVariables() : placeVariables(files, packages)) };
}

function transportToMaster(transport: Transport, tls: TlsIdentity | null, { credential }: RunModuleOptions): Transport {
  const secure = withTls(transport, tls);
  return credential === undefined ? secure : withCredential(secure, credential);
}

/** The limits after which a module fails, and the task of its scheduler. */
function givenConfig({ maxAttempts, masterTimeoutMs, reconnectTimeoutMs, driver }: RunModuleOptions): GivenConfig {
  return defined({ maxFailures: maxAttempts, masterTimeoutMs, reconnectTimeoutMs, ownTaskId: driver?.taskId });
}

function missing(field: string, hint: string): MeteError {
  return invalid(field, undefined, 'it is missing', hint);
}

/** Calls the module's `split` and validates its result. */
function splitWork(
  { module, mapStack }: ModuleBundle,
  inputs: readonly InputFile[],
  options: Record<string, OptionValue>,
): Work<unknown> {
  let work: Work<unknown>;
  try {
    work = module.split(inputs, options as never);
  } catch (cause) {
    if (cause instanceof MeteError) throw cause;
    throw threwError('split', module, mapStack(thrownText(cause)), cause);
  }
  if (!Number.isSafeInteger(work?.units) || work.units < 0) throw badSplit(work?.units, 'units is not a whole number');
  if (typeof (work as { piece?: unknown }).piece !== 'function') throw badSplit(undefined, 'piece is not a function');
  if (typeof work.unit !== 'string') throw badSplit(work.unit, 'unit is not a string');
  for (const name of ['stepUnits', 'maxUnits', 'unitsPerSecond'] as const) {
    const value = work[name];
    if (value !== undefined && !(Number.isFinite(value) && value > 0)) throw badSplit(value, `${name} is not positive`);
  }
  return work;
}

function badSplit(value: unknown, reason: string): MeteError {
  return invalid('split of the module', value, reason, 'return { units, unit, piece(from, to) }');
}

function failoverSecondsOf({ failoverTimeoutSeconds: given, driver }: RunModuleOptions): number {
  return driver === undefined ? (given ?? DEFAULT_FAILOVER_SECONDS) : given || DRIVER_FAILOVER_SECONDS;
}

function frameworkInfo(given: RunModuleOptions, module: AnyModule, task: TaskSpec): FrameworkInfo {
  const role = roleOf(task);
  // Offers too small for one task are not useful.
  const least = { quantities: quantitiesToRecord(needsOf(task).scalarQuantities()) };
  const principal = given.principal ?? principalIn(given.credential);
  return {
    ...frameworkUser(given.task?.user, given.isDriver),
    name: given.name ?? `mete ${module.name}`,
    failoverTimeoutSeconds: failoverSecondsOf(given),
    checkpoint: given.checkpoint ?? true,
    roles: [role],
    offerFilters: { [role]: { minAllocatableResources: [least] } },
    hostname: hostname(),
    capabilities: [...CLIENT_CAPABILITIES, { type: UNACKNOWLEDGED_STARTS }],
    ...(principal === undefined ? {} : { principal }),
    ...(given.driver === undefined ? {} : { id: given.driver.frameworkId }),
  };
}

function inputsOf(work: Work<unknown>, piece: unknown, inputs: readonly InputFile[]): readonly InputFile[] {
  return work.inputsOf?.(piece).map((index) => inputs[index]!) ?? inputs;
}

function taskEncoder(
  common: Pick<ModuleTask, 'job' | 'options' | 'limits'>,
  work: Work<unknown>,
  inputs: readonly InputFile[],
  server: ModuleServer,
  links: RunnerLinks,
  origin: CodeOrigin,
): ModuleConfig['encodeTask'] {
  const { codeUrl } = server;
  const addresses = {
    url: new URL(links.path, codeUrl).href,
    ca: pinOptions(codeUrl).ca,
    ...origin,
  };
  const urlOf = ({ index, compression, encoding }: InputFile): string => {
    const compressed = work.decompress === true ? compression : undefined;
    const conversion = compressed ?? (work.utf8 === true ? encoding : undefined);
    return `${conversion === undefined ? '' : `${conversion}+`}${server.inputUrl(index)}`;
  };

  return ({ from, to }, taskId) => {
    const own = work.piece(from, to);
    const piece: RunnerPiece = { ...addresses, taskId, value: encodeValue(own, 'piece') };
    const taskInputs = inputsOf(work, own, inputs).map((input) => ({ ...input, url: urlOf(input) }));
    return pack({ ...common, piece, inputs: taskInputs, resultUrl: server.resultUrl(taskId) } satisfies ModuleTask);
  };
}

function failureDescriber(
  { mapStack }: ModuleBundle,
  work: Work<unknown>,
  inputs: readonly InputFile[],
  links: RunnerLinks,
  sent: SentFiles | undefined,
): NonNullable<ModuleConfig['describeFailure']> {
  return (message, { from, to }, taskId) => {
    const { thrown, fault, input = -1 } = links.takeFailure(taskId) ?? {};
    if (fault !== undefined) return `FILE_NOT_SENT: ${fault}; ${faultError(fault).hint}`;

    const ofPiece = inputs.length === 0 ? [] : inputsOf(work, work.piece(from, to), inputs);
    const details = [...errorDetails(thrown, mapStack), ...inputDetails(ofPiece, inputs[input])];
    return [withFileHint(mapStack(message), thrown, { name: '--file before the module', sent }), ...details].join(
      '\n  ',
    );
  };
}
