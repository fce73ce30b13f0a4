/**
 * The event stream of an executor's subscription, registered as a connection of the core, with a heartbeat every half
 * hour. Events for a slow executor are buffered unencoded and encoded when they are sent.
 */
import type { LinkId } from '../../../base/core.js';
import type { Exchange } from '../../../base/exchange.js';
import { startInterval } from '../../../base/long-timer.js';
import { createRecordQueue } from '../../../platform/http/record-queue.js';
import { openRecordStream } from '../../../platform/http/record-stream.js';
import type { ExecutorEvent } from '../../../protocol/messages/messages.js';
import type { TaskInfo } from '../../../protocol/messages/task.js';
import type { AgentDriver } from '../drive-agent.js';
import type { ExecutorCodec, StreamEvent } from './executor-codec.js';

export interface ExecutorStreamOptions {
  readonly driver: Pick<AgentDriver, 'gone' | 'open'>;
  /** Interval of heartbeats; the first is sent after one interval. */
  readonly heartbeatMs: number;
}

/** Estimated size of an event without its data. */
const EVENT_BYTES = 1024;

function dataBytes({ data }: TaskInfo): number {
  return data?.length ?? 0;
}

function sizeOf(event: StreamEvent): number {
  if (event.type === 'LAUNCH') return EVENT_BYTES + dataBytes(event.task);
  if (event.type === 'FRAMEWORK_MESSAGE') return EVENT_BYTES + event.data.length;
  if (event.type !== 'LAUNCH_GROUP') return EVENT_BYTES;
  return event.taskGroup.tasks.reduce((sum, task) => sum + dataBytes(task), EVENT_BYTES);
}

/** Responds to SUBSCRIBE with an event stream and returns its connection in the core. */
export function openExecutorStream(exchange: Exchange, codec: ExecutorCodec, options: ExecutorStreamOptions): LinkId {
  const { driver, heartbeatMs } = options;
  const { remote } = exchange.request;
  const timer = startInterval(() => {
    // Buffered events also serve as heartbeats.
    if (queue.waitingBytes === 0) queue.push({ type: 'HEARTBEAT' });
  }, heartbeatMs).unref();
  const stream = openRecordStream(exchange, {
    headers: { 'content-type': codec.contentType },
    maxBufferedBytes: Infinity,
    onEnd() {
      clearInterval(timer);
      driver.gone(link, 'the executor closed its stream');
    },
  });
  const queue = createRecordQueue<StreamEvent>(stream, { encode: (event) => codec.encodeEvent(event), sizeOf });
  const link = driver.open({
    remote,
    send(messages) {
      for (const message of messages) queue.push(message as ExecutorEvent);
    },
    get waitingBytes() {
      return queue.waitingBytes;
    },
    close(reason) {
      if (!stream.isOpen) return;
      clearInterval(timer);
      queue.close();
      driver.gone(link, reason);
    },
  });
  return link;
}
