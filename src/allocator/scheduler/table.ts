/**
 * The scheduler's part of the allocator's state. Other allocator code merely notes here what has changed, and the next
 * pass acts on it. Noting a change costs almost nothing if there are no jobs and no requests with a duration.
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
  /**
   * The amounts, by resource name and section (unreserved, or reserved for a role). See `keyOf` in cluster/sections.ts.
   */
  amounts: Quantities;
}

/**
 * A start time that was promised to a waiting request, as it is stored for the next leader. It refers to the request
 * and the agents by their ids, which stay valid after a failover.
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
   * The clients (frameworks in a role) whose requests all have a duration. The scheduler places such requests itself,
   * so these clients get no ordinary offers from the allocation cycle.
   */
  readonly onlyPlanned = new Set<Client>();
  /** The `clients` that the next pass must read again: they have changed, or have offer filters that may expire. */
  readonly changedClients = new Set<Client>();
  /** The indexes of the agents that have changed since the last pass. They are tracked only while a cache exists. */
  readonly changedAgents = new Set<number>();
  /**
   * For each agent index: which resources in use become free, and when. Resources without a known end are not listed.
   * Elements with empty amounts are removed, and so are agents with an empty list.
   */
  readonly ends = new Map<number, KnownEnd[]>();
  /**
   * By agent index: the resources that are left out of ordinary offers, because waiting requests have claimed them. An
   * agent without such resources has no entry.
   */
  readonly withheld = new Map<number, Resources>();
  /** The GPUs of each agent that has several GPU models, by agent index. */
  readonly gpus = new Map<number, readonly Gpu[]>();
  /** The ids of the agents that have missed their latest ping (requests/agent-conditions.ts). */
  readonly silent = new Set<string>();
  /** The ids of the agents that are inactive only because their disk is nearly full. */
  readonly nearlyFull = new Set<string>();
  /**
   * For each role name: the time until which the role's requests get no new promises of a start time.
   *
   * This pause (a cooldown) restores fairness. It begins when a claim has let one of the role's requests start ahead of
   * a framework with a lower or equal share, and gives that framework time to catch up.
   */
  readonly cooldowns = new Map<string, number>();
  /**
   * For each framework that gets ordinary offers: the agents on which it has launched tasks since the last complete
   * pass. The scheduler checks these agents to see whether the framework has overtaken a waiting request.
   */
  readonly launches = new Map<Client, Set<number>>();
  readonly queues = new QueueTable();
  /** The scheduler's view of the agents and requests. Null until a request waits, and after a minute without any. */
  cache: SchedulerCache | null = null;
  /**
   * The task classes (groups of equivalent requests) that did not fit in the last pass. They are saved for the
   * preemption check, which runs less often than the scheduler and may free resources for them.
   */
  unfit: readonly TaskClass[] = [];
  /** Whether tasks with these requirements might be allowed to preempt other tasks; null if preemption is off. */
  mayPreempt: ((shape: Shape) => boolean) | null = null;
  /**
   * The resources in unanswered offers, for each role and client (pass/open-offers.ts). Null except during an
   * allocation run of the master.
   */
  openOffers: Map<TreeNode, Map<string, number>> | null = null;
  /** The claims to restore when the cache is next built. */
  savedClaims: readonly ClaimSnapshot[] = [];
  /**
   * The promises inherited from the previous leader whose claims are not fully restored yet. Each waits for its request
   * to be resubmitted, or for its agents to reregister.
   */
  readonly recovered = new Set<RecoveredPromise>();
  /** Whether quotas, reservations, failing agents or conditions of agents have changed since the last pass. */
  isOutdated = false;
  /** Whether anything has changed since the last pass. */
  isStale = false;
  /** When the last pass ran; null before the first pass. */
  passedMs: number | null = null;
  /** When `searchesLeft` was last refilled; null before the first refill. */
  renewedMs: number | null = null;
  /**
   * How many more times the scheduler may search for a start time to promise in the current allocation interval. These
   * searches are limited because they are costly.
   */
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

  /**
   * Records that a framework has launched a task on an agent. The next pass checks whether the launch overtook a
   * waiting request. Does nothing if the scheduler places all of this framework's tasks.
   */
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
