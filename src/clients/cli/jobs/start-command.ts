/**
 * Decides how a command of `mete run` or `mete execute` runs: as a job of the master if a flag asks for that or it is
 * detached, and otherwise as the only task of this process' framework.
 */
import { readFile } from 'node:fs/promises';
import { invalid } from '../../../base/errors.js';
import { msOf, needsOf, type TaskTemplate } from '../../../framework/task/core/template.js';
import { withTemporaryDirectory } from '../../../platform/system/temporary-directory.js';
import { TASK_FIELDS } from '../../../protocol/messages/task-spec.js';
import type { Lot } from '../../../resources/lot.js';
import { printLots } from '../../../resources/print-text.js';
import { quantitiesToRecord } from '../../../resources/quantities.js';
import { Resources } from '../../../resources/resources.js';
import { amountsFor } from '../../../resources/task-resources.js';
import type { CommandContext } from '../context.js';
import { generatedName } from '../lookup/job-tasks.js';
import { callerEnvironment } from './caller-environment.js';
import { type SplitFlags, taskArguments } from './command-flags.js';
import type { DetachedJob } from './detached/detach.js';
import type { PackedFile } from './detached/package.js';
import { saveInput } from './files/command-input.js';
import { type LocalFiles, localFiles, MAX_EMBEDDED_BYTES, tooLarge, withFiles } from './files/local-files.js';
import { INPUT_FILE } from '../../../framework/task/shell/local-tree.js';
import { missingPackages } from '../../../framework/task/shell/node-packages.js';
import { scriptOf } from './files/script-of.js';
import {
  checkFields,
  connectJobs,
  type JobClient,
  specOf,
  startDetached,
  submitJob,
  userOfJob,
} from './managed/submit.js';
import { runTask, type Task } from './run-task.js';
import { defaultUser } from '../default-user.js';

export interface CommandRequest {
  readonly flags: Omit<SplitFlags, 'others'>;
  /** What the settings say; `flags` adds to it. */
  readonly task: Task;
  /** `--name`, if it is given. */
  readonly name: string | undefined;
  /** With `--detach`: the driver that runs it on a master with `--no-jobs`. */
  readonly driver: Omit<DetachedJob, 'inputs' | 'files'> | null;
}

type TaskWithFiles = Task & { readonly files: LocalFiles };

/** Adds what the flags of commands say. */
function withFlags({ task, flags }: CommandRequest, { err }: CommandContext): TaskWithFiles {
  const { command, args = [], image, timeout } = task.template;
  const words = command?.trim().split(/\s+/) ?? args;
  const runsInSandbox = image === undefined && flags.task.chdir === undefined && flags.fields['script'] !== true;
  const paths = [...flags.files, ...(runsInSandbox ? scriptOf(words) : [])];
  const sources = paths.map((path) => ({ field: '--file', path, base: '.' }));
  const files = localFiles(sources, (text) => err(`mete: ${text}`));
  const missing = missingPackages(files.entries);
  if (missing !== null) err(`mete: warning: ${missing}`);

  const { resources = {}, ...fields } = flags.task;
  const exactResources = needsOf(task.template).plus(Resources.fromScalars(resources));
  const hasDefaultMem = task.template.hasDefaultMem === true && resources['mem'] === undefined;
  const template = { ...task.template, ...fields, exactResources, hasDefaultMem };
  const isShorter = (a?: string, b?: string): boolean => a !== undefined && (b === undefined || msOf(a) < msOf(b));
  let limitFlag = '--timeout';
  if (timeout !== undefined && !isShorter(fields.timeout, timeout)) {
    template.timeout = timeout;
    limitFlag = task.limitFlag;
  }
  if (isShorter(template.duration, template.timeout)) limitFlag = '--duration';
  return { ...task, template, limitFlag, files, stdin: flags.stdin };
}

function isAmount({ descriptor }: Lot): boolean {
  return descriptor.type === 'SCALAR' && descriptor.reservedRole === null;
}

function fieldsOf(template: TaskTemplate): Record<string, unknown> {
  const { networkInfos, ignoresImageHealthCheck } = template;
  const needs = needsOf(template);
  const { mem = 0, ...amounts } = quantitiesToRecord(amountsFor(needs, isAmount));
  return {
    ...Object.fromEntries(Object.entries(template).filter(([name]) => name in TASK_FIELDS)),
    resources: { cpus: 0, ...(template.hasDefaultMem === true ? {} : { mem }), ...amounts },
    specificResources: needs.lots.every(isAmount) ? undefined : printLots(needs.lots.filter((lot) => !isAmount(lot))),
    networks: networkInfos,
    imageHealthCheck: ignoresImageHealthCheck === true ? false : undefined,
  };
}

/** Replaces `--script` and `--inherit-env` by the fields that they stand for. */
async function withCallerFields(
  { script, inheritEnv, ...fields }: SplitFlags['fields'],
  { args: [path = '', ...args] = [], env }: TaskTemplate,
  { environment }: CommandContext,
): Promise<SplitFlags['fields']> {
  const inherited = inheritEnv === true ? { env: { ...callerEnvironment(environment), ...env } } : {};
  if (script !== true) return { ...fields, ...inherited };
  try {
    const text = new TextDecoder('utf-8', { fatal: true }).decode(await readFile(path));
    return { ...fields, ...inherited, script: text, args };
  } catch (error) {
    throw invalid('--script', path, `it cannot be read as text: ${(error as Error).message}`, 'name a local script');
  }
}

/** The flags with which a driver runs the command. */
function argumentsOf({ flags }: CommandRequest, files: readonly PackedFile[]): string[] {
  const sent = files.map(({ name }) => `${name === INPUT_FILE ? '--stdin' : '--file'}=./${name}`);
  return [...taskArguments(flags.task), ...sent];
}

/** Larger input is rejected anyway. Under a master with `--no-jobs`, the driver takes any size. */
async function maxInputBytes(client: JobClient, mayUseDriver: boolean): Promise<number> {
  if (mayUseDriver && !(await client.store.takesJobs())) return Infinity;
  return Math.max(MAX_EMBEDDED_BYTES, await client.store.quotaBytes());
}

/** `directory`: for a copy of standard input. */
async function submit(
  request: CommandRequest,
  task: TaskWithFiles,
  directory: () => string,
  context: CommandContext,
): Promise<number> {
  const { flags, name, driver } = request;
  const isAsked = Object.keys(flags.fields).length > 0;
  const own = {
    name: generatedName(name ?? task.name),
    ...fieldsOf(task.template),
    user: userOfJob(task.template.user),
  };
  const asked = await withCallerFields(flags.fields, task.template, context);
  const given = isAsked ? { ...own, name: name ?? own.name, ...asked } : own;
  if (isAsked) checkFields(given);

  const client = await connectJobs(task, context);
  const maxBytes = (): Promise<number> => maxInputBytes(client, !isAsked);
  const input = await saveInput({ given: task.stdin, maxBytes, directory }, context);
  if (input !== null && !isAsked && task.stdin === undefined) {
    context.err('mete: standard input is sent to the command; < /dev/null sends none');
  }

  const local = withFiles(task.files, input === null ? [] : [input]);
  const describe = async () => {
    const user = userOfJob(await defaultUser(client.request, task.template.user));
    return specOf({ ...given, user, stdin: input?.name }, local, client);
  };
  if (isAsked || driver === null) {
    return submitJob(await describe(), client, driver !== null, context, { arrayOutput: flags.arrayOutput });
  }

  if (await client.store.takesJobs()) {
    // Only a framework can name a principal without proving it.
    const isNamedOnly = task.principal !== undefined && (task.secretFile ?? task.credential) === undefined;
    if (isNamedOnly) context.err('mete: --principal has no secret, so it does not apply to the job');
    return startDetached({ givenName: name, describe }, client, context);
  }

  const files = local.singleFiles();
  if (files === null) throw tooLarge(local, (await client.store.obstacle())!);

  const { detach } = await import('./detached/detach.js');
  const args = [...argumentsOf(request, files), ...driver.args];
  return detach({ ...driver, args, inputs: null, files }, context);
}

/** Returns the exit code. */
export async function startCommand(request: CommandRequest, context: CommandContext): Promise<number> {
  const task = withFlags(request, context);
  if (request.driver === null && Object.keys(request.flags.fields).length === 0) return runTask(task, context);
  return withTemporaryDirectory('mete-input-', (directory) => submit(request, task, directory, context));
}
