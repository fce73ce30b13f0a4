/**
 * Batches outgoing messages: all messages for a connection that are produced while the process handles pending input
 * leave in one frame (in several if it is large).
 */
import type { Link } from '../../base/link.js';
import { encodeFrames } from '../../protocol/codec/codec.js';
import { countRows } from '../../protocol/codec/columns.js';
import type { Message } from '../../protocol/messages/messages.js';
import type { StatusRow } from '../workloads/model/simulated-agent.js';
import type { Measures } from './measures.js';
import { StatusColumns } from './status-columns.js';

export interface MessageBatcher {
  /** The send queue of one connection; messages are dropped while it is disconnected. */
  readonly open: () => Outbox;
  /** Calls back once, after all pending input was read. */
  readonly defer: (flush: () => void) => void;
}

export interface Outbox {
  link: Link | null;
  readonly send: (message: Message) => void;
  readonly sendStatus: (row: StatusRow) => void;
}

export function createMessageBatcher({ counts }: Measures): MessageBatcher {
  let flushes: (() => void)[] = [];
  const flushAll = (): void => {
    const ready = flushes;
    flushes = [];
    for (const flush of ready) flush();
  };
  const defer = (flush: () => void): void => {
    if (flushes.push(flush) === 1) setImmediate(flushAll);
  };
  const open = (): Outbox => {
    let messages: (Message | StatusColumns)[] = [];
    const flush = (): void => {
      const waiting = messages.map((one) => (one instanceof StatusColumns ? one.message() : one));
      messages = [];
      if (box.link === null) return;
      counts.messagesOut += countRows(waiting);
      for (const frame of encodeFrames(waiting, { protocolVersion: box.link.protocolVersion })) {
        counts.bytesOut += frame.length;
        box.link.send(frame);
      }
    };
    const box: Outbox = {
      link: null,
      send(message) {
        if (messages.push(message) === 1) defer(flush);
      },
      sendStatus(row) {
        const last = messages.at(-1);
        if (last instanceof StatusColumns && last.add(row)) return;
        if (messages.push(new StatusColumns(row)) === 1) defer(flush);
      },
    };
    return box;
  };
  return { open, defer };
}
