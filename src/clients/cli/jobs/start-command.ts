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
import { quantitiesToRecord } from '../../../resources/quantities.js';
import { Resources } from '../../../resources/resources.js';
import { amountsFor, isPlain } from '../../../resources/task-resources.js';
import type { CommandContext } from '../context.js';
import { generatedName } from '../lookup/job-tasks.js';
import { callerEnvironment } from './caller-environment.js';
import { type SplitFlags, taskArguments } from './command-flags.js';
import type { DetachedJob } from './detached/detach.js';
import type { PackedFile } from './detached/package.js';
import { connectJobs, type Refusal, specOf, startDetached, submitJob, tooLarge, userOfJob } from './managed/submit.js';
import { runTask, type Task } from './run-task.js';
import { gatherFiles, INPUT_FILE, MAX_EMBEDDED_BYTES, saveInput, scriptOf } from './sent-files.js';

export interface CommandRequest {
  readonly flags: Omit<SplitFlags, 'others'>;
  /** What the settings say; `flags` adds to it. */
  readonly task: Task;
  /** `--name`, if it is given. */
  readonly name: string | undefined;
  /** With `--detach`: the driver that runs it unless the master does. */
  readonly driver: Omit<DetachedJob, 'inputs' | 'files' | 'refusal'> | null;
}

/** Adds what the flags of commands say. */
function withFlags({ task, flags }: CommandRequest): Task {
  const { command, args = [], image, timeout } = task.template;
  const words = command?.trim().split(/\s+/) ?? args;
  const runsInSandbox = image === undefined && flags.task.chdir === undefined && flags.fields['script'] !== true;
  const files = gatherFiles([...flags.files, ...(runsInSandbox ? scriptOf(words) : [])]);
  const { resources = {}, ...fields } = flags.task;
  const exactResources = needsOf(task.template).plus(Resources.fromScalars(resources));
  const template = { ...task.template, ...fields, exactResources };
  const isShorter = (a?: string, b?: string): boolean => a !== undefined && (b === undefined || msOf(a) < msOf(b));
  let limitFlag = '--timeout';
  if (timeout !== undefined && !isShorter(fields.timeout, timeout)) {
    template.timeout = timeout;
    limitFlag = task.limitFlag;
  }
  if (isShorter(template.duration, template.timeout)) limitFlag = '--duration';
  return { ...task, template, limitFlag, files, stdin: flags.stdin };
}

/** The flag that jobs of the master have no field for; null if there is none. */
function flagBeyondJobs(template: TaskTemplate): string | null {
  const { networkInfos = [], ignoresImageHealthCheck = false } = template;
  if (networkInfos.length > 0) return '--networks or --publish';
  if (ignoresImageHealthCheck) return '--no-healthcheck';
  const isAmount = ({ descriptor }: Lot): boolean => descriptor.type === 'SCALAR' && descriptor.reservedRole === null;
  return needsOf(template).lots.every((lot) => isPlain(lot) && isAmount(lot)) ? null : '--resources';
}

function refusalOf(task: Task): Refusal | null {
  const beyond = flagBeyondJobs(task.template);
  if (beyond !== null) return { refusal: `jobs of the master cannot have its ${beyond}` };
  // Only a framework can name a principal without proving it.
  const isNamedOnly = task.principal !== undefined && (task.secretFile ?? task.credential) === undefined;
  return isNamedOnly ? { refusal: '--principal has no secret' } : null;
}

function fieldsOf(template: TaskTemplate, hasInput: boolean): Record<string, unknown> {
  return {
    ...Object.fromEntries(Object.entries(template).filter(([name]) => name in TASK_FIELDS)),
    resources: { cpus: 0, mem: 0, ...quantitiesToRecord(amountsFor(needsOf(template))) },
    stdin: hasInput ? INPUT_FILE : undefined,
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

/** `directory`: for a copy of standard input. */
async function submit(
  request: CommandRequest,
  task: Task,
  directory: () => string,
  context: CommandContext,
): Promise<number> {
  const {
    flags: { fields },
    name,
    driver,
  } = request;
  const isAsked = Object.keys(fields).length > 0;
  const beyond = flagBeyondJobs(task.template);
  if (isAsked && beyond !== null) {
    const hint = beyond === '--resources' ? 'give plain amounts, and --port NAME for ports' : 'remove it';
    throw invalid(beyond, undefined, 'it does not apply to jobs of the master', hint);
  }
  const waits = isAsked && fields['restart'] !== 'always' && fields['schedule'] === undefined;
  const maxBytes = isAsked ? MAX_EMBEDDED_BYTES : Infinity;
  const input = await saveInput({ given: task.stdin, waits, maxBytes, directory }, context);
  if (input !== null && !isAsked && task.stdin === undefined) {
    context.err('mete: standard input is sent to the command; < /dev/null sends none');
  }
  const files = [...(task.files ?? []), ...(input === null ? [] : [input])];
  const user = userOfJob(task.template.user);
  const own = { name: generatedName(name ?? task.name), ...fieldsOf(task.template, input !== null), user };
  if (isAsked || driver === null) {
    const asked = await withCallerFields(fields, task.template, context);
    const spec = specOf({ ...own, name: name ?? own.name, ...asked }, files);
    if (spec === null) throw tooLarge(files);
    return submitJob(spec, await connectJobs(task, context), driver !== null, context, request.flags.arrayOutput);
  }
  const named = { ...own, givenName: name };
  const started = refusalOf(task) ?? (await startDetached(named, files, await connectJobs(task, context), context));
  if (typeof started === 'number') return started;
  const { detach } = await import('./detached/detach.js');
  const args = [...argumentsOf(request, files), ...driver.args];
  return detach({ ...driver, ...started, args, inputs: null, files }, context);
}

/** Returns the exit code. */
export async function startCommand(request: CommandRequest, context: CommandContext): Promise<number> {
  const task = withFlags(request);
  if (request.driver === null && Object.keys(request.flags.fields).length === 0) return runTask(task, context);
  return withTemporaryDirectory('mete-input-', (directory) => submit(request, task, directory, context));
}
