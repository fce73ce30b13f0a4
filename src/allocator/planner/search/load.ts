/** What is free on an agent, or in one of its pools, and what is in use. */

/**
 * The amount of each kind that is free now, then one use after the other. Uses without end and quota may be left out.
 * It is one array, because a new time line reads 100,000 uses, and most of that time is spent waiting for memory.
 */
export type Load = number[];

/** The places of the end, the quota and the first amount in the numbers of a use. */
export const USE = { END: 0, QUOTA: 1, AMOUNTS: 2 } as const;

export const NO_QUOTA = -1;

/** `endMs` is the latest end; Infinity: unknown. */
export function addUse(load: Load, amounts: readonly number[], endMs: number, quota = NO_QUOTA): void {
  load.push(endMs, quota);
  for (const amount of amounts) load.push(amount);
}

/** The amount of a kind that is in use now, and free again at this time. */
export function endingBy(load: Load, kinds: number, kind: number, atMs: number): number {
  let sum = 0;
  for (let at = kinds; at < load.length; at += USE.AMOUNTS + kinds) {
    if (load[at + USE.END]! <= atMs) sum += load[at + USE.AMOUNTS + kind]!;
  }
  return sum;
}
