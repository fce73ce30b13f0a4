/**
 * A list for each agent, whose entries are a few integers. Twin of native/core/agent_lists. A list is one block, so a
 * search reads few cache lines. Entries keep the order in which they were appended.
 */
import { BlockArena, sizeClassOf } from './block-arena.js';
import { grown } from './grown.js';

/** The fields of a list: its block, and its number of entries. */
const LIST = 3;
const COUNT = 1;
/** The entries that fit into the block; 0: there is none. */
const ROOM = 2;

export class AgentLists {
  private lists = new Int32Array(0);
  private readonly arena = new BlockArena(Int32Array);

  /** `width`: the cells of an entry, a power of two. */
  constructor(private readonly width: number) {}

  /** The array with all entries. It may move whenever a list changes its length. */
  get cells(): Int32Array {
    return this.arena.cells;
  }

  /** Adds empty lists for the agents below `capacity`. */
  reserve(capacity: number): void {
    if (capacity * LIST > this.lists.length) this.lists = grown(Int32Array, this.lists, capacity * LIST);
  }

  /** The number of an agent's entries. Their places are below it. */
  count(agent: number): number {
    return this.lists[agent * LIST + COUNT]!;
  }

  /** The position of an entry in `cells`. */
  entry(agent: number, place: number): number {
    return this.lists[agent * LIST]! + place * this.width;
  }

  /** The place of the newest entry that begins with this key; -1 if there is none. */
  find(agent: number, key: number): number {
    const { cells, width } = this;
    const block = this.entry(agent, 0);
    let place = this.count(agent) - 1;
    while (place >= 0 && cells[block + place * width] !== key) place--;
    return place;
  }

  /** Returns the position of the new entry, which the caller fills. */
  append(agent: number): number {
    const place = this.count(agent);
    this.resize(agent, place + 1);
    return this.entry(agent, place);
  }

  remove(agent: number, place: number): void {
    const { cells, width } = this;
    const last = this.count(agent) - 1;
    for (let at = this.entry(agent, place), end = this.entry(agent, last); at < end; at++)
      cells[at] = cells[at + width]!;
    this.resize(agent, last);
  }

  /**
   * Sets the number of entries. The list moves to another block if it outgrows its own, or fills less than a quarter of
   * it. So a list that gains and loses an entry in each round stays where it is.
   */
  private resize(agent: number, count: number): void {
    const { lists, arena, width } = this;
    const before = this.count(agent);
    const room = lists[agent * LIST + ROOM]!;
    lists[agent * LIST + COUNT] = count;
    if (count <= room && count >= room >> 2) return;

    const from = lists[agent * LIST]!;
    const to = count === 0 ? 0 : arena.take(count * width);
    const { cells } = arena;
    for (let at = 0, end = Math.min(before, count) * width; at < end; at++) cells[to + at] = cells[from + at]!;

    if (room > 0) arena.giveBack(from, room * width);
    lists[agent * LIST] = to;
    lists[agent * LIST + ROOM] = count === 0 ? 0 : 1 << sizeClassOf(count);
  }
}
