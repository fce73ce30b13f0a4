/**
 * Measures the tasks of competing clients and the free resources of agents in one unit, the slot. Twin of
 * native/core/slots.
 *
 * At first a slot holds any one task. `refine` makes slots smaller, so that a large task takes several.
 */
import { type EngineRequest, needOf, NOT_FOR_TASKS } from './demand.js';
import { LotFlag } from './opcodes.js';
import type { EngineTables } from './tables.js';

function greatestCommonDivisor(a: number, b: number): number {
  return b > 0 ? greatestCommonDivisor(b, a % b) : a;
}

export class Slots {
  /** For each kind, the most that a task needs for one of its slots. */
  readonly size: Float64Array;
  /** The slots of the largest task. */
  mostPerTask = 1;
  /** The agents that `countFree` has counted. */
  readonly countedAgents: number[] = [];
  /** For each kind, the least that a task needs for one of its slots. */
  private readonly leastSize: Float64Array;
  /** Whether `refine` has found that the two sizes differ. */
  private hasShapes = false;
  /** A task takes a slot for each `unit` that it needs of this kind; -1: each task takes one slot. */
  private bottleneck = -1;
  private unit = 0;
  private competitors: readonly number[] = [];
  private readonly requests: EngineRequest[] = [];

  constructor(private readonly tables: EngineTables) {
    this.size = new Float64Array(tables.roles.kinds);
    this.leastSize = new Float64Array(tables.roles.kinds);
  }

  begin(competitors: readonly number[]): void {
    this.competitors = competitors;
    this.requests.length = 0;
    for (const client of competitors) {
      for (const request of this.tables.demands.of(client)) if (request.wanted > 0) this.requests.push(request);
    }

    this.bottleneck = -1;
    this.hasShapes = false;
    this.measure();
  }

  /** Counts the free slots that every competitor may use, until there are `enough`. */
  countFree(enough: number): number {
    const { agents, excluded, roles } = this.tables;
    let lacks = 0;
    const constraints = new Set(this.requests.map(({ constraint }) => constraint));
    for (const client of this.competitors) {
      lacks |= roles.clientLacks[client]!;
      constraints.add(roles.clientConstraint[client]!);
    }
    const exclusions = [...constraints].flatMap((constraint) => excluded[constraint] ?? []);

    let free = 0;
    this.countedAgents.length = 0;
    for (let agent = 0; agent < agents.capacity && free < enough; agent++) {
      if (!agents.stocked.has(agent) || !agents.hasAtLeast(agent, this.size)) continue;
      if ((agents.bars[agent]! & lacks) !== 0 || exclusions.some((set) => set.has(agent))) continue;

      const slots = this.isDeclined(agent) ? 0 : this.fitting(agent, this.size, LotFlag.RESERVED);
      if (slots > 0) this.countedAgents.push(agent);
      free += slots;
    }
    return free;
  }

  /** Sizes the slots by the scarcest kind. Returns the free slots of the `countedAgents` that need no mix. */
  refine(): number {
    this.bottleneck = this.findBottleneck();
    this.unit = 0;
    for (const request of this.requests) this.unit = greatestCommonDivisor(needOf(request, this.bottleneck), this.unit);
    this.measure();
    this.hasShapes = this.size.some((amount, k) => amount !== this.leastSize[k]);

    let free = 0;
    for (const agent of this.countedAgents) {
      if (!this.needsMix(agent)) free += this.fitting(agent, this.size, LotFlag.RESERVED);
    }
    return free;
  }

  perTask(request: EngineRequest): number {
    return this.bottleneck < 0 ? 1 : needOf(request, this.bottleneck) / this.unit;
  }

  /** The free slots of an agent, including reserved ones. */
  on(agent: number): number {
    return this.fitting(agent, this.size, 0);
  }

  /** The slots that the least demanding tasks could fill on an agent. */
  atMostOn(agent: number): number {
    return this.fitting(agent, this.leastSize, 0);
  }

  /** Whether the tasks of one request could exhaust a kind on the agent, and strand slots that others could fill. */
  needsMix(agent: number): boolean {
    return this.hasShapes && this.on(agent) < this.atMostOn(agent);
  }

  private measure(): void {
    const { leastSize, size } = this;
    size.fill(0);
    leastSize.fill(Infinity);
    this.mostPerTask = 1;

    for (const request of this.requests) {
      const slots = this.perTask(request);
      this.mostPerTask = Math.max(this.mostPerTask, slots);
      for (let k = 0; k < size.length; k++) {
        const need = needOf(request, k) / slots;
        size[k] = Math.max(size[k]!, need);
        leastSize[k] = Math.min(leastSize[k]!, need);
      }
    }
  }

  /** The scarcest scalar that all tasks need; -1 if there is none. The numbering of kinds never breaks a tie. */
  private findBottleneck(): number {
    const { agents, forest } = this.tables;
    let bottleneck = -1;
    let leastSupply = Infinity;
    let leastNeed = Infinity;

    for (let k = 0; k < agents.kinds; k++) {
      if (this.leastSize[k] === 0 || forest.totals[k]! <= 0) continue;

      const need = this.leastSize[k]! + this.size[k]!;
      const supply = agents.headroom[k]! / need;
      if (supply > leastSupply || (supply === leastSupply && need > leastNeed)) continue;

      bottleneck = supply === leastSupply && need === leastNeed ? -1 : k;
      leastSupply = supply;
      leastNeed = need;
    }
    return bottleneck;
  }

  /** Whether a competitor has an offer filter on the agent. */
  private isDeclined(agent: number): boolean {
    const { refusals } = this.tables;
    for (let place = 0; place < refusals.count(agent); place++) {
      for (const client of this.competitors) if (refusals.isRefusedBy(agent, place, client)) return true;
    }
    return false;
  }

  /** How often `size` fits on an agent, without the lots that have one of the `ignored` flags. */
  private fitting(agent: number, size: Float64Array, ignored: number): number {
    const { agents } = this.tables;
    let times = Infinity;
    for (let k = 0; k < agents.kinds; k++) {
      if (size[k] === 0) continue;

      times = Math.min(times, agents.amountWithout(agent, k, NOT_FOR_TASKS | ignored) / size[k]!);
    }
    return Math.floor(times);
  }
}
