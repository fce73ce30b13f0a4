/** The servers of one contender, as the load sees them. All contenders get their load from the same code (slice.ts). */
import type { DurationHistogram } from '../../src/sim/workloads/model/duration-histogram.js';
import type { TaskBatch } from '../../src/sim/workloads/model/workload.js';
import type { Contender, Path } from './paths.js';

export interface SubjectPlan {
  readonly path: Path;
  readonly contender: Contender;
  /** For logs and stored data. */
  readonly directory: string;
  readonly kubernetesPrefix: string;
}

/** The servers end with the process that has opened them. */
export interface Subject {
  /** The times of the batches are those of `performance.now()`. */
  submit(batches: readonly TaskBatch[]): void;
  /** Tasks that are submitted and have not started. Throws if a server has failed. */
  backlog(): number;
  /** Whether all tasks have ended. Throws if one was lost or repeated. */
  isDrained(): boolean;
  /** Of all servers since their start. */
  cpuMs(): Promise<number>;
  /** From the planned submission to the start, of the tasks that have started since the last call. */
  takeLatencies(): DurationHistogram;
}
