/**
 * The queue of a client (docs/run/queue.md): any number of requests, each added, changed and removed on its own. The
 * scheduler serves all of them, with or without a duration.
 */
import type { Client, RequestRecord, RequestIdentity } from '../../model.js';

/** How tasks take agents if their amounts do not say it all. */
export interface LayoutFields {
  /** They take at least this of each of their agents. */
  readonly perAgent?: Readonly<Record<string, number>>;
  /** The resources of which they take all that services leave. */
  readonly whole?: readonly string[];
  /** With `minAgents`, the tasks of a gang share so many agents. Otherwise each has one to itself. */
  readonly minAgents?: number;
  readonly maxAgents?: number;
}

/** What a queued request has in addition to its tasks. Agents are given by id. */
export interface QueueFields {
  /** The users of a role share it fairly. */
  readonly user: string;
  readonly sinceMs: number;
  /** Launched tasks that have not ended. */
  readonly running: number;
  /** Its tasks never end. They come before others of their priority, and are spread over the agents. */
  readonly isService: boolean;
  /** Further tasks wait for the end of a running one. */
  readonly isLimited: boolean;
  readonly maxPerAgent: number | null;
  /** The agent of each running task, for a service or with `maxPerAgent`. */
  readonly runningOn: readonly string[];
  /** The places of a service (places.ts): the agent of each, and the task that has left it. */
  readonly keptOn: readonly string[];
  readonly keptFor?: readonly string[];
  /** With `keptFor`: the tasks that leave a place when they end. */
  readonly runningTasks?: readonly string[];
  /** Among the requests of its user and tier, a lower value comes first; default: 0. */
  readonly nice?: number;
  /** Its tasks cannot be preempted from their start on. */
  readonly isProtected?: boolean;
  /** With `isLimited`: the agents of ended tasks that the framework still counts as running. Their places are held. */
  readonly endedOn: readonly string[];
  /** Not used if another agent could run a task. */
  readonly avoided: readonly string[];
  /** Like `avoided`, oldest first. If no other agent could run a task, the older ones are used. */
  readonly failedOn: readonly string[];
  readonly excluded: readonly string[];
  readonly layout?: LayoutFields;
  /** With a layout: what its tasks that run or are offered hold together beyond their amounts. */
  readonly surplus?: Readonly<Record<string, number>>;
  /** Only GPUs of this model count. */
  readonly gpuModel?: string;
  /** The numbers that some ports of each task must have. */
  readonly ports?: readonly number[];
}

export interface QueuedRecord extends RequestRecord {
  readonly id: string;
  readonly client: Client;
  readonly identity: RequestIdentity;
  /** 0 <= wanted <= count; the difference is the sum of `offered`. */
  count: number;
  queued: QueueFields;
  /** Tasks in unanswered offers, or launched since the request was last stated, by agent. */
  readonly offered: Map<string, number>;
  /** The number of its tasks in `QueueUser.held`: those that run or are offered; 0 for a service. */
  charged: number;
  /** Its `surplus` as that is counted in `QueueUser.held`. */
  chargedSurplus: ReadonlyMap<string, number> | null;
}

export interface QueueUser {
  /** The number of its records, at least 1. */
  records: number;
  /** What its tasks hold, except services, in thousandths by name. */
  readonly held: Map<string, number>;
  /** When one of its tasks was last offered, or has ended. */
  servedMs: number;
}

export interface Queue {
  /** The same records, by id and by serial number. */
  readonly byId: Map<string, QueuedRecord>;
  readonly bySerial: Map<number, QueuedRecord>;
  readonly users: Map<string, QueueUser>;
  /** What the running tasks of its services use, by name. */
  readonly services: Map<string, number>;
  /** Agents that all requests avoid, each with the reason. */
  failing: ReadonlyMap<string, string>;
  /** The client as the entries of the scheduler assume it. */
  isActive: boolean;
  capabilities: ReadonlySet<string>;
}

export class QueueTable {
  readonly byClient = new Map<Client, Queue>();
  /** Records that want tasks or keep a place, of active clients. Complete when `changed` is empty. */
  readonly waiting = new Set<QueuedRecord>();
  /** Records that were added, changed or removed since the last run. */
  readonly changed = new Set<QueuedRecord>();
  /** Those of `waiting` that keep a place. */
  readonly keepers = new Set<QueuedRecord>();
  /** What the running tasks of services use, by agent and name. */
  readonly services = new Map<string, Map<string, number>>();
  /** For each fixed port, the number of records that name it. */
  readonly fixedPorts = new Map<number, number>();
}

export function isQueued(record: RequestRecord): record is QueuedRecord {
  return 'queued' in record;
}

export function keepsPlace({ queued }: QueuedRecord): boolean {
  return queued.keptOn.length + queued.endedOn.length > 0;
}

/** Higher tiers come first in a role: by priority, then services. */
export function tierOf(record: RequestRecord): number {
  return 2 * (record.priority ?? 0) + Number(isQueued(record) && record.queued.isService);
}

/** The numbers of its tasks that run or are offered, for a service or with `maxPerAgent`. */
export function tasksByAgent({ offered, queued }: QueuedRecord): Map<string, number> {
  const tasks = new Map(offered);
  for (const agentId of queued.runningOn) tasks.set(agentId, (tasks.get(agentId) ?? 0) + 1);
  return tasks;
}

/** The request of a task. Tasks are named after it: `ID.N`. */
export function requestOfTask(taskName: string): string {
  return taskName.slice(0, taskName.lastIndexOf('.'));
}

/** Adds amounts so many times. Names with a sum of 0 are removed. */
export function addTimes(sum: Map<string, number>, amounts: ReadonlyMap<string, number>, times: number): void {
  for (const [name, amount] of amounts) {
    const total = (sum.get(name) ?? 0) + times * amount;
    if (total === 0) sum.delete(name);
    else sum.set(name, total);
  }
}
