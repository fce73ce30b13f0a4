/** The order of names with numbers, such as those of hosts. */
import { compareUtf8 } from './utf8.js';

/** A text by which `n9` sorts before `n10`. */
export function naturalKey(text: string): string {
  return text.replace(/\d+/g, (digits) => digits.padStart(20, '0'));
}

/** A copy in the natural order of these names. */
export function sortedNaturally<T>(items: readonly T[], nameOf: (item: T) => string): T[] {
  const keyed = items.map((item) => ({ item, key: naturalKey(nameOf(item)) }));
  return keyed.sort((a, b) => compareUtf8(a.key, b.key)).map(({ item }) => item);
}
