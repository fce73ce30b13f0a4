/**
 * Lets short jobs borrow claimed resources. If a claim is waiting for a task with no known end time, the claimed
 * resources could otherwise sit idle for weeks. Lending stops once all the tasks in the claim's way have time limits,
 * so borrowers delay the claim by at most `LONGEST_LOAN_MS`.
 *
 * A request that may preempt need not wait that long: it can start once its victims' notice period ends. So its claim
 * lends only to jobs that the request could preempt too. The master identifies those jobs
 * (../../preemption/borrowers.ts).
 */
import type { Quantities } from '../../../resources/quantities.js';
import type { AllocatorState } from '../../state.js';
import { tasksWith } from '../cluster/needs.js';
import { sectionsFor, sumOf } from '../cluster/sections.js';
import { isShortOf, quotaLeftOf } from '../cluster/quotas.js';
import { freeAfterLimits } from '../cluster/hosts.js';
import type { SchedulerCache, Claim, ClaimPart } from '../model.js';

const NO_BORROWERS: ReadonlySet<string> = new Set();

/**
 * Whether a task without a time limit blocks the claim on this agent: the claim's tasks would not fit even after all
 * tasks with a limit have ended. The optional resources `more` are counted as free.
 */
export function isBlocked(cache: SchedulerCache, { claim, host, tasks }: ClaimPart, more?: Quantities): boolean {
  const { shape } = claim.owner;
  const sections = sectionsFor(cache, shape, host);
  const free = freeAfterLimits(host);
  const amountOf = (kind: number): number => sumOf(free, sections, kind) + (more?.get(cache.names[kind]!) ?? 0);
  return shape.kinds!.some((kind, at) => tasksWith(cache, shape, host, at, amountOf(kind)) < tasks);
}

/**
 * Returns a copy of the cache that shows the future: the cluster's free resources and each role's quota usage are as
 * they will be after all tasks with a time limit have ended.
 */
function afterLimits(cache: SchedulerCache): SchedulerCache {
  const free = [...cache.free];
  const later = new Map([...cache.quotas.values()].map((quota) => [quota, { ...quota, used: [...quota.used] }]));

  for (const { ends } of cache.hosts) {
    for (const { amounts, quota, isEstimate } of ends) {
      const used = quota === null ? undefined : later.get(quota)?.used;
      for (let kind = 0; kind < free.length && !isEstimate; kind++) {
        free[kind]! += amounts[kind]!;
        if (used !== undefined) used[kind]! -= amounts[kind]!;
      }
    }
  }
  return { ...cache, free, quotas: new Map([...cache.quotas].map(([role, quota]) => [role, later.get(quota)!])) };
}

/**
 * Decides for each claim whether short jobs may borrow its idle resources (`isLending`). Resources that are claimed for
 * a service are never lent, since services rank above batch work.
 */
export function updateLending({ scheduler }: AllocatorState, cache: SchedulerCache, claims: Iterable<Claim>): void {
  let later: SchedulerCache | undefined;
  const waitsForUnknownEnd = ({ owner, parts, lacksQuota }: Claim): boolean => {
    const taskClass = owner.taskClass!;

    // An agent is blocked if the claim must wait there for a task without a time limit. A gang needs all its agents, so
    // one blocked agent holds it up. A single task may have claimed two agents, and is held up only if both are
    // blocked.
    const blocked = parts.filter((part) => isBlocked(cache, part)).length;
    if (blocked > 0 && (taskClass.gangSize > 1 || blocked === parts.length)) return true;

    return lacksQuota && isShortOf(cache, quotaLeftOf((later ??= afterLimits(cache)), taskClass, []), taskClass);
  };

  for (const claim of claims) {
    const { shape } = claim.owner;
    claim.borrowers ??= scheduler.mayPreempt?.(shape) === true ? NO_BORROWERS : 'any';

    const isLending = !shape.isService && claim.fromMs === Infinity && waitsForUnknownEnd(claim);
    if (isLending && !claim.isLending) for (const { host } of claim.parts) cache.opened.add(host);
    claim.isLending = isLending;
  }
}
