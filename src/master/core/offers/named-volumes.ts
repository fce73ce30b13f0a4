/**
 * Offers for a stated demand contain no persistent volumes. Instead, the framework names the volumes in the tasks of
 * its ACCEPT. It gets each named volume that is free and reserved for the role of the offer.
 */
import type { OperationMessage } from '../../../protocol/messages/offer.js';
import { Resources } from '../../../resources/resources.js';
import type { MasterEffect } from '../events.js';
import type { MasterState } from '../state.js';
import { usedByFramework } from '../usage.js';
import type { Acceptance } from './acceptance.js';
import { rescindOffer } from './offers.js';

/**
 * Adds the volumes that the tasks refer to, so that the ACCEPT can use them. Unavailable volumes are skipped; a task
 * that needs such a volume will fail validation.
 */
export function takeNamedVolumes(
  state: MasterState,
  acceptance: Acceptance,
  operations: readonly OperationMessage[],
  effects: MasterEffect[],
): void {
  const { framework, agent, role } = acceptance;
  if (agent.checkpointed.isEmpty || !framework.demandRoles.has(role)) return;
  const tasks = operations.flatMap(({ launch }) => launch?.taskInfos ?? []);
  const named = new Set(tasks.flatMap(({ resources = [] }) => resources.map(({ disk }) => disk?.persistence?.id)));
  for (const lot of agent.checkpointed.lots) {
    const { disk, reservedRole, shared } = lot.descriptor;
    if (disk?.persistence === undefined || !named.has(disk.persistence.id) || reservedRole !== role || shared) continue;
    const resources = Resources.of([lot]);
    const holders = [acceptance.offered, ...usedByFramework(agent).values()];
    if (holders.some((held) => held.contains(resources))) continue;
    for (const offer of [...agent.offers]) if (offer.resources.contains(resources)) rescindOffer(state, offer, effects);
    state.allocator.addResourceProvider(agent.id, Resources.EMPTY, [{ frameworkId: framework.id, role, resources }]);
    acceptance.offered = acceptance.offered.plus(resources);
    acceptance.remaining = acceptance.remaining.plus(resources);
  }
}
