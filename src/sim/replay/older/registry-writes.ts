/**
 * Matches the confirmations of registry writes in an older journal with the writes of the replay. Whether promises are
 * written depends on the decisions of the master, and each such write shifts the numbers of all later ones.
 */
import type { MasterEvent } from '../../../master/core/events.js';
import type { MasterState } from '../../../master/core/state.js';

/** Writes complete in order, so a confirmation is for the oldest one that has a consequence. */
export function withOwnWrite({ stores }: MasterState, event: MasterEvent): MasterEvent {
  if (event.type !== 'RegistryStored') return event;

  for (const [store, { type }] of stores) {
    if (type !== 'promises') return { ...event, store };
    stores.delete(store);
  }
  return event;
}
