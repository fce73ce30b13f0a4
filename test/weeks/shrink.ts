/** Shortens a failing sequence. Each attempt plays a real cluster, so short candidates come first. */

/** `fails` returns the steps up to the failure, or null if the candidate passes. */
export async function shrink<T>(
  failing: readonly T[],
  fails: (candidate: readonly T[]) => Promise<readonly T[] | null>,
  maxAttempts: number,
): Promise<readonly T[]> {
  const tried = new Set<string>();
  let shortest = failing;

  async function attempt(candidate: readonly T[]): Promise<boolean> {
    const key = JSON.stringify(candidate);
    if (candidate.length === 0 || tried.has(key) || tried.size >= maxAttempts) return false;
    tried.add(key);

    const found = await fails(candidate);
    shortest = found ?? shortest;
    return found !== null;
  }

  // Most failures need only the first steps, which create the services, and the last ones.
  for (let ends = 2; 2 * ends < shortest.length; ends *= 2) {
    await attempt([...shortest.slice(0, ends), ...shortest.slice(-ends)]);
  }

  for (let size = Math.floor(shortest.length / 2); size >= 1; size = Math.floor(size / 2)) {
    let start = 0;
    while (start < shortest.length) {
      const isShorter = await attempt([...shortest.slice(0, start), ...shortest.slice(start + size)]);
      if (!isShorter) start += size;
    }
  }
  return shortest;
}
