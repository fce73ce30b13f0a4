/** Write-ahead changes: a change takes effect after `RegistryStored` confirms its write to the registry. */
import type { RegistryOperation } from '../../protocol/stored/registry.js';
import type { Continuation } from './continuation.js';
import type { MasterEffect } from './events.js';
import type { MasterState } from './state.js';

/** Starts a write to the registry. `continuation` says what the master must do once the write has finished. */
export function storeInRegistry(
  state: MasterState,
  operation: RegistryOperation,
  continuation: Continuation,
  effects: MasterEffect[],
): void {
  const store = state.nextStore++;
  state.stores.set(store, continuation);
  effects.push({ type: 'StoreRegistry', store, operations: [operation] });
}
