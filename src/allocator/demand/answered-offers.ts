/** Corrects the wanted tasks of a client when it answers or returns an offer (docs/internals/allocator/demand.md). */
import { equalQuantities } from '../../resources/quantities.js';
import type { Resources } from '../../resources/resources.js';
import { amountsFor } from '../../resources/task-resources.js';
import type { Client, PlannedOffer, RequestRecord } from '../model.js';
import { countOffer } from '../scheduler/requests/changes.js';
import type { AllocatorState } from '../state.js';
import { noteAmbiguous, overcounted, updateSpares } from './alike-requests.js';
import { countTasks, isPlanned, setDeclined, takeTasks } from './demand.js';
import { changeWanted, mostWanted } from './demand-changes.js';
import { inferLater, noteReturn } from './inferred-launches.js';
import { offeredTasksOf } from './new-offers.js';
import type { CountedOffer } from './offered-tasks.js';

/** An offer, or a part of one. */
export interface OfferPart {
  readonly resources: Resources;
  readonly planned?: PlannedOffer | undefined;
}

/** Equal tasks that were launched. A task group is one task. */
export interface Launch {
  /** What each takes from the offers, with an executor that it starts. */
  readonly resources: Resources;
  /** The resources of an executor that runs already. The stated size may include them. */
  readonly runningExecutor?: Resources | undefined;
  count: number;
}

/** Appends one task. */
export function addLaunch(launches: Launch[], resources: Resources, runningExecutor?: Resources): void {
  const last = launches.at(-1);
  if (last?.resources === resources && last.runningExecutor === runningExecutor) last.count++;
  else launches.push({ resources, runningExecutor, count: 1 });
}

/** A client's answer to offers of one agent. */
export interface Answer {
  readonly agentId: string;
  readonly offers: readonly OfferPart[];
  readonly launches: readonly Launch[];
  /** The unused resources of the offers. */
  readonly rests: readonly OfferPart[];
}

/**
 * Counts the launches of an answer in place of the tasks that its offers were cut for. If a launch has no stated size,
 * only the tasks that fit into the rests are wanted again.
 */
export function countAnswer(state: AllocatorState, client: Client, answer: Answer): void {
  const { agentId, rests } = answer;
  if (client.demand === null) return;

  const isCounted = !state.scheduler.queues.byClient.has(client) && countLaunches(state, client, answer);
  if (!isCounted) for (const rest of rests) wantAgain(state, client, agentId, rest);
}

function countLaunches(state: AllocatorState, client: Client, { agentId, offers, launches, rests }: Answer): boolean {
  const offered = offeredTasksOf(state, client);
  offered.isReported = true;
  offered.refutedSerial = Infinity;
  if (offered.uninferred.size > 0) offered.uninferred.clear();

  const cut = offered.demand.map(() => 0);
  let isKnown = true;
  for (const offer of offers) {
    const counted = findWhole(client, agentId, offer);
    isKnown &&= counted !== undefined;
    counted?.tasks.forEach((count, index) => (cut[index]! += count));
    if (counted !== undefined) offered.remove(counted);
  }

  // An unknown offer is older than the demand, which may have been stated without the tasks of this answer.
  const launched = isKnown ? tasksOfLaunches(state, client, agentId, launches, cut) : null;
  if (launched === null) return false;

  launched.forEach((count, index) => (offered.launched[index]! += count));
  const changes = cut.map((count, index) => count - launched[index]!);
  const isLeftOver = (request: RequestRecord, index: number): boolean => {
    return changes[index]! > 0 && rests.some(({ resources }) => countTasks(request, amountsFor(resources), 1) > 0);
  };
  const declined = offered.demand.flatMap((request, index) => (isLeftOver(request, index) ? [index] : []));
  if (declined.length > 0) noteDeclined(state, client);
  updateSpares(offered, state.agents.get(agentId), declined, changes);
  changeWanted(state, client, changes);
  return true;
}

/**
 * Returns the launched tasks by request, or null if one has no stated size. Among requests of equal size, those that
 * the offers were cut for come first. Tasks beyond the stated counts are ignored, unless they show that earlier
 * launches were of another request.
 */
function tasksOfLaunches(
  { agents }: AllocatorState,
  client: Client,
  agentId: string,
  launches: readonly Launch[],
  cut: readonly number[],
): number[] | null {
  const offered = client.offered!;
  const { demand, launched } = offered;
  const agent = agents.get(agentId);
  const tasks = demand.map(() => 0);

  // The tasks of a gang start only on its own offers.
  const waiting = demand.map(({ gang, count }, index) => (gang === true ? cut[index]! : count - launched[index]!));
  const requestsOfSize = (resources: Resources): number[] => {
    const size = amountsFor(resources);
    return [...demand.keys()].filter((index) => {
      const request = demand[index]!;
      if (!equalQuantities(request.resources, size) || (request.gang === true && cut[index] === 0)) return false;
      return agent === undefined || request.excludes?.(agent) !== true;
    });
  };

  for (const { resources, runningExecutor, count } of launches) {
    const matching = requestsOfSize(resources);
    if (runningExecutor !== undefined) matching.push(...requestsOfSize(resources.plus(runningExecutor)));
    if (matching.length === 0) return null;

    let left = count;
    const countFor = (requests: readonly number[], limits: readonly number[]): void => {
      for (const index of requests) {
        const taken = Math.max(0, Math.min(left, Math.min(limits[index]!, waiting[index]!) - tasks[index]!));
        tasks[index]! += taken;
        left -= taken;
      }
    };
    noteAmbiguous(offered, matching);
    countFor(matching, cut);
    countFor(matching, waiting);
    if (left > 0) countFor(overcounted(offered, matching), waiting);
  }
  return tasks;
}

/**
 * Handles resources that came back unused, without launches. A whole offer gives back the tasks that it counts for, and
 * a part those that fit into it. The agent may have been removed.
 */
export function countReturn(state: AllocatorState, client: Client, agentId: string, part: OfferPart): void {
  const { offered } = client;
  const whole = findWhole(client, agentId, part);
  if (offered === null || (whole === undefined && state.reportsLaunches)) {
    return void wantAgain(state, client, agentId, part);
  }

  const counted = whole ?? findContaining(client, agentId, part);
  if (counted !== undefined) noteReturn(state, client, counted);
  if (whole !== undefined) {
    offered.remove(whole);
    const changes = [...whole.tasks];
    const declined = [...changes.keys()].filter((index) => changes[index]! > 0);
    updateSpares(offered, state.agents.get(agentId), declined, changes);
    changeWanted(state, client, changes);
    if (declined.length > 0) noteDeclined(state, client);
    return;
  }

  const returned = wantAgain(state, client, agentId, part);
  if (counted === undefined) return;

  counted.value = { resources: counted.value.resources.minus(part.resources) };
  counted.tasks = counted.tasks.map((count, index) => count - returned[index]!);
  counted.isRestDue = false;
  counted.hasRest = true;
  offered.isReported = false;
  inferLater(state, client, counted);
}

/** The offers that a part may belong to, newest first. A caller with only planned requests need not pass `planned`. */
function candidatesFor({ offered }: Client, agentId: string, { planned }: OfferPart): CountedOffer[] {
  if (offered === null) return [];

  const isAny = planned === undefined && offered.demand.every(isPlanned);
  return offered
    .on(agentId)
    .filter((offer) => isAny || offer.planned === planned?.serial)
    .reverse();
}

function findWhole(client: Client, agentId: string, part: OfferPart): CountedOffer | undefined {
  return candidatesFor(client, agentId, part).find(({ value }) => value.resources.equals(part.resources));
}

function findContaining(client: Client, agentId: string, part: OfferPart): CountedOffer | undefined {
  const offers = candidatesFor(client, agentId, part).filter(({ value }) => value.resources.contains(part.resources));
  return offers.filter(({ isRestDue }) => isRestDue).at(-1) ?? offers[0];
}

/**
 * Counts the tasks that fit into a part of an offer as wanted again, and returns them by request. A planned offer
 * affects only the request that it was made for.
 */
function wantAgain(state: AllocatorState, client: Client, agentId: string, part: OfferPart): number[] {
  const { demand } = client;
  const { resources, planned } = part;
  if (demand === null) return [];

  const left = amountsFor(resources);
  const queued = planned && state.scheduler.queues.byClient.get(client)?.bySerial.get(planned.serial);
  if (queued !== undefined) {
    countOffer(state, queued, agentId, -countTasks(queued, left, queued.offered.get(agentId) ?? 0));
    return [];
  }

  const offered = offeredTasksOf(state, client);
  const isAny = planned === undefined && demand.every(isPlanned);
  const tasks = takeTasks(demand, state.agents.get(agentId), left, ({ identity }, index) => {
    return isAny || identity?.serial === planned?.serial ? mostWanted(client, index) - offered.balanceOf(index) : 0;
  });
  if (changeWanted(state, client, tasks)) noteDeclined(state, client);
  return tasks;
}

function noteDeclined(state: AllocatorState, client: Client): void {
  if (!client.demand!.every(isPlanned)) setDeclined(state, client, true);
}
