/** Translates the words of `scontrol update` into the fields of a job that can change in place. */
import { MAX_PRIORITY } from '../../allocator/demand/demand-checks.js';
import type { JobRecord } from '../../protocol/job-records.js';
import type { JobChanges } from '../../protocol/live-fields.js';
import { refused } from './errors.js';
import { isArray } from './job-rows.js';
import { readMoment } from './moments.js';
import { durationOf, niceOf } from './submit.js';
import { readInteger, readTimeLimit } from './values.js';

type ReadField = (text: string, job: JobRecord) => JobChanges;

/** Reads `TIME`, `+TIME` and `-TIME`. */
function timeLimit(text: string, { time_limit: seconds }: JobRecord): JobChanges {
  if (!/^[+-]/.test(text)) return { duration: durationOf('TimeLimit', text) };

  const step = readTimeLimit(text.slice(1), 'TimeLimit');
  if (seconds === null || step === null) throw refused('TimeLimit', text, 'the job has no limit to change by that');

  const left = seconds + (text.startsWith('+') ? step : -step);
  if (left <= 0) throw refused('TimeLimit', text, 'no time would be left; scancel ends the job');
  return { duration: `${left}secs` };
}

/** In Slurm, the priority 0 holds a job, and any other releases it. */
function priority(text: string): JobChanges {
  const number = readInteger('Priority', text, 0, MAX_PRIORITY);
  return number === 0 ? { hold: true } : { priority: number, hold: null };
}

function throttle(text: string, job: JobRecord): JobChanges {
  if (!isArray(job)) throw refused('ArrayTaskThrottle', text, `job ${job.number} is not an array`);
  return { parallelism: Math.min(readInteger('ArrayTaskThrottle', text, 0), job.count) || null };
}

function startTime(text: string): JobChanges {
  return { notBefore: new Date(readMoment('StartTime', text, Date.now() / 1000, true) * 1000).toISOString() };
}

/** Has the effect of `--requeue` or `--no-requeue`. */
function requeue(text: string): JobChanges {
  return readInteger('Requeue', text, 0, 1) === 1
    ? { requeue: null, unreachable: 'replace' }
    : { requeue: false, unreachable: null };
}

const FIELDS: Readonly<Record<string, ReadField>> = {
  TimeLimit: timeLimit,
  Nice: (text) => ({ nice: niceOf(text, 'Nice') || null }),
  Priority: priority,
  ArrayTaskThrottle: throttle,
  StartTime: startTime,
  EligibleTime: startTime,
  Requeue: requeue,
};

/** Reads `FIELD=VALUE`. As in Slurm, the field may be abbreviated, and `TimeLimit+=5` means `TimeLimit=+5`. */
function readWord(word: string): (job: JobRecord) => JobChanges {
  const [, given = '', sign = '', text = ''] = /^(\w+)(?:([+-]?)=(.+))?$/.exec(word) ?? [];
  const names = Object.keys(FIELDS);
  const name = names.find((one) => given.length >= 3 && one.toLowerCase().startsWith(given.toLowerCase()));
  if (name === undefined) throw refused('update', word, `only ${names.join(', ')} can change; submit the job again`);

  const isMalformed = (sign !== '' && name !== 'TimeLimit') || (text === '' && name !== 'Nice');
  if (isMalformed) throw refused('update', word, `write ${name}=VALUE`);
  return (job) => FIELDS[name]!(sign + text, job);
}

export interface Update {
  readonly id: string;
  readonly changesFor: (job: JobRecord) => JobChanges;
}

/** Throws SlurmError, as `changesFor` does. */
export function readUpdate(given: readonly string[]): Update {
  const words = /^job(?:id)?$/i.test(given[0] ?? '') ? [given.slice(0, 2).join('='), ...given.slice(2)] : given;
  const [, id] = words.map((word) => /^job(?:id)?=(.*)$/i.exec(word)).find(Boolean) ?? [];
  const others = words.filter((word) => !/^job(?:id)?=/i.test(word));
  if (id === undefined || others.length === 0) {
    throw refused('request', `update ${given.join(' ')}`, 'write update JobId=JOB FIELD=VALUE');
  }

  const readers = others.map(readWord);
  return { id, changesFor: (job) => readers.reduce<JobChanges>((all, read) => ({ ...all, ...read(job) }), {}) };
}
