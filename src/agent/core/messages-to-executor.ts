/** Forwards the messages of frameworks to executors. They are dropped if the executor is disconnected. */
import type { MessageOf } from '../../protocol/messages/messages.js';
import { STOP_NOTICE } from '../../protocol/messages/restart-label.js';
import type { TaskId } from '../../protocol/schema/schema.js';
import type { Effects } from './events.js';
import { noteStop } from './held-ends.js';
import { log, sendToExecutor } from './send.js';
import type { AgentState } from './state.js';

export function messageToExecutor(
  state: AgentState,
  message: MessageOf<'FRAMEWORK_TO_EXECUTOR'>,
  effects: Effects,
): void {
  const { frameworkId, executorId, data } = message;
  const framework = state.frameworks.get(frameworkId);
  if (framework?.info.runsJobs === true && new TextDecoder().decode(data) === STOP_NOTICE) {
    // The executor of a command has the id of its task.
    const task = framework.tasks.get(executorId as string as TaskId);
    if (task !== undefined) noteStop(task, effects);
    return;
  }

  const executor = framework?.executors.get(executorId);
  const isActive = state.phase === 'RUNNING' && framework?.terminating === false;
  const runs = isActive && executor?.state === 'RUNNING';
  if (runs && sendToExecutor(executor, { type: 'FRAMEWORK_MESSAGE', data }, effects)) {
    state.counters.validFrameworkMessages++;
    return;
  }
  state.counters.invalidFrameworkMessages++;
  const { phase } = state;
  log(effects, 'warn', 'dropping a message to an executor that is not running', { frameworkId, executorId, phase });
}
