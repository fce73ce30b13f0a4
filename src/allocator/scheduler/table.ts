/**
 * The scheduler's part of the allocator's state. The rest of the allocator only reports changes to this table, which
 * costs almost nothing while there are no jobs and no requests with a duration.
 */
import type { Quantities } from '../../resources/quantities.js';
import type { Resources } from '../../resources/resources.js';
import type { Client } from '../model.js';
import type { TreeNode } from '../roles/sorter-tree.js';
import type { ClaimSnapshot } from '../snapshot/snapshot-format.js';
import type { SchedulerCache, Gpu, TaskClass, Shape } from './model.js';
import { QueueTable } from './requests/records.js';

/** Resources that a client holds on an agent, and that become free at a known time. */
export interface KnownEnd {
  readonly client: Client;
  readonly endMs: number;
  /** True if `endMs` is a guess, false if a time limit enforces it. */
  readonly isEstimate: boolean;
  /** The amounts by pool and resource name (`keyOf` in cluster/pools.ts). */
  amounts: Quantities;
}

/**
 * The stored form of a promised start. It refers to the request and its agents by ids that stay valid after a failover.
 */
export interface PromisedStart {
  readonly frameworkId: string;
  readonly role: string;
  readonly request: string;
  /** When the request began to wait. This distinguishes it from a later request with the same id. */
  readonly sinceMs: number;
  readonly fromMs: number;
  readonly parts: readonly { readonly agentId: string; readonly tasks: number }[];
}

export interface RecoveredPromise {
  readonly promise: PromisedStart;
  /** The deadline for the request to be submitted to the new leader. */
  readonly requestByMs: number;
  /** The deadline for the promised agents to reregister. */
  readonly agentsByMs: number;
  hasClaim: boolean;
}

export class SchedulerTable {
  /** The clients that the scheduler serves: each has a job queue, or has stated a request with a duration. */
  readonly clients = new Set<Client>();
  /**
   * The clients that only the scheduler serves, because all their stated requests have a duration. The allocation cycle
   * offers them nothing.
   */
  readonly onlyPlanned = new Set<Client>();
  /** The `clients` that the next pass must read again: they have changed, or have offer filters that may expire. */
  readonly changedClients = new Set<Client>();
  /** The indexes of the agents that have changed since the last pass. They are tracked only while a cache exists. */
  readonly changedAgents = new Set<number>();
  /**
   * When resources in use become free, by agent index. Lists are never empty, and each element has a finite time and
   * some resources.
   */
  readonly ends = new Map<number, KnownEnd[]>();
  /** The claimed resources that are hidden from the engine, by agent index. No value is empty. */
  readonly withheld = new Map<number, Resources>();
  /** The GPUs of each agent that has several GPU models, by agent index. */
  readonly gpus = new Map<number, readonly Gpu[]>();
  /**
   * By role name: the time until which the role's requests get no new promised start. This pause follows a claim that
   * let a request start ahead of a framework with a lower or equal share.
   */
  readonly cooldowns = new Map<string, number>();
  /**
   * The agents on which each competing framework has launched tasks since the last complete pass. This shows whether a
   * framework has overtaken a waiting request.
   */
  readonly launches = new Map<Client, Set<number>>();
  readonly queues = new QueueTable();
  /** Built when the first request waits, and dropped once no request has waited for a minute. */
  cache: SchedulerCache | null = null;
  /** The task classes that did not fit in the last pass. They are kept for preemption, which runs less often. */
  unfit: readonly TaskClass[] = [];
  /** Whether tasks of this shape might be allowed to preempt others; null if preemption is off. */
  mayPreempt: ((shape: Shape) => boolean) | null = null;
  /**
   * The resources in unanswered offers, for each role and client (pass/open-offers.ts). Null except during an
   * allocation run of the master.
   */
  openOffers: Map<TreeNode, Map<string, number>> | null = null;
  /** The claims to restore when the cache is next built. */
  savedClaims: readonly ClaimSnapshot[] = [];
  /**
   * The previous leader's promised starts whose request has yet to be resubmitted, or whose agents have yet to
   * reregister.
   */
  readonly recovered = new Set<RecoveredPromise>();
  /** Whether quotas, reservations or failing agents have changed since the last pass. */
  isOutdated = false;
  /** Whether anything has changed since the last pass. */
  isStale = false;
  /** When the last pass ran; null before the first pass. */
  passedMs: number | null = null;
  /** When `searchesLeft` was last refilled; null before the first refill. */
  renewedMs: number | null = null;
  /** How many more searches for a promised start may run in this allocation interval. This bounds their CPU time. */
  searchesLeft = 0;
  nextSerial = 1;

  /** Records that an agent has changed, was added or was removed. */
  touchAgent(index: number): void {
    this.isStale = true;
    if (this.cache !== null) this.changedAgents.add(index);
  }

  /** Calls `touchAgent` for `indexes[start]` to `indexes[end - 1]`. */
  touchAgents(indexes: ArrayLike<number>, start: number, end: number): void {
    if (start < end) this.isStale = true;
    if (this.cache === null) return;

    for (let at = start; at < end; at++) this.changedAgents.add(indexes[at]!);
  }

  /** Records that a client's demand or offer filters have changed, or that it became active or inactive. */
  touchClient(client: Client): void {
    if (!this.clients.has(client)) return;

    this.isStale = true;
    this.changedClients.add(client);
  }

  /** Records that a client has launched a task on an agent. The task may have overtaken waiting requests. */
  noteLaunch(client: Client, index: number): void {
    if (this.queues.byClient.has(client) || this.onlyPlanned.has(client)) return;

    this.isStale = true;
    this.launches.set(client, (this.launches.get(client) ?? new Set<number>()).add(index));
  }

  /** Drops all records of an agent that was removed. */
  forget(index: number): void {
    this.touchAgent(index);
    this.ends.delete(index);
    this.gpus.delete(index);
    this.withheld.delete(index);
  }

  outdate(): void {
    this.isStale = true;
    this.isOutdated = true;
  }
}
