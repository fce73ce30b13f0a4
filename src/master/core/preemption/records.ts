/**
 * The master's records of preemption. None is stored: what a new leader must know is in the labels of the tasks.
 *
 * A claimant is a framework in a role. Its claim is the right to preempt for one request. A preemption lasts from the
 * choice of the victims until the freed room is offered.
 */
import type { ClientName, WaitingRequest } from '../../../allocator/preemption/preemption-calls.js';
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

/** Why nothing is preempted: the plan is fast enough, no tasks make room, none within `maxLoss`, the trial fails. */
export type Obstacle = 'planned' | 'no victims' | 'too costly' | 'not offered' | Protection;

/** Why a task that a claim concerns is no victim. */
export type Protection = 'too young' | 'preempted before' | 'not preemptible';

export interface NamedRequest extends WaitingRequest {
  /** The work that waits, if the framework has named it. */
  readonly name?: string | undefined;
}

export interface Claimant<M extends MasterRecords> extends ClientName {
  readonly framework: M['framework'];
}

export interface Claim<M extends MasterRecords> extends Claimant<M> {
  readonly trigger: Trigger;
  readonly request: NamedRequest;
  /** The number of tasks for which it may preempt. */
  readonly tasks: number;
}

/** Tasks that end together: one task, a task group or a gang. */
export interface Victim<M extends MasterRecords> {
  readonly tasks: readonly M['task'][];
  /** Lost work, with that of earlier runs: dominant share of the cluster × milliseconds. */
  readonly cost: number;
}

/** The room for the claimant's tasks on one agent. An agent has at most one. */
export interface Place<M extends MasterRecords> {
  readonly agent: M['agent'];
  readonly tasks: number;
  /** What the trial has offered. */
  readonly room: Resources;
  /** The part of the room that is allocated to the claimant so far. */
  held: Resources;
  /** If quota keeps the claimant from using all that is free: what it may use besides the victims' resources. */
  readonly allowed: Resources | null;
}

export interface Preemption<M extends MasterRecords> {
  readonly claim: Claim<M>;
  /** Those that are not offered yet. */
  places: readonly Place<M>[];
  victims: readonly Victim<M>[];
  readonly inverseOffers: M['inverseOffer'][];
  /** When the victims are killed. */
  readonly deadlineMs: number;
  isKilled: boolean;
  hasOffered: boolean;
}

/** A claimant with waiting tasks. */
export interface Wait {
  /** The priority of its first request, and since when it has this priority. */
  priority: number;
  prioritySinceMs: number;
  /** Since when its role is below its guarantee or far below its fair share; null: it is not. */
  starvedSinceMs: number | null;
  /** In a queue: the highest serial number of its requests, and the claims that this round has tried. */
  newest: number;
  skipped: number;
  /** The agent at which its next search starts. */
  cursor: number;
  /** Rounds over all agents that found no victims, why the last search did not, and the earliest time of the next. */
  failures: number;
  obstacle: Obstacle | null;
  /** In a queue: the obstacle of each request that was tried, by its id. */
  readonly obstacles: Map<string, Obstacle>;
  retryMs: number;
}

/** A task that is or was about to be preempted. */
export interface Ending<M extends MasterRecords> {
  readonly claim: Claim<M>;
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
  /** By `claimantKey`. */
  readonly waits: Map<string, Wait>;
  readonly running: Map<string, Preemption<M>>;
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
  /** Preemptions in a row whose room a framework has not used, and when it may preempt again. */
  readonly unused: WeakMap<M['framework'], { readonly count: number; readonly untilMs: number }>;
  readonly counters: Map<string, RoleCounters>;
  nextCheckMs: number;
  /** Time of the timer `preemption`. */
  timerMs: number;
}

export function createPreemptionState<M extends MasterRecords>(settings: PreemptionSettings): PreemptionState<M> {
  return {
    settings,
    waits: new Map(),
    running: new Map(),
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
