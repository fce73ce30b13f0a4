/** Shows the resource requests of frameworks (their stated demand) in /state, /frameworks and /overview. */
import { labelOf } from '../../../allocator/demand/demand-message.js';
import type { DemandState } from '../../../allocator/model.js';
import type { PlannedStartView } from '../../../allocator/scheduler/views/view.js';
import { defined } from '../../../base/defined.js';
import type { DemandJson, FrameworkFields } from '../../../protocol/master-responses.js';
import { quantitiesToRecord } from '../../../resources/quantities.js';
import type { Framework, MasterState } from '../state.js';
import { seconds } from './json.js';

/**
 * Returns a framework's resource requests, by role. In a role with a job queue, `id` narrows the result to the request
 * with that id; in other roles, `id` is ignored.
 */
export function demandOf(
  { allocator, frameworks }: MasterState,
  framework: Framework,
  id?: string,
): Map<string, readonly DemandState[]> {
  const roles = frameworks.get(framework.id) === framework ? [...framework.demandRoles] : [];
  return new Map(
    roles.map((role) => [role, allocator.queue.demand({ frameworkId: framework.id, role }, id).requests ?? []]),
  );
}

/**
 * Builds the JSON field `demand`, which lists a framework's requests; returns `{}` if the framework states no demand.
 * `label` selects one request by its id, or by a hash if it has no id (`labelOf`). In a role in which the framework has
 * suppressed offers, requests are shown with `waiting: 0`.
 */
export function demandFields(
  state: MasterState,
  framework: Framework,
  label?: string,
): Pick<FrameworkFields, 'demand'> {
  const demand = demandOf(state, framework, label);
  if (demand.size === 0) return {};
  const requests = [...demand].flatMap(([role, ofRole]) => {
    const isSuppressed = framework.suppressedRoles.has(role);
    const client = { frameworkId: framework.id, role };
    const isQueue = state.allocator.queue.has(client);
    const startOf = ({ id = '', durationMs }: DemandState, index: number): PlannedStartView | null => {
      if (isQueue) return state.allocator.queue.plannedStart(client, id);
      return durationMs === undefined ? null : state.allocator.plannedStart(framework.id, role, index);
    };
    return ofRole.flatMap((request, index): DemandJson | [] => {
      if (label !== undefined && labelOf(request) !== label) return [];
      const json = {
        ...requestJson(role, isSuppressed ? { ...request, wanted: 0 } : request),
        ...(framework.upperBounds.get(role)?.includes(index) === true ? { at_most: true } : {}),
      };
      const start = startOf(request, index);
      return start === null ? json : { ...json, planned_start: seconds(start.startMs), promised: start.isPromised };
    });
  });
  return { demand: requests };
}

function requestJson(role: string, request: DemandState): DemandJson {
  const { resources, count, wanted, constraints, gang, near, priority, durationMs, id } = request;
  return {
    role,
    resources: quantitiesToRecord(resources),
    count,
    waiting: wanted,
    ...(constraints === undefined ? {} : { constraints }),
    ...(gang === true ? { gang } : {}),
    ...defined({ near, priority }),
    ...(durationMs === undefined ? {} : { duration_secs: seconds(durationMs) }),
    ...(id === undefined ? {} : { id }),
  };
}
