/** The work that one process submits: tasks of simulated frameworks, or jobs. */
import type { TaskBatch } from '../workloads/model/workload.js';
import type { LatencyRecorder } from './latency-recorder.js';

export interface DrivenWork {
  /** Number of framework positions with a subscription. */
  readonly subscribed: () => number;
  /** Tasks that are due, and not launched. */
  readonly waiting: () => number;
  /** Tasks that are launched, and do not run yet. */
  readonly starting: () => number;
  /** Starts submitting tasks at the times of the workload, relative to `startMs`. */
  readonly begin: (startMs: number) => void;
  /** Adds a batch that is due. It is submitted by the next `advance` at the latest. REQUIRES: `begin`. */
  readonly add: (batch: TaskBatch) => void;
  /** Submits due tasks, and kills tasks that must end. */
  readonly advance: (nowMs: number) => void;
  /** The master was killed, or is being read. Causes a new task, which is counted separately when it runs (`runningAfterKill`). */
  readonly submitOne: (nowMs: number) => void;
  /** Records the latencies that tasks which have not ended will have at least. */
  readonly recordUnfinished: (recorder: LatencyRecorder, nowMs: number) => void;
  /** Stops submitting tasks and kills those that never end. `withdraw`: also drops tasks that wait. */
  readonly stop: (withdraw: boolean) => void;
  /** `leave`: first remove the work from the master. */
  readonly close: (leave: boolean) => void;
}
