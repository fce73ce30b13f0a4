/**
 * What is free and in use on each agent, in the planner's numbers. Loads do not depend on the time line, so a new cache
 * reads only the records of agents that have changed.
 */
import { topLevelRole } from '../../../resources/role-name.js';
import type { AgentRecord } from '../../agents/agent-record.js';
import type { Client } from '../../model.js';
import { addUse, type Load } from '../search/load.js';
import { stepStartMs } from '../search/time-line.js';
import type { AllocatorState } from '../../state.js';
import { amountAt, keyOf, poolsIn, UNRESERVED } from './pools.js';
import type { AgentLoads, KnownEnd, Numbering } from './table.js';

type Ends = readonly KnownEnd[];

const NO_ENDS: Ends = [];

/** Forgets the loads if they were computed with other numbers. */
function useNumbering({ plan }: AllocatorState, numbering: Numbering): void {
  const { names, quotas } = plan.numbering ?? numbering;
  const isSame = JSON.stringify([names, [...quotas]]) === JSON.stringify([numbering.names, [...numbering.quotas]]);
  if (!isSame) plan.loads.length = 0;
  plan.numbering = numbering;
}

export function quotaOf({ quotas }: Numbering, { role }: Client): number | undefined {
  return quotas.size === 0 ? undefined : quotas.get(topLevelRole(role.name));
}

export function loadsOf(state: AllocatorState, numbering: Numbering, agent: AgentRecord): AgentLoads {
  const { plan, clockMs, settings } = state;
  if (plan.numbering !== numbering) useNumbering(state, numbering);
  const fromMs = stepStartMs(clockMs);
  const known = plan.loads[agent.index];
  if (known !== undefined && known.firstEndMs >= fromMs && settings.incremental) return known;
  // On an agent that has shrunk, what ends may not become free.
  const ends = agent.overcommitted ? NO_ENDS : (plan.ends.get(agent.index) ?? NO_ENDS);
  const pools = poolsIn(agent.total);
  const loads = pools.map((pool) => loadOf(agent, pool, ends, numbering, fromMs));
  let firstEndMs = Infinity;
  for (const { endMs } of ends) firstEndMs = Math.min(firstEndMs, endMs);
  while (plan.loads.length < agent.index) plan.loads.push(undefined);
  return (plan.loads[agent.index] = { pools, loads, firstEndMs });
}

function loadOf(agent: AgentRecord, pool: string, ends: Ends, numbering: Numbering, fromMs: number): Load {
  const keys = numbering.names.map((name) => keyOf(pool, name));
  const load = keys.map((key) => amountAt(agent.available, key));
  // Reserved resources count against quotas whether they are used or not.
  const hasQuotas = pool === UNRESERVED && numbering.quotas.size > 0;
  const vector = keys.map(() => 0);
  for (const { client, amounts, endMs } of ends) {
    for (let k = 0; k < keys.length; k++) vector[k] = amounts.get(keys[k]!) ?? 0;
    // What is late is expected to be as late again.
    const expectedMs = endMs < fromMs ? 2 * fromMs - endMs : endMs;
    addUse(load, vector, expectedMs, hasQuotas ? quotaOf(numbering, client) : undefined);
  }
  if (hasQuotas) addEndless(load, numbering, agent, keys, ends);
  return load;
}

/** The part of a holding without a known end counts against its quota for ever. */
function addEndless(
  load: Load,
  numbering: Numbering,
  { holders, holdings }: AgentRecord,
  keys: readonly string[],
  ends: Ends,
): void {
  holders.forEach((client, i) => {
    const quota = quotaOf(numbering, client);
    if (quota === undefined) return;
    const held = holdings[i]!.unreserved().nonRevocable().scalarQuantities();
    const rest = numbering.names.map((name, k) => {
      // Disks with a source count, too. Ranges and sets have no quota, but their ends are subtracted.
      const all = held.get(name) ?? amountAt(holdings[i]!, keys[k]!);
      const isOwn = (end: KnownEnd): boolean => end.client === client;
      return ends.filter(isOwn).reduce((left, { amounts }) => left - (amounts.get(keys[k]!) ?? 0), all);
    });
    if (rest.some((amount) => amount !== 0)) addUse(load, rest, Infinity, quota);
  });
}
