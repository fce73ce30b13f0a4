/** Corrects the wanted tasks of a client when it answers or returns an offer (docs/internals/allocator/demand.md). */
import type { Resources } from '../../resources/resources.js';
import { amountsFor } from '../../resources/task-resources.js';
import type { AgentRecord } from '../agents/agent-record.js';
import type { Client, PlannedOffer, RequestRecord } from '../model.js';
import { countOffer } from '../scheduler/requests/changes.js';
import type { AllocatorState } from '../state.js';
import { noteAmbiguous, overcounted, updateSpares } from './alike-requests.js';
import { countTasks, isPlanned, setDeclined } from './demand.js';
import { changeWanted, mostWanted } from './demand-changes.js';
import { inferLater, noteReturn } from './inferred-launches.js';
import { offeredTasksOf } from './new-offers.js';
import type { CountedOffer, OfferedTasks } from './offered-tasks.js';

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
  offered.takeUninferred();

  const cuts: number[][] = [];
  for (const offer of offers) {
    const counted = findWhole(client, agentId, offer);
    if (counted === undefined) continue;

    cuts.push(counted.tasks);
    offered.remove(counted);
  }

  // An unknown offer is older than the demand, which may have been stated without the tasks of this answer.
  if (cuts.length < offers.length) return false;

  const cut = cuts.length === 1 ? cuts[0]! : offered.demand.map((_, index) => sumAt(cuts, index));
  const agent = state.agents.get(agentId);
  const launched = tasksOfLaunches(offered, agent, launches, cut);
  if (launched === null) return false;

  launched.forEach((count, index) => (offered.launched[index]! += count));
  const changes = cut.map((count, index) => count - launched[index]!);

  const hasRoom = (index: number): boolean => rests.some(({ resources }) => offered.sizes.fits(index, resources));
  const declined = positiveIn(changes).filter(hasRoom);
  if (declined.length > 0) noteDeclined(state, client);

  updateSpares(offered, agent, declined, changes);
  changeWanted(state, client, changes);
  return true;
}

function sumAt(lists: readonly number[][], index: number): number {
  return lists.reduce((sum, list) => sum + list[index]!, 0);
}

/** The indices of the positive counts. */
function positiveIn(counts: readonly number[]): number[] {
  const indices: number[] = [];
  for (let index = 0; index < counts.length; index++) if (counts[index]! > 0) indices.push(index);
  return indices;
}

/**
 * Returns the launched tasks by request, or null if one has no stated size. Among requests of equal size, those that
 * the offers were cut for come first. Tasks beyond the stated counts are ignored, unless they show that earlier
 * launches were of another request.
 */
function tasksOfLaunches(
  offered: OfferedTasks<RequestRecord>,
  agent: AgentRecord | undefined,
  launches: readonly Launch[],
  cut: readonly number[],
): number[] | null {
  const { demand, launched } = offered;
  const tasks = demand.map(() => 0);

  // The tasks of a gang start only on its own offers.
  const isGang = (index: number): boolean => demand[index]!.gang === true;
  const waitingOf = (index: number): number => (isGang(index) ? cut[index]! : demand[index]!.count - launched[index]!);
  const mayLaunch = (index: number): boolean =>
    (!isGang(index) || cut[index] !== 0) && (agent === undefined || demand[index]!.excludes?.(agent) !== true);
  const requestsOfSize = (resources: Resources): number[] => offered.sizes.sizedAs(resources).filter(mayLaunch);

  for (const { resources, runningExecutor, count } of launches) {
    const matching = requestsOfSize(resources);
    if (runningExecutor !== undefined) matching.push(...requestsOfSize(resources.plus(runningExecutor)));
    if (matching.length === 0) return null;

    let left = count;
    const countFor = (index: number, limit = Infinity): void => {
      const taken = Math.max(0, Math.min(left, Math.min(limit, waitingOf(index)) - tasks[index]!));
      tasks[index]! += taken;
      left -= taken;
    };

    noteAmbiguous(offered, matching);
    for (const index of matching) countFor(index, cut[index]);
    if (left > 0) for (const index of matching) countFor(index);
    if (left > 0) for (const index of overcounted(offered, matching)) countFor(index);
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
    const declined = positiveIn(changes);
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

/** Whether a part may belong to an offer on its agent. A caller with only planned requests need not pass `planned`. */
function mayBelong({ demand }: Client, { planned }: OfferPart, offer: CountedOffer): boolean {
  return offer.planned === planned?.serial || (planned === undefined && demand!.every(isPlanned));
}

/** The newest offer that equals the part. */
function findWhole(client: Client, agentId: string, part: OfferPart): CountedOffer | undefined {
  return client.offered
    ?.on(agentId)
    .findLast((offer) => mayBelong(client, part, offer) && offer.value.resources.equals(part.resources));
}

/** Of the offers that contain the part: the oldest whose rest is due, or else the newest. */
function findContaining(client: Client, agentId: string, part: OfferPart): CountedOffer | undefined {
  const offers = client.offered?.on(agentId) ?? [];
  const contains = (offer: CountedOffer): boolean =>
    mayBelong(client, part, offer) && offer.value.resources.contains(part.resources);

  return offers.find((offer) => offer.isRestDue && contains(offer)) ?? offers.findLast(contains);
}

/**
 * Counts the tasks that fit into a part of an offer as wanted again, and returns them by request. A planned offer
 * affects only the request that it was made for.
 */
function wantAgain(state: AllocatorState, client: Client, agentId: string, part: OfferPart): number[] {
  const { demand } = client;
  const { resources, planned } = part;
  if (demand === null) return [];

  const queued = planned && state.scheduler.queues.byClient.get(client)?.bySerial.get(planned.serial);
  if (queued !== undefined) {
    countOffer(state, queued, agentId, -countTasks(queued, amountsFor(resources), queued.offered.get(agentId) ?? 0));
    return [];
  }

  const offered = offeredTasksOf(state, client);
  const isAny = planned === undefined && demand.every(isPlanned);
  const tasks = offered.sizes.take(resources, state.agents.get(agentId), ({ identity }, index) => {
    return isAny || identity?.serial === planned?.serial ? mostWanted(client, index) - offered.balanceOf(index) : 0;
  });
  if (changeWanted(state, client, tasks)) noteDeclined(state, client);
  return tasks;
}

function noteDeclined(state: AllocatorState, client: Client): void {
  if (!client.demand!.every(isPlanned)) setDeclined(state, client, true);
}
