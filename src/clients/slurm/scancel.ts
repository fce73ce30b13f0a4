/** scancel: stops jobs and members of arrays, or sends them a signal. */
import { MeteError } from '../../base/errors.js';
import { groupBy } from '../../base/group-by.js';
import type { JobRecord } from '../../protocol/job-records.js';
import type { MasterClient } from '../cli/master-client.js';
import { connect, NUMBERS_PER_REQUEST, readJobs } from './cluster.js';
import type { SlurmCommand } from './command.js';
import { refused, SlurmError, UNKNOWN_JOB } from './errors.js';
import {
  isActive,
  type JobRow,
  labelOf,
  readJobIds,
  readStates,
  rowFilterOf,
  rowsOf,
  rowsWithIds,
  usersOf,
} from './job-rows.js';
import { readSignal } from './values.js';

const FILTERS = ['me', 'user', 'name', 'account', 'partition', 'qos', 'nodelist', 'state'];
/** Errors that concern one job, so that the others are still cancelled. */
const REFUSALS: readonly MeteError['code'][] = ['FORBIDDEN', 'NOT_AVAILABLE', 'INVALID_ARGUMENT'];

/** Sends an action to the job; with `indices` if the rows are only some of its members. */
export async function actOn(request: MasterClient, rows: readonly JobRow[], action: string): Promise<void> {
  const indices = rows.flatMap(({ index }) => index?.replace(/%\d+$/, '').split(',') ?? []);
  const path = `/jobs/${rows[0]!.job.number}/${action}`;
  if (indices.length === 0) await request(path, {});
  for (let at = 0; at < indices.length; at += NUMBERS_PER_REQUEST) {
    const listed = indices.slice(at, at + NUMBERS_PER_REQUEST).join(',');
    await request(`${path}${action.includes('?') ? '&' : '?'}indices=${listed}`, {});
  }
}

/** Whether the rows are all that is left of the job. */
export function isWhole(job: JobRecord, rows: readonly JobRow[]): boolean {
  const ids = new Set(rows.map(({ id }) => id));
  return rowsOf(job)
    .filter(isActive)
    .every(({ id }) => ids.has(id));
}

export const scancel: SlurmCommand = {
  usage: '[OPTION…] [JOB[_INDEX]…]',
  options: `account|A= batch|b clusters|cluster|M= full|f me name|jobname|n= nodelist|w= partition|p= qos|q= quiet|Q
    signal|s= state|t= user|u=`,
  inert: 'ctld hurry|H verbose|v',
  variables: `SCANCEL_ACCOUNT SCANCEL_BATCH SCANCEL_FULL SCANCEL_INTERACTIVE SCANCEL_NAME SCANCEL_PARTITION SCANCEL_QOS
    SCANCEL_STATE SCANCEL_USER SCANCEL_WCKEY`,
  async run({ options, operands }, context) {
    const ids = operands.length === 0 ? undefined : readJobIds(operands);
    if (ids === undefined && options.lastOf(...FILTERS) === undefined) throw new SlurmError('name a job or a filter');
    const ofStep = ids?.find(({ step }) => step !== null);
    if (ofStep !== undefined) throw refused('job id', ofStep.text, 'to end a step, send a signal to its srun');
    const signal = readSignal(options.get('signal') ?? 'KILL');
    const states = readStates(options.list('state') ?? ['ALL']);
    const request = connect(context);
    // Unlike squeue, it takes one name, which may have commas.
    const name = options.has('name') ? [options.get('name')!] : undefined;
    const filters = { name, user: usersOf(options, context.environment), role: options.list('account') };
    const jobs = await readJobs(request, { number: ids?.map(({ number }) => number), ...filters, active: true });
    const selected = rowsWithIds(jobs, ids)
      .filter(rowFilterOf(options))
      .filter((row) => isActive(row) && states.includes(row.state));
    const target = options.has('full') ? 'all' : options.has('batch') ? 'command' : 'steps';
    let status = 0;
    const fail = (number: number, reason: string): void => {
      context.err(`scancel: error: job ${number}: ${reason}`);
      status = 1;
    };
    if (signal !== 'KILL' && selected.length === 0 && ids?.[0] !== undefined && !options.has('quiet')) {
      fail(ids[0].number, jobs.length === 0 ? UNKNOWN_JOB : 'nothing of it that is active matches the request');
    }
    // Later jobs first: one that waits for an earlier job would start when that is stopped.
    for (const [job, rows] of [...groupBy(selected, (row) => row.job)].reverse()) {
      try {
        // `scancel --me` must not stop the user's services.
        if (ids === undefined && labelOf(rows[0]!, 'tasks') === undefined) {
          context.err(`scancel: job ${job.number} was not submitted by sbatch or srun; name its id to cancel it`);
        } else if (signal !== 'KILL') await actOn(request, rows, `signal?signal=${signal}&target=${target}`);
        else if (isWhole(job, rows)) await request(`/jobs/${job.number}/stop?active`, {});
        else await actOn(request, rows, 'cancel');
      } catch (error) {
        if (!(error instanceof MeteError) || !REFUSALS.includes(error.code)) throw error;
        fail(job.number, error.reason);
      }
    }
    return status;
  },
};
