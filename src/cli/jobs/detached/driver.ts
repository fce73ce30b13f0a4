/**
 * `mete driver`: the task that carries a detached job on. It runs the command line of `mete run` or `mete execute` in
 * its sandbox, as the scheduler of the framework to which it belongs.
 */
import { chmodSync, readFileSync, rmSync, statSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { MeteError } from '../../../base/errors.js';
import { basicAuthorization } from '../../../config/credentials.js';
import { download } from '../../../containers/sandbox/download.js';
import { DRIVER_FAILOVER_SECONDS } from '../../../framework/core/calls.js';
import { builtInJobs } from '../../../framework/shell/bundle.js';
import type { FrameworkId, TaskId } from '../../../protocol/schema/schema.js';
import type { CommandContext } from '../../context.js';
import { fetchWith } from '../../../tls/fetch.js';
import { pinnedIdentity } from '../../../tls/pinned.js';
import { type JobPackage, PACKAGE_FILE, type PackedFile, type SentCredential, urlAt } from './package.js';

const LIMITS = { maxBytes: Infinity, stallTimeoutMs: 60_000, signal: new AbortController().signal };

function variable({ environment }: CommandContext, name: string): string {
  const value = environment[name];
  if (value !== undefined && value !== '') return value;
  const hint = 'mete run --detach starts drivers and sets this variable; do not start one by hand';
  throw new MeteError('INVALID_ARGUMENT', { field: name, value, reason: 'it is not set', hint });
}

/** Reads the list and removes it, since it contains a password. */
function readPackage(): JobPackage {
  const content = JSON.parse(readFileSync(PACKAGE_FILE, 'utf8')) as JobPackage;
  rmSync(PACKAGE_FILE);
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

/** The credential of the framework. It is kept in memory only. */
async function receiveCredential(source: string): Promise<SentCredential> {
  const url = new URL(urlAt(source, '/credential'));
  const authorization = basicAuthorization({ principal: url.username, secret: url.password });
  url.username = '';
  url.password = '';
  const signal = AbortSignal.timeout(LIMITS.stallTimeoutMs);
  const response = await fetchWith(pinnedIdentity(url.hash), url.href, { headers: { authorization }, signal });
  if (response.ok) return (await response.json()) as SentCredential;
  throw new MeteError('NOT_AUTHENTICATED', {
    field: 'credential',
    value: undefined,
    reason: (await response.text()) || `the client responded with ${response.status}`,
    hint: 'start the job again',
  });
}

/** Returns the exit code of the job. Throws MeteError if the client cannot be reached. */
export async function runDriver(context: CommandContext): Promise<number> {
  const frameworkId = variable(context, 'MESOS_FRAMEWORK_ID') as FrameworkId;
  const taskId = variable(context, 'MESOS_TASK_ID') as TaskId;
  const { args, inputs, files, source, hasCredential } = readPackage();
  const received: SentCredential = hasCredential ? await receiveCredential(source) : {};
  const { principal, secret, certificate = null } = received;
  const credential = principal === undefined || secret === undefined ? null : { principal, secret };
  for (const [i, { name, isExecutable }] of files.entries()) {
    const path = await copy(urlAt(source, `/files/${i}`), name);
    if (isExecutable === true) chmodSync(path, 0o755);
  }
  const paths: string[] = [];
  for (const [i, input] of (inputs ?? []).entries()) {
    paths.push(isHere(input) ? input.path : await copy(urlAt(source, `/inputs/${i}`), input.name));
  }
  const driver = { frameworkId, taskId, credential, certificate, ...(inputs === null ? {} : { inputs: paths }) };
  return context.run!(args, { ...context, driver });
}

/**
 * The instance of a job with a `module`. Each start is a framework of its own; the tasks of a lost one end after its
 * failover timeout. The master sets METE_MASTER and METE_ROLE.
 */
export function runModuleDriver([module = '', ...args]: readonly string[], context: CommandContext): Promise<number> {
  const path = builtInJobs().includes(module) ? module : resolve(module);
  const environment = { METE_FAILOVER_TIMEOUT: `${DRIVER_FAILOVER_SECONDS}secs`, ...context.environment };
  return context.run!(['run', path, ...args], { ...context, environment });
}
