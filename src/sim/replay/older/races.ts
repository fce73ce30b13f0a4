/**
 * Recorded ACCEPT calls that name optimistic offers. Their tasks start only if they win a race, maybe after a wait. The
 * replay decides such races itself, up to the first one whose result contradicts the journal.
 */
import { tasksOf } from '../../../master/core/offers/accept.js';
import { findAcceptable } from '../../../master/core/offers/offer-table.js';
import type { Framework, MasterState } from '../../../master/core/state.js';
import type { MessageOf } from '../../../protocol/messages/messages.js';
import type { TaskId } from '../../../protocol/schema/schema.js';
import type { Evidence } from './evidence.js';

export interface Race {
  /** The number of the call's event. */
  readonly number: number;
  readonly framework: Framework;
  readonly taskIds: readonly TaskId[];
}

export class Races {
  private waiting: Race[] = [];

  constructor(
    private readonly state: MasterState,
    private readonly evidence: Evidence,
  ) {}

  /** Returns whether the replay decides this call itself. REQUIRES: it has agreed with the journal so far. */
  enter(number: number, framework: Framework, { offerIds, operations = [] }: MessageOf<'ACCEPT'>): boolean {
    if (number >= this.evidence.firstOtherRace) return false;

    const offers = offerIds.map((id) => findAcceptable(this.state, id));
    const tasks = operations.flatMap(tasksOf);
    const isRace = offers.every((one) => one?.framework === framework) && offers.some((one) => one!.isOptimistic);
    if (!isRace || tasks.some(({ agentId }) => agentId !== offers[0]!.agentId)) return false;

    this.waiting.push({ number, framework, taskIds: tasks.map(({ taskId }) => taskId) });
    return true;
  }

  /** Returns the races that have ended since the last call, and compares them with the evidence. */
  takeEnded(): Race[] {
    const ended = this.waiting.filter(({ framework, taskIds }) => {
      return !taskIds.some((id) => framework.offerState.acceptOfTask.has(id));
    });
    this.waiting = this.waiting.filter((race) => !ended.includes(race));

    for (const { number, framework, taskIds } of ended) {
      const verdicts = this.evidence.unreported.get(number);
      const isOther = (id: TaskId): boolean => verdicts?.get(id) === (framework.tasks.has(id) ? 'rejected' : undefined);
      if (taskIds.some(isOther)) this.distrust(number);
    }
    return ended;
  }

  /** Call it at the first difference. A call that still waits would obstruct the offers of the follower. */
  distrustWaiting(): void {
    for (const { number } of this.waiting) this.distrust(number);
  }

  private distrust(number: number): void {
    this.evidence.firstOtherRace = Math.min(this.evidence.firstOtherRace, number);
  }
}
