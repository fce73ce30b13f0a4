/** Corrects the wanted tasks of a client when it answers or returns an offer (docs/internals/allocator/demand.md). */
import { invalid } from '../../base/errors.js';
import { Resources } from '../../resources/resources.js';
import { amountsFor } from '../../resources/task-resources.js';
import type { AgentRecord } from '../agents/agent-record.js';
import type { Client, PlannedOffer, RequestRecord, ReturnedOffer } from '../model.js';
import { holds } from '../offers/holdings.js';
import { countOffer } from '../scheduler/requests/changes.js';
import type { AllocatorState } from '../state.js';
import { noteAmbiguous, overcounted, updateSpares } from './alike-requests.js';
import { countTasks, isPlanned, setDeclined } from './demand.js';
import { balanceOf, changeWanted, mostWanted } from './demand-changes.js';
import { offeredTasksOf } from './new-offers.js';
import type { CountedOffer, OfferedTasks } from './offered-tasks.js';
import { roomIn } from './task-sizes.js';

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

  launched.forEach((count, index) => (offered.demand[index]!.launched += count));
  const changes = cut.map((count, index) => count - launched[index]!);

  const hasRoom = (index: number): boolean =>
    rests.some(({ resources }) => roomIn(resources, offered.demand[index]!) > 0);
  const declined = positiveIn(changes).filter(hasRoom);
  if (declined.length > 0) noteDeclined(state, client);

  updateSpares(offered, agent, declined, changes);
  changeWanted(state, client, changes);
  return true;
}

/**
 * Counts a launch that was refused as invalid, since its framework gives the task up. A launch of no stated size counts
 * if the open offers on its agent were cut for only one size. REQUIRES: the answer to its offers is not counted yet.
 */
export function countFailedLaunch(state: AllocatorState, client: Client, agentId: string, launch: Launch): void {
  if (client.demand === null || state.scheduler.queues.byClient.has(client)) return;

  const offered = offeredTasksOf(state, client);
  const cuts = offered.on(agentId).map(({ tasks }) => tasks);
  const cut = offered.demand.map((_, index) => sumAt(cuts, index));
  let failed = tasksOfLaunches(offered, state.agents.get(agentId), [launch], cut);
  if (failed === null) {
    const requests = positiveIn(cut);
    if (!offered.sizes.areEqual(requests)) return;

    const request = requests.find((index) => offered.demand[index]!.launched < offered.demand[index]!.count);
    failed = cut.map((_, index) => (index === request ? 1 : 0));
  }

  failed.forEach((count, index) => (offered.demand[index]!.launched += count));
  const changes = failed.map((count) => -count);
  changeWanted(state, client, changes);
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
  const { demand } = offered;
  const tasks = demand.map(() => 0);

  // The tasks of a gang start only on its own offers.
  const isGang = (index: number): boolean => demand[index]!.gang === true;
  const waitingOf = (index: number): number =>
    isGang(index) ? cut[index]! : demand[index]!.count - demand[index]!.launched;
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
 * Handles resources that came back unused, without a report of launches. A whole offer gives back the tasks that it
 * counts for. The agent may have been removed.
 */
export function countReturn(state: AllocatorState, client: Client, agentId: string, part: OfferPart): void {
  const { offered } = client;
  const whole = findWhole(client, agentId, part);
  if (offered !== null && whole !== undefined) {
    offered.remove(whole);
    const changes = [...whole.tasks];
    const declined = positiveIn(changes);
    updateSpares(offered, state.agents.get(agentId), declined, changes);
    changeWanted(state, client, changes);
    if (declined.length > 0) noteDeclined(state, client);
    return;
  }

  const isCountable = !state.reportsLaunches && offered !== null && isOfOneSize(offered, part);
  const offer = isCountable ? findContaining(client, agentId, part) : undefined;
  if (offer === undefined) wantAgain(state, client, agentId, part);
  else countRest(state, client, offer, part.resources);
}

/** Whether the size of the tasks on an offer is known: the demand has only one, or the part names its request. */
function isOfOneSize(offered: OfferedTasks<RequestRecord>, { planned }: OfferPart): boolean {
  return planned !== undefined || !offered.hasSeveralSizes;
}

/** Counts as many launches as the offer has lost room for. REQUIRES: `isOfOneSize`. */
function countRest(state: AllocatorState, client: Client, offer: CountedOffer, rest: Resources): void {
  const offered = client.offered!;
  const { resources, tasks } = offer;
  const first = tasks.findIndex((count) => count > 0);
  const request = offered.demand[Math.max(0, first)]!;
  let unused = tasks.reduce((sum, count) => sum + count, roomIn(rest, request) - roomIn(resources, request));
  const returned = tasks.slice();
  for (let index = 0; index < tasks.length; index++) {
    returned[index] = Math.max(0, Math.min(tasks[index]!, unused));
    unused -= returned[index]!;
    tasks[index]! -= returned[index]!;
  }

  // The offer stays, because more of it may come back.
  offer.resources = resources.minus(rest);
  offered.isReported = false;
  if (changeWanted(state, client, returned)) noteDeclined(state, client);
}

/** Whether `checkCountable` accepts every return of the client. */
export function isAnyPartCountable({ reportsLaunches }: AllocatorState, { offered }: Client): boolean {
  return reportsLaunches || offered?.hasSeveralSizes !== true;
}

/**
 * Throws if a part of an offer comes back, and the demand has several sizes. The kept resources could then be those of
 * different tasks, and a wrong count would leave a task without offers.
 */
export function checkCountable(state: AllocatorState, returned: ReturnedOffer): void {
  const { frameworkId, agentId, role, resources } = returned;
  const framework = state.reportsLaunches ? undefined : state.frameworks.get(frameworkId);
  const client = framework && state.clients.of(framework, role);
  if (client?.offered == null || isOfOneSize(client.offered, returned)) return;

  const offers = client.offered.on(agentId);
  const agent = state.agents.get(agentId);
  if (offers.length === 0 || agent === undefined || findWhole(client, agentId, returned) !== undefined) return;

  const offered = offers.reduce((sum, offer) => sum.plus(offer.resources), Resources.EMPTY);
  // Recorded offers that are no longer held were used up, and their tasks have ended. They have no rest.
  const isPart = offered.contains(resources) && !offered.equals(resources) && holds(agent, client, offered);
  // Offers from before the demand are not recorded, and such an offer may be coming back whole.
  const mayBeOlder = !resources.isEmpty && holds(agent, client, offered.plus(resources));
  if (!isPart || mayBeOlder) return;

  throw invalid(
    'resources',
    resources.toString(),
    `they are the rest of an offer, and the demand of ${frameworkId} in role ${role} has tasks of several sizes`,
    'report the launched tasks with answerOffer(offer, tasks) or answerRows',
  );
}

/** Whether a part may belong to an offer on its agent. A caller with only planned requests need not pass `planned`. */
function mayBelong({ demand }: Client, { planned }: OfferPart, offer: CountedOffer): boolean {
  return offer.planned === planned?.serial || (planned === undefined && demand!.every(isPlanned));
}

/** The newest offer that equals the part. */
function findWhole(client: Client, agentId: string, part: OfferPart): CountedOffer | undefined {
  return client.offered
    ?.on(agentId)
    .findLast((offer) => mayBelong(client, part, offer) && offer.resources.equals(part.resources));
}

/** The smallest offer that contains the part, so that the larger ones remain for their own rests. */
function findContaining(client: Client, agentId: string, part: OfferPart): CountedOffer | undefined {
  let found: CountedOffer | undefined;
  for (const offer of client.offered!.on(agentId)) {
    const { resources } = offer;
    if (!mayBelong(client, part, offer) || !resources.contains(part.resources)) continue;
    if (found?.resources.contains(resources) !== false) found = offer;
  }
  return found;
}

/**
 * Counts the tasks that fit into a part of an offer as wanted again. A planned offer affects only
 * the request that it was made for.
 */
function wantAgain(state: AllocatorState, client: Client, agentId: string, part: OfferPart): void {
  const { demand } = client;
  const { resources, planned } = part;
  if (demand === null) return;

  const queued = planned && state.scheduler.queues.byClient.get(client)?.bySerial.get(planned.serial);
  if (queued !== undefined) {
    countOffer(state, queued, agentId, -countTasks(queued, amountsFor(resources), queued.offered.get(agentId) ?? 0));
    return;
  }

  const offered = offeredTasksOf(state, client);
  const isAny = planned === undefined && demand.every(isPlanned);
  const tasks = offered.sizes.take(resources, state.agents.get(agentId), (request) => {
    return isAny || request.identity?.serial === planned?.serial ? mostWanted(client, request) - balanceOf(request) : 0;
  });
  if (changeWanted(state, client, tasks)) noteDeclined(state, client);
}

function noteDeclined(state: AllocatorState, client: Client): void {
  if (!client.demand!.every(isPlanned)) setDeclined(state, client, true);
}
