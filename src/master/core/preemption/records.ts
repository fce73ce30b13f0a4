/**
 * The in-memory state of preemption. None of it is persisted: a new leader gets all it needs from task labels.
 *
 * A preemptor is a client whose tasks do not fit. A preemption frees resources for some of these tasks. It begins when
 * the victims are chosen, and ends when the resources are offered. Each victim gets a notice that announces the kill.
 * If the preemption ends early, another preemption can reuse that notice.
 */
import type { ClientName } from '../../../allocator/preemption/preemption-calls.js';
import type { Shortage, WaitingRequest } from '../../../allocator/preemption/shortages.js';
import type { Resources } from '../../../resources/resources.js';
import type { PreemptionSettings } from './settings.js';

/** Placeholders for the types of state.ts, to avoid an import cycle. model.ts fills them in. */
export interface MasterRecords {
  readonly framework: object;
  readonly agent: object;
  readonly task: object;
  readonly offer: object;
  readonly inverseOffer: object;
}

export type Trigger = 'quota' | 'share' | 'priority';

/**
 * Why a search for victims has failed:
 * - `no victims`: killing all possible victims would not free enough.
 * - `too costly`: the victims would lose more work than the setting `maxLoss` allows.
 * - `not offered`: in a trial allocation, the preemptor did not get the freed resources.
 * - a `Protection`: there are too few victims, and other tasks are exempt for this reason.
 */
export type Obstacle = 'no victims' | 'too costly' | 'not offered' | Protection;

/** Why a task that could otherwise be a victim is exempt. */
export type Protection = 'too young' | 'just restarted' | 'agents awaited' | 'preempted too often' | 'not preemptible';

/** The preemptor and its request, and the rule that entitles it to preempt. */
export interface Cause<M extends MasterRecords> extends ClientName {
  readonly framework: M['framework'];
  readonly trigger: Trigger;
  readonly request: WaitingRequest;
  /** The name of the waiting job or request, if it has one. It appears in messages. */
  readonly name: string | undefined;
}

/** Tasks that end together: one task, a task group or a gang. */
export interface Victim<M extends MasterRecords> {
  readonly tasks: readonly M['task'][];
  /**
   * The work that killing the tasks would waste, as dominant share × milliseconds. For example, 1% of the cluster for
   * 60,000 ms costs 600. Includes the work that earlier runs of these tasks lost to preemption.
   */
  readonly cost: number;
}

/** A room: the resources on one agent that a preemption collects for the preemptor's tasks. */
export interface Room<M extends MasterRecords> {
  readonly agent: M['agent'];
  tasks: number;
  /** The resources to collect, as determined by the trial allocation. */
  resources: Resources;
  /** The part of `resources` that has become free, and is set aside for the preemptor. */
  held: Resources;
  /** The resources that were already offered to the preemptor. They are no longer in `resources`. */
  offered: Resources;
  /** The victims that must exit before these resources are free. Some may be victims of earlier preemptions. */
  readonly awaited: readonly M['task'][];
  /**
   * The part of the agent's free resources that the preemptor may take, if quota or a required GPU model rules out the
   * rest; otherwise null. The resources that its victims release are always allowed, too.
   */
  readonly allowed: Resources | null;
}

export interface Preemption<M extends MasterRecords> {
  readonly cause: Cause<M>;
  shortage: Shortage;
  /** The resources that are still being collected for the preemptor, with at most one entry for each agent. */
  rooms: readonly Room<M>[];
  /**
   * The tasks to kill. Empty if the victims of earlier preemptions release enough resources for this preemption too.
   */
  victims: readonly Victim<M>[];
  /** When the victims are killed. */
  deadlineMs: number;
  isKilled: boolean;
}

/** The progress and backoff of a victim search. Waiting tasks with the same requirements share one such record. */
export interface Attempts {
  /** The agent at which the next search starts. */
  cursor: number;
  /**
   * The number of consecutive failed searches, which determines the backoff. A search that examined only a quarter of
   * the agents counts as 0.25.
   */
  failures: number;
  /** Why the latest search failed; null if it did not. */
  obstacle: Obstacle | null;
  /** The earliest time of the next search. */
  retryMs: number;
}

/** The preemption record of a victim, from its notice until its terminal status. */
export interface Ending<M extends MasterRecords> {
  cause: Cause<M>;
  readonly deadlineMs: number;
  /** The notice to the task's framework; null if the framework is inactive, or there is no notice period. */
  readonly inverseOffer: M['inverseOffer'] | null;
  killedMs: number | null;
  /** The message for the task's terminal status; null until that status arrives. */
  message: string | null;
}

/** The history of a preempted task: who has preempted it, and how much run time it lost. Its relaunch inherits both. */
export interface Inheritance {
  readonly name: string;
  readonly role: string;
  readonly resources: Resources;
  readonly preemptors: readonly string[];
  readonly lostMs: number;
  /**
   * Whether this record was already given to a new task that has the same resources, but a different name. That task
   * may not be the real relaunch, so the record is kept for a later task whose name matches.
   */
  isShared: boolean;
}

export interface RoleCounters {
  /** The number of the role's tasks that were preempted. */
  preempted: number;
  /** The work that the preempted tasks lost, by resource name, in units such as cpu-seconds. */
  readonly lost: Map<string, number>;
  /** The number of the role's tasks that were offered resources freed by preemption. */
  offered: number;
}

export interface PreemptionState<M extends MasterRecords> {
  readonly settings: PreemptionSettings;
  /** When each client began to wait with tasks that do not fit, tracked separately for each priority (`waitKey`). */
  waitingSinceMs: ReadonlyMap<string, number>;
  /** For each role with waiting tasks: when it fell below its guarantee, or far below its fair share. */
  starvedSinceMs: ReadonlyMap<string, number>;
  /** The progress and backoff of each victim search. The key (`searchKeyOf`) describes what the waiting tasks need. */
  attempts: ReadonlyMap<string, Attempts>;
  /**
   * The victim searches that have recently failed. They are retried only after all other waiting requests have had a
   * turn. Otherwise the same hopeless searches could use up the work limit of every preemption check.
   */
  readonly failed: Set<Attempts>;
  /** The preemptions in progress, oldest first. */
  readonly running: Set<Preemption<M>>;
  /** The tasks that have a preemption notice, or are being killed. */
  readonly noticed: Set<M['task']>;
  /** The inverse offers that were sent as preemption notices. */
  readonly inverseOffers: Set<M['inverseOffer']>;
  /** When each task started, and when it last reported a checkpoint. */
  readonly progress: WeakMap<M['task'], { readonly startedMs: number; savedMs: number }>;
  readonly endings: WeakMap<M['task'], Ending<M>>;
  /**
   * The names of each framework's requests, for preemption messages: one list per role, in the order of the requests.
   */
  readonly names: WeakMap<M['framework'], Map<string, readonly (string | undefined)[]>>;
  /** The preempted tasks of each framework that have not been relaunched yet, oldest first. */
  readonly inheritances: WeakMap<M['framework'], Inheritance[]>;
  /** Maps each offer to the priority of the request that it serves. Priority 0 is not stored. */
  readonly priorities: WeakMap<M['offer'], number>;
  /** The offers whose resources were freed by preemption. */
  readonly freed: WeakSet<M['offer']>;
  /**
   * The frameworks that were offered resources freed by preemption, but have not launched a task on them. Such a
   * framework must back off before it preempts again. `count` is the number of consecutive backoffs, `untilMs` is the
   * end of the latest backoff, and `offer` is the latest unused offer.
   */
  readonly unused: WeakMap<
    M['framework'],
    { readonly count: number; readonly untilMs: number; readonly offer: M['offer'] }
  >;
  readonly counters: Map<string, RoleCounters>;
  nextCheckMs: number;
  /** When the timer `preemption` fires next. */
  timerMs: number;
}

export function createPreemptionState<M extends MasterRecords>(settings: PreemptionSettings): PreemptionState<M> {
  return {
    settings,
    waitingSinceMs: new Map(),
    starvedSinceMs: new Map(),
    attempts: new Map(),
    failed: new Set(),
    running: new Set(),
    noticed: new Set(),
    inverseOffers: new Set(),
    progress: new WeakMap(),
    endings: new WeakMap(),
    names: new WeakMap(),
    inheritances: new WeakMap(),
    priorities: new WeakMap(),
    freed: new WeakSet(),
    unused: new WeakMap(),
    counters: new Map(),
    nextCheckMs: 0,
    timerMs: Infinity,
  };
}
