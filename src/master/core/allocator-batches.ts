/**
 * Batches calls to the allocator. Agents often register in bursts, and equal tasks often end in bursts. These changes
 * are buffered, and flushed in order before any other use of the allocator. The result is the same as with single
 * calls.
 *
 * The allocator's own deferral (allocator/offers/returns.ts) cannot replace this buffer: it takes only parts of the
 * latest offers, because it must check all other returns at once. The master knows that its tasks hold their resources.
 * The flush is in the getter `MasterState.allocator`, so that no caller can forget it and see resources of ended tasks.
 */
import type { HierarchicalAllocator } from '../../allocator/hierarchical-allocator.js';
import type { FaultDomain, Used } from '../../allocator/model.js';
import type { AgentId, FrameworkId } from '../../protocol/schema/schema.js';
import type { Attribute } from '../../resources/attributes.js';
import type { Resources } from '../../resources/resources.js';
import { multiplied } from './resource-sums.js';
import { equalMessages } from './validation/refusal.js';

interface Release {
  readonly frameworkId: FrameworkId;
  readonly agentId: AgentId;
  readonly role: string;
  readonly resources: Resources;
  /** Number of tasks with these resources. */
  count: number;
}

export interface AllocatorAgent {
  readonly total: Resources;
  readonly hostname: string;
  readonly attributes: readonly Attribute[];
  readonly capabilities: readonly string[];
  readonly domain: FaultDomain | null;
}

/** A batch of consecutively added agents that have the same total resources, capabilities and fault domain. */
interface NewAgents extends Pick<AllocatorAgent, 'total' | 'capabilities' | 'domain'> {
  readonly ids: AgentId[];
  readonly hostnames: string[];
  readonly attributeLists: (readonly Attribute[])[];
  readonly used: (readonly Used[])[];
}

/**
 * The maximum size of a batch of agents. `checkAgent` searches the batch linearly, and while allocation is paused the
 * batch would otherwise grow without bound.
 */
const MAX_AGENTS = 256;

function fitsInto(batch: NewAgents, { total, capabilities, domain }: AllocatorAgent): boolean {
  const isAlike = equalMessages(batch.capabilities, capabilities) && equalMessages(batch.domain, domain);
  return isAlike && batch.total.equals(total) && batch.ids.length < MAX_AGENTS;
}

export class AllocatorBatches {
  /** The buffered new agents. They were all added before the buffered `releases`, and so are flushed first. */
  private agents: NewAgents | null = null;
  private releases: Release[] = [];

  constructor(private readonly allocator: HierarchicalAllocator) {}

  /** Buffers a new agent. REQUIRES: `checkAgent` has accepted it. */
  addAgent(id: AgentId, agent: AllocatorAgent, used: readonly Used[]): void {
    const { total, hostname, attributes, capabilities, domain } = agent;
    if (this.releases.length > 0 || (this.agents !== null && !fitsInto(this.agents, agent))) this.flushed();
    this.agents ??= { total, capabilities, domain, ids: [], hostnames: [], attributeLists: [], used: [] };
    this.agents.ids.push(id);
    this.agents.hostnames.push(hostname);
    this.agents.attributeLists.push(attributes);
    this.agents.used.push(used);
  }

  /** Throws MeteError if the allocator could not add or update this agent. Buffered agents count as already added. */
  checkAgent(id: string, agent: Pick<AllocatorAgent, 'total'> & Partial<AllocatorAgent>): void {
    const { agents } = this;
    if (agents?.total.equals(agent.total) === true && !agents.ids.includes(id as AgentId)) {
      this.allocator.checks.agent(id, agent, agents.ids.length);
    } else this.flushed().checks.agent(id, agent);
  }

  allowsHostname(hostname: string): boolean {
    return this.allocator.allowsHostname(hostname);
  }

  /** Reads the allocator without a flush, so that releases stay together. */
  get mayMatchLater(): boolean {
    return this.allocator.steering.mayMatchLater;
  }

  /** Releases the resources of `count` equal tasks. */
  release(frameworkId: FrameworkId, agentId: AgentId, role: string, resources: Resources, count: number): void {
    const last = this.releases.at(-1);
    const isSame = last?.resources === resources && last.agentId === agentId && last.frameworkId === frameworkId;
    if (isSame && last.role === role) last.count += count;
    else this.releases.push({ frameworkId, agentId, role, resources, count });
  }

  /** Applies all buffered changes, and returns the allocator. */
  flushed(): HierarchicalAllocator {
    if (this.agents !== null) this.flushAgents(this.agents);
    if (this.releases.length > 0) this.flushReleases();
    return this.allocator;
  }

  /**
   * The next time at which the allocator must run. If enough new agents are buffered to trigger an allocation run, that
   * time is now. Buffered releases never trigger a run.
   */
  nextDeadlineMs(): number {
    const { allocator, agents } = this;
    const isPending = agents !== null && agents.ids.length >= allocator.agentsUntilRun;
    return isPending ? allocator.clockMs : allocator.nextDeadlineMs();
  }

  private flushAgents(agents: NewAgents): void {
    this.agents = null;
    this.allocator.addAgents(agents);
  }

  private flushReleases(): void {
    const { releases, allocator } = this;
    this.releases = [];

    const tasks = {
      frameworkIds: [] as string[],
      agentIds: [] as string[],
      roles: [] as string[],
      resources: [] as Resources[],
    };
    for (const { frameworkId, agentId, role, resources, count } of releases) {
      const all = count === 1 ? resources : multiplied(resources, count);
      for (let left = all === null ? count : 1; left > 0; left--) {
        tasks.frameworkIds.push(frameworkId);
        tasks.agentIds.push(agentId);
        tasks.roles.push(role);
        tasks.resources.push(all ?? resources);
      }
    }
    allocator.releaseTasks(tasks);
  }
}
