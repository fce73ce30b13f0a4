/**
 * HTTP requests to registries. Redirects are followed, without credentials if they lead to another origin. Plain HTTP
 * is allowed only for this machine and configured hosts, which may also have HTTPS.
 */
import type { IncomingMessage } from 'node:http';
import { timerMs } from '../../../base/duration.js';
import { MeteError } from '../../../base/errors.js';
import { createPool, requestResponse } from '../../../platform/tls/http-request.js';
import { proxyFor, routeTo } from '../../../platform/tls/proxy.js';

export interface RegistryRequest {
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  readonly signal: AbortSignal;
  /** Sent with POST. */
  readonly form?: URLSearchParams | undefined;
  /** Requests only the headers of the response. */
  readonly isHead?: boolean;
}

const MAX_REDIRECTS = 5;
/** A connection without data is closed after this time, by default. */
const STALL_MS = 60_000;
const REDIRECTS: ReadonlySet<number> = new Set([301, 302, 303, 307, 308]);

const LOOPBACK = /^(localhost|127(\.\d{1,3}){3}|\[::1\])(:\d+)?$/;

function unreachable(url: URL, reason: string, cause?: unknown): MeteError {
  const value = `${url.origin}${url.pathname}`;
  const hint = 'check the name of the registry and the network of this machine';
  return new MeteError('UNREACHABLE', { field: 'registry', value, reason, hint, cause });
}

function refused(url: URL): MeteError {
  const hint = `use HTTPS, or add ${url.host} to --insecure-registries`;
  return new MeteError('FORBIDDEN', { field: 'registry', value: url.origin, reason: 'it uses plain HTTP', hint });
}

function foreignChallenge({ origin }: URL, target: URL): MeteError {
  const reason = `it redirects to ${target.origin}, which requires credentials of its own`;
  const hint = 'ask the operator of the registry, or pull from the other registry';
  return new MeteError('NOT_AUTHENTICATED', { field: 'registry', value: origin, reason, hint });
}

/** The server does not speak TLS. */
function isPlainServer(error: unknown): boolean {
  const { code = '', message = '' } = ((error as Error).cause ?? error) as NodeJS.ErrnoException;
  return code === 'EPROTO' || code.startsWith('ERR_SSL_') || message.includes('before secure TLS connection');
}

export class RegistryHttp {
  private readonly http = createPool(false);
  private readonly https = createPool(true);
  private readonly urls = new Map<string, URL>();

  constructor(
    private readonly insecureHosts: readonly string[],
    private readonly stallMs = STALL_MS,
  ) {}

  /** The address of a registry's API: `https://host/`. */
  readonly baseUrl = async (host: string, signal: AbortSignal): Promise<URL> => {
    const known = this.urls.get(host);
    if (known !== undefined) return known;
    const secure = new URL(`https://${host}/`);
    const url = this.mayBePlain(secure) ? await this.probe(secure, new URL(`http://${host}/`), signal) : secure;
    this.urls.set(host, url);
    return url;
  };

  /** Resolves with any status but a redirect. Rejects with MeteError UNREACHABLE. The caller reads the body. */
  readonly send = async (request: RegistryRequest): Promise<IncomingMessage> => {
    const mayLeadToPlain = request.url.protocol === 'http:';
    let current = request;
    for (let i = 0; i <= MAX_REDIRECTS; i++) {
      const response = await this.exchange(current);
      const { location } = response.headers;
      // The challenge of another server must not get the credentials of the registry.
      if (response.statusCode === 401 && current.url.origin !== request.url.origin) {
        response.resume();
        throw foreignChallenge(request.url, current.url);
      }
      // A form may contain a token, which only its first receiver may have.
      if (request.form !== undefined) return response;
      if (!REDIRECTS.has(response.statusCode ?? 0) || location === undefined) return response;
      response.resume();
      const { href } = current.url;
      if (!URL.canParse(location, href)) throw unreachable(current.url, 'it redirects to an invalid address');
      const url = new URL(location, href);
      if (url.protocol !== 'https:' && !mayLeadToPlain) throw refused(url);
      const { authorization: _, ...others } = current.headers;
      current = { ...current, url, headers: url.origin === current.url.origin ? current.headers : others };
    }
    throw unreachable(request.url, `more than ${MAX_REDIRECTS} redirects`);
  };

  readonly close = (): void => {
    this.http.destroy();
    this.https.destroy();
  };

  /** Which of its two addresses a registry has. HTTPS comes first. */
  private async probe(secure: URL, plain: URL, signal: AbortSignal): Promise<URL> {
    const statusAt = async (base: URL): Promise<number | undefined> =>
      (await this.exchange({ url: new URL('v2/', base), headers: {}, signal })).resume().statusCode;
    try {
      await statusAt(secure);
      return secure;
    } catch (error) {
      signal.throwIfAborted();
      if (isPlainServer(error)) return plain;
      // HTTPS may take another route than HTTP, or the proxy may refuse the tunnel. Only a response decides then.
      const status = proxyFor(plain) === null ? undefined : await statusAt(plain).catch(() => undefined);
      if (status === 200 || status === 401 || status === 404) return plain;
      throw error;
    }
  }

  private mayBePlain({ host }: URL): boolean {
    return LOOPBACK.test(host) || this.insecureHosts.some((insecure) => insecure.toLowerCase() === host);
  }

  private exchange({ url, headers, signal, form, isHead = false }: RegistryRequest): Promise<IncomingMessage> {
    const isPlain = url.protocol === 'http:';
    if (isPlain ? !this.mayBePlain(url) : url.protocol !== 'https:') return Promise.reject(refused(url));
    const all: Record<string, string> = { 'user-agent': 'mete', ...headers };
    if (form !== undefined) all['content-type'] = 'application/x-www-form-urlencoded';

    const { stallMs } = this;
    return requestResponse(url, {
      method: isHead ? 'HEAD' : form === undefined ? 'GET' : 'POST',
      signal,
      ...routeTo(url, all, isPlain ? this.http : this.https),
      body: form?.toString(),
      onRequest: (sent) =>
        sent.setTimeout(timerMs(stallMs), () => sent.destroy(new Error(`no data for ${stallMs / 1000} s`))),
    }).catch((error: Error) => {
      throw signal.aborted ? (signal.reason as Error) : unreachable(url, error.message, error);
    });
  }
}
