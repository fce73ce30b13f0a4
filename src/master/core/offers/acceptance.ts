/** The state of one ACCEPT while its operations are performed. */
import type { TaskInfo } from '../../../protocol/messages/task.js';
import type { Conversion } from '../../../resources/operations.js';
import type { Resources } from '../../../resources/resources.js';
import type { Agent, Framework, Offer } from '../state.js';

/** The merged resources of the offers in one ACCEPT, and what its operations have done with them. */
export interface Acceptance {
  readonly framework: Framework;
  readonly agent: Agent;
  readonly role: string;
  offered: Resources;
  /** The resources not yet used, with the reservations and volumes that earlier operations of the call have made. */
  remaining: Resources;
  /** The offered shared volumes; any number of tasks may use them. */
  shared: Resources;
  /** Resized volumes, which later operations of this call cannot use. */
  resized: Resources;
  readonly conversions: Conversion[];
  /** The accepted offers that came from the scheduler, rather than from the allocation cycle. */
  readonly planned: readonly Offer[];
  /** The time limit that the offers impose on the launched tasks; Infinity if there is none. */
  readonly limitMs: number;
  /** The call's tasks that have a time limit, including any whose launch is then rejected. */
  readonly limited: TaskInfo[];
}
