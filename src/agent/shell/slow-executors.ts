/**
 * Backpressure of slow executors. They are not disconnected, and essential messages are buffered. Framework messages,
 * which are best effort, are dropped above a buffer limit.
 */
import type { LinkId, LogFunction } from '../../base/core.js';
import type { AgentCall, ExecutorEvent } from '../../protocol/messages/messages.js';
import type { AgentState } from '../core/state.js';

/** Buffer limit per executor above which framework messages are dropped. */
const MAX_BUFFERED_BYTES = 256 * 2 ** 20;

type Out = AgentCall | ExecutorEvent;

interface WithState {
  readonly state: AgentState;
  readonly log: LogFunction;
}

/** Removes the messages to drop from those of a turn. */
export function dropOverflow(
  messages: readonly Out[],
  link: LinkId,
  waitingBytes: number,
  { state, log }: WithState,
): readonly Out[] {
  if (waitingBytes <= MAX_BUFFERED_BYTES) return messages;
  const kept = messages.filter(({ type }) => type !== 'FRAMEWORK_MESSAGE');
  const dropped = messages.length - kept.length;
  if (dropped === 0) return messages;
  const executor = state.links.get(link);
  const names = { executorId: executor?.id, frameworkId: executor?.framework.id };
  log('warn', 'dropping framework messages: send buffer is full', { ...names, dropped, waitingBytes });
  return kept;
}
