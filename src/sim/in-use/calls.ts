/** How the rounds of a cluster in use call the allocator. */
import type { HierarchicalAllocator } from '../../allocator/hierarchical-allocator.js';
import type { HeldResources } from '../../allocator/model.js';
import { DECLINE, resourcesOf, type Task } from './workload.js';

/** Runs and times the allocator's part of a step. Preparing its arguments is the work of frameworks. */
export type Timed = (calls: () => void) => void;

export interface RoundCalls {
  /** Runs a cycle, and returns its offers. */
  cycle(atMs: number, timed: Timed): readonly HeldResources[];
  /** Answers each offer of the last cycle: its task, if it has one, is launched, and the rest is declined. */
  answer(tasks: readonly (Task | null)[], timed: Timed): void;
  end(tasks: readonly Task[], timed: Timed): void;
}

/** Offers are objects, and each answer and each end is a call. */
export function callsWithObjects(allocator: HierarchicalAllocator): RoundCalls {
  let offers: readonly HeldResources[] = [];

  return {
    cycle(atMs, timed) {
      timed(() => {
        offers = allocator.run(atMs).offers;

        // The first read of each offer counts, so that an allocator gains nothing by deferring its work.
        for (const { resources } of offers) if (resources.lots.length === 0) throw new Error('an offer is empty');
      });
      return offers;
    },

    answer(tasks, timed) {
      const rests = offers.map(({ resources }, i) => (tasks[i] ? resources.minus(resourcesOf(tasks[i])) : resources));
      timed(() => {
        offers.forEach(({ frameworkId, agentId, role }, i) => {
          allocator.recoverResources(frameworkId, agentId, role, rests[i]!, DECLINE);
        });
      });
    },

    end(tasks, timed) {
      const used = tasks.map(resourcesOf);
      timed(() => {
        tasks.forEach(({ frameworkId, agentId, role }, i) => {
          allocator.recoverResources(frameworkId, agentId, role, used[i]!);
        });
      });
    },
  };
}
