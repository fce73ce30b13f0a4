/** What the master checks about stated demand. */
import type { LinkId } from '../../base/core.js';

/** See frameworks/contention.ts. */
interface Contention<Framework> {
  /** The frameworks that hold leases, with what was last sent to them. */
  readonly holders: Map<Framework, { readonly link: LinkId | null; readonly isContended: boolean }>;
  /** Frameworks that may be waiting. */
  readonly asking: Set<Framework>;
  dueMs: number;
}

/** Frameworks whose stated demand is to be compared with the agents; see frameworks/unmet-demand.ts. */
export interface DemandChecks<Framework extends object> {
  /** In order of their checks. */
  readonly waiting: Set<Framework>;
  checkedMs: number;
  /** The unmet requests that were last reported to each framework, as JSON. */
  readonly reported: WeakMap<Framework, string>;
  /** An agent that could run the tasks of a demand; it may be gone. */
  example: string;
  readonly contention: Contention<Framework>;
}

export function noDemandChecks<Framework extends object>(): DemandChecks<Framework> {
  const contention = { holders: new Map(), asking: new Set<Framework>(), dueMs: Infinity };
  return { waiting: new Set(), checkedMs: -Infinity, reported: new WeakMap(), example: '', contention };
}
