/** The requests of a round that did not fit, and when they get their claims (docs/run/queue.md, "Claims"). */
import type { AllocatorState } from '../../state.js';
import { beginClaim, beginPromise, findPromise, mayClaim } from '../claims/choice.js';
import { claimOf } from '../claims/claims.js';
import { competes } from '../cluster/filters.js';
import { competesForQuota } from '../cluster/quotas.js';
import type { Board, Entry, Lane, Line, Placement } from '../model.js';
import { isOldEnough, outranks } from '../order.js';
import type { Competitors } from './competitors.js';
import type { AgentSearch } from './search.js';

/** Requests of its own tier, or of other roles, may overtake a request until it has waited this long. */
const OVERTAKE_MS = 10_000;

export class PassedOver {
  private readonly lines = new Set<Line>();
  /** The lanes whose head has no claim, in their order. */
  private unclaimed: Lane[] = [];

  constructor(
    private readonly state: AllocatorState,
    private readonly board: Board,
    private readonly search: AgentSearch,
  ) {}

  /** Whether the head of a lane is the request of its line that has the claim, or would get it. */
  isFirstInLine(lane: Lane): boolean {
    const { line } = lane;
    if (this.lines.has(line)) return false;

    return line.claim === null ? mayClaim(this.state, this.board, lane) : line.claim.owner.lane === lane;
  }

  /** The first request of a line does not fit. `isBehind`: neither does one of a user or role with a smaller share. */
  add(lane: Lane, isBehind: boolean): void {
    this.lines.add(lane.line);
    if (lane.line.claim !== null) return;

    const isPromised = !isBehind && this.mayGetPromise(lane) && this.promise(lane);
    if (!isPromised) this.unclaimed.push(lane);
  }

  /**
   * Gives claims to the requests that a start would overtake, and returns whether there are any. A request that has a
   * claim itself has had its turn, so only higher tiers count as overtaken by it.
   */
  claimBefore(lane: Lane, placements: readonly Placement[]): boolean {
    const { state, board } = this;
    const later = lane.entries[0]!;
    const hasClaim = claimOf(later) !== null || later.places.length > 0;

    return this.claimFor((other) => {
      if (hasClaim ? !outranks(other.entries[0]!, later) : !this.isProtected(other, later)) return false;
      return (
        competesForQuota(board, other, lane, state.clockMs) ||
        placements.some(({ row }) => competes(board, other, lane, row))
      );
    });
  }

  /**
   * The cycle takes what becomes free piece by piece. So a request gets a claim if no competitor comes before it, or if
   * one that comes after it has launched a task: then those before it had no use for the resources.
   */
  claimBeforeCycle(competitors: Competitors): void {
    this.claimFor((lane) => {
      if (!this.isProtected(lane, null) || competitors.isEmpty) return false;
      return competitors.deficitAfter(lane.entries[0]!, 0) === 0 || competitors.haveOvertaken(lane);
    });
  }

  private mayGetPromise({ entries, sample, client }: Lane): boolean {
    const { scheduler, inMaintenance, settings, clockMs } = this.state;
    const head = entries[0]!;
    const isRunning = sample.gang !== true && (head.record.identity!.servedUntilMs ?? 0) > clockMs;
    const isCoolingDown = (scheduler.cooldowns.get(client.role.name) ?? 0) > clockMs;
    if (isRunning || isCoolingDown || !isOldEnough(settings.planOrder, head, clockMs)) return false;

    const mayBeKnown = scheduler.ends.size + inMaintenance.size + this.search.starts > 0;
    return mayBeKnown && scheduler.searchesLeft > 0;
  }

  /** Promises the head of a lane its start if that is known, and returns whether it is. */
  private promise(lane: Lane): boolean {
    const { state, board } = this;
    state.scheduler.searchesLeft--;
    const first = findPromise(state, board, lane);
    if (first === null) return false;

    // A promise overtakes earlier requests as a start does, so they choose their agents before it.
    const hasOthers = this.claimFor((other) => this.isProtected(other, lane.entries[0]!));
    const promise = hasOthers ? findPromise(state, board, lane) : first;
    if (promise !== null) this.search.close(beginPromise(state, board, lane, promise));
    return promise !== null;
  }

  /** Whether a request that was passed over gets a claim before `later` takes or claims resources. */
  private isProtected({ entries }: Lane, later: Entry | null): boolean {
    const { settings, clockMs } = this.state;
    const head = entries[0]!;
    if (later !== null && outranks(head, later)) return true;

    return clockMs - head.sinceMs >= OVERTAKE_MS && isOldEnough(settings.planOrder, head, clockMs);
  }

  /** Returns whether any request has got a claim. */
  private claimFor(isChosen: (lane: Lane) => boolean): boolean {
    const { state, board, search, unclaimed } = this;
    if (unclaimed.length === 0) return false;

    this.unclaimed = [];
    for (const lane of unclaimed) {
      if (isChosen(lane)) search.close(beginClaim(state, board, lane, search.rowsFor(lane)));
      else this.unclaimed.push(lane);
    }
    return this.unclaimed.length < unclaimed.length;
  }
}
