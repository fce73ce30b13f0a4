/** Splits long computations, so that they do not block the event loop. */

/** Maximum time without a pause. */
export const SLICE_MS = 8;

export function pause(): Promise<void> {
  return new Promise((resolve) => void setImmediate(resolve));
}

/** Collects all pieces, with pauses; stops when `isWanted` returns false. */
export async function gather<T>(pieces: Iterable<T>, isWanted: () => boolean = () => true): Promise<T[]> {
  const all: T[] = [];
  let sinceMs = performance.now();
  for (const piece of pieces) {
    all.push(piece);
    if (performance.now() - sinceMs < SLICE_MS) continue;
    await pause();
    if (!isWanted()) break;
    sinceMs = performance.now();
  }
  return all;
}
