/**
 * Matches a framework's requests with their earlier versions. A framework resends all its requests (its demand) at
 * every change, and an unchanged request must keep its age and promised start time. Applies only to requests with a
 * duration.
 */
import { equalQuantities } from '../../../resources/quantities.js';
import type { Client, RequestRecord } from '../../model.js';
import type { AllocatorState } from '../../state.js';

/**
 * Assigns an identity (serial number and waiting time) to each request with a duration. Each request is looked up in
 * the framework's previous demand. With the same id and task requirements, it keeps its identity. With the same id but
 * other requirements, it keeps only its waiting time. Any other request gets a new identity.
 */
export function assignIdentities(state: AllocatorState, client: Client, demand: readonly RequestRecord[]): void {
  const { scheduler, clockMs } = state;
  /** The previous requests by id. Those without an id are under ''. */
  let before: Map<string, RequestRecord[]> | undefined;
  for (const request of demand) {
    if (request.durationMs === undefined || request.identity !== undefined) continue;
    before ??= byId(client.demand ?? []);
    const candidates = before.get(request.id ?? '') ?? [];
    const at = candidates.findIndex((other) => hasEqualTasks(other, request));
    const [same] = at < 0 ? [] : candidates.splice(at, 1);
    if (same === undefined) {
      const sinceMs = (request.id === undefined ? undefined : candidates[0]?.identity!.sinceMs) ?? clockMs;
      request.identity = { serial: scheduler.nextSerial++, sinceMs, promisedMs: null, servedUntilMs: null };
    } else {
      // A request without an id may look the same as an earlier request that was fully served. In that case the
      // framework is asking for new tasks, so reset the waiting time.
      const isAgain = request.id === undefined && same.wanted === 0;
      request.identity = { ...same.identity!, ...(isAgain ? { sinceMs: clockMs, servedUntilMs: null } : {}) };
    }
  }
}

function byId(demand: readonly RequestRecord[]): Map<string, RequestRecord[]> {
  const found = new Map<string, RequestRecord[]>();
  for (const request of demand) {
    if (request.identity === undefined) continue;
    const known = found.get(request.id ?? '');
    if (known === undefined) found.set(request.id ?? '', [request]);
    else known.push(request);
  }
  return found;
}

export function hasEqualTasks(a: RequestRecord, b: RequestRecord): boolean {
  return (
    a.durationMs === b.durationMs &&
    a.priority === b.priority &&
    a.gang === b.gang &&
    a.near === b.near &&
    a.agentId === b.agentId &&
    equalQuantities(a.resources, b.resources) &&
    JSON.stringify(a.constraints) === JSON.stringify(b.constraints)
  );
}
