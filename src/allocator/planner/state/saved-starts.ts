/** Later starts outlive a cache: they are saved with agents and names instead of its numbers. */
import type { Slot } from '../search/plan-model.js';
import type { AllocatorState } from '../../state.js';
import { keyOf } from './pools.js';
import type { PlanCache, SavedSlot, SavedStart } from './table.js';

/** The later starts, without slots on agents that are gone. */
export function savedStarts(state: AllocatorState, isWanted = (_serial: number): boolean => true): SavedStart[] {
  const {
    plan: { cache, saved },
    agents,
  } = state;
  const starts = cache?.later
    .filter(({ request }) => isWanted(request.id))
    .map(({ request, isPromised, slots }) => {
      return { serial: request.id, isPromised, slots: slots.map((slot) => savedSlot(cache, slot)) };
    });
  return (starts ?? saved.filter(({ serial }) => isWanted(serial)))
    .map((start) => ({ ...start, slots: start.slots.filter(({ agent }) => agents.get(agent.id) === agent) }))
    .filter(({ slots }) => slots.length > 0);
}

export function savedSlot({ agents, pools, numbering }: PlanCache, { agent, count, startMs, draws }: Slot): SavedSlot {
  const slot = { agent: agents[agent]!, count, startMs };
  if (draws === undefined) return slot;
  const reserved = new Map<string, number>();
  for (const { pool: row, amounts } of draws) {
    const { pool } = pools.get(agent)!.find((one) => one.row === row)!;
    for (const [k, amount] of amounts.entries()) if (amount > 0) reserved.set(keyOf(pool, numbering.names[k]!), amount);
  }
  return { ...slot, reserved };
}

/** What was to come from a pool that is gone is now to come from the unreserved resources. */
export function slotOn({ places, pools, numbering }: PlanCache, { agent, count, startMs, reserved }: SavedSlot): Slot {
  const slot = { agent: places[agent.index]!, count, startMs };
  if (reserved === undefined) return slot;
  const { names } = numbering;
  const draws = (pools.get(slot.agent) ?? [])
    .map(({ pool, row }) => ({ pool: row, amounts: names.map((name) => reserved.get(keyOf(pool, name)) ?? 0) }))
    .filter(({ amounts }) => amounts.some((amount) => amount > 0));
  return draws.length === 0 ? slot : { ...slot, draws };
}
