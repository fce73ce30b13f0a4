/** Decides on one claim: samples agents, selects victims, and tries the result on a fork of the allocator. */
import type { RequestView } from '../../../allocator/preemption/preemption-calls.js';
import { groupBy } from '../../../base/group-by.js';
import { topLevelRole } from '../../../resources/role-name.js';
import { hasMaxExecutors } from '../offers/offers.js';
import type { Agent, Offer } from '../state.js';
import { Resources } from '../../../resources/resources.js';
import { Candidates, type Search, type Site, sumOf } from './candidates.js';
import type { Entitlement } from './claims.js';
import type { Obstacle, Place, Victim } from './model.js';
import { isCheaper, select, type Selection } from './selection.js';

export interface Decision {
  readonly victims: readonly Victim[];
  readonly places: readonly Place[];
  /** Offers of others that are in the way. */
  readonly offers: readonly Offer[];
}

/** A search compares so many agents on which a task could start, or two for each task if that is more. */
const MAX_SITES = 500;

/** Attempts with fewer tasks, after a trial has offered only some. */
const MAX_ATTEMPTS = 3;

export function decide(search: Search, claim: Entitlement): Decision | Obstacle {
  const first = decideWith(search, claim, new Set());
  if (typeof first !== 'string') return first;
  // Free resources do not help a role at its limit, or while guarantees need them: victims must free all it needs.
  const restricted = restrictedBy(search, claim);
  const second = restricted.size === 0 ? first : decideWith(search, claim, restricted);
  return second === 'no victims' ? first : second;
}

/** The resources of the request that have a limit in its role, or a guarantee in another one. */
function restrictedBy({ state }: Search, { role, request }: Entitlement): Set<string> {
  const own = topLevelRole(role);
  const names = [...state.quotas.keys()].flatMap((name) => {
    const { guarantees, limits } = state.allocator.preemption.quota(name);
    return [...(name === own ? limits : guarantees).keys()];
  });
  return new Set(names.filter((name) => request.resources.has(name)));
}

function decideWith(search: Search, claim: Entitlement, restricted: ReadonlySet<string>): Decision | Obstacle {
  const { state, ledger } = search;
  const view = state.allocator.preemption.view(claim, claim.request.index);
  const candidates = new Candidates(search, claim, view, restricted);
  const groups = sample(search, claim, view, candidates);
  const isGang = claim.request.gang === true;
  let { tasks } = claim;
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    let best: Selection | null = null;
    const selections = groups.map((sites) => select(ledger, claim, sites, candidates.need, tasks));
    for (const selection of selections) {
      if (selection.tasks >= (isGang ? tasks : 1) && (best === null || isCheaper(selection, best))) best = selection;
    }
    if (best === null) return selections.some(({ isLimited }) => isLimited) ? 'too costly' : 'no victims';
    const tried = trySelection(search, claim, view, best, restricted.size > 0);
    if (typeof tried !== 'number') return tried.victims.length + tried.offers.length > 0 ? tried : 'no victims';
    if (tried === 0) break;
    tasks = tried;
  }
  return 'not offered';
}

/** Sites by the value of the attribute `near`. Each search goes on with the agents that the last one has not seen. */
function sample(search: Search, claim: Entitlement, view: RequestView, candidates: Candidates): Site[][] {
  const { state, preemption } = search;
  const busy = new Set([...preemption.running.values()].flatMap(({ places }) => places.map(({ agent }) => agent)));
  const agents = [...state.agents.values()];
  const start = preemption.cursor % Math.max(1, agents.length);
  const byValue = new Map<string, Agent[]>();
  for (const agent of [...agents.slice(start), ...agents.slice(0, start)]) {
    const value = busy.has(agent) || hasMaxExecutors(state, agent) ? null : view.placeOf(agent.id);
    if (value === null) continue;
    if (byValue.has(value)) byValue.get(value)!.push(agent);
    else byValue.set(value, [agent]);
  }
  search.work += agents.length;
  const most = Math.max(MAX_SITES, 2 * claim.tasks);
  const groups: Site[][] = [];
  let found = 0;
  for (const group of byValue.values()) {
    const sites: Site[] = [];
    for (const agent of group) {
      const site = candidates.siteOf(agent);
      preemption.cursor++;
      if (site !== null && sites.push(site) >= most) break;
    }
    groups.push(sites);
    if ((found += sites.length) >= most) break;
  }
  return groups;
}

/** The decision, if the fork offers room for all tasks; otherwise the number of tasks for which it does. */
function trySelection(
  { state }: Search,
  claim: Entitlement,
  view: RequestView,
  { victims, placed, tasks }: Selection,
  isRestricted: boolean,
): Decision | number {
  const sites = [...placed.keys()];
  const ended = victims.flatMap((victim) => victim.tasks);
  const endedOn = groupBy(ended, ({ agent }) => agent);
  const offers = sites.flatMap((site) => site.offers);
  const gathered = sites.map(({ agent }) => ({ role: claim.role, resources: view.gathered(agent.id) }));
  const usable = new Map(sites.map(({ agent, spare }) => {
    return [agent.id, spare.plus(sumOf(endedOn.get(agent) ?? []).nonShared())];
  }));
  const trial = { request: claim.request.index, tasks, usable, released: [...ended, ...offers, ...gathered] };
  const result = state.allocator.preemption.trial(claim, trial);
  if (result.tasks < tasks) return result.tasks;
  const siteOf = new Map<string, Site>(sites.map((site) => [site.agent.id, site]));
  const places = result.offers.map(({ agentId, resources, tasks: count }): Place => {
    const { agent, spare } = siteOf.get(agentId)!;
    return { agent, tasks: count, room: resources, held: Resources.EMPTY, allowed: isRestricted ? spare : null };
  });
  return { victims, places, offers };
}
