/**
 * Chooses the held offers that go to waiting work: only those that let a task start, only as many as its tasks need,
 * and only if shares and quotas give them to it (standing.ts).
 */
import { groupBy } from '../../base/group-by.js';
import type { Quantities } from '../../resources/quantities.js';
import type { Resources } from '../../resources/resources.js';
import { amountsFor } from '../../resources/task-resources.js';
import { countTasks } from '../demand/demand.js';
import { viewWaitingClient } from '../explain/waiting-client.js';
import type { Client, ReturnedOffer } from '../model.js';
import { PreemptionCalls } from '../preemption/preemption-calls.js';
import type { Shortage } from '../preemption/shortages.js';
import { isUsable } from '../scheduler/pass/open-offers.js';
import type { AllocatorState } from '../state.js';
import { Standing, type Waiter } from './standing.js';

/** A client that has revived offers, and states no demand. */
export interface Reviver {
  readonly client: Client;
  readonly agents: number;
  readonly isHolder: boolean;
  /** False: free agents are kept from it. */
  readonly getsFreeAgents: boolean;
}

export interface Reclaimed<O> {
  readonly transfers: { readonly client: Client; readonly offers: readonly O[] }[];
  /** The keys of the work that waits. */
  readonly waiting: Set<string>;
}

/** What waits, in the same terms for jobs, stated demand and revivers. */
interface Need extends Waiter {
  readonly tasks: number;
  /** The tasks of a gang must have the same place. Null: the agent does not suit them. */
  placeOf(agentId: string): string | null;
  /** How many tasks fit into these resources of an agent, and what each takes. */
  fit(agentId: string, free: Resources): number;
  sizeIn(free: Resources): Quantities;
}

/** `waited`: the result of the previous check. Work that was not in it may only wait for its first run. */
export function reclaim<O extends ReturnedOffer>(
  state: AllocatorState,
  old: readonly O[],
  revivers: Iterable<Reviver>,
  waited: ReadonlySet<string>,
): Reclaimed<O> {
  const calls = new PreemptionCalls(() => state);
  const search = new Search(state, old);
  const result: Reclaimed<O> = { transfers: [], waiting: new Set() };
  const inVain = new Set<string>();

  const serve = (key: string, needOf: () => Need): void => {
    result.waiting.add(key);
    if (!waited.has(key) || inVain.has(key)) return;

    const need = needOf();
    const offers = search.take(need);
    if (offers.length === 0) inVain.add(key);
    else result.transfers.push({ client: need.client, offers });
  };

  for (const shortage of calls.shortages()) serve(calls.searchKeyOf(shortage), () => statedNeed(calls, shortage));
  for (const reviver of revivers) serve(String(reviver.client.index), () => revivedNeed(state, reviver));
  return result;
}

function statedNeed(calls: PreemptionCalls, shortage: Shortage): Need {
  const { request, queue, lane } = shortage;
  const view = calls.view(shortage, request.index);
  const isGang = request.gang === true;
  return {
    client: queue.client,
    tasks: isGang ? (lane?.together ?? request.wanted) : calls.countWaiting(shortage, Infinity, Infinity),
    isGang,
    isStated: true,
    isHolder: false,
    placeOf: (agentId) => view.placeOf(agentId),
    fit: (agentId, free) => countTasks(request, amountsFor(free), view.allowedOn(agentId)),
    sizeIn: () => request.resources,
  };
}

/** A reviver counts as one task for each agent. It has no use for an agent with no more than one that it has declined. */
function revivedNeed(state: AllocatorState, { client, agents, isHolder, getsFreeAgents }: Reviver): Need {
  const view = viewWaitingClient(state, client.framework, client.role.name);
  const free = new Set([...state.filters.ofClient(client)].map(({ resources }) => resources).filter(isUsable));
  for (const index of getsFreeAgents ? state.agents.indexes() : []) {
    const available = state.agents.availableOf(index);
    if (isUsable(available) && !free.has(available) && view.suits(state.agents.ids[index]!)) free.add(available);
  }

  const declined = new Map<string, number>();
  for (const resources of free) {
    for (const [name, amount] of resources.allocatableTo(client.role.name).scalarQuantities()) {
      declined.set(name, Math.max(amount, declined.get(name) ?? 0));
    }
  }

  const isMore = (resources: Resources): boolean => {
    return [...resources.scalarQuantities()].some(([name, amount]) => amount > (declined.get(name) ?? 0));
  };

  return {
    client,
    tasks: agents,
    isGang: false,
    isStated: false,
    isHolder,
    placeOf: (agentId) => (view.suits(agentId) ? '' : null),
    fit: (_, resources) => Number(isUsable(resources) && isMore(resources)),
    sizeIn: (resources) => resources.scalarQuantities(),
  };
}

class Search<O extends ReturnedOffer> {
  private readonly byAgent: Map<string, O[]>;
  private standing: Standing;

  constructor(
    private readonly state: AllocatorState,
    old: readonly O[],
  ) {
    // Leftovers are taken only if the other offers of their agent are not enough.
    const usableFirst = old.toSorted((a, b) => Number(isUsable(b.resources)) - Number(isUsable(a.resources)));
    this.byAgent = groupBy(usableFirst, ({ agentId }) => agentId);
    this.standing = new Standing(state);
  }

  /** The offers to rescind for a need. Later needs do not get their agents. */
  take(need: Need): O[] {
    const agentIds = [...(need.isGang ? this.state.agents.keys() : this.byAgent.keys())];
    for (const [place, ofPlace] of groupBy(agentIds, (agentId) => need.placeOf(agentId))) {
      const offers = place === null ? [] : this.takeIn(need, ofPlace);
      if (offers.length > 0) return offers;
    }
    return [];
  }

  private takeIn(need: Need, agentIds: readonly string[]): O[] {
    const standing = this.standing.copy();
    const taken: O[] = [];
    let missing = need.tasks;
    if (need.isGang) for (const agentId of agentIds) missing -= need.fit(agentId, this.freeOn(need, agentId));

    for (const agentId of agentIds) {
      if (missing <= 0) break;
      if (this.byAgent.has(agentId)) missing -= this.takeOn(need, agentId, missing, standing, taken);
    }
    if (need.isGang && missing > 0) return [];

    standing.endGang();
    this.standing = standing;
    for (const { agentId } of taken) this.byAgent.delete(agentId);
    return taken;
  }

  /** Adds offers of one agent to `taken`, and returns the number of tasks that they let start. */
  private takeOn(need: Need, agentId: string, missing: number, standing: Standing, taken: O[]): number {
    let free = this.freeOn(need, agentId);
    const before = need.fit(agentId, free);
    let gained = 0;
    let pending: O[] = [];

    for (const offer of this.byAgent.get(agentId)!) {
      const more = free.plus(offer.resources.allocatableTo(need.client.role.name));
      if (gained >= missing || !standing.yields(offer, need, need.sizeIn(more))) continue;

      free = more;
      pending.push(offer);
      const tasks = Math.min(missing, need.fit(agentId, free) - before);
      if (tasks <= gained || !standing.leavesHeadroom(pending, need, need.sizeIn(free))) continue;

      standing.move(pending, need, need.sizeIn(free), tasks - gained);
      taken.push(...pending);
      pending = [];
      gained = tasks;
    }
    return gained;
  }

  private freeOn({ client }: Need, agentId: string): Resources {
    return this.state.agents.get(agentId)!.available.allocatableTo(client.role.name);
  }
}
