/**
 * Fills an agent with the tasks of two complementary requests. Twin of native/core/pairing.
 *
 * Alone, one request would exhaust the agent's tight kind and strand slots; the other would do the reverse. One mix of
 * the two exhausts both, so the agent costs two offers, however many clients compete.
 */
import { type EngineRequest, needOf } from './demand.js';
import type { Slots } from './slots.js';

export class Partner {
  /** -1 until one is found. */
  client = -1;
  /** Its own resource is the one that it would exhaust: the tight kind, or else the slots. */
  ownsTightKind = false;
  /** What the agent has of its own resource. */
  supply = 0;
  /** What one task needs of its own resource, and of the other partner's. */
  ownNeed = 0;
  otherNeed = 0;
  /** What is left of its allowance. */
  allowed = 0;
  /** The result of `solve`. */
  tasks = 0;
}

/** The tasks of a partner that fit beside so many of the other; negative if those do not fit themselves. */
function tasksBeside(partner: Partner, other: Partner, tasks: number): number {
  const ownLeft = partner.supply - tasks * other.otherNeed;
  const otherLeft = other.supply - tasks * other.ownNeed;
  if (otherLeft < 0) return -1;

  const fitting = ownLeft / partner.ownNeed;
  return Math.floor(partner.otherNeed > 0 ? Math.min(fitting, otherLeft / partner.otherNeed) : fitting);
}

export class Pairing {
  /** In the order of the sorters. */
  readonly first = new Partner();
  readonly second = new Partner();

  constructor(private readonly slots: Slots) {}

  /** Starts the search for partners; false if the rest of the agent needs none. */
  begin(agent: number): boolean {
    this.first.client = -1;
    this.second.client = -1;
    return this.slots.read(agent).mix === 'pair';
  }

  /** Keeps the first request, and then one that complements it. */
  consider(client: number, request: EngineRequest): void {
    const { atMost, tightAmount, tightKind } = this.slots.space;
    const slots = this.slots.perTask(request);
    const need = needOf(request, tightKind);
    const ownsTightKind = need * atMost > slots * tightAmount;
    if (this.first.client >= 0 && this.first.ownsTightKind === ownsTightKind) return;

    const partner = this.first.client < 0 ? this.first : this.second;
    partner.client = client;
    partner.ownsTightKind = ownsTightKind;
    partner.supply = ownsTightKind ? tightAmount : atMost;
    partner.ownNeed = ownsTightKind ? need : slots;
    partner.otherNeed = ownsTightKind ? slots : need;
    partner.allowed = request.allowance - request.portion;
  }

  isComplete(): boolean {
    return this.second.client >= 0;
  }

  /** Sets the tasks of both partners. REQUIRES: `isComplete`. */
  solve(): void {
    const { first, second } = this;
    const determinant = first.ownNeed * second.ownNeed - first.otherNeed * second.otherNeed;
    const firstTasks = (first.supply * second.ownNeed - second.supply * second.otherNeed) / determinant;
    const secondTasks = (second.supply * first.ownNeed - first.supply * first.otherNeed) / determinant;

    // If an allowance ends early, the partners keep their ratio, and leave the rest of the agent to the next pair.
    const excess = Math.max(firstTasks / first.allowed, secondTasks / second.allowed);
    if (excess > 1) {
      first.tasks = Math.ceil(firstTasks / excess);
      second.tasks = Math.ceil(secondTasks / excess);
      return;
    }

    // The first partner is behind, so its resource is the scarcer one. Take the rounding that leaves less of it unused.
    second.tasks = Math.floor(secondTasks);
    first.tasks = tasksBeside(first, second, second.tasks);

    const more = Math.ceil(firstTasks);
    const fewer = tasksBeside(second, first, more);
    if (fewer >= 0 && (more - first.tasks) * first.ownNeed > (second.tasks - fewer) * second.otherNeed) {
      first.tasks = more;
      second.tasks = fewer;
    }
  }
}
