/**
 * A volume belongs to a role, a job's name and an index. Its id has the last two, and its reservation has the role. The
 * registry lists the volumes of every agent, so a job also finds those on agents that are away.
 */
import { cached } from '../../../base/cached.js';
import { dissentersIn } from '../../../master/core/agents/cluster-id.js';
import { lastInfoOf } from '../../../master/core/agents/record.js';
import type { Agent, MasterState } from '../../../master/core/state.js';
import type { Resource } from '../../../protocol/messages/common.js';
import { isTerminal } from '../../../protocol/messages/task.js';
import type { VolumeUse } from '../../../protocol/messages/volume-use.js';
import type { AgentId } from '../../../protocol/schema/schema.js';
import type { AgentVolume } from '../../../protocol/stored/agent-identity.js';
import { isFormerVolumeId } from '../../../protocol/stored/migrations/stamps.js';
import { resourcesToMessages } from '../../../resources/message-form.js';
import type { Resources } from '../../../resources/resources.js';
import { volumeIdsIn } from '../../../resources/task-resources.js';
import { ownerIn } from '../restore/findings.js';

export interface NamedVolume extends AgentVolume {
  readonly index: number;
  readonly agentId: AgentId;
  readonly hostname: string;
  /** Null while its agent is not registered. */
  readonly report: VolumeReport | null;
}

export interface VolumeReport {
  readonly agent: Agent;
  readonly resource: Resource;
  /** That which has created it. */
  readonly principal: string | null;
  readonly use: VolumeUse | undefined;
  /** A job has made it. No job takes any other volume unasked. */
  readonly isOfJob: boolean;
}

export interface NamedVolumes {
  of(name: string): readonly NamedVolume[];
  names(): string[];
  /** Whether an agent is registered, so that it would have reported a volume. */
  hasReported(agentId: AgentId): boolean;
  isMounted(agentId: AgentId, id: string): boolean;
  /** The host of a machine that has volumes of this name, and that may yet turn out to belong to the cluster. */
  dissenterOf(name: string): string | undefined;
}

export const NO_VOLUMES: NamedVolumes = {
  of: () => [],
  names: () => [],
  hasReported: () => false,
  isMounted: () => false,
  dissenterOf: () => undefined,
};

type Listed = Omit<NamedVolume, 'hostname' | 'report'>;

const resourcesById = cached(
  (checkpointed: Resources) =>
    new Map(resourcesToMessages(checkpointed).map((one) => [one.disk?.persistence?.id, one])),
);

function reportOf(agent: Agent | undefined, id: string): VolumeReport | null {
  const resource = agent && resourcesById(agent.checkpointed).get(id);
  if (agent === undefined || resource === undefined) return null;

  const use = agent.volumeUses.get(id);
  const principal = resource.disk?.persistence?.principal ?? null;
  return { agent, resource, principal, use, isOfJob: use !== undefined || isFormerVolumeId(id) };
}

function listByName({ identities }: MasterState): Map<string, Listed[]> {
  const byName = new Map<string, Listed[]>();
  for (const [agentId, { volumes }] of identities) {
    for (const volume of volumes) {
      const owner = ownerIn(volume.id);
      if (owner === null) continue;

      if (!byName.has(owner.name)) byName.set(owner.name, []);
      byName.get(owner.name)!.push({ ...volume, index: owner.index, agentId });
    }
  }
  return byName;
}

/** Reads the master's state as it is at each call, since an offer can overtake the list of agents. */
export function watchVolumes(master: MasterState): NamedVolumes {
  let byName = new Map<string, Listed[]>();
  let listedAt = -1;
  const current = (): Map<string, Listed[]> => {
    if (master.isRecovered && listedAt !== master.volumeChanges)
      [byName, listedAt] = [listByName(master), master.volumeChanges];
    return byName;
  };

  const complete = (volume: Listed): NamedVolume => ({
    ...volume,
    hostname: lastInfoOf(master, volume.agentId)?.hostname ?? volume.agentId,
    report: reportOf(master.agents.get(volume.agentId), volume.id),
  });
  return {
    of: (name) => (current().get(name) ?? []).filter(({ agentId }) => master.identities.has(agentId)).map(complete),
    names: () => [...current().keys()],
    hasReported: (agentId) => master.agents.has(agentId),
    dissenterOf: (name) =>
      dissentersIn(master, current().has(name)).find(({ volumes }) => volumes.some((id) => ownerIn(id)?.name === name))
        ?.hostname,
    isMounted: (agentId, id) =>
      [...(master.agents.get(agentId)?.tasks ?? [])].some(
        ({ state, resources }) => !isTerminal(state) && volumeIdsIn(resources).includes(id),
      ),
  };
}

export function printVolume({ id, hostname }: Pick<NamedVolume, 'id' | 'hostname'>): string {
  return `${id} on ${hostname}`;
}
