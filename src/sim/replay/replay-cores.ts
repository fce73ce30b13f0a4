/** Creates cores for replay from a journal header, and defines the part of their state that is compared. */
import type { EngineFactory } from '../../allocator/engine/engine.js';
import type { MasterConfig } from '../../master/core/config.js';
import type { MasterEffect, MasterEvent } from '../../master/core/events.js';
import { reduceMaster } from '../../master/core/reduce.js';
import { createMaster } from '../../master/core/create-master.js';
import type { MasterState, Task } from '../../master/core/state.js';
import type { JournalHeader } from '../../platform/runner/journal-format.js';
import type { ReplayTarget } from '../../platform/runner/replay.js';
import { FLOW_SINCE_VERSION, RecordedLaunches, RULES_SINCE_VERSION } from './recorded-launches.js';

/** The state of a master as plain values: the whole allocator, other objects by id. */
export function snapshotMaster(state: MasterState): unknown {
  const taskOf = ({ id, agentId, state: taskState, resources }: Task): unknown[] => {
    return [id, agentId, taskState, resources.toString()];
  };
  return {
    allocator: state.allocator.snapshot(),
    agents: [...state.agents.values()].map(({ id, active, link, total }) => [id, active, link, total.toString()]),
    frameworks: [...state.frameworks.values()].map((framework) => [
      framework.id,
      framework.active,
      framework.link,
      [...framework.tasks.values()].map(taskOf),
      [...framework.unreachableTasks.values()].map(taskOf),
    ]),
    offers: [...state.offers.values()].map(({ id, frameworkId, agentId, resources }) => {
      return [id, frameworkId, agentId, resources.toString()];
    }),
    counters: state.counters,
  };
}

export interface MasterTarget extends ReplayTarget<MasterState, MasterEvent, MasterEffect> {
  /** Null unless the journal was written by a version with other rules. */
  readonly launches: RecordedLaunches | null;
}

/** Creates a master from the header of its journal. */
export function masterTarget({ config, version }: JournalHeader, engine: EngineFactory): MasterTarget {
  const recorded = config as MasterConfig;
  const order = version < RULES_SINCE_VERSION ? { maxHashedAgents: Infinity } : {};
  const adaptiveOffers = version >= RULES_SINCE_VERSION;
  const state = createMaster({ adaptiveOffers, ...recorded, allocator: { ...recorded.allocator, ...order, engine } });
  const launches = version < FLOW_SINCE_VERSION ? new RecordedLaunches() : null;
  return { core: { reduce: launches?.reduce ?? reduceMaster }, state, snapshot: snapshotMaster, launches };
}
