/**
 * A copy of the cluster for forecasts: free resources by agent, running tasks with their ages, the shares of roles and
 * frameworks, and their demand. The copy is made by a generator, so that the master can handle events in between.
 */
import { priorityOf } from '../../../allocator/demand/priorities.js';
import { isTerminal } from '../../../protocol/messages/task.js';
import type { Resources } from '../../../resources/resources.js';
import { isSelfOrAncestor } from '../../../resources/role-name.js';
import type { Agent, Framework, MasterState, Task } from '../state.js';
import { type Arrival, arrivalsOf } from './arrivals.js';
import { type Amounts, ShareTree } from '../share-tree.js';
import { TaskLengths } from './task-lengths.js';
import { assumedWants, type Need, statedWants, type Wants, withLater } from './wants.js';

/**
 * Resource amounts, split into unreserved and reserved. `reserved` counts only the reservations that the subject (the
 * framework whose wait is forecast) may use. Other reservations are left out.
 */
export interface Size {
  readonly unreserved: Amounts;
  readonly reserved: Amounts;
}

/** A group of identical tasks that belong to one framework, run on one agent and end together. */
export interface Batch {
  readonly agent: number;
  /** The id of the framework's node in the `ShareTree`, which tracks dominant shares. */
  readonly leaf: number;
  readonly size: Size;
  readonly count: number;
}

export interface RunningTask extends Batch {
  readonly lengths: TaskLengths;
  readonly ageMs: number;
}

/** A framework in one of its roles. It is either waiting for offers or expected to submit work later. */
export interface Client {
  readonly framework: Framework;
  readonly role: string;
  readonly leaf: number;
  readonly wants: Wants;
  readonly needs: readonly Amounts[];
  readonly isSubject: boolean;
  /** The client's priority within its role; the highest comes first. */
  readonly priority: number;
  readonly lengths: TaskLengths;
  /**
   * The number of the client's running and recently ended tasks, used to break ties between equal shares. It
   * approximates the real allocator's tie-breaker, the number of past allocations.
   */
  readonly launches: number;
  /**
   * The tasks that the client is expected to submit. The last element of `needs` gives the resources of each such task.
   */
  readonly arrivals: readonly Arrival[];
  /** Whether constraints and capabilities allow a task to run on an agent. `need` is the task's index in `needs`. */
  readonly suits: (agent: number, need: number) => boolean;
  /** Whether the client's capabilities and offer constraints allow the agent at all. */
  readonly mayUse: (agent: number) => boolean;
}

export interface Cluster {
  readonly kinds: readonly string[];
  /** The names of all resources in the cluster, including ports and other non-scalars. */
  readonly names: ReadonlySet<string>;
  readonly agents: readonly Agent[];
  /**
   * The resources that no task uses, by agent and kind. Offered resources count as free, because they become available
   * again if the offer is not used.
   */
  readonly free: Size;
  /** The resources that each agent would have free if it ran no task. */
  readonly empty: Size;
  readonly tasks: readonly RunningTask[];
  readonly shares: ShareTree;
  readonly clients: readonly Client[];
  /** The number of ended tasks whose run time is known. */
  readonly endedTasks: number;
}

/** How many tasks or agents are copied before the generator yields. */
const PER_STEP = 2_000;

const CLIENTS_PER_STEP = 20;

/**
 * The maximum number of ended tasks whose run times are read. The limit is split evenly among the frameworks, and the
 * most recent tasks of each framework are used.
 */
const MAX_ENDED = 100_000;

/**
 * The maximum number of run-time distributions (`TaskLengths`) in a forecast. Normally there is one for each task size
 * of each framework. Once the limit is reached, further tasks use the distribution of their framework, role or cluster.
 */
const MAX_TABLES = 500;

export interface CopyOptions {
  /** The framework whose wait is forecast. */
  readonly framework: Framework;
  /** The roles in which `framework` waits for resources. */
  readonly roles: readonly string[];
  readonly nowMs: number;
}

export function* copyCluster(state: MasterState, options: CopyOptions): Generator<'', Cluster> {
  const { framework: subject, roles, nowMs } = options;
  const copy = new ClusterCopy(state, roles);
  let count = 0;
  for (const agent of [...state.agents.values()]) {
    copy.addAgent(agent);
    if (++count % PER_STEP === 0) yield '';
  }
  const frameworks = [...state.frameworks.values()];
  const mostEnded = Math.ceil(MAX_ENDED / (frameworks.length + state.completedFrameworks.size));
  for (const framework of [...frameworks, ...state.completedFrameworks.values()]) {
    for (const task of framework.tasks.values()) {
      copy.addRunning(task, nowMs);
      if (++count % PER_STEP === 0) yield '';
    }
    const ended = framework.completedTasks.toArray();
    const areAll = ended.length < framework.completedTasks.capacity && ended.length <= mostEnded;
    copy.addEnded(ended.slice(-mostEnded), areAll, nowMs);
    count += Math.min(mostEnded, ended.length);
    if (count % PER_STEP < ended.length) yield '';
  }
  for (const framework of [...state.frameworks.values()]) {
    if (++count % CLIENTS_PER_STEP === 0) yield '';
    if (!state.frameworks.has(framework.id)) continue;
    for (const role of framework.roles) {
      copy.addClient(framework, role, framework === subject && roles.includes(role));
    }
  }
  return copy.result();
}

class ClusterCopy {
  private readonly kinds: readonly string[];
  private readonly names = new Set<string>();
  private readonly agents: Agent[] = [];
  private readonly places = new Map<Agent, number>();
  private readonly free: { unreserved: number[]; reserved: number[] } = { unreserved: [], reserved: [] };
  private readonly empty: { unreserved: number[]; reserved: number[] } = { unreserved: [], reserved: [] };
  private readonly tasks: RunningTask[] = [];
  private readonly clients: Client[] = [];
  private readonly shares: ShareTree;
  private readonly sizes = new Map<Resources, Size>();
  private readonly equalSizes = new Map<string, Size>();
  private readonly lengths = new Map<unknown, Map<unknown, TaskLengths>>();
  private readonly allLengths = new TaskLengths();
  private tables = 0;
  /** The time since each running or recently ended task started, in milliseconds. Keyed by `Client.leaf`. */
  private readonly starts = new Map<number, number[]>();

  constructor(
    private readonly state: MasterState,
    private readonly roles: readonly string[],
  ) {
    this.kinds = [...state.counters.total.nonRevocable.keys()];
    this.shares = new ShareTree(state, this.kinds, state.allocator.roleUsages());
  }

  addAgent(agent: Agent): void {
    const { unreserved, reserved } = this.sizeOf(agent.total);
    for (const { descriptor } of agent.total.lots) this.names.add(descriptor.name);
    this.places.set(agent, this.agents.push(agent) - 1);
    for (const amounts of [this.free, this.empty]) {
      amounts.unreserved.push(...unreserved);
      amounts.reserved.push(...reserved);
    }
    this.shares.addTotal(unreserved);
    for (const executors of agent.executors.values()) {
      for (const { framework, role, resources } of executors.values()) {
        if (!resources.isEmpty) this.hold(this.places.get(agent)!, this.shares.leafOf(framework, role), resources);
      }
    }
  }

  addRunning(task: Task, nowMs: number): void {
    const { framework, role, resources } = task;
    const agent = task.agent === null ? undefined : this.places.get(task.agent);
    if (agent === undefined || isTerminal(task.state)) return;
    const leaf = this.shares.leafOf(framework, role);
    const size = this.hold(agent, leaf, resources);
    const lengths = this.lengthsOf(framework, role, size);
    const ageMs = Math.max(0, nowMs - (startOf(task) ?? nowMs));
    lengths.observe(0, ageMs, false);
    this.startsOf(leaf).push(ageMs);
    this.tasks.push({ agent, leaf, size, count: 1, lengths, ageMs });
  }

  /**
   * Records the run times of one framework's ended tasks. `tasks` is in the order in which they ended.
   *
   * `areAll` is false if tasks that ended earlier may be missing. Such a list is biased towards long tasks: of two
   * tasks that started together, the shorter is dropped first. To correct the bias, each task counts as observed only
   * from the moment at which `tasks[0]` ended.
   */
  addEnded(tasks: readonly Task[], areAll: boolean, nowMs: number): void {
    const sinceMs = areAll ? -Infinity : (endOf(tasks[0]) ?? -Infinity);
    for (const task of tasks) {
      const startMs = startOf(task);
      const endMs = endOf(task);
      if (startMs === null || endMs === null || endMs < startMs) continue;
      const lengths = this.lengthsOf(task.framework, task.role, this.sizeOf(task.resources));
      lengths.observe(Math.max(0, sinceMs - startMs), endMs - startMs, !wasPreempted(task));
      this.startsOf(this.shares.leafOf(task.framework, task.role)).push(Math.max(0, nowMs - startMs));
    }
  }

  addClient(framework: Framework, role: string, isSubject: boolean): void {
    if (!framework.active) return;
    const { agents } = this;
    const view = this.state.allocator.waitingClient(framework.id, role);
    const { demand } = view;
    const leaf = this.shares.leafOf(framework, role);
    let now = demand === null ? assumedWants(framework, role, isSubject) : statedWants(demand);
    if (framework.suppressedRoles.has(role)) now = null;
    if (isSubject && now === null) return;
    const starts = this.startsOf(leaf);
    const arrivals = isSubject ? [] : arrivalsOf(starts);
    const wants = arrivals.length === 0 ? now : withLater(now, assumedWants(framework, role, false));
    const needs = wants?.needs.map(({ amounts }) => this.amountsOf(amounts)) ?? [];
    // Skip a client whose tasks need no scalar resources (for example, only a port), since they delay no other client.
    if (wants === null || (!isSubject && needs.some((need) => need.every((amount) => amount === 0)))) return;
    /**
     * Caches the result of `mayUse` for each agent. Created on first use, since `mayUse` is never called for most
     * clients.
     */
    let suits: Int8Array | null = null;
    const mayUse = (agent: number): boolean => {
      suits ??= new Int8Array(agents.length);
      return (suits[agent] ||= view.suits(agents[agent]!.id) ? 1 : -1) > 0;
    };
    this.clients.push({
      framework,
      role,
      wants,
      needs,
      isSubject,
      priority: priorityOf(view),
      leaf,
      arrivals,
      launches: starts.length,
      lengths: this.lengthsOf(framework, role, null),
      mayUse,
      suits(agent, need) {
        const { request = -1 } = wants.needs[need]!;
        if (!mayUse(agent)) return false;
        const { constraints, agentId } = demand?.[request] ?? {};
        return (constraints ?? agentId) === undefined || view.suits(agents[agent]!.id, request);
      },
    });
  }

  private startsOf(leaf: number): number[] {
    let starts = this.starts.get(leaf);
    if (starts === undefined) this.starts.set(leaf, (starts = []));
    return starts;
  }

  result(): Cluster {
    const sizeOf = ({ unreserved, reserved }: { unreserved: number[]; reserved: number[] }): Size => {
      return { unreserved: Float64Array.from(unreserved), reserved: Float64Array.from(reserved) };
    };
    const { kinds, names, agents, tasks, clients, shares } = this;
    const free = sizeOf(this.free);
    const empty = sizeOf(this.empty);
    return { kinds, names, agents, tasks, clients, shares, free, empty, endedTasks: this.allLengths.ended };
  }

  private hold(agent: number, leaf: number, resources: Resources): Size {
    const size = this.sizeOf(resources);
    const from = agent * this.kinds.length;
    size.unreserved.forEach((amount, kind) => (this.free.unreserved[from + kind]! -= amount));
    size.reserved.forEach((amount, kind) => (this.free.reserved[from + kind]! -= amount));
    this.shares.hold(leaf, size.unreserved);
    return size;
  }

  private amountsOf(amounts: Need['amounts']): Amounts {
    return Float64Array.from(this.kinds, (kind) => amounts.get(kind) ?? 0);
  }

  private sizeOf(resources: Resources): Size {
    const known = this.sizes.get(resources);
    if (known !== undefined) return known;
    const unreserved = new Float64Array(this.kinds.length);
    const reserved = new Float64Array(this.kinds.length);
    for (const { descriptor, amountMilli } of resources.lots) {
      const kind = this.kinds.indexOf(descriptor.name);
      if (kind < 0 || descriptor.type !== 'SCALAR' || descriptor.revocable) continue;
      const role = descriptor.reservedRole;
      if (role === null) unreserved[kind]! += amountMilli;
      else if (this.roles.some((own) => isSelfOrAncestor(role, own))) reserved[kind]! += amountMilli;
    }
    const key = `${unreserved.join()} ${reserved.join()}`;
    const size = this.equalSizes.get(key) ?? { unreserved, reserved };
    this.equalSizes.set(key, size);
    this.sizes.set(resources, size);
    return size;
  }

  /**
   * The distribution of run times of the framework's tasks with this role and size. If `size` is null, it covers all
   * sizes.
   */
  private lengthsOf(framework: Framework, role: string, size: Size | null): TaskLengths {
    const ofRole = this.tableOf(role, null, () => this.allLengths);
    const own = this.tableOf(framework, role, () => ofRole);
    return size === null ? own : this.tableOf(own, size, () => own);
  }

  private tableOf(group: unknown, part: unknown, parent: () => TaskLengths): TaskLengths {
    let tables = this.lengths.get(group);
    if (tables === undefined) this.lengths.set(group, (tables = new Map<unknown, TaskLengths>()));
    let table = tables.get(part);
    if (table !== undefined) return table;
    table = this.tables++ < MAX_TABLES ? new TaskLengths(parent()) : parent();
    tables.set(part, table);
    return table;
  }
}

/** When the task started, by the clock of its agent; null if it has not. */
export function startOf({ statuses }: Task): number | null {
  const seconds = statuses[0]?.timestamp;
  return seconds === undefined ? null : seconds * 1000;
}

export function endOf(task: Task | undefined): number | null {
  const last = task?.statuses.at(-1);
  return last?.timestamp === undefined || !isTerminal(last.state) ? null : last.timestamp * 1000;
}

/** Whether the task was preempted. Its run time was then cut short, and does not show how long similar tasks take. */
export function wasPreempted({ statuses }: Task): boolean {
  return statuses.at(-1)?.reason === 'REASON_CONTAINER_PREEMPTED';
}
