/**
 * The clients of an allocator, in columns by client number. The columns hold the fields that every offer and decline
 * uses. Client objects are scattered over the heap, so reading them would cause a CPU cache miss for each offer.
 */
import { grown } from '../engine/grown.js';
import { NodeState } from '../engine/opcodes.js';
import type { Client, FrameworkRecord } from '../model.js';

export class ClientColumns {
  /** The client objects by number. A free number has none. */
  readonly records: (Client | undefined)[] = [];
  readonly frameworkIds: string[] = [];
  readonly roles: string[] = [];
  /** 1 if the client is active and states no demand. */
  takesAll = new Uint8Array(0);
  /** 1 if the client is active and has no gang in its demand. Counting its returns then needs no ledger. */
  mayDefer = new Uint8Array(0);
  private active = new Uint8Array(0);
  /** For each client, the first entry in its chain of filters (or -1), and the number of its live filters. */
  firstFilter = new Int32Array(0);
  filters = new Int32Array(0);

  /** REQUIRES: a former client with this number left no filter. */
  add(client: Client): void {
    const { index } = client;
    if (index >= this.takesAll.length) {
      const size = Math.max(64, 2 * index);
      this.takesAll = grown(Uint8Array, this.takesAll, size);
      this.mayDefer = grown(Uint8Array, this.mayDefer, size);
      this.active = grown(Uint8Array, this.active, size);
      this.firstFilter = grown(Int32Array, this.firstFilter, size);
      this.filters = grown(Int32Array, this.filters, size);
    }
    this.records[index] = client;
    this.frameworkIds[index] = client.framework.id;
    this.roles[index] = client.role.name;
    this.firstFilter[index] = -1;
  }

  /**
   * Whether a client has these names. `Object.is` is used because `===` reads the strings, which misses the CPU cache.
   */
  hasNames(index: number, frameworkId: string, role: string): boolean {
    return Object.is(this.frameworkIds[index], frameworkId) && Object.is(this.roles[index], role);
  }

  /** The number of the framework's client in a role, or -1. */
  indexOf({ clients, usualClient }: FrameworkRecord, role: string): number {
    return usualClient >= 0 && Object.is(this.roles[usualClient], role)
      ? usualClient
      : (clients.get(role)?.index ?? -1);
  }

  of(framework: FrameworkRecord, role: string): Client | undefined {
    const index = this.indexOf(framework, role);
    return index < 0 ? undefined : this.records[index];
  }

  /** Updates the flags. Call it when a client is activated or deactivated, or its demand changes. */
  refresh({ index, node, demand }: Client): void {
    this.active[index] = node.state === NodeState.ACTIVE ? 1 : 0;
    this.takesAll[index] = demand === null ? this.active[index] : 0;
    this.mayDefer[index] = demand?.some(({ gang }) => gang === true) === true ? 0 : this.active[index];
  }

  /** Whether the client's framework is subscribed to its role. An active client is, which saves reading the roles. */
  isSubscribed(client: Client): boolean {
    const isActive = this.active[client.index] === 1 && this.records[client.index] === client;
    return isActive || client.framework.roles.has(client.role.name);
  }

  /** False only if the client has no filter; filters that have ended may count. */
  mayHaveFilters({ index }: Client): boolean {
    return this.firstFilter[index]! >= 0;
  }
}
