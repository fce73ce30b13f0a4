/**
 * Decides which tasks of an ACCEPT of optimistic or rescinded offers fit. A task must fit into the named offers, into
 * what is free, and into its role's quota, and no ending task may have its id. Named offers may overlap, but what they
 * share is free only once.
 */
import { governed } from '../../../allocator/preemption/loads.js';
import type { OpenOffers } from '../../../allocator/scheduler/pass/open-offers.js';
import { MeteError } from '../../../base/errors.js';
import type { OperationMessage } from '../../../protocol/messages/offer.js';
import { resourcesFromMessages } from '../../../resources/message-form.js';
import { applyOperation } from '../../../resources/operations.js';
import type { Quantities } from '../../../resources/quantities.js';
import { Resources } from '../../../resources/resources.js';
import { intersection } from '../../../resources/transform.js';
import { tasksOf } from '../offers/accept.js';
import { resourcesIn } from '../offers/offer-table.js';
import { readOperation } from '../operations/resource-operations.js';
import type { MasterState, Offer } from '../state.js';
import { DryRun, type Launch } from '../tasks/dry-run.js';
import { executorOf } from '../tasks/executors.js';
import { awaitsId, idAwaitedUntilMs } from '../tasks/lost-tasks.js';
import { usedOnAgent } from '../usage.js';
import { validateOperationForm, validateOperationId } from '../validation/index.js';
import { excessOverQuota } from './overlaps.js';

/** What counts as free for an ACCEPT. */
export interface Free {
  readonly onAgent: Resources;
  /** The exclusive offers that do not count against quotas. */
  readonly returned: readonly OpenOffers[];
  /** Whether the ids of lost tasks that are ending count as free. */
  readonly hasAllIds?: true;
}

/** A part of an ACCEPT that does not fit: a task, a task group, or the whole call. */
export interface Misfit {
  /** The position of the part among all parts of its call. */
  readonly position: number;
  readonly operations: readonly OperationMessage[];
  readonly cost: Resources;
  /** What the agent lacks for it. */
  readonly missing: Resources;
  /** By how much it would exceed quota. */
  readonly excess: Quantities;
}

export interface Fit {
  /** The operations without the misfits. Invalid tasks are still there, so that they get TASK_ERROR. */
  readonly operations: OperationMessage[];
  /** What these operations use, without shared volumes. */
  readonly needed: Resources;
  readonly misfits: readonly Misfit[];
}

/** Tries the tasks and task groups in their order. `offer` has the resources of all named offers. */
export function fitOperations(state: MasterState, offer: Offer, given: readonly OperationMessage[], free: Free): Fit {
  const misfits: Misfit[] = [];
  let needed = Resources.EMPTY;
  let position = 0;

  function take(operations: readonly OperationMessage[], cost: Resources): boolean {
    const total = needed.plus(cost.nonShared());
    const missing = cost.minus(free.onAgent.minus(needed));
    const excess = excessOverQuota(state, offer.role, governed(total), free.returned);
    const lacksId = free.hasAllIds !== true && awaitsId(state, offer.framework, operations.flatMap(tasksOf));
    const fits = missing.isEmpty && excess.size === 0 && !lacksId;

    if (fits) needed = total;
    else misfits.push({ position, operations, cost, missing, excess });
    return fits;
  }

  // Other operations depend on each other and on the launches, so such a call is one part.
  if (given.some(({ type }) => type !== 'LAUNCH' && type !== 'LAUNCH_GROUP')) {
    const operations = take(given, costOfCall(offer, given)) ? [...given] : [];
    return { operations, needed, misfits };
  }

  const run = new DryRun(state, offer, offer.resources, (id) => idAwaitedUntilMs(state, offer.framework, id) > 0);
  function keeps(operation: OperationMessage, launch: Launch): boolean {
    position++;
    if (launch.refusal !== null) return true;
    if (!take([operation], run.costOf(launch))) return false;

    run.start(launch);
    return true;
  }

  const operations = given.flatMap((operation): OperationMessage[] => {
    const { type, launchGroup } = operation;
    if ((validateOperationForm(operation) ?? validateOperationId(operation)) !== null) return [operation];
    if (type === 'LAUNCH_GROUP') return keeps(operation, run.checkGroup(launchGroup!)) ? [operation] : [];

    const taskInfos = tasksOf(operation).filter((task) => {
      return keeps({ type, launch: { taskInfos: [task] } }, run.checkTask(task));
    });
    return [{ type, launch: { taskInfos } }];
  });
  return { operations, needed, misfits };
}

/**
 * The part of the offered resources that the operations use, never including shared volumes. A malformed operation is
 * assumed to use the whole offer; it is rejected later, when the ACCEPT is performed.
 */
function costOfCall({ framework, agent, resources }: Offer, operations: readonly OperationMessage[]): Resources {
  const started = new Set<string>();
  let left = resources;
  let untouched = resources;

  try {
    for (const operation of operations) {
      const conversion = readOperation(operation);
      if (conversion !== null) left = applyOperation(left, conversion);

      for (const task of tasksOf(operation)) {
        left = left.minus(resourcesFromMessages(task.resources));

        const executor = operation.launchGroup?.executor ?? task.executor;
        if (executor === undefined || started.has(executor.executorId)) continue;

        started.add(executor.executorId);
        const isRunning = executorOf(agent, framework.id, executor.executorId) !== undefined;
        if (!isRunning) left = left.minus(resourcesFromMessages(executor.resources));
      }
      untouched = intersection(untouched, left);
    }
  } catch (error) {
    if (!(error instanceof MeteError)) throw error;
    return intersection(resources, agent.total).nonShared();
  }
  return resources.minus(untouched).nonShared();
}

/** Returns a function that says why a part does not fit. Call it after the other parts have started. */
export function explainMisfits({ id, agent, role }: Offer): (misfit: Misfit) => string {
  const unused = agent.total.minus(usedOnAgent(agent).nonShared());
  const offered = resourcesIn(agent.offers);

  return ({ cost, missing, excess }) => {
    if (missing.isEmpty && excess.size === 0) return 'A lost task with the same ID has returned, and has not left yet';
    if (missing.isEmpty) return `Quotas leave role '${role}' too little ${[...excess.keys()].join(' and ')}`;

    const lost = `Offer ${id} has lost ${missing.toString()} to`;
    if (!agent.total.contains(missing)) return `${lost} a change of the agent's resources, reservations or volumes`;
    if (!unused.contains(cost)) return `${lost} other tasks`;
    return intersection(missing, offered).isEmpty ? `${lost} a planned start or a preemption` : `${lost} another offer`;
  };
}
