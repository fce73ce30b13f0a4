/**
 * Cross-origin requests (CORS): the web UI is served by the master and sends requests to agents. A page must add a
 * credential itself: browsers send no stored one, and a request of another page gains nothing by its socket. Only the
 * GET endpoints used by the web UI are allowed.
 */
import { type Exchange, type ExchangeHandler, withResponses } from '../../base/exchange.js';

const OPEN = { 'access-control-allow-origin': '*' } as const;

/** Allows the `authorization` header. */
const PREFLIGHT = {
  ...OPEN,
  'access-control-allow-methods': 'GET',
  'access-control-allow-headers': 'authorization',
  'access-control-max-age': '600',
} as const;

/** Wraps a handler: GET responses of these paths are readable from every origin. */
export function withCors(handle: ExchangeHandler, paths: ReadonlySet<string>): ExchangeHandler {
  return (exchange) => {
    const { method, headers, path } = exchange.request;
    if (headers['origin'] === undefined || !paths.has(path)) handle(exchange);
    else if (method === 'GET') handle(opened(exchange));
    else if (method === 'OPTIONS' && headers['access-control-request-method'] === 'GET') {
      exchange.respond(204, PREFLIGHT);
    } else handle(exchange);
  };
}

function opened(exchange: Exchange): Exchange {
  return withResponses(exchange, {
    respond: (status, headers, body) => exchange.respond(status, { ...headers, ...OPEN }, body),
    stream: (status, headers) => exchange.stream(status, { ...headers, ...OPEN }),
  });
}
