/**
 * Executes operator calls from all endpoints: checks their permissions, then passes them to the core. As in Mesos,
 * validation errors of most calls are returned even if the caller is not authorized.
 */
import { auditable } from '../../base/audit.js';
import type { Exchange } from '../../base/exchange.js';
import { respondText } from '../../platform/http/responses.js';
import type { FrameworkId } from '../../protocol/schema/schema.js';
import { isPermittedByTeam, type Permission, requiredPermissions } from '../core/authorization.js';
import type { ExternalCall, OperatorCall } from '../core/events.js';
import { refusalOf } from '../core/operators/operator-calls.js';
import { operationOf, type ResourceCall } from '../core/operators/resources.js';
import type { MasterState } from '../core/state.js';
import { frameworkRoles } from '../core/validation/index.js';
import type { Access, Action } from '../../platform/http/access.js';
import type { MasterDriver } from './drive-master.js';

export interface OperatorRequests {
  /** Executes a call and sends the response. */
  execute(exchange: Exchange, principal: string | null, call: ExternalCall): void;
}

type PermissionsOf<T> = (
  call: Extract<OperatorCall, { type: T }>,
  state: MasterState,
  principal: string | null,
) => Permission[];

const resourcePermissions = (call: ResourceCall): Permission[] => requiredPermissions(operationOf(call));

const only = (action: Action) => (): Permission[] => [{ action }];

/** A principal may always end its own jobs. Their framework is no team's: it may also have jobs of former roles. */
function overFramework(call: { frameworkId: FrameworkId }, state: MasterState, principal: string | null): Permission[] {
  const info = state.frameworks.get(call.frameworkId)?.info;
  if (info?.runsJobs === true && info.principal === principal) return [];

  const roles = info === undefined || info.runsJobs === true ? [] : [...frameworkRoles(info)];
  return [{ action: 'TEARDOWN_FRAMEWORK', object: info?.principal ?? '', roles }];
}

/** Killing a task requires the permission to stop its job, or to tear down its framework. */
const overTask: PermissionsOf<'KILL_TASK'> = (call, state, principal) => {
  const whole = overFramework(call, state, principal);
  const framework = state.frameworks.get(call.frameworkId);
  const role = (framework?.tasks.get(call.taskId) ?? framework?.unreachableTasks.get(call.taskId))?.role;
  if (role === undefined) return whole;

  if (framework?.info.runsJobs === true && state.authorizer?.approves(principal, 'MANAGE_JOBS', role) === true)
    return [];
  return whole.map((needed) => ({ ...needed, roles: [role] }));
};

/** A new call does not compile without its permissions. */
const PERMISSIONS: { readonly [T in ExternalCall['type']]: PermissionsOf<T> } = {
  TEARDOWN: overFramework,
  KILL_TASK: overTask,
  UPDATE_WEIGHTS: ({ weights }) => weights.map(({ role }) => ({ action: 'UPDATE_WEIGHT', object: role.trim() })),
  UPDATE_QUOTA: ({ configs }) => configs.map(({ role }) => ({ action: 'UPDATE_QUOTA', object: role })),
  SET_QUOTA: ({ role }) => [{ action: 'UPDATE_QUOTA', object: role }],
  REMOVE_QUOTA: ({ role }) => [{ action: 'UPDATE_QUOTA', object: role }],
  RESERVE_RESOURCES: resourcePermissions,
  UNRESERVE_RESOURCES: resourcePermissions,
  CREATE_VOLUMES: resourcePermissions,
  DESTROY_VOLUMES: resourcePermissions,
  // A probe changes nothing, and the owner of any volume needs it.
  PROBE_AGENT: () => [],
  GROW_VOLUME: resourcePermissions,
  SHRINK_VOLUME: resourcePermissions,
  UPDATE_MAINTENANCE_SCHEDULE: only('UPDATE_MAINTENANCE_SCHEDULE'),
  START_MAINTENANCE: only('START_MAINTENANCE'),
  STOP_MAINTENANCE: only('STOP_MAINTENANCE'),
  DRAIN_AGENT: ({ markGone }) =>
    markGone === true ? [{ action: 'DRAIN_AGENT' }, { action: 'MARK_AGENT_GONE' }] : [{ action: 'DRAIN_AGENT' }],
  DEACTIVATE_AGENT: only('DEACTIVATE_AGENT'),
  REACTIVATE_AGENT: only('REACTIVATE_AGENT'),
  MARK_AGENT_GONE: only('MARK_AGENT_GONE'),
  // Both give up the volumes of a machine.
  RESOLVE_AGENT: only('MARK_AGENT_GONE'),
};

/** Calls about agents, where authorization comes before validation. */
const AUTHORIZE_FIRST: ReadonlySet<OperatorCall['type']> = new Set([
  'DRAIN_AGENT',
  'DEACTIVATE_AGENT',
  'REACTIVATE_AGENT',
  'MARK_AGENT_GONE',
  'RESOLVE_AGENT',
]);

const FORBIDDEN = { status: 403, body: '403 Forbidden.' };

export function createOperatorRequests(state: MasterState, driver: MasterDriver, access: Access): OperatorRequests {
  return {
    execute(given, principal, call) {
      const { type: action, ...request } = call;
      const exchange = access.audit.watch(given, { action, details: { request: auditable(request) } });
      const permissionsOf = PERMISSIONS[call.type] as PermissionsOf<OperatorCall['type']>;
      const permissions = permissionsOf(call, state, principal);
      // Every permission is checked, even after a failure.
      const approvals = permissions.map(
        (needed) =>
          access.approves(principal, needed.action, needed.object) || isPermittedByTeam(state, principal, needed),
      );
      const isAllowed = approvals.every(Boolean);
      if (!isAllowed) {
        const invalid = AUTHORIZE_FIRST.has(call.type) ? null : refusalOf(state, call);
        const { status, body } = invalid ?? FORBIDDEN;
        respondText(exchange, status, body ?? '');
        return;
      }
      driver.operate(call, (status, body) => respondText(exchange, status, body ?? ''));
    },
  };
}
