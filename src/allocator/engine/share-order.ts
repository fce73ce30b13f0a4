/**
 * The order of roles and of frameworks, for the engine and for all that explain or predict it: `mete why`, the scheduler,
 * the forecast and preemption. Twin of `currentShare` and `precedes` in native/core/sorter_forest.
 *
 * Each criterion is a term of `weightedShare`. `mete why` and the scheduler start from the shares that the engine
 * reports, so they need not know the terms.
 */

/** The largest part of any kind with a total above 0. The amounts begin at the index `from`. */
export function dominantShare(amounts: ArrayLike<number>, total: Float64Array, from = 0): number {
  let most = 0;
  for (let kind = 0; kind < total.length; kind++) {
    if (total[kind]! <= 0) continue;
    const part = amounts[from + kind]! / total[kind]!;
    if (part > most) most = part;
  }
  return most;
}

/** The share by which siblings are ordered. `usage` is their past use. */
export function weightedShare(dominant: number, usage: number, weight: number): number {
  return (dominant + usage) / weight;
}

/** The share of a sibling after it has got more resources, whose dominant share is `added`. */
export function shareAfter(share: number, added: number, weight: number): number {
  return share + added / weight;
}

/** Negative if sibling `a` comes before `b`: it has the smaller weighted share, or an equal one and the smaller tie. */
export function compareSiblings(shareA: number, tieA: number, shareB: number, tieB: number): number {
  if (shareA !== shareB) return shareA < shareB ? -1 : 1;
  if (tieA !== tieB) return tieA < tieB ? -1 : 1;
  return 0;
}
