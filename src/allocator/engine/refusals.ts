/**
 * Refusals: resources that clients declined on an agent. Twin of native/core/refusals.
 *
 * A refusal has an agent, a value, and the filters of the clients that declined exactly that value. It blocks an offer
 * to one of these clients if its value contains the offer. It exists while it has a filter; the caller ends filters.
 *
 * The list of an agent has all that is needed to skip a refusal, so a search rarely reads anything else.
 */
import { AgentLists } from './agent-lists.js';
import { ClientSets } from './client-sets.js';
import { grown } from './grown.js';
import type { ValueStore } from './values.js';

const NONE = -1;

/** The cells of an entry in an agent's list. It begins with the number of the refusal. */
const WIDTH = 4;
const VALUE = 1;
const HASH = 2;
/** The bit `client % 32` of each client that has ever had a filter in the refusal. */
const CLIENT_BITS = 3;

export class RefusalTable {
  private readonly lists = new AgentLists(WIDTH);
  /** The agent of each refusal; -1 if the number is free. */
  private agents = new Int32Array(0);
  /** The numbers that were ever used are below it. */
  private size = 0;
  private readonly freeNumbers: number[] = [];
  private readonly clients = new ClientSets();

  constructor(private readonly values: ValueStore) {}

  /** Makes room for the agents below `capacity`. */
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

  /** The number of refusals on an agent. Their places are below it. */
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

  /** Adds a filter of the client, and returns its refusal. */
  addFilter(client: number, agent: number, value: number): number {
    const entry = this.entryFor(agent, value);
    const { cells } = this.lists;
    cells[entry + CLIENT_BITS]! |= 1 << client;
    this.clients.add(cells[entry]!, client);
    return cells[entry]!;
  }

  /** Ends one filter of the client; false if it has none in this refusal. */
  endFilter(refusal: number, client: number): boolean {
    if (!this.clients.has(refusal, client)) return false;

    this.clients.remove(refusal, client);
    if (this.clients.isEmpty(refusal)) this.remove(refusal);
    return true;
  }

  /** The entry of the agent's refusal with this value; a new one if there is none. */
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
