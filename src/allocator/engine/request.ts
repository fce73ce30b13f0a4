/** One request of a stated demand, as an engine keeps it. Its twin is in native/core/demand. */

/** A request: a number of equal tasks that a client waits for. */
export interface EngineRequest {
  /** The constraint: an index into the sets of excluded agents, or -1 if the request has none. */
  readonly constraint: number;
  /** What one task needs. */
  readonly entries: readonly { readonly kind: number; readonly amount: number }[];
  /** The number of tasks that have yet to be offered. */
  wanted: number;
  /**
   * The number of tasks that a dry run has booked for the request, which the next grant then offers. It is 0 at all
   * other times.
   */
  portion: number;
  /** How many of the wanted tasks DRF gives the request, regardless of agents. Valid only while the supply is short. */
  allowance: number;
}

/** What one task of the request needs of a kind. */
export function needOf({ entries }: EngineRequest, kind: number): number {
  let need = 0;
  for (const entry of entries) if (entry.kind === kind && entry.amount > need) need = entry.amount;
  return need;
}
