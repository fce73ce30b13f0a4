/** Tracks the requests that did not fit in a scan, and decides when they get a claim (docs/run/queue.md, "Claims"). */
import type { AllocatorState } from '../../state.js';
import { beginClaim, beginPromise, findPromise, mayClaim } from '../claims/choice.js';
import { claimOf } from '../claims/claims.js';
import { competes } from '../cluster/filters.js';
import { competesForQuota } from '../cluster/quotas.js';
import type { SchedulerCache, Entry, TaskClass, ClaimGroup, Placement } from '../model.js';
import { isOldEnough, outranks } from '../order.js';
import type { Competitors } from './competitors.js';
import type { AgentSearch } from './search.js';

/**
 * How long a request that does not fit lets other work overtake it, before it may claim resources to stop that. Against
 * work of a lower tier in the same role, the request may claim at once.
 */
const OVERTAKE_MS = 10_000;

export class PassedOver {
  private readonly claimGroups = new Set<ClaimGroup>();
  /** The task classes that did not fit in this scan and have no claim yet, in scheduling order. */
  private unclaimed: TaskClass[] = [];

  constructor(
    private readonly state: AllocatorState,
    private readonly cache: SchedulerCache,
    private readonly search: AgentSearch,
  ) {}

  /**
   * Whether this task class holds its claim group's claim, or is next in line for it. A claim group contains one user's
   * requests for the same agents, and gets only one claim at a time.
   */
  isFirstInGroup(taskClass: TaskClass): boolean {
    const { claimGroup } = taskClass;
    if (this.claimGroups.has(claimGroup)) return false;

    return claimGroup.claim === null
      ? mayClaim(this.state, this.cache, taskClass)
      : claimGroup.claim.owner.taskClass === taskClass;
  }

  /**
   * Records that a request does not fit, and tries to give it a claim with a known start time. Skips the claim if a
   * user or role with a smaller share is also waiting (`isBehind`). REQUIRES: `isFirstInGroup` is true.
   */
  add(taskClass: TaskClass, isBehind: boolean): void {
    this.claimGroups.add(taskClass.claimGroup);
    if (taskClass.claimGroup.claim !== null) return;

    const isPromised = !isBehind && this.mayGetPromise(taskClass) && this.promise(taskClass);
    if (!isPromised) this.unclaimed.push(taskClass);
  }

  /**
   * Prevents starvation before `taskClass` starts tasks on `placements`. Earlier requests that did not fit get a claim
   * first, if these tasks would delay them and they may no longer be overtaken (`isProtected`). If the starting request
   * has a claim itself, only requests of a higher tier in its role get one. Returns whether any claim was made.
   */
  claimBefore(taskClass: TaskClass, placements: readonly Placement[]): boolean {
    const { state, cache } = this;
    const later = taskClass.entries[0]!;
    const hasClaim = claimOf(later) !== null || later.places.length > 0;

    return this.claimFor((other) => {
      if (hasClaim ? !outranks(other.entries[0]!, later) : !this.isProtected(other, later)) return false;
      return (
        competesForQuota(cache, other, taskClass, state.clockMs) ||
        placements.some(({ host }) => competes(cache, other, taskClass, host))
      );
    });
  }

  /**
   * Claims resources for the requests that did not fit, before the free resources are offered to frameworks. Otherwise
   * frameworks would take each resource as it is freed, and a large request would never fit.
   *
   * A request normally gets no claim while a framework is ahead of it in fair-share order. There is one exception.
   * Suppose the order is framework A, the request, framework B. If B has launched a task on an agent that the request
   * could use, A evidently does not want those resources, so the request may claim them.
   */
  claimBeforeCycle(competitors: Competitors): void {
    this.claimFor((taskClass) => {
      if (!this.isProtected(taskClass, null) || competitors.isEmpty) return false;
      return !competitors.areBehind(taskClass.entries[0]!, 0) || competitors.haveOvertaken(taskClass);
    });
  }

  private mayGetPromise({ entries, sample, client }: TaskClass): boolean {
    const { scheduler, inMaintenance, settings, clockMs } = this.state;
    const head = entries[0]!;
    const isRunning = sample.gang !== true && (head.record.identity!.servedUntilMs ?? 0) > clockMs;
    const isCoolingDown = (scheduler.cooldowns.get(client.role.name) ?? 0) > clockMs;
    if (isRunning || isCoolingDown || !isOldEnough(settings.planOrder, head, clockMs)) return false;

    const mayBeKnown = scheduler.ends.size + inMaintenance.size + this.search.starts > 0;
    return mayBeKnown && scheduler.searchesLeft > 0;
  }

  /**
   * Claims agents for the task class's first request, but only if the time at which it can start on them is
   * predictable. Returns whether a claim was made.
   */
  private promise(taskClass: TaskClass): boolean {
    const { state, cache } = this;
    state.scheduler.searchesLeft--;
    const first = findPromise(state, cache, taskClass);
    if (first === null) return false;

    // Requests further ahead in the queue may be waiting for the same agents. Let those requests claim agents first,
    // and repeat the search if they do.
    const hasOthers = this.claimFor((other) => this.isProtected(other, taskClass.entries[0]!));
    const promise = hasOthers ? findPromise(state, cache, taskClass) : first;
    if (promise !== null) this.search.close(beginPromise(state, cache, taskClass, promise));
    return promise !== null;
  }

  /**
   * Whether the class's first request may claim resources to keep the request `later` from overtaking it. It may if it
   * has waited long enough, or has a higher tier than `later` in the same role. A null `later` stands for the
   * frameworks that get offers from the allocation cycle.
   */
  private isProtected({ entries }: TaskClass, later: Entry | null): boolean {
    const { settings, clockMs } = this.state;
    const head = entries[0]!;
    if (later !== null && outranks(head, later)) return true;

    return clockMs - head.sinceMs >= OVERTAKE_MS && isOldEnough(settings.planOrder, head, clockMs);
  }

  /** Gives claims to the task classes that did not fit and satisfy `isChosen`. Returns whether any claim was made. */
  private claimFor(isChosen: (taskClass: TaskClass) => boolean): boolean {
    const { state, cache, search, unclaimed } = this;
    if (unclaimed.length === 0) return false;

    this.unclaimed = [];
    for (const taskClass of unclaimed) {
      if (isChosen(taskClass)) search.close(beginClaim(state, cache, taskClass, search.hostsFor(taskClass)));
      else this.unclaimed.push(taskClass);
    }
    return this.unclaimed.length < unclaimed.length;
  }
}
