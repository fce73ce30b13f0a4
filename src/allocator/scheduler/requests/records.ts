/**
 * The records of a client's job queue (docs/run/queue.md). Unlike a stated demand, which is replaced as a whole, a
 * queue is changed one request at a time. The scheduler places all queued requests, even those without a duration.
 */
import type { Client, RequestRecord, RequestIdentity } from '../../model.js';

/** Per-agent requirements of a request, as with Slurm's `--nodes` and `--exclusive`. */
export interface LayoutFields {
  /** The minimum amounts that the tasks take on each agent that they use. */
  readonly perAgent?: Readonly<Record<string, number>>;
  /**
   * The names of the resources that the tasks use exclusively. For example, `cpus` gives the tasks all of an agent's
   * cpus, except those used by services.
   */
  readonly whole?: readonly string[];
  /** The range for the number of agents that a gang spans. Without `minAgents`, each task gets its own agent. */
  readonly minAgents?: number;
  readonly maxAgents?: number;
}

/** The fields that a queued request has beyond those of an ordinary request. Agents are given by id. */
export interface QueueFields {
  /** The owner of the job. Users within a role are ordered by their dominant shares. */
  readonly user: string;
  readonly sinceMs: number;
  /** Launched tasks that have not ended. */
  readonly running: number;
  /** A service runs indefinitely. It comes before batch work of its priority, and is spread over the agents. */
  readonly isService: boolean;
  /** Whether the job has further tasks that may start only when a running task ends, as with limited parallelism. */
  readonly isLimited: boolean;
  readonly maxPerAgent: number | null;
  /** The agent of each running task. Tracked only for a service, or if `maxPerAgent` is set. */
  readonly runningOn: readonly string[];
  /** The ids of the agents on which resources are kept for a restart, one for each instance (places.ts). */
  readonly keptOn: readonly string[];
  /** For each element of `keptOn`: the id of the task that ended on that agent. */
  readonly keptFor?: readonly string[];
  /**
   * The ids of the running tasks whose resources will be kept for a restart when they end. Used only if `keptFor` is
   * set.
   */
  readonly runningTasks?: readonly string[];
  /** Orders the requests of one user and tier, like Unix `nice`: a lower value is served first. The default is 0. */
  readonly nice?: number;
  /** Whether the tasks are protected from preemption when they start. */
  readonly isProtected?: boolean;
  /**
   * The agents on which the resources of an ended task are kept for the request's next task. There is one element for
   * each task that has ended, but that the framework still reports as running. Used only if `isLimited` is true.
   */
  readonly endedOn: readonly string[];
  /** Agents that are used only if no other agent could run a task. */
  readonly avoided: readonly string[];
  /**
   * Agents on which tasks have failed, oldest failure first. They are avoided. If no other agent could run a task, the
   * agent with the oldest failure is used.
   */
  readonly failedOn: readonly string[];
  readonly excluded: readonly string[];
  readonly layout?: LayoutFields;
  /**
   * The extra resources that running and offered tasks hold because of per-agent requirements (`layout`). For example,
   * if a task requests 2 cpus but takes a whole 16-cpu agent, the surplus is 14 cpus.
   */
  readonly surplus?: Readonly<Record<string, number>>;
  /** The GPU model that the tasks require; absent if any model will do. */
  readonly gpuModel?: string;
  /** The fixed port numbers that each task needs. */
  readonly ports?: readonly number[];
}

export interface QueuedRecord extends RequestRecord {
  readonly id: string;
  readonly client: Client;
  readonly identity: RequestIdentity;
  /**
   * The requested number of tasks: the tasks that still wait (`wanted`) plus the tasks that have an offer (`offered`).
   */
  count: number;
  queued: QueueFields;
  /**
   * The number of tasks, by agent id, that have got an offer but are not yet counted in `queued.running`. Either the
   * offer is unanswered, or the framework has launched the task and has not updated the request since.
   */
  readonly offered: Map<string, number>;
  /** How many running or offered tasks currently count towards the user's share. Always 0 for a service. */
  charged: number;
  /**
   * The value of `queued.surplus` that was last added to the user's resources (`QueueUser.held`); null if there was
   * none. When the request changes, `recount` subtracts this old value and adds the new one.
   */
  chargedSurplus: ReadonlyMap<string, number> | null;
}

export interface QueueUser {
  /** The number of the user's requests in the queue, at least 1. */
  records: number;
  /** The resources that the user's batch tasks hold, in thousandths by name. */
  readonly held: Map<string, number>;
  /** The last time that one of the user's tasks got an offer or ended. */
  servedMs: number;
}

export interface Queue {
  /** All requests of the queue, indexed by id and by serial number. */
  readonly byId: Map<string, QueuedRecord>;
  readonly bySerial: Map<number, QueuedRecord>;
  readonly users: Map<string, QueueUser>;
  /** The resources that the queue's running services use, by name. */
  readonly services: Map<string, number>;
  /** Maps the id of each failing agent to the reason. All requests in the queue avoid these agents. */
  failing: ReadonlyMap<string, string>;
  /**
   * Whether the client was active at the last pass, and which capabilities it had. If either changes, all the client's
   * requests are read into the cache again.
   */
  isActive: boolean;
  capabilities: ReadonlySet<string>;
}

export class QueueTable {
  readonly byClient = new Map<Client, Queue>();
  /**
   * The requests that need an entry in the scheduler's cache: their framework is active, and they have tasks to start
   * or keep the resources of ended tasks. The set is refreshed from `changed` at each cache update, and lags until
   * then.
   */
  readonly waiting = new Set<QueuedRecord>();
  /** The requests that were added, changed or removed since the scheduler last updated its cache. */
  readonly changed = new Set<QueuedRecord>();
  /** The `waiting` requests for which resources are kept after a task has ended. */
  readonly keepers = new Set<QueuedRecord>();
  /** The resources that running services use, by agent id and resource name. */
  readonly services = new Map<string, Map<string, number>>();
  /** For each fixed port, the number of requests that need it. */
  readonly fixedPorts = new Map<number, number>();
}

export function isQueued(record: RequestRecord): record is QueuedRecord {
  return 'queued' in record;
}

export function keepsPlace({ queued }: QueuedRecord): boolean {
  return queued.keptOn.length + queued.endedOn.length > 0;
}

/**
 * The tier of a request. Within a role, higher tiers are served first. Each priority has two tiers: the upper for
 * services, and the lower for batch work.
 */
export function tierOf(record: RequestRecord): number {
  return 2 * (record.priority ?? 0) + Number(isQueued(record) && record.queued.isService);
}

/** The request's running or offered tasks by agent id. Tracked only for a service or with `maxPerAgent`. */
export function tasksByAgent({ offered, queued }: QueuedRecord): Map<string, number> {
  const tasks = new Map(offered);
  for (const agentId of queued.runningOn) tasks.set(agentId, (tasks.get(agentId) ?? 0) + 1);
  return tasks;
}

/** The id of a task's request. Tasks are named `ID.N`. */
export function requestOfTask(taskName: string): string {
  return taskName.slice(0, taskName.lastIndexOf('.'));
}

/** Adds `times * amounts` to `sum`. Names with a sum of 0 are removed. */
export function addTimes(sum: Map<string, number>, amounts: ReadonlyMap<string, number>, times: number): void {
  for (const [name, amount] of amounts) {
    const total = (sum.get(name) ?? 0) + times * amount;
    if (total === 0) sum.delete(name);
    else sum.set(name, total);
  }
}
