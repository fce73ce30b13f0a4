/**
 * Builds the response to GET_OPERATIONS. Only operations with an id are listed; a framework sets an id to request
 * status updates. An operation stays listed until its terminal status is acknowledged.
 */
import type { OperationRecord } from '../../../protocol/messages/operator-shapes.js';
import type { MasterState } from '../state.js';
import { type Visibility, isOperationVisible } from './visibility.js';

/** Lists the operations. An operation is omitted if it involves a reservation for a role hidden from the viewer. */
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
