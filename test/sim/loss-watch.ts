/** Which agents a play has lost, and with which tasks. It reads the master's state, not the job controller's. */
import type { AgentId, TaskId } from '../../src/protocol/schema/schema.js';
import type { Cluster } from '../../src/sim/cluster/cluster.js';

/** With the ping timeout of the plays: how long services await an agent after a failover, and updates a lost one. */
const AWAITED_MS = 8000;
const DEAD_MS = 12_000;

/** The controller polls the master for its agents. */
const POLL_MS = 1000;

export class LossWatch {
  private readonly tasks = new Map<AgentId, Set<TaskId>>();
  private readonly unreachableTasks = new Set<TaskId>();
  private readonly overdueTasks = new Set<TaskId>();
  /** The latest loss of each agent. */
  private readonly losses = new Map<AgentId, { readonly sinceMs: number; untilMs: number }>();

  addTask(taskId: TaskId, agentId: AgentId): void {
    this.tasks.set(agentId, (this.tasks.get(agentId) ?? new Set<TaskId>()).add(taskId));
  }

  update({ master }: Cluster, nowMs: number): void {
    const { agents, unreachableAgents, recoveredAgents, electedMs } = master.state;
    if (!master.alive || electedMs === null) return;

    for (const [id, loss] of this.losses) if (agents.has(id)) loss.untilMs = Math.min(loss.untilMs, nowMs);
    for (const id of unreachableAgents.keys()) this.lose(id, this.unreachableTasks, nowMs);
    if (nowMs < electedMs + AWAITED_MS) return;

    for (const id of recoveredAgents.keys()) this.lose(id, this.overdueTasks, nowMs);
  }

  private lose(agentId: AgentId, lostTasks: Set<TaskId>, nowMs: number): void {
    if (this.losses.get(agentId)?.untilMs !== Infinity) this.losses.set(agentId, { sinceMs: nowMs, untilMs: Infinity });
    for (const taskId of this.tasks.get(agentId) ?? []) lostTasks.add(taskId);
  }

  /** Whether the agent of a task was lost after its launch. An overdue agent is lost only for services. */
  wasLost(taskId: TaskId, isOfService: boolean): boolean {
    return this.unreachableTasks.has(taskId) || (isOfService && this.overdueTasks.has(taskId));
  }

  isDead(agentId: AgentId, nowMs: number): boolean {
    const loss = this.losses.get(agentId);
    return loss !== undefined && nowMs >= loss.sinceMs + DEAD_MS && nowMs <= loss.untilMs + POLL_MS;
  }
}
