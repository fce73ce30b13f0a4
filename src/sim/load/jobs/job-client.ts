/** Requests to the master's HTTP API of jobs, over a pool of persistent connections. */
import type { IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { createBackoff } from '../../../base/backoff.js';
import { sleep } from '../../../base/wait.js';
import { basicAuthorization, type PrincipalSecret } from '../../../platform/settings/credentials.js';
import { ownerKeyFor } from '../../../platform/system/socket-owners.js';
import { clusterPool } from '../../../platform/tls/fetch.js';
import { requestResponse } from '../../../platform/tls/http-request.js';
import { clientOptions } from '../../../platform/tls/tls.js';
import { countReceived, countSent, type WorkerContext } from '../worker-context.js';

export interface JobClient {
  /**
   * Resolves to the text of the response. With a body it is a POST request. It is retried while the master is
   * unavailable or overloaded, so it must be idempotent. Rejects if the master rejects it.
   */
  readonly send: (path: string, body?: unknown, user?: string) => Promise<string>;
  readonly retries: () => number;
  /** Ends all retries. Later requests are sent once. */
  readonly close: () => void;
}

const INITIAL_DELAY_MS = 20;
const MAX_DELAY_MS = 200;

/** Redirects of a master that does not lead, and overload. */
const RETRIED_STATUSES = [307, 429, 503];

const MAX_REASON_LENGTH = 300;

/** `userSecret`: each user authenticates as the principal of that name, with this secret. */
export function createJobClient(context: WorkerContext, userSecret: string | null): JobClient {
  const { tls = null } = context;
  // Connections stay open, or handshakes would count as the latency of jobs.
  const agent = clusterPool(tls, 'master', 0);
  const closing = new AbortController();
  let retries = 0;
  let ownerKey: Record<string, string> | undefined;

  const exchange = (
    path: string,
    body: Uint8Array | undefined,
    credential: PrincipalSecret | null,
  ): Promise<IncomingMessage> => {
    const headers = {
      ...(ownerKey ??= ownerKeyFor(`http://${context.master()}`)),
      ...(credential === null ? {} : { authorization: basicAuthorization(credential) }),
      ...(body === undefined ? {} : { 'content-type': 'application/json', 'content-length': body.length }),
    };
    const options = { method: body === undefined ? 'GET' : 'POST', headers, agent };
    const url = `${tls === null ? 'http' : 'https'}://${context.master()}${path}`;
    return requestResponse(url, { ...options, ...(tls === null ? {} : clientOptions(tls, 'master')), body });
  };

  const send = async (path: string, body?: unknown, user = 'u0'): Promise<string> => {
    const bytes = body === undefined ? undefined : countSent(context, Buffer.from(JSON.stringify(body)));
    const credential = userSecret === null ? context.credential : { principal: user, secret: userSecret };
    const backoff = createBackoff(INITIAL_DELAY_MS, MAX_DELAY_MS);
    for (;;) {
      const response = await exchange(path, bytes, credential)
        .then(async (message) => ({ status: message.statusCode ?? 0, content: await text(message) }))
        .catch(() => null);
      if (response !== null && !RETRIED_STATUSES.includes(response.status)) {
        countReceived(context, 1, response.content.length);
        if (response.status === 200) return response.content;
        throw new Error(
          `${path} was rejected: ${response.status} ${response.content.slice(0, MAX_REASON_LENGTH).trim()}`,
        );
      }
      if (closing.signal.aborted) throw new Error(`${path} got no response`);

      retries++;
      await sleep(backoff.next());
    }
  };
  return { send, retries: () => retries, close: () => closing.abort() };
}
