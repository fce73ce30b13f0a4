/**
 * Detects an outage, in which most agents fall silent at once. The likely cause is then the master or its network, not
 * the agents. The master still marks the agents unreachable, as frameworks expect. But service discovery keeps listing
 * the agents' service instances for a while, and the leader steps down in favour of a standby.
 * docs/internals/agent-identity.md has the rules.
 */
import type { AgentId } from '../../../protocol/schema/schema.js';
import type { MasterState } from '../state.js';
import { totalPingTimeoutMs, isOutOfContact } from './pings.js';

/**
 * During an outage, the service instances on silent agents are replaced gradually. In each ping interval, this fraction
 * of the silent agents (rounded up) may have their instances replaced.
 */
const RELEASED_SHARE = 0.1;

/** Agents may need this long to reconnect, however short the ping timeout is. */
const MIN_RETURN_MS = 20_000;

/**
 * Whether a silent agent's service instances may be replaced on other agents: not yet (`held`), or now (`released`).
 */
export type OutageStage = 'held' | 'released';

/** The time that agents get to find a new leader, or to notice that the network has healed. */
export function returnTimeMs(master: MasterState): number {
  return Math.max(MIN_RETURN_MS, totalPingTimeoutMs(master));
}

/** A machine that has been unreachable for this time is presumed dead. */
export function deadAfterMs(master: MasterState): number {
  return 2 * totalPingTimeoutMs(master);
}

function isMost(silent: number, answering: number): boolean {
  return silent > 1 && silent > answering;
}

export class OutageWatch {
  /** The agents that have fallen silent in the current outage; empty if there is no outage. */
  readonly agents = new Map<AgentId, OutageStage>();
  /**
   * The agents of the outage that have been unreachable for `outageListingTimeoutMs` or longer. Service discovery lists
   * their instances only if the service has no healthy instance.
   */
  readonly expired = new Set<AgentId>();
  /** A counter that is incremented whenever `agents` or `expired` changes. */
  version = 0;
  /** Whether most agents have been silent for the whole ping timeout. */
  isOverdue = false;
  /** For each agent in the outage: when the agent became unreachable, or failed to return after a failover. */
  private readonly lostMs = new Map<AgentId, number>();
  /** When a long-unreachable agent (see `expired`) last reconnected, which suggests that the network is healing. */
  private healedMs = -Infinity;
  private hasBegun = false;
  private lastMajorityMs = 0;
  private nextReleaseMs = 0;

  constructor(private readonly master: MasterState) {}

  /**
   * Detects the start or end of an outage, and updates its agents. The caller passes the current time, because
   * `master.nowMs` stands still while the master is idle. REQUIRES: the master has loaded its registry.
   */
  update(nowMs: number): void {
    const { agents, recoveredAgents, unreachableAgents, removals, draining, electedMs } = this.master;
    if (!this.hasBegun) this.inherit(nowMs);
    if (this.agents.size + recoveredAgents.size + unreachableAgents.size === 0) return;

    const timeoutMs = totalPingTimeoutMs(this.master);
    const awaited = nowMs - electedMs! >= timeoutMs ? [...recoveredAgents.keys()] : [];
    const late = [...agents.values()].filter(isOutOfContact).map(({ id }) => id);
    const silent = new Set([...awaited, ...late]);
    const answering = agents.size + recoveredAgents.size - silent.size;
    for (const id of this.agents.keys()) {
      if (silent.has(id) || unreachableAgents.has(id)) continue;

      if (this.expired.has(id) && agents.has(id)) this.healedMs = nowMs;
      this.remove(id);
    }

    // Drained agents are no sign of an outage, since operators switch them off on purpose.
    const recent = [...unreachableAgents].filter(([, atMs]) => Math.abs(nowMs - atMs) <= this.togetherMs);
    const together = [...recent.map(([id]) => id), ...silent].filter((id) => !draining.has(id));
    if (recent.length + awaited.length > 0 && isMost(together.length, answering)) this.add(together);

    // Once most agents are back, the outage lasts a little longer, so that the remaining agents can reconnect.
    if (isMost(this.agents.size, answering)) this.lastMajorityMs = nowMs;
    else if (nowMs - this.lastMajorityMs >= returnTimeMs(this.master))
      for (const id of this.agents.keys()) this.remove(id);

    const overdue = [...this.agents.keys()].filter((id) => !agents.has(id) || removals.waiting.has(id));
    this.isOverdue = isMost(overdue.length, answering + this.agents.size - overdue.length);
    this.release(nowMs, agents.size > late.length);
    this.expire(nowMs);
  }

  /** Agents that become unreachable within this time of each other count as part of the same outage. */
  private get togetherMs(): number {
    return 2 * totalPingTimeoutMs(this.master);
  }

  /**
   * Detects outages that began under previous leaders, from the times at which the registry marked agents unreachable.
   */
  private inherit(nowMs: number): void {
    const { agents, recoveredAgents, unreachableAgents, draining } = this.master;
    const marks = [...unreachableAgents].filter(([id]) => !draining.has(id)).sort(([, a], [, b]) => a - b);
    this.hasBegun = true;
    this.lastMajorityMs = nowMs;

    let first = 0;
    let added = 0;
    for (const [last, [, atMs]] of marks.entries()) {
      while (atMs - marks[first]![1] > this.togetherMs) first++;
      if (!isMost(last + 1 - first, agents.size + recoveredAgents.size)) continue;

      this.add(marks.slice(Math.max(first, added), last + 1).map(([id]) => id));
      added = last + 1;
    }
  }

  /**
   * Allows the service instances of the next batch of silent agents to be replaced. Nothing is replaced while no agent
   * responds. After the first agent responds, replacement waits for one ping interval, because the other agents may be
   * about to return too.
   */
  private release(nowMs: number, isAnyAnswering: boolean): void {
    const { agents, settings } = this.master;
    if (isAnyAnswering && nowMs < this.nextReleaseMs) return;

    this.nextReleaseMs = nowMs + settings.agentPingTimeoutMs;
    if (!isAnyAnswering) return;

    const held = [...this.agents].filter(([id, stage]) => stage === 'held' && !agents.has(id));
    for (const [id] of held.slice(0, Math.ceil(RELEASED_SHARE * this.agents.size))) {
      this.agents.set(id, 'released');
      this.version++;
    }
  }

  /**
   * Updates `expired`: the agents that have been unreachable for so long that service discovery stops listing their
   * instances. When one of them returns, the network is probably healing, so no agent counts as expired for
   * `returnTimeMs`. Otherwise only the instances of the first agent to return would be listed, and get all the traffic.
   */
  private expire(nowMs: number): void {
    const { agents, unreachableAgents, settings } = this.master;
    const { outageListingTimeoutMs: timeoutMs = deadAfterMs(this.master) } = settings;
    if (timeoutMs === 'unlimited') return;

    const isHealing = nowMs - this.healedMs < returnTimeMs(this.master);
    for (const id of this.agents.keys()) {
      if (agents.has(id)) continue;

      // Cap the stored time at now, since the clock of the leader that stored it may have been ahead.
      const lostMs = this.lostMs.get(id) ?? Math.min(nowMs, unreachableAgents.get(id) ?? nowMs);
      this.lostMs.set(id, lostMs);

      const isExpired = !isHealing && nowMs - lostMs >= timeoutMs;
      if (isExpired !== this.expired.has(id)) this.version++;
      if (isExpired) this.expired.add(id);
      else this.expired.delete(id);
    }
  }

  private add(ids: readonly AgentId[]): void {
    for (const id of ids.filter((one) => !this.agents.has(one))) {
      this.agents.set(id, 'held');
      this.version++;
    }
  }

  private remove(id: AgentId): void {
    this.agents.delete(id);
    this.expired.delete(id);
    this.lostMs.delete(id);
    this.version++;
  }
}
