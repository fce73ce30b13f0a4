/** The records of preemption (records.ts) with the master's frameworks, agents and tasks. */
import type { ClientName } from '../../../allocator/preemption/preemption-calls.js';
import type { StateRecords } from '../state.js';
import type * as records from './records.js';

export type { Inheritance, Obstacle, Trigger, Wait } from './records.js';
export type Claimant = records.Claimant<StateRecords>;
export type Claim = records.Claim<StateRecords>;
export type Victim = records.Victim<StateRecords>;
export type Place = records.Place<StateRecords>;
export type Preemption = records.Preemption<StateRecords>;
export type Ending = records.Ending<StateRecords>;
export type PreemptionState = records.PreemptionState<StateRecords>;

/** Role names have no spaces. */
export function claimantKey({ frameworkId, role }: ClientName): string {
  return `${role} ${frameworkId}`;
}

export function countersOf({ counters }: PreemptionState, role: string): records.RoleCounters {
  let found = counters.get(role);
  if (found === undefined) counters.set(role, (found = { preempted: 0, lost: new Map(), offered: 0 }));
  return found;
}
