/** What keeps one queued request from starting, as of the last run. */
import { compareRequest } from '../demand/stated-demand.js';
import { shareOfUser } from '../planner/state/roles.js';
import type { PlanCache, Entry, QueuedEntry } from '../planner/state/table.js';
import { isOfferable } from '../program/send.js';
import type { AllocatorState } from '../state.js';
import {
  competes,
  competesForQuota,
  exceedsLimit,
  fitsLimitBesideServices,
  freeNow,
  hasRoom,
  lackingQuota,
  roomOn,
  tasksOnEmpty,
} from './capacity.js';
import { type QueuedRecord, tierOf } from './records.js';

/** Another request, and whose it is. */
export interface RequestName {
  readonly frameworkId: string;
  readonly role: string;
  readonly id: string | undefined;
}

export interface QueueExplanation {
  /** The request is for more than the quota limit of its role. */
  readonly exceedsLimit: boolean;
  /** That limit leaves too little for it now. */
  readonly lacksQuota: boolean;
  /** The request for which the rest of that limit is held. */
  readonly quotaHeldFor: RequestName | null;
  /** It is a gang, and `maxPerAgent` allows too few tasks on the agents that it may use. */
  readonly lacksAgents: boolean;
  /** It has `maxPerAgent` tasks on some agent. The plan does not count on their ends for its next tasks. */
  readonly isCapped: boolean;
  /** It would fit on an empty agent, but on none beside the services that run there. */
  readonly isBlockedByServices: boolean;
  /**
   * Agents with enough free resources that it does not use: tasks have failed there, it could not use their last offer,
   * or it has `maxPerAgent` tasks there.
   */
  readonly avoided: readonly string[];
  readonly unusable: readonly string[];
  readonly atMaximum: readonly string[];
  /** Of an exclusive job: agents with enough for this request, for which it has a request with more resources. */
  readonly larger: readonly string[];
  /** Agents with enough free resources that are held for other requests. */
  readonly heldForOthers: readonly { readonly agentId: string; readonly by: RequestName }[];
  /** Agents that are held for it. */
  readonly held: readonly string[];
  /** Other jobs of its role that come first and wait for the same agents. */
  readonly before: { readonly higher: number; readonly own: number; readonly otherUsers: number };
}

export function explainQueued(state: AllocatorState, record: QueuedRecord): QueueExplanation | null {
  const { cache } = state.plan;
  const entry = cache?.queued.get(record.identity.serial);
  if (cache === null || entry === undefined || record.wanted === 0) return null;
  const { work } = entry;
  const idOf = (agent: number): string => cache.agents[agent]!.id;
  const free = [...cache.agents.keys()].filter((agent) => {
    const one = cache.agents[agent]!;
    if (record.excludes?.(one) === true || !isOfferable(state, one)) return false;
    return work.need.every((amount, k) => amount <= freeNow(cache, entry, agent, k));
  });
  const failing = state.plan.queues.byClient.get(record.client)?.failing.keys() ?? [];
  const { avoided, failedOn, excluded, maxPerAgent } = record.queued;
  const failed = new Set([...avoided, ...failedOn, ...failing]);
  const unused = free.filter((agent) => work.excluded?.[agent] === 1).map(idOf);
  const sizes = [...cache.queued.values()].filter((other) => {
    return other.client === entry.client && other.record.id?.startsWith(`${record.id}/size/`) === true;
  });
  const larger = new Set(unused.filter((id) => sizes.some((other) => !other.record.queued.excluded.includes(id))));
  const suitable = free.filter((agent) => !larger.has(idOf(agent)) && tasksOnEmpty(cache, entry, agent) > 0);
  const isAtMaximum = (agent: number): boolean => (work.spread?.running.get(agent) ?? 0) >= (work.spread?.most ?? 1);
  const isCapped = cache.agents.some((_, agent) => isAtMaximum(agent));
  const hasPlace = hasRoom(cache, entry, (agent) => roomOn(state, cache, entry, agent));
  const fitsWith = (most: number): boolean => compareRequest(state, record.client.role.name, record, most) === null;
  return {
    exceedsLimit: exceedsLimit(cache, entry),
    lacksQuota: lackingQuota(cache, entry).length > 0,
    quotaHeldFor: quotaHolderOf(state, cache, entry),
    lacksAgents: work.isGang && maxPerAgent !== null && fitsWith(Infinity) && !fitsWith(maxPerAgent),
    isCapped,
    isBlockedByServices: entry.isFeasible && !hasPlace && !isCapped,
    avoided: unused.filter((id) => failed.has(id)),
    unusable: unused.filter((id) => !failed.has(id) && !larger.has(id) && excluded.includes(id)),
    larger: [...larger].filter((id) => !failed.has(id)),
    atMaximum: suitable.filter(isAtMaximum).map(idOf),
    heldForOthers: suitable
      .filter((agent) => !isAtMaximum(agent))
      .flatMap((agent) => {
        const by = holderOf(cache, entry, agent);
        return by === undefined ? [] : [{ agentId: idOf(agent), by: nameOf(by) }];
      }),
    held: cache.holds.filter((hold) => hold.entry.id === entry.id).map(({ agent }) => idOf(agent)),
    before: countBefore(state, cache, entry),
  };
}

function nameOf({ client, record }: Entry): RequestName {
  return { frameworkId: client.framework.id, role: client.role.name, id: record.id };
}

function quotaHolderOf(state: AllocatorState, cache: PlanCache, entry: Entry): RequestName | null {
  for (const { identity, heldSinceMs } of state.plan.queues.holders) {
    const holder = cache.queued.get(identity.serial);
    if (holder === undefined || holder.id === entry.id || heldSinceMs === null) continue;
    if (competesForQuota(cache, holder, entry) && fitsLimitBesideServices(state, cache, holder)) return nameOf(holder);
  }
  return null;
}

/** The request with a hold on the agent, or else with the first later start there. */
function holderOf({ holds, later }: PlanCache, { id }: Entry, agent: number): Entry | undefined {
  const hold = holds.find((one) => one.agent === agent && one.entry.id !== id);
  if (hold !== undefined) return hold.entry;
  const starts = later.flatMap(({ request, slots }) => {
    const there = slots.filter((slot) => slot.agent === agent && request.id !== id);
    return there.map(({ startMs }) => ({ request, startMs }));
  });
  return starts.sort((a, b) => a.startMs - b.startMs)[0]?.request;
}

/** The number of agents with which each other request is compared. */
const SAMPLED_AGENTS = 8;

function countBefore(state: AllocatorState, cache: PlanCache, entry: QueuedEntry): QueueExplanation['before'] {
  const { client, record, subqueue } = entry;
  const counts = { higher: 0, own: 0, otherUsers: 0 };
  const usable = [...cache.agents.keys()].filter((agent) => roomOn(state, cache, entry, agent) > 0);
  const agents = usable.slice(0, SAMPLED_AGENTS);
  // The ids of a job's requests begin with its name.
  const jobOf = (one: Entry): string => `${one.client.index} ${one.record.id?.split('/')[0]}`;
  const count = (entries: readonly Entry[]): number => {
    const ahead = entries.filter((other) => agents.some((agent) => competes(state, cache, other, entry, agent)));
    return new Set(ahead.map(jobOf).filter((job) => job !== jobOf(entry))).size;
  };
  const share = shareOfUser(state, client, record.queued.user);
  for (const other of cache.subqueues.get(client.role) ?? []) {
    if (other.tier < tierOf(record)) break;
    if (other.tier > tierOf(record)) counts.higher += count(other.entries);
    else if (other === subqueue) counts.own += count(other.entries.slice(0, other.entries.indexOf(entry)));
    else if (other.client === client && other.user === record.queued.user) {
      counts.own += count(other.entries.filter(({ sinceMs }) => sinceMs < entry.sinceMs));
    } else if (shareOfUser(state, other.client, other.user) < share) counts.otherUsers += count(other.entries);
  }
  return counts;
}
