/**
 * Plans one preemption: samples agents, selects victims, and verifies the result in a trial on a copy of the allocator.
 */
import type { RequestView } from '../../../allocator/preemption/preemption-calls.js';
import { containsQuantities } from '../../../resources/quantities.js';
import { Resources } from '../../../resources/resources.js';
import { topLevelRole } from '../../../resources/role-name.js';
import { amountsFor } from '../../../resources/task-resources.js';
import { missesPings } from '../agents/pings.js';
import { hasMaxExecutors } from '../offers/send-offers.js';
import type { Agent, Offer, Task } from '../state.js';
import { Candidates, type Search, type Site } from './candidates.js';
import type { Entitlement } from './entitlements.js';
import type { Obstacle, Room, Victim } from './model.js';
import { isCheaper, select, type Selection } from './selection.js';
import { isLive, sumOf } from './task-facts.js';

export interface Decision {
  readonly victims: readonly Victim[];
  readonly rooms: readonly Room[];
  /** The offers to other frameworks that must be rescinded. */
  readonly offers: readonly Offer[];
}

/** Where in the list of agents the next search starts. Successive searches go through the list round-robin. */
export interface SearchPosition {
  cursor: number;
}

interface Suited {
  readonly agent: Agent;
  /**
   * The agent's value of the attribute that the request names in `near`. For `near: 'rack'`, this is the agent's rack.
   */
  readonly value: string;
}

/**
 * A victim search stops once it has found this many agents on which preempting would help, or two such agents for each
 * waiting task, whichever is more.
 */
const MAX_SITES = 250;

/** The work limit of a search, in examined agents and tasks. */
export const MAX_WORK = 10_000;

/**
 * How many times a search may select victims. If the trial allocation places only some of the waiting tasks, the search
 * selects again for that smaller number of tasks.
 */
const MAX_ATTEMPTS = 3;

export function decide(
  search: Search,
  entitlement: Entitlement,
  view: RequestView,
  position: SearchPosition,
): Decision | Obstacle {
  const { cursor } = position;
  const first = decideWith(search, entitlement, view, position, new Set());
  if (typeof first !== 'string') return first;
  // Quota may forbid the preemptor to use resources that are already free. So search again, this time requiring victims
  // to free the whole amount of each resource that quota restricts.
  const restricted = restrictedBy(search, entitlement);
  const second = restricted.size === 0 ? first : decideWith(search, entitlement, view, { cursor }, restricted);
  // If both searches failed, prefer the reason of the second if it got as far as selecting victims, or if the first has
  // only the generic reason `no victims`.
  const hasVictims = typeof second !== 'string' || second === 'too costly' || second === 'not offered';
  return hasVictims || first === 'no victims' ? second : first;
}

/**
 * The names of the requested resources, such as cpus, that quota may deny to the preemptor even if they are free. This
 * applies to a resource if the preemptor's top-level role has a limit on it, or another role has a guarantee for it.
 */
function restrictedBy({ state }: Search, { role, request }: Entitlement): Set<string> {
  const own = topLevelRole(role);
  const names = [...state.quotas.keys()].flatMap((name) => {
    const { guarantees, limits } = state.allocator.preemption.quota(name);
    return [...(name === own ? limits : guarantees).keys()];
  });
  return new Set(names.filter((name) => request.resources.has(name)));
}

function decideWith(
  search: Search,
  entitlement: Entitlement,
  view: RequestView,
  position: SearchPosition,
  restricted: ReadonlySet<string>,
): Decision | Obstacle {
  const { ledger } = search;
  const candidates = new Candidates(search, entitlement, view, restricted);
  const groups = sample(search, entitlement, suitable(search, entitlement, view, position), candidates);
  const isGang = entitlement.request.gang === true;
  let { tasks } = entitlement;
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    let best: Selection | null = null;
    const selections = groups.map((sites) => select(ledger, entitlement, sites, view.sizes.agents, tasks));
    for (const selection of selections) {
      if (selection.tasks >= (isGang ? tasks : 1) && (best === null || isCheaper(selection, best))) best = selection;
    }
    if (best === null) return selections.some(({ isLimited }) => isLimited) ? 'too costly' : lackOf(candidates);
    const tried = trySelection(search, entitlement, view, best);
    if (typeof tried !== 'number') return isFreeAlready(tried, best) ? 'no victims' : tried;
    if (tried === 0) break;
    tasks = tried;
  }
  return 'not offered';
}

/**
 * Whether the planned preemption is pointless, because all resources that it needs are free already. The allocator is
 * then holding them back on purpose, for example for another waiting request.
 */
function isFreeAlready({ victims, offers, rooms }: Decision, { placed }: Selection): boolean {
  const spareOn = new Map([...placed.keys()].map(({ agent, spare }) => [agent, spare]));
  return (
    victims.length + offers.length === 0 &&
    rooms.every(({ agent, resources }) => spareOn.get(agent)!.contains(resources))
  );
}

/** The reason to report if there are too few victims. Temporary protections are named before permanent ones. */
function lackOf({ protections }: Candidates): Obstacle {
  const order = ['too young', 'just restarted', 'agents awaited', 'preempted too often', 'not preemptible'] as const;
  return order.find((one) => protections.has(one)) ?? 'no victims';
}

/**
 * Yields the agents that suit the request, starting where the last victim search stopped. If the request uses `near` to
 * keep its tasks together, for example in one rack, the agents are yielded rack by rack.
 *
 * The caller may stop early, so without `near`, two kinds of promising agents come first:
 * - agents with a task that has a preemption notice, but that no running preemption needs as a victim any more;
 * - agents on which the running preemptions will leave enough resources over for a waiting task.
 */
function* suitable(
  search: Search,
  { request }: Entitlement,
  view: RequestView,
  position: SearchPosition,
): Generator<Suited> {
  const { state, preemption, outlook } = search;
  const suited = (agent: Agent): Suited[] => {
    const value = missesPings(agent) || hasMaxExecutors(state, agent) ? null : view.placeOf(agent.id);
    return value === null ? [] : [{ agent, value }];
  };
  const isPromising = (task: Task): boolean => {
    if (!outlook.released.has(task)) return true;

    const later = outlook.surplusOn(task.agent!).plus(view.available(task.agentId));
    return containsQuantities(amountsFor(later), request.resources);
  };

  const noticed = request.near === undefined ? [...preemption.noticed].filter(isLive) : [];
  const first = new Set(noticed.filter(isPromising).map(({ agent }) => agent!));
  for (const agent of first) yield* suited(agent);

  let agents = search.agents();
  if (request.near !== undefined) agents = [...Map.groupBy(agents, ({ id }) => view.placeOf(id)).values()].flat();

  const start = position.cursor;
  for (let at = 0; at < agents.length; at++) {
    const agent = agents[(start + at) % agents.length]!;
    if (!first.has(agent)) yield* suited(agent);
    position.cursor++;
  }
}

/**
 * Collects the agents on which preempting would help, until `MAX_SITES` or `MAX_WORK` stops the search. Returns a
 * single list or, for a request with e.g. `near: 'rack'`, one list per rack. A gang needs all its agents at once, so
 * its search may go past these limits to fill the current list.
 */
function sample(search: Search, entitlement: Entitlement, agents: Iterable<Suited>, candidates: Candidates): Site[][] {
  const { gang = false, near } = entitlement.request;
  const most = Math.max(MAX_SITES, 2 * entitlement.tasks);
  const maxWork = search.work + MAX_WORK;
  const byValue = new Map<string, Site[]>();
  let found = 0;
  for (const { agent, value } of agents) {
    const sites = byValue.get(value) ?? [];
    const isNeeded = gang && byValue.has(value) && sites.length < (near === undefined ? entitlement.tasks : most);
    if (!isNeeded && (found >= most || search.work >= maxWork)) break;
    byValue.set(value, sites);
    const site = candidates.siteOf(agent);
    if (site === null) continue;
    sites.push(site);
    found++;
  }
  return [...byValue.values()];
}

/**
 * Runs a trial allocation without the victims. Returns the decision if all tasks are placed, and otherwise the number
 * of tasks that were placed.
 */
function trySelection(
  { state, outlook }: Search,
  entitlement: Entitlement,
  view: RequestView,
  { victims, placed, tasks }: Selection,
): Decision | number {
  const sites = [...placed.keys()];
  const ended = victims.flatMap((victim) => victim.tasks);
  const endedOn = Map.groupBy(ended, ({ agent }) => agent);
  const offers = sites.flatMap((site) => site.offers);
  const gathered = sites.map(({ agent }) => ({ role: entitlement.role, resources: view.gathered(agent.id) }));
  const calls = state.allocator.preemption;
  const { index, sinceMs } = entitlement.request;

  // The trial allocation ignores `maxPerAgent` and fixed ports, so it could put too many of a job's tasks on one agent.
  // To prevent that, limit each agent to the resources for the tasks that were planned there.
  const isExact = sinceMs !== undefined && view.sizes.needOn === null;
  const usable = new Map(
    [...placed].map(([{ agent, spare, surplus }, count]) => {
      const all = spare.plus(surplus).plus(sumOf(endedOn.get(agent) ?? []).nonShared());
      return [agent.id, isExact ? calls.partFor(entitlement, index, count, all) : all];
    }),
  );
  const counts = new Map([...placed].map(([{ agent }, count]) => [agent.id, count]));
  const released = [...outlook.released, ...ended, ...offers, ...gathered];
  const result = calls.trial(entitlement, {
    request: index,
    tasks,
    usable,
    placed: counts,
    released,
    taken: outlook.taken,
  });
  if (result.tasks < tasks) return result.tasks;

  const siteOf = new Map<string, Site>(sites.map((site) => [site.agent.id, site]));
  const rooms = result.offers.map(({ agentId, resources, tasks: count }): Room => {
    const { agent, spare, isRestricted } = siteOf.get(agentId)!;
    const own = endedOn.get(agent) ?? [];
    const needsSurplus = !spare.plus(sumOf(own)).contains(resources);
    const earlier = needsSurplus ? [...agent.tasks].filter((task) => outlook.released.has(task)) : [];

    const empty = { held: Resources.EMPTY, offered: Resources.EMPTY };
    return {
      agent,
      tasks: count,
      resources,
      ...empty,
      awaited: [...own, ...earlier],
      allowed: isRestricted ? spare : null,
    };
  });
  return { victims, rooms, offers };
}
