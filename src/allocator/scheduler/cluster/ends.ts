/**
 * Tracks when resources in use will become free, so that start times can be predicted. Such a time (an "end") comes
 * from the duration for which the resources were offered, from a task's time limit, or from an estimate. Resources
 * without an end may be held for ever.
 */
import { addQuantities, subtractQuantities } from '../../../resources/quantities.js';
import type { Resources } from '../../../resources/resources.js';
import type { AgentRecord } from '../../agents/agent-record.js';
import type { Client, ExpectedEnd, HeldResources } from '../../model.js';
import type { AllocatorState } from '../../state.js';
import { plannedAmounts } from './sections.js';
import type { KnownEnd, SchedulerTable } from '../table.js';

export function addEnd(scheduler: SchedulerTable, { index }: AgentRecord, end: KnownEnd): void {
  if (end.amounts.size === 0 || end.endMs === Infinity) return;
  scheduler.touchAgent(index);
  const ends = scheduler.ends.get(index);
  const same = ends?.find(({ client, endMs, isEstimate }) => {
    return endMs === end.endMs && client === end.client && isEstimate === end.isEstimate;
  });
  if (same !== undefined) same.amounts = addQuantities(same.amounts, end.amounts);
  else if (ends === undefined) scheduler.ends.set(index, [end]);
  else ends.push(end);
}

/** Forgets that these resources become free at `endMs`. */
export function removeEnd(
  scheduler: SchedulerTable,
  agent: AgentRecord,
  client: Client,
  of: Resources,
  endMs: number,
): void {
  const ends = scheduler.ends.get(agent.index) ?? [];
  const end = ends.find((one) => one.endMs === endMs && one.client === client && !one.isEstimate);
  if (end === undefined) return;
  end.amounts = subtractQuantities(end.amounts, plannedAmounts(of));
  keepEnds(scheduler, agent.index, ({ amounts }) => amounts.size > 0);
}

function keepEnds(scheduler: SchedulerTable, index: number, isKept: (end: KnownEnd) => boolean): void {
  const kept = scheduler.ends.get(index)!.filter(isKept);
  if (kept.length > 0) scheduler.ends.set(index, kept);
  else scheduler.ends.delete(index);
  scheduler.touchAgent(index);
}

/**
 * Forgets the ends of resources that a client has released on an agent; call it after each release. If the client's
 * ends there add up to 8 cpus, but it now holds only 6, ends for 2 cpus are removed.
 *
 * The scheduler does not know which task has finished. It removes estimates first and then the earliest ends, so that
 * it never expects resources too early.
 */
export function trimEnds(scheduler: SchedulerTable, agent: AgentRecord, client: Client): void {
  const own = scheduler.ends.get(agent.index)?.filter((end) => end.client === client) ?? [];
  if (own.length === 0) return;
  const held = plannedAmounts(agent.heldBy(client));
  const sums = new Map<string, number>();
  for (const { amounts } of own) for (const [name, amount] of amounts) sums.set(name, (sums.get(name) ?? 0) + amount);
  let excess = subtractQuantities(sums, held);
  if (excess.size === 0) return;
  own.sort((a, b) => Number(b.isEstimate) - Number(a.isEstimate) || a.endMs - b.endMs);
  for (const end of own) {
    const { amounts } = end;
    end.amounts = subtractQuantities(amounts, excess);
    excess = subtractQuantities(excess, amounts);
  }
  keepEnds(scheduler, agent.index, ({ amounts }) => amounts.size > 0);
}

function partiesOf(state: AllocatorState, held: HeldResources): readonly [AgentRecord, Client] | null {
  const agent = state.agents.get(held.agentId);
  const client = state.frameworks.get(held.frameworkId)?.clients.get(held.role);
  return agent === undefined || client === undefined ? null : [agent, client];
}

/**
 * Changes the time at which these resources are expected to become free from `fromMs` to `toMs`. Infinity stands for an
 * unknown time. Does nothing if the framework or the agent has been removed.
 */
export function moveEnd(state: AllocatorState, held: HeldResources, fromMs: number, toMs: number): void {
  const parties = partiesOf(state, held);
  if (parties === null) return;
  const [agent, client] = parties;
  const { scheduler } = state;
  if (fromMs < Infinity) removeEnd(scheduler, agent, client, held.resources, fromMs);
  if (toMs === Infinity) return;
  addEnd(scheduler, agent, { client, endMs: toMs, isEstimate: false, amounts: plannedAmounts(held.resources) });
  trimEnds(scheduler, agent, client);
}

/** Replaces all estimated end times of tasks. End times that come from time limits are kept. */
export function expectEnds(state: AllocatorState, expected: readonly ExpectedEnd[]): void {
  const { scheduler } = state;
  for (const [index, ends] of scheduler.ends) {
    if (ends.some(({ isEstimate }) => isEstimate)) keepEnds(scheduler, index, ({ isEstimate }) => !isEstimate);
  }
  const changed = new Set<AgentRecord>();
  for (const held of expected) {
    const parties = partiesOf(state, held);
    if (parties === null) continue;
    const [agent, client] = parties;
    addEnd(scheduler, agent, { client, endMs: held.endMs, isEstimate: true, amounts: plannedAmounts(held.resources) });
    changed.add(agent);
  }
  for (const agent of changed) {
    for (const client of new Set(scheduler.ends.get(agent.index)?.map((end) => end.client)))
      trimEnds(scheduler, agent, client);
  }
}
