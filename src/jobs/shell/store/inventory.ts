/** The size and the last use of each object, for quotas and collection. It is rebuilt from a listing of the store. */
import { keyOf, type ListedObject, spaceOfKey } from '../../../platform/storage/objects/object-backend.js';

interface Entry {
  readonly bytes: number;
  readonly usedMs: number;
}

export class Inventory {
  private readonly entries = new Map<string, Entry>();
  private readonly totals = new Map<string | null, number>();

  /** `minUsedMs`: the listing lacks the uses that the former leader has seen. */
  constructor(listed: readonly ListedObject[], minUsedMs: number) {
    for (const { key, bytes, modifiedMs } of listed) {
      if (spaceOfKey(key) !== null) this.note(key, bytes, Math.max(modifiedMs, minUsedMs));
    }
  }

  bytesIn(space: string): number {
    return this.totals.get(space) ?? 0;
  }

  /** 0 for an unknown object. */
  bytesOf(key: string): number {
    return this.entries.get(key)?.bytes ?? 0;
  }

  note(key: string, bytes: number, usedMs: number): void {
    this.count(key, bytes - this.bytesOf(key));
    this.entries.set(key, { bytes, usedMs });
  }

  forget(key: string): void {
    this.count(key, -this.bytesOf(key));
    this.entries.delete(key);
  }

  isUnusedSince(key: string, sinceMs: number): boolean {
    return (this.entries.get(key)?.usedMs ?? Infinity) <= sinceMs;
  }

  /** The spaces that have an object, in an order that is the same for each leader. */
  spacesWith(digest: string): string[] {
    return [...this.totals.keys()]
      .flatMap((space) => (space !== null && this.entries.has(keyOf(space, digest)) ? [space] : []))
      .sort();
  }

  keys(): string[] {
    return [...this.entries.keys()];
  }

  private count(key: string, bytes: number): void {
    const space = spaceOfKey(key);
    this.totals.set(space, (this.totals.get(space) ?? 0) + bytes);
  }
}
