/** Random choices that are a function of a seed. */
import { createHash } from 'node:crypto';

export class Random {
  private draws = 0;

  constructor(private readonly seed: number | string) {}

  below(limit: number): number {
    return createHash('sha256').update(`${this.seed}/${this.draws++}`).digest().readUInt32BE() % limit;
  }

  oneIn(count: number): boolean {
    return this.below(count) === 0;
  }

  pick<T>(items: readonly T[]): T {
    return items[this.below(items.length)]!;
  }

  shuffled<T>(items: readonly T[]): T[] {
    const rest = [...items];
    return items.flatMap(() => rest.splice(this.below(rest.length), 1));
  }
}
