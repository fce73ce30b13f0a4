/** The offers of a stated demand, for a caller that reports no launches: returns, and inferred launches. */
import type { Resources } from '../../src/resources/resources.js';
import { type Agent, isForTasks, type OracleDemand, type OracleRequest, take } from './demand.js';
import { countMilli } from './chop.js';

interface Offered {
  readonly agentId: string;
  resources: Resources;
  tasks: number[];
  isInferred: boolean;
  /** Whether something came back of it, or of a later offer. */
  isAnswered: boolean;
  isRestDue: boolean;
  hasRest: boolean;
}

const OFFERS = new WeakMap<OracleDemand, Offered[]>();

function offersOf(demand: OracleDemand): Offered[] {
  if (!OFFERS.has(demand)) OFFERS.set(demand, []);
  return OFFERS.get(demand)!;
}

function needsInference(demand: OracleDemand, tasks: readonly number[]): boolean {
  return demand.length > 1 && demand.every(({ gang }, i) => !gang || tasks[i] === 0);
}

export function noteOffer(demand: OracleDemand, agentId: string, resources: Resources, tasks: number[]): void {
  const isInferred = !needsInference(demand, tasks);
  const flags = { isInferred, isAnswered: false, isRestDue: false, hasRest: false };
  offersOf(demand).push({ agentId, resources, tasks: [...tasks], ...flags });
}

/** Adds a grant to the latest offer of the agent. */
export function enlargeOffer(demand: OracleDemand, agentId: string, resources: Resources, tasks: number[]): void {
  const offer = offersOf(demand).findLast((one) => one.agentId === agentId)!;
  offer.resources = offer.resources.plus(resources);
  offer.tasks = offer.tasks.map((count, i) => count + tasks[i]!);
}

type HeldBack = (request: OracleRequest) => number;

function addWanted(demand: OracleDemand, tasks: readonly number[], heldBack: HeldBack): void {
  demand.forEach((request, i) => {
    const balance = Math.min(request.wanted - request.surplus + tasks[i]!, request.count - heldBack(request));
    request.wanted = Math.max(0, balance);
    request.surplus = Math.max(0, -balance);
  });
}

/** Resources came back unused. Returns the tasks that are wanted again, by request. */
export function wantAgain(
  demand: OracleDemand,
  agentId: string,
  agent: Agent | undefined,
  resources: Resources,
  heldBack: HeldBack,
): number[] {
  const offers = offersOf(demand);
  const containing = offers.filter((one) => one.agentId === agentId && one.resources.contains(resources));
  const whole = containing.findLast((one) => one.resources.equals(resources));
  const offer = whole ?? containing.find(({ isRestDue }) => isRestDue) ?? containing.at(-1);
  const offered = (request: OracleRequest): number => {
    return request.count - request.wanted + request.surplus - heldBack(request);
  };
  const tasks = whole?.tasks ?? take(demand, agent, resources, offered).tasks;
  addWanted(demand, tasks, heldBack);
  if (offer === undefined) return tasks;

  for (const earlier of offers.slice(0, offers.indexOf(offer) + 1)) earlier.isAnswered = true;
  if (offer.isInferred) {
    for (const later of offers.slice(offers.indexOf(offer) + 1)) {
      if (needsInference(demand, later.tasks)) later.isInferred = false;
    }
  }
  if (offer === whole) {
    offers.splice(offers.indexOf(offer), 1);
    return tasks;
  }

  offer.resources = offer.resources.minus(resources);
  offer.tasks = offer.tasks.map((count, i) => count - tasks[i]!);
  offer.isRestDue = false;
  offer.hasRest = true;
  if (needsInference(demand, offer.tasks)) offer.isInferred = false;
  return tasks;
}

/** Before a run: plays a framework that launches in the order of its requests. Returns whether a count has changed. */
export function inferLaunches(demand: OracleDemand, agents: ReadonlyMap<string, Agent>, heldBack: HeldBack): boolean {
  const offers = offersOf(demand).filter(({ isInferred }) => !isInferred);
  const all = demand.map(({ wanted, surplus, gang }, i) => {
    return gang ? 0 : offers.reduce((sum, { tasks }) => sum + tasks[i]!, wanted - surplus);
  });

  let waiting = all;
  const usedUp = new Map<Offered, number[]>();
  const launch = (offer: Offered, mayLeaveRest: boolean): void => {
    const { tasks, needed } = take(demand, agents.get(offer.agentId), offer.resources, (_, i) => waiting[i]!);
    const offered = offer.resources.lots.filter(isForTasks).reduce((sum, lot) => sum + countMilli(lot), 0);
    const isUsedUp = offered === [...needed.values()].reduce((sum, amount) => sum + amount, 0);
    if (isUsedUp) usedUp.set(offer, tasks);
    if (isUsedUp || mayLeaveRest) waiting = waiting.map((count, i) => count - tasks[i]!);
  };
  for (const offer of offers) launch(offer, true);

  // The framework has answered in another order. One round for each offer is enough.
  if (offers.some((offer) => offer.isAnswered && !usedUp.has(offer))) {
    waiting = all;
    usedUp.clear();
    for (const group of [offers.filter(({ hasRest }) => hasRest), offers]) {
      for (const offer of group.flatMap(() => group)) if (!usedUp.has(offer)) launch(offer, false);
    }
  }

  const launches = offers.map((offer) => usedUp.get(offer) ?? offer.tasks);
  for (const offer of offers) offer.isRestDue = !usedUp.has(offer) && !offer.isAnswered;

  const changes = demand.map(() => 0);
  const isAnyRestDue = offers.some(({ isRestDue }) => isRestDue);
  for (const [at, offer] of offers.entries()) {
    if (isAnyRestDue && !offer.isAnswered) continue;
    offer.tasks.forEach((count, i) => (changes[i]! += count - launches[at]![i]!));
    offer.tasks = launches[at]!;
    offer.isInferred = true;
  }
  addWanted(demand, changes, heldBack);
  return changes.some((change) => change !== 0);
}
