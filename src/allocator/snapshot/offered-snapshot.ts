/** Takes the offered and launched tasks of a stated demand into snapshots, and restores them. */
import { invalid } from '../../base/errors.js';
import { parseResourcesJson } from '../../resources/parse-json.js';
import { offeredTasksOf } from '../demand/new-offers.js';
import type { OfferedTasks } from '../demand/offered-tasks.js';
import type { Client, RequestRecord } from '../model.js';
import type { AllocatorState } from '../state.js';
import type { OfferedSnapshot } from './snapshot-format.js';

export function takeOffered(offered: OfferedTasks<RequestRecord>): OfferedSnapshot {
  const { demand, isReported } = offered;
  const offers = offered.all().map((offer) => ({
    agentId: offer.agentId,
    resources: offer.resources.toJSON(),
    tasks: [...offer.tasks],
    planned: offer.planned ?? null,
  }));
  return {
    launched: demand.map(({ launched }) => launched),
    surplus: demand.map(({ surplus }) => surplus),
    doubts: demand.map(({ doubt }) => doubt),
    spare: demand.map(({ spare }) => spare),
    isReported,
    offers,
  };
}

/** REQUIRES: the client's demand is restored. */
export function restoreOffered(state: AllocatorState, client: Client, from: OfferedSnapshot): void {
  const { demand } = client;
  if (demand === null) return;

  const lists = [from.launched, from.surplus, from.doubts, from.spare, ...from.offers.map(({ tasks }) => tasks)];
  if (lists.some(({ length }) => length !== demand.length)) {
    throw invalid('offered', client.role.name, 'it does not have a count for each request', 'take a new snapshot');
  }

  demand.forEach((request, index) => {
    request.launched = from.launched[index]!;
    request.surplus = from.surplus[index]!;
    request.doubt = from.doubts[index]!;
    request.spare = from.spare[index]!;
  });

  const offered = offeredTasksOf(state, client);
  offered.isReported = from.isReported;

  for (const { agentId, resources, tasks, planned } of from.offers) {
    offered.add(agentId, parseResourcesJson(resources), [...tasks], planned ?? undefined);
  }
}
