/**
 * The rules of a cluster without an ACL file (docs/operate/authorization.md). Operators may do everything, readers may view
 * the cluster, and every other principal is a user, who has only their own work.
 *
 * A client without a principal is an operator, because a closed cluster admits one only by its socket. The work of a
 * user always runs as that principal's task user. So its name says whose work it is, and a rule needs no other owner.
 */
import type { ContainerInfo } from '../protocol/messages/container.js';
import type { FrameworkInfo } from '../protocol/messages/framework.js';
import type { Action } from './actions.js';
import { isTaskUserOfPrincipal, TASK_USER, taskUserOf } from '../base/task-user.js';

export interface Members {
  readonly operators: readonly string[];
  readonly readers: readonly string[];
}

/** The name that a user has in ACLs, where that of one's own tasks is the same for all principals. */
export function nameInAcls(principal: string | null, user: string): string {
  return principal !== null && user === taskUserOf(principal) ? TASK_USER : user;
}

/**
 * Whose rights a framework has under these rules. An operator's framework may name any principal, and the framework of
 * jobs launches only what was permitted when it was submitted.
 */
export function memberOf({ user, principal }: Pick<FrameworkInfo, 'user' | 'principal'>): string | null {
  return isTaskUserOfPrincipal(user) ? (principal ?? null) : null;
}

type Test = (principal: string, object: string | undefined) => boolean;

const always: Test = () => true;
const isOwnUser: Test = (principal, user) => user === taskUserOf(principal);
const isOwn: Test = (principal, owner) => owner === principal;
const isStatistics: Test = (_principal, path) => path === '/containers' || path === '/monitor/statistics';

const OF_ALL = { GET_QUOTA: always, GET_MAINTENANCE_SCHEDULE: always, GET_MAINTENANCE_STATUS: always };

const OF_USERS: { readonly [A in Action]?: Test } = {
  ...OF_ALL,
  REGISTER_FRAMEWORK: always,
  RUN_TASK: (_principal, user) => user === TASK_USER,
  TEARDOWN_FRAMEWORK: isOwn,

  RESERVE_RESOURCES: always,
  CREATE_VOLUME: always,
  UNRESERVE_RESOURCES: isOwn,
  DESTROY_VOLUME: isOwn,

  // Other roles are shown with their volumes, whose ids contain the names of jobs.
  VIEW_ROLE: (_principal, role) => role === '*',
  VIEW_FRAMEWORK: isOwnUser,
  VIEW_TASK: isOwnUser,
  VIEW_EXECUTOR: isOwnUser,
  VIEW_CONTAINER: isOwnUser,
  ACCESS_SANDBOX: isOwnUser,
  GET_ENDPOINT_WITH_PATH: isStatistics,

  RUN_COMMAND: always,
  LAUNCH_NESTED_CONTAINER: isOwnUser,
  LAUNCH_NESTED_CONTAINER_AS_USER: isOwnUser,
  LAUNCH_NESTED_CONTAINER_SESSION: isOwnUser,
  LAUNCH_NESTED_CONTAINER_SESSION_AS_USER: isOwnUser,
  ATTACH_CONTAINER_INPUT: isOwnUser,
  ATTACH_CONTAINER_OUTPUT: isOwnUser,
  WAIT_NESTED_CONTAINER: isOwnUser,
  KILL_NESTED_CONTAINER: isOwnUser,
  REMOVE_NESTED_CONTAINER: isOwnUser,
};

const OF_READERS: { readonly [A in Action]?: Test } = {
  ...OF_ALL,
  VIEW_ROLE: always,
  VIEW_FRAMEWORK: always,
  VIEW_TASK: always,
  VIEW_EXECUTOR: always,
  VIEW_CONTAINER: always,
  GET_ENDPOINT_WITH_PATH: (principal, path) => path === '/metrics/snapshot' || isStatistics(principal, path),
};

export type MemberKind = 'operator' | 'reader' | 'user';

export function kindOf({ operators, readers }: Members, principal: string | null): MemberKind {
  if (principal === null || operators.includes(principal)) return 'operator';
  return readers.includes(principal) ? 'reader' : 'user';
}

export function approvesMember(members: Members, principal: string | null, action: Action, object?: string): boolean {
  const kind = kindOf(members, principal);
  if (principal === null || kind === 'operator') return true;
  return (kind === 'reader' ? OF_READERS : OF_USERS)[action]?.(principal, object) ?? false;
}

/** What in a container would give a user more rights than its task user has; null if nothing does. */
export function privilegeIn({ linuxInfo, rlimitInfo, docker, volumes = [] }: Partial<ContainerInfo> = {}):
  string | null {
  const { capabilityInfo, effectiveCapabilities, boundingCapabilities, seccomp, sharePidNamespace } = linuxInfo ?? {};
  if ((capabilityInfo ?? effectiveCapabilities ?? boundingCapabilities) !== undefined) return 'capabilities';
  if (seccomp?.unconfined === true || sharePidNamespace === true) return 'a container without its isolation';
  if ((rlimitInfo?.rlimits?.length ?? 0) > 0) return 'resource limits of processes';
  if (docker?.privileged === true || (docker?.parameters?.length ?? 0) > 0) return 'options of Docker';
  // The engine would use an image that it has pulled with the login of another.
  if (docker !== undefined && docker.forcePullImage !== true) return 'an image of Docker without force_pull_image';

  const isOfHost = ({ hostPath, source }: (typeof volumes)[number]): boolean =>
    hostPath?.startsWith('/') === true || source?.type === 'HOST_PATH' || source?.type === 'DOCKER_VOLUME';
  return volumes.some(isOfHost) ? 'paths of the machine as volumes' : null;
}
