/**
 * Divides a number as evenly as these limits allow; the first parts get the remainder. REQUIRES: the limits add up to
 * at least `count`.
 */
export function spreadOver(count: number, limits: readonly number[]): number[] {
  // The parts with the smallest limits are full. All others get the same level.
  let left = count;
  let open = limits.length;
  for (const limit of limits.toSorted((a, b) => a - b)) {
    if (limit > Math.floor(left / open)) break;

    left -= limit;
    open--;
  }

  const level = open === 0 ? Infinity : Math.floor(left / open);
  let remainder = open === 0 ? 0 : left % open;
  return limits.map((limit) => (limit <= level ? limit : level + Number(remainder-- > 0)));
}
