/**
 * Measures the tasks of competing clients and the free resources of agents in one unit, the slot. Twin of
 * native/core/slots.
 *
 * At first, a slot is large enough for any one task. `refine` then makes slots smaller, so that a large task takes
 * several.
 */
import { NOT_FOR_TASKS } from './demand.js';
import { type EngineRequest, needOf } from './request.js';
import { LotFlag } from './opcodes.js';
import type { EngineTables } from './tables.js';

function greatestCommonDivisor(a: number, b: number): number {
  return b > 0 ? greatestCommonDivisor(b, a % b) : a;
}

export class Slots {
  /** The size of a slot: for each kind, the largest amount that any task needs per slot. */
  readonly size: Float64Array;
  /** The number of slots that the largest task takes. */
  mostPerTask = 1;
  /** The agents on which `countFree` has found free slots. */
  readonly countedAgents: number[] = [];
  /** For each kind, the smallest amount that any task needs per slot. */
  private readonly leastSize: Float64Array;
  /**
   * Whether the tasks need the kinds in different proportions, so that the largest and the smallest size of a slot
   * differ. `refine` sets it.
   */
  private hasShapes = false;
  /**
   * The kind that defines the slots: a task takes one slot for each `unit` that it needs of this kind. If it is -1,
   * each task takes one slot.
   */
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

  /** Counts the free slots that every competitor may use. It stops when it has found `enough`. */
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

  /**
   * Resizes the slots by the scarcest kind. Returns the free slots of the `countedAgents`, without the agents for which
   * `needsMix` is true.
   */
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

  /** The number of free slots on an agent, including those in reserved resources. */
  on(agent: number): number {
    return this.fitting(agent, this.size, 0);
  }

  /** The number of slots that the tasks with the smallest needs could fill on an agent. */
  atMostOn(agent: number): number {
    return this.fitting(agent, this.leastSize, 0);
  }

  /**
   * Whether the agent needs a mix of tasks: those of one request alone could use up a kind, and leave slots unused that
   * other tasks could fill.
   */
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

  /**
   * The scarcest scalar kind that all tasks need; -1 if there is none. If two kinds are equally scarce and are needed
   * in equal amounts, the result is also -1, so that it never depends on how kinds are numbered.
   */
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

  /** How many times `size` fits on an agent. Lots that have one of the `ignored` flags do not count. */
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
