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
function waitingOf({ demand, launched }: Offered, index: number): number {
  return Math.max(0, demand[index]!.count - launched[index]!);
}

/** The other requests whose launches may have been confused with those of this one. */
function confusedWith(offered: Offered, index: number): number[] {
  const { demand, doubts } = offered;
  if (doubts[index] === 'none') return [];

  const { priority = 0 } = demand[index]!;
  return offered.sizes
    .alike(index)
    .filter((other) => other !== index && doubts[other] !== 'none' && (demand[other]!.priority ?? 0) === priority);
}

/**
 * Notes that a launch could be of any of these requests. A demand with a gang is left alone, because a spare task
 * without room would hold the gang up.
 */
export function noteAmbiguous({ demand, doubts }: Offered, matching: readonly number[]): void {
  if (matching.length < 2 || demand.some(({ gang }) => gang === true)) return;

  for (const index of matching) {
    if (doubts[index] === 'none' && !isPlanned(demand[index]!)) doubts[index] = 'ambiguous';
  }
}

/** The requests for which a launch counts if the matching ones have no tasks left: declined ones first. */
export function overcounted(offered: Offered, matching: readonly number[]): number[] {
  const others = [...new Set(matching.flatMap((index) => confusedWith(offered, index)))];
  const isDeclined = (index: number): boolean => offered.doubts[index] === 'declined';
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
  const { demand, doubts, launched, spare } = offered;
  const setSpare = (index: number, tasks: number): void => {
    changes[index]! += tasks - spare[index]!;
    spare[index] = tasks;
  };

  for (const index of declined) {
    setSpare(index, 0);
    const waiting = waitingOf(offered, index);
    if (agent === undefined || waiting === 0 || doubts[index] === 'none') continue;

    doubts[index] = 'declined';
    for (const other of confusedWith(offered, index)) {
      if (demand[other]!.excludes?.(agent) !== true) continue;
      setSpare(other, Math.max(spare[other]!, Math.min(waiting, launched[other]!)));
    }
  }

  spare.forEach((tasks, index) => {
    if (tasks === 0) return;

    const suspects = confusedWith(offered, index).filter((other) => doubts[other] === 'declined');
    const most = suspects.reduce((sum, other) => sum + waitingOf(offered, other), 0);
    setSpare(index, Math.min(tasks, most));
  });
}
