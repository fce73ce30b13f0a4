/**
 * Withheld resources: what is free now, but needed by a promised start. The engine makes offers without an end, so it
 * does not see them. Guarantees come first: nothing is withheld that they need.
 */
import { type Lot, makeLot, scalarLot } from '../../resources/lot.js';
import { Resources } from '../../resources/resources.js';
import { amountOf, isPlain } from '../../resources/task-resources.js';
import type { AgentRecord } from '../agent-record.js';
import { sendOfferable } from '../send.js';
import type { AllocatorState } from '../state.js';
import type { Board, PromisedSlot } from './table.js';

/** Lists the promised slots by agent, if the promises have changed. */
export function updatePromised(board: Board): void {
  const { promised, unsettled } = board;
  const promises = board.later.filter(({ isPromised }) => isPromised);
  if (promises.length === board.promises.length && promises.every((one, i) => one === board.promises[i])) return;
  const [before, now] = [new Set(board.promises), new Set(promises)];
  board.promises = promises;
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

/** Updates what is withheld on the agents that have changed; on all of them with a new board. */
export function withhold(state: AllocatorState, board: Board, isNewBoard: boolean): void {
  const { space, names, promised, unsettled, agents } = board;
  if (isNewBoard) {
    for (const index of state.plan.withheld.keys()) unsettled.add(board.places[index]!);
  }
  if (unsettled.size === 0) return;
  const { hasGuarantees } = space.sums;
  const surplus = names.map((_, k) => (hasGuarantees ? space.sums.surplus(0, k) : Infinity));
  const settle = (agent: number): void => {
    const slots = promised.get(agent);
    const amounts = slots === undefined ? [] : neededOn(board, agent, slots).map((amount, k) => {
      const taken = Math.min(amount, surplus[k]!);
      surplus[k]! -= taken;
      return taken;
    });
    setWithheld(state, agents[agent]!, lastOf(agents[agent]!.available, names, amounts));
  };
  for (const agent of unsettled) if (!hasGuarantees || !promised.has(agent)) settle(agent);
  if (hasGuarantees) for (const agent of [...promised.keys()].sort((a, b) => a - b)) settle(agent);
  unsettled.clear();
}

export function withholdNothing(state: AllocatorState): void {
  for (const index of state.plan.withheld.keys()) setWithheld(state, state.agentsByIndex[index]!, Resources.EMPTY);
}

function setWithheld(state: AllocatorState, agent: AgentRecord, resources: Resources): void {
  const { withheld } = state.plan;
  if (resources.equals(withheld.get(agent.index) ?? Resources.EMPTY)) return;
  if (resources.isEmpty) withheld.delete(agent.index);
  else withheld.set(agent.index, resources);
  sendOfferable(state, agent);
}

/** The free amounts that the slots need: the most that they need at one time, less what ends before it. */
function neededOn({ space, names }: Board, agent: number, slots: readonly PromisedSlot[]): number[] {
  const { line } = space;
  const { free, uses } = space.loadOf(agent);
  return names.map((_, k) => {
    let most = 0;
    for (const { slot: { startMs } } of slots) {
      const step = line.stepAt(startMs);
      let needed = 0;
      for (const { work, slot } of slots) {
        const isRunning = slot.startMs <= startMs && line.lastStep(slot.startMs, work.lengthMs) >= step;
        if (isRunning) needed += slot.count * work.need[k]!;
      }
      for (const { need, count, endMs } of uses) if (endMs <= startMs) needed -= count * need[k]!;
      most = Math.max(most, needed);
    }
    return Math.min(most, free[k]!);
  });
}

/** Whether plans use a lot. */
export function isForPlans(lot: Lot): boolean {
  return isPlain(lot) && lot.descriptor.reservedRole === null;
}

/** These amounts of the resources; of ranges and sets the last items. */
export function lastOf(resources: Resources, names: readonly string[], amounts: readonly number[]): Resources {
  const lots = resources.lots.flatMap((lot): Lot[] => {
    const { descriptor } = lot;
    const amount = isForPlans(lot) ? (amounts[names.indexOf(descriptor.name)] ?? 0) : 0;
    if (amount <= 0) return [];
    if (amount >= amountOf(lot)) return [lot];
    if (descriptor.type === 'SCALAR') return [scalarLot(descriptor, amount)];
    const items = Math.ceil(amount / 1000);
    return [makeLot(descriptor, 0, lastNumbers(lot.ranges, items), lot.items.slice(-items), 1)];
  });
  return lots.length === 0 ? Resources.EMPTY : Resources.ofNormal(lots);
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
