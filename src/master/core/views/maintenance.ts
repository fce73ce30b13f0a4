/** /maintenance/status: draining machines with the responses to inverse offers, and machines that are down. */
import { machineKey, machineOf } from '../../../protocol/messages/maintenance.js';
import type { ClusterStatus } from '../../../protocol/messages/operator-shapes.js';
import type { FrameworkId } from '../../../protocol/schema/schema.js';
import type { MasterState } from '../state.js';

type Statuses = ClusterStatus['drainingMachines'][number]['statuses'];

/**
 * Builds the maintenance status. The master does not record when a framework answered an inverse offer, so each answer
 * shows the current time.
 */
export function viewClusterStatus(state: MasterState): ClusterStatus {
  const { maintenance, nowMs } = state;
  const responses = state.allocator.inverseOfferStatuses();
  const byMachine = new Map<string, Statuses>();
  for (const agent of state.agents.values()) {
    const machine = machineOf(maintenance, agent.info.hostname, agent.ip);
    if (machine === null) continue;
    const statuses = Object.entries(responses[agent.id] ?? {}).map(([frameworkId, status]) => {
      return { status, frameworkId: frameworkId as FrameworkId, timestampMs: nowMs };
    });
    const key = machineKey(machine.id);
    byMachine.set(key, [...(byMachine.get(key) ?? []), ...statuses]);
  }
  const drainingMachines: ClusterStatus['drainingMachines'] = [];
  const downMachines: ClusterStatus['downMachines'] = [];
  for (const [key, { id, mode }] of maintenance.machines) {
    if (mode === 'DOWN') downMachines.push(id);
    else drainingMachines.push({ id, statuses: byMachine.get(key) ?? [] });
  }
  return { drainingMachines, downMachines };
}
