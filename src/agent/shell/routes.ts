/** The HTTP endpoints of an agent: state, metrics, sandbox files, and the v1 APIs. */
import type { Exchange, ExchangeHandler } from '../../base/exchange.js';
import { type Action, authorizeRequest, mayToggleLevel, REFUSED, type Subject } from '../../platform/http/access.js';
import { respondJson, respondText } from '../../platform/http/responses.js';
import { withCors } from '../../platform/http/cors.js';
import { endpointRoutes } from '../../platform/http/endpoints.js';
import { fileRoutes } from '../../platform/http/file-routes.js';
import { respondPieces } from '../../platform/http/json-stream.js';
import { processRoutes } from '../../platform/http/process-routes.js';
import { createRouter, type Route } from '../../platform/http/router.js';
import { withSameOrigin } from '../../platform/http/same-origin.js';
import { createFiles } from '../../platform/http/virtual-files.js';
import { systemFigures } from '../../platform/telemetry/process-metrics.js';
import type { AgentStateJson } from '../../protocol/agent-responses.js';
import { type Containerizer, setupOf } from '../../containers/containerizer.js';
import { PROMETHEUS_TYPE, prometheusPieces, snapshotPieces } from '../../platform/telemetry/prometheus.js';
import { durationText } from '../core/durations.js';
import { viewMetrics } from '../core/metrics.js';
import { viewState } from '../core/views.js';
import type { AgentOptions } from './agent-options.js';
import { viewContainersInUse } from './container-statistics.js';
import type { CommandHosts } from './command-hosts.js';
import type { AgentDriver } from './drive-agent.js';
import { fileGuard } from './file-access.js';
import { archiveOf } from './folder-archive.js';
import { outputsRoute } from './outputs-route.js';
import { MetricsExporter } from '../../platform/telemetry/typed-metrics.js';
import type { TlsIdentity } from '../../platform/tls/tls.js';
import { AGENT_METRICS } from './metrics.js';
import { viewWorkDisk } from './disk-watch.js';
import type { SandboxGc } from './sandbox-gc.js';
import { sandboxRoots, type SandboxRootsOptions } from './sandbox-roots.js';
import { inputRoute } from './task-input.js';
import { executorEndpoint } from './v1/executor.js';
import { operatorEndpoint } from './v1/operator.js';
import { type AgentReadContext, visibleTo } from './v1/operator-reads.js';
import { Sessions } from './v1/sessions.js';

type GivenContext = Omit<AgentReadContext, 'figures' | 'flags' | 'files' | 'sessions'>;

export interface RouteOptions
  extends
    GivenContext,
    Pick<SandboxRootsOptions, 'folders'>,
    Pick<AgentOptions, 'version' | 'logFile' | 'reloadFailures'> {
  readonly hosts: Pick<CommandHosts, 'input'>;
  readonly gc: SandboxGc;
  readonly tls?: TlsIdentity | null | undefined;
  readonly containerizers: readonly Containerizer[];
  readonly onFault: (error: unknown) => void;
}

/** A metric of Mesos that is always zero: containers are not destroyed twice. */
const NONE = {
  'containerizer/mesos/container_destroy_errors': 0,
};

function executorFigures(driver: AgentDriver): Record<string, number> {
  const { processes, userSeconds, systemSeconds, memoryBytes } = driver.executors.usage();
  return {
    'containers/processes': processes,
    'containers/cpus_time_secs': userSeconds + systemSeconds,
    'containers/mem_rss_bytes': memoryBytes,
  };
}

/** The settings of the agent under the names of Mesos' flags. */
function flagsOf({ state, workDir, logFile }: RouteOptions): Record<string, string> {
  const { config } = state;
  return {
    work_dir: workDir,
    resources: String(config.resources),
    switch_user: String(config.switchUser),
    reconfiguration_policy: config.reconfigurationPolicy,
    executor_registration_timeout: durationText(config.executorRegistrationTimeoutMs),
    executor_reregistration_timeout: durationText(config.executorReregistrationTimeoutMs),
    executor_shutdown_grace_period: durationText(config.executorShutdownGracePeriodMs),
    recovery_timeout: durationText(config.recoveryTimeoutMs),
    registration_backoff_factor: durationText(config.registrationBackoffMs),
    ...(state.master === null ? {} : { master: state.master }),
    ...(logFile === undefined ? {} : { external_log_file: logFile }),
  };
}

function contextOf(options: RouteOptions): AgentReadContext {
  const { state, driver, nowMs, gc, containerizers, standalone } = options;
  return {
    ...options,
    sessions: new Sessions(({ containerId }, parentId) => ({
      setup: setupOf(containerizers, parentId),
      entrances: (driver.executors.containerOf(containerId)?.group ?? standalone.groupOf(containerId))?.entrances ?? [],
      ended: driver.executors.containerOf(containerId)?.ended ?? standalone.wait(containerId),
    })),
    flags: () => flagsOf(options),
    files: createFiles({ ...sandboxRoots(options), noteRead: (root, file) => gc.reads.note(root, file) }),
    figures: () => ({
      ...viewMetrics(state, nowMs()),
      ...systemFigures(),
      ...executorFigures(driver),
      ...NONE,
      ...gc.figures(),
      ...driver.counters(),
    }),
  };
}

/** Endpoints that the web UI, served by the master, requests directly from agents (CORS). */
const FOR_PAGES = new Set(
  ['state', 'monitor/statistics', 'files/browse', 'files/read', 'files/download'].map((path) => `/slave(1)/${path}`),
);

type View = (seen: AgentReadContext, subject: Subject) => unknown;
type Need = readonly [action: Action, object?: string];

function endpoint(path: string): readonly ['GET_ENDPOINT_WITH_PATH', string] {
  return ['GET_ENDPOINT_WITH_PATH', path];
}

/** Removes the reserved resources of roles that the subject may not view. */
function withRoles(view: AgentStateJson, sees: (role: string) => boolean): AgentStateJson {
  const ofSeen = <T>(roles: Readonly<Record<string, T>>): Readonly<Record<string, T>> =>
    Object.fromEntries(Object.entries(roles).filter(([role]) => sees(role)));
  return {
    ...view,
    reserved_resources: ofSeen(view.reserved_resources),
    reserved_resources_full: ofSeen(view.reserved_resources_full),
    reserved_resources_allocated: ofSeen(view.reserved_resources_allocated),
  };
}

export function createRoutes(options: RouteOptions): ExchangeHandler {
  const { state, driver, version, logFile, level, access, reloadFailures } = options;
  const context = contextOf(options);
  const { figures } = context;
  const operator = operatorEndpoint(context);
  const mayRead = (exchange: Exchange): boolean => access.authenticate(exchange, 'readonly') !== REFUSED;
  const read = (path: string, view: View, need?: Need): Route => ({
    method: 'GET',
    path,
    handle(exchange) {
      const subject = access.authenticate(exchange, 'readonly');
      if (subject === REFUSED) return;
      if (need !== undefined && !access.approves(subject, ...need)) return respondText(exchange, 403, '403 Forbidden.');
      return respondPieces(exchange, [JSON.stringify(view(visibleTo(context, subject), subject))]);
    },
  });
  const exporter = new MetricsExporter(AGENT_METRICS);
  type Print = () => Iterable<string> | AsyncIterable<string> | Promise<Iterable<string>>;
  const metrics = (path: string, print: Print, contentType: string): Route => ({
    method: 'GET',
    path,
    async handle(exchange) {
      if (!authorizeRequest(access, exchange, 'readonly', ...endpoint('/metrics/snapshot'))) return;
      return respondPieces(exchange, await print(), { contentType });
    },
  });
  const showsFlags = (subject: Subject): boolean => access.approves(subject, 'VIEW_FLAGS');
  const rolesOf =
    (subject: Subject) =>
    (role: string): boolean =>
      access.approves(subject, 'VIEW_ROLE', role);
  const logs = logFile === undefined ? {} : { external_log_file: logFile };
  const routes: Route[] = [
    { method: 'GET', path: '/health', handle: (exchange) => respondText(exchange, 200, '') },
    {
      method: 'GET',
      path: '/version',
      handle: (exchange) => respondJson(exchange, { version: state.config.version, mete_version: version }),
    },
    read('/state', ({ state: seen }, subject) => ({
      ...withRoles(viewState(seen), rolesOf(subject)),
      ...viewWorkDisk(options.workDir),
      ...(showsFlags(subject) ? { ...logs, flags: flagsOf(options) } : {}),
    })),
    read('/containers', (seen) => viewContainersInUse(seen), endpoint('/containers')),
    read(
      '/monitor/statistics',
      (seen) => viewContainersInUse(seen).map(({ container_id: _id, status: _status, ...rest }) => rest),
      endpoint('/monitor/statistics'),
    ),
    // Containers with a hanging launch. There are none: slow launches appear as executors in REGISTERING.
    read('/containerizer/debug', () => ({ pending: [] }), endpoint('/containerizer/debug')),
    read('/flags', () => ({ flags: flagsOf(options) }), ['VIEW_FLAGS']),
    metrics(
      '/metrics',
      async () => [await exporter.print({ state, tls: options.tls ?? null, reloadFailures })],
      PROMETHEUS_TYPE,
    ),
    metrics('/metrics/snapshot', () => snapshotPieces([figures()]), 'application/json'),
    metrics('/metrics/prometheus', () => prometheusPieces([figures()]), PROMETHEUS_TYPE),
    ...fileRoutes(context.files, access.audit, fileGuard(access, options), archiveOf),
    outputsRoute(context.files.roots, access, options),
    inputRoute({ state, access, take: (containerId, part) => options.hosts.input(containerId, part) }),
    { method: '*', path: '/api/v1', handle: operator },
    { method: '*', path: '/api/v1/executor', handle: executorEndpoint({ state, driver, access }) },
  ];
  const paths = routes.map(({ path }) => path);
  const ofProcess = processRoutes({
    metrics: systemFigures,
    level,
    mayRead,
    mayToggle: (exchange) => mayToggleLevel(access, exchange),
    isPeer: (exchange) => access.admitsPeer(exchange),
    audit: access.audit,
    id: 'slave(1)',
    paths,
  });
  const router = createRouter(endpointRoutes('slave(1)', routes, ofProcess), { onFault: options.onFault });
  return access.passwords.before(withCors(withSameOrigin(router), FOR_PAGES));
}
