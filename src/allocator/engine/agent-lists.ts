/**
 * A list for each agent, whose entries consist of a few integers. Twin of native/core/agent_lists.
 *
 * Each list is stored in one block of memory, so a search reads few cache lines. Entries keep the order in which they
 * were appended. The index of an entry in its list is called its place.
 */
import { BlockArena, sizeClassOf } from './block-arena.js';
import { grown } from './grown.js';

/** Each list has three integers in `lists`: the start of its block, its number of entries, and its capacity. */
const LIST = 3;
const COUNT = 1;
/** The number of entries that fit into the list's block; 0 if the list has no block. */
const ROOM = 2;

/** The number of integers in the smallest block. Most lists would outgrow a smaller one. */
const SMALLEST_BLOCK = 4;

export class AgentLists {
  private lists = new Int32Array(0);
  private readonly arena = new BlockArena(Int32Array);

  /** `width` is the number of integers in an entry. It must be a power of two up to `SMALLEST_BLOCK`. */
  constructor(private readonly width: number) {}

  /** The array with all entries. It may move whenever a list changes its length. */
  get cells(): Int32Array {
    return this.arena.cells;
  }

  /** Adds an empty list for each new agent id below `capacity`. */
  reserve(capacity: number): void {
    if (capacity * LIST > this.lists.length) this.lists = grown(Int32Array, this.lists, capacity * LIST);
  }

  /** The number of entries in the agent's list. */
  count(agent: number): number {
    return this.lists[agent * LIST + COUNT]!;
  }

  /** The position of an entry in `cells`. */
  entry(agent: number, place: number): number {
    return this.lists[agent * LIST]! + place * this.width;
  }

  /** The place of the agent's newest entry whose first integer is `key`; -1 if there is none. */
  find(agent: number, key: number): number {
    const { cells, width } = this;
    const block = this.entry(agent, 0);
    let place = this.count(agent) - 1;
    while (place >= 0 && cells[block + place * width] !== key) place--;
    return place;
  }

  /** Appends an entry to the agent's list, and returns its position in `cells`. The caller fills the entry. */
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
    const newRoom = count === 0 ? 0 : 1 << sizeClassOf(Math.max(count, SMALLEST_BLOCK / width));
    const to = count === 0 ? 0 : arena.take(newRoom * width);
    const { cells } = arena;
    for (let at = 0, end = Math.min(before, count) * width; at < end; at++) cells[to + at] = cells[from + at]!;

    if (room > 0) arena.giveBack(from, room * width);
    lists[agent * LIST] = to;
    lists[agent * LIST + ROOM] = newRoom;
  }
}
