/**
 * The state of two background checks on the resources that frameworks have requested:
 *
 * - Is a framework waiting while another holds workers (leases) that it could give back? See frameworks/contention.ts.
 * - Is there a request that no agent could ever meet? See frameworks/unmet-demand.ts.
 */
import type { LinkId } from '../../base/core.js';

/**
 * The state for telling a framework that others are waiting for resources, so that it ends its leases early. A lease is
 * a task that runs a program's calls one after another. See frameworks/contention.ts.
 */
interface Contention<Framework> {
  /**
   * The frameworks that hold leases (reusable worker tasks). Each value describes the last notification sent to the
   * framework: `link` is the connection used, and `isContended` says whether other frameworks were waiting.
   */
  readonly holders: Map<Framework, { readonly link: LinkId | null; readonly isContended: boolean }>;
  /** The frameworks that may be waiting for resources. A check removes each framework that it finds satisfied. */
  readonly asking: Set<Framework>;
  dueMs: number;
}

/**
 * The state of a background check (frameworks/unmet-demand.ts). The check warns a framework if even an idle cluster
 * could not satisfy one of its requests.
 */
export interface DemandChecks<Framework extends object> {
  /** The frameworks that have yet to be checked, first in, first out. */
  readonly waiting: Set<Framework>;
  checkedMs: number;
  /** For each framework: the unsatisfiable requests listed in its last warning, as JSON. */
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
