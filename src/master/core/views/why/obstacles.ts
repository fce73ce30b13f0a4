/**
 * Groups agents by the reason why they are not offered to a framework. The allocator supplies a reason for each agent.
 * The master adds details, such as why the agent is inactive or which framework holds its offers.
 */
import type { WaitReason, WaitVerdict } from '../../../../allocator/explain/why.js';
import { insertionPoint } from '../../../../base/insertion-point.js';
import type { AgentId } from '../../../../protocol/schema/schema.js';
import type { Quantities } from '../../../../resources/quantities.js';
import type { Resources } from '../../../../resources/resources.js';
import { amountFor } from '../../../../resources/task-resources.js';
import { hasMaxExecutors } from '../../offers/send-offers.js';
import type { Agent, Framework, MasterState } from '../../state.js';
import { openOffersOf } from '../../offers/offer-table.js';

/**
 * Why an agent is not offered: the allocator's reasons, and more precise ones that only the master knows. `awaited`
 * means that the agent has not reregistered since a failover.
 */
export type ObstacleReason =
  | WaitReason
  | 'unconfined'
  | 'executors'
  | 'offered'
  | 'unanswered'
  | 'draining'
  | 'deactivated'
  | 'disk_pressure'
  | 'disconnected'
  | 'unreachable'
  | 'awaited';

export interface Obstacle {
  readonly reason: ObstacleReason;
  readonly role: string | null;
  readonly capability: string | null;
  agents: number;
  /** For the reason `offered`: the frameworks that hold the offers. */
  readonly others: Set<Framework>;
  /**
   * `firstMs` and `lastMs` are the earliest and latest of these times on the affected agents; null if there are none:
   * - for the reasons `offered` and `unanswered`, when the offers were made;
   * - for `refused`, when the offer filters expire.
   */
  firstMs: number | null;
  lastMs: number | null;
}

/** A candidate for the list of agents whose free resources come nearest to what the framework needs. */
export interface NearAgent {
  readonly agent: Agent;
  readonly verdict: WaitVerdict;
  readonly reason: ObstacleReason;
  /** How close the agent's free resources come to what the waiting task needs; higher is closer. */
  readonly score: number;
}

/** These reasons rule out an agent, no matter how many resources it has free. */
const OUT_OF_REACH: ReadonlySet<ObstacleReason> = new Set<ObstacleReason>([
  'constraints',
  'unconfined',
  'capability',
  'reserved',
  'inactive',
  'draining',
  'deactivated',
  'disk_pressure',
  'disconnected',
]);

/**
 * The allocator's reasons that mean that an agent has too few free resources. If the agent has outstanding offers, the
 * missing resources may be in those offers, so `reasonFor` reports `offered` or `unanswered` instead.
 */
const TOO_LITTLE: ReadonlySet<WaitReason> = new Set<WaitReason>(['used', 'minimum', 'demand', 'reserved']);

/** How many of the best-fitting agents an explanation lists. */
const NEAREST = 10;

export class ObstacleCount {
  private readonly byKey = new Map<string, Obstacle>();
  private near: NearAgent[] = [];
  /**
   * For each resource, the most that any one agent has free (`mostFree`) or in total (`mostTotal`), in thousandths.
   * Agents that the framework may not use are ignored.
   */
  readonly mostFree = new Map<string, number>();
  readonly mostTotal = new Map<string, number>();
  /** The obstacles that rule out an agent even though it is large enough for the framework's task. */
  readonly barriers = new Set<Obstacle>();

  constructor(
    private readonly state: MasterState,
    private readonly framework: Framework,
    /**
     * The yardstick for ranking agents by their free resources. It is the size of the waiting task if that is known
     * (`isNeed`), and otherwise the cluster's total resources.
     */
    private readonly measure: ReadonlyMap<string, number>,
    private readonly isNeed: boolean,
    /** Whether the work needs an agent that can switch users. */
    private readonly isConfined: boolean = false,
  ) {}

  /** The obstacles, sorted by the number of agents that they affect, most first. */
  obstacles(): Obstacle[] {
    return [...this.byKey.values()].sort((a, b) => b.agents - a.agents);
  }

  nearest(): readonly NearAgent[] {
    return this.near;
  }

  add(verdicts: readonly WaitVerdict[]): void {
    let last: { readonly total: Resources; readonly free: Resources } | undefined;
    for (const verdict of verdicts) {
      const agent = this.state.agents.get(verdict.agentId as AgentId);
      if (agent === undefined) continue;

      const reason = this.reasonFor(agent, verdict.reason);
      const obstacle = this.obstacleOf(reason, verdict);
      obstacle.agents++;

      if (reason === 'offered' || reason === 'unanswered')
        for (const { madeMs } of reason === 'offered' ? agent.offers : openOffersOf(agent)) noteTime(obstacle, madeMs);
      if (verdict.untilMs !== null) noteTime(obstacle, verdict.untilMs);
      if (reason === 'offered') for (const { framework } of agent.offers) obstacle.others.add(framework);

      if (!OUT_OF_REACH.has(reason)) {
        // Consecutive agents often have equal resources. Update the maxima only if the resources differ from the
        // previous agent's.
        if (last?.total.equals(agent.total) !== true) keepMost(this.mostTotal, agent.total);
        if (last?.free.equals(verdict.free) !== true) keepMost(this.mostFree, verdict.free);
        last = { total: agent.total, free: verdict.free };
      } else if (this.isNeed && hasAll(agent.total, this.measure)) this.barriers.add(obstacle);

      if (!verdict.free.isEmpty) this.keepIfNear({ agent, verdict, reason, score: this.scoreOf(verdict) });
    }
  }

  /** Keeps the `NEAREST` agents with the highest scores. On a tie, the earlier agent wins. */
  private keepIfNear(candidate: NearAgent): void {
    if (candidate.score <= (this.near[NEAREST - 1]?.score ?? -Infinity)) return;

    const position = insertionPoint(this.near, ({ score }) => score >= candidate.score);
    this.near = this.near.toSpliced(position, 0, candidate).slice(0, NEAREST);
  }

  /** Counts agents that are not currently registered, and are therefore unknown to the allocator. */
  addMissing(reason: 'unreachable' | 'awaited', agents: number): void {
    if (agents > 0) this.byKey.set(reason, { ...newObstacle(reason), agents });
  }

  private obstacleOf(reason: ObstacleReason, { role, capability }: WaitVerdict): Obstacle {
    const isOfRole = reason === 'limit';
    const key = isOfRole || capability !== null ? JSON.stringify([reason, isOfRole ? role : null, capability]) : reason;
    let known = this.byKey.get(key);
    if (known === undefined) {
      known = { ...newObstacle(reason), role: isOfRole ? role : null, capability };
      this.byKey.set(key, known);
    }
    return known;
  }

  private reasonFor(agent: Agent, reason: WaitReason): ObstacleReason {
    const { state } = this;
    if (reason === 'inactive') {
      if (state.draining.has(agent.id) || agent.rejectsTasks) return 'draining';
      if (state.deactivatedAgents.has(agent.id)) return 'deactivated';
      if (agent.link === null) return 'disconnected';
      return agent.hasDiskPressure ? 'disk_pressure' : 'inactive';
    }
    if (this.isConfined && !agent.confines) return 'unconfined';
    if (reason === 'next' && hasMaxExecutors(state, agent)) return 'executors';

    const isKept = [...agent.optimisticOffers].some((offer) => offer.framework === this.framework);
    if (isKept && (reason === 'next' || TOO_LITTLE.has(reason))) return 'unanswered';

    if (!TOO_LITTLE.has(reason) || agent.offers.size === 0) return reason;
    return [...agent.offers].some((offer) => offer.framework === this.framework) ? 'unanswered' : 'offered';
  }

  /**
   * Scores an agent by the fraction of the waiting task that fits into its free resources. If the task's size is
   * unknown, the score is the sum of the agent's free amounts, each as a fraction of the cluster's total.
   */
  private scoreOf({ free }: WaitVerdict): number {
    let score = this.isNeed ? 1 : 0;
    for (const [name, amount] of this.measure) {
      const part = free.get(name) / amount;
      score = this.isNeed ? Math.min(score, part) : score + part;
    }
    return score;
  }
}

/** Picks the obstacle to report: the framework's unanswered offers if it has any, else the most common obstacle. */
export function mainObstacle(obstacles: readonly Obstacle[]): Obstacle | undefined {
  return obstacles.find(({ reason }) => reason === 'unanswered') ?? obstacles[0];
}

function newObstacle(reason: ObstacleReason): Obstacle {
  return { reason, role: null, capability: null, agents: 0, others: new Set(), firstMs: null, lastMs: null };
}

function noteTime(obstacle: Obstacle, atMs: number): void {
  obstacle.firstMs = Math.min(obstacle.firstMs ?? Infinity, atMs);
  obstacle.lastMs = Math.max(obstacle.lastMs ?? 0, atMs);
}

/** The amount of a resource, in thousandths. Each item of a range or set, such as a port, counts as 1000. */
function amountIn(resources: Resources, name: string): number {
  return resources.get(name) || amountFor(resources, name);
}

function hasAll(resources: Resources, need: Quantities): boolean {
  return [...need].every(([name, milli]) => amountIn(resources, name) >= milli);
}

function keepMost(most: Map<string, number>, resources: Resources): void {
  for (const { descriptor } of resources.lots) {
    const milli = amountIn(resources, descriptor.name);
    if (milli > (most.get(descriptor.name) ?? 0)) most.set(descriptor.name, milli);
  }
}
