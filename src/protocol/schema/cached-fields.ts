/**
 * Lets encoders copy fields instead of encoding them. A master sends each agent's id, hostname, URL and attributes many
 * times a second. Encoding a text costs some nanoseconds for each character; copying bytes costs almost nothing.
 *
 * A schema says which of its fields can be cached, and how (`withCachedFields`). An object of that schema may then carry
 * a cache and a serial number. Both are symbols, so they are never sent. With or without them, the receiver decodes the
 * same object.
 */
import type { Type } from 'typebox';

/**
 * - `numbered`: an id that consists of the cache's prefix and the object's serial number.
 * - `shared`: equal in all objects with the same cache. Neighbouring fields of this kind form a *run*, which is encoded
 *   once for each format.
 * - `repeated`: never changed, and usually identical to that of the previous object.
 */
export type Caching = 'numbered' | 'shared' | 'repeated';

export const CACHE = Symbol('cache');
export const SERIAL = Symbol('serial');

/** The beginning of numbered ids. */
export interface IdPrefix {
  readonly text: string;
  readonly utf8: Uint8Array;
}

/** The encoded runs are in the slots that encoders have taken. */
export type FieldCache = [idPrefix: IdPrefix, ...slots: unknown[]];

export type WithCache<T> = T & { [CACHE]?: FieldCache | undefined; [SERIAL]?: number };

export function idPrefixOf(text: string): IdPrefix {
  return { text, utf8: new TextEncoder().encode(text) };
}

export function withCachedFields<T extends Type.TObject>(
  caching: { readonly [Name in keyof T['properties']]?: Caching },
  schema: T,
): T {
  return Object.defineProperty(schema, 'caching', { value: caching });
}

let nextSlot = 1;

/** Reserves positions in all caches for one run of one encoder, and returns the first. */
export function takeSlots(count = 1): number {
  nextSlot += count;
  return nextSlot - count;
}

/** Groups fields: a run of shared fields is one group, and every other field is alone. */
export function runsOf<F extends { readonly caching?: Caching | undefined }>(fields: readonly F[]): F[][] {
  const groups: F[][] = [];
  for (const field of fields) {
    const last = groups.at(-1);
    if (field.caching === 'shared' && last?.[0]!.caching === 'shared') last.push(field);
    else groups.push([field]);
  }
  return groups;
}

const ZERO = 48;

export function digitsOf(serial: number): number {
  let digits = 1;
  for (let limit = 10; serial >= limit; limit *= 10) digits++;
  return digits;
}

/** Writes a numbered id in UTF-8, from `start` to just before `end`. */
export function writeId(out: Uint8Array, start: number, end: number, { utf8 }: IdPrefix, serial: number): void {
  out.set(utf8, start);

  let rest = serial;
  for (let at = end - 1; at >= start + utf8.length; at--) {
    const higher = Math.floor(rest / 10);
    out[at] = ZERO + (rest - 10 * higher);
    rest = higher;
  }
}
