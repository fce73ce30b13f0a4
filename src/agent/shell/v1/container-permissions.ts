/**
 * What a client may do with containers. Operators need the permissions of Mesos' agent. To run a command, they also
 * need those of a task with its user and role, so that what is forbidden to tasks is forbidden here, too. An executor
 * may only use containers below its own, as its own user or one of its tasks.
 */
import { ACTIONS, INSTEAD } from '../../../authorizer/actions.js';
import {
  approvesFramework,
  type FrameworkOwner,
  isLimitedMember,
  managesRole,
} from '../../../authorizer/authorizer.js';
import { memberOf, privilegeIn } from '../../../authorizer/members.js';
import { aclDenial, type Rejection } from '../../../base/error-facts.js';
import { ownerOf } from '../../../containers/container-names.js';
import { canSwitchUser, currentUser } from '../../../containers/launch/users.js';
import type { Access, Action, Subject } from '../../../platform/http/access.js';
import type { ContainerId } from '../../../protocol/schema/schema.js';
import type { ResolvedConfig } from '../../core/config.js';
import type { AgentState, Executor } from '../../core/state.js';
import {
  defaultUsersOf,
  isOwnUser,
  replacementOfRoot,
  roleOf,
  TASK_USER,
  userOfGrouped,
} from '../../core/task-users.js';
import { type OperatorLaunch, type ParentContainer, taskIn } from './open-process.js';
import type { ContainerName } from './sessions.js';

/** The role of standalone containers. */
const ANY_ROLE = '*';

const OWN_ONLY: Rejection = { message: 'the token of an executor is only valid for containers below its own' };

type LaunchAction = 'LAUNCH_NESTED_CONTAINER' | 'LAUNCH_NESTED_CONTAINER_SESSION';

/** The executor whose container, or the container of a task in it, is the parent. */
export function parentOf({ containers }: AgentState, { parent }: ContainerName): Executor | undefined {
  const executor = parent === undefined ? undefined : containers.get(ownerOf(parent.value) as ContainerId);
  return executor === undefined || executor.pid === null ? undefined : executor;
}

/** The user of an executor's processes, or the one it would have if the agent could switch users. */
function userOf({ user, framework }: ParentContainer): string {
  return user ?? framework.info.user;
}

function roleOfExecutor({ info, launched, queued, framework }: ParentContainer): string {
  return roleOf([info, ...[...launched.values(), ...queued.values()].map((task) => task.info)], framework.info);
}

/** The name of a user in ACLs: that of one's own tasks is the same for all principals and roles. */
function nameFor(subject: Subject, role: string, user: string): string {
  return typeof subject === 'string' && isOwnUser(user, { principal: subject, role }) ? TASK_USER : user;
}

/**
 * As `nameFor`, in the container of an executor: a colleague's task user counts as the subject's own there. That of a
 * principal that may run as root does not, because its other tasks may hold an operator's credentials.
 */
function nameIn(access: Access, subject: Subject, parent: ParentContainer, user: string): string {
  // The rules of members know each task user by its name.
  if (typeof subject === 'string' && isLimitedMember(access.authorizer, subject)) return user;

  const role = roleOfExecutor(parent);
  const { principal } = parent.framework.info;
  const isOfColleague =
    isOwnUser(user, { principal, role }) &&
    managesRole(access, subject, role) &&
    !access.approves(principal ?? null, 'RUN_TASK', 'root');
  return isOfColleague ? TASK_USER : nameFor(subject, role, user);
}

/** Whether an action is permitted for the user of an executor: by its name, or as work of the subject or its team. */
function approvesParent(
  access: Access,
  subject: Subject,
  action: Action,
  parent: ParentContainer,
  id: string | undefined,
): boolean {
  const user = userOf(parent);
  const role = roleOfExecutor(parent);
  const names = [user, managesRole(access, subject, role) ? TASK_USER : nameFor(subject, role, user)];
  return names.some((name) => access.approves(subject, action, name, id));
}

function isExecutor(subject: Subject): boolean {
  return subject !== null && typeof subject === 'object';
}

/** Whether the rules of members limit a subject; an executor is limited like the owner of its framework. */
function actsAsUser({ authorizer }: Access, subject: Subject, { framework }: ParentContainer): boolean {
  return isLimitedMember(
    authorizer,
    subject !== null && typeof subject === 'object' ? memberOf(framework.info) : subject,
  );
}

/** The users of an executor and its tasks. */
function usersIn(executor: ParentContainer): Set<string> {
  const tasks = [...executor.launched.values()].flatMap(({ info }) => info.command?.user ?? []);
  return new Set([userOf(executor), ...tasks]);
}

/** Nested containers need permission for the user of their executor, standalone ones for any. */
export function mayUse(
  access: Access,
  state: AgentState,
  subject: Subject,
  name: ContainerName,
  verb: 'KILL' | 'WAIT' | 'REMOVE',
): boolean {
  if (name.parent === undefined) return access.approves(subject, `${verb}_STANDALONE_CONTAINER`);
  const parent = parentOf(state, name);
  const action = `${verb}_NESTED_CONTAINER` as const;
  const id = ownerOf(name.parent.value);
  if (parent === undefined) return access.approves(subject, action, undefined, id);
  return approvesParent(access, subject, action, parent, id);
}

/** Whether a client may read the output of a command, or write its input. `user`: the one that the command names. */
export function mayAttach(
  access: Access,
  subject: Subject,
  executor: ParentContainer,
  user: string | undefined,
  action: Action & `ATTACH_${string}`,
): boolean {
  const { containerId } = executor;
  if (!approvesParent(access, subject, action, executor, containerId)) return false;
  if (action !== 'ATTACH_CONTAINER_INPUT') return true;
  // The input of a shell is a command.
  const role = roleOfExecutor(executor);
  const runsAs = nameIn(access, subject, executor, user ?? userOf(executor));
  return (
    access.approves(subject, 'LAUNCH_NESTED_CONTAINER_SESSION_AS_USER', runsAs, containerId) &&
    access.approves(subject, 'RUN_COMMAND', role, containerId)
  );
}

/** Without a user of its own, a command runs as that of the task beside which it is started. */
export function userOfNested(
  access: Access,
  executor: ParentContainer,
  { command, containerId: { parent } }: OperatorLaunch,
): string {
  const task = taskIn(executor, parent!.value)?.info;
  const mayRunAs = (owner: FrameworkOwner, user: string): boolean =>
    access.authorizer === null || approvesFramework(access.authorizer, owner, 'RUN_TASK', user);
  const usual = userOfGrouped(executor, task?.container, mayRunAs);
  return command?.user ?? task?.command?.user ?? usual ?? userOf(executor);
}

/** Why a client may not run a command in the container of an executor; null if it may. */
export function nestedRefusal(
  access: Access,
  subject: Subject,
  executor: ParentContainer,
  launch: OperatorLaunch,
  action: LaunchAction,
): Rejection | null {
  const { containerId } = executor;
  const runsAs = userOfNested(access, executor, launch);
  if (isExecutor(subject) && !usersIn(executor).has(runsAs)) {
    return { message: `the executor has no task of the user ${runsAs}` };
  }
  if (!approvesParent(access, subject, action, executor, containerId)) {
    return isExecutor(subject) ? OWN_ONLY : denialOf(access, action);
  }
  const privilege = actsAsUser(access, subject, executor) ? privilegeIn(launch.container) : null;
  if (privilege !== null) return { message: `only operators may use ${privilege}` };

  const role = roleOfExecutor(executor);
  if (!access.approves(subject, `${action}_AS_USER`, nameIn(access, subject, executor, runsAs), containerId)) {
    return denialOf(access, `${action}_AS_USER`, `the user ${runsAs}`);
  }
  return access.approves(subject, 'RUN_COMMAND', role, containerId) ? null : denialOf(access, 'RUN_COMMAND', role);
}

function denialOf({ authorizer }: Access, action: Action, object?: string): Rejection {
  const isOfMembers = authorizer?.members !== undefined && authorizer.parts === undefined;
  const needed = isOfMembers ? 'it needs the rights of an operator' : listFor(action);
  const message = object === undefined ? needed : `${needed} for ${object}`;
  return aclDenial(message, ACTIONS[action].list);
}

/** The lists of ACLs that can permit an action. */
function listFor(action: Action): string {
  const instead = INSTEAD[action];
  const list = `it needs a permission of ${ACTIONS[action].list}`;
  return instead === undefined ? list : `${list}, or without this list of ${ACTIONS[instead].list},`;
}

/** The user of a standalone container: the one that its command names, else the one that tasks of the client have. */
export function standaloneUser(config: ResolvedConfig, access: Access, subject: Subject, named?: string): string {
  if (named !== undefined || !canSwitchUser()) return named ?? currentUser();
  const permitted = defaultUsersOf(config).find((user) => access.approves(subject, 'RUN_TASK', user));
  const principal = typeof subject === 'string' ? subject : undefined;
  return replacementOfRoot(config, { principal, role: ANY_ROLE }, permitted) ?? currentUser();
}

/** A standalone container belongs to no role, so it needs permission for every role. */
export function standaloneRefusal(access: Access, subject: Subject, user: string): Rejection | null {
  if (isExecutor(subject)) return OWN_ONLY;
  if (!access.approves(subject, 'LAUNCH_STANDALONE_CONTAINER')) return denialOf(access, 'LAUNCH_STANDALONE_CONTAINER');
  const runsAs = nameFor(subject, ANY_ROLE, user);
  if (!access.approves(subject, 'RUN_TASK', runsAs)) return denialOf(access, 'RUN_TASK', user);
  return access.approves(subject, 'RUN_COMMAND') ? null : denialOf(access, 'RUN_COMMAND', 'ANY role');
}
