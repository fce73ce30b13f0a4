/** Shared JSON formats: amounts by name, times, v1 JSON of resources. */
import type { Resources } from '../../../resources/resources.js';

export type Json = string | number | boolean | null | Json[] | { [name: string]: Json };
export type JsonObject = Record<string, Json>;

export function seconds(milliseconds: number): number {
  return milliseconds / 1000;
}

/** Resources with all fields, as v1 JSON. */
export function fullResources(resources: Resources): readonly unknown[] {
  return resources.toJSON();
}

/**
 * A view whose absent fields are undefined, which JSON omits. One literal with all fields is several times as fast as
 * spreading the optional ones.
 */
export type Sparse<T> = { [K in keyof T]: undefined extends T[K] ? T[K] | undefined : T[K] };
