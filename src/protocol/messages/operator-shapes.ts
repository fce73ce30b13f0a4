/** Types of the master's operator API: messages of Mesos' v1 master.proto and of its imports. */
import type { Type } from 'typebox';
import { resourceList, unavailability } from './common.js';
import { agentInfo, frameworkInfo, offerConstraints, quantities } from './framework.js';
import { inverseOffer, offer, operation, operationStatus } from './offer.js';
import {
  agentId,
  bytes,
  durationMs,
  flag,
  frameworkId,
  integer,
  list,
  map,
  number,
  object,
  oneOf,
  optional,
  text,
  timeMs,
} from '../schema/schema.js';
import { executorInfo, task } from './task.js';

export const machineId = object(
  { hostname: optional(text('Name of the host.')), ip: optional(text('IPv4 address.')) },
  'A machine; agents on it are those of this name and address.',
);
export type MachineId = Type.Static<typeof machineId>;

export const machines = list(machineId, 'Machines.');

export const maintenanceWindow = object({ machineIds: machines, unavailability }, 'A maintenance window.');

export const maintenanceSchedule = object(
  { windows: optional(list(maintenanceWindow, 'Windows.')) },
  'When machines are maintained.',
);
export type MaintenanceSchedule = Type.Static<typeof maintenanceSchedule>;

export const clusterStatus = object(
  {
    drainingMachines: list(
      object(
        {
          id: machineId,
          statuses: list(
            object(
              {
                status: oneOf(['UNKNOWN', 'ACCEPT', 'DECLINE'], 'Answer.'),
                frameworkId,
                timestampMs: timeMs('When.', 'timestamp'),
              },
              'Answer of a framework to an inverse offer.',
            ),
            'Answers of frameworks.',
          ),
        },
        'A machine that is about to be maintained.',
      ),
      'Machines in a window of the schedule.',
    ),
    downMachines: machines,
  },
  'Machines in maintenance.',
);
export type ClusterStatus = Type.Static<typeof clusterStatus>;

export const weightInfo = object({ weight: number('Weight.'), role: optional(text('Role.')) }, 'Weight of a role.');
export const weightInfos = list(weightInfo, 'Weights.');

const limits = map(number('Amount.', { wrap: 'value' }), 'Amounts by kind.');
export const quotaConfig = object(
  { role: text('Role.'), guarantees: optional(quantities), limits: optional(limits) },
  'Guarantees and limits of a role.',
);

export const quotaRequest = object(
  { force: optional(flag('Skip the capacity check.')), role: optional(text('Role.')), guarantee: resourceList },
  'Old format of a quota: the guarantee is also the limit.',
);

export const quotaStatus = object(
  {
    infos: list(
      object(
        { role: optional(text('Role.')), principal: optional(text('By whom.')), guarantee: resourceList },
        'A quota in its old form.',
      ),
      'Quotas in their old form.',
    ),
    configs: list(quotaConfig, 'Quotas.'),
  },
  'All quotas.',
);

export const drainConfig = object(
  {
    maxGracePeriodMs: optional(durationMs('Upper bound of grace periods.', 'max_grace_period')),
    markGone: optional(flag('The agent is gone when it is drained.', { default: false })),
  },
  'How an agent is drained.',
);
export type DrainConfig = Type.Static<typeof drainConfig>;

export const drainInfo = object(
  { state: oneOf(['UNKNOWN', 'DRAINING', 'DRAINED'], 'State of the drain.'), config: drainConfig },
  'An agent that is drained.',
);
export type DrainInfo = Type.Static<typeof drainInfo>;

const capability = object({ type: text('Name.', { open: true }) }, 'A capability.');

export const operatorAgent = object(
  {
    agentInfo,
    active: flag('Its resources are offered.'),
    deactivated: optional(flag('Deactivated by an operator.')),
    version: text('Version.'),
    pid: optional(text('`slave(1)@ip:port`.')),
    registeredMs: optional(timeMs('When.', 'registered_time')),
    reregisteredMs: optional(timeMs('When.', 'reregistered_time')),
    totalResources: optional(resourceList),
    allocatedResources: optional(resourceList),
    offeredResources: optional(resourceList),
    capabilities: optional(list(capability, 'What it can do.')),
    drainInfo: optional(drainInfo),
    estimatedDrainStartMs: optional(timeMs('When.', 'estimated_drain_start_time')),
  },
  'An agent.',
);
export type OperatorAgent = Type.Static<typeof operatorAgent>;

export const operatorFramework = object(
  {
    frameworkInfo,
    active: flag('It receives offers.'),
    connected: flag('It is connected.'),
    recovered: flag('Recovered from agents; not resubscribed yet.'),
    registeredMs: optional(timeMs('When.', 'registered_time')),
    reregisteredMs: optional(timeMs('When.', 'reregistered_time')),
    unregisteredMs: optional(timeMs('When.', 'unregistered_time')),
    offers: optional(list(offer, 'Outstanding offers.')),
    inverseOffers: optional(list(inverseOffer, 'Outstanding inverse offers.')),
    allocatedResources: optional(resourceList),
    offeredResources: optional(resourceList),
    offerConstraints: optional(offerConstraints),
  },
  'A framework.',
);
export type OperatorFramework = Type.Static<typeof operatorFramework>;

export const operatorExecutor = object({ executorInfo, agentId }, 'An executor.');
export type OperatorExecutor = Type.Static<typeof operatorExecutor>;

const uuid = bytes('16 bytes.', { wrap: 'value' });
export const operationRecord = object(
  {
    frameworkId: optional(frameworkId),
    agentId: optional(agentId),
    info: operation,
    latestStatus: operationStatus,
    statuses: optional(list(operationStatus, 'Statuses.')),
    uuid,
  },
  'A pending operation.',
);
export type OperationRecord = Type.Static<typeof operationRecord>;

export const role = object(
  {
    name: text('Role.'),
    weight: number('Weight.'),
    frameworks: optional(list(frameworkId, 'Frameworks in it.')),
    resources: optional(resourceList),
  },
  'A role.',
);

export const fileInfo = object(
  {
    path: text('Virtual path.'),
    nlink: optional(integer('Links.')),
    size: optional(integer('Bytes.')),
    mtimeMs: optional(timeMs('Last change.', 'mtime')),
    mode: optional(integer('Mode.')),
    uid: optional(text('Owner.')),
    gid: optional(text('Group.')),
  },
  'A file.',
);
export type FileInfo = Type.Static<typeof fileInfo>;

export const getTasks = object(
  {
    tasks: optional(list(task, 'Active tasks, and terminal ones whose status is not acknowledged.')),
    completedTasks: optional(list(task, 'Completed tasks.')),
    unreachableTasks: optional(list(task, 'Tasks on unreachable agents.')),
  },
  'Tasks.',
);
export const getExecutors = object({ executors: optional(list(operatorExecutor, 'Executors.')) }, 'Executors.');
export const getFrameworks = object(
  {
    frameworks: optional(list(operatorFramework, 'Frameworks.')),
    completedFrameworks: optional(list(operatorFramework, 'Completed frameworks.')),
  },
  'Frameworks.',
);
export const getAgents = object(
  {
    agents: optional(list(operatorAgent, 'Agents.')),
    recoveredAgents: optional(list(agentInfo, 'Recovered agents that have not reregistered yet.')),
  },
  'Agents.',
);
export const getState = object({ getTasks, getExecutors, getFrameworks, getAgents }, 'Everything.');
