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
 * A view type whose optional fields may be set to undefined, which JSON omits. Building one object literal with all
 * fields is several times faster than adding the optional fields with spreads.
 */
export type Sparse<T> = { [K in keyof T]: undefined extends T[K] ? T[K] | undefined : T[K] };
