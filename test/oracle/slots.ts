/** The common unit of competing tasks and free resources. */
import type { Resources } from '../../src/resources/resources.js';
import type { OracleAgent } from './agent.js';
import type { Amounts } from './amounts.js';
import { countMilli } from './chop.js';
import { isForTasks, type OracleRequest } from './demand.js';

const gcd = (a: number, b: number): number => (b === 0 ? a : gcd(b, a % b));

function fitting(size: Amounts, { lots }: Resources): number {
  const counts = [...size].map(([name, amount]) => {
    const usable = lots.filter((lot) => isForTasks(lot) && lot.descriptor.name === name);
    return amount === 0 ? Infinity : usable.reduce((sum, lot) => sum + countMilli(lot), 0) / amount;
  });
  return Math.floor(Math.min(...counts));
}

export class Slots {
  private isRefined = false;
  private bottleneck: string | null = null;

  constructor(private readonly requests: readonly OracleRequest[]) {}

  get size(): Amounts {
    return this.needsPerSlot(Math.max);
  }

  get mostPerTask(): number {
    return Math.max(...this.requests.map((request) => this.perTask(request)));
  }

  /** Makes the slots units of the scarcest scalar that all tasks need, unless two are alike. */
  refine(scalars: readonly string[], free: Amounts): void {
    const least = this.needsPerSlot(Math.min);
    const need = (name: string): number => least.get(name)! + this.size.get(name)!;
    const supply = (name: string): number => (free.get(name) ?? 0) / need(name);
    const compare = (a: string, b: string): number => supply(a) - supply(b) || need(a) - need(b);

    const [first, second] = scalars.filter((name) => (least.get(name) ?? 0) > 0).sort(compare);
    if (first !== undefined && (second === undefined || compare(first, second) < 0)) this.bottleneck = first;
    this.isRefined = true;
  }

  perTask(request: OracleRequest): number {
    const { bottleneck } = this;
    if (bottleneck === null) return 1;

    const unit = this.requests.map(({ resources }) => resources.get(bottleneck)!).reduce(gcd);
    return request.resources.get(bottleneck)! / unit;
  }

  atLeastIn(resources: Resources): number {
    return fitting(this.size, resources);
  }

  atMostIn(resources: Resources): number {
    return fitting(this.needsPerSlot(Math.min), resources);
  }

  needsMix({ available }: OracleAgent): boolean {
    return this.isRefined && this.atLeastIn(available) < this.atMostIn(available);
  }

  private needsPerSlot(choose: (...needs: number[]) => number): Amounts {
    const { requests } = this;
    const names = new Set(requests.flatMap(({ resources }) => [...resources.keys()]));
    const needs = (name: string): number[] => requests.map((one) => (one.resources.get(name) ?? 0) / this.perTask(one));
    return new Map([...names].map((name) => [name, choose(...needs(name))]));
  }
}
