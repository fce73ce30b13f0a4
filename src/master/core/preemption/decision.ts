/** Decides on one claim: samples agents, selects victims, and tries the result on a fork of the allocator. */
import type { RequestView } from '../../../allocator/preemption/preemption-calls.js';
import { groupBy } from '../../../base/group-by.js';
import { type Quantities, quantitiesToRecord } from '../../../resources/quantities.js';
import { Resources } from '../../../resources/resources.js';
import { topLevelRole } from '../../../resources/role-name.js';
import { takeForTask } from '../../../resources/task-resources.js';
import { isSilent } from '../agents/pings.js';
import { hasMaxExecutors } from '../offers/offers.js';
import type { Agent, Offer } from '../state.js';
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

/** The position of a claimant in the list of agents, which its searches go round. */
export interface Scan {
  cursor: number;
}

interface Suited {
  readonly agent: Agent;
  /** Of the attribute `near`. */
  readonly value: string;
}

/** A search compares so many agents on which a task could start, or two for each task if that is more. */
const MAX_SITES = 250;

/** It ends earlier when it has examined so many agents and tasks. */
export const MAX_WORK = 10_000;

/** Attempts with fewer tasks, after a trial has offered only some. */
const MAX_ATTEMPTS = 3;

export function decide(search: Search, claim: Entitlement, scan: Scan): Decision | Obstacle {
  const { cursor } = scan;
  const first = decideWith(search, claim, scan, new Set());
  if (typeof first !== 'string') return first;
  // Free resources do not help a role at its limit, or while guarantees need them: victims must free all it needs.
  const restricted = restrictedBy(search, claim);
  const second = restricted.size === 0 ? first : decideWith(search, claim, { cursor }, restricted);
  // A search that found victims says more than one that did not.
  const hasVictims = typeof second !== 'string' || second === 'too costly' || second === 'not offered';
  return hasVictims || first === 'no victims' ? second : first;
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

function decideWith(
  search: Search,
  claim: Entitlement,
  scan: Scan,
  restricted: ReadonlySet<string>,
): Decision | Obstacle {
  const { state, ledger } = search;
  const view = state.allocator.preemption.view(claim, claim.request.index);
  const candidates = new Candidates(search, claim, view, restricted);
  const groups = sample(search, claim, suitable(search, claim, view, scan), candidates);
  const isGang = claim.request.gang === true;
  let { tasks } = claim;
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    let best: Selection | null = null;
    const selections = groups.map((sites) => select(ledger, claim, sites, view.sizes.agents, tasks));
    for (const selection of selections) {
      if (selection.tasks >= (isGang ? tasks : 1) && (best === null || isCheaper(selection, best))) best = selection;
    }
    if (best === null) return selections.some(({ isLimited }) => isLimited) ? 'too costly' : lackOf(candidates);
    const tried = trySelection(search, claim, view, best);
    if (typeof tried !== 'number') return tried.victims.length + tried.offers.length > 0 ? tried : 'no victims';
    if (tried === 0) break;
    tasks = tried;
  }
  return 'not offered';
}

/** Why there are too few victims. Of several protections, the one that ends by itself is named. */
function lackOf({ protections }: Candidates): Obstacle {
  const order = ['too young', 'preempted before', 'not preemptible'] as const;
  return order.find((one) => protections.has(one)) ?? 'no victims';
}

/** The agents that suit the request, from the cursor on; with `near`, those with the same value follow each other. */
function* suitable(search: Search, claim: Entitlement, view: RequestView, scan: Scan): Generator<Suited> {
  const { state, preemption } = search;
  const busy = new Set([...preemption.running.values()].flatMap(({ places }) => places.map(({ agent }) => agent)));
  let agents = [...state.agents.values()];
  if (claim.request.near !== undefined) agents = [...groupBy(agents, ({ id }) => view.placeOf(id)).values()].flat();
  const start = scan.cursor;
  for (let at = 0; at < agents.length; at++) {
    const agent = agents[(start + at) % agents.length]!;
    const value = busy.has(agent) || isSilent(agent) || hasMaxExecutors(state, agent) ? null : view.placeOf(agent.id);
    if (value !== null) yield { agent, value };
    scan.cursor++;
  }
}

/** Sites by the value of the attribute `near`. A gang gets all agents of a value, or enough for its tasks. */
function sample(search: Search, claim: Entitlement, agents: Iterable<Suited>, candidates: Candidates): Site[][] {
  const { gang = false, near } = claim.request;
  const most = Math.max(MAX_SITES, 2 * claim.tasks);
  const maxWork = search.work + MAX_WORK;
  const byValue = new Map<string, Site[]>();
  let found = 0;
  for (const { agent, value } of agents) {
    const sites = byValue.get(value) ?? [];
    const isNeeded = gang && byValue.has(value) && sites.length < (near === undefined ? claim.tasks : most);
    if (!isNeeded && (found >= most || search.work >= maxWork)) break;
    byValue.set(value, sites);
    const site = candidates.siteOf(agent);
    if (site === null) continue;
    sites.push(site);
    found++;
  }
  return [...byValue.values()];
}

/** The resources without those scalars that exceed the need of so many tasks. */
function roomFor(tasks: number, need: Quantities, resources: Resources): Resources {
  const scalars = resources.scalarQuantities();
  const amounts = new Map([...need].filter(([name]) => scalars.has(name)).map(([name, one]) => [name, tasks * one]));
  const others = resources.filter(({ descriptor }) => !amounts.has(descriptor.name));
  return others.plus(takeForTask(resources, Resources.fromScalars(quantitiesToRecord(amounts))) ?? Resources.EMPTY);
}

/** The decision, if the fork offers room for all tasks; otherwise the number of tasks for which it does. */
function trySelection(
  { state }: Search,
  claim: Entitlement,
  view: RequestView,
  { victims, placed, tasks }: Selection,
): Decision | number {
  const sites = [...placed.keys()];
  const ended = victims.flatMap((victim) => victim.tasks);
  const endedOn = groupBy(ended, ({ agent }) => agent);
  const offers = sites.flatMap((site) => site.offers);
  const gathered = sites.map(({ agent }) => ({ role: claim.role, resources: view.gathered(agent.id) }));
  const usable = new Map(
    [...placed].map(([{ agent, spare, allowed }, count]) => {
      const all = spare.plus(sumOf(endedOn.get(agent) ?? []).nonShared());
      // The fork does not know `maxPerAgent`.
      const isCapped = allowed < Infinity && view.sizes.needOn === null;
      return [agent.id, isCapped ? roomFor(count, claim.request.resources, all) : all];
    }),
  );
  const counts = new Map([...placed].map(([{ agent }, count]) => [agent.id, count]));
  const released = [...ended, ...offers, ...gathered];
  const trial = { request: claim.request.index, tasks, usable, placed: counts, released };
  const result = state.allocator.preemption.trial(claim, trial);
  if (result.tasks < tasks) return result.tasks;
  const siteOf = new Map<string, Site>(sites.map((site) => [site.agent.id, site]));
  const places = result.offers.map(({ agentId, resources, tasks: count }): Place => {
    const { agent, spare, isRestricted } = siteOf.get(agentId)!;
    return { agent, tasks: count, room: resources, held: Resources.EMPTY, allowed: isRestricted ? spare : null };
  });
  return { victims, places, offers };
}
