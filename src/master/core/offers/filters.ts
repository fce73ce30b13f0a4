/**
 * Makes a framework's filters count from its call. The allocator counts them from its own clock, which stands still
 * between its runs, so the master adds the time since the latest run.
 */
import type { Filters } from '../../../allocator/model.js';
import { refuseMs } from '../../../allocator/offers/allocated-resources.js';
import type { MasterState } from '../state.js';

function fromNow({ allocator, nowMs }: MasterState, filters: Filters, leastMs: number): Filters {
  const askedMs = refuseMs(filters);
  if (askedMs === 0) return filters;

  return { refuseSeconds: (Math.max(askedMs, leastMs) + nowMs - allocator.clockMs) / 1000 };
}

/** The filters of a DECLINE or ACCEPT, for the allocator. As in Mesos, they last at least one allocation interval. */
export function lastingFromNow(state: MasterState, filters: Filters): Filters {
  return fromNow(state, filters, state.allocator.steering.intervalMs);
}

/** When the filters of a DECLINE or ACCEPT end; 0 if the call sets none. */
export function filterEndMs(state: MasterState, filters: Filters): number {
  return state.allocator.steering.filterDeadlineMs(lastingFromNow(state, filters));
}

/** The filters of a response to inverse offers, for the allocator. */
export function inverseFiltersFromNow(state: MasterState, filters: Filters): Filters {
  return fromNow(state, filters, 0);
}
