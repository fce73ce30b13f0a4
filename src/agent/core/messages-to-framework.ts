/**
 * Forwards the messages of executors to the master: in order, before later statuses, and never twice.
 *
 * The agent numbers a message when it first sends it, and keeps it until the master acknowledges it. At the next
 * registration, it sends a kept message only if the framework cannot have got it:
 * - The message was never sent.
 * - It was sent to the same master, whose receipt shows that it has not arrived.
 * - It was sent to a master that has announced its stop. Such a master has acknowledged all that it has forwarded.
 *
 * A master that has crashed may have forwarded the others, so they are dropped.
 */
import { keptBytesOf, MAX_KEPT_BYTES } from '../../protocol/messages/kept-messages.js';
import type { MessageOf } from '../../protocol/messages/messages.js';
import type { Effects } from './events.js';
import { removeFrameworkIfIdle } from './removal.js';
import { log, sendToMaster } from './send.js';
import { agentIdOf, type AgentState, type Executor, type Framework, type KeptMessage } from './state.js';

export function messageToFramework(state: AgentState, executor: Executor, data: Uint8Array, effects: Effects): void {
  const { framework, id: executorId } = executor;
  const { keptMessages: kept } = framework;
  const message: KeptMessage = { executorId, data, number: null };
  const isConnected = state.phase === 'RUNNING';
  const fits = kept.bytes + keptBytesOf(message) <= MAX_KEPT_BYTES;

  if (framework.terminating || (!isConnected && !fits)) {
    state.counters.invalidFrameworkMessages++;
    const why = framework.terminating ? 'it is terminating' : `the buffer of ${MAX_KEPT_BYTES} bytes is full`;
    if (!kept.hasDropped)
      log(effects, 'warn', `dropping messages to a framework: ${why}`, { frameworkId: framework.id });
    kept.hasDropped = true;
    return;
  }

  state.counters.validFrameworkMessages++;
  if (fits) {
    // The data is copied, because it would pin a whole network buffer.
    message.data = new Uint8Array(data);
    kept.messages.add(message);
    kept.bytes += keptBytesOf(message);
  }
  if (isConnected) send(state, framework, message, effects);
}

function send(state: AgentState, framework: Framework, message: KeptMessage, effects: Effects): void {
  const { messageChannel: channel } = state;
  const { executorId, data } = message;
  const number = (message.number ??= ++channel.lastNumber);
  const ids = { agentId: agentIdOf(state), frameworkId: framework.id, executorId };
  sendToMaster(state, { type: 'EXECUTOR_TO_FRAMEWORK', ...ids, data, number }, effects);
  if (!channel.isAcknowledged) forget(framework, message);
}

function forget({ keptMessages: kept }: Framework, message: KeptMessage): void {
  if (kept.messages.delete(message)) kept.bytes -= keptBytesOf(message);
}

export function messageAcknowledged(
  state: AgentState,
  { frameworkId, number }: MessageOf<'MESSAGE_ACKNOWLEDGEMENT'>,
  effects: Effects,
): void {
  const framework = state.frameworks.get(frameworkId);
  if (framework === undefined) return;

  for (const message of framework.keptMessages.messages) {
    if (message.number === null || message.number > number) break;
    if (message.number === number) forget(framework, message);
  }
  removeFrameworkIfIdle(state, framework, effects);
}

export function masterStopping({ messageChannel }: AgentState): void {
  messageChannel.masterId = null;
}

/** Sends the kept messages after a registration. Call it before any status is sent. */
export function resumeMessages(
  state: AgentState,
  { masterId, messages: receipt }: MessageOf<'AGENT_REGISTERED'> | MessageOf<'AGENT_REREGISTERED'>,
  effects: Effects,
): void {
  const { masterId: formerId, lastNumber } = state.messageChannel;
  const { last = 0 } = receipt ?? {};
  const keptByMaster = new Set(receipt?.kept);
  state.messageChannel = { masterId, lastNumber: Math.max(lastNumber, last), isAcknowledged: receipt !== undefined };

  const due: (readonly [Framework, KeptMessage])[] = [];
  for (const framework of state.frameworks.values()) {
    let doubtful = 0;
    for (const message of framework.keptMessages.messages) {
      const { number } = message;
      if (number === null || formerId === null || (formerId === masterId && number > last)) {
        due.push([framework, message]);
      } else if (formerId !== masterId) {
        doubtful++;
        forget(framework, message);
      } else if (!keptByMaster.has(number)) forget(framework, message);
    }

    framework.keptMessages.hasDropped = false;
    state.counters.invalidFrameworkMessages += doubtful;
    const fields = { frameworkId: framework.id, count: doubtful };
    if (doubtful > 0) log(effects, 'warn', 'dropping messages that the former master may have forwarded', fields);
  }

  // The master takes a number below the agent's last one for a repetition, whatever its framework.
  const rankOf = ({ number }: KeptMessage): number => number ?? lastNumber + 1;
  due.sort(([, a], [, b]) => rankOf(a) - rankOf(b));
  for (const [framework, message] of due) send(state, framework, message, effects);
  for (const framework of [...state.frameworks.values()]) removeFrameworkIfIdle(state, framework, effects);
}
