/**
 * Explains why a framework got an offer in a recorded allocation cycle, or why not. The allocation is replayed with an
 * engine that records its reasons.
 */
import type { Asked } from '../../allocator/explain/explain.js';
import type { Reason } from '../../allocator/engine/explaining-visit.js';
import type { PlannedOffer } from '../../allocator/model.js';
import { printDuration } from '../../base/duration.js';
import type { MasterEvent } from '../../master/core/events.js';
import type { Agent, Framework, MasterState, Offer } from '../../master/core/state.js';
import { printResources } from '../scenarios/names.js';
import { timesSince } from './describe.js';
import { createMasterNames, type MasterNames } from './master-names.js';
import type { JournalReplay } from './journal-replay.js';

const REASONS: Readonly<Record<Reason, string>> = {
  offered: 'offered',
  capabilities: 'the agent requires a capability that the framework lacks',
  constraints: 'its offer constraints exclude the agent',
  nothing: 'quota limits, guarantees of other roles or reservations leave nothing for the role',
  minimum: 'the remaining resources are below the minimum allocatable resources',
  later: 'it has reached its limit of agents per cycle; further offers follow',
  demand: 'none of the tasks that it waits for fits',
  met: 'it waits for no more tasks',
  refused: 'it declined these resources, and its filter is still active',
};

/** Maximum number of agents listed per reason; the others are counted. */
const MAX_AGENTS = 12;

/** Which allocation cycle is explained; absent: the last one. */
export interface JournalPosition {
  readonly fromEvent?: number | undefined;
  readonly atMs?: number | undefined;
}

interface Found {
  readonly number: number;
  readonly offer: string | null;
}

function isAllocation(event: MasterEvent | null): event is Extract<MasterEvent, { type: 'TimerFired' }> {
  return event?.type === 'TimerFired' && event.timer === 'allocate';
}

function frameworkNamed(state: MasterState, names: MasterNames, target: string): Framework | undefined {
  return [...state.frameworks.values()].find(({ id, info }) => [id, names.framework(id), info.name].includes(target));
}

/** Finds the event that made the offer, or the matching allocation cycle for a framework. */
function find(replay: JournalReplay, target: string, { fromEvent, atMs }: JournalPosition): Found | null {
  const names = createMasterNames(replay.state);
  const isPlaced = fromEvent !== undefined || atMs !== undefined;
  let found: Found | null = null;
  for (let event = replay.peek(); event !== null; event = replay.peek()) {
    const { cycles } = replay.state.allocator.counters();
    const step = replay.next()!;
    names.follow(step);
    if (!isAllocation(event)) continue;
    for (const effect of step.effects) {
      if (effect.type !== 'Send' || effect.message.type !== 'OFFERS') continue;
      const offer = effect.message.offers.find(({ id }) => id === target || names.offer(id) === target);
      if (offer !== undefined) return { number: step.number, offer: offer.id };
    }
    if (step.number < (fromEvent ?? 0) || event.at - replay.startMs < (atMs ?? 0)) continue;
    if (replay.state.allocator.counters().cycles === cycles || replay.state.agents.size === 0) continue;
    if (frameworkNamed(replay.state, names, target) === undefined) continue;
    found = { number: step.number, offer: null };
    if (isPlaced) return found;
  }
  return found;
}

/** The explanation as lines; null if the journal has no such offer or framework there. `open` restarts the journal. */
export function explainOffers(open: () => JournalReplay, target: string, place: JournalPosition): string[] | null {
  const first = open();
  const found = find(first, target, place);
  first.close();
  if (found === null) return null;
  const replay = open();
  try {
    const { state } = replay;
    const names = createMasterNames(state);
    for (let number = 1; number < found.number; number++) names.follow(replay.next()!);
    const event = replay.peek()!;
    const explanation = explainNext(replay);
    const when = `#${found.number} at ${timesSince(replay.startMs)(event.at)}`;
    const context = { state, names, explanation };
    if (found.offer === null) return explainFramework(context, frameworkNamed(state, names, target)!, when);
    return explainOffer(context, found.offer, when);
  } finally {
    replay.close();
  }
}

/** The decisions of one allocation, and its offers. */
interface Explanation {
  readonly asked: readonly Asked[];
  readonly offers: readonly Offer[];
}

function explainNext(replay: JournalReplay): Explanation {
  const { allocator, offers } = replay.state;
  const before = new Set(offers);
  const asked = allocator.steering.decisionsOf(() => void replay.next());
  return { asked, offers: [...offers].filter((offer) => !before.has(offer)) };
}

interface ExplainContext {
  readonly state: MasterState;
  readonly names: MasterNames;
  readonly explanation: Explanation;
}

function explainOffer({ state, names, explanation }: ExplainContext, offerId: string, when: string): string[] {
  const offer = state.offers.get(offerId as never)!;
  const agent = names.agent(offer.agentId);
  const what = `${names.offer(offer.id)}: ${agent} ${printResources(offer.resources)}`;
  const title = `${what} to ${names.framework(offer.frameworkId)} for ${offer.role}, by event ${when}`;
  if (offer.planned !== undefined) return [title, ...plannedLines(offer.planned)];
  const asked = explanation.asked.filter(({ agentId }) => agentId === offer.agentId);
  const lines = asked.map(({ frameworkId, role, isForGuarantee, reason }) => {
    const why = isForGuarantee ? ' (for its guarantee)' : '';
    return `  ${names.framework(frameworkId)} for ${role}${why}: ${REASONS[reason]}`;
  });
  const before = new Set(asked.map(({ frameworkId, role }) => `${frameworkId} ${role}`));
  for (const framework of state.frameworks.values()) {
    for (const role of framework.roles) {
      if (before.has(`${framework.id} ${role}`)) continue;
      const why = notConsideredReason(framework, role, 'it is later in the order');
      lines.push(`  not considered: ${names.framework(framework.id)} for ${role}: ${why}`);
    }
  }
  return [title, `considered for ${agent}, smallest share first:`, ...new Set(lines)];
}

function plannedLines({ request, durationMs, endMs, untilMs }: PlannedOffer): string[] {
  const whose = request === undefined ? 'a request' : `request ${request}`;
  const lines = [`the plan started ${whose}, whose tasks take at most ${printDuration(durationMs)}`];
  if (untilMs === undefined) return lines;
  const gapMs = 1000 * Math.ceil((untilMs - (endMs - durationMs)) / 1000);
  return [...lines, `it is a lent gap: a promised start on this agent follows after ${printDuration(gapMs)}`];
}

function notConsideredReason(framework: Framework, role: string, otherwise: string): string {
  if (!framework.active) return 'the framework is not active';
  return framework.suppressedRoles.has(role) ? 'it has suppressed offers' : otherwise;
}

function notOfferedReason(
  { state, names, explanation }: ExplainContext,
  framework: Framework,
  role: string,
  agent: Agent,
): string {
  const isPlanned = explanation.offers.some((offer) => {
    const isOwn = offer.frameworkId === framework.id && offer.role === role && offer.agentId === agent.id;
    return isOwn && offer.planned !== undefined;
  });
  if (isPlanned) return 'offered by the plan';
  const waiting = state.allocator.demand(framework.id, role).requests?.filter(({ wanted }) => wanted > 0) ?? [];
  if (waiting.length > 0 && waiting.every(({ durationMs }) => durationMs !== undefined)) {
    return notConsideredReason(framework, role, 'the plan starts none of its tasks here now');
  }
  const ofAgent = explanation.asked.filter(({ agentId }) => agentId === agent.id);
  const mine = ofAgent.filter((one) => one.frameworkId === framework.id && one.role === role);
  const verdict: Asked | undefined = mine.find(({ reason }) => reason === 'offered') ?? mine.at(-1);
  if (verdict !== undefined) return REASONS[verdict.reason];
  if (!agent.active) return 'the agent is not active';
  const isOffered = explanation.offers.some(({ agentId }) => agentId === agent.id);
  if (!isOffered && state.allocator.agent(agent.id).available.isEmpty) return 'the agent has no free resources';
  if ((framework.recipients.get(role)?.state ?? 'open') !== 'open') return REASONS.later;
  const taker = ofAgent.find(({ reason }) => reason === 'offered');
  const otherwise = 'the agent was unchanged, or is due in the next allocation cycle';
  const first = taker === undefined ? null : names.framework(taker.frameworkId);
  const before = first === null ? otherwise : `${first} was first and got all resources`;
  return notConsideredReason(framework, role, before);
}

function explainFramework(context: ExplainContext, framework: Framework, when: string): string[] {
  const { state, names } = context;
  const lines = [`${names.framework(framework.id)} in the allocation of event ${when}`];
  for (const role of framework.roles) {
    const byReason = new Map<string, string[]>();
    for (const agent of state.agents.values()) {
      const reason = notOfferedReason(context, framework, role, agent);
      byReason.set(reason, [...(byReason.get(reason) ?? []), names.agent(agent.id)]);
    }
    for (const [reason, agents] of byReason) {
      const more = agents.length > MAX_AGENTS ? ` and ${agents.length - MAX_AGENTS} more` : '';
      lines.push(`  for ${role}, ${agents.slice(0, MAX_AGENTS).join(' ')}${more}: ${reason}`);
    }
  }
  return lines;
}
