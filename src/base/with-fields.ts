/**
 * A copy of an object with more fields, for objects that are made or read often. If `{ ...object, field }` adds a
 * field, V8 gives each result a hidden class of its own: that takes microseconds, and so does each first read of it.
 */
export function withFields<T extends object, const F extends object>(object: T, fields: F): Omit<T, keyof F> & F {
  return Object.assign({}, object, fields);
}
