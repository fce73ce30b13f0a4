/** The one way to send an HTTP request and await its response. Node's `fetch` takes no certificates, and loads slowly. */
import { type ClientRequest, type IncomingMessage, request } from 'node:http';
import type { RequestOptions } from 'node:https';

export interface HttpRequestOptions extends RequestOptions {
  readonly body?: string | Uint8Array | undefined;
  /** Gets the request before it is sent, to watch its connection. */
  readonly onRequest?: (request: ClientRequest) => void;
}

/** Resolves when the headers have arrived; the caller reads or destroys the body. Redirects are not followed. */
export async function requestResponse(url: string | URL, given: HttpRequestOptions): Promise<IncomingMessage> {
  const { body, onRequest, ...options } = given;
  // Most commands and executors never need node:https.
  const send = String(url).startsWith('https:') ? (await import('node:https')).request : request;

  return new Promise((resolve, reject) => {
    const sent = send(url, options, resolve).on('error', reject);
    onRequest?.(sent);
    sent.end(body);
  });
}
