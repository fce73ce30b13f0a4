/**
 * Finds the possible victims on each agent. For each victim, it computes how much work a kill would waste, and which
 * resources it would free for the preemptor.
 */
import type { RequestView } from '../../../allocator/preemption/preemption-calls.js';
import { Resources } from '../../../resources/resources.js';
import { isSelfOrAncestor } from '../../../resources/role-name.js';
import { amountOf, hasPort, isPlain, takeForTask } from '../../../resources/task-resources.js';
import { gpusWithModel } from '../agents/devices.js';
import type { Agent, Framework, MasterState, Offer, Task } from '../state.js';
import type { Entitlement } from './entitlements.js';
import type { Ledger } from './ledger.js';
import type { PreemptionState, Victim } from './model.js';
import type { Outlook } from './outlook.js';
import type { Protection } from './records.js';
import {
  formerPreemptors,
  gangOf,
  inheritedMs,
  isLent,
  isLive,
  lostMs,
  minRuntimeMs,
  priorityOf,
  progressOf,
  respiteMs,
  sumOf,
} from './task-facts.js';

/** One amount for each resource that the waiting request needs, in a fixed order, such as [cpus, mem]. */
export type Vector = readonly number[];

export interface Candidate extends Victim {
  readonly role: string;
  readonly resources: Resources;
  /**
   * Victims with a lower value are preempted first. The value is 0 for backfilled or revocable tasks, 1 for tasks with
   * the lowest priority in their role, and 2 for all other tasks.
   */
  readonly victimClass: number;
  /**
   * The work that killing this victim would waste, counting only what was done before the preemptor's role became
   * starved of its fair share. `Entitlement.maxCost` limits this value. Victims are ranked by `cost`, which counts the
   * later work too.
   */
  readonly earlierCost: number;
  /** The resources that the preemptor could use if this victim ended, by agent. */
  readonly frees: ReadonlyMap<Agent, Vector>;
}

/** An agent on which the preemptor's tasks could run, with its free resources and possible victims. */
export interface Site {
  readonly agent: Agent;
  /** The resources that the preemptor can get without killing a task, including by rescinding offers. */
  readonly spare: Resources;
  /** The resources that earlier preemptions will free on the agent, but do not need for their own preemptors. */
  readonly surplus: Resources;
  /** The amounts that the preemptor can get without new victims: `spare` plus `surplus`. */
  readonly free: Vector;
  /** Returns the resources that the preemptor needs to run this many tasks on the agent. */
  readonly needOf: (tasks: number) => Vector;
  /**
   * Whether quota or a required GPU model may put some free resources off limits. If so, the preemptor may take only
   * `spare` and the resources that its victims release.
   */
  readonly isRestricted: boolean;
  /** How many more tasks the request may place on the agent; Infinity without `maxPerAgent`. */
  readonly allowed: number;
  /** The agent's offers to frameworks that have not stated their demand. Preempting on this agent rescinds them. */
  readonly offers: readonly Offer[];
  /** The possible victims on the agent, cheapest first. */
  readonly candidates: readonly Candidate[];
}

/**
 * The running tasks of a gang, which can only be preempted together. `made` caches the `Candidate` for the whole gang:
 * it is undefined until computed, and null if any of the tasks may not be preempted.
 */
interface Gang {
  readonly tasks: Task[];
  made?: Candidate | null;
}

/** The context that all victim searches of one preemption check share. */
export interface Search {
  readonly state: MasterState;
  readonly preemption: PreemptionState;
  readonly ledger: Ledger;
  readonly outlook: Outlook;
  /** The lowest priority of the running tasks of a role; Infinity without tasks. */
  lowestPriority(role: string): number;
  /** All agents, in an order that does not depend on their registration. */
  agents(): readonly Agent[];
  /** The number of agents and tasks that were examined. */
  work: number;
}

/** A task whose earlier runs were preempted this many times is not preempted again. */
export const MAX_PREEMPTIONS = 8;

/**
 * A factor that lowers the cost of killing a task that already has a preemption notice. The search thus prefers that
 * task to a similar task without a notice.
 */
const NOTICED_COST = 0.5;

function isStaying(task: Task): boolean {
  return isLive(task) && task.kill === null;
}

/**
 * Whether a gang has gained a task since the gang was selected as a victim. The extra task may be newly launched, or
 * reported by an agent that has reregistered.
 */
export function hasGrownGang(victims: readonly Victim[]): boolean {
  const members = victims.flatMap(({ tasks }) => tasks).filter((task) => gangOf(task) !== undefined);
  const known = new Set(members);
  for (const [framework, own] of Map.groupBy(members, (task) => task.framework)) {
    const gangs = new Set(own.map(gangOf));
    for (const task of framework.tasks.values()) {
      if (!known.has(task) && isStaying(task) && gangs.has(gangOf(task))) return true;
    }
  }
  return false;
}

export class Candidates {
  /** Why tasks on the examined agents were exempt from preemption. `mete why` shows one of these reasons. */
  readonly protections = new Set<Protection>();
  private readonly names: readonly string[];
  private readonly gangs = new Map<Framework, Map<string, Gang>>();
  private readonly concerned = new Map<string, Map<number, boolean>>();

  /**
   * `restricted` names the resources, such as cpus, that quota may keep the preemptor from using even if they are free.
   * The search ignores an agent's free, unreserved amounts of these resources, so victims must release them instead.
   */
  constructor(
    private readonly search: Search,
    private readonly entitlement: Entitlement,
    private readonly view: RequestView,
    private readonly restricted: ReadonlySet<string>,
  ) {
    this.names = view.sizes.names;
  }

  /**
   * Examines an agent. Returns null if no task of the preemptor would fit there, even if all possible victims ended.
   */
  siteOf(agent: Agent): Site | null {
    const { entitlement, view, restricted } = this;
    const needOf = (tasks: number): Vector => this.needOn(agent, tasks);

    // Find the least that the agent must fit: usually one task, but 4 tasks for a gang of 8 on at most 2 agents.
    const need = needOf(Math.max(1, Math.ceil(entitlement.tasks / view.sizes.agents.max)));
    this.search.work++;
    if (this.vectorOf(agent.total).some((amount, k) => amount < need[k]!)) return null;
    this.search.work += agent.tasks.size;
    const found = new Set<Candidate>();
    for (const task of agent.tasks) {
      const candidate = this.candidateOf(task);
      if (candidate !== null) found.add(candidate);
    }
    const offers = [...agent.offers].filter(({ framework, role }) => !framework.demandRoles.has(role));
    let spare = view.available(agent.id).plus(view.gathered(agent.id));
    for (const { resources } of offers) spare = spare.plus(resources.nonShared());
    if (restricted.size > 0) {
      spare = spare.filter(({ descriptor }) => descriptor.reservedRole !== null || !restricted.has(descriptor.name));
    }

    const gpus = view.sizes.gpusOn(agent.id);
    const otherGpus = gpus === null ? 0 : spare.amount('gpus') - gpus.free / 1000;
    if (otherGpus > 0) spare = spare.minus(takeForTask(spare, Resources.fromScalars({ gpus: otherGpus })) ?? spare);

    // If the request needs a particular GPU model, ignore surplus GPUs from earlier preemptions: their model is
    // unknown.
    const surplus = this.search.outlook
      .surplusOn(agent)
      .filter(({ descriptor }) => gpus === null || descriptor.name !== 'gpus');
    const freeNow = this.vectorOf(spare);
    const free = surplus.isEmpty ? freeNow : this.vectorOf(spare.plus(surplus));

    // Skip the agent if a waiting task already fits into its free resources. The allocator must be holding them back on
    // purpose, for example for another request, so preempting would not help. This does not apply to a gang, which may
    // be waiting because its other tasks do not fit.
    const isWithheld =
      entitlement.request.gang !== true && offers.length === 0 && need.every((one, k) => one <= freeNow[k]!);
    const candidates = [...found].sort((a, b) => a.cost - b.cost);
    const most = (k: number): number => candidates.reduce((sum, { frees }) => sum + frees.get(agent)![k]!, free[k]!);
    if (isWithheld || need.some((one, k) => one > most(k))) return null;

    const isRestricted = restricted.size > 0 || gpus !== null;
    return { agent, spare, surplus, free, needOf, isRestricted, allowed: view.allowedOn(agent.id), offers, candidates };
  }

  private needOn({ id }: Agent, tasks: number): Vector {
    const { needOn, ports } = this.view.sizes;
    const needs = needOn?.(id, tasks);

    return this.names.map((name) => {
      const each =
        name === 'ports' && ports.length > 0 ? 1000 * ports.length : this.entitlement.request.resources.get(name);
      if (needs === undefined || tasks === 0) return tasks * (each ?? 0);

      return name === 'ports' && ports.length > 0 ? each! : (needs.get(name) ?? 0);
    });
  }

  /** The resources that the preemptor gains if this task is killed. GPUs of the wrong model do not count. */
  private freedBy({ id, framework, agent, resources }: Task): Vector {
    const vector = this.vectorOf(resources);
    const wanted = this.view.sizes.gpusOn(agent!.id)?.model;
    if (wanted === undefined) return vector;

    const useful = (gpusWithModel(agent!, wanted) ?? []).filter(
      (gpu) => gpu.taskId === id && gpu.frameworkId === framework.id,
    );
    return vector.with(this.names.indexOf('gpus'), 1000 * useful.length);
  }

  /** The amounts in `resources` that the preemptor can use. If it needs fixed ports, other ports do not count. */
  private vectorOf(resources: Resources): Vector {
    const { lots } = resources;
    const { ports } = this.view.sizes;
    const vector = this.names.map(() => 0);
    for (const lot of lots) {
      const { name, reservedRole } = lot.descriptor;
      const k = this.names.indexOf(name);
      const isUsable = isPlain(lot) && (reservedRole === null || isSelfOrAncestor(reservedRole, this.entitlement.role));
      if (k >= 0 && isUsable) vector[k]! += amountOf(lot);
    }
    if (ports.length === 0) return vector;

    return vector.with(this.names.indexOf('ports'), 1000 * ports.filter((port) => hasPort(resources, port)).length);
  }

  private candidateOf(task: Task): Candidate | null {
    if (!isStaying(task) || !this.concerns(task)) return null;
    const name = gangOf(task);
    if (name === undefined) return this.made([task]);
    const gang = this.gangsOf(task.framework).get(name)!;
    if (gang.made === undefined) gang.made = this.made(gang.tasks);
    return gang.made;
  }

  private concerns(task: Task): boolean {
    const priority = priorityOf(this.search.state, task);
    let ofRole = this.concerned.get(task.role);
    if (ofRole === undefined) this.concerned.set(task.role, (ofRole = new Map<number, boolean>()));
    let isConcerned = ofRole.get(priority);
    if (isConcerned === undefined) ofRole.set(priority, (isConcerned = this.entitlement.concerns(task.role, priority)));
    return isConcerned;
  }

  private gangsOf(framework: Framework): Map<string, Gang> {
    let gangs = this.gangs.get(framework);
    if (gangs !== undefined) return gangs;
    this.gangs.set(framework, (gangs = new Map<string, Gang>()));
    this.search.work += framework.tasks.size;
    for (const task of framework.tasks.values()) {
      const name = isStaying(task) ? gangOf(task) : undefined;
      if (name === undefined) continue;
      if (gangs.has(name)) gangs.get(name)!.tasks.push(task);
      else gangs.set(name, { tasks: [task] });
    }
    return gangs;
  }

  private isPreemptible(task: Task): boolean {
    if (this.search.outlook.released.has(task) || !this.concerns(task)) return false;
    const protection = this.protectionOf(task);
    if (protection !== null) this.protections.add(protection);
    return protection === null;
  }

  private protectionOf(task: Task): Protection | null {
    const { preemption, state } = this.search;
    const runtimeMs = state.nowMs - progressOf(preemption, task, state.nowMs).startedMs;
    const leastMs = minRuntimeMs(preemption, task);
    if (leastMs === Infinity) return 'not preemptible';
    if (formerPreemptors(task).length >= MAX_PREEMPTIONS) return 'preempted too often';
    if (runtimeMs < leastMs) return 'too young';
    if (runtimeMs < respiteMs(preemption, task)) return 'just restarted';

    // After a failover, a gang may have tasks on agents that have not reregistered yet. The master could kill only part
    // of such a gang, so the gang is protected. Gangs of jobs need no protection, because the job controller stops
    // their remaining tasks later.
    const mayBeIncomplete = state.recoveredAgents.size > 0 && task.startedMs < state.electedMs!;
    return mayBeIncomplete && !task.framework.usesQueue && gangOf(task) !== undefined ? 'agents awaited' : null;
  }

  /** Builds the candidate for one task or a whole gang; null if any of the tasks is protected. */
  private made(tasks: readonly Task[]): Candidate | null {
    const { preemption, state, ledger } = this.search;
    const { role } = tasks[0]!;
    if (!tasks.every((task) => this.isPreemptible(task))) return null;
    const frees = new Map<Agent, Vector>();
    let cost = 0;
    let earlierCost = 0;
    let victimClass = 0;
    for (const task of tasks) {
      const before = frees.get(task.agent!);
      const vector = this.freedBy(task);
      frees.set(task.agent!, before === undefined ? vector : vector.map((amount, k) => amount + before[k]!));
      // Add 1 ms, so that tasks that have just started do not all cost 0. Smaller tasks are then still cheaper to kill.
      const ms = lostMs(preemption, task, state.nowMs) + inheritedMs(task) + 1;
      const share = ledger.share(task.resources.scalarQuantities());
      cost += ms * share * (preemption.noticed.has(task) ? NOTICED_COST : 1);
      earlierCost += (lostMs(preemption, task, this.entitlement.sinceMs ?? state.nowMs) + inheritedMs(task)) * share;
      victimClass = Math.max(victimClass, this.classOf(task));
    }
    return { tasks, cost, earlierCost, victimClass, role, resources: sumOf(tasks), frees };
  }

  private classOf(task: Task): number {
    if (isLent(task) || task.resources.lots.some(({ descriptor }) => descriptor.revocable)) return 0;
    return priorityOf(this.search.state, task) <= this.search.lowestPriority(task.role) ? 1 : 2;
  }
}
