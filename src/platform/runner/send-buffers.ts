/**
 * Send buffers for slow receivers. A connection gets the next frames when its own buffer is empty, so it is not closed
 * for being slow. The caller limits the buffer of each connection.
 */
import type { LinkId } from '../../base/core.js';
import type { Link } from '../../base/link.js';

interface SendBuffer {
  readonly frames: Uint8Array[];
  /** Position of the next frame. */
  head: number;
  bytes: number;
}

export class SendBuffers {
  private readonly sendBuffers = new Map<LinkId, SendBuffer>();

  /** `mostBytesOf` gives the limit of a connection; 0: it has no buffer. */
  constructor(private readonly mostBytesOf: (id: LinkId) => number) {}

  /** Buffered bytes of a connection. */
  bytesOf(id: LinkId): number {
    return this.sendBuffers.get(id)?.bytes ?? 0;
  }

  /** Sends a frame, or appends it to the buffer. Returns false if that is full, or if the connection is closed. */
  send(id: LinkId, link: Link, frame: Uint8Array): boolean {
    const buffer = this.sendBuffers.get(id);
    if (buffer !== undefined) {
      if (buffer.bytes + frame.length > this.mostBytesOf(id)) return false;
      buffer.frames.push(frame);
      buffer.bytes += frame.length;
      return true;
    }
    const result = link.send(frame);
    // Later frames are buffered until the connection has drained.
    if (result === 'buffered' && this.mostBytesOf(id) > 0) this.sendBuffers.set(id, { frames: [], head: 0, bytes: 0 });
    return result !== 'dropped';
  }

  /** The connection has sent its own buffer. */
  drained(id: LinkId, link: Link): void {
    const buffer = this.sendBuffers.get(id);
    if (buffer === undefined) return;
    while (buffer.head < buffer.frames.length) {
      const frame = buffer.frames[buffer.head]!;
      buffer.head++;
      buffer.bytes -= frame.length;
      const result = link.send(frame);
      if (result === 'sent') continue;
      if (result === 'dropped') this.sendBuffers.delete(id);
      buffer.frames.splice(0, buffer.head);
      buffer.head = 0;
      return;
    }
    this.sendBuffers.delete(id);
  }

  /** The connection is closed. */
  delete(id: LinkId): void {
    this.sendBuffers.delete(id);
  }
}
