/**
 * Measures the tasks of competing clients and the free resources of agents in one unit, the slot. Twin of
 * native/core/slots.
 *
 * At first a slot holds any one task. `refine` makes slots smaller, so that a large task takes several.
 */
import { type EngineRequest, needOf, NOT_FOR_TASKS } from './demand.js';
import { LotFlag } from './opcodes.js';
import type { EngineTables } from './tables.js';

/** With fewer competitors, or room for fewer of the largest tasks, a pair saves few offers and leaves larger gaps. */
const MIN_PAIRED_CLIENTS = 4;
const MIN_PAIRED_TASKS = 4;

function greatestCommonDivisor(a: number, b: number): number {
  return b > 0 ? greatestCommonDivisor(b, a % b) : a;
}

/** The free slots of one agent. */
export class Space {
  /** The slots that the most demanding tasks could fill, and those that the least demanding ones could. */
  atLeast = 0;
  atMost = 0;
  /**
   * The requests that must share the agent so that no slots are stranded. A kind is tight if some tasks would exhaust
   * it before the slots. A pair of requests can balance one tight kind.
   */
  mix: 'none' | 'pair' | 'all' = 'none';
  /** Valid for a pair. */
  tightKind = 0;
  tightAmount = 0;
}

export class Slots {
  /** The result of the last `read`. */
  readonly space = new Space();
  /** For each kind, the most that a task needs for one of its slots. */
  readonly size: Float64Array;
  /** The slots of the largest task. */
  mostPerTask = 1;
  /** The agents that `countFree` has counted. */
  readonly pool: number[] = [];
  /** For each kind, the least that a task needs for one of its slots. */
  private readonly leastSize: Float64Array;
  /** Whether `refine` has found that the two sizes differ. */
  private hasShapes = false;
  /** A task takes a slot for each `unit` that it needs of this kind; -1: each task takes one slot. */
  private bottleneck = -1;
  private unit = 0;
  private competitors: readonly number[] = [];
  private readonly requests: EngineRequest[] = [];
  /** What tasks can use of the agent that was read last. */
  private readonly amounts: Float64Array;

  constructor(private readonly tables: EngineTables) {
    this.size = new Float64Array(tables.roles.kinds);
    this.leastSize = new Float64Array(tables.roles.kinds);
    this.amounts = new Float64Array(tables.roles.kinds);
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
    this.pool.length = 0;
    for (let agent = 0; agent < agents.capacity && free < enough; agent++) {
      if (!agents.stocked.has(agent) || !agents.hasAtLeast(agent, this.size)) continue;
      if ((agents.bars[agent]! & lacks) !== 0 || exclusions.some((set) => set.has(agent))) continue;
      if (this.isDeclined(agent)) continue;

      this.readAmounts(agent, LotFlag.RESERVED);
      const slots = this.fitting(this.size);
      if (slots > 0) this.pool.push(agent);
      free += slots;
    }
    return free;
  }

  /** Sizes the slots by the scarcest kind. */
  refine(): void {
    this.bottleneck = this.findBottleneck();
    this.unit = 0;
    for (const request of this.requests) this.unit = greatestCommonDivisor(needOf(request, this.bottleneck), this.unit);
    this.measure();
    this.hasShapes = this.size.some((amount, k) => amount !== this.leastSize[k]);
  }

  perTask(request: EngineRequest): number {
    return this.bottleneck < 0 ? 1 : needOf(request, this.bottleneck) / this.unit;
  }

  /** Measures an agent, without the lots that have one of the `ignored` flags. */
  read(agent: number, ignored = 0): Space {
    const { amounts, size, space } = this;
    const hasReservations = this.readAmounts(agent, ignored);
    space.atLeast = this.fitting(size);
    space.atMost = this.fitting(this.leastSize);
    space.mix = 'none';
    if (!this.hasShapes || space.atLeast === space.atMost) return space;

    let tightKinds = 0;
    for (let k = 0; k < size.length; k++) {
      if (size[k] === 0 || amounts[k]! / size[k]! >= space.atMost) continue;
      tightKinds++;
      space.tightKind = k;
      space.tightAmount = amounts[k]!;
    }

    const canPair = tightKinds === 1 && this.bottleneck >= 0 && !hasReservations;
    const pays = this.competitors.length >= MIN_PAIRED_CLIENTS && space.atLeast >= MIN_PAIRED_TASKS * this.mostPerTask;
    space.mix = canPair && pays ? 'pair' : 'all';
    return space;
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
    for (let refusal = refusals.latest(agent); refusal >= 0; refusal = refusals.previous[refusal]!) {
      for (const client of this.competitors) if (refusals.isRefusedBy(refusal, client)) return true;
    }
    return false;
  }

  /** Fills `amounts`. Returns whether the agent has reservations of a kind that the tasks need. */
  private readAmounts(agent: number, ignored: number): boolean {
    const { kinds, lots, plain } = this.tables.agents;
    for (let k = 0; k < kinds; k++) this.amounts[k] = plain[agent * kinds + k]!;

    let hasReservations = false;
    for (const { amount, flags, kind } of lots[agent]!) {
      if (amount <= 0 || this.size[kind] === 0 || (flags & NOT_FOR_TASKS) !== 0) continue;
      if ((flags & LotFlag.RESERVED) !== 0) hasReservations = true;
      if ((flags & ignored) === 0) this.amounts[kind]! += amount;
    }
    return hasReservations;
  }

  /** How often `size` fits into `amounts`. */
  private fitting(size: Float64Array): number {
    let times = Infinity;
    for (let k = 0; k < size.length; k++) if (size[k]! > 0) times = Math.min(times, this.amounts[k]! / size[k]!);
    return Math.floor(times);
  }
}
