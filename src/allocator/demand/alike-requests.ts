/**
 * Requests of equal size for different agents (docs/internals/allocator/demand.md). A launch does not say which of them
 * it is for, so only the sum of their counts is certain. If one has too many tasks, another has too few.
 */
import type { AgentRecord } from '../agents/agent-record.js';
import type { RequestRecord } from '../model.js';
import { isPlanned } from './demand.js';
import type { OfferedTasks } from './offered-tasks.js';

type Offered = OfferedTasks<RequestRecord>;

/** The tasks of a request that are not counted as launched. */
function waitingOf({ count, launched }: RequestRecord): number {
  return Math.max(0, count - launched);
}

/** The other requests whose launches may have been confused with those of this one. */
function confusedWith(offered: Offered, index: number): number[] {
  const { demand } = offered;
  const { doubt, priority = 0 } = demand[index]!;
  if (doubt === 'none') return [];

  const isConfused = (other: RequestRecord): boolean => other.doubt !== 'none' && (other.priority ?? 0) === priority;
  return offered.sizes.alike(index).filter((other) => other !== index && isConfused(demand[other]!));
}

/**
 * Notes that a launch could be of any of these requests. A demand with a gang is left alone, because a spare task
 * without room would hold the gang up.
 */
export function noteAmbiguous({ demand }: Offered, matching: readonly number[]): void {
  if (matching.length < 2 || demand.some(({ gang }) => gang === true)) return;

  for (const index of matching) {
    const request = demand[index]!;
    if (request.doubt === 'none' && !isPlanned(request)) request.doubt = 'ambiguous';
  }
}

/** The requests for which a launch counts if the matching ones have no tasks left: declined ones first. */
export function overcounted(offered: Offered, matching: readonly number[]): number[] {
  const others = [...new Set(matching.flatMap((index) => confusedWith(offered, index)))];
  const isDeclined = (index: number): boolean => offered.demand[index]!.doubt === 'declined';
  return [...others.filter(isDeclined), ...others.filter((index) => !isDeclined(index))];
}

/**
 * Sets the spare tasks after an answer that has left room for the `declined` requests unused, and adds the differences
 * to `changes`. A declined request may be finished, and a task of its size may wait for another agent. A decline proves
 * nothing, though, so the request stays wanted.
 */
export function updateSpares(
  offered: Offered,
  agent: AgentRecord | undefined,
  declined: readonly number[],
  changes: number[],
): void {
  const { demand } = offered;
  const setSpare = (index: number, tasks: number): void => {
    changes[index]! += tasks - demand[index]!.spare;
    demand[index]!.spare = tasks;
  };

  for (const index of declined) {
    setSpare(index, 0);
    const request = demand[index]!;
    const waiting = waitingOf(request);
    if (agent === undefined || waiting === 0 || request.doubt === 'none') continue;

    request.doubt = 'declined';
    for (const other of confusedWith(offered, index)) {
      const { excludes, launched, spare } = demand[other]!;
      if (excludes?.(agent) === true) setSpare(other, Math.max(spare, Math.min(waiting, launched)));
    }
  }

  demand.forEach(({ spare }, index) => {
    if (spare === 0) return;

    const suspects = confusedWith(offered, index).filter((other) => demand[other]!.doubt === 'declined');
    const most = suspects.reduce((sum, other) => sum + waitingOf(demand[other]!), 0);
    setSpare(index, Math.min(spare, most));
  });
}
