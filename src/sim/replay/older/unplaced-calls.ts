/**
 * An ACCEPT that only changes reservations or volumes names no agent. Such a call waits here until an agent turns out
 * to have its result. That is added to the evidence, so that the next replay performs the call at its time.
 */
import type { MasterEffect } from '../../../master/core/events.js';
import { convertAgent, readOperation } from '../../../master/core/operations/resource-operations.js';
import type { Agent, MasterState } from '../../../master/core/state.js';
import type { OperationMessage } from '../../../protocol/messages/offer.js';
import type { Conversion } from '../../../resources/operations.js';
import type { Resources } from '../../../resources/resources.js';
import type { Evidence } from './evidence.js';
import { combine, conversionsIn, isVolume, unusedOn } from './needs.js';
import { clearAgent } from './stand-in-offers.js';

interface Call extends Conversion {
  readonly number: number;
  readonly operations: readonly OperationMessage[];
}

/** Calls in the order of their execution, and what is unused after them. */
interface Plan {
  readonly calls: readonly Call[];
  readonly unused: Resources;
}

function callOf(number: number, operations: readonly OperationMessage[]): Call {
  return { number, operations, ...combine(operations.flatMap(conversionsIn)) };
}

function overlap(a: Resources, b: Resources): boolean {
  return !a.minus(b).equals(a);
}

function areAlike(a: Call, b: Call): boolean {
  return a.consumed.equals(b.consumed) && a.converted.equals(b.converted);
}

function makesVolume({ converted }: Call): boolean {
  return converted.lots.some(isVolume);
}

/**
 * Extends a plan by calls that make the needed resources; null if there are none. Volumes come first, since each has
 * only one origin, which needs an earlier reservation. Of equal calls the latest is taken: others may need the earlier.
 */
function planFor(needed: Resources, calls: readonly Call[], start: Plan): Plan | null {
  const failed: Call[] = [];
  let plan = start;
  let missing = needed.minus(plan.unused);

  const latestFirst = calls.filter(({ converted }) => overlap(missing, converted)).reverse();
  for (const call of latestFirst.sort((a, b) => Number(makesVolume(b)) - Number(makesVolume(a)))) {
    if (!overlap(missing, call.converted) || plan.calls.includes(call)) continue;
    if (failed.some((other) => areAlike(other, call))) continue;

    const before = planFor(call.consumed, calls.slice(0, calls.indexOf(call)), plan);
    const unused = before?.unused.minus(call.consumed).plus(call.converted);

    // A reservation and its release together bring nothing.
    if (before === null || unused === undefined || needed.minus(unused).contains(missing)) {
      failed.push(call);
      continue;
    }

    plan = { calls: [...before.calls, call], unused };
    missing = needed.minus(unused);
  }
  return missing.isEmpty ? plan : null;
}

export class UnplacedCalls {
  private waiting: Call[] = [];
  /** Calls that got an agent only because no other was possible. */
  private readonly deduced = new Map<Call, Agent>();

  constructor(
    private readonly state: MasterState,
    private readonly evidence: Evidence,
  ) {}

  get size(): number {
    return this.waiting.length;
  }

  defer(number: number, operations: readonly OperationMessage[]): void {
    this.waiting.push(callOf(number, operations));
  }

  /**
   * The agent of a call, if the unused resources leave no choice. Equal calls leave none when there are as many of them
   * as places, as when a framework releases all its reservations.
   */
  place(number: number, operations: readonly OperationMessage[], effects: MasterEffect[]): Agent | undefined {
    const call = callOf(number, operations);
    const alike = this.waiting.filter((other) => areAlike(other, call));
    const places = this.placesFor(call, alike.length + 2);
    const mayFollowOther = this.waiting.some(({ converted }) => overlap(call.consumed, converted));
    const isClear = places.length === alike.length + 1 || this.hasOneAgent(call);
    if (mayFollowOther || !isClear) return undefined;

    const agent = places.pop()!;
    for (const [at, other] of alike.slice(0, places.length).entries()) this.perform(other, places[at]!, effects);
    this.deduced.set(call, agent);
    return agent;
  }

  /** The journal shows that the agent has these resources: performs the waiting calls that have made them. */
  provide(agent: Agent, needed: Resources, effects: MasterEffect[]): void {
    if (this.waiting.length + this.deduced.size === 0) return;

    const unused = unusedOn(agent);
    const plan = planFor(needed, this.waiting, { calls: [], unused });
    for (const call of plan?.calls ?? []) {
      this.evidence.agents.set(call.number, agent.id);
      this.perform(call, agent, effects);
    }
    if (plan !== null) return;

    // The resources are still there, so the call that has consumed them in the replay was rejected.
    const missing = needed.minus(unused);
    const refuted = [...this.deduced].findLast(([call, place]) => place === agent && overlap(missing, call.consumed));
    if (refuted !== undefined) this.evidence.agents.set(refuted[0].number, null);
  }

  private *agentsFor({ consumed }: Call): Generator<Agent> {
    for (const agent of this.state.agents.values()) {
      if (agent.active && agent.total.contains(consumed) && unusedOn(agent).contains(consumed)) yield agent;
    }
  }

  private hasOneAgent(call: Call): boolean {
    const [first, second] = this.agentsFor(call);
    return first !== undefined && second === undefined;
  }

  /** Each agent as often as the call could be performed there. */
  private placesFor(call: Call, limit: number): Agent[] {
    const places: Agent[] = [];
    for (const agent of this.agentsFor(call)) {
      for (let left = unusedOn(agent); left.contains(call.consumed); left = left.minus(call.consumed)) {
        if (places.push(agent) === limit) return places;
      }
    }
    return places;
  }

  /** Performs a call as an operator would, since its framework may be gone. */
  private perform(call: Call, agent: Agent, effects: MasterEffect[]): void {
    const { state } = this;
    this.waiting = this.waiting.filter((other) => other !== call);
    clearAgent(state, agent);

    for (const operation of call.operations) {
      const conversions = conversionsIn(operation);
      if (conversions.length === 0) continue;

      state.allocator.updateAvailable(agent.id, [readOperation(operation)!]);
      convertAgent(state, agent, operation, conversions, effects);
    }
  }
}
