/**
 * `mete run MODULE` with `--detach` or flags of jobs: validates the module, packs its code and inputs, and submits it
 * as a job of the master, which starts its driver again if that is lost. On a master with `--no-jobs`, it starts
 * a driver itself.
 */
import { writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import type { MasterLocator } from '../../../../base/ensemble-url.js';
import { invalid, MeteError } from '../../../../base/errors.js';
import type { Fields } from '../../../../base/fields.js';
import { shownAs } from '../../../../base/file-names.js';
import { RESOURCES } from '../../../../daemon/settings/cluster-types.js';
import { loadConfig } from '../../../../daemon/settings/config.js';
import { RUN_SETTINGS, type RunConfiguration } from '../../../../daemon/settings/run-settings.js';
import {
  asModule,
  builtInModules,
  bundleModule,
  type ModuleBundle,
} from '../../../../framework/modules/shell/bundle.js';
import { canOpenFiles } from '../../../../framework/modules/shell/input-origin.js';
import { secretsAmong } from '../../../../framework/modules/shell/package-files.js';
import { currentSettings, withConditions } from '../../../../framework/modules/shell/program-settings.js';
import { sourcesOf } from '../../../../framework/modules/shell/sent-files.js';
import { listProject } from '../../../../framework/modules/shell/stored-project.js';
import { CARRIED_FOLDER } from '../../../../framework/modules/worker/sent-code.js';
import { placeVariables } from '../../../../framework/modules/worker/sent-places.js';
import { bytesOfEntries } from '../../../../framework/task/shell/tree-entry.js';
import { readOptions } from '../../../../modules/check-module.js';
import { checkOutputs, makeFolderFor } from '../../../../platform/storage/output-file.js';
import { withTemporaryDirectory } from '../../../../platform/system/temporary-directory.js';
import type { JobSpec } from '../../../../protocol/messages/job.js';
import { quantitiesToRecord } from '../../../../resources/quantities.js';
import { amountsFor } from '../../../../resources/task-resources.js';
import type { CommandContext } from '../../context.js';
import { generatedName } from '../../lookup/job-tasks.js';
import { taskArguments, taskOfSettings } from '../command-flags.js';
import { type LocalFiles, packed, withFiles } from '../files/local-files.js';
import type { JobView } from '../managed/requests.js';
import { connectJobs, type JobClient, specOf, startDetached, submitJob, userOfJob } from '../managed/submit.js';
import { END_OF_FLAGS } from '../module-flags.js';
import type { ModuleRequest } from '../run-module.js';
import { detach, mastersFor, refuseAttached, settingFlags } from './detach.js';
import { carriedFiles, fetchOut, inputVariables, outInSandbox, packInputNames, packInputs } from './module-files.js';
import type { PackedFile } from './package.js';
import { defaultUser } from '../../default-user.js';

export interface DetachedRequest {
  readonly request: Required<ModuleRequest>;
  /** The options of the module, as given. */
  readonly rest: readonly string[];
  readonly config: RunConfiguration;
  readonly driverResources: unknown;
  readonly isDetached: boolean;
  /** Fields of a job from its flags. */
  readonly fields: Fields;
  /** For `--local`. */
  readonly agents: unknown;
  readonly resources: unknown;
}

/** More inputs are named in a file of the job. */
const MAX_INPUT_FLAGS = 100;

async function packCode(
  bundle: ModuleBundle,
  { module, files }: DetachedRequest['request'],
  directory: string,
): Promise<PackedFile> {
  const name = `${bundle.module.name}.mjs`;
  const path = join(directory, name);
  const sent = files.map((one) => resolve(one));
  const project = canOpenFiles(bundle) ? listProject(bundle.packages, resolve(module), sent) : null;
  await writeFile(path, asModule(bundle, project));
  return packed(path, name);
}

interface Packed {
  /** The name of the module. */
  readonly name: string;
  /** Null: it is built in. */
  readonly code: PackedFile | null;
  /** The files of the packages that travel as folders. */
  readonly packages: readonly PackedFile[];
  readonly inputs: readonly PackedFile[] | null;
  /** Those of `--file`. */
  readonly carried: LocalFiles;
  /** The variables by which the driver places its modules among them. */
  readonly places: Readonly<Record<string, string>>;
  /** Flags that are not settings. */
  readonly flags: readonly string[];
  /** For temporary files. */
  readonly directory: string;
}

/** The master tells a driver only its own address. A job stores no credential, and so no election with a password. */
export function masterVariable(master: MasterLocator | undefined): Record<string, string> {
  const isUseful = master?.type === 'election' ? master.url.credentials === null : (master?.addresses.length ?? 0) > 1;
  return isUseful ? { METE_MASTER: mastersFor(master!, undefined) } : {};
}

/** `inputs`: their paths on the driver's machine. */
async function fieldsOf(
  given: DetachedRequest,
  { name, code, flags, inputs: sent, places }: Packed,
  inputs: readonly string[],
  client: JobClient,
): Promise<Fields> {
  const { request, rest, config, driverResources, fields } = given;
  const { master } = config;
  const user = await defaultUser(client.request, config.user);
  const usual = settingFlags({ settings: RUN_SETTINGS, config: loadConfig(RUN_SETTINGS, {}, {}, undefined) });
  const settings = settingFlags({ settings: RUN_SETTINGS, config }).filter((flag) => !usual.includes(flag));
  const leading = [
    ...taskArguments(request.flags),
    ...(request.files.length === 0 ? [] : [`--file=${CARRIED_FOLDER}`]),
  ];
  const env = { ...masterVariable(master), ...inputVariables(sent), ...places, ...(fields['env'] as object) };
  return {
    name: (Object.keys(fields).length > 0 ? config.name : undefined) ?? generatedName(config.name ?? name),
    module: code?.name ?? request.module,
    args: [
      ...(leading.length === 0 ? [] : [...leading, END_OF_FLAGS]),
      ...settings,
      `--user=${user}`,
      ...flags,
      ...inputs.map((path) => `--input=${path}`),
      ...rest,
    ],
    resources: quantitiesToRecord(amountsFor(RESOURCES.read(driverResources, '--driver-resources'))),
    ...taskOfSettings(config),
    user: userOfJob(user),
    ...fields,
    env: { ...withConditions(env), ...currentSettings() },
  };
}

/** Without a store there is no room for packages, so agents need them at the same paths. */
async function codeFiles({ code, packages }: Packed, { store }: JobClient): Promise<PackedFile[]> {
  if (code === null) return [];
  return packages.length > 0 && (await store.obstacle()) === null ? [code, ...packages] : [code];
}

/** Sends code and inputs. Throws MeteError. */
async function specWithInputs(given: DetachedRequest, module: Packed, client: JobClient): Promise<JobSpec> {
  const inputs = module.inputs ?? [];
  // The arguments of a job are UTF-8, which names need not be.
  const needsList = inputs.length > MAX_INPUT_FLAGS || inputs.some(({ name }) => shownAs(name) !== name);
  const list = needsList ? [await packInputNames(inputs, module.directory)] : [];
  const flagged = list.length > 0 ? [] : inputs.map(({ name }) => name);
  const files = [...(await codeFiles(module, client)), ...list, ...inputs];
  return specOf(await fieldsOf(given, module, flagged, client), withFiles(module.carried, files), client);
}

/** Inputs that neither the store nor the job can take may be on a shared file system. Throws MeteError. */
async function specOfModule(
  given: DetachedRequest,
  module: Packed,
  client: JobClient,
  { err }: CommandContext,
): Promise<JobSpec> {
  try {
    return await specWithInputs(given, module, client);
  } catch (error) {
    const { inputs } = module;
    if (inputs === null || !(error instanceof MeteError) || !['files', '--store-quota'].includes(error.field))
      throw error;

    const { store } = client;
    if ((await store.obstacle()) === null && bytesOfEntries(inputs) <= (await store.quotaBytes())) throw error;

    const paths = inputs.map(({ path }) => path);
    const files = withFiles(module.carried, await codeFiles(module, client));
    const spec = await specOf(await fieldsOf(given, module, paths, client), files, client);
    err(`mete: agents need the inputs at the same paths: ${error.reason}; ${error.hint}`);
    return spec;
  }
}

/** Returns the exit code, or null if the job needs a driver of this process. */
async function submitModule(given: DetachedRequest, module: Packed, context: CommandContext): Promise<number | null> {
  const { request, config, fields, isDetached } = given;
  const client = await connectJobs(config, context);
  const describe = (): Promise<JobSpec> => specOfModule(given, module, client, context);

  if (Object.keys(fields).length > 0) {
    const out = returnsOut(given) ? request.out : undefined;
    const onSuccess = out === undefined ? undefined : (job: JobView) => fetchOut(out, job, client, context);
    return submitJob(await describe(), client, isDetached, context, { onSuccess });
  }

  return (await client.store.takesJobs()) ? startDetached({ givenName: config.name, describe }, client, context) : null;
}

/** Whether this process waits for the one result of the job, and so writes `--out` as without a driver. */
function returnsOut({ isDetached, fields: { restart, schedule, count = 1, indices } }: DetachedRequest): boolean {
  return !isDetached && restart !== 'always' && (schedule ?? indices) === undefined && count === 1;
}

/** Returns the exit code. Throws MeteError for errors in the module, its options or its inputs. */
export async function detachModule(given: DetachedRequest, context: CommandContext): Promise<number> {
  const { request, rest, config, driverResources, agents, resources } = given;
  if (config.local) refuseAttached('--local', true);
  if (agents !== undefined) refuseAttached('--agents', agents);
  if (resources !== undefined) refuseAttached('--resources', resources);
  return withTemporaryDirectory('mete-job-', async (create) => {
    const directory = create();
    const bundle = await bundleModule(request.module, directory, { isForDriver: true });
    const { module } = bundle;
    readOptions(module.options ?? {}, request.options);
    if (module.takesInput === true && request.inputs === undefined) {
      const hint = 'pass the input files';
      throw new MeteError('INVALID_ARGUMENT', { field: 'input', value: undefined, reason: 'it is missing', hint });
    }
    const isBuiltIn = builtInModules().includes(request.module);
    const code = isBuiltIn ? null : await packCode(bundle, request, directory);
    const carried = await carriedFiles(request.files, directory, context);
    const packages = [...bundle.files, ...secretsAmong(carried.entries)].map(({ path, name }) => packed(path, name));
    const taken = [...(code === null ? [] : [code.name]), ...(packages.length === 0 ? [] : ['node_modules'])];
    const inputs = request.inputs === undefined ? null : await packInputs(request.inputs, taken, context);
    const { copies, out } = request;
    if (returnsOut(given)) {
      makeFolderFor('out', out);
      checkOutputs({ out }, [...bundle.sources, ...(inputs ?? []).map(({ path }) => path)]);
    }
    const flags = [
      ...(copies === undefined ? [] : [`--copies=${copies}`]),
      ...(out === undefined ? [] : [`--out=${returnsOut(given) ? outInSandbox(out) : out}`]),
    ];
    const places = request.files.length === 0 ? {} : placeVariables(sourcesOf(request.files), bundle.packages);
    const submitted = await submitModule(
      given,
      { name: module.name, code, packages, inputs, carried, places, flags, directory },
      context,
    );
    if (submitted !== null) return submitted;
    if (request.files.length > 0) {
      const reason = 'a detached module takes it only as a job, but the master has --no-jobs';
      throw invalid('--file', request.files[0], reason, 'run the module without --detach');
    }

    return detach(
      {
        command: 'run',
        name: config.name ?? `mete ${module.name}`,
        settings: RUN_SETTINGS,
        config,
        args: [...taskArguments(request.flags), ...flags, code === null ? request.module : `./${code.name}`, ...rest],
        inputs,
        files: code === null ? [] : [code],
        resources: driverResources,
      },
      context,
    );
  });
}
