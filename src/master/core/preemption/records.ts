/**
 * The master's records of preemption. None is stored: what a new leader must know is in the labels of the tasks.
 *
 * A claimant is a framework in a role. A preemption makes room for some tasks of one of its shortages, and lasts from
 * the choice of the victims until the room is offered. A notice belongs to its victim, and can outlast the preemption.
 */
import type { ClientName } from '../../../allocator/preemption/preemption-calls.js';
import type { Shortage, WaitingRequest } from '../../../allocator/preemption/shortages.js';
import type { Resources } from '../../../resources/resources.js';
import type { PreemptionSettings } from './settings.js';

/** The types of state.ts, which imports this file. model.ts fills them in. */
export interface MasterRecords {
  readonly framework: object;
  readonly agent: object;
  readonly task: object;
  readonly offer: object;
  readonly inverseOffer: object;
}

export type Trigger = 'quota' | 'share' | 'priority';

/** Why nothing is preempted: no tasks make room, none within `maxLoss`, the trial fails. */
export type Obstacle = 'no victims' | 'too costly' | 'not offered' | Protection;

/** Why a task that an entitlement concerns is no victim. */
export type Protection = 'too young' | 'just restarted' | 'agents awaited' | 'preempted too often' | 'not preemptible';

/** For whom tasks are preempted, and by which right. */
export interface Cause<M extends MasterRecords> extends ClientName {
  readonly framework: M['framework'];
  readonly trigger: Trigger;
  readonly request: WaitingRequest;
  /** For messages: the work that waits, if the framework has named it. */
  readonly name: string | undefined;
}

/** Tasks that end together: one task, a task group or a gang. */
export interface Victim<M extends MasterRecords> {
  readonly tasks: readonly M['task'][];
  /** Lost work, with that of earlier runs: dominant share of the cluster × milliseconds. */
  readonly cost: number;
}

/** The room for some of the claimant's tasks on one agent. */
export interface Room<M extends MasterRecords> {
  readonly agent: M['agent'];
  tasks: number;
  /** What the trial has offered for them. */
  resources: Resources;
  /** The part of that which is allocated to the claimant so far. */
  held: Resources;
  /** What has been offered for further tasks, and is no longer part of the room. */
  offered: Resources;
  /** The victims on the agent, also those of earlier preemptions. */
  readonly awaited: readonly M['task'][];
  /** If quota keeps the claimant from using all that is free: what it may use besides the resources of `awaited`. */
  readonly allowed: Resources | null;
}

export interface Preemption<M extends MasterRecords> {
  readonly cause: Cause<M>;
  shortage: Shortage;
  /** Those that are not offered yet, each on another agent. */
  rooms: readonly Room<M>[];
  /** None if the victims of earlier preemptions free enough for it, too. */
  victims: readonly Victim<M>[];
  /** When the victims are killed. */
  deadlineMs: number;
  isKilled: boolean;
}

/** The searches for victims for equal shortages. */
export interface Attempts {
  /** The agent at which the next search starts. */
  cursor: number;
  /** Rounds over all agents that found no victims, why the last search did not, and the earliest time of the next. */
  failures: number;
  obstacle: Obstacle | null;
  retryMs: number;
}

/** A task that is or was about to be preempted. */
export interface Ending<M extends MasterRecords> {
  cause: Cause<M>;
  readonly deadlineMs: number;
  /** Null: its framework gets none. */
  readonly inverseOffer: M['inverseOffer'] | null;
  killedMs: number | null;
  /** The message of its terminal status, once that has arrived. */
  message: string | null;
}

/** What the next run of a preempted task inherits. */
export interface Inheritance {
  readonly name: string;
  readonly role: string;
  readonly resources: Resources;
  readonly claimants: readonly string[];
  readonly lostMs: number;
  /** Whether a task with another name has inherited it. */
  isShared: boolean;
}

export interface RoleCounters {
  /** Preempted tasks of the role, and their lost work in units × seconds by resource. */
  preempted: number;
  readonly lost: Map<string, number>;
  /** Tasks of the role for which preemption has made room. */
  offered: number;
}

export interface PreemptionState<M extends MasterRecords> {
  readonly settings: PreemptionSettings;
  /** Since when a claimant has had shortages of a priority, by `waitKey`. */
  waitingSinceMs: ReadonlyMap<string, number>;
  /** Since when a role with shortages has been below its guarantee, or far below its fair share. */
  starvedSinceMs: ReadonlyMap<string, number>;
  /** By the search key of the shortages. */
  attempts: ReadonlyMap<string, Attempts>;
  /** Those that have failed since the stage last reached the end of the order. */
  readonly failed: Set<Attempts>;
  /** The oldest first. */
  readonly running: Set<Preemption<M>>;
  /** The tasks that have a notice or are being killed, and the inverse offers for them. */
  readonly noticed: Set<M['task']>;
  readonly inverseOffers: Set<M['inverseOffer']>;
  /** When tasks started and last saved their work. */
  readonly progress: WeakMap<M['task'], { readonly startedMs: number; savedMs: number }>;
  readonly endings: WeakMap<M['task'], Ending<M>>;
  /** By role: the names of the stated requests, in their order. */
  readonly names: WeakMap<M['framework'], Map<string, readonly (string | undefined)[]>>;
  /** The oldest first. */
  readonly inheritances: WeakMap<M['framework'], Inheritance[]>;
  /** Offers for requests with another priority than 0. */
  readonly priorities: WeakMap<M['offer'], number>;
  /** Offers of freed room. */
  readonly freed: WeakSet<M['offer']>;
  /** Preemptions in a row whose room a framework has not used, when it may preempt again, and its last offer. */
  readonly unused: WeakMap<
    M['framework'],
    { readonly count: number; readonly untilMs: number; readonly offer: M['offer'] }
  >;
  readonly counters: Map<string, RoleCounters>;
  nextCheckMs: number;
  /** Time of the timer `preemption`. */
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
