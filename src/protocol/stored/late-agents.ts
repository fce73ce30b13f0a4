/** What the registry keeps about jobs for agents that report late. */
import type { Type } from 'typebox';
import { agentId, integer, longList, object, optional, text, timeMs } from '../schema/schema.js';

/** The task of an older one is kept, as one of a lost job. */
const MAX_DELETED = 1000;

const deletedJob = object(
  {
    name: text('Name.'),
    role: text('Role.'),
    principal: optional(text('Whose tasks end; empty: those without a principal; absent: all in the role.')),
    id: text('Its id.'),
    generation: optional(integer('Until the next restore, all lost tasks of its name are its own, too.')),
  },
  'A job that a user has deleted.',
);
export type DeletedJob = Type.Static<typeof deletedJob>;

export const lateAgents = object(
  {
    unreported: optional(longList(agentId, 'Agents of the backup that new volumes still wait for.')),
    lastLaunchMs: optional(timeMs('Until 0.7.0: the latest date in an id from before the restore.', 'lastLaunch')),
    deleted: optional(longList(deletedJob, 'Their tasks end when an agent reports them; the oldest first.')),
  },
  'What jobs need to know when an agent reports late.',
);
export type LateAgents = Type.Static<typeof lateAgents>;

/** Changes some fields. Empty lists and the time 0 are omitted. */
export function amendLateAgents(registry: { lateAgents?: LateAgents }, fields: LateAgents): void {
  const { unreported = [], lastLaunchMs = 0, deleted = [] } = { ...registry.lateAgents, ...fields };

  delete registry.lateAgents;
  if (unreported.length > 0) registry.lateAgents = { unreported };
  if (lastLaunchMs > 0) registry.lateAgents = { ...registry.lateAgents, lastLaunchMs };
  if (deleted.length > 0) registry.lateAgents = { ...registry.lateAgents, deleted: deleted.slice(-MAX_DELETED) };
}
