/**
 * Tracks resource usage during a workload: cpus, mem and gpus by framework, role, agent and in total, updated from task
 * steps. Computes stranded resources (free, but too small for any waiting task).
 */
import type { AgentId } from '../../protocol/schema/schema.js';
import { amountsOfAgents, KINDS } from './model/amounts.js';
import type { LaunchedTask, SimulatedFramework } from './model/framework-state.js';
import type { Need, Workload } from './model/workload.js';

/** Indexed like KINDS. */
export type Amounts = Float64Array;

export interface UsageLedger {
  readonly total: Amounts;
  readonly used: Amounts;
  readonly byFramework: readonly Amounts[];
  readonly byRole: ReadonlyMap<string, Amounts>;
  readonly byAgent: Map<AgentId, Amounts>;
  readonly roleOf: readonly Amounts[];
}

export function createUsageLedger(workload: Workload): UsageLedger {
  const total = amountsOfAgents(workload.agents);
  const byRole = new Map<string, Amounts>();
  const roleOf = workload.frameworks.map(({ role }) => {
    const amounts = byRole.get(role) ?? new Float64Array(KINDS.length);
    byRole.set(role, amounts);
    return amounts;
  });
  return {
    total: Float64Array.from(KINDS, (kind) => total[kind]),
    used: new Float64Array(KINDS.length),
    byFramework: workload.frameworks.map(() => new Float64Array(KINDS.length)),
    byRole,
    byAgent: new Map(),
    roleOf,
  };
}

/** A task has acquired its resources (`sign` 1) or released them (-1). */
export function recordTask(ledger: UsageLedger, framework: number, task: LaunchedTask, sign: 1 | -1): void {
  const { need } = task.batch;
  let agent = ledger.byAgent.get(task.agentId);
  if (agent === undefined) ledger.byAgent.set(task.agentId, (agent = new Float64Array(KINDS.length)));
  add(ledger.used, need, sign);
  add(ledger.byFramework[framework]!, need, sign);
  add(ledger.roleOf[framework]!, need, sign);
  add(agent, need, sign);
}

/** Rounded to thousandths, the precision of the master, so that no rounding error remains. */
function add(amounts: Amounts, { cpus, mem, gpus = 0 }: Need, sign: number): void {
  amounts[0] = Math.round((amounts[0]! + sign * cpus) * 1000) / 1000;
  amounts[1] = Math.round((amounts[1]! + sign * mem) * 1000) / 1000;
  amounts[2] = Math.round((amounts[2]! + sign * gpus) * 1000) / 1000;
}

/** Maximum number of different needs considered, so that the cost does not depend on the backlog. */
const NEEDS_LIMIT = 64;

/** The needs of waiting tasks, without those that exceed another in every resource. */
export function waitingNeeds(frameworks: readonly SimulatedFramework[]): Amounts[] {
  let needs: Amounts[] = [];
  for (const { backlog } of frameworks) {
    for (const { batch } of backlog.waiting.slice(0, NEEDS_LIMIT)) {
      const { cpus, mem, gpus } = batch.need;
      const need = Float64Array.of(cpus, mem, gpus ?? 0);
      if (needs.some((other) => fits(other, need))) continue;
      needs = needs.filter((other) => !fits(need, other));
      if (needs.length < NEEDS_LIMIT) needs.push(need);
    }
  }
  return needs;
}

function fits(need: Amounts, free: Amounts): boolean {
  for (let i = 0; i < need.length; i++) if (need[i]! > free[i]! + 1e-6) return false;
  return true;
}

/** By resource, the share of the cluster that is free on agents where no waiting task fits. */
export function strandedShares(ledger: UsageLedger, agents: ReadonlyMap<AgentId, Amounts>, needs: Amounts[]): Amounts {
  const stranded = new Float64Array(KINDS.length);
  if (needs.length === 0) return stranded;
  const free = new Float64Array(KINDS.length);
  for (const [agentId, total] of agents) {
    const used = ledger.byAgent.get(agentId);
    for (let i = 0; i < free.length; i++) free[i] = total[i]! - (used?.[i] ?? 0);
    if (needs.some((need) => fits(need, free))) continue;
    for (let i = 0; i < free.length; i++) stranded[i]! += free[i]!;
  }
  return stranded.map((amount, i) => (ledger.total[i]! > 0 ? amount / ledger.total[i]! : 0));
}
