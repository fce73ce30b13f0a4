/** Objects whose shape is not known yet, such as parsed JSON. */

export type Fields = Readonly<Record<string, unknown>>;

/** Whether a value is an object and not a list. */
export function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Whether a value is an object as a literal makes it, not an instance of a class. */
export function isPlainObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;
}

/** Looks up a name that a user has chosen. `table[name]` would also find what objects inherit, such as `constructor`. */
export function ownValue<T>(table: Readonly<Record<string, T>> | null | undefined, name: string): T | undefined {
  return table != null && Object.hasOwn(table, name) ? table[name] : undefined;
}

/** Stores a value under a name that a user has chosen. An assignment to `__proto__` would lose it. */
export function setOwn<T, V extends T>(table: Record<string, T>, name: string, value: V): void {
  if (name !== '__proto__') table[name] = value;
  else Object.defineProperty(table, name, { value, enumerable: true, writable: true, configurable: true });
}
