/** Copies of JSON values, so that a snapshot and an allocator have no object in common. */

/**
 * Makes a deep copy. Unlike with `structuredClone`, an object that occurs twice, such as the attributes of a batch of
 * agents, becomes two objects.
 */
export function unshared<T>(value: T): T {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(unshared) as T;
  return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, unshared(part)])) as T;
}
