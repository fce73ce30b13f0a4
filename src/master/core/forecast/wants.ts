/** The demand of a framework for forecasts: what it has stated, or else a guess from its latest task. */
import type { DemandState } from '../../../allocator/model.js';
import { type Quantities, quantitiesFromRecord } from '../../../resources/quantities.js';
import type { Framework } from '../state.js';

/** A number of tasks with equal resources. */
export interface Need {
  readonly amounts: Quantities;
  /** The number of tasks; Infinity if it is unknown. */
  readonly count: number;
  /** The position of the request in the stated demand. */
  readonly request?: number;
}

/**
 * Where the forecast takes a framework's task size from: its stated demand (`stated`), the smallest offer that it
 * accepts (`minimum`), or its latest task (`latest`). With `any`, nothing is known, and any offer is assumed to do.
 */
export type Source = 'stated' | 'minimum' | 'latest' | 'any';

export interface Wants {
  readonly source: Source;
  readonly needs: readonly Need[];
  /** Whether all tasks of a request start together. */
  readonly isGang: boolean;
}

/**
 * The task size assumed for a framework that accepts any offer. It is the allocator's default minimum size of an offer.
 */
const ANY = quantitiesFromRecord({ cpus: 0.01, mem: 32 });

/** The stated demand that has not been offered yet; null if none is left. */
export function statedWants(demand: readonly DemandState[]): Wants | null {
  const needs = demand.flatMap(({ resources, wanted }, request) => {
    return wanted > 0 ? [{ amounts: resources, count: wanted, request }] : [];
  });
  const isGang = demand.some(({ gang, wanted }) => gang === true && wanted > 0);
  return needs.length === 0 ? null : { source: 'stated', needs, isGang };
}

/**
 * Guesses the task size of a framework without stated demand, from its minimum offer size or else from its latest task.
 * If neither is known, returns null, except for the framework whose wait is forecast (`isSubject`): that framework is
 * assumed to accept any offer.
 */
export function assumedWants(framework: Framework, role: string, isSubject: boolean): Wants | null {
  const wants = (source: Source, amounts: Quantities): Wants => {
    return { source, needs: [{ amounts, count: Infinity }], isGang: false };
  };
  const [minimum, ...alternatives] = framework.info.offerFilters?.[role]?.minAllocatableResources ?? [];
  if (minimum !== undefined && alternatives.length === 0) {
    const amounts = quantitiesFromRecord(minimum.quantities);
    if (amounts.size > 0) return wants('minimum', amounts);
  }
  const latest = framework.latestResources?.scalarQuantities() ?? latestOf(framework);
  if (latest !== undefined) return wants('latest', latest);
  return isSubject ? wants('any', ANY) : null;
}

/**
 * Returns the current demand, `now`, with one more `Need` for the tasks that the framework will submit in the future.
 * That need has the task size of `later` and a count of 0; the simulation raises the count at each predicted
 * submission.
 */
export function withLater(now: Wants | null, later: Wants | null): Wants | null {
  if (later === null) return now;
  const needs = [...(now?.needs ?? []), { amounts: later.needs[0]!.amounts, count: 0 }];
  return { source: 'latest', isGang: false, needs };
}

/**
 * The resources of one of the framework's tasks. This is the fallback after a failover, when the new leader has seen no
 * launch by the framework, but knows its tasks from the agents.
 */
function latestOf({ tasks }: Framework): Quantities | undefined {
  const [first] = tasks.values();
  return first?.resources.scalarQuantities();
}
