/**
 * The response to GET_OPERATIONS. It lists the operations for which a framework has requested status updates, by giving
 * them an id. Each stays listed until its terminal status is acknowledged.
 */
import type { OperationRecord } from '../../../protocol/messages/operator-shapes.js';
import type { MasterState } from '../state.js';
import { type Visibility, isOperationVisible } from './visibility.js';

/** Lists the operations, except any that involve reservations of roles which the viewer may not see. */
export function viewOperations(state: MasterState, visibility: Visibility = null): OperationRecord[] {
  const all = [...state.agents.values()].flatMap((agent) => [...agent.operations.values()]);
  const visible = all.filter(({ info }) => isOperationVisible(visibility, info));
  return visible.map(({ framework, agent, info, latestStatus, uuid }) => ({
    frameworkId: framework.id,
    agentId: agent.id,
    info,
    latestStatus,
    ...(latestStatus.state === 'OPERATION_PENDING' ? {} : { statuses: [latestStatus] }),
    uuid,
  }));
}
