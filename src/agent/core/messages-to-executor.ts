/** Forwards the messages of frameworks to executors. They are dropped if the executor is disconnected. */
import type { MessageOf } from '../../protocol/messages/messages.js';
import type { Effects } from './events.js';
import { log, sendToExecutor } from './send.js';
import type { AgentState } from './state.js';

export function messageToExecutor(
  state: AgentState,
  message: MessageOf<'FRAMEWORK_TO_EXECUTOR'>,
  effects: Effects,
): void {
  const { frameworkId, executorId, data } = message;
  const framework = state.frameworks.get(frameworkId);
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
