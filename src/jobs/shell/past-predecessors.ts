/** Lets a submission wait for jobs that only the archive has. Their results can no longer change. */
import { invalid } from '../../base/errors.js';
import { ownValue } from '../../base/fields.js';
import { parseIndices } from '../../base/index-set.js';
import type { JobRecord } from '../../protocol/job-records.js';
import type { InstanceCondition, JobSpec } from '../../protocol/messages/job.js';
import { awaitedJobsOf, VERBS, wasComplete } from '../core/after.js';
import { obstacleAmong, type Results } from '../core/after-instances.js';
import { namesOf, specsOf, type Submission } from '../core/events.js';
import { countOf } from '../core/policies.js';
import type { PastJob } from './past-jobs.js';
import { succeededIn } from './past-view.js';
import type { JobSession } from './session.js';

function hasSucceeded(record: JobRecord): boolean {
  return record.state === 'SUCCEEDED' || wasComplete(succeededIn(record), record.count);
}

function resultsIn(record: JobRecord): Results {
  const byIndex = new Map(record.instances.map((one) => [one.index, one.state === 'SUCCEEDED']));
  for (const unstarted of parseIndices(record.unstarted) ?? []) byIndex.set(unstarted, false);
  const succeeded = hasSucceeded(record);

  return {
    hasIndex: (index) => byIndex.has(index),
    isRunning: () => false,
    ofIndex: (index) => byIndex.get(index)!,
    ofJob: () => succeeded,
  };
}

/** Throws MeteError unless the condition holds for every instance of the follower. */
function checkCondition(follower: JobSpec, condition: InstanceCondition, results: Results): void {
  const { job, index, state = 'succeeded' } = condition;
  if (index !== undefined && !results.hasIndex(index)) {
    throw invalid('afterInstances', job, `that job has no index ${index}`, `mete job ${job} lists its instances`);
  }

  const own = follower.indices === undefined ? [...Array(countOf(follower)).keys()] : parseIndices(follower.indices)!;
  const unmet = (index === undefined ? own : [index]).find((one) => obstacleAmong(results, condition, one) !== null);
  if (unmet === undefined) return;

  const reason = `its instance ${unmet} did not ${VERBS[state]}, and only the history has the job`;
  throw invalid('afterInstances', job, reason, 'submit that job again, or remove the condition');
}

/** A follower stores no results of single instances, so such conditions are decided now. */
function withoutMetConditions(spec: JobSpec, past: ReadonlyMap<string, PastJob>): JobSpec {
  const { afterInstances = [], ...rest } = spec;
  const open: InstanceCondition[] = [];
  for (const condition of afterInstances) {
    const job = past.get(condition.job);
    if (job === undefined) open.push(condition);
    else checkCondition(spec, condition, resultsIn(job.record));
  }
  return open.length === 0 ? rest : { ...rest, afterInstances: open };
}

/** Rejects with MeteError. */
export async function withPastResults(call: Submission, session: JobSession): Promise<Submission> {
  const given = new Set(namesOf(call));
  const lacks = ({ name }: JobSpec, other: string): boolean =>
    !given.has(other) && session.find(other) === undefined && !ownValue(session.find(name)?.job.stored.inputs, other);
  const missing = specsOf(call).flatMap((spec) => awaitedJobsOf(spec).filter((other) => lacks(spec, other)));
  if (missing.length === 0) return call;

  const past = await session.findOwnPast(missing);
  const pastResults = new Map([...past].map(([key, { record }]) => [key, hasSucceeded(record)]));
  if (call.type !== 'APPLY_ALL') return { ...call, pastResults, spec: withoutMetConditions(call.spec, past) };
  return { ...call, pastResults, specs: call.specs.map((spec) => withoutMetConditions(spec, past)) };
}
