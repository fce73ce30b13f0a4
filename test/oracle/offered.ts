/** The offers of a stated demand, for a caller that reports no launches. */
import { isDeepStrictEqual } from 'node:util';
import { Resources } from '../../src/resources/resources.js';
import { type Agent, type OracleDemand, type OracleRequest, take } from './demand.js';

interface Offered {
  readonly agentId: string;
  resources: Resources;
  tasks: number[];
}

const OFFERS = new WeakMap<OracleDemand, Offered[]>();

function offersOf(demand: OracleDemand): Offered[] {
  if (!OFFERS.has(demand)) OFFERS.set(demand, []);
  return OFFERS.get(demand)!;
}

export function noteOffer(demand: OracleDemand, agentId: string, resources: Resources, tasks: number[]): void {
  offersOf(demand).push({ agentId, resources, tasks: [...tasks] });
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
  const offered = (request: OracleRequest): number => {
    return request.count - request.wanted + request.surplus - heldBack(request);
  };

  let tasks: number[];
  if (whole !== undefined) tasks = offers.splice(offers.indexOf(whole), 1)[0]!.tasks;
  else if (containing.length > 0 && hasOneSize(demand)) tasks = takeRest(demand, containing, resources);
  else tasks = take(demand, agent, resources, offered).tasks;
  addWanted(demand, tasks, heldBack);
  return tasks;
}

function hasOneSize(demand: OracleDemand): boolean {
  return demand.every(({ resources }) => isDeepStrictEqual(resources, demand[0]!.resources));
}

/** Takes a rest from the smallest offer, and with it the tasks that were not launched, first request first. */
function takeRest(demand: OracleDemand, offers: readonly Offered[], rest: Resources): number[] {
  const offer = offers.reduce((least, one) => (least.resources.contains(one.resources) ? one : least));
  const roomIn = (resources: Resources): number => take([demand[0]!], undefined, resources, () => Infinity).tasks[0]!;
  const launches = roomIn(offer.resources) - roomIn(rest);

  const tasks = demand.map(() => 0);
  while (offer.tasks.reduce((sum, count) => sum + count) > launches) {
    const first = offer.tasks.findIndex((count) => count > 0);
    offer.tasks[first]!--;
    tasks[first]!++;
  }
  offer.resources = offer.resources.minus(rest);
  return tasks;
}

/** Whether a return leaves open which tasks were launched. `held` is all that the client holds on the agent. */
export function isUncountable(demand: OracleDemand, agentId: string, returned: Resources, held: Resources): boolean {
  const offers = offersOf(demand).flatMap((offer) => (offer.agentId === agentId ? [offer.resources] : []));
  if (offers.length === 0 || hasOneSize(demand)) return false;

  const all = offers.reduce((sum, offer) => sum.plus(offer), Resources.EMPTY);
  if ([...offers, all].some((whole) => whole.equals(returned)) || held.isEmpty) return false;
  return all.contains(returned) && held.contains(all) && (returned.isEmpty || !held.contains(all.plus(returned)));
}
