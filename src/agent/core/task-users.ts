/**
 * The users of tasks that would run as root without naming it: a user of their own for each principal or role, or one
 * default user for all. ACLs call the user of one's own TASK_USER; the master chooses the first that they permit.
 */
import { TASK_USER, taskUserOf } from '../../base/task-user.js';
import { hasImage } from '../../protocol/container-images.js';
import type { ContainerInfo } from '../../protocol/messages/container.js';
import type { Resource } from '../../protocol/messages/common.js';
import type { FrameworkInfo } from '../../protocol/messages/framework.js';
import type { ExecutorInfo, TaskInfo } from '../../protocol/messages/task.js';
import type { ResolvedConfig, TaskUsersBy } from './config.js';

export { TASK_USER };

/** The master may also choose it for an image, which has a user of its own. */
const ROOT = 'root';

type Settings = Pick<ResolvedConfig, 'defaultTaskUser' | 'taskUsersBy' | 'switchUser'>;

/** The executor of a task group. */
interface GroupExecutor {
  readonly user: string | null;
  readonly info: Pick<ExecutorInfo, 'command' | 'type'>;
  readonly framework: { readonly info: Pick<FrameworkInfo, 'user' | 'principal'> };
}

/** Whose task it is. */
export interface TaskOwner {
  readonly principal: string | undefined;
  readonly role: string;
}

/** The role whose resources an executor and its tasks use. */
export function roleOf(
  parts: readonly { readonly resources?: readonly Resource[] }[],
  { roles, role }: FrameworkInfo,
): string {
  const allocated = parts.flatMap(({ resources = [] }) => resources).find((item) => item.allocationInfo !== undefined);
  return allocated?.allocationInfo?.role ?? roles?.[0] ?? role ?? '*';
}

/** The name of the user that belongs to a principal or role; the agent maps it to a uid. */
export function ownUserName(by: TaskUsersBy, { principal = '', role }: TaskOwner): string {
  return by === 'role' ? `${TASK_USER}/role/${role}` : taskUserOf(principal);
}

/** Whether a user belongs to the principal or role. */
export function isOwnUser(user: string, owner: TaskOwner): boolean {
  return user === ownUserName('principal', owner) || user === ownUserName('role', owner);
}

/** The users that may run tasks in place of root, the best first. */
export function defaultUsersOf({ defaultTaskUser, taskUsersBy, switchUser }: Settings): string[] {
  if (!switchUser) return [];
  return [...(taskUsersBy === null ? [] : [TASK_USER]), ...(defaultTaskUser === null ? [] : [defaultTaskUser])];
}

/** The user that runs in place of root; null: root itself. `chosen` is that of the master. */
export function replacementOfRoot(settings: Settings, owner: TaskOwner, chosen: string | undefined): string | null {
  const users = defaultUsersOf(settings);
  const user = chosen !== undefined && users.includes(chosen) ? chosen : users[0];
  if (user === undefined) return null;
  return user === TASK_USER && settings.taskUsersBy !== null ? ownUserName(settings.taskUsersBy, owner) : user;
}

/**
 * The user of a task in a group whose command names none. An image has a user of its own, so its container may start as
 * root where the default user replaces that for others, if the ACLs permit root.
 */
export function userOfGrouped(
  { user, info, framework }: GroupExecutor,
  container: ContainerInfo | undefined,
  mayRunAs: (owner: GroupExecutor['framework']['info'], user: string) => boolean,
): string | null {
  const isReplaced = user !== null && info.command?.user === undefined && [ROOT, ''].includes(framework.info.user);
  if (!isReplaced || info.type !== 'DEFAULT' || !hasImage(container)) return user;
  return mayRunAs(framework.info, ROOT) ? ROOT : user;
}

/** The user of commands that name none. The user of a framework is often only that of its scheduler's process. */
export function userOfFramework(
  settings: Settings,
  { user, principal }: FrameworkInfo,
  role: string,
  chosen: string | undefined,
  container?: ContainerInfo,
): string {
  if (user !== ROOT && user !== '') return user;
  if (chosen === ROOT && hasImage(container)) return user;
  return replacementOfRoot(settings, { principal, role }, chosen) ?? user;
}

/**
 * A task as its executor gets it. As in Mesos, `switchUser` concerns the user of a framework, not one that a command
 * names. But the jobs share a framework, so each names its submitter in its command.
 */
export function taskToRun(
  { switchUser }: Pick<Settings, 'switchUser'>,
  { runsJobs }: FrameworkInfo,
  task: TaskInfo,
): TaskInfo {
  if (switchUser || runsJobs !== true || task.command?.user === undefined) return task;

  const { user: _user, ...command } = task.command;
  return { ...task, command };
}
