/** The tasks that an entitlement may preempt, agent by agent, and what their end would cost and free. */
import type { RequestView } from '../../../allocator/preemption/preemption-calls.js';
import { groupBy } from '../../../base/group-by.js';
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
  formerClaimants,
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

/** Amounts in the order of the request's resources. */
export type Vector = readonly number[];

export interface Candidate extends Victim {
  readonly role: string;
  readonly resources: Resources;
  /** Lower classes go first: 0 for lent gaps and revocable resources, 1 for the lowest priority of the role, else 2. */
  readonly victimClass: number;
  /** The part of its cost that counts against the entitlement's `maxCost`. */
  readonly earlierCost: number;
  /** What its end frees for the claimant. */
  readonly frees: ReadonlyMap<Agent, Vector>;
}

/** An agent that suits the request. */
export interface Site {
  readonly agent: Agent;
  /** What the claimant may use without victims, including `offers`. */
  readonly spare: Resources;
  /** What it may use when the victims of earlier preemptions have ended. `free` is the sum of both. */
  readonly surplus: Resources;
  readonly free: Vector;
  /** What so many of the claimant's tasks take there. */
  readonly needOf: (tasks: number) => Vector;
  /** `spare` is less than what is free: the claimant may hold only that, and what victims free. */
  readonly isRestricted: boolean;
  /** How many more tasks the request allows on it; Infinity without `maxPerAgent`. */
  readonly allowed: number;
  /** Offers to frameworks that state no demand; they are rescinded. */
  readonly offers: readonly Offer[];
  /** The cheapest first. */
  readonly candidates: readonly Candidate[];
}

/** `made` is set on first use; null: the gang is no candidate. */
interface Gang {
  readonly tasks: Task[];
  made?: Candidate | null;
}

/** What the searches of one check share. */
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

/** Work that was preempted so often runs to its end. */
export const MAX_PREEMPTIONS = 8;

/** A task that has had its notice counts with this part of its cost, so that a similar one does not get a new notice. */
const NOTICED_COST = 0.5;

function isStaying(task: Task): boolean {
  return isLive(task) && task.kill === null;
}

/** Whether a gang has a task that is not among these victims: it was launched since, or its agent has reregistered. */
export function hasGrownGang(victims: readonly Victim[]): boolean {
  const members = victims.flatMap(({ tasks }) => tasks).filter((task) => gangOf(task) !== undefined);
  const known = new Set(members);
  for (const [framework, own] of groupBy(members, (task) => task.framework)) {
    const gangs = new Set(own.map(gangOf));
    for (const task of framework.tasks.values()) {
      if (!known.has(task) && isStaying(task) && gangs.has(gangOf(task))) return true;
    }
  }
  return false;
}

export class Candidates {
  /** Why tasks on the examined agents were left out. */
  readonly protections = new Set<Protection>();
  private readonly names: readonly string[];
  private readonly gangs = new Map<Framework, Map<string, Gang>>();
  private readonly concerned = new Map<string, Map<number, boolean>>();

  /** `restricted`: resources of which the claimant may use only what victims free. */
  constructor(
    private readonly search: Search,
    private readonly entitlement: Entitlement,
    private readonly view: RequestView,
    private readonly restricted: ReadonlySet<string>,
  ) {
    this.names = view.sizes.names;
  }

  /** Null if the agent has no room for a task, even without all candidates. */
  siteOf(agent: Agent): Site | null {
    const { entitlement, view, restricted } = this;
    const needOf = (tasks: number): Vector => this.needOn(agent, tasks);

    // Agents with room for less than an equal part may be too many for a gang.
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

    // It is not known which models the GPUs of the surplus have.
    const surplus = this.search.outlook
      .surplusOn(agent)
      .filter(({ descriptor }) => gpus === null || descriptor.name !== 'gpus');
    const freeNow = this.vectorOf(spare);
    const free = surplus.isEmpty ? freeNow : this.vectorOf(spare.plus(surplus));

    // The allocator withholds free room from a single task for a reason, such as a planned start of another request.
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

  /** What the end of a task frees for the claimant. GPUs of other models are of no use to it. */
  private freedBy({ id, framework, agent, resources }: Task): Vector {
    const vector = this.vectorOf(resources);
    const wanted = this.view.sizes.gpusOn(agent!.id)?.model;
    if (wanted === undefined) return vector;

    const useful = (gpusWithModel(agent!, wanted) ?? []).filter(
      (gpu) => gpu.taskId === id && gpu.frameworkId === framework.id,
    );
    return vector.with(this.names.indexOf('gpus'), 1000 * useful.length);
  }

  /** For a claimant with fixed ports, only those count. */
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
    if (formerClaimants(task).length >= MAX_PREEMPTIONS) return 'preempted too often';
    if (runtimeMs < leastMs) return 'too young';
    if (runtimeMs < respiteMs(preemption, task)) return 'just restarted';

    // A new leader cannot kill the members of a gang on agents that are not back. A job stops those itself.
    const mayBeIncomplete = state.recoveredAgents.size > 0 && task.startedMs < state.electedMs!;
    return mayBeIncomplete && !task.framework.usesQueue && gangOf(task) !== undefined ? 'agents awaited' : null;
  }

  /** Null unless all tasks may be preempted. */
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
      // With one more millisecond, the smaller of two tasks that have just started is cheaper.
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
