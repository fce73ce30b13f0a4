/** A request with a duration keeps its age and its promise when the demand is stated again. */
import { isDeepStrictEqual } from 'node:util';
import type { OracleDemand } from '../demand.js';
import type { OracleState } from '../state.js';

export function issueTickets({ plan, timers }: OracleState, demand: OracleDemand, before: OracleDemand): void {
  const unclaimed = before.filter(({ ticket }) => ticket !== undefined);
  if (unclaimed.length > 0) plan.isStale = true;
  for (const request of demand.filter(({ durationMs }) => durationMs !== undefined)) {
    plan.isStale = true;
    const named = unclaimed.filter(({ id }) => id === request.id);
    const same = named.find(({ fields }) => isDeepStrictEqual(fields, request.fields));
    if (same === undefined) {
      const sinceMs = request.id === undefined ? timers.nowMs : (named[0]?.ticket!.sinceMs ?? timers.nowMs);
      request.ticket = { serial: ++plan.tickets, sinceMs, promisedMs: null, servedUntilMs: 0 };
      continue;
    }
    unclaimed.splice(unclaimed.indexOf(same), 1);
    // Without an id, a request that was met stands for other tasks now.
    const isAgain = request.id === undefined && same.wanted === 0;
    request.ticket = { ...same.ticket!, ...(isAgain ? { sinceMs: timers.nowMs, servedUntilMs: 0 } : {}) };
  }
}
