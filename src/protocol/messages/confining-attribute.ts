/**
 * The attribute by which the work of users is placed. The master adds it for its allocator and its jobs to each agent
 * that can run tasks as the task users of principals. No client sees it.
 */
import { isTaskUserOfPrincipal } from '../../base/task-user.js';
import type { AgentInfo } from './framework.js';
import type { TaskSpec } from './task-spec.js';

export const CONFINING = { name: 'mete.confines', type: 'TEXT', text: 'true' } as const;

export const UNCONFINED_TEXT = "agents that cannot switch users run only operators' work";

/** The ways out for work that only such agents could run. */
export const UNCONFINED_HINT = "run an agent as root, or add the principal to the master's --operators";

type Attributes = NonNullable<AgentInfo['attributes']>;

const ALONE: Attributes = [CONFINING];

export function withConfining(attributes: Attributes = []): Attributes {
  return attributes.length === 0 ? ALONE : [CONFINING, ...attributes];
}

/** The field that keeps the tasks of a principal's task user on such agents; empty for other users. */
export function confinementOf({
  user,
  constraints,
}: Pick<TaskSpec, 'user' | 'constraints'>): Pick<TaskSpec, 'constraints'> {
  return isTaskUserOfPrincipal(user) ? { constraints: { ...constraints, [CONFINING.name]: CONFINING.text } } : {};
}
