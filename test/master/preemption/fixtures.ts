/** A master with preemption, whose frameworks state demand and whose agents run tasks until they are killed. */
import assert from 'node:assert/strict';
import { createEngineFactory } from '../../../src/allocator/native/create-engine.js';
import type { MasterConfig } from '../../../src/master/core/config.js';
import { PREEMPTION_DEFAULTS, type PreemptionSettings } from '../../../src/master/core/preemption/settings.js';
import type { DemandRequestMessage } from '../../../src/protocol/messages/demand.js';
import type { TaskInfo, TaskState, TaskStatus } from '../../../src/protocol/messages/task.js';
import { type AgentPeer, type FrameworkPeer, resources, task, World } from '../harness.js';

export const { waitMs: WAIT_MS, noticeMs: NOTICE_MS } = PREEMPTION_DEFAULTS;

/** The wait, and two intervals of the check. */
export const UNTIL_NOTICE_MS = WAIT_MS + 6000;

const CAPABILITIES = ['MULTI_ROLE', 'GPU_RESOURCES', 'REVOCABLE_RESOURCES', 'PARTITION_AWARE'];

export function labels(values: Readonly<Record<string, string>>): Pick<TaskInfo, 'labels'> {
  return { labels: Object.entries(values).map(([key, value]) => ({ key: `mete.${key}`, value })) };
}

export class Tenant {
  private launched = 0;

  constructor(
    private readonly cluster: Cluster,
    readonly peer: FrameworkPeer,
    readonly role: string,
  ) {}

  want(...requests: DemandRequestMessage[]): this {
    this.peer.send({ type: 'REVIVE', demand: { [this.role]: requests } });
    this.cluster.world.settle();
    return this;
  }

  /** Launches a task on this agent. */
  run(name: string, agent: AgentPeer, amounts: Record<string, number>, more: Partial<TaskInfo> = {}): this {
    this.want({ resources: amounts, agentId: agent.id });
    const [offer] = this.peer.offers();
    assert.ok(offer !== undefined, `there is room for ${name}`);
    const text = Object.entries(amounts).map((entry) => entry.join(':'));
    this.peer.launch(offer, task(name, offer, text.join(';'), more));
    this.report(agent, name, 'TASK_RUNNING');
    return this;
  }

  /** Fills all offers with tasks of so many cpus; returns their ids. */
  useOffers(cpus: number, more: Partial<TaskInfo> = {}): string[] {
    const offers = this.peer.offers();
    const tasksOf = offers.map((offer) => {
      const count = offer.resources.find(({ name }) => name === 'cpus')!.scalar! / cpus;
      const ids = Array.from({ length: count }, () => `${this.peer.link}-${++this.launched}`);
      return ids.map((id) => task(id, offer, `cpus:${cpus}`, more));
    });
    const taskInfos = tasksOf.flat();
    if (offers[0]?.gang !== undefined) this.peer.accept(offers, [{ type: 'LAUNCH', launch: { taskInfos } }]);
    else offers.forEach((offer, i) => this.peer.launch(offer, ...tasksOf[i]!));
    for (const { agentId, taskId } of taskInfos) this.report(this.cluster.agents.get(agentId)!, taskId, 'TASK_RUNNING');
    return taskInfos.map(({ taskId }) => taskId);
  }

  /** Returns the status that the framework gets. */
  report(agent: AgentPeer, id: string, state: TaskState, more: Partial<TaskStatus> = {}): TaskStatus {
    const { world } = this.cluster;
    agent.update(this.peer.id, agent.status(id, state, { timestamp: world.nowMs / 1000, ...more }));
    const status = this.peer.statuses().at(-1)!;
    this.peer.acknowledge(status);
    world.settle();
    return status;
  }

  /** The cpus of its new offers. */
  offeredCpus(): number[] {
    return this.peer.offers().map((offer) => offer.resources.find(({ name }) => name === 'cpus')!.scalar!);
  }
}

export class Cluster {
  readonly world: World;
  readonly agents = new Map<string, AgentPeer>();
  private readonly tenants = new Map<string, Tenant>();

  constructor(settings: Partial<PreemptionSettings> = {}, config: Partial<MasterConfig> = {}) {
    const allocator = { engine: createEngineFactory('typescript'), allocationIntervalMs: 5000 };
    const preemption = { ...PREEMPTION_DEFAULTS, ...settings };
    this.world = new World({ reofferIntervalMs: 0, allocator, preemption, ...config });
  }

  agent(text: string, rack?: string): AgentPeer {
    const attributes = rack === undefined ? [] : [{ name: 'rack', type: 'TEXT' as const, text: rack }];
    const agentInfo = { hostname: `host${this.agents.size}`, port: 5051, resources: resources(text), attributes };
    const agent = this.world.agent(text, { agentInfo });
    this.agents.set(agent.id, agent);
    return agent;
  }

  tenant(name: string, role = 'ads', statesDemand = true, more: object = {}): Tenant {
    const capabilities = CAPABILITIES.map((type) => ({ type }));
    const demand = statesDemand ? { demand: { [role]: [] } } : {};
    const peer = this.world.framework({ name, roles: [role], capabilities, ...more }, demand);
    const tenant = new Tenant(this, peer, role);
    this.tenants.set(peer.id, tenant);
    return tenant;
  }

  quota(role: string, quota: { guarantees?: Record<string, number>; limits?: Record<string, number> }): void {
    assert.equal(this.world.operator({ type: 'UPDATE_QUOTA', configs: [{ role, ...quota }], force: true }).status, 200);
  }

  /** Ends the tasks that the master has killed; returns their terminal statuses, by task id. */
  obey(): TaskStatus[] {
    const statuses = [...this.agents.values()].flatMap((agent) => {
      return agent.take('KILL_TASK').map(({ frameworkId, taskId }) => {
        return this.tenants.get(frameworkId)!.report(agent, taskId, 'TASK_KILLED');
      });
    });
    return statuses.sort((a, b) => (a.taskId < b.taskId ? -1 : 1));
  }

  /** The ids of the tasks that are killed after wait and notice. */
  preempted(): string[] {
    this.world.advance(UNTIL_NOTICE_MS + NOTICE_MS);
    return this.obey().map(({ taskId }) => taskId);
  }
}
