/** A job and the state of its controller. */
import type { ControllerState, Job } from '../core/state.js';

export interface FoundJob {
  readonly state: ControllerState;
  readonly job: Job;
}
