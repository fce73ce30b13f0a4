/** scancel: stops jobs and members of arrays, or sends them a signal. */
import { constants } from 'node:os';
import { MeteError } from '../../base/errors.js';
import { ownUser } from '../../base/own-user.js';
import type { CallerJson, JobRecord } from '../../protocol/job-records.js';
import type { TaskSignal } from '../../protocol/messages/task-signals.js';
import { type JobSummary, pendingStopText } from '../../protocol/job-responses.js';
import { type MasterClient } from '../cli/master-client.js';
import { connect, NUMBERS_PER_REQUEST, readJobs, withJobUser } from './cluster.js';
import type { SlurmCommand } from './command.js';
import { type Environment, jobUser } from './environment.js';
import { refused, SlurmError, UNKNOWN_JOB } from './errors.js';
import {
  isActive,
  type JobId,
  type JobRow,
  labelOf,
  readJobIds,
  readStates,
  rowFilterOf,
  rowsOf,
  rowsWithIds,
  usersOf,
} from './job-rows.js';
import type { Options } from './options.js';
import { SCANCEL_OPTIONS, SCANCEL_VARIABLES } from './scancel-options.js';
import { readSignal } from './values.js';

const FILTERS = ['me', 'user', 'name', 'account', 'partition', 'qos', 'nodelist', 'state'];
/** Errors that concern one job, so that the others are still cancelled. */
const REFUSALS: readonly MeteError['code'][] = ['FORBIDDEN', 'NOT_AVAILABLE', 'INVALID_ARGUMENT'];

/** Sends an action to the job; with `indices` if the rows are only some of its members. */
export async function actOn(request: MasterClient, rows: readonly JobRow[], action: string): Promise<JobSummary[]> {
  const indices = rows.flatMap(({ index }) => index?.replace(/%\d+$/, '').split(',') ?? []);
  const path = `/jobs/${rows[0]!.job.number}/${action}`;
  const responses = indices.length === 0 ? [await request(path, {})] : [];
  for (let at = 0; at < indices.length; at += NUMBERS_PER_REQUEST) {
    const listed = indices.slice(at, at + NUMBERS_PER_REQUEST).join(',');
    responses.push(await request(`${path}${action.includes('?') ? '&' : '?'}indices=${listed}`, {}));
  }
  return responses as JobSummary[];
}

/** Whether the rows are all that is left of the job. */
export function isWhole(job: JobRecord, rows: readonly JobRow[]): boolean {
  const ids = new Set(rows.map(({ id }) => id));
  return rowsOf(job)
    .filter(isActive)
    .every(({ id }) => ids.has(id));
}

/** Whether sbatch or srun has submitted it. */
function isOfSlurm(row: JobRow): boolean {
  return labelOf(row, 'tasks') !== undefined;
}

/** The active rows that the ids and filters select. Filters alone select the caller's, unless they name another user. */
async function selectRows(
  request: MasterClient,
  ids: readonly JobId[] | undefined,
  options: Options,
  environment: Environment,
): Promise<{ jobs: JobRecord[]; rows: JobRow[] }> {
  const states = readStates(options.list('state') ?? ['ALL']);
  const own = await withJobUser(request, environment);
  const caller = ids === undefined ? ((await request('/permissions/caller')) as CallerJson) : null;
  const principal = caller?.principal ?? null;
  // Without authentication root is the operator, as in Slurm.
  const isOperator = caller !== null && (principal === null ? jobUser(environment) === 'root' : caller.operator);
  const namesOthers = options.list('user')?.some((user) => ![ownUser(), jobUser(own)].includes(user)) ?? isOperator;
  const isOwnOnly = ids === undefined && (options.has('me') || !namesOthers);

  const found = await readJobs(request, {
    number: ids?.map(({ number }) => number),
    // Unlike squeue, it takes one name, which may have commas.
    name: options.has('name') ? [options.get('name')!] : undefined,
    user: usersOf(options, own, isOwnOnly),
    role: options.list('account'),
    active: true,
  });

  const jobs = found.filter((job) => !isOwnOnly || principal === null || job.principal === principal);
  const rows = rowsWithIds(jobs, ids)
    .filter(rowFilterOf(options))
    .filter((row) => isActive(row) && states.includes(row.state));
  return { jobs, rows };
}

/** The lines of `--verbose`, which clients read: one for each job, and an error for each id that selects nothing. */
async function verboseLines(
  request: MasterClient,
  ids: readonly JobId[],
  { jobs, rows }: { jobs: readonly JobRecord[]; rows: readonly JobRow[] },
  signal: TaskSignal['signal'] | undefined,
): Promise<string[]> {
  const action = signal === undefined ? 'Terminating job' : `Signal ${constants.signals[`SIG${signal}`]} to job`;
  const named = ids.length > 0 ? ids.map(({ text }) => text) : rows.filter(isOfSlurm).map(({ id }) => id);

  const inactive = ids.filter((id) => !rowsWithIds(jobs, [id]).some(isActive));
  const known = await readJobs(request, { number: inactive.map(({ number }) => number) });
  const errors = inactive.flatMap((id) => {
    const found = rowsWithIds(known, [id]);
    // A filter has excluded it.
    if (found.some(isActive)) return [];
    const reason = found.length === 0 ? UNKNOWN_JOB : 'Job/step already completing or completed';
    return `error: Kill job error on job id ${id.text}: ${reason}`;
  });
  return [...named.map((text) => `${action} ${text}`), ...errors];
}

async function cancelOrSignal(request: MasterClient, rows: readonly JobRow[], options: Options): Promise<JobSummary[]> {
  const { job } = rows[0]!;
  const signal = readSignal(options.get('signal') ?? 'KILL');
  const target = options.has('full') ? 'all' : options.has('batch') ? 'command' : 'steps';

  if (signal !== 'KILL') return actOn(request, rows, `signal?signal=${signal}&target=${target}`);
  if (!isWhole(job, rows)) return actOn(request, rows, 'cancel');
  return [(await request(`/jobs/${job.number}/stop?active`, {})) as JobSummary];
}

export const scancel: SlurmCommand = {
  usage: '[OPTION…] [JOB[_INDEX]…]',
  options: SCANCEL_OPTIONS,
  variables: SCANCEL_VARIABLES,
  async run({ options, operands }, context) {
    const ids = operands.length === 0 ? undefined : readJobIds(operands);
    if (ids === undefined && options.lastOf(...FILTERS) === undefined) throw new SlurmError('name a job or a filter');
    const ofStep = ids?.find(({ step }) => step !== null);
    if (ofStep !== undefined) throw refused('job id', ofStep.text, 'to end a step, send a signal to its srun');

    const signal = options.has('signal') ? readSignal(options.get('signal')!) : undefined;
    const request = connect(context);
    const selected = await selectRows(request, ids, options, context.environment);
    if (options.has('verbose')) {
      for (const line of await verboseLines(request, ids ?? [], selected, signal)) context.err(`scancel: ${line}`);
    }

    let status = 0;
    const fail = (number: number, reason: string): void => {
      context.err(`scancel: error: job ${number}: ${reason}`);
      status = 1;
    };

    const isCancel = signal === undefined || signal === 'KILL';
    if (!isCancel && selected.rows.length === 0 && ids?.[0] !== undefined && !options.has('quiet')) {
      const reason = selected.jobs.length === 0 ? UNKNOWN_JOB : 'nothing of it that is active matches the request';
      fail(ids[0].number, reason);
    }

    // Later jobs first: one that waits for an earlier job would start when that is stopped.
    for (const [job, rows] of [...Map.groupBy(selected.rows, (row) => row.job)].reverse()) {
      // `scancel --me` must not stop the user's services.
      if (ids === undefined && !isOfSlurm(rows[0]!)) {
        context.err(`scancel: job ${job.number} was not submitted by sbatch or srun; name its id to cancel it`);
        continue;
      }

      try {
        const responses = await cancelOrSignal(request, rows, options);
        for (const text of responses.flatMap((one) => pendingStopText(one) ?? [])) context.err(`scancel: ${text}`);
      } catch (error) {
        if (!(error instanceof MeteError) || !REFUSALS.includes(error.code)) throw error;
        fail(job.number, error.reason);
      }
    }
    return status;
  },
};
