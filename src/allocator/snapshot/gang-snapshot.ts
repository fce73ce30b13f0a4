/** Takes the gangs of an allocator into snapshots, and restores them. */
import { invalid } from '../../base/errors.js';
import { parseResourcesJson } from '../../resources/parse-json.js';
import { sendDemand } from '../demand/demand.js';
import { keepPiece } from '../demand/gangs.js';
import { holds } from '../offers/holdings.js';
import type { Gang } from '../model.js';
import type { GangsSnapshot } from './snapshot-format.js';
import type { AllocatorState } from '../state.js';

/** Returns the snapshot of the gangs, or undefined if there is no gang state to store. */
export function takeGangs({ gangs }: AllocatorState): GangsSnapshot | undefined {
  const { queue, gathering, restUntilMs, offered } = gangs;
  if (queue.size === 0 && offered === 0 && restUntilMs === 0) return undefined;
  return {
    restUntilMs,
    offered,
    queue: [...queue].map((gang) => ({ ...nameOf(gang), isDue: gang.isDue, holdMs: gang.holdMs })),
    gathering: gathering === null ? null : gatheringSnapshot(gathering),
  };
}

function nameOf({ client }: Gang): { frameworkId: string; role: string } {
  return { frameworkId: client.framework.id, role: client.role.name };
}

function gatheringSnapshot({
  gang,
  untilMs,
  generation,
}: NonNullable<AllocatorState['gangs']['gathering']>): NonNullable<GangsSnapshot['gathering']> {
  const pieces = [...gang.pieces].map(([agentId, { resources, tasks }]) => {
    return { agentId, resources: resources.toJSON(), tasks };
  });
  return { ...nameOf(gang), value: gang.value, untilMs, generation, pieces };
}

/** Restores the gangs. REQUIRES: frameworks with their demand, and agents with their holdings, are already restored. */
export function restoreGangs(state: AllocatorState, snapshot: GangsSnapshot): void {
  const { gangs, frameworks } = state;
  const gangOf = ({ frameworkId, role }: { frameworkId: string; role: string }): Gang => {
    const gang = frameworks.get(frameworkId)?.clients.get(role)?.gang ?? null;
    if (gang === null) throw invalid('gangs', frameworkId, 'it waits for no gang', 'take a new snapshot');
    return gang;
  };
  gangs.restUntilMs = snapshot.restUntilMs;
  gangs.offered = snapshot.offered;
  for (const entry of snapshot.queue) {
    const gang = gangOf(entry);
    gang.isDue = entry.isDue;
    gang.holdMs = entry.holdMs;
    gangs.queue.delete(gang);
    gangs.queue.add(gang);
  }
  if (snapshot.gathering === null) return;
  const { value, untilMs, generation, pieces } = snapshot.gathering;
  const gang = gangOf(snapshot.gathering);
  gang.collects = true;
  gang.value = value;
  let missing = gang.request.count - gang.request.wanted;
  for (const piece of pieces) {
    const resources = parseResourcesJson(piece.resources);
    const agent = state.agents.get(piece.agentId);
    missing -= piece.tasks;
    if (missing < 0 || agent === undefined || !holds(agent, gang.client, resources)) {
      throw invalid('gangs.gathering.pieces', piece.agentId, 'the gang does not hold it', 'take a new snapshot');
    }
    keepPiece(gang, piece.agentId, resources, piece.tasks);
  }
  gangs.gathering = { gang, untilMs, generation };
  sendDemand(state, gang.client);
}
