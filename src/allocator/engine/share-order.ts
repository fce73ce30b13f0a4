/**
 * The order of roles and of frameworks, for the engine and for the code that explains or predicts its decisions:
 * `mete why`, the scheduler, the forecast and preemption. Twin of `currentShare` and `precedes` in
 * native/core/sorter_forest.
 *
 * Each criterion is a term of `weightedShare`. `mete why` and the scheduler start from the shares that the engine
 * reports, so they need not know these terms.
 */

/**
 * The largest fraction of the total that the amounts take of any kind. Kinds with a total of 0 are ignored. The amounts
 * begin at the index `from`.
 */
export function dominantShare(amounts: ArrayLike<number>, total: Float64Array, from = 0): number {
  let most = 0;
  for (let kind = 0; kind < total.length; kind++) {
    if (total[kind]! <= 0) continue;
    const part = amounts[from + kind]! / total[kind]!;
    if (part > most) most = part;
  }
  return most;
}

/** The share by which siblings are ordered. `usage` is the sibling's past use. */
export function weightedShare(dominant: number, usage: number, weight: number): number {
  return (dominant + usage) / weight;
}

/** Compares two siblings by weighted share, then by a tie-breaker. The result is negative if `a` comes first. */
export function compareSiblings(shareA: number, tieA: number, shareB: number, tieB: number): number {
  if (shareA !== shareB) return shareA < shareB ? -1 : 1;
  if (tieA !== tieB) return tieA < tieB ? -1 : 1;
  return 0;
}
