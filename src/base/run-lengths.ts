/** Lists with a number for each machine of a job, in the notation of batch systems. */

/** `2(x3),1` for 2, 2, 2, 1. */
export function printCounts(counts: readonly (number | string)[]): string {
  const runs: { count: number | string; times: number }[] = [];
  for (const count of counts) {
    const last = runs.at(-1);
    if (last?.count === count) last.times++;
    else runs.push({ count, times: 1 });
  }
  return runs.map(({ count, times }) => (times === 1 ? count : `${count}(x${times})`)).join(',');
}

/** The reverse of `printCounts`; null for any other text. */
export function readCounts(text: string): number[] | null {
  const runs = text.split(',').map((run) => /^(\d{1,9})(?:\(x(\d{1,4})\))?$/.exec(run));
  if (runs.includes(null)) return null;

  return runs.flatMap((run) => new Array<number>(Number(run![2] ?? 1)).fill(Number(run![1])));
}
