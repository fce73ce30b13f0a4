/**
 * Bytes that wait for long are kept in strings, one character for each byte. If buffers grow by 64 MB, V8 starts a full
 * collection, and makes each further buffer pay milliseconds of marking. Every received message is such a buffer, so a
 * large master would stall for over a second. Strings count towards the heap, which is marked concurrently.
 */
import { getHeapStatistics } from 'node:v8';

/** A string has bytes, not text. */
export type Chunk = Uint8Array | string;

/** It helps for chunks below a megabyte: Node keeps longer strings outside of the heap. */
export function park(bytes: Uint8Array): Chunk {
  // A stall is better than a process that ends for lack of heap.
  const { used_heap_size: used, heap_size_limit: limit } = getHeapStatistics();
  if (used > limit / 2) return bytes;

  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');
}

export function unpark(chunk: Chunk): Uint8Array {
  return typeof chunk === 'string' ? Buffer.from(chunk, 'latin1') : chunk;
}
