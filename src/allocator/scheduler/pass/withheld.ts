/**
 * Keeps claimed resources out of ordinary offers, because a framework could hold such an offer indefinitely. Resources
 * are never withheld if they are needed to meet quota guarantees.
 */
import { subtractQuantities } from '../../../resources/quantities.js';
import { Resources } from '../../../resources/resources.js';
import type { AgentRecord } from '../../agents/agent-record.js';
import type { AllocatorState } from '../../state.js';
import { keyOf, lastOf, plannedAmounts } from '../cluster/sections.js';
import { headroomOf } from '../cluster/quotas.js';
import type { SchedulerCache, ClaimPart, Host } from '../model.js';
import { numberedPorts } from '../cluster/ports.js';

/**
 * Keeps claimed resources out of the ordinary offers to frameworks. Normally only changed agents are updated. If any
 * role has a quota guarantee, all agents with claims are updated, because guarantees limit the total that may be
 * withheld across the cluster.
 */
export function withhold(state: AllocatorState, cache: SchedulerCache): void {
  const { names, staleWithheld, free } = cache;
  const headroom = names.map((_, kind) => headroomOf(cache, kind));
  const surplus = headroom.map((amount, kind) => (amount === 0 ? Infinity : Math.max(0, free[kind]! - amount)));

  const hasGuarantees = [...cache.quotas.values()].some(({ guarantees }) => guarantees.some((amount) => amount > 0));
  const hosts = hasGuarantees
    ? cache.hosts.filter((host) => host.parts.length > 0 || staleWithheld.has(host))
    : staleWithheld;
  for (const host of hosts) setWithheld(state, host.agent, keptBy(cache, host, host.parts, surplus));
  staleWithheld.clear();
}

/**
 * Returns the agent's free resources that are set aside for the claims in `parts`.
 *
 * `surplus` is a cluster-wide limit, by kind: the free unreserved resources that quota guarantees do not need. The
 * result has no more unreserved resources than that. They are subtracted from `surplus`, ready for the next agent.
 */
export function keptBy(
  { names }: SchedulerCache,
  { sections, agent }: Host,
  parts: readonly ClaimPart[],
  surplus = names.map(() => Infinity),
): Resources {
  if (parts.length === 0) return Resources.EMPTY;

  const amounts = new Map<string, number>();
  sections.forEach((section, position) => {
    names.forEach((name, kind) => {
      const kept = parts.reduce((sum, part) => sum + part.kept[position * names.length + kind]!, 0);
      const taken = position === 0 ? Math.min(kept, surplus[kind]!) : kept;
      if (position === 0) surplus[kind]! -= taken;
      if (taken > 0) amounts.set(keyOf(section, name), taken);
    });
  });

  const numbers = parts.flatMap(({ claim }) => claim.owner.shape.ports);
  if (numbers.length === 0) return lastOf(agent.available.lots, amounts);

  const fixed = numberedPorts(agent.available, numbers);
  return fixed.plus(lastOf(agent.available.minus(fixed).lots, subtractQuantities(amounts, plannedAmounts(fixed))));
}

export function withholdNothing(state: AllocatorState): void {
  for (const index of state.scheduler.withheld.keys()) setWithheld(state, state.agents.at(index), Resources.EMPTY);
}

function setWithheld(state: AllocatorState, agent: AgentRecord, resources: Resources): void {
  const { withheld } = state.scheduler;
  if (resources.equals(withheld.get(agent.index) ?? Resources.EMPTY)) return;
  if (resources.isEmpty) withheld.delete(agent.index);
  else withheld.set(agent.index, resources);
  state.ledger.withhold(agent.index, resources);
}
