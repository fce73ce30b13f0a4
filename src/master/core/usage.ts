/**
 * Tracks the resources that tasks and executors use. A framework's usage is updated incrementally; an agent's usage is
 * computed on demand.
 */
import { isTerminal, type TaskState } from '../../protocol/messages/task.js';
import type { FrameworkId } from '../../protocol/schema/schema.js';
import { Resources } from '../../resources/resources.js';
import { addSums, ResourceSum, RunningSum } from './resource-sums.js';
import type { Agent, Executor, Framework, MasterState, Task } from './state.js';
import { disjointOffersOf } from './offers/offer-table.js';

/** Whether a task in this state no longer holds resources. */
export function hasReleasedResources(state: TaskState): boolean {
  return isTerminal(state) || state === 'TASK_UNREACHABLE';
}

/**
 * Adds the resources of a task or executor to the usage totals of the cluster and the framework. `times` is a
 * multiplier: 1 adds one task, and -3 subtracts three equal tasks.
 */
export function countUse(
  { counters }: MasterState,
  { framework, role, resources }: Task | Executor,
  times: number,
): void {
  addSums(counters.used, resources, times);

  const { usedByRole } = framework.counters;
  let sum = usedByRole.get(role);
  if (sum === undefined) usedByRole.set(role, (sum = new RunningSum()));
  sum.add(resources, times);
  if (sum.isEmpty) usedByRole.delete(role);
}

/** Resources used on an agent, by framework. */
export function usedByFramework(agent: Agent): Map<FrameworkId, Resources> {
  const used = new Map<FrameworkId, Resources>();
  const add = (id: FrameworkId, resources: Resources): void => {
    if (!resources.isEmpty) used.set(id, (used.get(id) ?? Resources.EMPTY).plus(resources));
  };
  for (const task of agent.tasks) if (!hasReleasedResources(task.state)) add(task.framework.id, task.resources);
  for (const [id, executors] of agent.executors) {
    for (const executor of executors.values()) add(id, executor.resources);
  }
  return used;
}

/** The resources that a framework uses on one agent in one role, in the allocator's format. */
interface Allocation {
  readonly frameworkId: FrameworkId;
  readonly role: string;
  readonly resources: Resources;
}

/** Resources used on an agent: one entry for each framework and role. */
export function allocationsOf(agent: Agent): readonly Allocation[] {
  const sums = new Map<Framework, { readonly role: string; readonly sum: ResourceSum }[]>();
  for (const { framework, role, resources } of holdersOn(agent)) {
    let ofFramework = sums.get(framework);
    if (ofFramework === undefined) sums.set(framework, (ofFramework = []));
    let entry = ofFramework.find((one) => one.role === role);
    if (entry === undefined) ofFramework.push((entry = { role, sum: new ResourceSum() }));
    entry.sum.add(resources);
  }
  return [...sums].flatMap(([{ id: frameworkId }, ofFramework]) =>
    ofFramework.map(({ role, sum }) => ({ frameworkId, role, resources: sum.total() })),
  );
}

function sumOf(items: Iterable<{ readonly resources: Resources }>): Resources {
  const sum = new ResourceSum();
  for (const { resources } of items) sum.add(resources);
  return sum.total();
}

/** The tasks and executors that hold resources of an agent. */
function holdersOn({ tasks, executors }: Agent): (Task | Executor)[] {
  const holders: (Task | Executor)[] = [];
  for (const task of tasks) if (!hasReleasedResources(task.state)) holders.push(task);
  for (const ofFramework of executors.values()) for (const executor of ofFramework.values()) holders.push(executor);
  return holders;
}

/** Resources used on all agents. */
export function usedInCluster({ frameworks }: MasterState): Resources {
  const sum = new ResourceSum();
  for (const framework of frameworks.values()) sum.add(usedOf(framework));
  return sum.total();
}

/** Total resources of several agents. */
export function totalOfAgents(agents: Iterable<Agent>): Resources {
  const sum = new ResourceSum();
  for (const { total } of agents) sum.add(total);
  return sum.total();
}

export function usedOnAgent(agent: Agent): Resources {
  return sumOf(holdersOn(agent));
}

export function usedOf(framework: Framework): Resources {
  let used = Resources.EMPTY;
  for (const sum of framework.counters.usedByRole.values()) used = used.plus(sum.total());
  return used;
}

/** Resources in the outstanding offers of an agent or framework. */
export function offeredOf(of: Agent | Framework): Resources {
  return of.offers.size + of.optimisticOffers.size === 0 ? Resources.EMPTY : sumOf(disjointOffersOf(of));
}
