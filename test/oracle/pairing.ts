/** The tasks with which two complementary requests fill an agent. */
import type { OracleRequest } from './demand.js';
import type { Client } from './filling.js';
import type { Slots, Tight } from './slots.js';

export interface Candidate {
  readonly client: Client;
  readonly request: OracleRequest;
  /** What is left of its allowance. */
  readonly allowed: number;
}

interface Partner extends Candidate {
  readonly slots: number;
  readonly need: number;
}

function isHeavy({ slots, need }: Partner, tight: Tight): boolean {
  return need * tight.slots > slots * tight.amount;
}

function tasksOf(a: Partner, b: Partner, tight: Tight): number[] {
  const determinant = a.need * b.slots - b.need * a.slots;
  const x = (tight.amount * b.slots - tight.slots * b.need) / determinant;
  const y = (tight.slots * a.need - tight.amount * a.slots) / determinant;
  const excess = Math.max(x / a.allowed, y / b.allowed);
  if (excess > 1) return [Math.ceil(x / excess), Math.ceil(y / excess)];

  const slots = (ofA: number, ofB: number): number => ofA * a.slots + ofB * b.slots;
  const amount = (ofA: number, ofB: number): number => ofA * a.need + ofB * b.need;
  const fits = (ofA: number, ofB: number): boolean =>
    slots(ofA, ofB) <= tight.slots && amount(ofA, ofB) <= tight.amount;

  const down: [number, number] = [0, Math.floor(y)];
  while (fits(down[0] + 1, down[1])) down[0]++;
  const up: [number, number] = [Math.ceil(x), 0];
  while (fits(up[0], up[1] + 1)) up[1]++;

  const used = isHeavy(a, tight) ? amount : slots;
  return fits(...up) && used(...up) > used(...down) ? up : down;
}

/** The first candidate and the first that complements it, with their tasks; empty unless there are both. */
export function firstPair(candidates: Iterable<Candidate>, slots: Slots, tight: Tight): [Client, number][] {
  let first: Partner | undefined;
  for (const candidate of candidates) {
    const { request } = candidate;
    const partner = { ...candidate, slots: slots.perTask(request), need: request.resources.get(tight.name) ?? 0 };
    first ??= partner;
    if (isHeavy(first, tight) === isHeavy(partner, tight)) continue;

    const tasks = tasksOf(first, partner, tight);
    return [first, partner].map(({ client }, i) => [client, tasks[i]!]);
  }
  return [];
}
