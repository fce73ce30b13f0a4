/** Instantiates the generic types of records.ts with the master's own types of frameworks, agents and tasks. */
import type { StateRecords } from '../state.js';
import type * as records from './records.js';

export type { Attempts, Inheritance, Obstacle, Trigger } from './records.js';
export type Cause = records.Cause<StateRecords>;
export type Victim = records.Victim<StateRecords>;
export type Room = records.Room<StateRecords>;
export type Preemption = records.Preemption<StateRecords>;
export type Ending = records.Ending<StateRecords>;
export type PreemptionState = records.PreemptionState<StateRecords>;

/** The number of waiting tasks that the preemption has yet to serve. */
export function tasksOf({ rooms }: Preemption): number {
  return rooms.reduce((sum, { tasks }) => sum + tasks, 0);
}

export function countersOf({ counters }: PreemptionState, role: string): records.RoleCounters {
  let found = counters.get(role);
  if (found === undefined) counters.set(role, (found = { preempted: 0, lost: new Map(), offered: 0 }));
  return found;
}
