/** The parameter `search` of `GET /jobs` and `GET /jobs/NAME`. Jobs are selected without making the summary of each. */
import { matcherOf } from '../../base/search-words.js';
import type { JobView } from '../../protocol/job-responses.js';
import { isService } from '../core/policies.js';
import { isOver, roleOf } from '../core/state.js';
import { isDown, isFailing, stateOf } from '../core/view.js';
import type { FoundJob } from './found-job.js';

function textOf({ state, job }: FoundJob): string {
  const { spec, principal = '' } = job.stored;
  const shown = isFailing(state, job) ? 'failing' : stateOf(state, job);
  const down = isDown(state, job) ? 'down' : '';
  return `${spec.name} ${spec.displayName ?? ''} ${roleOf(job)} ${principal} ${shown} ${down}`;
}

/** Services and schedules, then what runs, then what waits, then what has ended. */
function rankOf({ job }: FoundJob): number {
  const { spec } = job.stored;
  if (isOver(job)) return 3;
  if (isService(spec) || spec.schedule !== undefined) return 0;
  return job.counts.running > 0 ? 1 : 2;
}

/** The jobs whose name, role, principal or state contains each word; in each rank the latest first. */
export function searchJobs(jobs: readonly FoundJob[], search: string): FoundJob[] {
  const matches = matcherOf(search);
  const matching = matches === null ? jobs : jobs.filter((found) => matches(textOf(found)));
  const ranked = matching.map((found) => ({ found, rank: rankOf(found) }));
  ranked.sort((a, b) => a.rank - b.rank || b.found.job.stored.createdMs - a.found.job.stored.createdMs);
  return ranked.map(({ found }) => found);
}

/**
 * A job with the first `limit` instances whose name, state, task, agent or message contains each word. `view` returns
 * the job with a given number of instances.
 */
export function searchInstances(view: (limit: number) => JobView, search: string, limit: number): JobView {
  const matches = matcherOf(search);
  if (matches === null) return view(limit);

  const job = view(Infinity);
  const found = job.instances.filter(({ index, state, task_id: task, agent_id: agent, message }) =>
    matches(`${job.name}.${index} ${state} ${task ?? ''} ${agent ?? ''} ${message}`),
  );
  return { ...job, instances: found.slice(0, limit), instances_found: found.length };
}
