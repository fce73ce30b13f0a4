/**
 * Stated demand: what a framework waits for in each of its roles. It is not part of Mesos; in Mesos' v1 API it is in
 * the labels of REQUEST.
 */
import type { Type } from 'typebox';
import { quantities, roleConstraints } from './framework.js';
import {
  agentId,
  durationMs,
  flag,
  integer,
  list,
  map,
  number,
  object,
  optional,
  taskId,
  text,
} from '../schema/schema.js';

const requestFields = {
  resources: quantities,
  count: optional(integer('Number of such tasks, at least 1; default 1.')),
  constraints: optional(roleConstraints),
  agentId: optional(agentId),
  gang: optional(flag('All of these tasks are launched together, or none.')),
  near: optional(text('With gang: all on agents with the same value of this attribute, such as `rack`.')),
  priority: optional(integer('Within the role; the highest first. Default 0.')),
  durationMs: optional(durationMs('A task takes at most so long; it is killed then.', 'duration')),
  id: optional(text('With a duration: a name, unique in the role. Its offers have it as `request`.')),
  name: optional(text('The work that waits, such as a job. The statuses of preempted tasks name it.')),
};

export const demandRequest = object(
  {
    ...requestFields,
    atMost: optional(flag('Fewer tasks may be needed. It gets the same offers, but is not counted as waiting tasks.')),
  },
  'Equal tasks that a framework waits for. Ranges and sets, such as ports, count by the number of their items.',
);
export type DemandRequestMessage = Type.Static<typeof demandRequest>;

export const demand = map(list(demandRequest, 'Requests, in order of importance.'), 'Stated demand by role.', {
  native: true,
});
export type DemandMessage = Type.Static<typeof demand>;

function agents(description: string): Type.TOptional<Type.TArray<typeof agentId>> {
  return optional(list(agentId, description));
}

const layout = object(
  {
    perAgent: optional(quantities),
    whole: optional(list(text('Name.'), 'The resources of which they take all that services leave.')),
    minAgents: optional(integer('The tasks of the gang share at least so many agents. Absent: each has its own.')),
    maxAgents: optional(integer('With `minAgents`: at most so many.')),
  },
  'How tasks take agents if their amounts do not say it all. They take at least `perAgent` of each agent.',
);

const queuedRequest = object(
  {
    ...requestFields,
    role: text('Role.'),
    id: text('Unique in the role. Its offers have it as `request`, and its tasks are named `ID.N`.'),
    count: integer('Number of tasks that wait, with those in unanswered offers; may be 0.'),
    sinceMs: number('Since when it waits.'),
    user: optional(text('The users of a role share it fairly.')),
    running: optional(integer('Number of its tasks that run.')),
    service: optional(flag('Its tasks never end. They come first in their priority, and are spread over the agents.')),
    limited: optional(flag('More tasks wait for running ones to end. A place is held while `running` counts it.')),
    movesLimits: optional(flag('Only for jobs: `durationMs` replaces the time limit of its running tasks.')),
    maxPerAgent: optional(integer('At most so many of its tasks run on one agent.')),
    runningOn: agents('The agent of each task that runs; for a service, or with `maxPerAgent`.'),
    keptOn: agents('For each entry, the resources of one task are held on that agent.'),
    avoided: agents('Not used if another agent could run a task.'),
    failedOn: agents(
      'Like `avoided`, oldest first. If no other agent could run a task, the older ones are used. For a service, they only break ties.',
    ),
    excluded: agents('Not used.'),
    layout: optional(layout),
    surplus: optional(map(number('Amount.'), 'What its running tasks hold together beyond `resources`.')),
    ports: optional(list(integer('Port.'), 'The numbers that some ports of each task must have.')),
    gpuModel: optional(text('Of the GPUs of an agent, only those of this model count.')),
    keptFor: optional(list(taskId, 'The ended task of each entry of `keptOn`; the master knows its place best.')),
    runningTasks: optional(list(taskId, 'With `keptFor`: the tasks that leave a place when they end.')),
    nice: optional(integer('Among the requests of its user and priority, a lower value comes first.')),
    protected: optional(flag('Its tasks cannot be preempted from their start on.')),
  },
  'A request in a queue.',
);
export type QueuedRequestMessage = Type.Static<typeof queuedRequest>;

export const queueChanges = object(
  {
    removed: optional(list(object({ role: text('Role.'), id: text('Id.') }, 'A request.'), 'Removed first.')),
    requests: optional(list(queuedRequest, 'Added or replaced.')),
    failing: optional(
      list(object({ agentId, reason: text('Why.') }, 'An agent.'), 'Replaces the agents that all requests avoid.'),
    ),
  },
  'Changes of the [queue](../run/queue.md) of a framework, instead of a whole demand. SUBSCRIBE empties the queue.',
  { native: true },
);
export type QueueChanges = Type.Static<typeof queueChanges>;

export const unmetRequest = object(
  {
    role: text('Role.'),
    request: integer('Index of the request in the demand of the role, from 0.'),
    message: text('Reason, such as `needs 64 cpus; the largest agent has 16`.'),
    unknownResources: optional(list(text('Name.'), 'Requested resources that no agent has.')),
  },
  'A request that no registered agent can meet.',
);
export type UnmetRequest = Type.Static<typeof unmetRequest>;
