/** `--dependency` as the `after` and `afterInstances` of a job, and back. */
import { parseIndices } from '../../base/index-set.js';
import type { JobRecord } from '../../protocol/job-records.js';
import type { InstanceCondition, JobSpec } from '../../protocol/messages/job.js';
import type { MasterClient } from '../cli/master-client.js';
import { type JobQuery, readJobs } from './cluster.js';
import { refused, type SlurmError } from './errors.js';
import { isArray, rowsOf } from './job-rows.js';

type Condition = NonNullable<JobSpec['after']>[string];

const CORRESPONDING = 'aftercorr';

const CONDITIONS = new Map<string, Condition>([
  ['afterok', 'succeeded'],
  ['afternotok', 'failed'],
  ['afterany', 'ended'],
  ['after', 'started'],
  [CORRESPONDING, 'succeeded'],
]);

/** A condition implies those of a lower rank. */
const RANKS: Readonly<Record<Condition, number>> = { started: 0, ended: 1, succeeded: 2, failed: 2 };

function wordOf(condition: Condition): string {
  return [...CONDITIONS].find(([, other]) => other === condition)![0];
}

export function printDependency({ after, after_instances: members = [] }: JobRecord): string {
  const ofJobs = Object.entries(after).map(([job, condition]) => `${wordOf(condition)}:${job}`);
  const ofMembers = members.map(({ job, index, state = 'succeeded' }) =>
    index === undefined ? `${CORRESPONDING}:${job}` : `${wordOf(state)}:${job}_${index}`,
  );
  return [...ofJobs, ...ofMembers].join(',');
}

interface Term {
  /** Such as `afterok`. */
  readonly word: string;
  readonly number: number;
  readonly index: number | undefined;
}

/** Reads `afterok:1:2_5,afterany:3,singleton`, and skips the last. A bare number continues the list before it. */
function termsIn(text: string, refusal: (reason: string) => SlurmError): Term[] {
  if (text.includes('?')) throw refusal('alternatives with ? are not supported; with commas, all conditions must hold');
  if (text.includes('+')) throw refusal('a delay with + is not supported; use --begin, or sleep in the script');

  const items = text.split(/[,:]/);
  if (CONDITIONS.has(items.at(-1)!)) throw refusal('a job id is missing');

  const terms: Term[] = [];
  let word = 'afterany';
  for (const item of items.filter((one) => one !== 'singleton')) {
    const [, number, index] = /^(\d{1,15})(?:_(?:\*|(\d{1,9})))?$/.exec(item) ?? [];
    if (CONDITIONS.has(item)) word = item;
    else if (number !== undefined)
      terms.push({ word, number: Number(number), index: index ? Number(index) : undefined });
    else throw refusal(`supported are ${[...CONDITIONS.keys()].join(', ')} and singleton, joined by commas`);
  }
  return terms;
}

export function isSingleton(dependency: string): boolean {
  return dependency.split(/[,:]/).includes('singleton');
}

function indicesOf(job: JobRecord): number[] {
  if (!isArray(job)) return [];
  return job.indices === null ? [...Array(job.count).keys()] : (parseIndices(job.indices) ?? []);
}

interface Target {
  readonly job: JobRecord;
  /** Undefined: the whole job. */
  readonly index: number | undefined;
}

/** Returns a function that finds what a term names. The members of an array also have consecutive numbers. */
function targetsAmong(jobs: readonly JobRecord[]): (term: Term) => Target | undefined {
  const byNumber = new Map(jobs.map((job) => [job.number, { job, indices: indicesOf(job) }]));
  const arrays = [...byNumber.values()].filter(({ job }) => job.indices !== null);

  return ({ number, index }) => {
    const whole = byNumber.get(number);
    if (index !== undefined) return whole?.indices.includes(index) ? { job: whole.job, index } : undefined;
    if (whole !== undefined) return { job: whole.job, index };

    const array = arrays.find(({ job, indices }) => indices[number - job.number] !== undefined);
    return array && { job: array.job, index: array.indices[number - array.job.number] };
  };
}

function hasEndedSo({ job, index }: Target, condition: Condition): boolean {
  if (job.ended === null) return false;
  if (condition === 'started' || condition === 'ended') return true;

  const rows = rowsOf(job, false, (other) => index === undefined || other === index);
  return rows.every(({ state }) => state === 'COMPLETED') === (condition === 'succeeded');
}

export interface Follower {
  readonly isArray: boolean;
  /** Selects the jobs that `singleton` waits for. */
  readonly namesakes: JobQuery;
}

/** Throws SlurmError. */
export async function dependenciesOf(
  text: string,
  follower: Follower,
  request: MasterClient,
): Promise<Pick<JobSpec, 'after' | 'afterInstances'>> {
  const refusal = (reason: string): SlurmError => refused('--dependency', text, reason);
  const terms = termsIn(text, refusal);
  const targetOf = targetsAmong(await readJobs(request, { number: [...new Set(terms.map(({ number }) => number))] }));

  const after = new Map<string, Condition>();
  const afterInstances: InstanceCondition[] = [];
  const outcomes = new Map<string, Condition>();
  for (const term of terms) {
    const id = term.index === undefined ? String(term.number) : `${term.number}_${term.index}`;
    const target = targetOf(term);
    if (target === undefined) throw refusal(`job ${id} is unknown`);

    const { job, index } = target;
    const state = CONDITIONS.get(term.word)!;
    const isCorresponding = term.word === CORRESPONDING && index === undefined && follower.isArray && isArray(job);
    if (!isCorresponding && (state === 'succeeded' || state === 'failed')) {
      if ((outcomes.get(id) ?? state) !== state) throw refusal(`job ${id} cannot both succeed and fail`);
      outcomes.set(id, state);
    }

    // Only the history may know the job by now.
    if (hasEndedSo(target, state)) continue;
    // The name of a job of `mete run` may have passed to a later one.
    if (job.ended !== null && job.name !== String(job.number)) throw refusal(`job ${id} has ended in another way`);

    if (isCorresponding) afterInstances.push({ job: job.name });
    else if (index !== undefined) afterInstances.push({ job: job.name, index, state });
    else if (RANKS[state] >= RANKS[after.get(job.name) ?? state]) after.set(job.name, state);
  }

  // The master adds those that arrive meanwhile. One of 0.1 adds none.
  for (const { name } of isSingleton(text) ? await readJobs(request, { ...follower.namesakes, active: true }) : []) {
    if ((after.get(name) ?? 'started') === 'started') after.set(name, 'ended');
  }
  return { after: Object.fromEntries(after), ...(afterInstances.length === 0 ? {} : { afterInstances }) };
}
