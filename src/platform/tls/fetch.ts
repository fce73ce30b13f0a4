/** `fetch` with the certificates of a cluster, which that of Node cannot use. */
import { Readable } from 'node:stream';
import type { ReadableStream } from 'node:stream/web';
import { PROGRAM_HEADER } from '../../base/exchange.js';
import type { Purpose } from '../../base/peer-certificate.js';
import { explainTls } from './tls-errors.js';
import { clientOptions, type TlsIdentity } from './tls.js';

export interface FetchOptions {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | URLSearchParams;
  readonly signal?: AbortSignal;
  readonly redirect?: 'manual' | 'follow';
  /** What the certificate of the server must be for. Default: anything. */
  readonly server?: Purpose;
}

/** With an identity the URL is one of `https:`, and redirects are not followed. */
export async function fetchWith(
  tls: TlsIdentity | null,
  url: string,
  options: FetchOptions = {},
): Promise<Response> {
  const { server = null, ...plain } = options;
  const own = { [PROGRAM_HEADER]: '1', ...options.headers };
  if (tls === null) return fetch(url, { ...plain, headers: own });
  const { request } = await import('node:https');
  const { method = 'GET', body, signal } = options;
  const isForm = body instanceof URLSearchParams;
  const headers = {
    ...(isForm ? { 'content-type': 'application/x-www-form-urlencoded;charset=UTF-8' } : {}),
    ...(body === undefined ? {} : { 'content-length': String(Buffer.byteLength(String(body))) }),
    ...own,
  };
  return new Promise((resolve, reject) => {
    const settings = { ...clientOptions(tls, server), method, headers, agent: false };
    const call = request(url, signal === undefined ? settings : { ...settings, signal }, (message) => {
      const { statusCode: status = 0, statusMessage: statusText = '' } = message;
      const fields = Object.entries(message.headersDistinct).flatMap(([name, values = []]) =>
        values.map((value): [string, string] => [name, value]));
      const content = [204, 205, 304].includes(status) ? null : (Readable.toWeb(message) as ReadableStream<Uint8Array>);
      resolve(new Response(content, { status, statusText, headers: fields }));
    });
    call.on('error', (error: NodeJS.ErrnoException) => {
      const explained = explainTls(error, 'server');
      reject(explained === null ? error : new Error(`${explained.reason}; ${explained.hint}`, { cause: error }));
    });
    call.end(body === undefined ? undefined : String(body));
  });
}
