/**
 * A queue of records for slow clients: each record is encoded only when the client has read the ones before. The queue
 * does not disconnect clients; its owner must limit `waitingBytes`.
 */
import { framed, type RecordStream } from './record-stream.js';

/** Timeout for sending queued records after `close`. */
const CLOSE_TIMEOUT_MS = 10_000;

/** Sent items are removed from the list in batches of this size. */
const TAKEN_ITEMS = 1024;

export interface RecordQueueOptions<Item> {
  /** Encodes an item when it is sent. */
  readonly encode: (item: Item) => Uint8Array | string;
  /** Approximate memory of a queued item. */
  readonly sizeOf: (item: Item) => number;
}

export interface RecordQueue<Item> {
  /** Size of the queued items. */
  readonly waitingBytes: number;
  push(item: Item): void;
  /** Ends the stream after the queued items, at the latest after ten seconds. */
  close(): void;
}

export function createRecordQueue<Item>(
  stream: RecordStream,
  { encode, sizeOf }: RecordQueueOptions<Item>,
): RecordQueue<Item> {
  let items: (Item | undefined)[] = [];
  let head = 0;
  let waitingBytes = 0;
  let isWriting = false;
  let isClosed = false;
  const take = (): Item => {
    const item = items[head]!;
    items[head++] = undefined;
    waitingBytes -= sizeOf(item);
    if (head < TAKEN_ITEMS && head < items.length) return item;
    items = items.slice(head);
    head = 0;
    return item;
  };
  function* records(): Generator<Uint8Array> {
    while (items.length > 0) yield framed(encode(take()));
    isWriting = false;
    if (isClosed) stream.close();
  }
  return {
    get waitingBytes() {
      return waitingBytes;
    },
    push(item) {
      if (isClosed || !stream.isOpen) return;
      items.push(item);
      waitingBytes += sizeOf(item);
      if (isWriting) return;
      isWriting = true;
      void stream.writeMany(records());
    },
    close() {
      if (isClosed) return;
      isClosed = true;
      if (isWriting) setTimeout(() => stream.close(), CLOSE_TIMEOUT_MS).unref();
      else stream.close();
    },
  };
}
