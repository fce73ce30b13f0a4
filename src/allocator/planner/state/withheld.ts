/**
 * Withheld resources: what is free now, but needed by a promised start. The engine makes offers without an end, so it
 * does not see them. Guarantees come first: nothing is withheld that they need.
 */
import { groupBy } from '../../../base/group-by.js';
import { type Lot, makeLot, scalarLot } from '../../../resources/lot.js';
import type { Quantities } from '../../../resources/quantities.js';
import { Resources } from '../../../resources/resources.js';
import { amountOf } from '../../../resources/task-resources.js';
import type { AgentRecord } from '../../agents/agent-record.js';
import { endingBy } from '../search/load.js';
import { amountIn } from '../search/pools.js';
import { sendOfferable } from '../../program/send.js';
import type { AllocatorState } from '../../state.js';
import { rowsOf } from './plan-cache.js';
import { keyOf, keyOfLot } from './pools.js';
import type { PlanCache, PromisedSlot } from './table.js';

/** Lists the promised slots by agent, if the promises have changed. */
export function updatePromised(cache: PlanCache): void {
  const { promised, unsettled } = cache;
  if (cache.listed === cache.later) return;
  cache.listed = cache.later;
  const promises = cache.later.filter(({ isPromised }) => isPromised);
  if (promises.length === cache.promises.length && promises.every((one, i) => one === cache.promises[i])) return;
  const before = new Set(cache.promises);
  const now = new Set(promises);
  cache.promises = promises;
  for (const start of before) {
    if (now.has(start)) continue;
    for (const slot of start.slots) {
      const others = promised.get(slot.agent)!.filter((one) => one.slot !== slot);
      if (others.length > 0) promised.set(slot.agent, others);
      else promised.delete(slot.agent);
      unsettled.add(slot.agent);
    }
  }
  for (const start of promises) {
    if (before.has(start)) continue;
    for (const slot of start.slots) {
      promised.set(slot.agent, [...(promised.get(slot.agent) ?? []), { work: start.request.work, slot }]);
      unsettled.add(slot.agent);
    }
  }
}

/** Updates what is withheld on the agents that have changed; on all of them with a new cache. */
export function withhold(state: AllocatorState, cache: PlanCache, isNewCache: boolean): void {
  const {
    space,
    numbering: { names },
    promised,
    unsettled,
    agents,
  } = cache;
  if (isNewCache) {
    for (const index of state.plan.withheld.keys()) unsettled.add(cache.places[index]!);
  }
  if (unsettled.size === 0) return;
  const { hasGuarantees } = space.sums;
  const surplus = names.map((_, k) => (hasGuarantees ? space.sums.surplus(0, k) : Infinity));
  const holds = groupBy(cache.holds, ({ agent }) => agent);
  const settle = (agent: number): void => {
    const slots = promised.get(agent) ?? [];
    const held = holds.get(agent) ?? [];
    const amounts = new Map<string, number>();
    for (const { pool, row } of slots.length + held.length === 0 ? [] : rowsOf(cache, agent)) {
      names.forEach((name, k) => {
        let needed = neededIn(cache, row, k, slots);
        for (const hold of held) needed += hold.amounts.get(row)?.[k] ?? 0;
        const taken = Math.min(needed, row === agent ? surplus[k]! : Infinity);
        if (row === agent) surplus[k]! -= taken;
        if (taken > 0) amounts.set(keyOf(pool, name), taken);
      });
    }
    setWithheld(state, agents[agent]!, lastOf(agents[agent]!.available.lots, amounts));
  };
  const sharing = new Set(hasGuarantees ? [...promised.keys(), ...holds.keys()] : []);
  for (const agent of unsettled) if (!sharing.has(agent)) settle(agent);
  for (const agent of [...sharing].sort((a, b) => a - b)) settle(agent);
  unsettled.clear();
}

export function withholdNothing(state: AllocatorState): void {
  for (const index of state.plan.withheld.keys()) setWithheld(state, state.agents.at(index), Resources.EMPTY);
}

function setWithheld(state: AllocatorState, agent: AgentRecord, resources: Resources): void {
  const { withheld } = state.plan;
  if (resources.equals(withheld.get(agent.index) ?? Resources.EMPTY)) return;
  if (resources.isEmpty) withheld.delete(agent.index);
  else withheld.set(agent.index, resources);
  sendOfferable(state, agent);
}

/** The free amount of a pool that the slots need: the most that they need at one time, less what ends before it. */
function neededIn(
  { space: { line, free } }: PlanCache,
  row: number,
  kind: number,
  slots: readonly PromisedSlot[],
): number {
  const load = free.loadOf(row);
  let most = 0;
  for (const {
    slot: { startMs },
  } of slots) {
    const step = line.stepAt(startMs);
    let needed = -endingBy(load, free.kinds, kind, startMs);
    for (const { work, slot } of slots) {
      const isRunning = slot.startMs <= startMs && line.lastStep(slot.startMs, work.lengthMs) >= step;
      if (isRunning) needed += amountIn(work, slot, row, kind);
    }
    most = Math.max(most, needed);
  }
  return Math.min(most, load[kind]!);
}

/** The last parts of the lots that have these amounts, by pool and name. */
export function lastOf(lots: readonly Lot[], amounts: Quantities): Resources {
  if (amounts.size === 0) return Resources.EMPTY;
  const missing = new Map(amounts);
  const parts: Lot[] = [];
  for (const lot of [...lots].reverse()) {
    const key = keyOfLot(lot);
    const amount = key === null ? 0 : (missing.get(key) ?? 0);
    if (amount <= 0) continue;
    parts.unshift(lastPart(lot, amount));
    missing.set(key!, amount - amountOf(lot));
  }
  return Resources.ofNormal(parts);
}

function lastPart(lot: Lot, amount: number): Lot {
  const { descriptor } = lot;
  if (amount >= amountOf(lot)) return lot;
  if (descriptor.type === 'SCALAR') return scalarLot(descriptor, amount);
  const items = Math.ceil(amount / 1000);
  return makeLot(descriptor, 0, lastNumbers(lot.ranges, items), lot.items.slice(-items), 1);
}

function lastNumbers(ranges: readonly number[], count: number): number[] {
  const last: number[] = [];
  for (let at = ranges.length - 2, left = count; at >= 0 && left > 0; at -= 2) {
    const end = ranges[at + 1]!;
    const begin = Math.max(ranges[at]!, end - left + 1);
    last.unshift(begin, end);
    left -= end - begin + 1;
  }
  return last;
}
