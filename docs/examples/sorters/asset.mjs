// Asset fairness: 1% of any resource is worth as much as 1% of any other, so the shares add up.
/** @type {import('mete').SortKey} */
export default function key(allocation, totals, weight) {
  let sum = 0;
  for (const [name, total] of Object.entries(totals)) sum += (allocation[name] ?? 0) / total;
  return sum / weight;
}
