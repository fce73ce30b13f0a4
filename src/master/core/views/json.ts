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
