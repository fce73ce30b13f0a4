/**
 * Decides what a principal may see, like Mesos' `ObjectApprovers` in read-only endpoints and event streams. Access to a
 * framework, task or executor depends on its Unix user. Access to reserved resources depends on their role. The
 * master's flags are either all visible or all hidden. For a subject that may do everything, `Visibility` is null and
 * all checks are skipped.
 */
import { type Authorizer, isUnrestricted, type Subject } from '../../../authorizer/authorizer.js';
import { mayReadJobs, mayViewFramework, mayViewPart, type ViewedFramework } from '../../../authorizer/viewing.js';
import type { Resource } from '../../../protocol/messages/common.js';
import type { OperationMessage } from '../../../protocol/messages/offer.js';
import type { OperatorEvent } from '../../../protocol/messages/operator.js';
import type { OperatorAgent, OperatorFramework } from '../../../protocol/messages/operator-shapes.js';
import type { Executor, Framework, MasterState, Task } from '../state.js';

export interface Approvals {
  frameworkInfo(info: ViewedFramework): boolean;
  framework(framework: Framework): boolean;
  task(task: Task): boolean;
  executor(executor: Executor): boolean;
  role(role: string): boolean;
  /** Whether resources with this as their last reservation are visible. A member sees its own in every role. */
  reservation(last: { readonly role?: string; readonly principal?: string }): boolean;
  readonly flags: boolean;
}

export type Visibility = Approvals | null;

export function visibilityOf(authorizer: Authorizer | null, subject: Subject): Visibility {
  if (authorizer === null || isUnrestricted(authorizer, subject)) return null;
  const { approves } = authorizer;
  return {
    frameworkInfo: (info) => mayViewFramework(authorizer, subject, info),
    framework: ({ info }) => mayViewFramework(authorizer, subject, info),
    task: ({ user, role, framework }) =>
      mayViewPart(authorizer, subject, 'VIEW_TASK', framework.info, user) ||
      mayReadJobs(authorizer, subject, framework.info, role),
    executor: ({ info, framework }) =>
      mayViewPart(authorizer, subject, 'VIEW_EXECUTOR', framework.info, info.command?.user),
    role: (role) => approves(subject, 'VIEW_ROLE', role),
    reservation: ({ role = '*', principal }) =>
      role === '*' ||
      approves(subject, 'VIEW_ROLE', role) ||
      (authorizer.members !== undefined && principal === subject),
    flags: approves(subject, 'VIEW_FLAGS'),
  };
}

/** The visible items of a list. */
export function visibleItems<T>(
  visibility: Visibility,
  kind: 'framework' | 'task' | 'executor',
  items: Iterable<T>,
): T[] {
  if (visibility === null) return [...items];
  const approvals = visibility as unknown as Readonly<Record<typeof kind, (item: T) => boolean>>;
  return [...items].filter((item) => approvals[kind](item));
}

function isResourceVisible(approvals: Approvals, { reservations, role = '*' }: Resource): boolean {
  return approvals.reservation({ role, ...reservations?.at(-1) });
}

/** Filters out the resources that are reserved for roles which the viewer may not see. */
export function visibleResources(visibility: Visibility, resources: readonly Resource[]): Resource[] {
  return visibility === null ? [...resources] : resources.filter((resource) => isResourceVisible(visibility, resource));
}

/** Whether all resources of an operation are visible. */
export function isOperationVisible(visibility: Visibility, operation: OperationMessage): boolean {
  const { reserve, unreserve, create, destroy, growVolume, shrinkVolume } = operation;
  const lists = [reserve?.resources, reserve?.source, unreserve?.resources, create?.volumes, destroy?.volumes];
  const single = [growVolume?.volume, growVolume?.addition, shrinkVolume?.volume];
  const all = [...lists.flatMap((list) => list ?? []), ...single.filter((one) => one !== undefined)];
  return visibleResources(visibility, all).length === all.length;
}

/** Filters an agent's description, omitting the reservations of roles that the viewer may not see. */
export function visibleAgent(visibility: Visibility, agent: OperatorAgent): OperatorAgent {
  if (visibility === null) return agent;
  const { agentInfo, totalResources = [], allocatedResources = [], offeredResources = [] } = agent;
  return {
    ...agent,
    agentInfo: { ...agentInfo, resources: visibleResources(visibility, agentInfo.resources ?? []) },
    totalResources: visibleResources(visibility, totalResources),
    allocatedResources: visibleResources(visibility, allocatedResources),
    offeredResources: visibleResources(visibility, offeredResources),
  };
}

export function visibleFramework(visibility: Visibility, framework: OperatorFramework): OperatorFramework {
  if (visibility === null) return framework;
  const { allocatedResources = [], offeredResources = [] } = framework;
  return {
    ...framework,
    allocatedResources: visibleResources(visibility, allocatedResources),
    offeredResources: visibleResources(visibility, offeredResources),
  };
}

/** Removes the parts of an event that a subscriber may not see. Returns null if the whole event is hidden. */
export function visibleEvent(state: MasterState, visibility: Approvals, event: OperatorEvent): OperatorEvent | null {
  switch (event.type) {
    case 'TASK_ADDED':
      return isTaskVisible(state, visibility, event.body.task.frameworkId, event.body.task.taskId) ? event : null;
    case 'TASK_UPDATED':
      return isTaskVisible(state, visibility, event.body.frameworkId, event.body.status.taskId) ? event : null;
    case 'FRAMEWORK_ADDED':
    case 'FRAMEWORK_UPDATED':
      return visibility.frameworkInfo(event.body.framework.frameworkInfo) ? event : null;
    case 'FRAMEWORK_REMOVED':
      return visibility.frameworkInfo(event.body.frameworkInfo) ? event : null;
    case 'AGENT_ADDED':
      return { ...event, body: { ...event.body, agent: visibleAgent(visibility, event.body.agent) } };
    default:
      return event;
  }
}

function isTaskVisible(
  state: MasterState,
  approvals: Approvals,
  frameworkId: Framework['id'],
  id: Task['id'],
): boolean {
  const framework = state.frameworks.get(frameworkId) ?? state.completedFrameworks.get(frameworkId);
  if (framework === undefined || !approvals.framework(framework)) return false;
  const task = framework.tasks.get(id) ?? framework.unreachableTasks.get(id);
  if (task !== undefined) return approvals.task(task);
  return framework.completedTasks.toArray().some((ended) => ended.id === id && approvals.task(ended));
}
