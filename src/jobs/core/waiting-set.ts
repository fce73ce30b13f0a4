/**
 * The instances that wait in one request, in the order of their arrival. Those whose launch is being stored stay in it,
 * and a large array has tens of thousands of them. So a search goes on where the last one has ended.
 */
export class WaitingSet<Item> extends Set<Item> {
  private rest: Iterator<Item, undefined> | null = null;
  private current: Item | undefined;

  /** REQUIRES: since the last `rewind`, no item has begun to match. An item that was deleted does not match. */
  first(matches: (item: Item) => boolean): Item | undefined {
    if (this.rest === null) {
      this.rest = this.values();
      this.current = this.rest.next().value;
    }

    while (this.current !== undefined && !matches(this.current)) this.current = this.rest.next().value;
    return this.current;
  }

  rewind(): void {
    this.rest = null;
  }
}
