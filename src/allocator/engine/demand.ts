/**
 * Stated demand: the tasks that clients wait for, and the part of an offer into which they fit. Twin of
 * native/core/demand.
 */
import type { AgentSet } from './agent-set.js';
import type { EngineLot } from './agent-table.js';
import { LotFlag } from './opcodes.js';

/** Equal tasks that a client waits for. */
export interface EngineRequest {
  /** Index of a set of excluded agents; -1: none. */
  readonly constraint: number;
  /** What one task needs. */
  readonly entries: readonly { readonly kind: number; readonly amount: number }[];
  /** Tasks still to be offered. */
  wanted: number;
  /** In a dry run, the tasks that it has booked; then those of the next grant. Otherwise 0. */
  portion: number;
  /** The wanted tasks that DRF gives the request on whichever agents; valid while the supply is short. */
  allowance: number;
}

/** What one task of the request needs of a kind. */
export function needOf({ entries }: EngineRequest, kind: number): number {
  let need = 0;
  for (const entry of entries) if (entry.kind === kind && entry.amount > need) need = entry.amount;
  return need;
}

/**
 * The tasks to which an offer is cut: all that fit, the next step of a division, that of a matching, or the portions
 * that a dry run has found.
 */
export type CutMode = 'all' | 'step' | 'match' | 'portion';

/** A step of a matching takes one task, and one more for each so many that its request has got. */
const SINGLE_MATCHES = 256;

/**
 * A step of a division takes one task, and one more for each so many that still fit. That bounds the work for tiny
 * tasks; the last steps, which decide the shares, are single tasks.
 */
const SINGLE_STEPS = 4096;

/** Lots that are not interchangeable with plain amounts, or cannot be divided. */
export const NOT_FOR_TASKS = LotFlag.REVOCABLE | LotFlag.SHARED | LotFlag.INDIVISIBLE | LotFlag.SPECIAL;

const NO_REQUESTS: readonly EngineRequest[] = [];

export class DemandTable {
  private readonly requests: (readonly EngineRequest[] | undefined)[] = [];
  /** Number of clients that state a demand. */
  count = 0;
  /** Clients whose demand is a gang. A part of its tasks is of no use, so it is not divided. */
  private readonly gangs = new Set<number>();
  /** Clients that have declined an offer for their demand, and have got none since. */
  readonly declined = new Set<number>();

  states(client: number): boolean {
    return this.requests[client] !== undefined;
  }

  of(client: number): readonly EngineRequest[] {
    return this.requests[client] ?? NO_REQUESTS;
  }

  /** Undefined: the client states nothing. */
  set(client: number, requests: readonly EngineRequest[] | undefined): void {
    if (this.states(client)) this.count--;
    if (requests !== undefined) this.count++;
    while (this.requests.length < client) this.requests.push(undefined);
    this.requests[client] = requests;
    this.gangs.delete(client);
  }

  /** Marks the current demand of the client as a gang. */
  markGang(client: number): void {
    if (this.states(client)) this.gangs.add(client);
  }

  /** Whether the client's demand can be served task by task. */
  isDivisible(client: number): boolean {
    return this.states(client) && !this.gangs.has(client);
  }

  /** The wanted tasks of all requests of the client. */
  wantedBy(client: number): number {
    let tasks = 0;
    for (const { wanted } of this.of(client)) tasks += wanted;
    return tasks;
  }

  /** Whether the client waits for anything; true if it states nothing. */
  isWaiting(client: number): boolean {
    const requests = this.requests[client];
    if (requests === undefined) return true;
    for (const { wanted } of requests) if (wanted > 0) return true;
    return false;
  }

  /** Whether the client waits for a task that needs this kind; true if it states nothing. */
  takes(client: number, kind: number): boolean {
    if (!this.states(client)) return true;
    return this.of(client).some(({ wanted, entries }) => wanted > 0 && entries.some((entry) => entry.kind === kind));
  }

  /** Reduces `least` to what the wanted tasks of the client need at least; `isFirst`: starts it. */
  keepLeast(client: number, least: Float64Array, isFirst: boolean): void {
    if (!this.states(client)) return void least.fill(0);

    let isStart = isFirst;
    for (const request of this.of(client)) {
      if (request.wanted <= 0) continue;
      for (let k = 0; k < least.length; k++) {
        const needed = needOf(request, k);
        if (isStart || needed < least[k]!) least[k] = needed;
      }
      isStart = false;
    }
  }

  /** Whether the client waits for different tasks, so that a smaller offer may contain others. */
  isMixed(client: number): boolean {
    let waiting = 0;
    for (const { wanted } of this.of(client)) if (wanted > 0) waiting++;
    return waiting > 1;
  }
}

/** Cuts shaped offers to the tasks that fit into them. */
export class TaskCut {
  /** The number of tasks in the last cut, for each of `count` requests. */
  tasks = new Float64Array(16);
  count = 0;
  /** Whether a step takes all that fits of an allowance, instead of one task. */
  usesAllowances = false;
  /** The request that takes a step of a matching. */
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
   * Fills `tasks`, and reduces the offer (plain amounts, and an amount for each lot) to what they need; false if none
   * fits.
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
      // Ranges and sets are offered whole. A step counts their items, since the unused ones return for other clients.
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

  /** Counts the tasks that fit, request by request, and what they need. */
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
