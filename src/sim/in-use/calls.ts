/** How the rounds of a cluster in use call the allocator: with an object and a call for each offer, or with rows. */
import type { HierarchicalAllocator } from '../../allocator/hierarchical-allocator.js';
import type { HeldResources, OfferRows } from '../../allocator/model.js';
import { DECLINE, NO_PORT, portResources, resourcesOf, type RoundOffers, type Task } from './workload.js';

/** Runs and times the allocator's part of a step. Preparing its arguments is the work of frameworks. */
export type Timed = (calls: () => void) => void;

export interface RoundCalls {
  /** Runs a cycle, and returns its offers. */
  cycle(atMs: number, timed: Timed): RoundOffers;
  /** Answers each offer of the last cycle: its task, if it has one, is launched, and the rest is declined. */
  answer(tasks: readonly (Task | null)[], timed: Timed): void;
  end(tasks: readonly Task[], timed: Timed): void;
}

function tableOf(offers: readonly HeldResources[]): RoundOffers {
  return {
    count: offers.length,
    frameworkId: (row) => offers[row]!.frameworkId,
    agentId: (row) => offers[row]!.agentId,
    role: (row) => offers[row]!.role,
    resources: (row) => offers[row]!.resources,
    contains(row, size, port = NO_PORT) {
      const { resources } = offers[row]!;
      return resources.contains(size) && resources.contains(portResources(port));
    },
  };
}

/** Offers are objects, and each answer and each end is a call. */
function callsWithObjects(allocator: HierarchicalAllocator): RoundCalls {
  let offers: readonly HeldResources[] = [];

  return {
    cycle(atMs, timed) {
      timed(() => {
        offers = allocator.run(atMs).offers;

        // The first read of each offer counts, so that an allocator gains nothing by deferring its work.
        for (const { resources } of offers) if (resources.lots.length === 0) throw new Error('an offer is empty');
      });
      return tableOf(offers);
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

/** The batch interface: a round is three calls, and makes no `Resources`. */
function callsWithRows(allocator: HierarchicalAllocator): RoundCalls {
  let offers: OfferRows;

  return {
    cycle(atMs, timed) {
      timed(() => void (offers = allocator.runRows(atMs)));
      return offers;
    },

    answer(tasks, timed) {
      const rows = [...tasks.keys()].filter((row) => tasks[row] !== null);
      const launched = {
        rows,
        resources: rows.map((row) => tasks[row]!.size),
        ports: rows.map((row) => tasks[row]!.port),
      };
      timed(() => allocator.answerRows(offers, null, launched, DECLINE));
    },

    end(tasks, timed) {
      const ended = {
        frameworkIds: tasks.map(({ frameworkId }) => frameworkId),
        agentIds: tasks.map(({ agentId }) => agentId),
        roles: tasks.map(({ role }) => role),
        resources: tasks.map(({ size }) => size),
        ports: tasks.map(({ port }) => port),
      };
      timed(() => allocator.releaseTasks(ended));
    },
  };
}

/** Both ways give the same offers. */
export const CALLS = { objects: callsWithObjects, rows: callsWithRows };
export type CallsName = keyof typeof CALLS;
