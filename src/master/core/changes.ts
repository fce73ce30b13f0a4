/**
 * Events for subscribers of the operator API: recorded when a change happens, published once the master has handled its
 * current input. Without subscribers nothing is recorded.
 */
import type { OperatorEvent } from '../../protocol/messages/operator.js';
import type { Reason, TaskStatus } from '../../protocol/messages/task.js';
import { describeAgent, describeFramework, describeTask } from './views/describe.js';
import type { MasterEffect } from './events.js';
import type { Agent, Framework, MasterState, Task } from './state.js';

const CHECK_REASONS: ReadonlySet<Reason> = new Set<Reason>([
  'REASON_TASK_CHECK_STATUS_UPDATED',
  'REASON_TASK_HEALTH_CHECK_STATUS_UPDATED',
]);

export function taskAdded({ changes }: MasterState, task: Task): void {
  changes?.push({ type: 'TASK_ADDED', body: { task: describeTask(task) } });
}

/**
 * Records a TASK_UPDATED event if the status changes the task's state, or reports the result of a check. Call it before
 * the status is added to `task.statuses`.
 */
export function taskUpdated({ changes }: MasterState, task: Task, status: TaskStatus): void {
  if (changes === null) return;
  const isCheck = status.reason !== undefined && CHECK_REASONS.has(status.reason);
  if (!isCheck && status.state === task.statuses.at(-1)?.state) return;
  changes.push({ type: 'TASK_UPDATED', body: { frameworkId: task.framework.id, status, state: task.state } });
}

export function frameworkAdded({ changes }: MasterState, framework: Framework): void {
  changes?.push({ type: 'FRAMEWORK_ADDED', body: { framework: describeFramework(framework) } });
}

export function frameworkUpdated({ changes }: MasterState, framework: Framework): void {
  changes?.push({ type: 'FRAMEWORK_UPDATED', body: { framework: describeFramework(framework) } });
}

export function frameworkRemoved({ changes }: MasterState, framework: Framework): void {
  changes?.push({ type: 'FRAMEWORK_REMOVED', body: { frameworkInfo: framework.info } });
}

export function agentAdded(state: MasterState, agent: Agent): void {
  state.changes?.push({ type: 'AGENT_ADDED', body: { agent: describeAgent(state, agent) } });
}

export function agentRemoved({ changes }: MasterState, agent: Agent): void {
  changes?.push({ type: 'AGENT_REMOVED', body: { agentId: agent.id } });
}

/** Publishes the recorded events. */
export function publish(state: MasterState, effects: MasterEffect[]): void {
  const { changes } = state;
  if (changes === null || changes.length === 0) return;
  const events: OperatorEvent[] = changes.splice(0);
  for (const event of events) effects.push({ type: 'Publish', event });
}
