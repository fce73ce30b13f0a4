/**
 * Responds to clients that are still sending their body. Closing the connection at once would reset it, and many
 * clients would never see the response. So it is closed as RFC 9112 (9.6) describes: the response is sent and our side
 * is closed; remaining data is read and dropped until the client has finished or closed, within limits.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';

/** Idle time after which the connection is closed. */
const MAX_SILENT_MS = 5000;

/** Maximum time that a client may continue sending after the response. */
const MAX_SENDING_MS = 60_000;

/** Sends the body of a response whose headers are written, and closes the connection; `onSent` is called in between. */
export function respondEarly(
  message: IncomingMessage,
  response: ServerResponse,
  content: Uint8Array,
  maxBytes: number,
  onSent: () => void,
): void {
  const { socket } = message;
  const cutOff = (): void => void socket.destroy();
  let bytes = 0;
  let silence: NodeJS.Timeout | undefined;
  message.on('data', (chunk: Buffer) => {
    bytes += chunk.length;
    if (bytes > maxBytes) cutOff();
    else silence?.refresh();
  });
  message.once('end', () => response.end());
  message.resume();
  // Earlier requests of the connection may have to be answered first.
  response.write(content, (error) => {
    if (error) return;
    onSent();
    if (response.writableEnded || socket.destroyed) return;
    socket.end();
    silence = setTimeout(cutOff, MAX_SILENT_MS).unref();
    const end = setTimeout(cutOff, MAX_SENDING_MS).unref();
    socket.once('close', () => {
      clearTimeout(silence);
      clearTimeout(end);
    });
  });
}
