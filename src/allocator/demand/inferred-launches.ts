/**
 * Infers launches for callers that do not report them (docs/internals/allocator/demand.md). A framework cannot see for
 * which tasks an offer was cut. So what it has kept counts for the tasks that use it up in the order of the requests.
 */
import { compareUtf8 } from '../../base/utf8.js';
import type { Client, RequestRecord } from '../model.js';
import type { AllocatorState } from '../state.js';
import { isPlanned } from './demand.js';
import { changeWanted } from './demand-changes.js';
import type { CountedOffer, OfferedTasks } from './offered-tasks.js';

/** False if the launches on an offer are reported, or can only be of one request. */
function needsInference({ isReported, demand }: OfferedTasks<RequestRecord>, offer: CountedOffer): boolean {
  if (isReported || demand.length < 2 || offer.planned !== undefined) return false;
  return !demand.some(({ gang }, index) => gang === true && offer.tasks[index] !== 0);
}

/** Whether the next run infers the launches on an offer. */
export function isUninferred(offered: OfferedTasks<RequestRecord>, offer: CountedOffer): boolean {
  return offer.isUninferred || (offer.serial > offered.refutedSerial && needsInference(offered, offer));
}

/** Lets the next run infer the launches on an offer, if that is needed. */
export function inferLater(state: AllocatorState, client: Client, offer: CountedOffer): void {
  const offered = client.offered!;
  if (!needsInference(offered, offer)) return;

  offered.markUninferred(offer);
  state.inferringClients.add(client);
}

/** Call it when resources of an offer are returned. If it was inferred to be used up, later inferences are wrong. */
export function noteReturn(state: AllocatorState, client: Client, offer: CountedOffer): void {
  const offered = client.offered!;
  offered.answeredSerial = Math.max(offered.answeredSerial, offer.serial);
  if (offered.isReported || offered.demand.length < 2 || offer.isUninferred) return;

  offered.refutedSerial = Math.min(offered.refutedSerial, offer.serial);
  state.inferringClients.add(client);
}

/** Lets the next run infer the offers after a refuted one again. One search serves all returns since the last run. */
function reopenRefuted(offered: OfferedTasks<RequestRecord>): void {
  if (offered.refutedSerial === Infinity) return;

  for (const offer of offered.all()) if (isUninferred(offered, offer)) offered.markUninferred(offer);
  offered.refutedSerial = Infinity;
}

/** Call it before a run. */
export function inferLaunches(state: AllocatorState): void {
  // The order of the clients decides that of their gangs, and must not depend on whether the allocator was restored.
  const clients = [...state.inferringClients].sort(byName);
  state.inferringClients.clear();
  for (const client of clients) if (client.offered !== null) inferFor(state, client, client.offered);
}

function byName(a: Client, b: Client): number {
  return compareUtf8(a.framework.id, b.framework.id) || compareUtf8(a.role.name, b.role.name);
}

function inferFor(state: AllocatorState, client: Client, offered: OfferedTasks<RequestRecord>): void {
  reopenRefuted(offered);
  const offers = offered.takeUninferred();
  const waiting = offered.demand.map((_, index) => offered.balanceOf(index));
  for (const { tasks } of offers) tasks.forEach((count, index) => (waiting[index]! += count));

  const isUnanswered = ({ serial }: CountedOffer): boolean => serial > offered.answeredSerial;
  const left = [...waiting];
  let inferred = offers.map((offer) => launchInOrder(state, offered, offer, left));
  if (offers.some((offer, at) => inferred[at] === null && !isUnanswered(offer))) {
    inferred = launchInAnyOrder(state, offered, offers, waiting);
  }

  // A rest that has not come back shows that the framework has yet to answer. Until then, its offers keep their cuts.
  offers.forEach((offer, at) => (offer.isRestDue = inferred[at] === null && isUnanswered(offer)));
  const isWaiting = offers.some(({ isRestDue }) => isRestDue);
  if (isWaiting) state.inferringClients.add(client);

  const changes = offered.demand.map(() => 0);
  offers.forEach((offer, at) => {
    if (isWaiting && isUnanswered(offer)) return offered.markUninferred(offer);

    const launched = inferred[at] ?? offer.tasks;
    const tasks = haveEqualSizes(offered, launched, offer.tasks) ? offer.tasks : launched;
    tasks.forEach((count, index) => (changes[index]! += offer.tasks[index]! - count));
    offer.tasks = tasks;
  });
  changeWanted(state, client, changes);
}

/**
 * Whether two counts by request have equally many tasks of each size. The resources of an offer then cannot tell them
 * apart.
 */
function haveEqualSizes(offered: OfferedTasks<RequestRecord>, a: readonly number[], b: readonly number[]): boolean {
  const differenceAt = (index: number): number => a[index]! - b[index]!;
  const isBalanced = (index: number): boolean =>
    offered.sizes.alike(index).reduce((sum, other) => sum + differenceAt(other), 0) === 0;

  return a.every((_, index) => differenceAt(index) === 0 || isBalanced(index));
}

/**
 * For a framework that has not answered in the order of the offers. An offer's turn comes when the next tasks would use
 * it up. Offers with a returned rest go first, because the others may still be unanswered.
 */
function launchInAnyOrder(
  state: AllocatorState,
  offered: OfferedTasks<RequestRecord>,
  offers: readonly CountedOffer[],
  tasks: readonly number[],
): (number[] | null)[] {
  const inferred = new Map<CountedOffer, number[]>();
  let waiting = tasks;
  for (const candidates of [offers.filter(({ hasRest }) => hasRest), offers]) {
    let before = -1;
    while (inferred.size > before) {
      before = inferred.size;
      for (const offer of candidates.filter((one) => !inferred.has(one))) {
        const left = [...waiting];
        const launched = launchInOrder(state, offered, offer, left);
        if (launched === null) continue;

        inferred.set(offer, launched);
        waiting = left;
      }
    }
  }
  return offers.map((offer) => inferred.get(offer) ?? null);
}

/** Takes the tasks that fit into an offer from `waiting`. Returns them if they use up the offer, or else null. */
function launchInOrder(
  { agents }: AllocatorState,
  { sizes }: OfferedTasks<RequestRecord>,
  { agentId, value }: CountedOffer,
  waiting: number[],
): number[] | null {
  const tasks = sizes.take(value.resources, agents.get(agentId), (request, index) => {
    return isPlanned(request) || request.gang === true ? 0 : waiting[index]!;
  });
  tasks.forEach((count, index) => (waiting[index]! -= count));
  return sizes.isUsedUp ? tasks : null;
}
