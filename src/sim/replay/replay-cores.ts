/** Creates cores for replay from a journal header, and defines the part of their state that is compared. */
import type { EngineFactory } from '../../allocator/engine/engine.js';
import { type CustomSorter, SORTER_OPTIONS, type SorterOption } from '../../allocator/roles/custom-sorter.js';
import type { AllocatorOptions } from '../../allocator/state.js';
import { defined } from '../../base/defined.js';
import { invalid } from '../../base/errors.js';
import type { MasterConfig } from '../../master/core/config.js';
import type { MasterEffect, MasterEvent } from '../../master/core/events.js';
import { reduceMaster } from '../../master/core/reduce.js';
import { createMaster } from '../../master/core/create-master.js';
import type { MasterState, Task } from '../../master/core/state.js';
import type { JournalHeader } from '../../platform/runner/journal-format.js';
import type { JournalReader } from '../../platform/runner/journal-reader.js';
import type { ReplayTarget } from '../../platform/runner/replay.js';
import { flagOf } from '../../platform/settings/setting.js';
import { type Follower, followJournal } from './older/follower.js';

/** The first version of journals that were written with today's scheduler and order of agents. */
const RULES_SINCE_VERSION = 6;

/** The same for optimistic offers. */
const OPTIMISTIC_SINCE_VERSION = 9;

/** The same for all of today's rules for offers. Older journals need a follower. */
const OFFERS_SINCE_VERSION = 10;

/** The same for today's use of silent agents, and of those with a nearly full disk. */
const CONDITIONS_SINCE_VERSION = 9;

/** The same for the waits for late launches and for disconnected agents. */
const PAUSES_SINCE_VERSION = 11;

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
    offers: [...state.optimistic.offers.values(), ...state.offers].map(({ id, frameworkId, agentId, resources }) => {
      return [id, frameworkId, agentId, resources.toString()];
    }),
    counters: state.counters,
  };
}

export interface MasterTarget extends ReplayTarget<MasterState, MasterEvent, MasterEffect> {
  /** Null unless the journal was written by a version with other rules. */
  readonly follower: Follower | null;
}

/** An engine, with the code of the custom sorters, of which a journal has only names and hashes. */
export type ReplayEngine = EngineFactory & { readonly sorters?: Pick<AllocatorOptions, SorterOption> };

/** A journal is data, so the modules that it names are not imported. Throws MeteError unless the caller has done that. */
function sortersFor({ allocator }: MasterConfig, { sorters = {} }: ReplayEngine): Partial<AllocatorOptions> {
  const found: Partial<Record<SorterOption, CustomSorter>> = {};

  for (const option of SORTER_OPTIONS) {
    const recorded = allocator[option];
    const given = sorters[option];
    const flag = flagOf(option);
    if (typeof recorded !== 'object') {
      if (given !== undefined) throw invalid(flag, undefined, 'the master had a built-in sorter', 'remove the flag');
    } else if (typeof given === 'object') {
      // The digests of a replay depend on what a sorter decides, not on its path or its comments.
      found[option] = { ...recorded, key: given.key, ...defined({ onError: given.onError }) };
    } else {
      throw invalid(
        flag,
        given,
        `the master had the sorter ${recorded.name}`,
        `add ${flag} with the path of that module`,
      );
    }
  }
  return found;
}

function masterOf({ config, version }: JournalHeader, engine: ReplayEngine): MasterState {
  const recorded = config as MasterConfig;
  const order = version < RULES_SINCE_VERSION ? { maxHashedAgents: Infinity } : {};
  const adaptiveOffers = version >= RULES_SINCE_VERSION;
  return createMaster({
    adaptiveOffers,
    optimisticOffers: version >= OPTIMISTIC_SINCE_VERSION,
    agentConditions: version >= CONDITIONS_SINCE_VERSION,
    toleratesPauses: version >= PAUSES_SINCE_VERSION,
    ...recorded,
    allocator: { ...recorded.allocator, ...order, ...sortersFor(recorded, engine), engine },
  });
}

function* eventsOf(reader: JournalReader<MasterEvent>): Generator<MasterEvent> {
  for (const turn of reader.turns()) yield* turn;
}

/** Creates the master that replays a journal. */
export function masterTarget(reader: JournalReader<MasterEvent>, engine: ReplayEngine): MasterTarget {
  const create = (): MasterState => masterOf(reader.header, engine);
  const state = create();
  const target = { core: { reduce: reduceMaster }, state, snapshot: snapshotMaster, follower: null };
  if (reader.header.version >= OFFERS_SINCE_VERSION) return target;

  const follower = followJournal(state, () => eventsOf(reader), create);
  return { ...target, core: { reduce: (_, event, effects) => follower.reduce(event, effects) }, follower };
}
