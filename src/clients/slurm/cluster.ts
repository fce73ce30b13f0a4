/** Requests to the master. They are repeated while it does not respond, since clients take an error for a lost job. */
import { setTimeout as sleep } from 'node:timers/promises';
import { timerMs } from '../../base/duration.js';
import { MeteError } from '../../base/errors.js';
import { ownUser } from '../../base/own-user.js';
import { masterOfJob } from '../../daemon/settings/job-access.js';
import type { JobRecord, JobRecordsJson } from '../../protocol/job-records.js';
import { type ClientFlags, clientOf, contextOf } from '../cli/client-flags.js';
import type { CommandContext } from '../cli/context.js';
import { defaultUser } from '../cli/default-user.js';
import type { MasterClient } from '../cli/master-client.js';
import { refused, SlurmError, UNKNOWN_JOB } from './errors.js';
import type { Options } from './options.js';
import { readReceipts } from './receipts.js';

export const CLUSTER_NAME = 'mete';
/** Longer than a failover or a restart of the master. */
const RETRY_MS = 20_000;
const FIRST_PAUSE_MS = 50;
const MAX_PAUSE_MS = 1_000;
/** A longer list of numbers or indices would not fit into a URL. */
export const NUMBERS_PER_REQUEST = 500;

/** Yields for ever: at once, and then after growing pauses. */
export async function* attempts(signal?: AbortSignal): AsyncGenerator<number> {
  const startMs = Date.now();
  for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(pauseMs * 1.5, MAX_PAUSE_MS)) {
    yield Date.now() - startMs;
    await sleep(timerMs(pauseMs), undefined, { signal });
  }
}

/**
 * The flags of the commands within a job. A job on another machine than its master cannot use the default address, or
 * one on loopback. A job with a token does not use a context, whose files belong to the account that has submitted it.
 */
export function clusterFlags(context: CommandContext): ClientFlags {
  const { METE_LEADER: master, METE_MASTER: given = '' } = context.environment;
  if (master === undefined) return {};
  const isLocal =
    given === ''
      ? masterOfJob(context.environment) !== undefined || contextOf({}, context) === null
      : /^(?:localhost|127\.[\d.]+)(?::\d+)?$/.test(given);
  return isLocal ? { master } : {};
}

export function connect(context: CommandContext, retryMs = RETRY_MS, signal?: AbortSignal): MasterClient {
  const request = clientOf(clusterFlags(context), context, '--master', signal);
  return async (path, body) => {
    for await (const waitedMs of attempts(signal)) {
      try {
        return await request(path, body);
      } catch (error) {
        if (!(error instanceof MeteError) || error.code !== 'UNAVAILABLE' || waitedMs >= retryMs) throw error;
      }
    }
    return null;
  };
}

/** The environment with METE_USER, if the cluster does not run the caller's jobs under the caller's login. */
export async function withJobUser(
  request: MasterClient,
  environment: CommandContext['environment'],
): Promise<CommandContext['environment']> {
  if (environment['METE_USER']) return environment;

  const user = await defaultUser(request);
  return user === ownUser() ? environment : { ...environment, METE_USER: user };
}

/** `--clusters` may only name this one. Throws SlurmError. */
export function checkClusters(options: Options): void {
  const other = options.list('clusters')?.find((name) => name !== 'all' && name !== CLUSTER_NAME);
  if (other !== undefined) throw refused('--clusters', other, `use ${CLUSTER_NAME}, or set METE_CONTEXT`);
}

/** The filters of `GET /history/jobs`. */
export interface JobQuery {
  readonly number?: readonly number[] | undefined;
  readonly name?: readonly string[] | undefined;
  readonly user?: readonly string[] | undefined;
  readonly role?: readonly string[] | undefined;
  readonly since?: number | undefined;
  readonly until?: number | undefined;
  readonly active?: true | undefined;
}

/** The jobs with these names that this account has submitted, and of which a restore has left only the numbers. */
async function vanishedJobs(
  request: MasterClient,
  { jobs, skipped }: JobRecordsJson,
  { name, since, until, active }: JobQuery,
  environment: CommandContext['environment'],
): Promise<JobRecord[]> {
  if (skipped === undefined || name === undefined || active === true) return [];

  const receipts = readReceipts(environment, name);
  for (const job of jobs) receipts.delete(job.number);

  const number = [...receipts.keys()].filter((one) => one >= skipped.first && one <= skipped.last);
  const vanished = (await readJobs(request, { number, since, until })).filter((job) => job.vanished === true);
  return vanished.map((job) => ({ ...job, display_name: receipts.get(job.number)! }));
}

/** By ascending number. An empty list as a filter selects nothing. With `environment`, names find vanished jobs. */
export async function readJobs(
  request: MasterClient,
  { number, ...filters }: JobQuery,
  environment: CommandContext['environment'] = {},
): Promise<JobRecord[]> {
  const query = new URLSearchParams();
  for (const [name, given] of Object.entries(filters)) {
    const values = [given ?? []].flat();
    if (given !== undefined && values.length === 0) return [];
    for (const value of values) query.append(name, String(value));
  }
  const jobs = new Map<string, JobRecord>();
  for (let at = 0; at < (number?.length ?? 1); at += NUMBERS_PER_REQUEST) {
    if (number !== undefined) query.set('number', number.slice(at, at + NUMBERS_PER_REQUEST).join(','));
    const response = (await request(`/history/jobs?${query.toString()}`)) as JobRecordsJson;
    const vanished = number === undefined ? await vanishedJobs(request, response, filters, environment) : [];
    for (const job of [...response.jobs, ...vanished]) jobs.set(`${job.number} ${job.name}`, job);
  }
  return [...jobs.values()].sort((a, b) => a.number - b.number);
}

/** Polls a job until `look` finds something in it. */
export async function awaitJob<T>(
  request: MasterClient,
  number: number,
  look: (job: JobRecord) => T | undefined,
  signal?: AbortSignal,
): Promise<T> {
  const pauses = attempts(signal);
  for (;;) {
    await pauses.next();
    const [job] = await readJobs(request, { number: [number] });
    if (job === undefined) throw new SlurmError(`${UNKNOWN_JOB}: ${number}`);
    const found = look(job);
    if (found !== undefined) return found;
  }
}
