/** What the registry knows of an agent's work directory. */
import type { Type } from 'typebox';
import type { Resource } from '../messages/common.js';
import { type AgentId, integer, longList, number, object, optional, text } from '../schema/schema.js';

const agentVolume = object(
  { id: text('Persistence id.'), role: text('Role.'), sizeMb: number('Size.') },
  'A persistent volume.',
);
export type AgentVolume = Type.Static<typeof agentVolume>;

export const agentIdentity = object(
  {
    token: optional(
      object(
        { serial: integer('Number.'), value: text('Text.'), minutes: optional(integer('As in its lineage.')) },
        'That of its last registration, with the last counter that a master has seen.',
      ),
    ),
    volumes: longList(agentVolume, 'Its volumes.'),
  },
  'The work directory of an agent.',
);
export type AgentIdentity = Type.Static<typeof agentIdentity>;

export function volumesIn(resources: readonly Resource[] = []): AgentVolume[] {
  return resources.flatMap(({ disk, reservations, role = '*', scalar: sizeMb = 0 }) => {
    const id = disk?.persistence?.id;
    return id === undefined ? [] : [{ id, role: reservations?.at(-1)?.role ?? role, sizeMb }];
  });
}

export interface JobVolume {
  readonly agentId: AgentId;
  readonly volume: AgentVolume;
}
