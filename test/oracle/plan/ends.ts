/** Known ends of holdings (docs/allocator.md, section 16). */
import type { Resources } from '../../../src/resources/resources.js';
import type { OracleState } from '../state.js';
import type { Used } from '../types.js';
import { type End, minusParts, NO_PARTS, partsOf, plusParts } from './records.js';

type Holder = Omit<Used, 'resources'>;

export function endsOf({ plan }: OracleState, { frameworkId, role, agentId }: Holder): End[] {
  return plan.ends.filter((end) => end.frameworkId === frameworkId && end.role === role && end.agentId === agentId);
}

export function addEnd(state: OracleState, held: Used, endMs: number, isEstimate: boolean): void {
  const { frameworkId, role, agentId, resources } = held;
  if (!state.agents.has(agentId) || !state.isTracked(frameworkId, role)) return;
  const same = endsOf(state, held).find((end) => end.endMs === endMs && end.isEstimate === isEstimate);
  const parts = partsOf(resources);
  if (same === undefined) state.plan.ends.push({ frameworkId, role, agentId, endMs, isEstimate, parts });
  else same.parts = plusParts(same.parts, parts);
  state.plan.isStale = true;
}

export function removeEnd(state: OracleState, held: Used, endMs: number): void {
  const end = endsOf(state, held).find((one) => one.endMs === endMs && !one.isEstimate);
  if (end === undefined) return;
  end.parts = minusParts(end.parts, partsOf(held.resources));
  state.plan.ends = state.plan.ends.filter(({ parts }) => parts.size > 0);
  state.plan.isStale = true;
}

/** If less is held than the ends add up to, estimates are dropped first, then the earliest ends. */
export function trimEnds(state: OracleState, holder: Holder, held: Resources): void {
  const own = endsOf(state, holder).sort((a, b) => Number(b.isEstimate) - Number(a.isEstimate) || a.endMs - b.endMs);
  if (own.length === 0) return;
  let excess = minusParts(own.map(({ parts }) => parts).reduce(plusParts, NO_PARTS), partsOf(held));
  for (const end of own) [end.parts, excess] = [minusParts(end.parts, excess), minusParts(excess, end.parts)];
  state.plan.ends = state.plan.ends.filter(({ parts }) => parts.size > 0);
}

function trimToHolding(state: OracleState, holder: Holder): void {
  const agent = state.agents.get(holder.agentId);
  if (agent !== undefined) trimEnds(state, holder, agent.heldBy(holder.frameworkId, holder.role));
}

export function moveEnd(state: OracleState, held: Used, fromMs: number, toMs: number): void {
  removeEnd(state, held, fromMs);
  if (toMs < Infinity) addEnd(state, held, toMs, false);
  trimToHolding(state, held);
}

export function expectEnds(state: OracleState, expected: readonly (Used & { readonly endMs: number })[]): void {
  const { plan } = state;
  if (plan.ends.some(({ isEstimate }) => isEstimate)) plan.isStale = true;
  plan.ends = plan.ends.filter(({ isEstimate }) => !isEstimate);
  for (const held of expected) addEnd(state, held, held.endMs, true);
  for (const held of expected) trimToHolding(state, held);
}
