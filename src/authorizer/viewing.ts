/**
 * Who may view a framework and its tasks, executors, containers and sandboxes, or write to a task's input: the one rule
 * for masters and agents. As in Mesos, ACLs decide by user. There are three additions (docs/operate/authorization.md):
 *
 * - `mete-task` in a rule stands for the principal's own work that runs as root, or as the user that replaces root.
 * - The framework of jobs has several users. A principal sees its own jobs; for others, each job counts as a framework.
 * - `read_jobs` shows the jobs of a role, whatever their user is. With `share_roles`, it shows all work of the role.
 */
import { usersInLabels } from '../protocol/job-identity.js';
import type { FrameworkInfo } from '../protocol/messages/framework.js';
import { TASK_USER } from '../base/task-user.js';
import type { Authorizer, Subject } from './authorizer.js';

export type ViewAction =
  'VIEW_FRAMEWORK' | 'VIEW_TASK' | 'VIEW_EXECUTOR' | 'VIEW_CONTAINER' | 'ACCESS_SANDBOX' | 'ATTACH_CONTAINER_INPUT';

export type ViewedFramework = Pick<FrameworkInfo, 'runsJobs' | 'user' | 'principal' | 'labels' | 'role' | 'roles'>;

/** Whether `read_jobs` shows the subject a part of a framework that runs in this role. */
export function mayReadJobs(
  { approves }: Authorizer,
  subject: Subject,
  { runsJobs }: Pick<ViewedFramework, 'runsJobs'>,
  role: string | undefined,
): boolean {
  if (role === undefined || !approves(subject, 'READ_JOBS', role)) return false;
  return runsJobs === true || approves(subject, 'SHARE_ROLE', role);
}

/** Whether the subject may view a part of a framework that runs as the user `named`. */
export function mayViewPart(
  { approves }: Authorizer,
  subject: Subject,
  action: ViewAction,
  framework: ViewedFramework,
  named = framework.user,
): boolean {
  // Work that names `mete-task` would otherwise match the rules that show everybody their own work.
  const user = named === TASK_USER ? 'root' : named;
  const isOwn = subject === framework.principal;
  if (framework.runsJobs === true) {
    if (isOwn) return true;
    if (action.startsWith('VIEW_') && !approves(subject, 'VIEW_FRAMEWORK', user)) return false;
  }
  if (approves(subject, action, user)) return true;
  return isOwn && (user === 'root' || user === '') && approves(subject, action, TASK_USER);
}

export function mayViewFramework(authorizer: Authorizer, subject: Subject, framework: ViewedFramework): boolean {
  const { roles = [] } = framework;
  const used = roles.length === 0 ? [framework.role] : roles;
  if (used.some((role) => mayReadJobs(authorizer, subject, framework, role))) return true;

  const users = framework.runsJobs === true ? usersInLabels(framework) : [];
  if (users.length === 0) return mayViewPart(authorizer, subject, 'VIEW_FRAMEWORK', framework);
  return users.some((user) => mayViewPart(authorizer, subject, 'VIEW_FRAMEWORK', framework, user));
}
