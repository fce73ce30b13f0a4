/** Connects a simulated framework over mete's native protocol. */
import type { Link } from '../../base/link.js';
import { startTimer } from '../../base/long-timer.js';
import { decodeColumns } from '../../protocol/codec/codec.js';
import { countRows } from '../../protocol/codec/columns.js';
import type { SchedulerEvent } from '../../protocol/messages/messages.js';
import type { ConnectionHandlers, FrameworkConnection } from './framework-connection.js';
import { countReceived, type WorkerContext } from './worker-context.js';
import { ReconnectBackoff } from './backoff.js';

export function openNativeConnection(context: WorkerContext, handlers: ConnectionHandlers): FrameworkConnection {
  const box = context.batcher.open();
  const backoff = new ReconnectBackoff(context.setRefusal);
  let isClosed = false;
  let isSubscribed = false;
  /** Rejection by the master on this connection. */
  let refusal: string | null = null;
  const frame = (_link: Link, bytes: Uint8Array): void => {
    const events = decodeColumns(bytes) as SchedulerEvent[];
    countReceived(context, countRows(events), bytes.length);
    for (const event of events) {
      if (event.type === 'ERROR') refusal = event.message;
      else if (event.type === 'SUBSCRIBED') {
        isSubscribed = true;
        backoff.succeeded();
      }
    }
    handlers.received(events);
  };
  const closed = (): void => {
    const wasSubscribed = isSubscribed;
    box.link = null;
    isSubscribed = false;
    handlers.lost();
    if (isClosed) return;
    if (wasSubscribed) return connect();
    backoff.failed(refusal);
    startTimer(connect, backoff.delayMs).unref();
  };
  const opened = (link: Link): void => {
    box.link = link;
    refusal = null;
    handlers.opened();
  };
  const connect = (): void => context.dialer.dial({ frame, closed }, opened, 'framework');
  connect();
  return {
    call: box.send,
    close() {
      isClosed = true;
      box.link?.close('the load test has ended');
    },
  };
}
