/** Decides who may use the resources of claims that may preempt (../scheduler/claims/lending.ts). */
import type { Quantities } from '../../resources/quantities.js';
import { isBlocked } from '../scheduler/claims/lending.js';
import type { SchedulerCache, Claim, TaskClass } from '../scheduler/model.js';
import { priorityClassOf } from '../scheduler/order.js';
import { entryOf } from '../scheduler/views/view.js';
import type { AllocatorState } from '../state.js';
import { triggerAll } from '../triggers.js';
import type { Shortage } from './shortages.js';

/** What a shortage may preempt when it has waited long enough. */
export interface Rights {
  /** Whether the shortage could immediately preempt a new task with this role and priority. */
  coversNewTask(role: string, priority: number): boolean;
  /**
   * Returns what the possible victims without a time limit hold on an agent, or null if no victim is possible there.
   */
  endlessVictimsOn(agentId: string): Quantities | null;
}

/** Whether preemption can help a claim. If not, the claim may wait for weeks, so it lends its resources as usual. */
function gainsByPreemption(cache: SchedulerCache, { owner, parts, lacksQuota }: Claim, rights: Rights): boolean {
  const victims = parts.map(({ host }) => rights.endlessVictimsOn(host.agent.id));
  const isOpen = parts.map((part, at) => !isBlocked(cache, part, victims[at] ?? undefined));
  if (owner.shape.gangSize > 1 && isOpen.includes(false)) return false;

  return lacksQuota || parts.length === 0 || victims.some((amounts, at) => amounts !== null && isOpen[at]!);
}

function isWider(next: NonNullable<Claim['borrowers']>, former: Claim['borrowers']): boolean {
  if (former === null || former === 'any') return false;
  return next === 'any' || [...next].some((one) => !former.has(one));
}

export interface RightsOfWork {
  /** Returns what a shortage may preempt, or null if it may preempt nothing. */
  readonly rightsOf: (shortage: Shortage) => Rights | null;
  /**
   * A quick test of whether work may become entitled to preempt. If so, its new claims lend nothing until they have
   * been checked.
   */
  readonly mayGetRights: (role: string, priority: number) => boolean;
}

export function limitBorrowers(
  state: AllocatorState,
  shortages: readonly Shortage[],
  { rightsOf, mayGetRights }: RightsOfWork,
): void {
  const { scheduler } = state;
  const { cache } = scheduler;
  const withoutRights = new Set<string>();
  scheduler.mayPreempt = (shape) =>
    !withoutRights.has(priorityClassOf(shape)) && mayGetRights(shape.client.role.name, shape.sample.priority ?? 0);
  if (cache === null || cache.claims.size === 0) return;

  const byClass = new Map(shortages.map((shortage) => [entryOf(state, shortage.record)?.taskClass, shortage]));
  const waiting = [...cache.queues.values()].map(({ classes }) => classes[0]!);
  for (const claim of cache.claims) {
    const shortage = byClass.get(claim.owner.taskClass);
    const rights = shortage === undefined ? null : rightsOf(shortage);
    if (shortage !== undefined && rights === null) withoutRights.add(priorityClassOf(claim.owner.shape));

    const isCovered = ({ client, sample }: TaskClass): boolean =>
      rights!.coversNewTask(client.role.name, sample.priority ?? 0);
    const borrowers =
      rights !== null && gainsByPreemption(cache, claim, rights)
        ? new Set(waiting.filter(isCovered).map(priorityClassOf))
        : 'any';
    if (isWider(borrowers, claim.borrowers)) {
      for (const { host } of claim.parts) cache.opened.add(host);
      scheduler.isStale = true;
      triggerAll(state);
    }
    claim.borrowers = borrowers;
  }
}
