/** The one way to send an HTTP request. Node's `fetch` takes no certificates, and loads slowly. */
import http, { type Agent, type ClientRequest, type IncomingMessage } from 'node:http';
import type { AgentOptions, RequestOptions } from 'node:https';

export interface HttpRequestOptions extends RequestOptions {
  readonly body?: string | Uint8Array | undefined;
  /** Gets the request before it is sent, to watch its connection. */
  readonly onRequest?: (request: ClientRequest) => void;
}

/** node:https is loaded on demand, because most commands and executors never need it. */
function clientFor(isSecure: boolean): Pick<typeof http, 'Agent' | 'request'> {
  return isSecure ? process.getBuiltinModule('node:https') : http;
}

/** Connections that requests of one protocol reuse. */
export function createPool(isSecure: boolean, options: AgentOptions = {}): Agent {
  return new (clientFor(isSecure).Agent)({ keepAlive: true, ...options });
}

/** Opens a request whose body the caller streams, or whose connection it takes over. */
export function openRequest(url: string | URL, options: RequestOptions): ClientRequest {
  return clientFor(String(url).startsWith('https:')).request(url, options);
}

/** Resolves when the headers have arrived; the caller reads or destroys the body. Redirects are not followed. */
export async function requestResponse(url: string | URL, given: HttpRequestOptions): Promise<IncomingMessage> {
  const { body, onRequest, ...options } = given;
  const sent = openRequest(url, options);

  try {
    return await new Promise((resolve, reject) => {
      sent.once('response', resolve).on('error', reject);
      onRequest?.(sent);
      sent.end(body);
    });
  } catch (error) {
    // The server may have closed an idle connection just now. Only GET and PUT can be repeated without harm.
    const { code } = error as NodeJS.ErrnoException;
    const isStale = sent.reusedSocket && (code === 'ECONNRESET' || code === 'EPIPE');
    if (isStale && (sent.method === 'GET' || sent.method === 'PUT')) return requestResponse(url, given);
    throw error;
  }
}
