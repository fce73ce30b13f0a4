/** A bounded list that evicts its oldest items. */
export class History<T> {
  private readonly items: (T | undefined)[] = [];
  private next = 0;

  constructor(readonly capacity: number) {}

  add(item: T): void {
    if (this.capacity === 0) return;
    this.items[this.next] = item;
    this.next = this.next + 1 === this.capacity ? 0 : this.next + 1;
  }

  get size(): number {
    return this.items.length;
  }

  /** Oldest first. */
  toArray(): T[] {
    const { items, next } = this;
    const out: T[] = [];
    for (let i = 0; i < items.length; i++) {
      const item = items[(next + i) % items.length];
      if (item !== undefined) out.push(item);
    }
    return out;
  }

  /** Removes the items that match. */
  remove(predicate: (item: T) => boolean): void {
    if (!this.items.some((item) => item !== undefined && predicate(item))) return;
    this.replace(this.toArray().filter((item) => !predicate(item)));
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
