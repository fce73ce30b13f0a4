/**
 * Events and effects of a module's scheduler, in addition to those of every scheduler.
 *
 * Contract of the driver: it handles `MergeResult` by merging the part and reports `ResultMerged`, or `ResultRejected`
 * if the result is unusable. It merges nothing else. `MergeResult` is repeated for a piece until one result is merged.
 * `ModuleEnded` comes once.
 */
import type { ErrorFacts } from '../../../base/error-facts.js';
import type { AgentId, TaskId } from '../../../protocol/schema/schema.js';
import type { SchedulerEffect, SchedulerInput } from '../../driver/core/events.js';

export type ModuleInput =
  | SchedulerInput
  /** A part is merged. `runMs` is the duration of `run`. */
  | { readonly type: 'ResultMerged'; readonly at: number; readonly piece: number; readonly runMs: number }
  /** The result of a task is unusable. The task counts as failed. */
  | { readonly type: 'ResultRejected'; readonly at: number; readonly piece: number; readonly reason: string }
  | { readonly type: 'ProgressReported'; readonly at: number; readonly taskId: string; readonly doneUnits: number }
  /** The result is written: a scheduler that runs as a task of its framework ends it. */
  | { readonly type: 'ResultDelivered'; readonly at: number }
  /** The user cancelled the module, or the module has a bug. */
  | { readonly type: 'ModuleStopped'; readonly at: number; readonly reason: string; readonly byUser: boolean };

export interface MergeResult {
  readonly type: 'MergeResult';
  readonly piece: number;
  readonly taskId: TaskId;
  readonly agentId: AgentId;
  readonly from: number;
  readonly to: number;
  /** The result of the task, undecoded. */
  readonly data: Uint8Array;
}

export type ModuleEnd =
  | { readonly type: 'finished' }
  | { readonly type: 'cancelled'; readonly reason: string }
  /** `unavailable`: no master was reachable. `facts`: why a master has rejected the module. */
  | {
      readonly type: 'failed';
      readonly unavailable: boolean;
      readonly reasons: readonly string[];
      readonly facts?: ErrorFacts;
    };

export type ModuleEffect = SchedulerEffect | MergeResult | { readonly type: 'ModuleEnded'; readonly end: ModuleEnd };

export interface ModuleEffects {
  push(effect: ModuleEffect): unknown;
}
