/** A play of the flow of offers: a cluster, settings, and members with their habits and work. It is plain data. */
import { HABITS } from '../../../src/sim/workloads/model/habits.js';
import { DEFAULT_BEHAVIOR, type OfferBehavior } from '../../../src/sim/workloads/model/workload.js';
import type { Pause } from '../../../src/sim/workloads/simulation.js';

/** `ideal` suppresses offers and sets no filter, `demand` states its demand, and `jobs` is the job controller. */
export type Kind = keyof typeof HABITS | 'ideal' | 'demand' | 'jobs';

export interface Work {
  readonly atMs: number;
  readonly count: number;
  readonly lengthMs: number;
}

export interface Member {
  readonly name: string;
  readonly kind: Kind;
  readonly role: string;
  /** Of each task. */
  readonly cpus: number;
  readonly gpus?: number;
  readonly subscribeAtMs?: number;
  /** It reads no events in this time, and then answers its offers before it sees their rescinds. */
  readonly pause?: Pause;
  /** Differences from the behavior of its kind. */
  readonly changes?: Partial<OfferBehavior>;
  readonly work: readonly Work[];
}

/** Quotas are in cpus. */
export interface Role {
  readonly weight?: number;
  readonly guarantee?: number;
  readonly limit?: number;
}

export interface Play {
  readonly seed: number;
  readonly agents: number;
  readonly agentCpus: number;
  /** Memory for each cpu of a task. Below `MEM_PER_CPU`, a full agent has memory left, which is offered. */
  readonly taskMem: number;
  /** So many more agents have one GPU each. */
  readonly gpuAgents?: number;
  /** One more agent is wholly reserved for this role. */
  readonly reservedFor?: string;
  readonly firstOffers: number;
  /** Absent: the default, which grows with the frameworks. */
  readonly offerBudget?: number;
  /** The play lasts at least so long. Unless it is saturated, it goes on while work waits. */
  readonly minMs: number;
  /** Every member has more work than it can do. */
  readonly isSaturated?: boolean;
  readonly roles: Readonly<Record<string, Role>>;
  readonly members: readonly Member[];
}

export const MEM_PER_CPU = 1024;

export function behaviorOf({ kind, changes }: Member): OfferBehavior {
  if (kind in HABITS) return { ...HABITS[kind].behavior, ...changes };
  return { ...DEFAULT_BEHAVIOR, refuseSeconds: 0, statesDemand: kind !== 'ideal', ...changes };
}

/** Whether a job needs an agent for each of its tasks at the same time. */
export function startsWhole(kind: Kind): boolean {
  return kind === 'together' || kind === 'gathering';
}

/** The longest time that a member takes for an answer which it means to give at once. */
export function answerMsOf(member: Member): number {
  const { holdMs } = behaviorOf(member);
  const { fromMs = 0, untilMs = 0 } = member.pause ?? {};
  return Math.max(holdMs === Infinity ? 0 : holdMs, untilMs - fromMs);
}
