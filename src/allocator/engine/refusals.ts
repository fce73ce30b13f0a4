/**
 * Refusals: resources that clients declined on an agent. Twin of native/core/refusals.
 *
 * A refusal has an agent, a value, and the filters of the clients that declined exactly that value. The refusal blocks
 * an offer to one of these clients if its value contains the offer. It exists as long as it has a filter. The engine
 * never ends a filter by itself; the caller does.
 *
 * The entries in an agent's list have all that is needed to rule out most refusals, so a search rarely reads anything
 * else.
 */
import { AgentLists } from './agent-lists.js';
import { ClientSets } from './client-sets.js';
import { grown } from './grown.js';
import type { ValueStore } from './values.js';

const NONE = -1;

/** An entry in an agent's list has four integers. The first is the number of the refusal. */
const WIDTH = 4;
const VALUE = 1;
const HASH = 2;
/**
 * A bit mask for a quick test: the bit `client % 32` is set for each client that has ever had a filter in the refusal.
 */
const CLIENT_BITS = 3;

export class RefusalTable {
  private readonly lists = new AgentLists(WIDTH);
  /** The agent of each refusal; -1 if the number is free. */
  private agents = new Int32Array(0);
  /** One more than the highest refusal number so far. */
  private size = 0;
  private readonly freeNumbers: number[] = [];
  private readonly clients = new ClientSets();

  constructor(private readonly values: ValueStore) {}

  /** Makes room for all agent ids below `capacity`. */
  reserve(capacity: number): void {
    this.lists.reserve(capacity);
  }

  exists(refusal: number): boolean {
    return refusal >= 0 && refusal < this.size && this.agents[refusal] !== NONE;
  }

  agentOf(refusal: number): number {
    return this.agents[refusal]!;
  }

  placeOf(refusal: number): number {
    return this.lists.find(this.agentOf(refusal), refusal);
  }

  /** The number of refusals on an agent. A refusal's place is its index among them. */
  count(agent: number): number {
    return this.lists.count(agent);
  }

  number(agent: number, place: number): number {
    return this.lists.cells[this.lists.entry(agent, place)]!;
  }

  value(agent: number, place: number): number {
    return this.lists.cells[this.lists.entry(agent, place) + VALUE]!;
  }

  isRefusedBy(agent: number, place: number, client: number): boolean {
    const { cells } = this.lists;
    const entry = this.lists.entry(agent, place);
    return (cells[entry + CLIENT_BITS]! & (1 << client)) !== 0 && this.clients.has(cells[entry]!, client);
  }

  /**
   * Adds a filter for a value that the client has declined on the agent. Returns the number of the filter's refusal.
   */
  addFilter(client: number, agent: number, value: number): number {
    const entry = this.entryFor(agent, value);
    const { cells } = this.lists;
    cells[entry + CLIENT_BITS]! |= 1 << client;
    this.clients.add(cells[entry]!, client);
    return cells[entry]!;
  }

  /** Ends one filter of the client. Returns false if the client has no filter in this refusal. */
  endFilter(refusal: number, client: number): boolean {
    if (!this.clients.has(refusal, client)) return false;

    this.clients.remove(refusal, client);
    if (this.clients.isEmpty(refusal)) this.remove(refusal);
    return true;
  }

  /** Returns the entry of the agent's refusal with this value, and creates the refusal if there is none. */
  private entryFor(agent: number, value: number): number {
    const { lists, values } = this;
    const hash = values.hash(value);
    for (let place = lists.count(agent) - 1; place >= 0; place--) {
      const entry = lists.entry(agent, place);
      if (lists.cells[entry + HASH] === hash && values.isSame(lists.cells[entry + VALUE]!, value)) return entry;
    }

    const entry = lists.append(agent);
    const { cells } = lists;
    cells[entry] = this.takeNumber(agent);
    cells[entry + VALUE] = values.keep(value);
    cells[entry + HASH] = hash;
    cells[entry + CLIENT_BITS] = 0;
    return entry;
  }

  private takeNumber(agent: number): number {
    const refusal = this.freeNumbers.pop() ?? this.size++;
    if (refusal === this.agents.length) {
      this.agents = grown(Int32Array, this.agents, Math.max(16, 2 * refusal));
      this.clients.reserve(this.agents.length);
    }

    this.agents[refusal] = agent;
    return refusal;
  }

  private remove(refusal: number): void {
    const agent = this.agentOf(refusal);
    const place = this.placeOf(refusal);
    this.values.drop(this.value(agent, place));
    this.lists.remove(agent, place);

    this.clients.clear(refusal);
    this.agents[refusal] = NONE;
    this.freeNumbers.push(refusal);
  }
}
