/**
 * Predicts how a running cluster would change with other agents, frameworks, weights or quotas: a snapshot of its state
 * is simulated, once unchanged and once with the changes.
 */
import type { EngineFactory } from '../../allocator/engine/engine.js';
import type { SorterOption } from '../../allocator/roles/custom-sorter.js';
import type { AllocatorOptions } from '../../allocator/state.js';
import { ownValue } from '../../base/fields.js';
import type { QuotaConfig } from '../../master/core/events.js';
import type { PreemptionSettings } from '../../master/core/preemption/settings.js';
import { eachAgent } from './model/agent-groups.js';
import { amountsOf } from './model/amounts.js';
import { createSimulatedAgent, type SimulatedAgent } from './model/simulated-agent.js';
import { createSimulatedFramework, type SimulatedFramework } from './model/framework-state.js';
import {
  type AgentGroup,
  DEFAULT_BEHAVIOR,
  type FrameworkPlan,
  type Need,
  type TaskBatch,
  type Workload,
} from './model/workload.js';
import { type Amounts, createUsageLedger, recordTask } from './usage-ledger.js';
import { type ClusterSnapshot, needOf, type SimulatedCluster, simulateSnapshot } from './cluster-snapshot.js';
import { type Preempted, preemptedBy, withPast } from './preemption-preview.js';
import { Simulation, type SimulationOptions } from './simulation.js';
import { POLICIES, type Policy, type PolicyName } from './policies.js';
import { createWorld } from '../cluster/world.js';

/** An additional framework with long-running tasks. */
export interface NewFramework {
  readonly role: string;
  readonly tasks: number;
  readonly need: Need;
}

export interface Changes {
  readonly agents: readonly AgentGroup[];
  readonly frameworks: readonly NewFramework[];
  readonly weights: Readonly<Record<string, number>>;
  readonly quotas: readonly QuotaConfig[];
  /** Another sharing policy; absent: that of the master. */
  readonly policy?: PolicyName | undefined;
  /** In place of those of the master and of the policy. */
  readonly sorters?: Pick<AllocatorOptions, SorterOption>;
  /** The tasks that it kills are appended to `preempted`. */
  readonly preemption?: { readonly settings: PreemptionSettings; readonly preempted: Preempted[] } | undefined;
}

/**
 * Resources of a framework: held at first, offered initially before any framework has responded, and held at the end,
 * averaged over the last tenth of the simulated time.
 */
export interface Forecast {
  readonly name: string;
  readonly role: string;
  readonly now: Amounts;
  readonly offered: Amounts;
  readonly later: Amounts;
}

export interface ForecastOptions {
  readonly engine: EngineFactory;
  readonly seed: number;
  /** Simulated time. */
  readonly afterMs: number;
  /** Allocator settings of the master, without weights and quotas. */
  readonly allocator: Omit<AllocatorOptions, 'engine'>;
  readonly master: NonNullable<SimulationOptions['master']>;
  /** Progress callback: elapsed virtual time. */
  readonly onProgress?: (elapsedMs: number) => void;
}

/** Later offers consist of resources that frameworks have declined. */
const FIRST_OFFERS_MS = 500;

/** Number of samples for the average, and of progress reports before it. */
const SAMPLES = 97;

interface ForecastInput {
  readonly agents: readonly SimulatedAgent[];
  /** Hostnames of agents that may be offered. */
  readonly offeredHosts: readonly string[];
  readonly frameworks: readonly SimulatedFramework[];
  readonly workload: Workload;
  readonly origins: SimulatedCluster['origins'];
}

/** The agents, frameworks and workload of the simulation, with the behavior and weights of the policy. */
function forecastInput(
  snapshot: ClusterSnapshot,
  changes: Changes,
  policy: Policy | null,
  seed: number,
): ForecastInput {
  const cluster = simulateSnapshot(snapshot, seed);
  const added = Array.from(eachAgent(changes.agents, cluster.agents.length), createSimulatedAgent);
  const agents = [...cluster.agents, ...added];
  const offeredHosts = agents.filter((agent) => !cluster.withheld.has(agent)).map(({ hostname }) => hostname);
  const frameworks = [...cluster.frameworks];
  const batches: TaskBatch[] = [...cluster.batches];
  for (const { role, tasks, need } of changes.frameworks) {
    const position = frameworks.length;
    const name = `new-${position + 1 - cluster.frameworks.length}`;
    const behavior = { ...DEFAULT_BEHAVIOR, statesDemand: snapshot.demand !== undefined };
    const plan: FrameworkPlan = { name, role, behavior };
    frameworks.push(createSimulatedFramework(plan, seed));
    batches.push({ atMs: 0, framework: position, job: position, count: tasks, need, lengthMs: Infinity });
  }
  const plans = frameworks.map(({ plan }) => plan);
  const { weights } = changes;
  const asItIs: Workload = { name: 'what-if', agents: [], frameworks: plans, weights, batches: () => batches };
  const workload = policy?.workload(asItIs) ?? asItIs;
  const playing = frameworks.map((framework, i) => ({ ...framework, plan: workload.frameworks[i]! }));
  return { agents, offeredHosts, frameworks: playing, workload, origins: cluster.origins };
}

/** The master's settings, overridden by those of the policy. */
function allocatorUnder(policy: Policy | null, own: ForecastOptions['allocator']): ForecastOptions['allocator'] {
  if (policy === null) return own;
  const excluded = [own, policy.allocator].flatMap((each) => each.fairSharingExcludedResourceNames ?? []);
  return { ...own, ...policy.allocator, fairSharingExcludedResourceNames: excluded };
}

/** Simulates the snapshot with these changes. They also contain the current weights and quotas of the master. */
export function forecast(snapshot: ClusterSnapshot, changes: Changes, options: ForecastOptions): Forecast[] {
  const { engine, seed, afterMs, master, onProgress } = options;
  const policy: Policy | null = changes.policy === undefined ? null : POLICIES[changes.policy];
  const { agents, offeredHosts, frameworks, workload, origins } = forecastInput(snapshot, changes, policy, seed);
  const ledger = createUsageLedger(workload);
  const offered = frameworks.map(() => new Float64Array(ledger.total.length));
  let firstMs = Infinity;
  const { preemption } = changes;
  const world = createWorld();
  const simulation: Simulation = new Simulation({
    world,
    workload,
    agents,
    frameworks,
    quotas: changes.quotas,
    seed,
    master: preemption === undefined ? master : { ...master, preemption: preemption.settings },
    allocator: { ...allocatorUnder(policy, options.allocator), ...changes.sorters, engine },
    toMaster(given) {
      const message = policy?.toMaster?.(given) ?? given;
      if (preemption === undefined) return message;
      if (message.type === 'REREGISTER_AGENT') return withPast(message, snapshot, origins, world.startMs);
      if (message.type === 'STATUS_UPDATE')
        preemption.preempted.push(...preemptedBy(message, simulation, snapshot, origins));
      return message;
    },
    stepped(step, task, _atMs, framework) {
      if (step !== 'running') recordTask(ledger, framework, task, step === 'launched' ? 1 : -1);
    },
    offered({ resources }, framework, atMs) {
      firstMs = Math.min(firstMs, atMs);
      if (atMs > firstMs + FIRST_OFFERS_MS) return;
      const { cpus, mem, gpus = 0 } = needOf(resources ?? []);
      [cpus, mem, gpus].forEach((amount, i) => (offered[framework]![i]! += amount));
    },
  });
  simulation.master.operate({ type: 'UPDATE_WHITELIST', hostnames: offeredHosts });
  const now = ledger.byFramework.map((held) => held.slice());
  let elapsedMs = 0;
  const advance = (untilMs: number): void => {
    simulation.advance(untilMs - elapsedMs);
    onProgress?.((elapsedMs = untilMs));
  };
  const settledMs = Math.floor(afterMs * 0.9);
  for (let look = 1; look <= SAMPLES; look++) advance(Math.floor((settledMs * look) / SAMPLES));
  const later = frameworks.map(() => new Float64Array(ledger.total.length));
  for (let look = 0; look < SAMPLES; look++) {
    advance(elapsedMs + Math.ceil((afterMs * 0.1) / SAMPLES));
    later.forEach((sum, i) => {
      ledger.byFramework[i]!.forEach((amount, kind) => (sum[kind]! += amount / SAMPLES));
    });
  }
  return frameworks.map(({ plan: { name, role } }, i) => {
    return { name, role, now: now[i]!, offered: offered[i]!, later: later[i]! };
  });
}

/** Quota guarantees in the format of the operator API, from `cpus:100;mem:4096`. Throws MeteError. */
export function quotaOf(role: string, resources: string): QuotaConfig {
  return { role, guarantees: amountsOf(resources) };
}

/** Replaces the guarantees of some roles. Their limits stay, unless a guarantee exceeds them. */
export function replaceGuarantees(quotas: readonly QuotaConfig[], changes: readonly QuotaConfig[]): QuotaConfig[] {
  const byRole = new Map(quotas.map((quota) => [quota.role, quota]));
  for (const { role, guarantees = {} } of changes) {
    const limits = Object.entries(byRole.get(role)?.limits ?? {}).map(([name, limit]) => {
      return [name, Math.max(limit, ownValue(guarantees, name) ?? 0)] as const;
    });
    byRole.set(role, { role, guarantees, limits: Object.fromEntries(limits) });
  }
  return [...byRole.values()];
}
