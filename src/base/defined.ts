/** Optional fields are absent, not undefined: schemas and `exactOptionalPropertyTypes` demand it. */

/** A copy of an object without the fields that are undefined. */
export function defined<T extends object>(object: T): { [K in keyof T]?: Exclude<T[K], undefined> } {
  return Object.fromEntries(Object.entries(object).filter(([, value]) => value !== undefined)) as never;
}
