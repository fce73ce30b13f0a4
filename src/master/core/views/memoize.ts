/** Memoizes functions of resources, comparing by value. Most agents have equal resources, so hits are common. */
import type { Resources } from '../../../resources/resources.js';

/** The cache is cleared when it reaches this size. */
const MAX_VALUES = 1024;

/** Whether two resources look the same in views. `equals` is not enough: it ignores the path and mode of volumes. */
function isSame(a: Resources, b: Resources): boolean {
  return a.equals(b) && a.lots.every(({ descriptor }, at) => descriptor === b.lots[at]!.descriptor);
}

export function memoizeByValue<T>(compute: (resources: Resources) => T): (resources: Resources) => T {
  const byHash = new Map<number, { readonly resources: Resources; readonly result: T }>();
  return (resources) => {
    const known = byHash.get(resources.hash);
    if (known !== undefined && isSame(known.resources, resources)) return known.result;

    if (byHash.size === MAX_VALUES) byHash.clear();
    const result = compute(resources);
    byHash.set(resources.hash, { resources, result });
    return result;
  };
}
