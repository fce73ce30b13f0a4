/**
 * A workload: agents, frameworks with their offer behavior, and the tasks submitted to them over time. Load tests run
 * it on a real master, the simulator in virtual time. A trace file is also a workload.
 *
 * Times are milliseconds since the start of the workload; resources are cpus and MB.
 */

/** Resources of one task. */
export interface Need {
  readonly cpus: number;
  readonly mem: number;
  readonly gpus?: number;
}

/** Equal agents. */
export interface AgentGroup {
  readonly count: number;
  /** As in `--resources`: `cpus:64;mem:488000`. */
  readonly resources: string;
  /** As in `--attributes`: `rack:r1`. */
  readonly attributes?: string;
}

/** How a framework handles offers. */
export interface OfferBehavior {
  /** Maximum number of tasks launched per offer. */
  readonly tasksPerOffer: number;
  /** Duration of the filter for declined and unused resources. */
  readonly refuseSeconds: number;
  /** Delay before it responds to an offer; Infinity: unused offers are kept without a response. */
  readonly holdMs: number;
  /** Suppresses offers while it has nothing to launch. */
  readonly suppresses: boolean;
  /** Absent: it revives offers when it gets work after it has declined or suppressed some. */
  readonly revives?: 'never' | 'after-each-task';
  /** Unused offers are kept for later tasks, and declined after this time. */
  readonly poolMs?: number;
  readonly ignoresRescinds?: boolean;
  /**
   * `spread`: tasks are divided evenly among the offers of an event. `together`: a job starts whole, each task on
   * another agent of one event. `gathered`: the same, but offers are kept until they suffice. Absent: first fit.
   */
  readonly placement?: 'spread' | 'together' | 'gathered';
  /** Uses only the simulated agents whose number is a multiple of this. The master does not know that. */
  readonly usesOneAgentIn?: number;
  /** States what its waiting tasks need, so that it is offered only what it uses. */
  readonly statesDemand?: boolean;
  /** With `statesDemand`: also states how long the tasks of each job take, so that their start is planned. */
  readonly statesDurations?: boolean;
  /** False: it has the capability UNACKNOWLEDGED_STARTS. */
  readonly acknowledgesStarts?: boolean;
  /** Gangs, and jobs with a duration, are stated while they are among so many first jobs; at most 100. */
  readonly statedJobs?: number;
  /** Accepts only agents with this attribute (`rack:r1`). */
  readonly requiredAttribute?: string;
  /** The number of labels of each task. The first has the id of the task, so that no two tasks are equal. */
  readonly taskLabels?: number;
  /** Each task takes a random port of its offer. */
  readonly takesPorts?: boolean;
  /** Share of its tasks that it kills early. */
  readonly killShare: number;
}

/** The behavior of a well-behaved framework. */
export const DEFAULT_BEHAVIOR: OfferBehavior = {
  tasksPerOffer: 100,
  refuseSeconds: 5,
  holdMs: 0,
  suppresses: true,
  killShare: 0,
};

export interface FrameworkPlan {
  readonly name: string;
  readonly role: string;
  /** Additional roles. */
  readonly otherRoles?: readonly string[];
  readonly behavior: OfferBehavior;
  /** A probe: its latency is reported separately. */
  readonly isProbe?: boolean;
}

/** Equal tasks that are submitted together. */
export interface TaskBatch {
  readonly atMs: number;
  /** Position in `Workload.frameworks`. */
  readonly framework: number;
  /** Number of the job; tasks of one job may need different resources. */
  readonly job: number;
  readonly count: number;
  readonly need: Need;
  /** Run time of each task; Infinity: until it is killed. */
  readonly lengthMs: number;
  /** The longest run time that the user stated; absent: the run time. */
  readonly statedMs?: number;
  /** The tasks start together, if their framework states its demand. */
  readonly isGang?: boolean;
  /** Of a gang: all its agents have the same value of this attribute. */
  readonly near?: string;
  /** Within the role; the highest first. Default 0. */
  readonly priority?: number;
  /** When the task was lost, by the clock of its framework; absent for new tasks. */
  readonly lostMs?: number;
}

/** Gets each task of a simulation once. Null: it had not started, or not ended, at the end of the simulation. */
export type OnTasks = (batch: TaskBatch, count: number, startMs: number | null, endMs: number | null) => void;

/** A single task needs no gang. */
export function isGang(batch: TaskBatch): boolean {
  return batch.isGang === true && batch.count > 1;
}

export interface Workload {
  readonly name: string;
  /** One-line description. */
  readonly about?: string;
  /** End of the workload; absent: when all tasks have ended. */
  readonly endMs?: number;
  readonly agents: readonly AgentGroup[];
  readonly frameworks: readonly FrameworkPlan[];
  /** Weights of roles; default 1. */
  readonly weights?: Readonly<Record<string, number>>;
  /** Quota guarantees of roles, as resources (`cpus:100;mem:1000`). */
  readonly quotas?: Readonly<Record<string, string>>;
  /** Quota limits of roles, in the same form. */
  readonly limits?: Readonly<Record<string, string>>;
  /** The names of jobs by their numbers; absent: they have only numbers. */
  readonly jobNames?: readonly string[];
  /** All submissions in order of time; every call starts from the beginning. Iterate lazily: there may be very many. */
  readonly batches: () => Iterable<TaskBatch>;
}

/** The workload with this change in the behavior of all its frameworks. */
export function withBehavior(workload: Workload, change: Partial<OfferBehavior>): Workload {
  const frameworks = workload.frameworks.map((plan) => ({ ...plan, behavior: { ...plan.behavior, ...change } }));
  return { ...workload, frameworks };
}
