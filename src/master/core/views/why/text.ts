/** Builds the sentences of explanations. User-supplied names are not escaped; the output code must escape them. */
import { counted } from '../../../../base/counted.js';
import { timeBetween } from '../../../../base/duration.js';
import { UNCONFINED_HINT, UNCONFINED_TEXT } from '../../../../protocol/messages/confining-attribute.js';
import { fromMilli } from '../../../../resources/amount.js';
import { topLevelRole } from '../../../../resources/role-name.js';
import type { Framework } from '../../state.js';
import type { NearAgent, Obstacle, ObstacleReason } from './obstacles.js';

/** Names are cut, so that a sentence stays readable. */
const MAX_NAME = 60;

export function cutName(name: string): string {
  const letters = [...name];
  return letters.length <= MAX_NAME ? name : `${letters.slice(0, MAX_NAME - 1).join('')}…`;
}

export function nameOf({ id, info }: Framework): string {
  return cutName(info.name === '' ? id : info.name);
}

/** Maximum number of names in a sentence. */
const MAX_NAMED = 3;

/** Lists names as `a, b, c and 7 more`. `total` includes the names that are hidden from the viewer. */
export function namesText(names: readonly string[], total = names.length): string {
  const named = names.slice(0, MAX_NAMED).map(cutName);
  return named.join(', ') + (total > named.length ? ` and ${total - named.length} more` : '');
}

/** Formats the time since `fromMs` as ` for 3m`; empty if it is below a second. */
export function forTime(fromMs: number | null, nowMs: number): string {
  return fromMs === null || nowMs - fromMs < 1_000 ? '' : ` for ${timeBetween(fromMs, nowMs)}`;
}

/** The time until a moment, rounded up. */
function timeLeft(nowMs: number, untilMs: number): string {
  return timeBetween(nowMs, untilMs, Math.ceil);
}

const IN_MEGABYTES: ReadonlyMap<string, string> = new Map([
  ['mem', 'MB of memory'],
  ['disk', 'MB of disk'],
]);

/** Formats an amount with its resource: `64 cpus`, `4096 MB of memory`. */
export function amountText(name: string, milli: number): string {
  return `${fromMilli(milli)} ${IN_MEGABYTES.get(name) ?? name}`;
}

/** Formats an amount without the resource's name, for sentences that have already named it: `16`, `2048 MB`. */
export function bareAmountText(name: string, milli: number): string {
  return `${fromMilli(milli)}${IN_MEGABYTES.has(name) ? ' MB' : ''}`;
}

export function agentsText(agents: number, total: number): string {
  if (total === 1) return 'the only agent';
  return agents === total ? `all ${total} agents` : `${agents} of ${total} agents`;
}

function untilText({ firstMs, lastMs }: Obstacle, nowMs: number): string {
  if (firstMs === null || lastMs === null) return '';
  const first = timeLeft(nowMs, firstMs);
  const last = timeLeft(nowMs, lastMs);
  return first === last ? ` for another ${first}` : ` for another ${first} to ${last}`;
}

/** Whether the obstacle affects exactly one agent, so that its message needs a singular verb: `1 of 4 agents has`. */
function isOne({ agents }: Obstacle): boolean {
  return agents === 1;
}

/** The information needed to put an obstacle into words. */
export interface TextContext {
  /** The total number of agents. */
  readonly total: number;
  readonly nowMs: number;
  /**
   * Whether a job is being explained. The master answers a job's offers itself, so messages must not blame the user for
   * unanswered offers.
   */
  readonly isJob: boolean;
  /** If the request is pinned to one agent, that agent's hostname. */
  readonly home?: string | undefined;
  /** The names of the frameworks that are offered free resources first, and decline them; null if there are none. */
  readonly decliners: string | null;
  /** Why the master rate-limits the offers to this framework; absent if it does not. */
  readonly pacing?: string | undefined;
  /** Whether the viewer may see a framework's name. */
  readonly isVisible: (framework: Framework) => boolean;
}

/** Names the frameworks that hold the offers: `ads`, or `ads and 2 other frameworks`. */
function othersText({ others }: Obstacle, { isVisible }: TextContext): string {
  const named = [...others].find(isVisible);
  const more = others.size - (named === undefined ? 0 : 1);
  const rest = counted(more, 'other framework');
  if (named === undefined) return rest;
  return more === 0 ? nameOf(named) : `${nameOf(named)} and ${rest}`;
}

export function declinedText(resources: string, decliners: string): string {
  return `${resources} go first to frameworks that decline them: ${decliners}`;
}

/** Describes an obstacle as part of a sentence, such as `its constraints exclude 3 of 4 agents`. */
export function obstacleText(obstacle: Obstacle, context: TextContext): string {
  const { total, nowMs, home } = context;
  const { reason, role, capability, firstMs } = obstacle;
  const agents = home === undefined ? agentsText(obstacle.agents, total) : `its agent ${home}`;
  switch (reason) {
    case 'next':
      if (context.pacing !== undefined) return `resources are free on ${agents}, but ${context.pacing}`;
      if (context.decliners !== null) return declinedText(`the free resources of ${agents}`, context.decliners);
      return `the next allocation offers the free resources of ${agents}, smallest share first`;
    case 'refused':
      return `its filters refuse ${agents}${untilText(obstacle, nowMs)}`;
    case 'minimum':
      return `less is free on ${agents} than the minimum of an offer`;
    case 'gang':
      return `its tasks are offered together, and only a part of them fits on ${agents}`;
    case 'planned':
      return `free resources of ${agents} are held for planned starts`;
    case 'demand':
      return `none of the tasks that it waits for fits into the free resources of ${agents}`;
    case 'met':
      return `it waits for no more tasks, which excludes ${agents}`;
    case 'limit':
      return `the quota limit of role ${cutName(topLevelRole(role ?? ''))} is reached, which excludes ${agents}`;
    case 'guarantees':
      return `free resources of ${agents} are held back for guarantees of other roles`;
    case 'reserved':
      return `free resources of ${agents} are reserved for other roles`;
    case 'constraints':
      return `its constraints exclude ${agents}`;
    case 'unconfined':
      return `${UNCONFINED_TEXT}, which excludes ${agents} (${UNCONFINED_HINT})`;
    case 'capability':
      return capabilityText(capability, agents, isOne(obstacle) ? 's' : '');
    case 'used':
      return `${agents} ${isOne(obstacle) ? 'has' : 'have'} no free resources`;
    case 'offered':
      return `free resources of ${agents} are offered to ${othersText(obstacle, context)}${forTime(firstMs, nowMs)}`;
    case 'unanswered':
      if (context.isJob) return `the master is starting jobs on ${agents}`;
      return `it has not answered its offers of ${agents}${forTime(firstMs, nowMs)}`;
    case 'executors':
      return `${agents} reached the maximum number of executors`;
    case 'inactive':
      return `${agents} ${isOne(obstacle) ? 'is' : 'are'} not whitelisted`;
    case 'disk_pressure':
      return `${agents} ${isOne(obstacle) ? 'has' : 'have'} a nearly full disk (bytes or inodes)`;
    case 'awaited':
      return `${agents} ${isOne(obstacle) ? 'has' : 'have'} not reregistered since the failover`;
    case 'draining':
    case 'deactivated':
    case 'disconnected':
    case 'unreachable':
      return `${agents} ${isOne(obstacle) ? 'is' : 'are'} ${reason}`;
  }
}

function capabilityText(capability: string | null, agents: string, ending: string): string {
  const isOfAgents = capability === 'MULTI_ROLE' || capability === 'HIERARCHICAL_ROLE';
  if (isOfAgents) return `${agents} lack${ending} the capability ${capability}`;
  return `it lacks the capability ${capability ?? ''}, which ${agents} require${ending}`;
}

/** Why one agent is not offered, in a few words. */
export function shortText({ reason, verdict }: NearAgent, hasNeed: boolean, nowMs: number): string {
  const { untilMs, capability, role } = verdict;
  const until = untilMs === null ? '' : ` for another ${timeLeft(nowMs, untilMs)}`;
  const texts: Partial<Record<ObstacleReason, string>> = {
    next: 'offered in the next allocation',
    refused: `refused by a filter${until}`,
    minimum: hasNeed ? 'less than it needs' : 'less than the minimum of an offer',
    gang: 'room for a part of its gang',
    planned: 'held for work that comes first',
    demand: 'too little free for its tasks',
    met: 'its demand is met',
    limit: `quota limit of role ${cutName(topLevelRole(role))}`,
    guarantees: 'held back for guarantees of other roles',
    reserved: 'reserved for other roles',
    constraints: 'excluded by constraints',
    unconfined: 'cannot switch users',
    capability: `capability ${capability ?? ''} missing`,
    unanswered: 'in an open offer',
    executors: 'maximum number of executors reached',
    inactive: 'not whitelisted',
    disk_pressure: 'disk nearly full',
  };
  return texts[reason] ?? reason;
}
