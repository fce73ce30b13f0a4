/**
 * Holdings: for each agent, the clients that hold resources there, and the value that each one holds, oldest first.
 * Twin of native/core/holdings.
 *
 * The table does not count references to the values; its caller does.
 */
import { AgentLists } from './agent-lists.js';
import { grown } from './grown.js';

/**
 * Takes the place of the client in a holding of a framework that an agent has reported, but that is not a client yet.
 * An agent may have several such holdings.
 */
export const UNCLAIMED = -1;

/** A holding has two integers: the client and the value. */
const WIDTH = 2;
const VALUE = 1;

export class HoldingTable {
  private readonly lists = new AgentLists(WIDTH);
  /** For each client, the number of agents on which it holds something. */
  private agentCounts = new Int32Array(0);

  /** Makes room for all agent ids below `capacity`. */
  reserve(capacity: number): void {
    this.lists.reserve(capacity);
  }

  /** The number of holdings on an agent. A holding's place is its index among them. */
  count(agent: number): number {
    return this.lists.count(agent);
  }

  agentCount(client: number): number {
    return client < this.agentCounts.length ? this.agentCounts[client]! : 0;
  }

  client(agent: number, place: number): number {
    return this.lists.cells[this.lists.entry(agent, place)]!;
  }

  value(agent: number, place: number): number {
    return this.lists.cells[this.lists.entry(agent, place) + VALUE]!;
  }

  setValue(agent: number, place: number, value: number): void {
    this.lists.cells[this.lists.entry(agent, place) + VALUE] = value;
  }

  /** The place of a client's holding; -1 if it has none. */
  find(agent: number, client: number): number {
    return this.lists.find(agent, client);
  }

  append(agent: number, client: number, value: number): void {
    const entry = this.lists.append(agent);
    this.lists.cells[entry] = client;
    this.lists.cells[entry + VALUE] = value;
    if (client === UNCLAIMED) return;

    if (client >= this.agentCounts.length) this.agentCounts = grown(Int32Array, this.agentCounts, 2 * client + 32);
    this.agentCounts[client]!++;
  }

  remove(agent: number, place: number): void {
    const client = this.client(agent, place);
    if (client !== UNCLAIMED) this.agentCounts[client]!--;
    this.lists.remove(agent, place);
  }
}
