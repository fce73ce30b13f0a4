/**
 * `mete run MODULE` with `--detach` or flags of jobs: validates the module, packs its code and inputs, and submits it
 * as a job of the master, which starts its driver again if that is lost. Otherwise it starts a driver itself.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, relative, sep } from 'node:path';
import { MeteError } from '../../../../base/errors.js';
import type { Fields } from '../../../../base/fields.js';
import { ownUser } from '../../../../base/own-user.js';
import { RESOURCES } from '../../../../daemon/settings/cluster-types.js';
import { loadConfig } from '../../../../daemon/settings/config.js';
import { RUN_SETTINGS, type RunConfiguration } from '../../../../daemon/settings/run-settings.js';
import {
  asModule,
  builtInModules,
  bundleModule,
  type ModuleBundle,
} from '../../../../framework/modules/shell/bundle.js';
import { gatherInputs } from '../../../../framework/modules/shell/inputs.js';
import { readOptions } from '../../../../modules/check-module.js';
import type { AgentListJson } from '../../../../protocol/master-responses.js';
import { quantitiesToRecord } from '../../../../resources/quantities.js';
import { amountsFor } from '../../../../resources/task-resources.js';
import type { CommandContext } from '../../context.js';
import { generatedName } from '../../lookup/job-tasks.js';
import { taskArguments, taskOfSettings } from '../command-flags.js';
import {
  connectJobs,
  type JobClient,
  type Refusal,
  specOf,
  startDetached,
  submitJob,
  tooLarge,
  userOfJob,
} from '../managed/submit.js';
import { END_OF_FLAGS } from '../module-flags.js';
import type { ModuleRequest } from '../run-module.js';
import { packed } from '../sent-files.js';
import { detach, mastersFor, refuseAttached, settingFlags } from './detach.js';
import { submitWithInputs } from './large-inputs.js';
import type { PackedFile } from './package.js';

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

/** A directory in the driver's sandbox. */
const INPUTS = 'inputs';
/** The limit of a job on its files. */
const MAX_INPUTS = 100;

/** The deepest directory that contains all files. */
function commonDirectory(paths: readonly string[]): string {
  let common = dirname(paths[0] ?? sep);
  for (const path of paths) {
    while (common !== dirname(common) && !path.startsWith(`${common}${sep}`)) common = dirname(common);
  }
  return common;
}

async function packInputs(inputs: readonly string[]): Promise<PackedFile[]> {
  const files = await gatherInputs(inputs);
  const base = commonDirectory(files.map(({ path }) => path));
  return files.map(({ path }) => packed(path, join(INPUTS, relative(base, path))));
}

async function packCode(bundle: ModuleBundle, directory: string): Promise<PackedFile> {
  const name = `${bundle.module.name}.mjs`;
  const path = join(directory, name);
  await writeFile(path, asModule(bundle));
  return packed(path, name);
}

interface Packed {
  /** The name of the module. */
  readonly name: string;
  /** Null: it is built in. */
  readonly code: PackedFile | null;
  readonly inputs: readonly PackedFile[] | null;
  /** Flags that are not settings. */
  readonly flags: readonly string[];
  /** For temporary files. */
  readonly directory: string;
}

/** `inputs`: their paths on the driver's machine. */
function fieldsOf(given: DetachedRequest, { name, code, flags }: Packed, inputs: readonly string[]): Fields {
  const { request, rest, config, driverResources, fields } = given;
  const { master, user = ownUser() } = config;
  const usual = settingFlags({ settings: RUN_SETTINGS, config: loadConfig(RUN_SETTINGS, {}, {}, undefined) });
  const settings = settingFlags({ settings: RUN_SETTINGS, config }).filter((flag) => !usual.includes(flag));
  const leading = taskArguments(request.flags);
  // The master names only the leader. The address of an election may have a password.
  const hasMany = master !== undefined && (master.type === 'election' || master.addresses.length > 1);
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
    env: { ...(hasMany ? { METE_MASTER: mastersFor(master, undefined) } : {}), ...(fields['env'] as object) },
  };
}

/** Agents of older releases cannot start the driver of a job of the master. */
async function hasOnlyNewAgents({ request }: JobClient): Promise<boolean> {
  const { slaves } = (await request('/slaves').catch(() => ({}))) as AgentListJson;
  return slaves?.every(({ release }) => release !== undefined) ?? false;
}

/** Returns the exit code, or why the job needs a driver of this process. */
async function submitModule(
  given: DetachedRequest,
  module: Packed,
  context: CommandContext,
): Promise<number | Refusal> {
  const { config, fields, isDetached } = given;
  const code = module.code === null ? [] : [module.code];
  const inputs = module.inputs ?? [];
  const isAsked = Object.keys(fields).length > 0;
  // Masters of earlier releases give a driver no token.
  const hasCredential = (config.secretFile ?? config.credential ?? config.tlsCert ?? config.principal) !== undefined;
  if (hasCredential && !isAsked) return { refusal: 'your credential is never stored (docs/run/detached.md)' };
  const client = await connectJobs(config, context);
  const own = fieldsOf(
    given,
    module,
    inputs.map(({ name }) => name),
  );
  const whole = inputs.length < MAX_INPUTS ? specOf(own, [...code, ...inputs]) : null;
  if (!isAsked) {
    if (!(await hasOnlyNewAgents(client))) return { refusal: 'the master or an agent is an older release' };
    const givenName = config.name;
    if (whole !== null || inputs.length === 0) {
      return startDetached({ ...own, givenName }, [...code, ...inputs], client, context);
    }
    const { directory } = module;
    const named = { ...fieldsOf(given, module, []), givenName };
    return submitWithInputs({ fields: named, code, inputs, config, directory }, client, context);
  }
  const spec =
    whole ??
    specOf(
      fieldsOf(
        given,
        module,
        inputs.map(({ path }) => path),
      ),
      code,
    );
  if (spec === null) throw tooLarge(code);
  if (whole === null) context.err('mete: the inputs are too large or too many; agents need them at the same paths');
  return submitJob(spec, client, isDetached, context);
}

/** Returns the exit code. Throws MeteError for errors in the module, its options or its inputs. */
export async function detachModule(given: DetachedRequest, context: CommandContext): Promise<number> {
  const { request, rest, config, driverResources, agents, resources } = given;
  if (config.local) refuseAttached('--local', true);
  if (agents !== undefined) refuseAttached('--agents', agents);
  if (resources !== undefined) refuseAttached('--resources', resources);
  const directory = await mkdtemp(join(tmpdir(), 'mete-job-'));
  try {
    const bundle = await bundleModule(request.module, directory);
    const { module } = bundle;
    readOptions(module.options ?? {}, request.options);
    if (module.takesInput === true && request.inputs === undefined) {
      const hint = 'pass the input files';
      throw new MeteError('INVALID_ARGUMENT', { field: 'input', value: undefined, reason: 'it is missing', hint });
    }
    const isBuiltIn = builtInModules().includes(request.module);
    const inputs = request.inputs === undefined ? null : await packInputs(request.inputs);
    const code = isBuiltIn ? null : await packCode(bundle, directory);
    const { copies, out } = request;
    const flags = [
      ...(copies === undefined ? [] : [`--copies=${copies}`]),
      ...(out === undefined ? [] : [`--out=${out}`]),
    ];
    const submitted = await submitModule(given, { name: module.name, code, inputs, flags, directory }, context);
    if (typeof submitted === 'number') return submitted;
    return await detach(
      {
        ...submitted,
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
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}
