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
 * A request that does not fit may be overtaken for this long before it gets a claim to protect it. Against lower tiers
 * of its own role, it is protected at once.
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

  /** Whether the class's first request holds the claim of its claim group, or is the next to get it. */
  isFirstInGroup(taskClass: TaskClass): boolean {
    const { claimGroup } = taskClass;
    if (this.claimGroups.has(claimGroup)) return false;

    return claimGroup.claim === null
      ? mayClaim(this.state, this.cache, taskClass)
      : claimGroup.claim.owner.taskClass === taskClass;
  }

  /**
   * Records that the first request of a claim group does not fit, and tries to give it a promised start time.
   * `isBehind` means that a user or role with a smaller share is also waiting; the request then gets no promise.
   */
  add(taskClass: TaskClass, isBehind: boolean): void {
    this.claimGroups.add(taskClass.claimGroup);
    if (taskClass.claimGroup.claim !== null) return;

    const isPromised = !isBehind && this.mayGetPromise(taskClass) && this.promise(taskClass);
    if (!isPromised) this.unclaimed.push(taskClass);
  }

  /**
   * Call this before a request starts. It gives claims to the requests that are ahead in the queue, did not fit, and
   * would be delayed by this start. If the starting request has a claim itself, only requests of higher tiers are
   * protected in this way. Returns whether any claim was made.
   */
  claimBefore(taskClass: TaskClass, placements: readonly Placement[]): boolean {
    const { state, cache } = this;
    const later = taskClass.entries[0]!;
    const hasClaim = claimOf(later) !== null || later.places.length > 0;

    return this.claimFor((other) => {
      if (hasClaim ? !outranks(other.entries[0]!, later) : !this.isProtected(other, later)) return false;
      return (
        competesForQuota(cache, other, taskClass, state.clockMs) ||
        placements.some(({ row }) => competes(cache, other, taskClass, row))
      );
    });
  }

  /**
   * Gives claims to requests that did not fit. Otherwise the allocation cycle would offer each freed resource to
   * frameworks, and a large request would never fit.
   *
   * A request gets no claim while a framework is ahead of it in fair-share order. The exception is when a framework
   * further back has launched a task, which shows that the frameworks ahead do not want the resources.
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

  /** Gives the class's first request a claim if its start time can be computed. Returns whether it got one. */
  private promise(taskClass: TaskClass): boolean {
    const { state, cache } = this;
    state.scheduler.searchesLeft--;
    const first = findPromise(state, cache, taskClass);
    if (first === null) return false;

    // The promise could take agents from earlier requests that did not fit in this scan. So let those requests claim
    // their agents first.
    const hasOthers = this.claimFor((other) => this.isProtected(other, taskClass.entries[0]!));
    const promise = hasOthers ? findPromise(state, cache, taskClass) : first;
    if (promise !== null) this.search.close(beginPromise(state, cache, taskClass, promise));
    return promise !== null;
  }

  /**
   * Whether a request that did not fit must get a claim before the request `later` gets resources. If `later` is null,
   * the resources are about to go to frameworks in the allocation cycle.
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
      if (isChosen(taskClass)) search.close(beginClaim(state, cache, taskClass, search.rowsFor(taskClass)));
      else this.unclaimed.push(taskClass);
    }
    return this.unclaimed.length < unclaimed.length;
  }
}
