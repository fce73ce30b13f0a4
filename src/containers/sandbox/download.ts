/** Downloads a file over HTTP with limits for its size and for stalled connections. */
import { open } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { MeteError, type ErrorCode } from '../../base/errors.js';
import { startTimer } from '../../base/long-timer.js';
import { orElse } from '../../base/or-else.js';
import { requestResponse } from '../../platform/tls/http-request.js';
import { pinOptions } from '../../platform/tls/pinned.js';
import { routeTo } from '../../platform/tls/proxy.js';

export interface DownloadLimits {
  readonly maxBytes: number;
  readonly stallTimeoutMs: number;
  readonly signal: AbortSignal;
}

type Headers = Readonly<Record<string, string>>;

const HEADERS: Headers = { accept: '*/*', 'accept-encoding': 'identity', 'user-agent': 'mete' };

const REDIRECTS: readonly (number | undefined)[] = [301, 302, 303, 307, 308];
/** As many as `fetch` follows. */
const MAX_REDIRECTS = 20;

/** Decodes percent-encoding; an invalid sequence is left unchanged, as in other clients. */
function decoded(text: string): string {
  return orElse(() => decodeURIComponent(text), text);
}

/** Moves credentials from the URL to an Authorization header. */
function splitCredentials(given: URL): { readonly url: URL; readonly headers: Headers } {
  const { username, password } = given;
  if (username === '' && password === '') return { url: given, headers: {} };
  const url = new URL(given);
  url.username = '';
  url.password = '';
  const credentials = Buffer.from(`${decoded(username)}:${decoded(password)}`).toString('base64');
  return { url, headers: { authorization: `Basic ${credentials}` } };
}

/** The hint for an HTTP status. */
function hintFor(status: number): string {
  if (status !== 401 && status !== 403) return 'check the URI';
  return 'add valid credentials to the URI: http://user:password@host/path';
}

function failed(code: ErrorCode, url: URL, reason: string, hint: string, cause?: unknown): MeteError {
  return new MeteError(code, { field: 'uri', value: url.href.replace(/#.*/, ''), reason, hint, cause });
}

/** A failed connection to several addresses has a code and no message. */
function reasonOf(error: unknown): string {
  const { message, code } = error as NodeJS.ErrnoException;
  return message === '' ? (code ?? 'no connection') : message;
}

/**
 * Requests a file and follows redirects. `fetch` would decompress a file that has a Content-Encoding, as servers send
 * it with `.gz` files.
 */
async function requestFile(from: URL, headers: Headers, signal: AbortSignal): Promise<IncomingMessage> {
  let url = from;
  for (let redirects = 0; ; redirects++) {
    const route = routeTo(url, url.origin === from.origin ? headers : HEADERS, false);
    const response = await requestResponse(url, { signal, ...route, ...pinOptions(url.hash) });
    const { location } = response.headers;
    if (!REDIRECTS.includes(response.statusCode) || location === undefined) return response;
    response.destroy();
    if (redirects === MAX_REDIRECTS) throw new Error(`more than ${MAX_REDIRECTS} redirects`);
    url = new URL(location, url);
  }
}

/**
 * Downloads to a new file at `path` and returns its size. Redirects are followed; credentials are sent only to the
 * original server. After a failure the caller removes the partial file. Rejects with MeteError: UNREACHABLE, TIMED_OUT,
 * LIMIT_EXCEEDED, NOT_FOUND.
 */
export async function download(from: URL, path: string, limits: DownloadLimits): Promise<number> {
  const { maxBytes, stallTimeoutMs, signal } = limits;
  const { url, headers } = splitCredentials(from);
  const stall = new AbortController();
  const timer = startTimer(() => stall.abort(), stallTimeoutMs);
  let bytes = 0;
  const file = await open(path, 'wx');
  try {
    // Independent of the umask: the user of the container must read it.
    await file.chmod(0o644);
    const response = await requestFile(url, { ...HEADERS, ...headers }, AbortSignal.any([signal, stall.signal]));
    const { statusCode: status = 0, statusMessage = '' } = response;
    if (status !== 200) {
      response.destroy();
      const code = status === 404 ? 'NOT_FOUND' : 'UNREACHABLE';
      throw failed(code, url, `the server responded with ${status} ${statusMessage}`, hintFor(status));
    }
    for await (const chunk of response as AsyncIterable<Uint8Array>) {
      timer.refresh();
      bytes += chunk.length;
      if (bytes > maxBytes) {
        throw failed('LIMIT_EXCEEDED', url, `larger than the limit of ${maxBytes} bytes`, 'fetch a smaller file');
      }
      await file.writeFile(chunk);
    }
    return bytes;
  } catch (error) {
    if (error instanceof MeteError) throw error;
    if (stall.signal.aborted) {
      throw failed('TIMED_OUT', url, `no data from the server for ${stallTimeoutMs} ms`, 'retry later', error);
    }
    throw failed('UNREACHABLE', url, reasonOf(error), 'check the connection of the agent to the server', error);
  } finally {
    clearTimeout(timer);
    await file.close();
  }
}
