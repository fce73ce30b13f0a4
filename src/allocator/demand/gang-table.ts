/** The gangs of an allocator; gangs.ts has the rules. */
import type { Gang } from '../model.js';

export interface GangTable {
  /** The waiting gangs, in the order in which runs consider them. */
  readonly queue: Set<Gang>;
  /** The gang that holds pieces between runs, and when it must give them back. */
  gathering: { readonly gang: Gang; readonly untilMs: number; readonly generation: number } | null;
  /** No gang gathers before this time. */
  restUntilMs: number;
  /** Number of gangs offered so far. */
  offered: number;
}

export function noGangs(): GangTable {
  return { queue: new Set(), gathering: null, restUntilMs: 0, offered: 0 };
}
