/**
 * Offers do not expire by default, so a framework that never responds could keep the whole cluster from the jobs. An old
 * offer is therefore rescinded if a waiting job could use it. `--offer-timeout` replaces this rule.
 */
import { groupBy } from '../../../base/group-by.js';
import type { MasterState, Offer } from '../state.js';

const HOLD_MS = 10_000;
const CHECK_MS = 2000;

function oldOffers({ offers, nowMs }: MasterState): Offer[] {
  const old: Offer[] = [];
  for (const offer of offers.values()) {
    const { framework, role, madeMs } = offer;
    if (nowMs - madeMs < HOLD_MS) break;
    if (!framework.usesQueue && !framework.demandRoles.has(role)) old.push(offer);
  }
  return old;
}

/** The old offers without which a task of a waiting job would fit. Call it before `allocatedMs` is updated. */
export function hoardedOffers(state: MasterState): Offer[] {
  const { settings, frameworks, allocator, nowMs, allocatedMs } = state;
  const isDue = Math.floor(nowMs / CHECK_MS) > Math.floor(allocatedMs / CHECK_MS);
  const old = isDue && settings.adaptiveOffers && settings.offerTimeoutMs === undefined ? oldOffers(state) : [];
  if (old.length === 0) return old;

  const queues = [...frameworks.values()].filter(({ active, usesQueue }) => active && usesQueue);
  const takers = queues.map(({ id }) => ({ frameworkId: id, isBusy: false }));
  return allocator.steering.inTheWay(
    groupBy(old, ({ agentId }) => agentId),
    takers,
  );
}

/**
 * Keeps the agents of rescinded offers from their frameworks, whose low shares would win them back at once. The filter
 * lasts until every other such framework has had its turn with the agent, and the jobs theirs.
 */
export function filterHoarders({ frameworks, allocator, nowMs }: MasterState, rescinded: readonly Offer[]): void {
  for (const { framework } of rescinded) framework.offerUse.hasHoarded = true;

  const hoarders = [...frameworks.values()].filter(({ offerUse }) => offerUse.hasHoarded).length;
  const untilMs = nowMs + (hoarders + 1) * (HOLD_MS + CHECK_MS);
  for (const { frameworkId, role, agentId, agent } of rescinded) {
    allocator.steering.filterUntil({ frameworkId, role, agentId, resources: agent.total }, untilMs);
  }
}
