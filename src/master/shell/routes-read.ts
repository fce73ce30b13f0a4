/**
 * The read-only endpoints of Mesos' older API. State is served by the leader only; health, version, flags and metrics
 * by every master. Large responses are generated in chunks, so that the master is not blocked.
 */
import { isLimitedMember, ruleText } from '../../authorizer/authorizer.js';
import { permissionsOf } from '../../authorizer/permissions.js';
import { defined } from '../../base/defined.js';
import { parseDuration } from '../../base/duration.js';
import { invalid, MeteError } from '../../base/errors.js';
import type { Exchange, Responder } from '../../base/exchange.js';
import { respondText } from '../../platform/http/responses.js';
import { respondPieces } from '../../platform/http/json-stream.js';
import { numify } from '../../platform/http/query-number.js';
import type { Route } from '../../platform/http/router.js';
import type { MasterListJson, SortersJson } from '../../protocol/master-responses.js';
import { MESOS_VERSION } from '../../protocol/mesos-version.js';
import {
  clusterStatus,
  maintenanceSchedule,
  quotaStatus,
  weightInfos,
} from '../../protocol/messages/operator-shapes.js';
import { printV1Json } from '../../protocol/v1/json.js';
import {
  type Metrics,
  PROMETHEUS_TYPE,
  prometheusPieces,
  snapshotPieces,
} from '../../platform/telemetry/prometheus.js';
import { hostPort } from '../../platform/transport/transport.js';
import * as views from '../core/views/index.js';
import {
  type Action,
  authorizeRequest,
  authenticatePrincipal,
  type Realm,
  REFUSED,
} from '../../platform/http/access.js';
import { isLeading, type LeadershipStatus } from './leadership-status.js';
import type { RecentUse } from './recent-use.js';
import { quotaStatusOf, type ReadContext, scheduleOf, statusOf, viewerOf, weightsOf } from './v1/operator-reads.js';
import { replacesLogin } from '../core/authorization.js';
import type { MasterRoster } from './master-roster.js';

export interface ReadOptions {
  /** Absent: no masters are listed, as in a replay. */
  readonly roster?: MasterRoster | undefined;
  /** Whether each election server is up, by address. */
  readonly electionServers?: (() => Promise<ReadonlyMap<string, boolean>>) | undefined;
  readonly context: ReadContext;
  readonly leadershipStatus: () => LeadershipStatus;
  /** Metrics that are cheap for any cluster size: process, connections, queue, usage, allocator. */
  readonly quickMetrics: () => Metrics;
  readonly printMetrics?: (() => Promise<string>) | undefined;
  readonly nowMs: () => number;
  readonly version: string;
  /** For `/sorters`; absent: there is no such route. */
  readonly sorterStatus?: (() => SortersJson) | undefined;
  readonly transportName?: string | undefined;
  readonly recentUse: Pick<RecentUse, 'view'>;
  /** The position in a journal that is replayed; absent: a running master. */
  readonly journal?: () => { readonly event: number; readonly events: number };
}

type View = (query: URLSearchParams, principal: string | null) => Iterable<string>;

/** A count in the query. As in Mesos, invalid values are ignored, and negative ones are larger than any count. */
function parseCount(query: URLSearchParams, name: string): number | undefined {
  const count = numify(query.get(name) ?? '');
  if (count === null) return undefined;
  return count < 0 ? Infinity : count;
}

/** A time in seconds. Throws MeteError (INVALID_ARGUMENT). */
function parseSeconds(query: URLSearchParams, name: string): number | undefined {
  const text = query.get(name);
  if (text === null) return undefined;
  if (/^\d+(\.\d+)?$/.test(text)) return Number(text);
  throw invalid(name, text, 'it is not a number', 'give seconds since 1970');
}

function taskQuery(query: URLSearchParams): views.TaskQuery {
  const limit = parseCount(query, 'limit');
  const offset = parseCount(query, 'offset');
  const frameworkId = query.get('framework_id');
  const taskId = query.get('task_id');
  return {
    ...defined({ limit, offset }),
    order: query.get('order') === 'asc' ? 'asc' : 'des',
    ...(frameworkId === null ? {} : { frameworkId }),
    ...(taskId === null ? {} : { taskId }),
  };
}

/** Number of tasks in a response without `limit`. */
const LISTED_TASKS = 1000;

function taskSearch(query: URLSearchParams): views.TaskSearch {
  return {
    taskId: query.get('task_id') ?? undefined,
    taskName: query.get('task_name') ?? undefined,
    frameworkId: query.get('framework_id') ?? undefined,
    agentId: query.get('slave_id') ?? undefined,
    executorId: query.get('executor_id') ?? undefined,
    states: query.get('state')?.toUpperCase().split(','),
    since: parseSeconds(query, 'since'),
    text: query.get('search') ?? undefined,
    limit: parseCount(query, 'limit') ?? LISTED_TASKS,
  };
}

function agentSearch(query: URLSearchParams): views.AgentSearch {
  return {
    id: query.get('slave_id') ?? undefined,
    text: query.get('search') ?? undefined,
    limit: parseCount(query, 'limit'),
  };
}

/** Maximum number of explanations that are computed at the same time. */
const MAX_EXPLANATIONS = 4;

/** Limits how many texts are generated at the same time. Throws MeteError (OVERLOADED) beyond that. */
function limitConcurrency<A extends readonly unknown[]>(
  limit: number,
  print: (...parameters: A) => Iterable<string>,
): (...parameters: A) => Generator<string> {
  let running = 0;
  return function* (...parameters) {
    if (running >= limit) {
      const reason = 'the maximum number of concurrent explanations is reached';
      throw new MeteError('OVERLOADED', { field: 'why', value: running, reason, hint: 'retry later' });
    }
    running++;
    try {
      yield* print(...parameters);
    } finally {
      running--;
    }
  };
}

/** Rejects an invalid `timeout` parameter. Throws MeteError (INVALID_ARGUMENT). */
function checkTimeout(query: URLSearchParams): void {
  const timeout = query.get('timeout');
  if (timeout === null || parseDuration(timeout) !== null) return;
  throw invalid('timeout', timeout, 'it is not a duration', 'write timeout=5secs');
}

/** Authentication realm, permission, and whether every master serves the route. */
interface Rules {
  /** Null: no authentication. */
  readonly realm?: Realm | null;
  readonly anyMaster?: boolean;
  readonly permission?: readonly [action: Action, object?: string];
  /** Equal requests share a response. REQUIRES: the view uses the principal only for ACLs. */
  readonly isShared?: boolean;
}

/** Creates a route with a JSON response. */
type JsonRoute = (path: string, view: View, rules?: Rules) => Route;

const PUBLIC: Rules = { realm: null, anyMaster: true };
const READ_WRITE: Rules = { realm: 'readwrite' };
const METRICS = ['GET_ENDPOINT_WITH_PATH', '/metrics/snapshot'] as const;
const FORBIDDEN = '403 Forbidden.';

/** A field of the overview. */
function positionIn(journal: ReadOptions['journal']): { journal?: { event: number; events: number } } {
  return journal === undefined ? {} : { journal: { ...journal() } };
}

/** The routes, without the `/master` prefix. */
export function readRoutes(options: ReadOptions): Route[] {
  const { context, leadershipStatus, quickMetrics, nowMs, version, recentUse, journal } = options;
  const { state, access } = context;
  const json: JsonRoute = (path, view, { realm = 'readonly', anyMaster, permission, isShared } = {}) => ({
    method: 'GET',
    path,
    async handle(exchange) {
      const principal = realm === null ? null : authenticatePrincipal(access, exchange, realm);
      if (principal === REFUSED || !(anyMaster === true || isLeading(exchange, leadershipStatus()))) return;
      if (permission !== undefined && !access.approves(principal, ...permission)) {
        return respondText(exchange, 403, FORBIDDEN);
      }

      const query = new URLSearchParams(exchange.request.query);
      const respond = (to: Responder): Promise<void> => respondPieces(to, view(query, principal));
      if (isShared === true) await context.sharedReads.serve(exchange, [path, viewerOf(access, principal)], respond);
      else await respond(exchange);
    },
  });
  const large = (path: string, view: View): Route => json(path, view, { isShared: true });
  const forPeers = (route: Route): Route => ({
    ...route,
    handle: (exchange, parameters) => (access.admitsPeer(exchange) ? route.handle(exchange, parameters) : undefined),
  });
  const { sorterStatus } = options;
  const ofSettings = { anyMaster: true, permission: ['VIEW_FLAGS'] } as const;
  const { authorizer } = access;
  const visibilityFor = (principal: string | null): views.Visibility => views.visibilityOf(authorizer, principal);
  const idIn = (query: URLSearchParams, name: string): string | undefined => query.get(name) ?? undefined;
  const whole = (value: unknown): string[] => [JSON.stringify(value)];
  const why = limitConcurrency(MAX_EXPLANATIONS, (query: URLSearchParams, visibility: views.Visibility) => {
    const { framework = null, task = null, role = null, request } = Object.fromEntries(query) as Record<string, string>;
    const requestRole = idIn(query, 'request_role');
    return views.printWhy({ framework, task, role }, { state, nowMs: nowMs(), visibility, request, requestRole });
  });
  return [
    { method: 'GET', path: '/health', handle: (exchange) => respondText(exchange, 200, '') },
    json(
      '/version',
      () =>
        whole({
          version: MESOS_VERSION,
          mete_version: version,
          mete_engine: state.allocator.engineName,
          mete_transport: options.transportName,
          ...views.BUILD,
        }),
      PUBLIC,
    ),
    large('/state', (_query, principal) => views.printState(state, visibilityFor(principal))),
    large('/state-summary', (_query, principal) => views.printSummary(state, visibilityFor(principal))),
    large('/slaves', (query, principal) => {
      const search = agentSearch(query);
      return views.printWithLists(() => '{}', views.printAgentLists(state, search, visibilityFor(principal)));
    }),
    large('/frameworks', (query, principal) =>
      views.printFrameworks(state, idIn(query, 'framework_id'), visibilityFor(principal)),
    ),
    json('/roles', (_query, principal) =>
      views.printRoles(state, (role) => access.approves(principal, 'VIEW_ROLE', role)),
    ),
    large('/tasks', (query, principal) => views.printTasks(state, taskQuery(query), visibilityFor(principal))),
    ...views.TASK_LISTS.map((list) =>
      large(`/tasks/${list}`, (query, principal) =>
        views.printTaskList(state, list, taskSearch(query), visibilityFor(principal)),
      ),
    ),
    json('/executors', (query, principal) =>
      views.printExecutors(state, query.get('framework_id') ?? '', visibilityFor(principal)),
    ),
    json('/overview', (_query, principal) =>
      views.printOverview(state, nowMs(), visibilityFor(principal), version, positionIn(journal)),
    ),
    json('/history', (_query, principal) =>
      whole(recentUse.view((role) => access.approves(principal, 'VIEW_ROLE', role))),
    ),
    json('/why', (query, principal) => why(query, visibilityFor(principal))),
    large('/offers', (_query, principal) => views.printOffers(state, visibilityFor(principal))),
    json('/flags', () => whole({ flags: state.settings.flags }), ofSettings),
    ...(sorterStatus === undefined ? [] : [json('/sorters', () => whole(sorterStatus()), ofSettings)]),
    json('/weights', (_query, principal) => [printV1Json(weightInfos, weightsOf(context, principal))], READ_WRITE),
    json('/quota', (_query, principal) => [printV1Json(quotaStatus, quotaStatusOf(context, principal))], READ_WRITE),
    json(
      '/maintenance/schedule',
      (_query, principal) => [printV1Json(maintenanceSchedule, scheduleOf(context, principal))],
      READ_WRITE,
    ),
    json('/maintenance/status', (_query, principal) => [printV1Json(clusterStatus, statusOf(context, principal))]),
    json('/permissions/user', (query, principal) => {
      const login = query.get('login') ?? 'root';
      const confined = isLimitedMember(authorizer, principal);
      return whole({ user: confined || replacesLogin(state, principal, login) ? 'root' : login, confined });
    }),
    json(
      '/permissions/caller',
      (_query, principal) =>
        whole({ principal, operator: state.authorizer?.approves(principal, 'MANAGE_JOBS') ?? false }),
      READ_WRITE,
    ),
    mastersRoute(options),
    forPeers(json('/masters/self', () => whole(options.roster?.ownReport() ?? {}), PUBLIC)),
    permissionsRoute(context, leadershipStatus),
    ...metricsRoutes(context, quickMetrics, json),
    ...(options.printMetrics === undefined ? [] : [typedMetricsRoute(context, options.printMetrics)]),
    forPeers({ method: '*', path: '/redirect', handle: (exchange) => redirect(exchange, context, leadershipStatus()) }),
  ];
}

function mastersRoute({ context: { access }, leadershipStatus, roster, electionServers }: ReadOptions): Route {
  return {
    method: 'GET',
    path: '/masters',
    async handle(exchange) {
      const client = authenticatePrincipal(access, exchange, 'readonly');
      if (client === REFUSED || !isLeading(exchange, leadershipStatus())) return;

      const servers = [...((await electionServers?.()) ?? [])].map(([address, up]) => ({ address, up }));
      const masters = roster?.list() ?? [];
      const list: MasterListJson = servers.length === 0 ? { masters } : { masters, election_servers: servers };
      await respondPieces(exchange, [JSON.stringify(list)]);
    },
  };
}

/** The permissions of other principals reveal the ACLs, as `/flags` does. */
function permissionsRoute({ access, state }: ReadContext, leadershipStatus: () => LeadershipStatus): Route {
  return {
    method: 'GET',
    path: '/permissions',
    async handle(exchange) {
      const client = authenticatePrincipal(access, exchange, 'readonly');
      if (client === REFUSED || !isLeading(exchange, leadershipStatus())) return;

      const principal = new URLSearchParams(exchange.request.query).get('principal') ?? client;
      if (principal !== client && !access.approves(client, 'VIEW_FLAGS')) {
        const reason = `You may not see the permissions of others ${ruleText(access.authorizer, 'ACL view_flags')}`;
        return respondText(exchange, 403, `${FORBIDDEN} ${reason}`);
      }
      await respondPieces(exchange, [JSON.stringify(permissionsOf(state.authorizer?.acls ?? null, principal))]);
    },
  };
}

function typedMetricsRoute({ access }: ReadContext, print: () => Promise<string>): Route {
  return {
    method: 'GET',
    path: '/metrics',
    async handle(exchange) {
      if (!authorizeRequest(access, exchange, 'readonly', ...METRICS)) return;
      await respondPieces(exchange, [await print()], { contentType: PROMETHEUS_TYPE });
    },
  };
}

function metricsRoutes(
  { access, metrics }: ReadContext,
  quickMetrics: ReadOptions['quickMetrics'],
  json: JsonRoute,
): Route[] {
  const rules: Rules = { anyMaster: true, permission: METRICS };
  const snapshot: View = (query) => {
    checkTimeout(query);
    return snapshotPieces(metrics());
  };
  return [
    json('/metrics/snapshot', snapshot, rules),
    json('/metrics/process', () => snapshotPieces([quickMetrics()]), rules),
    {
      method: 'GET',
      path: '/metrics/prometheus',
      handle(exchange) {
        if (!authorizeRequest(access, exchange, 'readonly', ...METRICS)) return;
        return respondPieces(exchange, prometheusPieces(metrics()), { contentType: PROMETHEUS_TYPE });
      },
    },
  ];
}

/** Redirects to the address of the leader, without a path. */
function redirect(exchange: Exchange, { state }: ReadContext, leadershipStatus: LeadershipStatus): void {
  if (leadershipStatus.type === 'leaderless') return respondText(exchange, 503, 'No leader elected');
  const { masterInfo } = state.settings;
  const own = { hostname: masterInfo.hostname ?? masterInfo.address?.ip ?? '', port: masterInfo.port };
  const { hostname, port } = leadershipStatus.type === 'following' ? leadershipStatus.leader : own;
  respondText(exchange, 307, '', { location: `//${hostPort(hostname, port)}` });
}
