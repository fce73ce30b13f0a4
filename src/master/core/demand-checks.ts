/**
 * The state of two background checks on stated demand: whether frameworks wait while another one holds leases
 * (frameworks/contention.ts), and whether any agent could meet a request (frameworks/unmet-demand.ts).
 */
import type { LinkId } from '../../base/core.js';

/** The state for notifying lease holders that other frameworks wait (frameworks/contention.ts). */
interface Contention<Framework> {
  /**
   * The frameworks that hold leases. For each, the value records whether it was last told that others are waiting, and
   * on which connection.
   */
  readonly holders: Map<Framework, { readonly link: LinkId | null; readonly isContended: boolean }>;
  /** The frameworks that may be waiting for resources. A check removes each framework that it finds satisfied. */
  readonly asking: Set<Framework>;
  dueMs: number;
}

/** Frameworks whose stated demand is to be compared with the agents; see frameworks/unmet-demand.ts. */
export interface DemandChecks<Framework extends object> {
  /** The frameworks that have yet to be checked, first in, first out. */
  readonly waiting: Set<Framework>;
  checkedMs: number;
  /** The unmet requests that were last reported to each framework, as JSON. */
  readonly reported: WeakMap<Framework, string>;
  /**
   * The id of an agent that was large enough for a recently checked request. The next check tries this agent first, to
   * avoid searching all agents. The agent may have been removed since.
   */
  example: string;
  readonly contention: Contention<Framework>;
}

export function noDemandChecks<Framework extends object>(): DemandChecks<Framework> {
  const contention = { holders: new Map(), asking: new Set<Framework>(), dueMs: Infinity };
  return { waiting: new Set(), checkedMs: -Infinity, reported: new WeakMap(), example: '', contention };
}
