/** Known ends of holdings (docs/internals/allocator.md, section 16). */
import type { OracleState } from '../state.js';
import type { Used } from '../types.js';
import { type Holder, minusParts, partsOf, plusParts } from './records.js';

export function addEnd(state: OracleState, held: Used, endMs: number, isEstimate: boolean): void {
  const { frameworkId, role, agentId, resources } = held;
  if (!state.agents.has(agentId) || !state.isTracked(frameworkId, role)) return;
  const same = state.plan.endsOf(held).find((end) => end.endMs === endMs && end.isEstimate === isEstimate);
  const parts = partsOf(resources);
  if (same === undefined) state.plan.ends.push({ frameworkId, role, agentId, endMs, isEstimate, parts });
  else same.parts = plusParts(same.parts, parts);
  state.plan.isStale = true;
}

export function removeEnd(state: OracleState, held: Used, endMs: number): void {
  const end = state.plan.endsOf(held).find((one) => one.endMs === endMs && !one.isEstimate);
  if (end === undefined) return;
  end.parts = minusParts(end.parts, partsOf(held.resources));
  state.plan.ends = state.plan.ends.filter(({ parts }) => parts.size > 0);
  state.plan.isStale = true;
}

function trimToHolding(state: OracleState, holder: Holder): void {
  const agent = state.agents.get(holder.agentId);
  if (agent !== undefined) state.plan.trimEnds(holder, agent.heldBy(holder.frameworkId, holder.role));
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
