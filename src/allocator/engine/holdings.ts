/**
 * Holdings: for each agent, the clients that hold resources there, and the value that each one holds, oldest first.
 * Twin of native/core/holdings.
 *
 * Most offers are declined before anything reads the holdings of their agent. So the latest grant on an agent is
 * **pending**: it stays outside the agent's list until `count`, `find` or `agentCount` is called.
 *
 * The table has a reference to each of its values. Only the ledger changes it.
 */
import { AgentLists } from './agent-lists.js';
import { AgentSet } from './agent-set.js';
import { grown } from './grown.js';
import { EMPTY, type ValueStore } from './values.js';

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
  /** The pending grant of each agent, in the form of a holding, and the agents that have one. */
  private grants = new Int32Array(0);
  private readonly granted = new AgentSet();
  /** For each client, the number of agents in whose lists it has a holding. */
  private agentCounts = new Int32Array(0);

  constructor(private readonly values: ValueStore) {}

  /** Makes room for all agent ids below `capacity`. */
  reserve(capacity: number): void {
    this.lists.reserve(capacity);
    if (capacity * WIDTH > this.grants.length) this.grants = grown(Int32Array, this.grants, capacity * WIDTH);
  }

  /** The number of holdings on an agent. A holding's place is its index among them. */
  count(agent: number): number {
    this.settle(agent);
    return this.lists.count(agent);
  }

  agentCount(client: number): number {
    if (this.granted.size > 0) for (const agent of this.granted.members()) this.settle(agent);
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
    this.settle(agent);
    return this.lists.find(agent, client);
  }

  /** Adds a value to the client's holding, as the agent's pending grant. REQUIRES: the value is not empty. */
  add(agent: number, client: number, value: number): void {
    this.settle(agent);
    this.grants[agent * WIDTH] = client;
    this.grants[agent * WIDTH + VALUE] = this.values.keep(value);
    this.granted.add(agent);
  }

  /** The client's pending value on the agent; `EMPTY` if it has none. */
  pending(agent: number, client: number): number {
    return this.grants[agent * WIDTH] === client ? this.grants[agent * WIDTH + VALUE]! : EMPTY;
  }

  /** Removes the pending value, and gives its reference to the caller. */
  takePending(agent: number): number {
    const value = this.grants[agent * WIDTH + VALUE]!;
    this.grants[agent * WIDTH + VALUE] = EMPTY;
    this.granted.delete(agent);
    return value;
  }

  remove(agent: number, place: number): void {
    const client = this.client(agent, place);
    if (client !== UNCLAIMED) this.agentCounts[client]!--;
    this.values.drop(this.value(agent, place));
    this.lists.remove(agent, place);
  }

  private settle(agent: number): void {
    const at = agent * WIDTH;
    if (this.grants[at + VALUE] !== EMPTY) this.enter(agent, this.grants[at]!, this.takePending(agent));
  }

  /** Enters a value in the agent's list, and takes over the caller's reference to it. */
  private enter(agent: number, client: number, added: number): void {
    const { lists, values } = this;
    const place = client === UNCLAIMED ? -1 : lists.find(agent, client);
    if (place >= 0) {
      const before = this.value(agent, place);
      this.setValue(agent, place, values.plus(before, added));
      values.drop(before);
      return values.drop(added);
    }

    const entry = lists.append(agent);
    lists.cells[entry] = client;
    lists.cells[entry + VALUE] = added;
    if (client === UNCLAIMED) return;

    if (client >= this.agentCounts.length) this.agentCounts = grown(Int32Array, this.agentCounts, 2 * client + 32);
    this.agentCounts[client]!++;
  }
}
