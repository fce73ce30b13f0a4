/** The HTTP routes of the master. Reads are views of its state; writes go through the core as operator calls. */
import type { LogFunction } from '../../base/core.js';
import type { Exchange, ExchangeHandler } from '../../base/exchange.js';
import { hostOf } from '../../base/failure-limit.js';
import { isLoopback } from '../../base/host-port.js';
import { endpointRoutes } from '../../platform/http/endpoints.js';
import { type FileEndpoint, fileRoutes } from '../../platform/http/file-routes.js';
import { processRoutes } from '../../platform/http/process-routes.js';
import { createRouter, type Route } from '../../platform/http/router.js';
import { sessionRoutes } from '../../platform/http/session-routes.js';
import { SharedReads } from '../../platform/http/shared-reads.js';
import { withSameOrigin } from '../../platform/http/same-origin.js';
import { signInLinkRoutes } from '../../platform/http/sign-in-links.js';
import { createFiles, fixedRoots } from '../../platform/http/virtual-files.js';
import { webRoutes } from '../../platform/http/web-routes.js';
import type { LoggingLevel } from '../../platform/telemetry/logging-level.js';
import type { ProcessMetrics } from '../../platform/telemetry/process-metrics.js';
import type { MetricGroups, Metrics } from '../../platform/telemetry/prometheus.js';
import type { TransportLimits } from '../../platform/transport/transport.js';
import type { MasterState } from '../core/state.js';
import * as views from '../core/views/index.js';
import {
  type Access,
  type AccessOptions,
  createAccess,
  authorizeRequest,
  mayToggleLevel,
  REFUSED,
} from '../../platform/http/access.js';
import { agentRoutes } from './agent-routes.js';
import type { MasterDriver } from './drive-master.js';
import type { TaskHistory } from './history/history.js';
import { historyRoutes } from './history/routes.js';
import type { MasterRoster } from './master-roster.js';
import type { Membership } from './members/membership.js';
import { memberRoutes } from './members/routes.js';
import { createOperatorRequests } from './operator-requests.js';
import type { RecentUse } from './recent-use.js';
import { readRoutes } from './routes-read.js';
import { writeRoutes } from './routes-write.js';
import { STANDALONE, canServeWebUi, type LeadershipStatus } from './leadership-status.js';
import { operatorHandler } from './v1/operator.js';
import { createSubscribers } from './v1/operator-events.js';
import type { ReadContext } from './v1/operator-reads.js';
import { schedulerHandler } from './v1/scheduler.js';
import type { SortersJson } from '../../protocol/master-responses.js';

export interface RouteOptions {
  readonly state: MasterState;
  readonly driver: MasterDriver;
  readonly nowMs: () => number;
  readonly version: string;
  /** For `/sorters`; absent: there is no such route. */
  readonly sorterStatus?: (() => SortersJson) | undefined;
  readonly transportName?: string;
  readonly metrics: ProcessMetrics;
  /** The text of `/metrics`; absent: there is no such route. */
  readonly printMetrics?: () => Promise<string>;
  readonly electionServers?: () => Promise<ReadonlyMap<string, boolean>>;
  /** Samples of the last hour, for /history. */
  readonly recentUse: Pick<RecentUse, 'view'>;
  /** The routes of jobs, which are a layer above the master. */
  readonly jobRoutes: (access: Access) => readonly Route[];
  /** Absent: the master keeps no history. */
  readonly history?: TaskHistory | undefined;
  /** The leadership status; absent: a master without an election. */
  readonly leadershipStatus?: () => LeadershipStatus;
  readonly roster?: MasterRoster;
  readonly access?: AccessOptions;
  /** Absent: the master has no authority of its own. */
  readonly membership?: Membership | null;
  /** The `host:port` in invitations. */
  readonly address?: string;
  /** Files and directories that can be read over HTTP, by their virtual paths. */
  readonly files?: ReadonlyMap<string, string>;
  /** Directory of the web UI; absent: no web UI. */
  readonly webuiDir?: string | undefined;
  readonly level: LoggingLevel;
  /** Maximum number of operator event streams; beyond it the oldest is closed. */
  readonly maxSubscribers?: number;
  readonly log: LogFunction;
  readonly limits: TransportLimits;
  readonly onFault?: (error: unknown) => void;
}

/** As Mesos' --max_operator_event_stream_subscribers. */
const MAX_SUBSCRIBERS = 1000;

/** Send buffer limit of an operator event stream. */
const SUBSCRIBER_BUFFER_BYTES = 32 * 2 ** 20;

/** About this many agents or tasks are printed in a millisecond. */
const ITEMS_PER_MS = 100;

function countItems({ agents, frameworks }: MasterState): number {
  return [...frameworks.values()].reduce((sum, { tasks }) => sum + tasks.size, agents.size);
}

export function createRoutes(options: RouteOptions): ExchangeHandler {
  const {
    state,
    driver,
    nowMs,
    version,
    level,
    log,
    leadershipStatus = STANDALONE,
    membership = null,
    address = '',
  } = options;
  // Half of the transport's limit: beyond that limit the transport closes a stream without notice.
  const maxBufferedBytes = options.limits.maxBufferedBytes / 2;
  const access = createAccess({ authorizer: state.authorizer, ...options.access });
  const files = createFiles(fixedRoots(options.files ?? new Map()));
  const processMetrics = (): Metrics => ({
    ...driver.counters(),
    ...options.metrics.read(),
    ...options.history?.metrics(),
    'master/operator_event_stream_subscribers': subscribers.count,
    'rate_limits/requests/refused': options.access?.requestLimit?.counters.refused ?? 0,
  });
  const quickMetrics = (): Metrics => ({ ...views.viewQuickMetrics(state), ...processMetrics() });
  const metrics = function* (): MetricGroups {
    yield* views.viewMetrics(state, nowMs());
    yield processMetrics();
  };
  const sharedReads = new SharedReads(() => countItems(state) / ITEMS_PER_MS);
  const context: ReadContext = { state, access, metrics, files, level, sharedReads };
  const operatorRequests = createOperatorRequests(state, driver, access);
  const { maxSubscribers = MAX_SUBSCRIBERS } = options;
  const subscriberBytes = Math.min(maxBufferedBytes, SUBSCRIBER_BUFFER_BYTES);
  const subscribers = createSubscribers({ state, driver, log, maxSubscribers, maxBufferedBytes: subscriberBytes });
  const operator = operatorHandler({ context, leadershipStatus, operatorRequests, subscribers });
  const { onFault } = options;
  const scheduler = schedulerHandler({ state, driver, leadershipStatus, access, log, maxBufferedBytes, onFault });
  const canRead = (exchange: Exchange): boolean => access.authenticate(exchange, 'readonly') !== REFUSED;
  const canReadFile = (exchange: Exchange, name: FileEndpoint): boolean =>
    name === 'debug'
      ? authorizeRequest(access, exchange, 'readonly', 'GET_ENDPOINT_WITH_PATH', '/files/debug')
      : authorizeRequest(access, exchange, 'readonly', 'ACCESS_MESOS_LOG');
  const pages: Route[] = [
    ...sessionRoutes(access),
    ...signInLinkRoutes(access, membership === null || isLoopback(hostOf(address)) ? null : address),
    ...agentRoutes({ state, keys: driver.agentKeys, access, authority: membership?.authority, nowMs }),
    ...memberRoutes({ membership, address, state, access, leadershipStatus }),
    ...options.jobRoutes(access),
    ...webRoutes(options.webuiDir, (exchange) => canServeWebUi(exchange, leadershipStatus())),
  ];
  const endpoints: Route[] = [
    ...readRoutes({
      context,
      leadershipStatus,
      quickMetrics,
      nowMs,
      version,
      sorterStatus: options.sorterStatus,
      transportName: options.transportName,
      roster: options.roster,
      recentUse: options.recentUse,
      printMetrics: options.printMetrics,
      electionServers: options.electionServers,
    }),
    ...historyRoutes({ access, leadershipStatus, history: options.history }),
    ...writeRoutes({ access, leadershipStatus, operatorRequests }),
    ...fileRoutes(files, access.audit, canReadFile),
    { method: '*', path: '/api/v1', handle: operator },
    { method: '*', path: '/api/v1/scheduler', handle: scheduler },
  ];
  const belowMaster = pages.map((route) => ({ ...route, path: `/master${route.path.replace(/^\/$/, '')}` }));
  const paths = [...new Set([...pages, ...endpoints].map(({ path }) => path))];
  const canToggle = (exchange: Exchange): boolean => mayToggleLevel(access, exchange);
  const processEndpoints = processRoutes({
    metrics: () => options.metrics.read(),
    level,
    mayRead: canRead,
    mayToggle: canToggle,
    isPeer: (exchange) => access.admitsPeer(exchange),
    audit: access.audit,
    id: 'master',
    paths,
  });
  const all = [...pages, ...belowMaster, ...endpointRoutes('master', endpoints, processEndpoints)];
  return access.passwords.before(withSameOrigin(createRouter(all, { onFault })));
}
