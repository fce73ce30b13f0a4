/** Compares the limits of quotas by their content. */
import type { Limits } from '../../src/resources/limits.js';

export function equalLimits(a: Limits, b: Limits): boolean {
  if (a === b) return true;
  if (a.size !== b.size) return false;
  for (const [name, limit] of a) if (b.get(name) !== limit) return false;
  return true;
}
