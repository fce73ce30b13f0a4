/** `GET /history/tasks` and `GET /history/usage` (docs/run/history.md). */
import { isUnrestricted } from '../../../authorizer/authorizer.js';
import { closestName } from '../../../base/closest-name.js';
import type { Exchange } from '../../../base/exchange.js';
import { PRICES } from '../../../platform/settings/prices.js';
import { rejectValue, type ValueType } from '../../../platform/settings/setting.js';
import { integer, number, oneOf, TEXT } from '../../../platform/settings/value-types.js';
import { type Access, authenticatePrincipal, REFUSED } from '../../../platform/http/access.js';
import { respondPieces } from '../../../platform/http/json-stream.js';
import { respondText } from '../../../platform/http/responses.js';
import type { Route } from '../../../platform/http/router.js';
import { GROUPINGS, type PeriodJson } from '../../../protocol/history-responses.js';
import { TASK_STATES } from '../../../protocol/messages/task.js';
import { mayReadJobs, mayViewPart } from '../../../authorizer/viewing.js';
import { printViews, printWithLists } from '../../core/views/print.js';
import { isLeading, type LeadershipStatus } from '../leadership-status.js';
import type { Coverage, TaskHistory } from './history.js';
import type { Query } from './query.js';
import type { Owner } from './record.js';
import { parseCursor, TaskListReader, viewRecord } from './task-list.js';
import { MAX_GROUPS, UsageReader } from './usage.js';

export interface HistoryRouteOptions {
  readonly access: Access;
  readonly leadershipStatus: () => LeadershipStatus;
  /** Absent: the master keeps no history. */
  readonly history: TaskHistory | undefined;
}

const NO_HISTORY = 'This master keeps no history: it needs --work-dir or --history-dir, without --no-history';

const SHARED = ['since', 'until', 'name', 'job', 'role', 'user', 'framework', 'agent', 'state', 'prices', 'limit'];

/** Until the year 5138: milliseconds by mistake are out of range. */
const SECONDS = number({ min: 0, max: 1e11 });
const STATE = oneOf(Object.keys(TASK_STATES));
const LISTED_TASKS = 100;
const MAX_TASKS = 10_000;
const MAX_SLOTS = 100;

/** The latest gaps in a response. */
const MAX_GAPS = 100;

/** Reads a parameter. Throws MeteError (INVALID_ARGUMENT). */
type Read = <T>(name: string, type: Pick<ValueType<T>, 'read'>) => T | undefined;

type Respond = (history: TaskHistory, query: Query, read: Read, isWanted: () => boolean) => Promise<Iterable<string>>;

/** A filter that is ignored because of a typo would give a wrong bill. */
function parametersOf(exchange: Exchange, known: readonly string[]): Read {
  const parameters = new URLSearchParams(exchange.request.query);
  for (const name of parameters.keys()) {
    if (parameters.getAll(name).length > 1) rejectValue('parameter', name, 'it is repeated', 'give it once');
    if (known.includes(name) || name === 'jsonp') continue;
    const closest = closestName(name, known);
    rejectValue('parameter', name, 'it is unknown', `use ${closest ?? `one of ${known.join(', ')}`}`);
  }
  return (name, type) => (parameters.has(name) ? type.read(parameters.get(name), name) : undefined);
}

function queryOf(read: Read, { prices }: TaskHistory, mayView: Query['isVisible']): Query {
  const [since = 0, until = Infinity] = [read('since', SECONDS), read('until', SECONDS)];
  if (until <= since) rejectValue('until', until, 'it is not after since', 'give a later time');
  const states = read('state', TEXT)
    ?.split(',')
    .map((state) => STATE.read(state, 'state'));
  return {
    sinceMs: since * 1000,
    untilMs: until * 1000,
    name: read('name', TEXT),
    job: read('job', TEXT),
    role: read('role', TEXT),
    user: read('user', TEXT),
    framework: read('framework', TEXT),
    agent: read('agent', TEXT),
    states: states === undefined ? undefined : new Set(states),
    isVisible: mayView,
    prices: read('prices', PRICES) ?? prices,
  };
}

function periodOf(query: Query, nowMs: number, coverage: Coverage, firstStartMs = Infinity): PeriodJson {
  const { sinceMs, untilMs, prices } = query;
  const { beginMs, totalsUntilMs, gaps, failure } = coverage;
  const seconds = (ms: number): number => Math.round(ms) / 1000;
  return {
    since: seconds(sinceMs === 0 ? Math.min(beginMs, firstStartMs, untilMs) : sinceMs),
    until: seconds(Math.min(untilMs, nowMs)),
    begin: seconds(beginMs),
    ...(totalsUntilMs < sinceMs ? {} : { totals_until: seconds(totalsUntilMs) }),
    gaps: gaps
      .filter(({ fromMs, toMs }) => toMs >= sinceMs && fromMs < untilMs)
      .sort((a, b) => a.toMs - b.toMs)
      .slice(-MAX_GAPS)
      .map(({ fromMs, toMs, cause }) => ({ from: seconds(fromMs), to: seconds(toMs), cause })),
    ...(failure === null ? {} : { write_failure: failure }),
    ...(prices === undefined ? {} : { prices: Object.fromEntries(prices) }),
  };
}

const listTasks: Respond = async (history, query, read, isWanted) => {
  const limit = read('limit', integer({ min: 1, max: MAX_TASKS })) ?? LISTED_TASKS;
  const after = read('after', { read: (text) => parseCursor(String(text)) });
  const list = { ...query, limit, after, search: read('search', TEXT) };
  const [reader, coverage] = await history.read((now) => new TaskListReader(list, now), isWanted);
  const { records, next } = reader.result();
  const head = JSON.stringify({ ...periodOf(query, reader.nowMs, coverage), next });
  return printWithLists(() => head, { tasks: printViews(records, (record) => viewRecord(record, query)) });
};

const sumUsage: Respond = async (history, query, read, isWanted) => {
  const by = read('by', oneOf(GROUPINGS)) ?? 'role';
  const limit = read('limit', integer({ min: 1, max: MAX_GROUPS })) ?? MAX_GROUPS;
  const slots = read('slots', integer({ min: 1, max: MAX_SLOTS })) ?? 0;
  const usage = { ...query, by, limit, slots, search: read('search', TEXT) };
  const [reader, coverage] = await history.read((now, begin) => new UsageReader(usage, now, begin), isWanted);
  const { groups, ...sums } = await reader.result();
  const head = JSON.stringify({ ...periodOf(query, reader.nowMs, coverage, reader.firstStartMs), ...sums });
  return printWithLists(() => head, { groups: printViews(groups, (group) => group) });
};

/** As in the lists of tasks. Each job of the master counts as a framework with the user of its tasks. */
function isVisible({ authorizer }: Access, subject: string | null, owner: Owner): boolean {
  if (authorizer === null || isUnrestricted(authorizer, subject)) return true;
  if (mayReadJobs(authorizer, subject, owner, owner.role)) return true;
  const { runsJobs = false, principal, user, frameworkUser } = owner;
  const framework = { runsJobs, user: runsJobs ? user : frameworkUser, principal };
  const actions = [
    ['VIEW_FRAMEWORK', framework.user],
    ['VIEW_TASK', user],
  ] as const;
  return actions.every(([action, object]) => mayViewPart(authorizer, subject, action, framework, object));
}

export function historyRoutes({ access, leadershipStatus, history }: HistoryRouteOptions): Route[] {
  const route = (path: string, own: readonly string[], respond: Respond): Route => ({
    method: 'GET',
    path,
    async handle(exchange) {
      const principal = authenticatePrincipal(access, exchange, 'readonly');
      if (principal === REFUSED || !isLeading(exchange, leadershipStatus())) return;
      if (history === undefined) return respondText(exchange, 404, NO_HISTORY);
      const read = parametersOf(exchange, [...SHARED, ...own]);
      const query = queryOf(read, history, (owner) => isVisible(access, principal, owner));
      let isWanted = true;
      exchange.onAborted(() => (isWanted = false));
      const pieces = await respond(history, query, read, () => isWanted);
      if (isWanted) await respondPieces(exchange, pieces);
    },
  });
  return [
    route('/history/tasks', ['after', 'search'], listTasks),
    route('/history/usage', ['by', 'slots', 'search'], sumUsage),
  ];
}
