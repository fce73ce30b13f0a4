/** Resources used by running tasks and executors, computed on demand. */
import { isTerminal, type TaskState } from '../../protocol/messages/task.js';
import type { FrameworkId } from '../../protocol/schema/schema.js';
import type { Descriptor } from '../../resources/descriptor.js';
import { type Lot, scalarLot } from '../../resources/lot.js';
import { Resources } from '../../resources/resources.js';
import type { Agent, Executor, Framework, Task } from './state.js';

/** Whether a task in this state no longer holds resources. */
export function hasReleasedResources(state: TaskState): boolean {
  return isTerminal(state) || state === 'TASK_UNREACHABLE';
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

/** What a framework holds on an agent in a role, in the allocator's format. */
interface Allocation {
  readonly frameworkId: FrameworkId;
  readonly role: string;
  readonly resources: Resources;
}

/** Resources used on an agent: one entry for each framework and role. */
export function allocationsOf(agent: Agent): readonly Allocation[] {
  const sums = new Map<Framework, { readonly role: string; readonly sum: ResourceSum }[]>();
  for (const { framework, role, resources } of itemsOn([agent])) {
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

/** A sum of many resources: plain scalars are added directly, all others are merged at the end. */
export class ResourceSum {
  private readonly amounts = new Map<Descriptor, number>();
  private readonly others: Lot[] = [];

  add({ lots }: Resources): void {
    for (const lot of lots) {
      const { descriptor } = lot;
      if (descriptor.plain) this.amounts.set(descriptor, (this.amounts.get(descriptor) ?? 0) + lot.amountMilli);
      else this.others.push(lot);
    }
  }

  total(): Resources {
    const amounts = [...this.amounts].map(([descriptor, milli]) => scalarLot(descriptor, milli));
    return Resources.of([...amounts, ...this.others]);
  }
}

function sumOf(items: Iterable<{ readonly resources: Resources }>): Resources {
  const sum = new ResourceSum();
  for (const { resources } of items) sum.add(resources);
  return sum.total();
}

/** Tasks that hold resources. */
function* holdingTasks(tasks: Iterable<Task>): Generator<Task> {
  for (const task of tasks) if (!hasReleasedResources(task.state)) yield task;
}

/** Resources used on several agents. */
export function usedOnAgents(agents: readonly Agent[]): Resources {
  return sumOf(itemsOn(agents));
}

function* itemsOn(agents: readonly Agent[]): Generator<Task | Executor> {
  for (const { tasks, executors } of agents) {
    yield* holdingTasks(tasks);
    for (const ofFramework of executors.values()) yield* ofFramework.values();
  }
}

/** Total resources of several agents. */
export function totalOfAgents(agents: Iterable<Agent>): Resources {
  const sum = new ResourceSum();
  for (const { total } of agents) sum.add(total);
  return sum.total();
}

export function usedOnAgent(agent: Agent): Resources {
  return usedOnAgents([agent]);
}

export function usedOf(framework: Framework): Resources {
  return sumOf([...holdingTasks(framework.tasks.values()), ...framework.executors]);
}

/** Resources in the outstanding offers of an agent or framework. */
export function offeredOf(of: Agent | Framework): Resources {
  return sumOf(of.offers);
}
