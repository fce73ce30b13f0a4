/**
 * What job controllers need to know of the master beyond offers: its agents, with their volumes and with the tasks that
 * they had when they registered. The driver of the controllers polls this, and passes changes on as `AgentsChanged`.
 */
import type { Agent, MasterState } from '../../master/core/state.js';
import { withConfining } from '../../protocol/messages/confining-attribute.js';
import type { OfferMessage } from '../../protocol/messages/offer.js';
import { isTerminal } from '../../protocol/messages/task.js';
import type { AgentId, FrameworkId, TaskId } from '../../protocol/schema/schema.js';
import { volumeIdsIn } from '../../resources/task-resources.js';
import { collectFindings, type Findings, updateFindings } from './restore/findings.js';
import { deadAfterMs, OutageWatch, type OutageStage } from '../../master/core/agents/outage.js';
import { isOutOfContact, totalPingTimeoutMs } from '../../master/core/agents/pings.js';

export const AGENT_POLL_MS = 1000;

/** Agents retry a master that was down every 5 s. A shorter ping timeout must not make its restart replace instances. */
const MIN_ABSENCE_MS = 8000;

export interface AgentFacts extends Pick<OfferMessage, 'hostname' | 'attributes'> {
  /** `inactive`: disconnected, deactivated or out of disk. `absent`: it has not reregistered since the failover. */
  readonly status: 'active' | 'inactive' | 'draining' | 'absent';
  /** With `draining`: its drain is complete. */
  readonly isDrained: boolean;
  readonly isConnected: boolean;
  /** It is registered, but disconnected or misses pings. */
  readonly isSilent: boolean;
  /** It has been absent for so long that services treat it as unreachable. */
  readonly isLost: boolean;
  readonly hasDiskPressure: boolean;
  /** The ids of its persistent volumes. */
  readonly volumes: readonly string[];
  /** It may still have other volumes, because it has not confirmed their destruction. */
  readonly isUnconfirmed: boolean;
}

export interface ReportedTask {
  readonly frameworkId: FrameworkId;
  readonly principal: string | null;
  readonly agentId: AgentId;
  readonly taskId: TaskId;
}

export interface AgentList {
  /** Unreachable agents are not listed. */
  readonly agents: ReadonlyMap<AgentId, AgentFacts>;
  /** Without drained ones, which an operator has taken out of service. */
  readonly unreachable: ReadonlyMap<AgentId, Agent['info']>;
  readonly gone: ReadonlySet<AgentId>;
  /** The agents that have fallen silent together with most others; absent: none. */
  readonly outage?: ReadonlyMap<AgentId, OutageStage> | undefined;
  /** Those of them that are past `--outage-listing-timeout`. */
  readonly expired: ReadonlySet<AgentId>;
  /** An agent that has been lost for this time is presumed dead. */
  readonly deadAfterMs: number;
  /** The absent agents have been silent for as long as makes a registered one unreachable. */
  readonly areAbsentOverdue?: boolean;
  /** The tasks of jobs on the agents that have registered since the last list. */
  readonly tasks: readonly ReportedTask[];
}

interface Seen extends Pick<Agent, 'link' | 'checkpointed'> {
  readonly facts: AgentFacts;
}

/** The registry does not say whether an agent can switch users, so one that is away counts as such an agent. */
function asConfining(info: Agent['info']): Agent['info'] {
  return { ...info, attributes: withConfining(info.attributes) };
}

function factsOf({ hostname, attributes = [] }: Agent['info'], known: Partial<AgentFacts>): AgentFacts {
  return {
    hostname,
    attributes,
    status: 'absent',
    isDrained: false,
    isConnected: false,
    isSilent: false,
    isLost: false,
    hasDiskPressure: false,
    volumes: [],
    isUnconfirmed: false,
    ...known,
  };
}

/**
 * Returns a function that lists the agents; it returns null if nothing has changed, unless it is forced. It also
 * returns null until the master has loaded its registry: an empty list would say that all agents are lost. It takes the
 * time, since that of an idle master stands still.
 */
export function watchAgents(
  master: MasterState,
  findingsOf: () => Findings | null = () => null,
): (isForced?: boolean, nowMs?: number) => AgentList | null {
  const seen = new Map<AgentId, Seen>();
  const outage = new OutageWatch(master);
  let sizes = '';
  let findings = findingsOf();
  if (findings?.isSettled === false) master.reports.ofJobs ??= [];

  return (isForced = false, nowMs = master.nowMs) => {
    if (!master.isRecovered) return null;

    // New findings need the tasks and volumes of all agents.
    if (findings !== findingsOf()) seen.clear();
    findings = findingsOf();

    const { agents, recoveredAgents, unreachableInfos, goneAgents, draining } = master;
    const before = sizes;
    sizes = `${agents.size} ${recoveredAgents.size} ${goneAgents.size} ${[...goneAgents.keys()].at(-1)}`;
    const silentMs = nowMs - (master.electedMs ?? nowMs);
    const isOverdue = silentMs >= totalPingTimeoutMs(master);
    const areAbsentOverdue = recoveredAgents.size > 0 && isOverdue;
    const areAbsentLost = areAbsentOverdue && silentMs >= MIN_ABSENCE_MS;
    outage.update(nowMs);
    sizes += ` ${areAbsentOverdue} ${areAbsentLost} ${outage.version} ${unreachableInfos.size}`;
    let isChanged = isForced || sizes !== before;
    const tasks: ReportedTask[] = [];
    for (const agent of agents.values()) {
      const { id, link, checkpointed, hasDiskPressure } = agent;
      const status = draining.has(id) ? 'draining' : agent.active ? 'active' : 'inactive';
      const isDrained = draining.get(id)?.info.state === 'DRAINED';
      const isSilent = isOutOfContact(agent);
      const isUnconfirmed = agent.confirmations.size > 0;
      const last = seen.get(id);
      const hasSameStatus =
        last?.facts.status === status &&
        last.facts.isDrained === isDrained &&
        last.facts.hasDiskPressure === hasDiskPressure &&
        last.facts.isUnconfirmed === isUnconfirmed &&
        last.facts.isSilent === isSilent;
      if (hasSameStatus && last.link === link && last.checkpointed === checkpointed) continue;

      isChanged = true;
      const volumes = volumeIdsIn(checkpointed);
      const facts = factsOf(agent.confines ? asConfining(agent.info) : agent.info, {
        status,
        isDrained,
        isConnected: link !== null,
        isSilent,
        hasDiskPressure,
        volumes,
        isUnconfirmed,
      });
      seen.set(id, { link, checkpointed, facts });
      if (last?.link === link) continue;

      if (findings !== null) collectFindings(findings, agent);
      for (const { id: taskId, framework, state } of agent.tasks) {
        if (framework.info.runsJobs !== true || isTerminal(state)) continue;
        tasks.push({ frameworkId: framework.id, principal: framework.info.principal ?? null, agentId: id, taskId });
      }
    }
    if (findings !== null && updateFindings(findings, master, silentMs, isOverdue)) isChanged = true;
    if (!isChanged) return null;
    const listed = new Map(
      [...recoveredAgents].map(([id, info]) => [id, factsOf(asConfining(info), { isLost: areAbsentLost })]),
    );
    for (const [id, { facts }] of seen) {
      if (agents.has(id)) listed.set(id, facts);
      else seen.delete(id);
    }
    return {
      agents: listed,
      unreachable: new Map(
        [...unreachableInfos].flatMap(([id, info]) => (draining.has(id) ? [] : [[id, asConfining(info)]])),
      ),
      gone: new Set(goneAgents.keys()),
      outage: new Map(outage.agents),
      expired: new Set(outage.expired),
      deadAfterMs: deadAfterMs(master),
      areAbsentOverdue,
      tasks,
    };
  };
}
