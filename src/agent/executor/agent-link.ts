/**
 * The connection to the agent. It reconnects with exponential backoff and jitter, and batches the calls of one turn of
 * the event loop, or of a millisecond, into one frame. Calls made while disconnected are dropped: unacknowledged
 * updates are kept in updates.ts and resent on subscription, and framework messages are not retried, as in Mesos.
 */
import { nextBackoffMs } from '../../base/backoff.js';
import { MeteError } from '../../base/errors.js';
import type { Link } from '../../base/link.js';
import { startTimer } from '../../base/long-timer.js';
import { decodeFrame, encodeFrames } from '../../protocol/codec/codec.js';
import { shortenMessage } from '../../protocol/messages/long-messages.js';
import type { ExecutorCall, ExecutorEvent } from '../../protocol/messages/messages.js';
import { EXECUTOR_EVENTS } from '../../protocol/messages/executor.js';
import { linkUrl, type Transport } from '../../platform/transport/transport.js';

export interface AgentLinkOptions {
  readonly connect: Transport['connect'];
  readonly host: string;
  readonly port: number;
  readonly maxBackoffMs: number;
  /** Connected: subscribe now. */
  readonly onUp: () => void;
  readonly onEvent: (event: ExecutorEvent) => void;
  /** The connection was lost or failed. It is retried until `close`. */
  readonly onDown: (reason: string) => void;
}

export interface AgentLink {
  send(call: ExecutorCall): void;
  /** Sends buffered calls and disconnects. No callbacks follow. */
  close(): void;
}

/** Initial reconnect backoff. */
const FIRST_PAUSE_MS = 50;
/**
 * Maximum reconnect backoff as a part of the backoff that the agent allows. A restarted agent may wait no longer than
 * that for its executors, so an executor that had just started a full wait would be too late.
 */
const PART_OF_BACKOFF = 1 / 4;
/**
 * Minimum interval between two frames. With thousands of short tasks per second, calls then share frames, so agent,
 * master and framework handle them in batches, too. After a longer idle time a call is sent at once.
 */
const GATHER_MS = 1;

function isForExecutors(message: { readonly type: string }): message is ExecutorEvent {
  return message.type in EXECUTOR_EVENTS;
}

/** Decodes the events of a frame. Throws MeteError if it is invalid. */
export function decodeEvents(frame: Uint8Array): ExecutorEvent[] {
  return decodeFrame(frame).filter(isForExecutors);
}

/** Calls `flush` at the end of this turn, or after the batch interval if the last flush was recent. */
function whenGathered(flush: () => void, flushedMs: number): void {
  if (performance.now() - flushedMs < GATHER_MS) setTimeout(flush, GATHER_MS);
  else setImmediate(flush);
}

/** A status must arrive, so one that is too long for the agent is shortened. */
export function encodeCalls(calls: readonly ExecutorCall[], { protocolVersion }: Link): Uint8Array[] {
  return encodeFrames(calls, { protocolVersion, onLong: ({ message }) => shortenMessage(message) ?? message });
}

export function openAgentLink(options: AgentLinkOptions): AgentLink {
  let link: Link | null = null;
  let closed = false;
  let waiting: ExecutorCall[] = [];
  let pauseMs = FIRST_PAUSE_MS;
  let timer: NodeJS.Timeout | null = null;
  let flushedMs = -Infinity;

  const flush = (): void => {
    const calls = waiting;
    waiting = [];
    flushedMs = performance.now();
    if (link !== null && calls.length > 0) encodeCalls(calls, link).forEach((frame) => link?.send(frame));
  };

  const lost = (reason: string): void => {
    link = null;
    if (closed) return;
    options.onDown(reason);
    timer = startTimer(connect, pauseMs * (0.5 + Math.random() / 2));
    pauseMs = nextBackoffMs(pauseMs, options.maxBackoffMs * PART_OF_BACKOFF);
  };

  const receive = (from: Link, bytes: Uint8Array): void => {
    try {
      for (const event of decodeEvents(bytes)) {
        if (closed) return;
        options.onEvent(event);
      }
    } catch (error) {
      if (!(error instanceof MeteError)) throw error;
      from.close(error.message.slice(0, 120));
    }
  };

  const connect = (): void => {
    timer = null;
    if (closed) return;
    const handlers = { frame: receive, closed: (_link: Link, reason: string) => lost(reason) };
    options.connect({ url: linkUrl(options.host, options.port), handlers }).then(
      (opened) => {
        if (closed) {
          opened.close('the executor has ended');
          return;
        }
        link = opened;
        pauseMs = FIRST_PAUSE_MS;
        options.onUp();
      },
      (error: Error) => lost(error.message),
    );
  };
  connect();

  return {
    send: (call) => {
      if (link === null) return;
      if (waiting.push(call) === 1) whenGathered(flush, flushedMs);
    },
    close: () => {
      closed = true;
      if (timer !== null) clearTimeout(timer);
      flush();
      link?.close('the executor is terminating');
      link = null;
    },
  };
}
