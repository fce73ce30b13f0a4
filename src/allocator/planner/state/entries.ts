/** Translates waiting requests into the planner's numbers. */
import { containsQuantities } from '../../../resources/quantities.js';
import { amountsFor } from '../../../resources/task-resources.js';
import type { AgentRecord } from '../../agents/agent-record.js';
import { attributeValue, isExcluded } from '../../filters/constraint-rows.js';
import type { Client, RequestRecord } from '../../model.js';
import type { PlannedWork } from '../search/plan-model.js';
import { barsOf, isOfferable, lacksOf } from '../../program/send.js';
import type { AllocatorState } from '../../state.js';
import { quotaOf } from './loads.js';
import { mayUse } from './pools.js';
import type { PlanCache, Entry } from './table.js';

type Requests = readonly RequestRecord[];

/** Replaces the entries of a client by those of the requests that it waits for. */
export function updateEntries(state: AllocatorState, cache: PlanCache, client: Client, requests: Requests): void {
  const before = cache.entries.get(client) ?? [];
  // After offers the requests are the same, except for those that are met.
  let at = 0;
  let byId: Map<number, Entry> | undefined;
  const entries = requests.map((record) => {
    while (at < before.length && before[at]!.record.wanted === 0) at++;
    if (before[at]?.record !== record) byId ??= new Map(before.map((entry) => [entry.id, entry]));
    const known = byId === undefined ? before[at++] : byId.get(record.identity!.serial);
    const isKnown = known !== undefined && hasSameWork(state, known, record);
    const entry = isKnown ? recounted(known) : entryOf(state, cache, client, record);
    if (known === undefined || mayFitBetter(entry, known)) cache.fresh.add(entry.id);
    return entry;
  });
  const fresh = before.filter(({ id }) => cache.fresh.has(id));
  const waiting = new Set(fresh.length === 0 ? [] : entries.map(({ id }) => id));
  for (const { id } of fresh) if (!waiting.has(id)) cache.fresh.delete(id);
  cache.unsorted.add(client.role);
  if (entries.length > 0) cache.entries.set(client, entries);
  else cache.entries.delete(client);
}

function recounted(entry: Entry): Entry {
  return entry.count === entry.record.wanted ? entry : { ...entry, count: entry.record.wanted };
}

function hasSameWork({ clients }: AllocatorState, entry: Entry, request: RequestRecord): boolean {
  const { record, work, client, capabilities } = entry;
  if (record !== request || capabilities !== client.framework.capabilities) return false;
  return work.declined === undefined && !clients.mayHaveFilters(client);
}

function mayFitBetter({ work, count }: Entry, known: Entry): boolean {
  if (work.excluded !== known.work.excluded || work.pools !== known.work.pools) return true;
  if (known.work.declined !== undefined) return true;
  return work.isGang && count < known.count;
}

export function entryOf(state: AllocatorState, cache: PlanCache, client: Client, record: RequestRecord): Entry {
  const need = new Float64Array(cache.numbering.names.map((name) => record.resources.get(name) ?? 0));
  const isKnown = need.reduce((names, amount) => names + Number(amount > 0), 0) === record.resources.size;
  const work = {
    need,
    lengthMs: record.durationMs ?? Infinity,
    isGang: record.gang === true,
    excluded: isKnown ? exclusionsOf(state, cache, client, record) : allExcluded(cache),
    places: record.near === undefined ? null : valuesOf(cache, record.near),
    declined: declinedBy(state, cache, client, record),
    quota: quotaOf(cache.numbering, client),
    pools: cache.pools.size === 0 ? undefined : poolsOf(cache, client),
  };
  const { serial, sinceMs } = record.identity!;
  const { priority = 0, wanted: count } = record;
  return { id: serial, priority, sinceMs, work, count, client, record, capabilities: client.framework.capabilities };
}

function poolsOf({ pools, usablePools }: PlanCache, client: Client): PlannedWork['pools'] {
  const key = `${client.role.name} ${client.framework.capabilities.has('RESERVATION_REFINEMENT')}`;
  if (!usablePools.has(key)) {
    const usable = new Map<number, number[]>();
    for (const [agent, all] of pools) {
      const own = all.filter(({ pool }) => mayUse(client, pool));
      if (own.length > 0)
        usable.set(
          agent,
          own.map(({ row }) => row),
        );
    }
    usablePools.set(key, usable.size === 0 ? undefined : usable);
  }
  return usablePools.get(key);
}

function exclusionsOf(
  state: AllocatorState,
  cache: PlanCache,
  client: Client,
  request: RequestRecord,
): Uint8Array | null {
  const { framework, role } = client;
  const { excludes, constraints, agentId } = request;
  const lacks = lacksOf(framework, role.name);
  const isConstrained = framework.constraints?.roles.includes(role.name) ?? false;
  const own = isConstrained ? [framework.constraintsSource, role.name] : null;
  const key = own === null && excludes === null ? `${lacks}` : JSON.stringify([lacks, own, constraints, agentId]);
  let row = cache.exclusions.get(key);
  if (row === undefined) {
    const isUnsuitable = (agent: AgentRecord): boolean => {
      if (excludes?.(agent) === true || !isOfferable(state, agent) || (barsOf(state, agent) & lacks) !== 0) return true;
      return isConstrained && isExcluded(client, agent);
    };
    const flags = new Uint8Array(cache.agents.map((agent) => Number(isUnsuitable(agent))));
    cache.exclusions.set(key, (row = flags.includes(1) ? flags : null));
  }
  return row;
}

function allExcluded({ exclusions, agents }: PlanCache): Uint8Array {
  if (!exclusions.has('all')) exclusions.set('all', new Uint8Array(agents.length).fill(1));
  return exclusions.get('all')!;
}

/** For each agent the number of its value of an attribute, or -1. */
function valuesOf({ values, agents }: PlanCache, attribute: string): Int32Array {
  let row = values.get(attribute);
  if (row === undefined) {
    const numbers = new Map<string, number>();
    row = Int32Array.from(agents, (agent) => {
      const value = attributeValue(agent, attribute);
      if (value !== null && !numbers.has(value)) numbers.set(value, numbers.size);
      return value === null ? -1 : numbers.get(value)!;
    });
    values.set(attribute, row);
  }
  return row;
}

/** The agents on which the client has declined resources for a task of the request. */
function declinedBy(
  { clients, filters }: AllocatorState,
  { places }: PlanCache,
  client: Client,
  request: RequestRecord,
): ReadonlySet<number> | undefined {
  if (!clients.mayHaveFilters(client)) return undefined;
  const agents = new Set<number>();
  for (const { agent, resources } of filters.ofClient(client)) {
    if (containsQuantities(amountsFor(resources), request.resources)) agents.add(places[agent.index]!);
  }
  return agents.size === 0 ? undefined : agents;
}
