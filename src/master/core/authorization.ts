/**
 * Defines the permissions needed for each call from a framework, agent or operator. Error messages for missing
 * permissions are worded as in Mesos. Without ACLs, each check of an operator's work costs only a few comparisons.
 *
 * Facts: the behaviour follows `ActionObject` and its uses in Mesos' master.
 */
import { type Acls, aclsToJson } from '../../authorizer/acls.js';
import type { Action } from '../../authorizer/actions.js';
import { isTaskUserOfPrincipal, TASK_USER, taskUserOf } from '../../base/task-user.js';
import {
  type Authorizer,
  createAuthorizer,
  isLimitedMember,
  managesRole,
  ruleText,
  subjectOf,
} from '../../authorizer/authorizer.js';
import { memberOf, nameInAcls, privilegeIn } from '../../authorizer/members.js';
import { asLists } from '../../authorizer/rules.js';
import { cached } from '../../base/cached.js';
import { aclDenial, type Rejection } from '../../base/error-facts.js';
import { type Purpose, purposeRefusal } from '../../base/peer-certificate.js';
import { hasImage } from '../../protocol/container-images.js';
import { JOBS_REMOTE } from '../../protocol/job-identity.js';
import { UNCONFINED_TEXT } from '../../protocol/messages/confining-attribute.js';
import type { ContainerInfo } from '../../protocol/messages/container.js';
import { type Reservation, type Resource, resource as resourceSchema } from '../../protocol/messages/common.js';
import type { AgentInfo, FrameworkInfo } from '../../protocol/messages/framework.js';
import type { OperationMessage } from '../../protocol/messages/offer.js';
import { labelValue, PREEMPTION_LABELS } from '../../protocol/messages/preemption-labels.js';
import type { ExecutorInfo, TaskInfo } from '../../protocol/messages/task.js';
import { printV1Json } from '../../protocol/v1/json.js';
import type { Agent, Framework, LinkRecord, MasterState } from './state.js';
import { frameworkRoles } from './validation/index.js';
import { printResourceList } from './validation/print-resources.js';
import { printSet, type Refusal } from './validation/refusal.js';

/** Agents do not know teams, so each is replaced by its principals. */
const textOf = cached((acls: Acls): string =>
  JSON.stringify(aclsToJson(acls.members === undefined ? asLists(acls) : acls)),
);

/** The ACLs and revoked certificates to send to an agent, since agents enforce them too. */
export function accessForAgent({ authorizer, revokedCertificates }: MasterState): {
  readonly fullAcls?: string;
  readonly revoked?: string[];
} {
  return {
    ...(authorizer === null ? {} : { fullAcls: textOf(authorizer.acls) }),
    ...(revokedCertificates.size === 0 ? {} : { revoked: [...revokedCertificates] }),
  };
}

/** A required permission; `object` is absent for actions without an object. */
export interface Permission {
  readonly action: Action;
  readonly object?: string;
  /** The resource shown in error texts. */
  readonly resource?: Resource;
  /**
   * The roles of the volume, reservation or framework that is acted on. A principal whose teams manage all these roles
   * may perform the action without being the owner (`isPermittedByTeam`).
   */
  readonly roles?: readonly string[];
}

/**
 * Whether the principal may perform the action as a member of a team (a named group of principals in the ACLs). Members
 * may manage all objects in their team's roles, unless an ACL rule explicitly denies the action.
 */
export function isPermittedByTeam(
  { authorizer }: MasterState,
  principal: string | null,
  { action, object, roles = [] }: Permission,
): boolean {
  if (authorizer === null || roles.length === 0) return false;
  if (authorizer.decide(principal, action, object)?.allows === false) return false;
  return roles.every((role) => managesRole(authorizer, principal, role));
}

/** Whether a framework may launch anything: the rules of members apply, and it belongs to an operator or runs jobs. */
function launchesFreely(authorizer: Authorizer, { user }: FrameworkInfo): boolean {
  return authorizer.members !== undefined && !isTaskUserOfPrincipal(user);
}

const UNCONFINED = `The task cannot run on this agent: ${UNCONFINED_TEXT}`;

/** Such an agent is not offered for this user, but it may have returned with other settings since its offer. */
function cannotConfine({ members }: Authorizer, { confines }: Agent, user: string): boolean {
  return !confines && members !== undefined && isTaskUserOfPrincipal(user);
}

function mayRunAs(authorizer: Authorizer, info: FrameworkInfo, user: string): boolean {
  const subject = subjectOf(authorizer, info);
  return authorizer.approves(subject, 'RUN_TASK', nameInAcls(subject, user));
}

export function isPermitted(state: MasterState, principal: string | null, needed: Permission): boolean {
  const isListed = state.authorizer?.approves(principal, needed.action, needed.object) ?? true;
  return isListed || isPermittedByTeam(state, principal, needed);
}

const authorizerOfLists = cached(({ permissive, lists }: Acls) => createAuthorizer({ permissive, lists }));

/**
 * Whether tasks should run as the principal's dedicated Unix user (`mete-task` in ACLs) instead of the submitter's
 * login name. True if the ACL `run_tasks` permits the dedicated user, but forbids both the login name and root.
 *
 * Root must be forbidden because of how the caller switches users: it sets the framework's user to "root", which stands
 * for "the agent's default user". If root were permitted, the tasks might really run as root.
 */
export function replacesLogin({ authorizer, settings }: MasterState, principal: string | null, login: string): boolean {
  if (authorizer === null || authorizer.members !== undefined || settings.rootSubmissions === false) return false;

  const { approves } = authorizerOfLists(authorizer.acls);
  if (approves(principal, 'RUN_TASK', login) || approves(principal, 'RUN_TASK', 'root')) return false;
  return authorizer.approves(principal, 'RUN_TASK', TASK_USER);
}

export function userOfTask({ command, executor }: TaskInfo, frameworkInfo: FrameworkInfo): string {
  return command?.user ?? executor?.command?.user ?? frameworkInfo.user;
}

/**
 * Chooses the Unix user for a task that names none: the first of the agent's default users that the ACLs permit. If the
 * task has a container image, root is tried before them, since the image sets its own user.
 *
 * Returns undefined if no user is permitted, if the agent has no default users, or if the framework has chosen a user
 * (any but root or the empty string).
 */
export function defaultUserOf(
  { authorizer }: MasterState,
  { info }: Framework,
  { defaultUsers }: Agent,
  container?: ContainerInfo,
): string | undefined {
  const { user } = info;
  if (defaultUsers.length === 0 || (user !== 'root' && user !== '')) return undefined;
  const users = [...(hasImage(container) ? ['root'] : []), ...defaultUsers];
  return users.find((name) => authorizer === null || mayRunAs(authorizer, info, name));
}

/** The hint to append to the error if the ACLs permit none of the agent's default users. */
function hintFor({ info: { user } }: Framework, { defaultUsers }: Agent, refused: string): string {
  if (defaultUsers.length === 0 || refused !== user) return '';
  const users = defaultUsers.join(' or ');
  return `; permit ${users} in run_tasks, or name a permitted user (mete run --user)`;
}

/** The container in which a task runs: its executor's container if it has a custom executor, and otherwise its own. */
export function containerOf({ container, executor }: TaskInfo): ContainerInfo | undefined {
  return executor === undefined ? container : executor.container;
}

/** Returns the FrameworkInfo, with `user` replaced by the agent's default user if that default applies. */
function infoOn(state: MasterState, framework: Framework, agent: Agent, task?: TaskInfo): FrameworkInfo {
  const user = defaultUserOf(state, framework, agent, task && containerOf(task));
  return user === undefined ? framework.info : { ...framework.info, user };
}

/**
 * Why a principal may not set this priority; null if it may. If an ACL file lacks the list `set_priorities`, every
 * principal may set any priority, even with `permissive: false`.
 */
export function priorityRefusal(
  { authorizer }: MasterState,
  principal: string | null,
  priority: number,
): Rejection | null {
  if (!(priority > 0) || authorizer === null) return null;
  if (authorizer.members === undefined && authorizer.acls.lists.set_priorities === undefined) return null;
  if (authorizer.approves(principal, 'SET_PRIORITY', String(priority))) return null;
  const who = principal ?? 'An unauthenticated client';
  const message = `${who} is not authorized to set the priority ${priority} ${ruleText(authorizer, 'ACL set_priorities')}`;
  const { facts } = aclDenial(message, 'set_priorities', principal);
  return { message, facts: { ...facts, priority } };
}

function taskPriorityRefusal(state: MasterState, { info }: Framework, { labels }: TaskInfo): Refusal {
  const priority = labels === undefined ? 0 : Number(labelValue(labels, PREEMPTION_LABELS.priority));
  return priorityRefusal(state, subjectOf(state.authorizer, info), priority)?.message ?? null;
}

/** Why a user's framework may not have the container or the volumes of a task or executor. */
function confinementRefusal(
  { authorizer }: MasterState,
  { info }: Framework,
  { container, resources = [] }: TaskInfo | ExecutorInfo,
): Refusal {
  const member = memberOf(info);
  if (!isLimitedMember(authorizer, member)) return null;

  const foreign = resources.find(
    ({ disk }) => disk?.persistence !== undefined && disk.persistence.principal !== member,
  );
  const wanted = foreign === undefined ? privilegeIn(container) : 'the persistent volumes of others';
  return wanted === null ? null : `Only operators may use ${wanted}`;
}

/** Why a framework may not launch a task whose user is permitted. */
function taskRefusal(state: MasterState, framework: Framework, task: TaskInfo): Refusal {
  return (
    taskPriorityRefusal(state, framework, task) ??
    confinementRefusal(state, framework, task) ??
    (task.executor === undefined ? null : confinementRefusal(state, framework, task.executor))
  );
}

/** Why a framework is not authorized to launch a task, in Mesos' words. */
export function launchRefusal(state: MasterState, framework: Framework, agent: Agent, task: TaskInfo): Refusal {
  const { authorizer } = state;
  if (authorizer === null) return null;
  if (cannotConfine(authorizer, agent, userOfTask(task, framework.info))) return UNCONFINED;
  if (launchesFreely(authorizer, framework.info)) return null;

  const info = infoOn(state, framework, agent, task);
  const user = userOfTask(task, info);
  if (mayRunAs(authorizer, info, user)) return taskRefusal(state, framework, task);
  const hint = hintFor(framework, agent, user);
  return `Principal '${info.principal ?? ''}' no authorized to ${launchText(framework, task, user)}${hint}`;
}

/**
 * Why a framework is not authorized to launch a task group; null if it is. If the executor has its own command, its
 * user must be permitted too. The error text copies Mesos exactly: it names only the last unauthorized task, and the
 * missing space after "to" is deliberate.
 */
export function groupRefusal(
  state: MasterState,
  framework: Framework,
  agent: Agent,
  tasks: readonly TaskInfo[],
  executor: ExecutorInfo,
): Refusal {
  const { authorizer } = state;
  if (authorizer === null) return null;
  if (cannotConfine(authorizer, agent, framework.info.user)) return UNCONFINED;
  if (launchesFreely(authorizer, framework.info)) return null;

  const { executorId, command } = executor;
  const info = infoOn(state, framework, agent);
  const executorUser = command?.user ?? info.user;
  if (command !== undefined && !mayRunAs(authorizer, info, executorUser)) {
    return `Executor '${executorId}' is not authorized to run under user '${executorUser}'`;
  }
  let refusal = confinementRefusal(state, framework, executor);
  for (const task of tasks) {
    const user = userOfTask(task, info);
    refusal = taskRefusal(state, framework, task) ?? refusal;
    if (mayRunAs(authorizer, info, user)) continue;
    refusal = `Task '${task.taskId}' is not authorized to${launchText(framework, task, user)}`;
  }
  return refusal;
}

function launchText(framework: Framework, { taskId }: TaskInfo, user: string): string {
  return `launch task ${taskId} of framework ${framework.id} under user '${user}'`;
}

/** Whether the connection comes from one of this master's built-in job controllers. */
export function isOfJobs(link: LinkRecord | undefined): boolean {
  return link?.remote === JOBS_REMOTE;
}

/**
 * Why a framework is not authorized to register with its roles; null if it is. A job controller may always register
 * without roles, so that it can still watch and stop the tasks of a principal that has lost its permissions.
 */
export function registrationRefusal(
  { authorizer }: MasterState,
  info: FrameworkInfo,
  link?: LinkRecord,
): Rejection | null {
  if (authorizer === null) return null;
  const roles = [...frameworkRoles(info)].sort();
  if (roles.length === 0 && isOfJobs(link)) return null;
  const subject = subjectOf(authorizer, info);
  const isAllowed =
    roles.length === 0
      ? authorizer.approves(subject, 'REGISTER_FRAMEWORK', '')
      : roles.every((role) => authorizer.approves(subject, 'REGISTER_FRAMEWORK', role));
  if (isAllowed) return null;

  const message = `Not authorized to register framework ${info.id ?? ''} with roles ${printSet(roles)}`;
  return aclDenial(message, 'register_frameworks', subject);
}

/** The principal of a connection whose framework must run as that principal's task user; null for other connections. */
export function confinedPrincipalOf({ authorizer }: MasterState, link: LinkRecord | undefined): string | null {
  const principal = link?.principal ?? null;
  return isLimitedMember(authorizer, principal) && !isOfJobs(link) ? principal : null;
}

/** Why a connection may not have a framework with this user, which decides whose rights the framework has. */
export function frameworkUserRefusal(state: MasterState, link: LinkRecord, { user }: FrameworkInfo): Rejection | null {
  const principal = confinedPrincipalOf(state, link);
  if (principal === null || user === taskUserOf(principal)) return null;
  return aclDenial(
    `${principal} is not authorized to run tasks as user ${user} (only operators may)`,
    'run_tasks',
    principal,
  );
}

/** Why a peer may not be an agent or a framework: it is no member, or its certificate or token is for something else. */
function certificateRefusal({ principal, purposes, refusal }: LinkRecord, wanted: Purpose): Refusal {
  return refusal ?? purposeRefusal({ name: principal ?? '', purposes }, wanted);
}

/** Why the principal of a framework is rejected. A framework may omit its principal if it is authenticated. */
export function identityRefusal({ settings }: MasterState, link: LinkRecord, info: FrameworkInfo): Refusal {
  const { principal, isAuthenticated } = link;
  if (settings.authenticateFrameworks && !isAuthenticated) return `Framework at ${link.remote} is not authenticated`;
  const refusal = certificateRefusal(link, 'user');
  if (refusal !== null) return refusal;
  if (principal === null || info.principal === undefined || info.principal === principal) return null;
  return `Framework principal '${info.principal}' does not match authenticated principal '${principal}'`;
}

/** Why an agent is not authorized to register. Reserved resources require permission for their roles. */
export function agentAccessRefusal(
  { authorizer, settings }: MasterState,
  link: LinkRecord,
  { resources = [] }: AgentInfo,
  verb: 'register' | 'reregister',
): Refusal {
  const { principal, isAuthenticated } = link;
  if (settings.authenticateAgents && !isAuthenticated) return 'the agent is not authenticated';
  const refusal = certificateRefusal(link, 'agent');
  if (refusal !== null) return refusal;
  if (authorizer === null) return null;
  if (authorizer.members !== undefined) {
    // A password, or a certificate that states no purpose, may be a user's, and an agent receives the tasks of all.
    if (link.purposes !== undefined || !isLimitedMember(authorizer, principal)) return null;
    return `Not authorized to ${verb} agent: '${principal}' has no certificate for agents, and is not in --operators`;
  }
  const permissions: Permission[] = [{ action: 'REGISTER_AGENT' }];
  if (resources.some((item) => topReservation(item) !== undefined)) permissions.push(...reservePermissions(resources));
  if (permissions.every(({ action, object }) => authorizer.approves(principal, action, object))) return null;
  const by = principal === null ? 'without a principal' : `with principal '${principal}'`;
  return `Not authorized to ${verb} agent providing resources '${printResourceList(resources)}' ${by}`;
}

/** Why a framework is not authorized to perform an operation on resources. */
export function operationRefusal(state: MasterState, { info }: Framework, operation: OperationMessage): Refusal {
  if (state.authorizer === null) return null;
  const principal = subjectOf(state.authorizer, info);
  const permissions = requiredPermissions(operation);
  const refused = permissions.find((needed) => !isPermitted(state, principal, needed));
  return refused === undefined ? null : `Principal '${principal ?? ''}' no authorized to ${printPermission(refused)}`;
}

function printPermission({ action, object, resource }: Permission): string {
  if (object === undefined) return `perform action ${action} on ANY object`;
  const about = resource === undefined ? '' : `,"resource":${printV1Json(resourceSchema, resource)}`;
  return `perform action ${action} on object {"value":${JSON.stringify(object)}${about}}`;
}

/** The permissions that an operation on resources requires. */
export function requiredPermissions(operation: OperationMessage): Permission[] {
  const { type, reserve, unreserve, create, destroy, growVolume, shrinkVolume } = operation;
  switch (type) {
    case 'RESERVE':
      return reserve === undefined ? [] : reservationUpdatePermissions(reserve.resources, reserve.source ?? []);
    case 'UNRESERVE':
      return unreservePermissions(unreserve?.resources ?? [], topReservation);
    case 'CREATE':
      return byRole('CREATE_VOLUME', create?.volumes ?? []);
    case 'DESTROY':
      return destroyPermissions(destroy?.volumes ?? []);
    case 'GROW_VOLUME':
      return growVolume === undefined ? [] : byRole('RESIZE_VOLUME', [growVolume.volume]);
    case 'SHRINK_VOLUME':
      return shrinkVolume === undefined ? [] : byRole('RESIZE_VOLUME', [shrinkVolume.volume]);
    default:
      return [];
  }
}

function topReservation(resource: Resource): Reservation | undefined {
  return resource.reservations?.at(-1);
}

/** Returns the required permissions: one for each distinct role in the resources' reservations. */
function byRole(action: Action, resources: readonly Resource[]): Permission[] {
  const permissions = new Map<string, Permission>();
  for (const resource of resources) {
    const object = reservedRole(resource);
    if (!permissions.has(object)) permissions.set(object, { action, object, resource });
  }
  return permissions.size === 0 ? [{ action }] : [...permissions.values()];
}

function reservedRole(resource: Resource): string {
  return topReservation(resource)?.role ?? '*';
}

function reservePermissions(resources: readonly Resource[]): Permission[] {
  return byRole('RESERVE_RESOURCES', resources);
}

/**
 * The permissions needed to change a reservation. Reservations form a stack: going from [eng, eng/ads] to [eng,
 * eng/web] needs the permissions to unreserve eng/ads and to reserve eng/web.
 */
function reservationUpdatePermissions(resources: readonly Resource[], source: readonly Resource[]): Permission[] {
  const [first] = source;
  const [target] = resources;
  if (first === undefined || target === undefined) return reservePermissions(resources);
  const { reservations: from = [] } = first;
  const { reservations: to = [] } = target;
  let common = 0;
  while (common < from.length && JSON.stringify(from[common]) === JSON.stringify(to[common])) common++;
  const permissions: Permission[] = [];
  for (let level = from.length - 1; level >= common; level--) {
    permissions.push(...unreservePermissions(source, ({ reservations }) => reservations?.[level]));
  }
  for (const { role } of to.slice(common)) {
    permissions.push({ action: 'RESERVE_RESOURCES', object: role, resource: target });
  }
  return permissions;
}

/**
 * The permissions needed to unreserve resources. The `object` of each is the principal that made the reservation, since
 * ACLs say whose reservations one may remove. All reservations made without a principal are covered by a single
 * permission without an `object`.
 */
function unreservePermissions(
  resources: readonly Resource[],
  reservationOf: (resource: Resource) => Reservation | undefined,
): Permission[] {
  const permissions: Permission[] = [];
  let hasUnsigned = false;
  for (const resource of resources) {
    const { principal: object, role = '*' } = reservationOf(resource) ?? {};
    if (object === undefined) hasUnsigned = true;
    else permissions.push({ action: 'UNRESERVE_RESOURCES', object, resource, roles: [role] });
  }
  return hasUnsigned ? [...permissions, { action: 'UNRESERVE_RESOURCES' }] : permissions;
}

function destroyPermissions(volumes: readonly Resource[]): Permission[] {
  const persistent = volumes.filter(({ disk }) => disk?.persistence !== undefined);
  if (persistent.length === 0) return [{ action: 'DESTROY_VOLUME' }];
  return persistent.map((resource) => {
    const object = resource.disk?.persistence?.principal ?? '';
    return { action: 'DESTROY_VOLUME', object, resource, roles: [reservedRole(resource)] };
  });
}
