/**
 * Decides how a command of `mete run` or `mete execute` runs: as a job of the master if a flag asks for that or it is
 * detached, and otherwise as the only task of this process' framework.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { printDuration } from '../../../base/duration.js';
import type { Lot } from '../../../resources/lot.js';
import { parseResources } from '../../../resources/parse-text.js';
import { quantitiesToRecord } from '../../../resources/quantities.js';
import { amountsFor, isPlain } from '../../../resources/task-resources.js';
import type { CommandContext } from '../context.js';
import { generatedName } from '../lookup/job-tasks.js';
import { gpusIn, invalidFlag, type SplitFlags, TIME_LIMIT } from './command-flags.js';
import type { DetachedJob } from './detached/detach.js';
import type { PackedFile } from './detached/package.js';
import { connectJobs, type Refusal, specOf, startDetached, submitJob, tooLarge, userOfJob } from './managed/submit.js';
import { runTask, type Task } from './run-task.js';
import { gatherFiles, INPUT_FILE, MAX_EMBEDDED_BYTES, saveInput, scriptOf } from './sent-files.js';

export interface CommandRequest extends Omit<SplitFlags, 'others'> {
  readonly task: Task;
  /** `--name`, if it is given. */
  readonly name: string | undefined;
  /** With `--detach`: the driver that runs it unless the master does. */
  readonly driver: Omit<DetachedJob, 'inputs' | 'files' | 'refusal'> | null;
}

/** Adds what the flags of commands say. */
function withFlags({ task, command: flags }: CommandRequest): Task {
  const { env, constraints, stdin, gpus, timeout } = flags;
  const words = typeof task.command === 'string' ? task.command.trim().split(/\s+/) : (task.command ?? []);
  const files = gatherFiles([...flags.files, ...(task.image === undefined ? scriptOf(words) : [])]);
  const count = gpusIn(gpus);
  const resources = count === 0 ? task.resources : task.resources.plus(parseResources(`gpus:${count}`));
  const durationMs = flags.duration === undefined ? task.durationMs : TIME_LIMIT.read(flags.duration, '--duration');
  const limits = [
    { killAfterMs: task.killAfterMs, limitFlag: task.limitFlag },
    { killAfterMs: timeout === undefined ? undefined : TIME_LIMIT.read(timeout, '--timeout'), limitFlag: '--timeout' },
    { killAfterMs: durationMs, limitFlag: '--duration' },
  ];
  const limit = limits.reduce((a, b) => ((b.killAfterMs ?? Infinity) < (a.killAfterMs ?? Infinity) ? b : a));
  return { ...task, ...limit, resources, environment: env, constraints, durationMs, files, stdin };
}

/** The flag that jobs of the master have no field for; null if there is none. */
function flagBeyondJobs({ networkInfos = [], resources, healthcheck, image }: Task): string | null {
  if (networkInfos.length > 0) return '--networks or --publish';
  if (image !== undefined && !healthcheck) return '--no-healthcheck';
  const isAmount = ({ descriptor }: Lot): boolean => descriptor.type === 'SCALAR' && descriptor.reservedRole === null;
  return resources.lots.every((lot) => isPlain(lot) && isAmount(lot)) ? null : '--resources';
}

function refusalOf(task: Task): Refusal | null {
  const beyond = flagBeyondJobs(task);
  if (beyond !== null) return { refusal: `jobs of the master cannot have its ${beyond}` };
  // Only a framework can name a principal without proving it.
  const isNamedOnly = task.principal !== undefined && (task.secretFile ?? task.credential) === undefined;
  return isNamedOnly ? { refusal: '--principal has no secret' } : null;
}

function fieldsOf(task: Task, hasInput: boolean): Record<string, unknown> {
  const { command, image, role, priority, preemptible, environment, constraints, killAfterMs, durationMs } = task;
  return {
    ...(typeof command === 'string' ? { command } : { args: command ?? undefined }),
    image,
    resources: { cpus: 0, mem: 0, ...quantitiesToRecord(amountsFor(task.resources)) },
    env: environment,
    constraints,
    role: role === '*' ? undefined : role,
    priority,
    preemptible,
    timeout: killAfterMs === undefined || killAfterMs === durationMs ? undefined : printDuration(killAfterMs),
    duration: durationMs === undefined ? undefined : printDuration(durationMs),
    stdin: hasInput ? INPUT_FILE : undefined,
  };
}

/** The flags with which a driver runs the command. */
function argumentsOf({ command: flags }: CommandRequest, files: readonly PackedFile[]): string[] {
  const pairs = (flag: string, values: object): string[] => Object.entries(values).map(([a, b]) => `${flag}=${a}=${b}`);
  const texts = Object.entries({ gpus: flags.gpus, timeout: flags.timeout, duration: flags.duration });
  return [
    ...pairs('--env', flags.env),
    ...pairs('--constraint', flags.constraints),
    ...texts.flatMap(([name, text]) => (text === undefined ? [] : [`--${name}=${text}`])),
    ...files.map(({ name }) => `${name === INPUT_FILE ? '--stdin' : '--file'}=./${name}`),
  ];
}

/** `directory`: for a copy of standard input. */
async function submit(
  request: CommandRequest,
  task: Task,
  directory: string,
  context: CommandContext,
): Promise<number> {
  const { fields, name, driver } = request;
  const isAsked = Object.keys(fields).length > 0;
  const beyond = flagBeyondJobs(task);
  if (isAsked && beyond !== null) {
    const hint = beyond === '--resources' ? 'give plain amounts, and --port NAME for ports' : 'remove it';
    throw invalidFlag(beyond, undefined, 'it does not apply to jobs of the master', hint);
  }
  const waits = isAsked && fields['restart'] !== 'always' && fields['schedule'] === undefined;
  const maxBytes = isAsked ? MAX_EMBEDDED_BYTES : Infinity;
  const input = await saveInput({ given: task.stdin, waits, maxBytes, directory }, context);
  if (input !== null && !isAsked && task.stdin === undefined) {
    context.err('mete: standard input is sent to the command; < /dev/null sends none');
  }
  const files = [...(task.files ?? []), ...(input === null ? [] : [input])];
  const own = { name: generatedName(name ?? task.name), ...fieldsOf(task, input !== null) };
  if (isAsked || driver === null) {
    const spec = specOf({ ...own, name: name ?? own.name, user: userOfJob(task.user), ...fields }, files);
    if (spec === null) throw tooLarge(files);
    return submitJob(spec, await connectJobs(task, context), driver !== null, context);
  }
  const detached = { ...own, user: task.user ?? userInfo().username };
  const started = refusalOf(task) ?? (await startDetached(detached, files, await connectJobs(task, context), context));
  if (typeof started === 'number') return started;
  const { detach } = await import('./detached/detach.js');
  const args = [...argumentsOf(request, files), ...driver.args];
  return detach({ ...driver, ...started, args, inputs: null, files }, context);
}

/** Returns the exit code. */
export async function startCommand(request: CommandRequest, context: CommandContext): Promise<number> {
  const task = withFlags(request);
  if (request.driver === null && Object.keys(request.fields).length === 0) return runTask(task, context);
  const directory = await mkdtemp(join(tmpdir(), 'mete-input-'));
  try {
    return await submit(request, task, directory, context);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}
