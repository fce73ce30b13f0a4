/** Merges objects on paths that every task takes. */

/**
 * As `{ ...base, ...more }`. In Node 20, a literal that begins with a spread and adds a property gets a new hidden
 * class each time, which is slow for it and for all code that reads it.
 */
export function merged<Base extends object, const More extends object>(base: Base, more: More): Base & More {
  return Object.assign({}, base, more);
}
