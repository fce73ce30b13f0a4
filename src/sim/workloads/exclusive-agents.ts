/**
 * Offers an agent only while no task runs on it, independent of its size. A minimum of cpus or memory cannot express
 * that if agents differ in size. So each agent gets an additional marker resource of which every task uses a little,
 * and the minimum of an offer is the complete marker. Frameworks ignore it, and it does not count for shares.
 */
import type { AllocatorOptions } from '../../allocator/state.js';
import type { Resource } from '../../protocol/messages/common.js';
import type { DemandMessage } from '../../protocol/messages/demand.js';
import { quantitiesFromRecord } from '../../resources/quantities.js';
import type { ToMaster } from './virtual-master.js';

const MARKER = 'whole';

/** More thousandths than the number of tasks on any agent. */
const MARKER_AMOUNT = 1_000_000;
const TASK_AMOUNT = 0.001;

export const WHOLE_AGENTS: Partial<AllocatorOptions> = {
  minAllocatable: [quantitiesFromRecord({ [MARKER]: MARKER_AMOUNT })],
  fairSharingExcludedResourceNames: [MARKER],
};

function withMarker<T extends { readonly resources?: Resource[] }>(owner: T, scalar: number): T {
  return { ...owner, resources: [...(owner.resources ?? []), { name: MARKER, type: 'SCALAR', scalar }] };
}

const usingMarker = <T extends { readonly resources?: Resource[] }>(task: T): T => withMarker(task, TASK_AMOUNT);

function needingMarker(demand: DemandMessage): DemandMessage {
  return Object.fromEntries(
    Object.entries(demand).map(([role, requests]) => {
      return [role, requests.map((one) => ({ ...one, resources: { ...one.resources, [MARKER]: TASK_AMOUNT } }))];
    }),
  );
}

/** Adds the marker to messages of agents and frameworks. */
export function addMarker(message: ToMaster): ToMaster {
  switch (message.type) {
    case 'REGISTER_AGENT':
      return { ...message, agentInfo: withMarker(message.agentInfo, MARKER_AMOUNT) };
    case 'REREGISTER_AGENT': {
      const { agentInfo, tasks = [] } = message;
      return { ...message, agentInfo: withMarker(agentInfo, MARKER_AMOUNT), tasks: tasks.map(usingMarker) };
    }
    case 'SUBSCRIBE':
    case 'REVIVE':
      return message.demand === undefined ? message : { ...message, demand: needingMarker(message.demand) };
    case 'ACCEPT': {
      const operations = (message.operations ?? []).map((operation) => {
        const taskInfos = operation.launch?.taskInfos.map(usingMarker);
        return taskInfos === undefined ? operation : { ...operation, launch: { taskInfos } };
      });
      return { ...message, operations };
    }
    default:
      return message;
  }
}
