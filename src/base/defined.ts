/** Optional fields are absent, not undefined: schemas and `exactOptionalPropertyTypes` demand it. */

/** A copy of an object without the fields that are undefined. */
export function defined<T extends object>(object: T): { [K in keyof T]?: Exclude<T[K], undefined> } {
  const copy: Partial<T> = {};
  for (const name of Object.keys(object) as (keyof T)[]) {
    const value = object[name];
    if (value !== undefined) copy[name] = value;
  }
  return copy as never;
}
