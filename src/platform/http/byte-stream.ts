/** A response whose bytes are generated as fast as the client reads them. */
import type { Exchange } from '../../base/exchange.js';
import { createDrain, IDLE_TIMEOUT_MS } from './drain.js';

/** An error of `pieces` cuts the response off, so that the client does not take it as complete, and is thrown. */
export async function respondBytes(
  exchange: Exchange,
  contentType: string,
  pieces: AsyncIterable<Uint8Array>,
  {
    status = 200,
    headers = {},
  }: { readonly status?: number; readonly headers?: Readonly<Record<string, string>> } = {},
): Promise<void> {
  const stream = exchange.stream(status, { ...headers, 'content-type': contentType });
  const drain = createDrain(stream, IDLE_TIMEOUT_MS);
  let isGone = exchange.request.method === 'HEAD';
  exchange.onAborted(() => {
    isGone = true;
    drain.wake();
  });

  try {
    for await (const piece of pieces) {
      if (isGone) break;
      if (piece.length > 0 && !stream.write(piece) && stream.bufferedBytes > 0 && !isGone) await drain.wait();
    }
    stream.end();
  } catch (error) {
    stream.destroy();
    throw error;
  }
}
