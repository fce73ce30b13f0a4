/**
 * Protection against cross-site request forgery: a request that changes something and comes from a web page is rejected
 * unless the page was loaded from this process. Browsers add `Origin` to such requests, and `Sec-Fetch-Site` on HTTPS
 * and localhost; pages can set neither. Requests without these headers come from other clients and are accepted.
 */
import type { Exchange, ExchangeHandler, ExchangeRequest } from '../../base/exchange.js';
import { orElse } from '../../base/or-else.js';
import { respondText } from './responses.js';

const SAFE_METHODS: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS']);

/** Mesos' only endpoint that changes something by GET. */
const CHANGING_GET = /\/logging\/toggle(\/|$)/;

/** Whether a GET changes something. The router decodes paths, too, and rejects those that cannot be decoded. */
function isChangingGet(path: string): boolean {
  return orElse(() => CHANGING_GET.test(decodeURIComponent(path)), false);
}

/** The host with its port, unless that is the default of the scheme; null if invalid. */
function hostOf(scheme: string, host: string): string | null {
  return orElse(() => new URL(`${scheme}//${host.trim()}`).host, null);
}

/**
 * Whether a request comes from a page of this process, or not from a page at all. Behind a reverse proxy the browser
 * knows the process by the name in X-Forwarded-Host; pages of other origins cannot send that header.
 */
export function isSameOrigin({ headers }: Pick<ExchangeRequest, 'headers'>): boolean {
  const { origin, host = '', 'x-forwarded-host': forwarded = '' } = headers;
  const site = headers['sec-fetch-site'];
  if (site !== undefined) return site === 'same-origin' || site === 'none';
  if (origin === undefined) return true;
  const [scheme, own] = origin.split('//', 2);
  if (scheme === undefined || own === undefined) return false; // `null`: a page without an origin
  const wanted = hostOf(scheme, own);
  return wanted !== null && [host, ...forwarded.split(',')].some((name) => hostOf(scheme, name) === wanted);
}

/** Whether a page of another origin could read the response. It cannot read a document to which it only links. */
export function isReadByOtherPage({ method, headers }: Pick<ExchangeRequest, 'method' | 'headers'>): boolean {
  return !isSameOrigin({ headers }) && !(method === 'GET' && headers['sec-fetch-dest'] === 'document');
}

/**
 * Whether the response may become a script of another page, with `?jsonp=`. A browser sends neither `Origin` nor, to
 * most hosts without TLS, `Sec-Fetch-Site` for a script. `isStrict`: only the latter proves that no such page asks.
 */
export function mayBeScriptOfPage({ query, headers }: ExchangeRequest, isStrict: boolean): boolean {
  if (query === '' || !new URLSearchParams(query).has('jsonp')) return false;
  if (headers['sec-fetch-site'] !== undefined) return !isSameOrigin({ headers });
  return isStrict || headers['referer'] !== undefined || headers['user-agent']?.startsWith('Mozilla/') === true;
}

function respondForbidden(exchange: Exchange): void {
  const { origin = 'another site' } = exchange.request.headers;
  const hint = 'Behind a reverse proxy, forward the Host header or set X-Forwarded-Host.';
  respondText(exchange, 403, `403 Forbidden. Pages of ${origin} may not change this cluster. ${hint}`);
}

/** Wraps a handler: requests of other web pages may only read. */
export function withSameOrigin(handle: ExchangeHandler): ExchangeHandler {
  return (exchange) => {
    const { method, path } = exchange.request;
    const changes = !SAFE_METHODS.has(method) || isChangingGet(path);
    if (changes && !isSameOrigin(exchange.request)) respondForbidden(exchange);
    else handle(exchange);
  };
}
