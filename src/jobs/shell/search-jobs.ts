/** Selects and orders jobs for a page of `GET /jobs`, without making the summary of each. */
import { isService } from '../core/policies.js';
import { isOver, roleOf } from '../core/state.js';
import { isDown, isFailing, stateOf } from '../core/view.js';
import type { FoundJob } from './found-job.js';

function textOf({ state, job }: FoundJob): string {
  const { spec, principal = '' } = job.stored;
  const shown = isFailing(state, job) ? 'failing' : stateOf(state, job);
  const down = isDown(state, job) ? 'down' : '';
  return `${spec.name} ${spec.displayName ?? ''} ${roleOf(job)} ${principal} ${shown} ${down}`.toLowerCase();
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
  const words = search.toLowerCase().split(/\s+/).filter(Boolean);
  const isMatch = (found: FoundJob): boolean => {
    const text = textOf(found);
    return words.every((word) => text.includes(word));
  };
  const ranked = (words.length === 0 ? jobs : jobs.filter(isMatch)).map((found) => ({ found, rank: rankOf(found) }));
  ranked.sort((a, b) => a.rank - b.rank || b.found.job.stored.createdMs - a.found.job.stored.createdMs);
  return ranked.map(({ found }) => found);
}
