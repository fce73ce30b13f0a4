// Dominant resource fairness: the largest share counts. It makes the same offers as the built-in sorter drf.
/** @type {import('mete').SortKey} */
export default function key(allocation, totals, weight) {
  let largest = 0;
  for (const [name, total] of Object.entries(totals)) largest = Math.max(largest, (allocation[name] ?? 0) / total);
  return largest / weight;
}
