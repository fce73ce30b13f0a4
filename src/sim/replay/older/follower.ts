/**
 * Replays a journal that was written with other rules for offers. A journal has only the inputs of the master, so the
 * replay makes the offers itself, and the ids in recorded calls may mean other offers or none. The follower gives each
 * call the result that the evidence shows (docs/tools/journals.md).
 */
import type { MasterEffect, MasterEvent } from '../../../master/core/events.js';
import { EXCLUSIVE_MS } from '../../../master/core/flow/constants.js';
import { tasksOf } from '../../../master/core/offers/accept.js';
import { findOffer, openOffersOf } from '../../../master/core/offers/offer-table.js';
import { discardOffer } from '../../../master/core/offers/offers.js';
import { OPERATOR_RESOURCE_CALLS, operationOf, type ResourceCall } from '../../../master/core/operators/resources.js';
import { reduceMaster } from '../../../master/core/reduce.js';
import { info, warn } from '../../../master/core/send.js';
import type { Agent, Framework, InverseOffer, MasterState, Offer, Task } from '../../../master/core/state.js';
import { upgradeOperation } from '../../../master/core/validation/index.js';
import { validateResourceList } from '../../../master/core/validation/resources.js';
import type { MessageOf } from '../../../protocol/messages/messages.js';
import type { OperationMessage } from '../../../protocol/messages/offer.js';
import type { TaskInfo } from '../../../protocol/messages/task.js';
import type { AgentId, FrameworkId, OfferId } from '../../../protocol/schema/schema.js';
import { resourcesFromMessages } from '../../../resources/message-form.js';
import { containsQuantities } from '../../../resources/quantities.js';
import type { Resources } from '../../../resources/resources.js';
import { type Evidence, readEvidence } from './evidence.js';
import { combine, conversionsIn, neededOn, unusedOn } from './needs.js';
import { type Race, Races } from './races.js';
import { withOwnWrite } from './registry-writes.js';
import { rejectTasks, withTasks } from './rejected-tasks.js';
import { areOffered, makeOffers, namedRole } from './stand-in-offers.js';
import { UnplacedCalls } from './unplaced-calls.js';

type Received = Extract<MasterEvent, { type: 'MessageReceived' }>;
type Accept = MessageOf<'ACCEPT'>;

interface Postponed {
  readonly number: number;
  readonly event: Received;
}

export class Follower {
  /** The first event that shows other decisions than those of this version; null: none so far. */
  firstDifference: number | null = null;
  /** Numbers of tasks. */
  readonly tasks = {
    /** Launched on offers that the replay has made, too. */
    matched: 0,
    /** Reported by an agent, but the replay could not launch them. */
    missing: 0,
    rejected: 0,
    /** Their framework has several roles, and their call names none. */
    withoutRole: 0,
  };
  readonly unplaced: UnplacedCalls;
  /** Launched tasks that no agent has reported, with their calls. */
  private readonly unconfirmed = new WeakMap<Task, number>();
  private readonly races: Races;
  /** Recorded calls whose tasks get their resources only later. */
  private readonly postponed: Postponed[] = [];
  private events = 0;
  /** The number of the event that is being followed. */
  private number = 0;
  private effects: MasterEffect[] = [];

  /** `trustsOffers`: the offers of the replay are taken for the recorded ones where a call names no agent. */
  constructor(
    private readonly state: MasterState,
    private readonly evidence: Evidence,
    private readonly trustsOffers = false,
  ) {
    this.unplaced = new UnplacedCalls(state, evidence);
    this.races = new Races(state, evidence);
  }

  reduce(event: MasterEvent, effects: MasterEffect[]): void {
    this.number = ++this.events;
    this.effects = effects;
    if (this.state.hasExited) return;

    this.follow(event);
    for (const race of this.races.takeEnded()) this.countRace(race);
    if (this.postponed.length > 0) this.retryPostponed();
  }

  private postpone(event: Received): void {
    this.noteDifference();
    this.postponed.push({ number: this.number, event });
  }

  private retryPostponed(): void {
    for (const { number, event } of this.postponed.splice(0)) {
      this.number = number;
      this.follow(event);
    }
  }

  /** Whether a recorded call must have waited for a race, during which other tasks have ended and left it their room. */
  private lacksRoom(framework: Framework, { message, at }: Received): boolean {
    const { state } = this;
    if (message.type !== 'ACCEPT' || !state.optimistic.isOn || state.nowMs >= at + EXCLUSIVE_MS) return false;

    const unreported = this.evidence.unreported.get(this.number);
    const operations = (message.operations ?? []).map(upgradeOperation);
    const agent = state.agents.get(operations.flatMap(tasksOf)[0]?.agentId as AgentId);
    if (agent === undefined) return false;

    const reported = operations.flatMap((one) => withTasks(one, ({ taskId }) => unreported?.has(taskId) !== true));
    const needed = neededOn(agent, framework, reported).scalarQuantities();
    if (containsQuantities(unusedOn(agent).scalarQuantities(), needed)) return false;

    // An unconfirmed task has the room by mistake.
    return ![...agent.tasks].some((task) => this.unconfirmed.has(task));
  }

  private follow(event: MasterEvent): void {
    const { state, effects } = this;
    state.nowMs = Math.max(state.nowMs, event.at);
    const owner = event.type === 'MessageReceived' ? state.links.get(event.link)?.owner : undefined;
    if (event.type === 'MessageReceived' && owner?.type === 'framework') {
      if (this.entersRace(owner.framework, event.message)) return reduceMaster(state, event, effects);
      if (this.lacksRoom(owner.framework, event)) return this.postpone(event);

      reduceMaster(
        state,
        { ...event, at: state.nowMs, message: this.translate(owner.framework, event.message) },
        effects,
      );
      if (event.message.type !== 'ACCEPT') return;

      const taskIds = (event.message.operations ?? []).flatMap(tasksOf).map(({ taskId }) => taskId);
      this.checkLaunches({ number: this.number, framework: owner.framework, taskIds });
      return;
    }

    this.learnResources(event);
    if (event.type === 'TimerFired' && this.firstDifference !== null) this.excuseSilence(event.timer);
    reduceMaster(state, withOwnWrite(state, event), effects);
  }

  private entersRace(framework: Framework, call: Received['message']): boolean {
    if (call.type !== 'ACCEPT' || this.firstDifference !== null) return false;

    // Only tasks show the agent of a call.
    const isPlaced = this.trustsOffers || (call.operations ?? []).every((one) => conversionsIn(one).length === 0);
    return isPlaced && this.races.enter(this.number, framework, call);
  }

  private countRace(race: Race): void {
    const started = race.taskIds.filter((id) => race.framework.tasks.has(id)).length;
    this.tasks.matched += started;
    this.checkLaunches(race);
  }

  private noteDifference(task?: TaskInfo): void {
    if (this.firstDifference !== null) return;

    this.firstDifference = this.number;
    this.races.distrustWaiting();
    const text = 'this version would have decided differently; from here on, the replay follows the journal';
    warn(this.effects, text, task === undefined ? undefined : { task: task.taskId });
  }

  /** A framework cannot respond to offers that only the replay has made. */
  private excuseSilence(timer: string): void {
    const [kind, id] = timer.split('/');
    const framework = kind === 'silence' ? this.state.frameworks.get(id as FrameworkId) : undefined;
    for (const offer of framework === undefined ? [] : openOffersOf(framework)) discardOffer(this.state, offer);
  }

  /** Operators and reregistering agents name an agent together with its reservations and volumes. */
  private learnResources(event: MasterEvent): void {
    const { state, unplaced, effects } = this;
    if (unplaced.size === 0) return;

    if (event.type === 'OperatorCalled' && event.call.type in OPERATOR_RESOURCE_CALLS) {
      const call = event.call as ResourceCall;
      const agent = state.agents.get(call.agentId);
      if (agent !== undefined) unplaced.provide(agent, combine(conversionsIn(operationOf(call))).consumed, effects);
    } else if (event.type === 'MessageReceived' && event.message.type === 'REREGISTER_AGENT') {
      const { agentInfo, checkpointedResources = [] } = event.message;
      const agent = agentInfo.id === undefined ? undefined : state.agents.get(agentInfo.id);
      if (agent === undefined || validateResourceList(checkpointedResources) !== null) return;

      const used = agent.total.minus(unusedOn(agent));
      unplaced.provide(agent, resourcesFromMessages(checkpointedResources).minus(used), effects);
    }
  }

  /** The call with the ids of the replay. */
  private translate(framework: Framework, call: Received['message']): Received['message'] {
    if (call.type === 'ACCEPT') return this.accept(framework, call);
    if (call.type === 'DECLINE') return this.decline(framework, call);
    if (call.type !== 'ACCEPT_INVERSE_OFFERS' && call.type !== 'DECLINE_INVERSE_OFFERS') return call;

    const find = (id: OfferId): InverseOffer | undefined => this.state.inverseOffers.get(id);
    const inverseOfferIds = this.answered(call.inverseOfferIds, framework, find, [framework.inverseOffers]);
    return inverseOfferIds.length === 0 ? call : { ...call, inverseOfferIds };
  }

  /** Once the ids differ, a response is for as many of the oldest offers. `own` has those of the framework. */
  private answered(
    ids: readonly OfferId[],
    framework: Framework,
    find: (id: OfferId) => Offer | InverseOffer | undefined,
    own: readonly Iterable<Offer | InverseOffer>[],
  ): OfferId[] {
    const open = ids.filter((id) => find(id)?.framework === framework);
    if (open.length === ids.length) return open;

    // A response may have crossed a rescind; the offer then is one that the replay has made and removed, too.
    const removed = ids.filter(
      (id) => find(id) === undefined && Number(/\d+$/.exec(id)?.[0] ?? 0) < this.state.offers.serials,
    );
    if (open.length + removed.length < ids.length) this.noteDifference();
    if (this.firstDifference === null) return open;

    const oldest: OfferId[] = [];
    for (const offers of own) for (const { id } of offers) if (oldest.push(id) === ids.length) return oldest;
    return oldest;
  }

  private decline(
    framework: Framework,
    { offerIds, filters = {} }: Accept | MessageOf<'DECLINE'>,
  ): MessageOf<'DECLINE'> {
    const find = (id: OfferId): Offer | undefined => findOffer(this.state, id);
    const own = [framework.optimisticOffers, framework.offers];
    return { type: 'DECLINE', offerIds: this.answered(offerIds, framework, find, own), filters };
  }

  private accept(framework: Framework, call: Accept): Received['message'] {
    const { state, effects } = this;
    const operations = this.withoutRejected(framework, (call.operations ?? []).map(upgradeOperation));
    const tasks = operations.flatMap(tasksOf);
    const ids = tasks.length > 0 ? tasks.map(({ agentId }) => agentId) : this.agentOf(call, operations);
    const agents = [...new Set(ids)].flatMap((id) => state.agents.get(id) ?? []);
    if (agents.length === 0) return this.decline(framework, call);

    const needs = new Map(agents.map((agent) => [agent, neededOn(agent, framework, operations)]));
    const wanted = { framework, operations, needs };
    const isOffered = areOffered(state, wanted, call.offerIds);
    if (!isOffered) this.noteDifference(tasks[0]);

    if (this.firstDifference === null) this.tasks.matched += tasks.length;
    else if (namedRole(state, framework, operations) === undefined) this.tasks.withoutRole += tasks.length;
    if (isOffered) return { ...call, operations };

    const isConfirmed = tasks.some(({ taskId }) => this.evidence.unreported.get(this.number)?.has(taskId) !== true);
    for (const [agent, needed] of needs) {
      this.unplaced.provide(agent, needed, effects);
      if (isConfirmed) this.refuteLaunches(agent, needed);
    }
    return { ...call, operations, offerIds: makeOffers(state, wanted, effects) };
  }

  /** The agent of a call that launches nothing; none if it changes nothing, or its agent is unknown. */
  private agentOf({ offerIds }: Accept, operations: readonly OperationMessage[]): AgentId[] {
    const { state, evidence, unplaced, number, effects } = this;
    const { consumed } = combine(operations.flatMap(conversionsIn));
    const known = evidence.agents.get(number);
    if (known === null || consumed.isEmpty) return [];

    const offered = this.trustsOffers ? offerIds.flatMap((id) => state.offers.get(id)?.agentId ?? []) : [];
    if (known === undefined && offered.length > 0) return offered;

    // Rejected tasks mostly mean a rescinded offer, so only later evidence places the rest of their call.
    const mayDeduce = known === undefined && !evidence.unreported.has(number);
    const agent = mayDeduce ? unplaced.place(number, operations, effects) : state.agents.get(known as AgentId);
    if (agent !== undefined) {
      unplaced.provide(agent, consumed, effects);
      if (unusedOn(agent).contains(consumed)) return [agent.id];
    }

    unplaced.defer(number, operations);
    this.noteDifference();
    info(effects, 'the operations of this call wait until the journal shows their agent');
    return [];
  }

  /** Rejects the tasks that the recorded master has rejected, and returns what remains of the operations. */
  private withoutRejected(framework: Framework, operations: OperationMessage[]): OperationMessage[] {
    const verdicts = this.evidence.unreported.get(this.number);
    if (verdicts === undefined) return operations;

    const rejected = new Set([...verdicts.keys()].filter((taskId) => verdicts.get(taskId) === 'rejected'));
    this.tasks.rejected += rejected.size;
    return operations.flatMap((operation) => rejectTasks(this.state, framework, operation, rejected, this.effects));
  }

  /** Unconfirmed tasks were rejected if a reported one has got their resources. */
  private refuteLaunches(agent: Agent, needed: Resources): void {
    if (!this.evidence.isOpen || unusedOn(agent).contains(needed)) return;

    for (const task of agent.tasks) {
      const number = this.unconfirmed.get(task);
      if (number !== undefined) this.evidence.unreported.get(number)!.set(task.id, 'rejected');
    }
  }

  private checkLaunches({ number, framework, taskIds }: Race): void {
    const verdicts = this.evidence.unreported.get(number);
    for (const taskId of taskIds) {
      const task = framework.tasks.get(taskId);
      const verdict = verdicts?.get(taskId);
      if (task === undefined && verdict === undefined) this.tasks.missing++;
      if (task !== undefined && verdict === 'unconfirmed') this.unconfirmed.set(task, number);
    }
  }
}

/** Whether tasks are launched on the offers of the replay, and no call contradicts these. */
function decidesAlike(follower: Follower, events: Iterable<MasterEvent>): boolean {
  for (const event of events) {
    follower.reduce(event, []);
    if (follower.firstDifference !== null) return false;
  }
  return follower.tasks.matched > 0;
}

/** Sets `evidence.firstOtherRace`. Each rehearsal ends at its first difference, and may move that to an earlier call. */
function rehearseRaces(evidence: Evidence, events: () => Iterable<MasterEvent>, create: () => MasterState): void {
  for (let before = -1; before !== evidence.firstOtherRace;) {
    before = evidence.firstOtherRace;
    decidesAlike(new Follower(create(), evidence, true), events());
  }
}

/** Follows a journal on `state`. It is read in advance, on masters from `create`. */
export function followJournal(
  state: MasterState,
  events: () => Iterable<MasterEvent>,
  create: () => MasterState,
): Follower {
  const evidence = readEvidence(events(), create());
  if (state.optimistic.isOn) rehearseRaces(evidence, events, create);
  if (!evidence.isOpen) return new Follower(state, evidence);
  if (decidesAlike(new Follower(create(), evidence, true), events())) return new Follower(state, evidence, true);

  const rehearsal = new Follower(create(), evidence);
  for (const event of events()) rehearsal.reduce(event, []);
  return new Follower(state, evidence);
}
