/** A bounded list that evicts its oldest items. */
export class History<T extends { readonly id: string }> {
  private readonly items: T[] = [];
  private next = 0;
  /**
   * The ids of the items, so that `remove` can skip absent ids without a search; null until `remove` needs them.
   * Evicting an item leaves its id in the set, so the set is reset to null once it exceeds twice the capacity.
   */
  private ids: Set<string> | null = null;

  constructor(readonly capacity: number) {}

  add(item: T): void {
    if (this.capacity === 0) return;
    this.items[this.next] = item;
    this.next = this.next + 1 === this.capacity ? 0 : this.next + 1;
    if (this.ids !== null && this.ids.add(item.id).size > 2 * this.capacity) this.ids = null;
  }

  get size(): number {
    return this.items.length;
  }

  /** All items, oldest first. */
  toArray(): T[] {
    const { items, next } = this;
    return items.slice(next).concat(items.slice(0, next));
  }

  /** Removes the items with this id. */
  remove(id: string): void {
    this.ids ??= new Set(this.items.map((item) => item.id));
    if (this.ids.delete(id)) this.replace(this.toArray().filter((item) => item.id !== id));
  }

  /** Replaces all items; the oldest comes first. */
  replace(items: readonly T[]): void {
    this.items.length = 0;
    this.next = 0;
    for (const item of items) this.add(item);
  }
}

/** Evicts the oldest entries until at most `most` are left. */
export function evictOldest<K>(entries: Map<K, unknown> | Set<K>, most: number): void {
  for (const key of entries.keys()) {
    if (entries.size <= most) return;
    entries.delete(key);
  }
}
