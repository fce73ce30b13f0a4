/** Configuration, injected faults and counters of a fake cluster. */
import type { OfferId } from '../../src/protocol/schema/schema.js';
import type { TaskInfo, TaskStatus } from '../../src/protocol/messages/task.js';
import { createModule, type ModuleConfig, type ModuleState } from '../../src/framework/modules/core/module-state.js';

export interface FakeAgent {
  readonly id: string;
  readonly cpus: number;
  readonly mem: number;
  /** Units of work per millisecond. */
  readonly speed: number;
}

export interface Faults {
  /** Probabilities from 0 to 1. */
  readonly taskFails?: number;
  readonly executorDies?: number;
  readonly agentGoes?: number;
  readonly linkBreaks?: number;
  readonly offerIsVoid?: number;
  readonly resultIsBroken?: number;
  readonly statusComesTwice?: number;
  /** Probability that a task takes a hundred times its normal duration. */
  readonly taskHangs?: number;
  /** Time from the end of a task until its result is merged. */
  readonly mergeMs?: number;
  /** Until this virtual time executors are terminating, and tasks launched on them are dropped. */
  readonly executorsEndMs?: number;
}

export interface RunningTask {
  readonly info: TaskInfo;
  readonly agent: AgentRun;
  /** The latest unacknowledged status. */
  pending: TaskStatus | null;
  ended: boolean;
  counted: boolean;
}

export interface AgentRun extends FakeAgent {
  here: boolean;
  usedCpus: number;
  usedMem: number;
  executor: boolean;
  offered: OfferId | null;
}

export interface Tally {
  offers: number;
  accepted: number;
  declined: number;
  launched: number;
  calls: Map<string, number>;
  /** Units merged, duplicates included. */
  merged: number;
  pieces: { from: number; to: number; agent: string; atMs: number }[];
  most: number;
}

export const EXECUTOR_MEM = 32;

export type FakeJob = Omit<ModuleConfig, 'scheduler' | 'executor' | 'encodeTask' | 'name'>;

/** A job core whose tasks carry their span as JSON. */
export function fakeJob(config: FakeJob, seed: number): ModuleState {
  return createModule({
    name: 'fake',
    scheduler: {
      frameworkInfo: { user: 'nobody', name: 'fake', roles: ['*'], capabilities: [{ type: 'MULTI_ROLE' }] },
      masters: ['master:1'],
      seed,
    },
    executor: {
      executorId: 'x' as never,
      resources: [{ name: 'mem', type: 'SCALAR', scalar: EXECUTOR_MEM }],
    },
    encodeTask: ({ from, to }) => Buffer.from(JSON.stringify({ from, to })),
    ...config,
  });
}
