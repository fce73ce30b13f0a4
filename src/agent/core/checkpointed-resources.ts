/**
 * The dynamic reservations and volumes of the agent in its checkpoint. Most agents have few, and each change writes the
 * whole list. With a long list a change writes only itself, so that its cost does not grow with the list; the list is
 * written again when the changes are as long.
 */
import type { CheckpointOf } from '../../protocol/stored/checkpoint.js';
import type { Resource } from '../../protocol/messages/common.js';
import { resourcesFromMessages, resourcesToMessages } from '../../resources/message-form.js';
import type { Resources } from '../../resources/resources.js';
import { checkpoint, KEYS, resourceChangeKey } from './checkpoint.js';
import type { Effects } from './events.js';
import type { AgentState } from './state.js';
import { pruneVolumeUses } from './volume-uses.js';

/** Lists up to this length are always written whole. */
export const SHORT_LIST = 100;

/** Checkpoints the list after a change. `before` is the former one. */
export function checkpointResourceList(state: AgentState, before: Resources, effects: Effects): void {
  const now = state.checkpointedResources;
  pruneVolumeUses(state, effects);
  if (now.lots.length > SHORT_LIST && state.resourceChanges < now.lots.length) {
    const removed = resourcesToMessages(before.minus(now));
    const added = resourcesToMessages(now.minus(before));
    checkpoint(effects, resourceChangeKey(state.resourceChanges++), { type: 'RESOURCES_CHANGE', removed, added });
    return;
  }
  if (state.resourceChanges > 0) checkpoint(effects, KEYS.resourceChanges, null);
  state.resourceChanges = 0;
  checkpoint(effects, KEYS.resources, { type: 'RESOURCES', resources: resourcesToMessages(now) });
}

/** The list of a former run. Throws MeteError if a record has invalid resources. */
export function restoreResources(
  resources: readonly Resource[],
  changes: readonly CheckpointOf<'RESOURCES_CHANGE'>[],
): Resources {
  return changes.reduce(
    (list, { removed, added }) => list.minus(resourcesFromMessages(removed)).plus(resourcesFromMessages(added)),
    resourcesFromMessages(resources),
  );
}
