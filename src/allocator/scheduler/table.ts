/**
 * The scheduler in the allocator's state. The rest of the allocator only reports changes here; without jobs or stated
 * durations, these calls do next to nothing.
 */
import type { Quantities } from '../../resources/quantities.js';
import type { Resources } from '../../resources/resources.js';
import type { Client } from '../model.js';
import type { TreeNode } from '../roles/sorter-tree.js';
import type { ClaimSnapshot } from '../snapshot/snapshot-format.js';
import type { Board, Gpu, Lane, Shape } from './model.js';
import { QueueTable } from './requests/records.js';

/** A part of a client's holding on an agent that ends at a known time. */
export interface KnownEnd {
  readonly client: Client;
  readonly endMs: number;
  /** It is only expected: no limit enforces it. */
  readonly isEstimate: boolean;
  /** By pool and name (pools.ts). */
  amounts: Quantities;
}

/** A promised start of a request in a queue, in terms that outlast the master. */
export interface PromisedStart {
  readonly frameworkId: string;
  readonly role: string;
  readonly request: string;
  /** Distinguishes the request from a later one with the same id. */
  readonly sinceMs: number;
  readonly fromMs: number;
  readonly parts: readonly { readonly agentId: string; readonly tasks: number }[];
}

export interface RecoveredPromise {
  readonly promise: PromisedStart;
  /** Until when its request, and its agents, are waited for. */
  readonly requestByMs: number;
  readonly agentsByMs: number;
  hasClaim: boolean;
}

export class SchedulerTable {
  /** Clients with a request that states a duration, or with a queue. */
  readonly clients = new Set<Client>();
  /** Those of them whose stated requests all have a duration. */
  readonly onlyPlanned = new Set<Client>();
  /** Those of them that have changed since the last pass, or have offer filters, which may end. */
  readonly changedClients = new Set<Client>();
  /** The indexes of agents that have changed since the last pass; empty without a board. */
  readonly changedAgents = new Set<number>();
  /** By the index of a registered agent. No list is empty, and each end is finite and has amounts. */
  readonly ends = new Map<number, KnownEnd[]>();
  /** Free resources that the engine does not see because claims keep them, by the index of the agent; never empty. */
  readonly withheld = new Map<number, Resources>();
  /** The GPUs of the agents that have several models, by the index of the agent. */
  readonly gpus = new Map<number, readonly Gpu[]>();
  /** Roles that get no new promise before a time, by name. */
  readonly cooldowns = new Map<string, number>();
  /** The agents on which clients have launched tasks with offers of the cycle, since the last complete pass. */
  readonly launches = new Map<Client, Set<number>>();
  readonly queues = new QueueTable();
  /** Null until a request waits, and again some time after the last one. */
  board: Board | null = null;
  /** What the last pass has returned as not fitting. Passes are far more frequent than checks for preemption. */
  unfit: readonly Lane[] = [];
  /** Whether the next check could find that such work may preempt; null without preemption. */
  mayPreempt: ((shape: Shape) => boolean) | null = null;
  /** During a master's run: the amounts of the open offers of each node of the sorters (pass/open-offers.ts). */
  openOffers: Map<TreeNode, Map<string, number>> | null = null;
  /** The claims while there is no board. */
  savedClaims: readonly ClaimSnapshot[] = [];
  /** The promises of the former leader that are no ordinary claims yet. */
  readonly recovered = new Set<RecoveredPromise>();
  /** Whether quotas, reservations or failing agents have changed since the last pass. */
  isOutdated = false;
  /** Whether anything has changed since the last pass. */
  isStale = false;
  /** The time of the last pass, and of the last one that renewed `searchesLeft`; null: there was none. */
  passedMs: number | null = null;
  renewedMs: number | null = null;
  /** How many more requests are tried for a promise in this allocation interval. */
  searchesLeft = 0;
  nextSerial = 1;

  /** An agent has changed, was added or was removed. */
  touchAgent(index: number): void {
    this.isStale = true;
    if (this.board !== null) this.changedAgents.add(index);
  }

  /** As `touchAgent` for the agents in a part of a list. */
  touchAgents(indexes: ArrayLike<number>, start: number, end: number): void {
    if (start < end) this.isStale = true;
    if (this.board === null) return;

    for (let at = start; at < end; at++) this.changedAgents.add(indexes[at]!);
  }

  /** Demand, activity or filters of a client have changed. */
  touchClient(client: Client): void {
    if (!this.clients.has(client)) return;

    this.isStale = true;
    this.changedClients.add(client);
  }

  /** A client has launched a task, which may have overtaken waiting requests. */
  noteLaunch(client: Client, index: number): void {
    if (this.queues.byClient.has(client) || this.onlyPlanned.has(client)) return;

    this.isStale = true;
    this.launches.set(client, (this.launches.get(client) ?? new Set<number>()).add(index));
  }

  /** An agent is removed. */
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
