/**
 * `mete driver`: the task that carries a detached job on. It runs the command line of `mete run` or `mete execute` in
 * its sandbox, as the scheduler of the framework to which it belongs.
 */
import { chmodSync, copyFileSync, existsSync, readFileSync, rmSync, statSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { dirname, isAbsolute, resolve } from 'node:path';
import { errorMessage, MeteError } from '../../../../base/errors.js';
import { timeoutSignal } from '../../../../base/long-timer.js';
import { basicAuthorization } from '../../../../platform/settings/credentials.js';
import { download } from '../../../../containers/sandbox/download.js';
import { DRIVER_FAILOVER_SECONDS } from '../../../../framework/driver/core/calls.js';
import { builtInModules } from '../../../../framework/modules/shell/bundle.js';
import { makeDirectories } from '../../../../platform/storage/output-file.js';
import type { FrameworkId, TaskId } from '../../../../protocol/schema/schema.js';
import type { CommandContext } from '../../context.js';
import { type HttpResponse, sendRequest } from '../../../../platform/tls/fetch.js';
import { pinnedIdentity } from '../../../../platform/tls/pinned.js';
import { END_OF_FLAGS } from '../module-flags.js';
import { inputVariables, outInSandbox } from './module-files.js';
import {
  INPUT_LIST_FILE,
  INPUT_NAMES_FILE,
  type InputList,
  type JobPackage,
  PACKAGE_FILE,
  type PackedFile,
  type SentCredential,
  urlAt,
} from './package.js';

const LIMITS = { maxBytes: Infinity, stallTimeoutMs: 60_000, signal: new AbortController().signal };
/** After a restart of the driver, the client has usually ended. */
const NOTICE_TIMEOUT_MS = 10_000;

function variable({ environment }: CommandContext, name: string): string {
  const value = environment[name];
  if (value !== undefined && value !== '') return value;
  const hint = 'mete run --detach starts drivers and sets this variable; do not start one by hand';
  throw new MeteError('INVALID_ARGUMENT', { field: name, value, reason: 'it is not set', hint });
}

/** Reads a list and removes it, since it contains a password. */
function takeList(name: string): unknown {
  const content: unknown = JSON.parse(readFileSync(name, 'utf8'));
  rmSync(name);
  return content;
}

/** Whether this machine has the same file at the same path, as on a shared file system. */
function isHere({ path, bytes, mtimeMs }: PackedFile): boolean {
  try {
    const found = statSync(path);
    return found.isFile() && found.size === bytes && found.mtimeMs === mtimeMs;
  } catch {
    return false;
  }
}

async function copy(url: string, name: string): Promise<string> {
  await mkdir(dirname(name), { recursive: true });
  await download(new URL(url), name, LIMITS);
  return resolve(name);
}

/** The paths of the inputs on this machine. Throws MeteError UNAVAILABLE. */
async function receiveInputs({ inputs, source }: InputList): Promise<string[]> {
  const paths: string[] = [];
  for (const [i, input] of (inputs ?? []).entries()) {
    try {
      paths.push(isHere(input) ? input.path : await copy(urlAt(source, `/inputs/${i}`), input.name));
    } catch (cause) {
      const why = cause instanceof MeteError ? cause.reason : String(cause);
      const reason = `it is missing or has changed on this agent, and cannot be copied from mete run: ${why}`;
      const hint = 'start it again; inputs on a shared file system are not copied';
      throw new MeteError('UNAVAILABLE', { field: 'input', value: input.path, reason, hint, cause });
    }
  }
  return paths;
}

function askClient(source: string, path: string, timeoutMs: number): Promise<HttpResponse> {
  const url = new URL(urlAt(source, path));
  const authorization = basicAuthorization({ principal: url.username, secret: url.password });
  url.username = '';
  url.password = '';
  const signal = timeoutSignal(timeoutMs);
  return sendRequest(pinnedIdentity(url.hash), url.href, { headers: { authorization }, signal });
}

/** The credential of the framework. It is kept in memory only. */
async function receiveCredential(source: string): Promise<SentCredential> {
  const response = await askClient(source, '/credential', LIMITS.stallTimeoutMs);
  if (response.ok) return (await response.json()) as SentCredential;
  throw new MeteError('NOT_AUTHENTICATED', {
    field: 'credential',
    value: undefined,
    reason: (await response.text()) || `the client responded with ${response.status}`,
    hint: 'start it again',
  });
}

/** Returns the exit code of the job. Throws MeteError if the client cannot be reached. */
export async function runDriver(context: CommandContext): Promise<number> {
  const frameworkId = variable(context, 'MESOS_FRAMEWORK_ID') as FrameworkId;
  const taskId = variable(context, 'MESOS_TASK_ID') as TaskId;
  const { args, inputs, files, source, hasCredential } = takeList(PACKAGE_FILE) as JobPackage;
  const received: SentCredential = hasCredential ? await receiveCredential(source) : {};
  const { principal, secret, certificate = null } = received;
  const credential = principal === undefined || secret === undefined ? null : { principal, secret };
  for (const [i, { name, isExecutable }] of files.entries()) {
    const path = await copy(urlAt(source, `/files/${i}`), name);
    if (isExecutable === true) chmodSync(path, 0o755);
  }
  const paths = await receiveInputs({ inputs, source });
  const driver = { frameworkId, taskId, credential, certificate, ...(inputs === null ? {} : { inputs: paths }) };
  const environment = { ...context.environment, ...inputVariables(inputs) };
  return context.run!(args, { ...context, environment, driver });
}

/** The flags for inputs that the job lists in a file. */
async function listedInputs(): Promise<string[]> {
  if (existsSync(INPUT_NAMES_FILE)) return (takeList(INPUT_NAMES_FILE) as string[]).map((name) => `--input=${name}`);
  if (!existsSync(INPUT_LIST_FILE)) return [];
  const list = takeList(INPUT_LIST_FILE) as InputList;
  const paths = await receiveInputs(list);
  await askClient(list.source, '/copied', NOTICE_TIMEOUT_MS)
    .then((response) => response.text())
    .catch(() => '');
  return paths.map((path) => `--input=${path}`);
}

const OUT_FLAG = '--out=';

/** An absolute path may be one of a shared file system, where the user expects the result, too. */
function copyOut(out: string, { err }: CommandContext): void {
  if (!isAbsolute(out)) return;

  try {
    makeDirectories(dirname(out));
    copyFileSync(outInSandbox(out), out);
  } catch (error) {
    err(`mete: the result is only in the sandbox, as ${outInSandbox(out)}: ${errorMessage(error)}`);
  }
}

/**
 * The instance of a job with a `module`. Each start is a framework of its own; the tasks of a lost one end after its
 * failover timeout. The master sets METE_MASTER and METE_ROLE.
 */
export async function runModuleDriver(words: readonly string[], context: CommandContext): Promise<number> {
  const [module = '', ...args] = words;
  const path = builtInModules().includes(module) ? module : resolve(module);
  const environment = { METE_FAILOVER_TIMEOUT: `${DRIVER_FAILOVER_SECONDS}secs`, ...context.environment };
  const end = args.indexOf(END_OF_FLAGS);
  const leading = args.slice(0, Math.max(0, end));
  const rest = args.slice(end + 1);

  const outAt = rest.findIndex((word) => word.startsWith(OUT_FLAG));
  const out = rest[outAt]?.slice(OUT_FLAG.length);
  if (out !== undefined) rest[outAt] = OUT_FLAG + outInSandbox(out);

  const inputs = await listedInputs();
  const code = await context.run!(['run', ...leading, path, ...inputs, ...rest], {
    ...context,
    environment,
    isDriver: true,
  });
  if (code === 0 && out !== undefined) copyOut(out, context);
  return code;
}
