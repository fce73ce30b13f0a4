/**
 * Serializes the state changes of an agent. Each change is written to the registry before it takes effect, and blocks
 * other changes until then. The exception is a pending reregistration, which is cancelled if the agent is removed or
 * marked gone.
 */
import type { AgentId } from '../../../protocol/schema/schema.js';
import type { MasterEffect } from '../events.js';
import { warn } from '../send.js';
import type { AgentTransition, MasterState } from '../state.js';

/** Whether a change of the agent is being written to the registry. */
export function isChanging({ transitions }: MasterState, id: AgentId): boolean {
  return transitions.has(id);
}

/** Begins a change of an agent's state. Returns false if another change is in progress and cannot be cancelled. */
export function beginTransition({ transitions }: MasterState, id: AgentId, transition: AgentTransition): boolean {
  const current = transitions.get(id);
  const givesWay = current === 'REREGISTERING' && (transition === 'REMOVING' || transition === 'MARKING_GONE');
  if (current !== undefined && !givesWay) return false;
  transitions.set(id, transition);
  return true;
}

/**
 * Ends a change of an agent's state, after its registry write. Returns true if the caller should apply the change.
 * Returns false if the registry rejected it (`ok` is false), or if another change has cancelled it meanwhile.
 */
export function endTransition(
  state: MasterState,
  id: AgentId,
  transition: AgentTransition,
  ok: boolean,
  effects: MasterEffect[],
): boolean {
  if (state.transitions.get(id) !== transition) return false;
  state.transitions.delete(id);
  if (!ok) warn(effects, 'the registry has rejected a change of an agent', { agent: id, change: transition });
  return ok;
}
