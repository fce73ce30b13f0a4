/**
 * Stated demand: what a framework waits for in each of its roles. It is not part of Mesos; in Mesos' v1 API it is in
 * the labels of REQUEST.
 */
import type { Type } from 'typebox';
import { quantities, roleConstraints } from './framework.js';
import { agentId, durationMs, flag, integer, list, map, object, optional, since, text } from '../schema/schema.js';

export const demandRequest = object(
  {
    resources: quantities,
    count: optional(integer('Number of such tasks, at least 1; default 1.')),
    constraints: optional(roleConstraints),
    agentId: optional(agentId),
    gang: optional(flag('All of these tasks are launched together, or none.')),
    near: optional(text('With gang: all on agents with the same value of this attribute, such as `rack`.')),
    priority: since(3, optional(integer('Within the role; the highest first. Default 0.'))),
    durationMs: since(3, optional(durationMs('A task takes at most so long; it is killed then.', 'duration'))),
    id: since(3, optional(text('With a duration: a name, unique in the role. Its offers have it as `request`.'))),
    name: since(3, optional(text('The work that waits, such as a job. The statuses of preempted tasks name it.'))),
  },
  'Equal tasks that a framework waits for. Ranges and sets, such as ports, count by the number of their items.',
);
export type DemandRequestMessage = Type.Static<typeof demandRequest>;

export const demand = map(list(demandRequest, 'Requests, in order of importance.'), 'Stated demand by role.', {
  native: true,
});
export type DemandMessage = Type.Static<typeof demand>;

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
