/** The state of one ACCEPT while its operations are performed. */
import type { TaskInfo } from '../../../protocol/messages/task.js';
import type { Conversion } from '../../../resources/operations.js';
import type { Resources } from '../../../resources/resources.js';
import type { Agent, Framework, Offer } from '../state.js';

/** The pool of resources of one ACCEPT. */
export interface Acceptance {
  readonly framework: Framework;
  readonly agent: Agent;
  readonly role: string;
  offered: Resources;
  /** Resources not yet used, after the conversions so far. */
  remaining: Resources;
  /** Shared volumes of the pool; any number of tasks may use them. */
  shared: Resources;
  /** Resized volumes, which later operations of this call cannot use. */
  resized: Resources;
  readonly conversions: Conversion[];
  /** The offers for requests with a duration, and the time limit that tasks get; Infinity: none. */
  readonly planned: readonly Offer[];
  readonly limitMs: number;
  /** The tasks with a time limit, launched or not. */
  readonly limited: TaskInfo[];
}
