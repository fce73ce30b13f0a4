/**
 * Selects victims greedily. The preemptor's tasks are placed one by one, each on the agent whose victims would lose the
 * least work. A branch-and-bound search finds the cheapest set of victims on each agent.
 */
import { Heap } from '../../../base/heap.js';
import type { Agent } from '../state.js';
import type { Candidate, Site, Vector } from './candidates.js';
import type { Entitlement } from './entitlements.js';
import type { Ledger } from './ledger.js';

export interface Price {
  /**
   * The highest `Candidate.victimClass` among the victims, from 0 (preempted first) to 2 (preempted last). A set of
   * victims with a lower value always counts as cheaper, whatever its `cost`.
   */
  readonly victimClass: number;
  readonly cost: number;
}

export interface Selection extends Price {
  readonly victims: readonly Candidate[];
  /** The number of the preemptor's tasks on each chosen agent. */
  readonly placed: ReadonlyMap<Site, number>;
  readonly tasks: number;
  /** Whether any victims were rejected because killing them would waste more work than `Entitlement.maxCost` allows. */
  readonly isLimited: boolean;
}

interface Cover extends Price {
  readonly victims: readonly Candidate[];
}

/**
 * Limits the search for the cheapest victims on one agent. After this many steps, plus two for each possible victim,
 * the search returns the best set of victims found so far.
 */
const MAX_STEPS = 2000;

const CLASSES = [0, 1, 2];

export function isCheaper(a: Price, b: Price): boolean {
  return a.victimClass < b.victimClass || (a.victimClass === b.victimClass && a.cost < b.cost);
}

function coverOf(victims: readonly Candidate[]): Cover {
  const victimClass = victims.reduce((most, victim) => Math.max(most, victim.victimClass), 0);
  return { victims, victimClass, cost: victims.reduce((sum, { cost }) => sum + cost, 0) };
}

function plus(a: Vector, b: Vector, sign = 1): Vector {
  return a.map((amount, k) => amount + sign * b[k]!);
}

/**
 * Finds the cheapest set of victims that together release the `missing` resources on the agent; null if no set is
 * found.
 */
function cheapest(
  ledger: Ledger,
  entitlement: Entitlement,
  agent: Agent,
  candidates: readonly Candidate[],
  missing: Vector,
): Cover | null {
  const frees = candidates.map((candidate) => candidate.frees.get(agent)!);
  // Suffix sums for pruning: `rest[i]` is what the candidates from index i on would free together.
  const rest = new Array<Vector>(candidates.length + 1).fill(missing.map(() => 0));
  for (let at = candidates.length - 1; at >= 0; at--) rest[at] = plus(rest[at + 1]!, frees[at]!);
  const chosen: Candidate[] = [];
  let best: Cover | null = null;
  let steps = MAX_STEPS + 2 * candidates.length;
  const extend = (from: number, left: Vector, cost: number): void => {
    if (left.every((amount) => amount <= 0)) {
      best = coverOf([...chosen]);
      return;
    }
    for (let at = from; at < candidates.length && steps-- > 0; at++) {
      const candidate = candidates[at]!;
      if (cost + candidate.cost >= (best?.cost ?? Infinity) || left.some((amount, k) => amount > rest[at]![k]!)) return;
      const helps = left.some((amount, k) => amount > 0 && frees[at]![k]! > 0);
      if (!helps || !entitlement.allows(candidate.role, candidate.resources)) continue;
      chosen.push(candidate);
      ledger.change(candidate.role, candidate.resources, -1);
      extend(at + 1, plus(left, frees[at]!, -1), cost + candidate.cost);
      ledger.change(candidate.role, candidate.resources, 1);
      chosen.pop();
    }
  };
  extend(0, missing, 0);
  return best;
}

function earlierCostOf({ victims }: Cover): number {
  return victims.reduce((sum, { earlierCost }) => sum + earlierCost, 0);
}

/**
 * Selects victims so that up to `tasks` waiting tasks fit, spread over `agents.min` to `agents.max` agents. The ledger
 * is unchanged when the function returns.
 */
export function select(
  ledger: Ledger,
  entitlement: Entitlement,
  sites: readonly Site[],
  agents: { readonly min: number; readonly max: number },
  tasks: number,
): Selection {
  const free = new Map(sites.map(({ agent, free: vector }) => [agent, vector]));
  const siteOf = new Map(sites.map((site) => [site.agent, site]));
  const victims = new Set<Candidate>();
  const placed = new Map<Site, number>();
  let count = 0;

  const nextNeedOn = (site: Site): Vector => {
    const before = placed.get(site) ?? 0;
    return plus(site.needOf(before + 1), site.needOf(before), -1);
  };
  const isOpen = (site: Site): boolean => {
    if (!placed.has(site)) return site.allowed > 0 && placed.size < agents.max;
    return placed.get(site)! < site.allowed && tasks - count > agents.min - placed.size;
  };
  const coverOn = (site: Site): Cover | null => {
    const { agent, candidates } = site;
    const missing = plus(nextNeedOn(site), free.get(agent)!, -1);
    for (const victimClass of CLASSES) {
      const open = candidates.filter((candidate) => candidate.victimClass <= victimClass && !victims.has(candidate));
      const cover = cheapest(ledger, entitlement, agent, open, missing);
      if (cover !== null) return cover;
    }
    return null;
  };
  const release = (victim: Candidate, sign: 1 | -1): void => {
    for (const [agent, vector] of victim.frees) {
      if (free.has(agent)) free.set(agent, plus(free.get(agent)!, vector, sign));
    }
  };
  // Computing an agent's exact cost is slow, so the heap starts with lower bounds. The exact cost is computed only when
  // an agent reaches the top of the heap. Most agents never do.
  const queue = new Heap<Price & { readonly site: Site }>(isCheaper);
  queue.reset(sites.map((site) => ({ site, ...lowerBound(site, site.needOf(1)) })));
  // `Entitlement.maxCost` is the work that victims may lose for one waiting task. A gang of 8 may cost 8 times that.
  const maxCost = (entitlement.maxCost ?? Infinity) * (entitlement.request.gang === true ? tasks : 1);
  let isLimited = false;
  while (count < tasks && queue.size > 0) {
    const { site } = queue.pop()!;
    const cover = isOpen(site) ? coverOn(site) : null;
    if (cover === null) continue;
    if (queue.size > 0 && isCheaper(queue.first()!, cover)) {
      queue.push({ site, victimClass: cover.victimClass, cost: cover.cost });
      continue;
    }
    if (earlierCostOf(cover) > maxCost) {
      isLimited = true;
      continue;
    }
    const changed = new Set([site.agent]);
    for (const victim of cover.victims) {
      victims.add(victim);
      ledger.change(victim.role, victim.resources, -1);
      release(victim, 1);
      for (const agent of victim.frees.keys()) changed.add(agent);
    }
    free.set(site.agent, plus(free.get(site.agent)!, nextNeedOn(site), -1));
    placed.set(site, (placed.get(site) ?? 0) + 1);
    count++;
    for (const agent of changed)
      if (siteOf.has(agent)) queue.push({ site: siteOf.get(agent)!, victimClass: 0, cost: 0 });
  }
  for (const { role, resources } of victims) ledger.change(role, resources, 1);
  // A later victim may free so much that an earlier victim is no longer needed. Spare such victims, starting with the
  // most valuable.
  for (const victim of [...victims].sort((a, b) => b.victimClass - a.victimClass || b.cost - a.cost)) {
    release(victim, -1);
    if ([...victim.frees.keys()].some((agent) => free.get(agent)?.some((amount) => amount < 0))) release(victim, 1);
    else victims.delete(victim);
  }
  const all = coverOf([...victims]);
  const isTooCostly = entitlement.request.gang === true && earlierCostOf(all) > maxCost;
  return { ...all, placed, tasks: isTooCostly ? 0 : count, isLimited: isLimited || isTooCostly };
}

function lowerBound({ free, candidates }: Site, need: Vector): Price {
  if (need.every((amount, k) => amount <= free[k]!)) return { victimClass: 0, cost: 0 };
  return {
    victimClass: candidates.reduce((least, { victimClass }) => Math.min(least, victimClass), Infinity),
    cost: candidates[0]!.cost,
  };
}
