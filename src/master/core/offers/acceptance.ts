/** The state of one ACCEPT while its operations are performed. */
import type { Launch } from '../../../allocator/demand/answered-offers.js';
import type { TaskInfo } from '../../../protocol/messages/task.js';
import type { Conversion } from '../../../resources/operations.js';
import type { Resources } from '../../../resources/resources.js';
import type { Agent, Framework, Offer } from '../state.js';

/** The merged resources of the offers in one ACCEPT, and what its operations have done with them. */
export interface Acceptance {
  readonly framework: Framework;
  readonly agent: Agent;
  readonly role: string;
  /** The accepted offers. */
  readonly offers: readonly Offer[];
  /** The launched tasks, if they count against a stated demand. */
  launches: Launch[] | null;
  offered: Resources;
  /** What is left of the offers for the next operation. It reflects any RESERVE or CREATE earlier in the same call. */
  remaining: Resources;
  /** The offered shared volumes; any number of tasks may use them. */
  shared: Resources;
  /** Resized volumes, which later operations of this call cannot use. */
  resized: Resources;
  readonly conversions: Conversion[];
  /** The accepted offers that the scheduler has planned: those for jobs, and for requests with a duration. */
  readonly planned: readonly Offer[];
  /** The time limit that the offers impose on the launched tasks; Infinity if there is none. */
  readonly limitMs: number;
  /** The call's tasks that have a time limit, including any whose launch is then rejected. */
  readonly limited: TaskInfo[];
}
