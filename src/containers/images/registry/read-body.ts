/** Reads a small response body. */
import type { IncomingMessage } from 'node:http';
import { MeteError } from '../../../base/errors.js';

/** Rejects with MeteError: LIMIT_EXCEEDED above `maxBytes`, PEER_GONE. */
export async function readBody(response: IncomingMessage, maxBytes: number): Promise<Buffer> {
  const detail = { field: 'registry', value: response.socket.remoteAddress };
  const chunks: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const chunk of response as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      if (bytes > maxBytes) {
        const hint = 'check the address of the registry';
        throw new MeteError('LIMIT_EXCEEDED', { ...detail, reason: `its response exceeds ${maxBytes} bytes`, hint });
      }
      chunks.push(chunk);
    }
  } catch (cause) {
    if (cause instanceof MeteError) throw cause;
    throw new MeteError('PEER_GONE', { ...detail, reason: 'it closed the connection', hint: 'retry later', cause });
  }
  return Buffer.concat(chunks);
}
