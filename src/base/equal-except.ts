/** Shallow comparison of objects, for hot paths. */

/** Whether two objects have the same values in all fields but up to three. Values are compared with `===`. */
export function equalExcept<T extends object>(a: T, b: T, first: keyof T, second?: keyof T, third?: keyof T): boolean {
  let fields = 0;
  for (const name in a) {
    fields++;
    if (name !== first && name !== second && name !== third && (a[name] !== b[name] || !(name in b))) return false;
  }
  for (const _name in b) fields--;
  return fields === 0;
}
