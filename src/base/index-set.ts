/** Sets of indices of a job as text: `7`, `0-9`, `1,3,10-20:2`. */

export const MAX_INDICES = 100_000;

const PART = /^(\d{1,9})(?:-(\d{1,9})(?::(\d{1,9}))?)?$/;

export const INDICES_HINT = `write at most ${MAX_INDICES} indices, such as 7, 0-9 or 1,3,10-20:2`;

/** The indices in ascending order, each once. Null if the text is malformed, or lists more than `MAX_INDICES`. */
export function parseIndices(text: string): number[] | null {
  const indices = new Set<number>();
  let listed = 0;
  for (const part of text.split(',', MAX_INDICES + 1)) {
    const [, from, to = from, by = '1'] = PART.exec(part) ?? [];
    const [first, last, step] = [Number(from), Number(to), Number(by)];
    if (from === undefined || last < first || step === 0) return null;
    listed += Math.floor((last - first) / step) + 1;
    if (listed > MAX_INDICES) return null;
    for (let index = first; index <= last; index += step) indices.add(index);
  }
  return [...indices].sort((a, b) => a - b);
}

/** REQUIRES: the indices ascend. Empty without any. */
export function printIndices(indices: Iterable<number>): string {
  const runs: [first: number, last: number][] = [];
  for (const index of indices) {
    const run = runs.at(-1);
    if (run?.[1] === index - 1) run[1] = index;
    else runs.push([index, index]);
  }
  return runs.map(([first, last]) => (first === last ? first : `${first}-${last}`)).join(',');
}
