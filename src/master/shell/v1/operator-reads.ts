/**
 * The reads of the operator API. Large responses are generated in chunks. Roles that the principal may not view are
 * omitted.
 */
import { isUnrestricted } from '../../../authorizer/authorizer.js';
import type { SharedReads } from '../../../platform/http/shared-reads.js';
import type { VirtualFiles } from '../../../platform/http/virtual-files.js';
import type { OperatorResponseBody, OperatorResponseType } from '../../../protocol/messages/operator.js';
import { type OperatorRequest, printResponseV1 } from '../../../protocol/v1/operator-json.js';
import {
  type ClusterStatus,
  type MaintenanceSchedule,
  role as roleSchema,
} from '../../../protocol/messages/operator-shapes.js';
import { strictResponse } from '../../../protocol/protobuf/strict.js';
import type { QuotaEntry } from '../../../protocol/stored/registry.js';
import type { Resource } from '../../../protocol/messages/common.js';
import { printV1Json } from '../../../protocol/v1/json.js';
import { MESOS_VERSION } from '../../../protocol/mesos-version.js';
import type { LoggingLevel } from '../../../platform/telemetry/logging-level.js';
import type { MetricGroups } from '../../../platform/telemetry/prometheus.js';
import { endpointForm } from '../../core/views/describe.js';
import { countHeldResources, frameworksByRole, knownRoles } from '../../core/frameworks/roles.js';
import type { MasterState } from '../../core/state.js';
import * as views from '../../core/views/index.js';
import type { Access } from '../../../platform/http/access.js';

export interface ReadContext {
  readonly state: MasterState;
  readonly access: Access;
  readonly metrics: () => MetricGroups;
  readonly files: VirtualFiles;
  readonly level: LoggingLevel;
  readonly sharedReads: SharedReads;
}

type Pieces = Iterable<string>;
type Read = (context: ReadContext, principal: string | null, request: OperatorRequest) => Pieces | Promise<Pieces>;

function* within(type: OperatorResponseType, pieces: Pieces): Generator<string> {
  yield `{"type":"${type}","${type.toLowerCase()}":`;
  yield* pieces;
  yield '}';
}

/** Prints a response that can contain extensions. */
function printResponse<T extends OperatorResponseType>(
  { settings }: MasterState,
  type: T,
  body: OperatorResponseBody<T>,
): string {
  return printResponseV1(type, settings.strictMesosApi ? strictResponse(type, body) : body);
}

type QuotaStatus = OperatorResponseBody<'GET_QUOTA'>['status'];

/** A quota in the format of the older API. */
function infoOf({ role: name, guarantees = {} }: QuotaEntry): { role: string; guarantee: Resource[] } {
  const guarantee = Object.entries(guarantees).map(([kind, scalar]) => {
    return { name: kind, type: 'SCALAR' as const, scalar };
  });
  return { role: name, guarantee };
}

/** Quotas for GET_QUOTA and /quota. */
export function quotaStatusOf({ state, access }: ReadContext, principal: string | null): QuotaStatus {
  const visibility = [...state.quotas.values()].filter(({ role }) => access.approves(principal, 'GET_QUOTA', role));
  return { infos: visibility.map(infoOf), configs: visibility };
}

/** Weights for GET_WEIGHTS and /weights. */
export function weightsOf(
  { state, access }: ReadContext,
  principal: string | null,
): { role: string; weight: number }[] {
  const all = [...state.weights].map(([role, weight]) => ({ weight, role }));
  return all.filter(({ role }) => access.approves(principal, 'VIEW_ROLE', role));
}

/** The maintenance schedule; empty if the principal is not authorized. */
export function scheduleOf({ state, access }: ReadContext, principal: string | null): MaintenanceSchedule {
  return access.approves(principal, 'GET_MAINTENANCE_SCHEDULE') ? state.maintenance.schedule : {};
}

/** The maintenance status of machines; empty if the principal is not authorized. */
export function statusOf({ state, access }: ReadContext, principal: string | null): ClusterStatus {
  return access.approves(principal, 'GET_MAINTENANCE_STATUS')
    ? views.viewClusterStatus(state)
    : { downMachines: [], drainingMachines: [] };
}

function* printRoles({ state, access }: ReadContext, principal: string | null): Generator<string> {
  const names = knownRoles(state).filter((name) => access.approves(principal, 'VIEW_ROLE', name));
  if (names.length === 0) {
    yield '{}';
    return;
  }
  const heldIn = countHeldResources(state);
  const frameworksOf = frameworksByRole(state);
  const print = (name: string): string => {
    const { weight } = state.allocator.role(name);
    const resources = endpointForm(heldIn(name));
    return printV1Json(roleSchema, { name, weight, frameworks: frameworksOf(name), resources });
  };
  yield* views.printWithLists(() => '{}', { roles: views.printItems(names, print) });
}

function* printMetrics(groups: MetricGroups): Generator<string> {
  let separator = '';
  for (const group of groups) {
    const metrics = Object.entries(group).map(([name, value]) => JSON.stringify({ name, value }));
    if (metrics.length === 0) continue;
    yield separator + metrics.join(',');
    separator = ',';
  }
}

type LargeRead = (
  state: MasterState,
  visibility: views.Visibility,
) => views.ViewMessage | Readonly<Record<string, views.ViewMessage>>;

/** Reads whose size grows with the cluster. */
const LARGE_READS: Readonly<Partial<Record<OperatorRequest['type'], LargeRead>>> = {
  GET_STATE: views.viewStateMessages,
  GET_AGENTS: views.viewAgentLists,
  GET_FRAMEWORKS: views.viewFrameworkLists,
  GET_EXECUTORS: views.viewExecutorLists,
  GET_TASKS: views.viewTaskLists,
};

export function isLargeRead({ type }: OperatorRequest): boolean {
  return LARGE_READS[type] !== undefined;
}

/** REQUIRES: `isLargeRead`. */
export function largeReadOf(
  { state, access }: ReadContext,
  { type }: OperatorRequest,
  principal: string | null,
): { type: OperatorResponseType; messages: ReturnType<LargeRead> } {
  const messages = LARGE_READS[type]!(state, views.visibilityOf(access.authorizer, principal));
  return { type: type as OperatorResponseType, messages };
}

/** Clients with the same viewer may share a response. All that may do everything see the same. */
export function viewerOf({ authorizer }: Access, principal: string | null): string | null {
  return authorizer === null || isUnrestricted(authorizer, principal) ? null : principal;
}

/** A large read in v1 JSON. */
export function printLarge({ type, messages }: ReturnType<typeof largeReadOf>): Pieces {
  return within(type, 'lists' in messages ? views.printMessage(messages as views.ViewMessage) : printAll(messages));
}

function printAll(messages: ReturnType<LargeRead>): Pieces {
  return views.printMessages(messages as Readonly<Record<string, views.ViewMessage>>);
}

export const OPERATOR_READS: Readonly<Partial<Record<OperatorRequest['type'], Read>>> = {
  GET_HEALTH: () => [printResponseV1('GET_HEALTH', { healthy: true })],
  GET_FLAGS({ state }) {
    const flags = Object.entries(state.settings.flags).map(([name, value]) => ({ name, value }));
    return [printResponseV1('GET_FLAGS', { flags })];
  },
  GET_VERSION() {
    const { build_date: buildDate, build_time: buildTime, build_user: buildUser } = views.BUILD;
    const versionInfo = { version: MESOS_VERSION, buildDate, buildTime, buildUser };
    return [printResponseV1('GET_VERSION', { versionInfo })];
  },
  GET_METRICS({ metrics }) {
    return within(
      'GET_METRICS',
      views.printWithLists(() => '{}', { metrics: printMetrics(metrics()) }),
    );
  },
  GET_LOGGING_LEVEL: ({ level }) => [printResponseV1('GET_LOGGING_LEVEL', { level: level.current })],
  async LIST_FILES({ files }, _principal, request) {
    if (request.type !== 'LIST_FILES') return [];
    return [printResponseV1('LIST_FILES', { fileInfos: await files.list(request.body.path) })];
  },
  async READ_FILE({ files }, _principal, request) {
    if (request.type !== 'READ_FILE') return [];
    const { path, offset, length } = request.body;
    return [printResponseV1('READ_FILE', await files.read(path, offset, length))];
  },
  GET_OPERATIONS({ state, access }, principal) {
    const operations = views.viewOperations(state, views.visibilityOf(access.authorizer, principal));
    return [printResponse(state, 'GET_OPERATIONS', { operations })];
  },
  GET_ROLES: (context, principal) => within('GET_ROLES', printRoles(context, principal)),
  GET_WEIGHTS: (context, principal) => [printResponseV1('GET_WEIGHTS', { weightInfos: weightsOf(context, principal) })],
  GET_MASTER({ state }) {
    const { masterInfo, startMs } = state.settings;
    const elected = state.electedMs === null ? {} : { electedTime: state.electedMs / 1000 };
    const body = { masterInfo, startTime: startMs / 1000, ...elected };
    return [printResponse(state, 'GET_MASTER', body)];
  },
  GET_MAINTENANCE_STATUS: (context, principal) => [
    printResponseV1('GET_MAINTENANCE_STATUS', { status: statusOf(context, principal) }),
  ],
  GET_MAINTENANCE_SCHEDULE: (context, principal) => [
    printResponseV1('GET_MAINTENANCE_SCHEDULE', { schedule: scheduleOf(context, principal) }),
  ],
  GET_QUOTA: (context, principal) => [printResponseV1('GET_QUOTA', { status: quotaStatusOf(context, principal) })],
};
