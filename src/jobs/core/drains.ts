/** Instances stay where they are if the drain of their agent is cancelled. Only the list of agents shows that. */
import type { AgentId } from '../../protocol/schema/schema.js';
import type { ControllerEffects } from './events.js';
import { requestAgentList } from './lost-agents.js';
import type { ControllerState } from './state.js';
import { continueUpdateSoon } from './update.js';

/** Requests the list if it contradicts a message of the master. A drain may begin and end between two polls. */
export function expectDraining(
  state: ControllerState,
  agentId: AgentId,
  isDraining: boolean,
  effects: ControllerEffects,
): void {
  if ((state.agents?.get(agentId)?.status === 'draining') !== isDraining) requestAgentList(state, effects);
}

export function cancelMoves(state: ControllerState, effects: ControllerEffects): void {
  for (const job of state.updating) {
    for (const { task } of job.instances.values()) {
      if (task?.isMoving !== true || (state.agents?.get(task.agentId)?.status ?? 'draining') === 'draining') continue;

      task.isMoving = false;
      continueUpdateSoon(state, job, effects);
    }
  }
}
