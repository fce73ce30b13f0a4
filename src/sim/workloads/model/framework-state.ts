/** The state of a simulated framework (simulated-framework.ts), and its callbacks. */
import { createRandom, type Random } from '../../../base/random.js';
import type { SchedulerCall } from '../../../protocol/messages/messages.js';
import type { OfferMessage } from '../../../protocol/messages/offer.js';
import type { AgentId, FrameworkId, OfferId, TaskId } from '../../../protocol/schema/schema.js';
import type { StatedTasks } from './backlog-demand.js';
import { type Backlog, createBacklog } from './backlog.js';
import type { FrameworkPlan, TaskBatch } from './workload.js';

/** A task from launch to end. */
export interface LaunchedTask {
  readonly batch: TaskBatch;
  readonly agentId: AgentId;
  readonly launchedMs: number;
  runningMs: number | null;
  /** Absent: it was launched on its own. */
  readonly gang?: LaunchedGang | undefined;
  /** Of a shared record: the record of those of its tasks that have started last. */
  started?: LaunchedTask | undefined;
}

/** If a task of a gang is lost, the others are killed. When the last one has ended, they wait again as one gang. */
interface LaunchedGang {
  /** Tasks that have not ended. */
  readonly tasks: Set<TaskId>;
  lost: number;
}

export type TaskStep = 'launched' | 'running' | 'ended' | 'lost';

/** Callbacks of a simulated framework to its driver. */
export interface FrameworkOutlet {
  call(message: SchedulerCall): void;
  /** Requests a call of `onFrameworkTimer` with this key at this time. */
  setTimer(atMs: number, key: string): void;
  /** A task has changed its state; `lost`: it will be launched again. */
  stepped(step: TaskStep, task: LaunchedTask, atMs: number): void;
  /** A task that has already ended got a terminal update again. */
  endedAgain?(): void;
}

export interface SimulatedFramework {
  readonly plan: FrameworkPlan;
  readonly random: Random;
  id: FrameworkId | null;
  /** Start of the current subscription. */
  subscribedMs: number | null;
  isSuppressed: boolean;
  /** Has declined an offer since the last REVIVE. */
  hasFilters: boolean;
  readonly backlog: Backlog;
  /** The latest stated demand. */
  stated: readonly StatedTasks[];
  /** Outstanding offers. */
  readonly offers: Map<OfferId, OfferMessage>;
  /** The offers of each event whose `holdMs` or `poolMs` has not passed, oldest first. */
  readonly delayed: (readonly OfferMessage[])[];
  readonly pooled: (readonly OfferMessage[])[];
  readonly tasks: Map<TaskId, LaunchedTask>;
  /** Start of the ids of its tasks; null: its name. */
  taskPrefix: string | null;
  taskNumber: number;
  /** Tasks with equal records share one, so a record does not identify its task. That shortens garbage collections. */
  readonly sharesRecords?: boolean;
}

export function createSimulatedFramework(plan: FrameworkPlan, seed: number): SimulatedFramework {
  return {
    plan,
    random: createRandom(seed).split(plan.name),
    id: null,
    subscribedMs: null,
    isSuppressed: plan.behavior.suppresses,
    hasFilters: false,
    backlog: createBacklog(),
    stated: [],
    offers: new Map(),
    delayed: [],
    pooled: [],
    tasks: new Map(),
    taskPrefix: null,
    taskNumber: 0,
  };
}
