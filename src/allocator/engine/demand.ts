/**
 * Stated demand: the tasks that clients wait for, and the part of an offer into which they fit. Twin of
 * native/core/demand.
 */
import type { AgentSet } from './agent-set.js';
import type { EngineLot } from './agent-table.js';
import { grown } from './grown.js';
import { LotFlag } from './opcodes.js';
import { type EngineRequest, needOf } from './request.js';

/**
 * Selects the tasks to which an offer is cut: all tasks that fit, the next step of a division, the next step of a
 * matching, or the portions that a dry run has found.
 */
export type CutMode = 'all' | 'step' | 'match' | 'portion';

/** A step of a matching takes one task, plus one for every `SINGLE_MATCHES` tasks in the request's portion. */
const SINGLE_MATCHES = 256;

/**
 * A step of a division takes one task for every `SINGLE_STEPS` tasks that still fit, rounded up. This bounds the work
 * for tiny tasks. The last steps, which decide the shares, are still single tasks.
 */
const SINGLE_STEPS = 4096;

/**
 * Stated tasks do not use lots with these flags, because such lots cannot replace plain amounts or cannot be divided.
 */
export const NOT_FOR_TASKS = LotFlag.REVOCABLE | LotFlag.SHARED | LotFlag.INDIVISIBLE | LotFlag.SPECIAL;

const NO_REQUESTS: readonly EngineRequest[] = [];

export class DemandTable {
  private readonly requests: (readonly EngineRequest[] | undefined)[] = [];
  /** Number of clients that state a demand. */
  count = 0;
  /** The clients whose demand is a gang. Such a demand is never divided, because a gang needs all its tasks at once. */
  private readonly gangs = new Set<number>();
  /** Clients that have declined an offer for their demand, and have got none since. */
  readonly declined = new Set<number>();
  /** For each client that states a demand, and each kind: the least that a waiting task needs. */
  least = new Float64Array(0);

  constructor(private readonly kinds: number) {}

  states(client: number): boolean {
    return this.requests[client] !== undefined;
  }

  of(client: number): readonly EngineRequest[] {
    return this.requests[client] ?? NO_REQUESTS;
  }

  /** Replaces the client's stated demand. `undefined` means that the client states no demand. */
  set(client: number, requests: readonly EngineRequest[] | undefined): void {
    if (this.states(client)) this.count--;
    if (requests !== undefined) this.count++;
    while (this.requests.length < client) this.requests.push(undefined);
    this.requests[client] = requests;
    this.gangs.delete(client);
    this.findLeast(client);
  }

  /** Updates `least`. Call it when the wanted tasks of the client have changed. */
  findLeast(client: number): void {
    const { kinds } = this;
    const at = client * kinds;
    if (at + kinds > this.least.length) this.least = grown(Float64Array, this.least, 2 * (at + kinds));

    for (let k = 0; k < kinds; k++) {
      let least = Infinity;
      for (const request of this.of(client)) if (request.wanted > 0) least = Math.min(least, needOf(request, k));
      this.least[at + k] = least;
    }
  }

  /** Marks the current demand of the client as a gang. */
  markGang(client: number): void {
    if (this.states(client)) this.gangs.add(client);
  }

  /** Whether the client's demand can be served task by task. */
  isDivisible(client: number): boolean {
    return this.states(client) && !this.gangs.has(client);
  }

  /** The number of tasks that the client waits for, over all its requests. */
  wantedBy(client: number): number {
    let tasks = 0;
    for (const { wanted } of this.of(client)) tasks += wanted;
    return tasks;
  }

  /** Whether the client waits for any task. A client that states no demand always counts as waiting. */
  isWaiting(client: number): boolean {
    const requests = this.requests[client];
    if (requests === undefined) return true;
    for (const { wanted } of requests) if (wanted > 0) return true;
    return false;
  }

  /** Whether the client waits for a task that needs this kind. Always true for a client that states no demand. */
  takes(client: number, kind: number): boolean {
    if (!this.states(client)) return true;
    return this.of(client).some(({ wanted, entries }) => wanted > 0 && entries.some((entry) => entry.kind === kind));
  }

  /**
   * Lowers each amount in `least` to the smallest amount that a waiting task of the client needs. If `isFirst` is true,
   * the old contents of `least` are ignored.
   */
  keepLeast(client: number, least: Float64Array, isFirst: boolean): void {
    if (!this.states(client)) return void least.fill(0);

    for (let k = 0; k < this.kinds; k++) {
      const own = this.least[client * this.kinds + k]!;
      if (isFirst || own < least[k]!) least[k] = own;
    }
  }

  /**
   * Whether the client waits for tasks of several requests. A smaller offer may then contain other tasks than a larger
   * one.
   */
  isMixed(client: number): boolean {
    let waiting = 0;
    for (const { wanted } of this.of(client)) if (wanted > 0) waiting++;
    return waiting > 1;
  }
}

/** Reduces a shaped offer to the resources that the tasks which fit into it need. */
export class TaskCut {
  /** For each of the first `count` requests, the number of its tasks in the last cut. */
  tasks = new Float64Array(16);
  count = 0;
  /** Whether a step of a division takes all tasks of an allowance that fit, instead of a single task. */
  usesAllowances = false;
  /** The request for which the current step of a matching is cut. */
  matched: EngineRequest | null = null;
  private readonly left: Float64Array;
  private readonly needed: Float64Array;

  constructor(
    private readonly kinds: number,
    private readonly excluded: readonly AgentSet[],
  ) {
    this.left = new Float64Array(kinds);
    this.needed = new Float64Array(kinds);
  }

  /**
   * Counts the tasks that fit into the offer in `tasks`, and reduces the offer to what these tasks need. The offer
   * consists of plain amounts and an amount for each lot. Returns false if no task fits.
   */
  cut(
    agent: number,
    agentLots: readonly EngineLot[],
    plain: Float64Array,
    lots: Float64Array,
    requests: readonly EngineRequest[],
    mode: CutMode,
  ): boolean {
    const { left, needed } = this;
    for (let k = 0; k < this.kinds; k++) {
      left[k] = plain[k]!;
      needed[k] = 0;
    }
    for (let l = 0; l < agentLots.length; l++) {
      const lot = agentLots[l]!;
      if ((lot.flags & NOT_FOR_TASKS) !== 0) lots[l] = 0;
      left[lot.kind]! += lots[l]!;
    }
    if (!this.countTasks(agent, requests, mode)) return false;
    for (let l = 0; l < agentLots.length; l++) {
      const { kind, flags } = agentLots[l]!;
      // Ranges and sets are offered whole. But a step of a dry run takes only the items that it needs, because the
      // unused items will return and serve other clients.
      const isCounted = mode === 'step' || mode === 'match' || (flags & LotFlag.NON_SCALAR) === 0;
      if (needed[kind]! <= 0) lots[l] = 0;
      else if (isCounted && lots[l]! > needed[kind]!) lots[l] = needed[kind]!;
      needed[kind]! -= lots[l]!;
    }
    for (let k = 0; k < this.kinds; k++) {
      if (needed[k]! <= 0) plain[k] = 0;
      else if (plain[k]! > needed[k]!) plain[k] = needed[k]!;
    }
    return true;
  }

  /** Counts the tasks that fit, request by request, and adds up what they need. Returns whether any task fits. */
  private countTasks(agent: number, requests: readonly EngineRequest[], mode: CutMode): boolean {
    const { left, needed } = this;
    let any = false;
    this.count = 0;
    if (requests.length > this.tasks.length) this.tasks = new Float64Array(2 * requests.length);
    for (const request of requests) {
      const { constraint, entries } = request;
      let fitting = this.mostTasks(request, mode);
      if (entries.length === 0 || this.isExcluded(constraint, agent) || (mode === 'step' && any)) fitting = 0;
      for (const { kind, amount } of entries) {
        if (!(fitting > 0)) break;
        const most = Math.floor(left[kind]! / amount);
        if (most < fitting) fitting = most;
      }
      if (!(fitting > 0)) fitting = 0;
      if (mode === 'step' && !this.usesAllowances) fitting = Math.ceil(fitting / SINGLE_STEPS);
      this.tasks[this.count++] = fitting;
      if (fitting === 0) continue;
      any = true;
      for (const { kind, amount } of entries) {
        left[kind]! -= fitting * amount;
        needed[kind]! += fitting * amount;
      }
    }
    return any;
  }

  private mostTasks(request: EngineRequest, mode: CutMode): number {
    const { allowance, portion, wanted } = request;
    if (mode === 'portion') return portion;
    if (mode !== 'match') return (this.usesAllowances ? allowance : wanted) - portion;
    return request === this.matched ? Math.min(wanted - portion, 1 + Math.floor(portion / SINGLE_MATCHES)) : 0;
  }

  private isExcluded(constraint: number, agent: number): boolean {
    return constraint >= 0 && this.excluded[constraint]?.has(agent) === true;
  }
}
