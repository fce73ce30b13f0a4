/** `--dependency` as the `after` of a job, and back. */
import type { JobRecord } from '../../protocol/job-records.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import type { MasterClient } from '../cli/master-client.js';
import { type JobQuery, readJobs } from './cluster.js';
import { refused } from './errors.js';
import { rowsOf } from './job-rows.js';

type After = NonNullable<JobSpec['after']>;
type Condition = After[string];

const CONDITIONS = new Map<string, Condition>([
  ['afterok', 'succeeded'],
  ['afternotok', 'failed'],
  ['afterany', 'ended'],
  ['after', 'started'],
]);

/** A condition implies those of a lower rank. */
const RANKS: Readonly<Record<Condition, number>> = { started: 0, ended: 1, succeeded: 2, failed: 2 };

export function printDependency(after: After): string {
  const words = new Map([...CONDITIONS].map(([word, condition]) => [condition, word]));
  return Object.entries(after)
    .map(([job, condition]) => `${words.get(condition)}:${job}`)
    .join(',');
}

/** Reads `afterok:1:2,afterany:3,singleton`, and skips the last. A bare number continues the list before it. */
function conditionsIn(text: string): Map<number, Condition> {
  const words = text.split(/[,:]/);
  const conditions = new Map<number, Condition>();
  let condition: Condition = 'ended';
  for (const word of words.filter((one) => one !== 'singleton')) {
    if (CONDITIONS.has(word)) condition = CONDITIONS.get(word)!;
    else if (/^\d{1,15}(?:_\*)?$/.test(word)) {
      const number = parseInt(word, 10);
      const former: Condition = conditions.get(number) ?? condition;
      if (former !== condition && RANKS[former] === RANKS[condition]) {
        throw refused('--dependency', text, `job ${number} cannot both succeed and fail`);
      }
      conditions.set(number, RANKS[former] > RANKS[condition] ? former : condition);
    } else {
      const supported = `${[...CONDITIONS.keys()].join(', ')} with whole jobs, and singleton, joined by commas`;
      throw refused('--dependency', text, `supported are ${supported}`);
    }
  }
  if (CONDITIONS.has(words.at(-1)!)) throw refused('--dependency', text, 'a job id is missing');
  return conditions;
}

export function isSingleton(dependency: string): boolean {
  return dependency.split(/[,:]/).includes('singleton');
}

function isMet(job: JobRecord, condition: Condition): boolean {
  if (job.ended === null) return false;
  if (condition === 'started' || condition === 'ended') return true;
  return rowsOf(job).every(({ state }) => state === 'COMPLETED') === (condition === 'succeeded');
}

/** `namesakes`: selects the jobs that `singleton` waits for. Throws SlurmError. */
export async function dependenciesOf(text: string, namesakes: JobQuery, request: MasterClient): Promise<After> {
  const conditions = conditionsIn(text);
  const jobs = await readJobs(request, { number: [...conditions.keys()] });
  const byNumber = new Map(jobs.map((job) => [job.number, job]));
  const after = new Map<string, Condition>();
  for (const [number, condition] of conditions) {
    const job = byNumber.get(number);
    if (job === undefined) {
      const array = jobs.find(({ instances }) => instances.some((member) => member.number === number));
      const reason = array === undefined ? 'is unknown' : `is a member of an array; name all of it, ${array.number}`;
      throw refused('--dependency', text, `job ${number} ${reason}`);
    }
    // Only the history may know the job by now.
    if (isMet(job, condition)) continue;
    // The name of a job of `mete run` may have passed to a later one.
    if (job.ended !== null && job.name !== String(number)) {
      throw refused('--dependency', text, `job ${number} has ended in another way`);
    }
    after.set(job.name, condition);
  }

  // The master adds those that arrive meanwhile. One of 0.1 adds none.
  for (const { name } of isSingleton(text) ? await readJobs(request, { ...namesakes, active: true }) : []) {
    if ((after.get(name) ?? 'started') === 'started') after.set(name, 'ended');
  }
  return Object.fromEntries(after);
}
