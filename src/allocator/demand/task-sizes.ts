/**
 * Compares resources with the task sizes of one demand. That happens for each offer and each launch, so amounts are
 * kept in one reused list, and not in a new map each time.
 */
import type { Resources } from '../../resources/resources.js';
import { amountFor, amountOf, isPlain } from '../../resources/task-resources.js';
import type { ConstrainedAgent } from '../filters/offer-constraints.js';
import type { Need } from '../program/program.js';

type Agent = ConstrainedAgent & { readonly id: string };

export interface SizedRequest {
  readonly needs: readonly Need[];
  readonly excludes: ((agent: Agent) => boolean) | null;
}

/** What a task needs of the resource in one column. */
interface ColumnNeed {
  readonly column: number;
  readonly amount: number;
}

/** The column for all resource names that no request has. */
const OTHER = 0;

/** How many tasks of a request fit into these resources. */
export function roomIn(offered: Resources, { needs }: SizedRequest): number {
  let tasks = Infinity;
  for (const { name, amountMilli } of needs)
    tasks = Math.min(tasks, Math.floor(amountFor(offered, name) / amountMilli));
  return tasks;
}

export class TaskSizes<Request extends SizedRequest> {
  private readonly columns = new Map<string, number>();
  /** By request. */
  private readonly needs: readonly (readonly ColumnNeed[])[];
  private readonly noTasks: readonly number[];
  /** By column: what is left of the resources of the latest call. */
  private readonly left: number[] = [0];
  /** The indices of the requests by the sum of their amounts; null until it is needed. */
  private bySum: Map<number, number[]> | null = null;

  constructor(private readonly demand: readonly Request[]) {
    this.noTasks = demand.map(() => 0);
    this.needs = demand.map(({ needs }) => {
      return needs.map(({ name, amountMilli }) => ({ column: this.columnFor(name), amount: amountMilli }));
    });
  }

  /**
   * Fits tasks into resources, request by request: as many as fit, up to a limit, unless the request excludes the agent.
   * Returns the tasks by request.
   */
  take(resources: Resources, agent: Agent | undefined, limitOf: (request: Request) => number): number[] {
    const taken = this.noTasks.slice();
    this.load(resources);

    for (let index = 0; index < taken.length; index++) {
      const request = this.demand[index]!;
      const tasks = this.fitting(index, limitOf(request));
      if (tasks === 0 || (agent !== undefined && request.excludes?.(agent) === true)) continue;

      taken[index] = tasks;
      this.subtract(index, tasks);
    }
    return taken;
  }

  /** The indices of the requests whose tasks have exactly the amounts of these resources. */
  sizedAs(resources: Resources): number[] {
    this.load(resources);
    return this.sizedAsLeft();
  }

  /** The indices of the requests with the size of this one, including itself. */
  alike(index: number): number[] {
    this.clear();
    this.subtract(index, -1);
    return this.sizedAsLeft();
  }

  /** Whether all these requests have the same size. */
  areEqual(indices: readonly number[]): boolean {
    const alike = indices.length === 0 ? [] : this.alike(indices[0]!);
    return indices.every((index) => alike.includes(index));
  }

  private sizedAsLeft(): number[] {
    const { needs, left } = this;
    this.bySum ??= Map.groupBy(needs.keys(), (index) => needs[index]!.reduce((sum, { amount }) => sum + amount, 0));

    const candidates = this.bySum.get(left.reduce((sum, amount) => sum + amount)) ?? [];
    return candidates.filter((index) => needs[index]!.every(({ column, amount }) => left[column] === amount));
  }

  private columnFor(name: string): number {
    if (!this.columns.has(name)) this.columns.set(name, this.left.push(0) - 1);
    return this.columns.get(name)!;
  }

  private clear(): void {
    for (let column = 0; column < this.left.length; column++) this.left[column] = 0;
  }

  /** Sets `left` to the amounts that tasks can use, as `amountsFor` counts them. */
  private load({ lots }: Resources): void {
    this.clear();
    for (const lot of lots) {
      if (isPlain(lot)) this.left[this.columns.get(lot.descriptor.name) ?? OTHER]! += amountOf(lot);
    }
  }

  private fitting(index: number, limit: number): number {
    if (limit <= 0) return 0;

    let tasks = limit;
    for (const { column, amount } of this.needs[index]!) {
      tasks = Math.min(tasks, Math.floor(this.left[column]! / amount));
    }
    return tasks;
  }

  private subtract(index: number, tasks: number): void {
    for (const { column, amount } of this.needs[index]!) this.left[column]! -= tasks * amount;
  }
}
