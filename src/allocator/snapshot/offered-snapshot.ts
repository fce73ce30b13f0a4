/** Takes the offered and launched tasks of a stated demand into snapshots, and restores them. */
import { invalid } from '../../base/errors.js';
import { parseResourcesJson } from '../../resources/parse-json.js';
import { offeredTasksOf } from '../demand/new-offers.js';
import type { OfferedTasks } from '../demand/offered-tasks.js';
import type { Client, RequestRecord } from '../model.js';
import type { AllocatorState } from '../state.js';
import type { OfferedSnapshot } from './snapshot-format.js';

export function takeOffered(offered: OfferedTasks<RequestRecord>): OfferedSnapshot {
  const { launched, surplus, doubts, spare, isReported } = offered;
  const offers = offered.all().map((offer) => ({
    agentId: offer.agentId,
    resources: offer.resources.toJSON(),
    tasks: [...offer.tasks],
    planned: offer.planned ?? null,
  }));
  const counts = { launched: [...launched], surplus: [...surplus], doubts: [...doubts], spare: [...spare] };
  return { ...counts, isReported, offers };
}

/** REQUIRES: the client's demand is restored. */
export function restoreOffered(state: AllocatorState, client: Client, from: OfferedSnapshot): void {
  const { demand } = client;
  if (demand === null) return;

  const lists = [from.launched, from.surplus, from.doubts, from.spare, ...from.offers.map(({ tasks }) => tasks)];
  if (lists.some(({ length }) => length !== demand.length)) {
    throw invalid('offered', client.role.name, 'it does not have a count for each request', 'take a new snapshot');
  }

  const offered = offeredTasksOf(state, client);
  offered.launched.splice(0, Infinity, ...from.launched);
  offered.surplus.splice(0, Infinity, ...from.surplus);
  offered.doubts.splice(0, Infinity, ...from.doubts);
  offered.spare.splice(0, Infinity, ...from.spare);
  offered.isReported = from.isReported;

  for (const { agentId, resources, tasks, planned } of from.offers) {
    offered.add(agentId, parseResourcesJson(resources), [...tasks], planned ?? undefined);
  }
}
