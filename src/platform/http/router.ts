/**
 * Routes requests by method and path. Patterns consist of segments: `/blobs/:sha256` has a parameter, a final `*`
 * matches the rest of the path. Literals take precedence over parameters, and these over `*`. HEAD uses the handler of
 * GET. Texts of 404 and 405 are those of Mesos (libprocess, http.hpp).
 */
import { invalid, MeteError } from '../../base/errors.js';
import type { Exchange, ExchangeHandler } from '../../base/exchange.js';
import { respondError, respondText } from './responses.js';

/** Percent-decoded parameters by name; the rest of the path is `*`. */
export type PathParameters = Readonly<Record<string, string>>;

/** May throw or reject: the error is sent to the client. */
export type RouteHandler = (exchange: Exchange, parameters: PathParameters) => void | Promise<void>;

export interface Route {
  /** In upper case; `*` matches all methods without a route of their own. */
  readonly method: string;
  readonly path: string;
  readonly handle: RouteHandler;
}

export interface RouterOptions {
  /** Receives errors other than MeteError. */
  readonly onFault?: ((error: unknown) => void) | undefined;
}

/** A segment in the tree of patterns. */
interface Node {
  readonly literals: Map<string, Node>;
  parameter: { readonly name: string; readonly node: Node } | null;
  /** Handlers of the path that ends here, by method. */
  readonly handlers: Map<string, RouteHandler>;
  /** Handlers of all longer paths (`*`), by method. */
  readonly restHandlers: Map<string, RouteHandler>;
}

interface Match {
  readonly handlers: ReadonlyMap<string, RouteHandler>;
  readonly parameters: PathParameters;
}

/** Creates a handler for the routes. Throws MeteError (ALREADY_EXISTS) for duplicate routes. */
export function createRouter(routes: readonly Route[], { onFault }: RouterOptions = {}): ExchangeHandler {
  const root = newNode();
  for (const route of routes) addRoute(root, route);
  const literals = literalMatches(root, routes);

  return (exchange) => {
    const { path } = exchange.request;
    try {
      const served = serve(exchange, literals.get(path) ?? find(root, segmentsOf(path), 0, {}));
      if (served instanceof Promise) served.catch((error: unknown) => respondFailure(exchange, error, onFault));
    } catch (error) {
      respondFailure(exchange, error, onFault);
    }
  };
}

/** Sends the error of a handler to the client. */
export function respondFailure(exchange: Exchange, error: unknown, onFault: RouterOptions['onFault']): void {
  if (!(error instanceof MeteError)) onFault?.(error);
  respondError(exchange, error);
}

/** The matches of the paths without parameters, so that requests for them need no parsing. */
function literalMatches(root: Node, routes: readonly Route[]): ReadonlyMap<string, Match | null> {
  const paths = routes.map(({ path }) => path).filter((path) => !/[:*%]/.test(path));
  return new Map(paths.map((path) => [path, find(root, segmentsOf(path), 0, {})]));
}

function serve(exchange: Exchange, match: Match | null): void | Promise<void> {
  if (match === null) return respondText(exchange, 404, '404 Not Found.');

  const { method } = exchange.request;
  const { handlers, parameters } = match;
  const handle = handlers.get(method) ?? (method === 'HEAD' ? handlers.get('GET') : undefined) ?? handlers.get('*');
  if (handle !== undefined) return handle(exchange, parameters);

  const allowed = [...handlers.keys()];
  if (allowed.includes('GET') && !allowed.includes('HEAD')) allowed.push('HEAD');
  if (method === 'OPTIONS') return respondText(exchange, 204, '', { allow: [...allowed, 'OPTIONS'].join(', ') });
  const wanted = `{ '${[...handlers.keys()].join("', '")}' }`;
  const text = `405 Method Not Allowed. Expecting one of ${wanted}, but received '${method}'.`;
  respondText(exchange, 405, text, { allow: allowed.join(', ') });
}

function newNode(): Node {
  return { literals: new Map(), parameter: null, handlers: new Map(), restHandlers: new Map() };
}

function addRoute(root: Node, { method, path, handle }: Route): void {
  let node = root;
  let { handlers } = node;
  for (const segment of path.split('/').slice(1)) {
    handlers = segment === '*' ? node.restHandlers : handlers;
    if (segment === '*') break;
    node = childOf(node, segment);
    ({ handlers } = node);
  }
  if (handlers.has(method)) {
    throw new MeteError('ALREADY_EXISTS', {
      field: 'route',
      value: `${method} ${path}`,
      reason: 'duplicate route',
      hint: 'remove one of them',
    });
  }
  handlers.set(method, handle);
}

function childOf(node: Node, segment: string): Node {
  if (segment.startsWith(':')) {
    node.parameter ??= { name: segment.slice(1), node: newNode() };
    return node.parameter.node;
  }
  const child = node.literals.get(segment) ?? newNode();
  node.literals.set(segment, child);
  return child;
}

/** Throws MeteError (INVALID_ARGUMENT) for invalid percent-encoding. */
function segmentsOf(path: string): string[] {
  return path
    .split('/')
    .slice(1)
    .map((segment) => {
      try {
        return decodeURIComponent(segment);
      } catch (cause) {
        throw invalid('path', path, 'invalid percent-encoding', 'write a percent sign as %25', cause);
      }
    });
}

function find(node: Node, segments: readonly string[], at: number, parameters: PathParameters): Match | null {
  const segment = segments[at];
  const isEnd = segment === undefined || (segment === '' && at === segments.length - 1 && node.handlers.size > 0);
  if (isEnd) return node.handlers.size === 0 ? null : { handlers: node.handlers, parameters };
  const literal = node.literals.get(segment);
  const byLiteral = literal === undefined ? null : find(literal, segments, at + 1, parameters);
  if (byLiteral !== null) return byLiteral;
  if (node.parameter !== null && segment !== '') {
    const { name, node: child } = node.parameter;
    const byParameter = find(child, segments, at + 1, { ...parameters, [name]: segment });
    if (byParameter !== null) return byParameter;
  }
  if (node.restHandlers.size === 0) return null;
  return { handlers: node.restHandlers, parameters: { ...parameters, '*': segments.slice(at).join('/') } };
}
