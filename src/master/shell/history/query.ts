/** What all queries of the history share: the period, filters, authorization, and hours with their cost. */
import { hostPort } from '../../../base/host-port.js';
import type { Prices } from '../../../platform/settings/prices.js';
import type { UsedJson } from '../../../protocol/history-responses.js';
import type { Times } from './block.js';
import { type HistoryRecord, memoized, type Owner, type Place } from './record.js';
import { HOUR_MS } from './totals.js';

export interface Query {
  /** The period includes its beginning, but not its end. */
  readonly sinceMs: number;
  readonly untilMs: number;
  /** A job, or a task by its id or name. */
  readonly name?: string | undefined;
  readonly job?: string | undefined;
  /** Includes the roles below it. */
  readonly role?: string | undefined;
  readonly user?: string | undefined;
  /** An id, its end after a hyphen, or a name. */
  readonly framework?: string | undefined;
  /** The same, or `host:port`. */
  readonly agent?: string | undefined;
  readonly states?: ReadonlySet<string> | undefined;
  readonly isVisible: (owner: Owner) => boolean;
  readonly prices: Prices | undefined;
}

export function userOf({ principal, user }: Owner): string {
  return principal === '' ? user : principal;
}

/** '' for totals. */
export function addressOf({ hostname, port }: Place): string {
  return port === undefined ? hostname : hostPort(hostname, port);
}

const isId = (id: string, wanted: string): boolean => id === wanted || id.endsWith(`-${wanted}`);

function ownerMatches(owner: Owner, { job, role, user, framework, isVisible }: Query): boolean {
  if (job !== undefined && owner.job !== job) return false;
  if (role !== undefined && owner.role !== role && !owner.role.startsWith(`${role}/`)) return false;
  if (user !== undefined && userOf(owner) !== user) return false;
  if (framework !== undefined && owner.framework !== framework && !isId(owner.frameworkId, framework)) return false;
  return isVisible(owner);
}

export function overlaps({ sinceMs, untilMs }: Query, { firstStartMs, lastEndMs }: Times): boolean {
  return lastEndMs >= sinceMs && firstStartMs < untilMs;
}

/** Whether a record is in the period, matches the filters, and is visible. */
export function filterOf(query: Query): (record: HistoryRecord) => boolean {
  const { sinceMs, untilMs, name, agent, states } = query;
  const hasOwner = memoized((owner: Owner) => ownerMatches(owner, query));
  const hasAgent = memoized(
    (place: Place) => agent === place.hostname || agent === addressOf(place) || isId(place.id ?? '', agent ?? ''),
  );
  return (record) => {
    const { endMs, owner } = record;
    // Only a task that ends at the very beginning has a part in the period.
    if (endMs < sinceMs || (endMs === sinceMs && record.tasks === 0) || record.startMs >= untilMs) return false;
    if (!hasOwner(owner) || (agent !== undefined && !hasAgent(record.agent))) return false;
    if (states !== undefined && !states.has(record.state)) return false;
    return name === undefined || owner.job === name || record.id === name || record.name === name;
  };
}

/** The time of a record within the period. */
export function msWithin({ sinceMs, untilMs }: Query, { startMs, endMs }: HistoryRecord): number {
  return Math.max(0, Math.min(endMs, untilMs) - Math.max(startMs, sinceMs));
}

/** Without the noise of floating-point sums. */
export function rounded(value: number): number {
  return Number(value.toPrecision(12));
}

/** `sums`: thousandths multiplied by milliseconds. */
export function usedOf(sums: Iterable<readonly [string, number]>, prices: Prices | undefined): UsedJson {
  const hours = [...sums].map(([name, sum]) => {
    const perUnit = name === 'mem' || name === 'disk' ? 1024 : 1;
    return [name, rounded(sum / 1000 / perUnit / HOUR_MS)] as const;
  });
  if (prices === undefined) return { hours: Object.fromEntries(hours) };
  const cost = hours.reduce((sum, [name, amount]) => sum + amount * (prices.get(name) ?? 0), 0);
  return { hours: Object.fromEntries(hours), cost: rounded(cost) };
}
