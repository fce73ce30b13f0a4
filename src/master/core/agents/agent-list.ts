/**
 * The tasks or the offers of an agent, in insertion order. It is an intrusive doubly linked list: a Set would allocate a
 * new table after every few changes, and in the old generation.
 */

/** The pointers inside an item. Only `AgentList` changes them. An item is in one list at most. */
export interface Listed<T> {
  previousOnAgent: T | null;
  nextOnAgent: T | null;
}

export class AgentList<T extends Listed<T>> implements Iterable<T> {
  size = 0;
  private first: T | null = null;
  private last: T | null = null;

  add(item: T): void {
    item.previousOnAgent = this.last;
    if (this.last === null) this.first = item;
    else this.last.nextOnAgent = item;
    this.last = item;
    this.size++;
  }

  /** Removes an item, and returns whether it was in this list. REQUIRES: the item is not in another list. */
  delete(item: T): boolean {
    const { previousOnAgent: previous, nextOnAgent: next } = item;
    if (previous === null && this.first !== item) return false;
    if (previous === null) this.first = next;
    else previous.nextOnAgent = next;
    if (next === null) this.last = previous;
    else next.previousOnAgent = previous;
    item.previousOnAgent = null;
    item.nextOnAgent = null;
    this.size--;
    return true;
  }

  /** Whether the item is in this list. Takes linear time. */
  has(item: T): boolean {
    let other = this.first;
    while (other !== null && other !== item) other = other.nextOnAgent;
    return other !== null;
  }

  /** Iterates over a copy, so items may be removed meanwhile. */
  [Symbol.iterator](): Iterator<T> {
    const items: T[] = [];
    for (let item = this.first; item !== null; item = item.nextOnAgent) items.push(item);
    return items.values();
  }
}
