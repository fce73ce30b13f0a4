/**
 * Spreads the instances of a service over agents. The master offers as few agents as it can, so a service uses only a
 * part of an offer, and gets other agents for the rest. Its limit for an agent rises when none is offered for a moment.
 */
import type { AgentId } from '../../protocol/schema/schema.js';
import type { ControllerEffects } from './events.js';
import { countOf, isService } from './policies.js';
import { type ControllerState, type Job, TIMERS } from './state.js';

/** Each further agent costs a write to the registry, so a service looks for no more than these. */
const AGENTS = 10;
/** Larger services need many agents anyway, and counting their instances for each offer would be slow. */
const MAX_COUNT = 1000;
/** How long a service waits for another agent. */
const WAIT_MS = 100;
/** Round 0 looks for new agents, round 1 fills those that were found evenly, and this one has no limit. */
const LAST_ROUND = 2;

export function isSpreading({ stored: { spec }, spreadRound }: Job): boolean {
  return spreadRound < LAST_ROUND && isService(spec) && countOf(spec) > 1 && countOf(spec) <= MAX_COUNT;
}

/** How many more instances an agent gets now. The additional ones of an update do not count, since they will stop. */
export function spreadRoom(job: Job, offered: AgentId): number {
  if (!isSpreading(job)) return Infinity;
  const count = countOf(job.stored.spec);
  const used = new Set([offered]);
  let there = 0;
  for (const { index, phase, agentId } of job.instances.values()) {
    if (agentId === null || phase === 'ready' || index >= count) continue;
    used.add(agentId);
    if (agentId === offered) there++;
  }
  return Math.ceil(count / (job.spreadRound === 0 ? AGENTS : used.size)) - there;
}

/** Begins the next round for services that have launched nothing in this one for a while, and sets the timer. */
export function advanceSpreading(state: ControllerState, effects: ControllerEffects): void {
  let atMs = Infinity;
  for (const job of state.ready) {
    if (!isSpreading(job)) continue;
    const isOver = job.counts.storing === 0 && state.nowMs >= (job.spreadUntilMs ?? Infinity);
    if (isOver) job.spreadRound++;
    if (job.spreadUntilMs === null || state.nowMs >= job.spreadUntilMs) job.spreadUntilMs = state.nowMs + WAIT_MS;
    if (isSpreading(job)) atMs = Math.min(atMs, job.spreadUntilMs);
  }
  if (atMs < Infinity) effects.push({ type: 'SetTimer', timer: TIMERS.spread, atMs });
}
