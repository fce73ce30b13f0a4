/** The common unit of competing tasks and free resources. */
import type { Resources } from '../../src/resources/resources.js';
import type { Amounts } from './amounts.js';
import { countMilli } from './chop.js';
import { isForTasks, type OracleRequest } from './demand.js';

const gcd = (a: number, b: number): number => (b === 0 ? a : gcd(b, a % b));

/** The only resource of an agent that some tasks would exhaust before the agent's slots. */
export interface Tight {
  readonly name: string;
  readonly amount: number;
  readonly slots: number;
}

function amountIn({ lots }: Resources, name: string): number {
  const usable = lots.filter((lot) => isForTasks(lot) && lot.descriptor.name === name);
  return usable.reduce((sum, lot) => sum + countMilli(lot), 0);
}

function fitting(size: Amounts, resources: Resources): number {
  const counts = [...size].map(([name, amount]) => (amount === 0 ? Infinity : amountIn(resources, name) / amount));
  return Math.floor(Math.min(...counts));
}

export class Slots {
  private isRefined = false;
  private bottleneck: string | null = null;
  private unit = 1;

  constructor(
    private readonly requests: readonly OracleRequest[],
    private readonly clients: number,
  ) {}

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
    if (first !== undefined && (second === undefined || compare(first, second) < 0)) {
      this.bottleneck = first;
      this.unit = this.requests.map(({ resources }) => resources.get(first)!).reduce(gcd);
    }
    this.isRefined = true;
  }

  perTask(request: OracleRequest): number {
    const { bottleneck } = this;
    return bottleneck === null ? 1 : request.resources.get(bottleneck)! / this.unit;
  }

  atLeastIn(resources: Resources): number {
    return fitting(this.size, resources);
  }

  atMostIn(resources: Resources): number {
    return fitting(this.needsPerSlot(Math.min), resources);
  }

  needsMix(available: Resources): boolean {
    return this.isRefined && this.atLeastIn(available) < this.atMostIn(available);
  }

  /** Null unless a pair of requests is to fill these resources. */
  tightIn(available: Resources): Tight | null {
    if (this.bottleneck === null || this.clients < 4 || this.atLeastIn(available) < 4 * this.mostPerTask) return null;

    const { size } = this;
    const names = [...size.keys()];
    if (names.some((one) => amountIn(available.unreserved(), one) < amountIn(available, one))) return null;

    const slots = this.atMostIn(available);
    const [name, other] = names.filter((one) => amountIn(available, one) / size.get(one)! < slots);
    return name === undefined || other !== undefined ? null : { name, amount: amountIn(available, name), slots };
  }

  /** The slots that a visit is expected to fill. */
  expectedIn(available: Resources): number {
    return this.tightIn(available)?.slots ?? this.atLeastIn(available);
  }

  private needsPerSlot(choose: (...needs: number[]) => number): Amounts {
    const { requests } = this;
    const names = new Set(requests.flatMap(({ resources }) => [...resources.keys()]));
    const needs = (name: string): number[] => requests.map((one) => (one.resources.get(name) ?? 0) / this.perTask(one));
    return new Map([...names].map((name) => [name, choose(...needs(name))]));
  }
}
