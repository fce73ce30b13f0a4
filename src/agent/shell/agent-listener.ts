/**
 * The listener of an agent. It listens before recovery, since the port must be known; early connections are rejected
 * and retried. An agent configured with any free port reuses its former one, at which its executors reconnect.
 */
import { refusedConnection } from '../../base/audit.js';
import { MeteError } from '../../base/errors.js';
import type { ExchangeHandler } from '../../base/exchange.js';
import { isPublicPath } from '../../platform/http/endpoints.js';
import { respondText } from '../../platform/http/responses.js';
import { FULL_WARNING } from '../../platform/transport/connections.js';
import { createLinkAdmission } from '../../platform/transport/link-admission.js';
import { LINK_PATH, type Listener } from '../../platform/transport/transport.js';
import type { AgentOptions } from './agent-options.js';
import type { AgentDriver } from './drive-agent.js';
import type { FormerRun } from './recover-containers.js';

/** The response before recovery has finished. */
const STARTING = 'Agent has not finished recovery';

/** Executors run on this machine, and authenticate with the agent's tokens instead of certificates. */
const EXECUTOR_PATHS: ReadonlySet<string> = new Set([LINK_PATH, '/api/v1/executor', '/slave(1)/api/v1/executor']);

/** An executor with a network of its own seems to be on another machine, although its packets never leave this one. */
function mayBeClear(path: string): boolean {
  return isPublicPath(path) || EXECUTOR_PATHS.has(path);
}

/** The handlers, set when the agent has started. */
export interface AgentHandlers {
  driver?: AgentDriver;
  routes?: ExchangeHandler;
  onOutdated?: (version: number) => void;
}

function listen(
  options: AgentOptions,
  port: number,
  handlers: AgentHandlers,
  onFault: (error: unknown) => void,
): Promise<Listener> {
  const { host, limits, transport, access, issuedTls: tls } = options;
  // Executors authenticate with tokens. Until then they have small limits, and use the HTTP port.
  const admission = access?.tokenKey === undefined ? undefined : createLinkAdmission({ credentials: new Map() });
  return transport.listen({
    host,
    port,
    ...(limits === undefined ? {} : { limits }),
    onLink: (link) => {
      if (handlers.driver !== undefined) return handlers.driver.accept(link);
      link.close(STARTING);
      return { frame: () => undefined, closed: () => undefined };
    },
    onExchange: (exchange) => {
      if (handlers.routes !== undefined) return handlers.routes(exchange);
      respondText(exchange, 503, STARTING);
    },
    admission,
    // The agent checks the account of an executor without a token when it subscribes.
    trustsOwner: access?.isClosed === true ? ({ uid }) => uid !== null && access.areTokensOptional === true : undefined,
    allowsClearText: options.allowsClearText === false ? mayBeClear : undefined,
    ...(tls === undefined ? {} : { tls }),
    localPaths: EXECUTOR_PATHS,
    onRefused(remote, reason) {
      options.log('warn', 'connection refused', { remote, reason });
      access?.audit?.record(refusedConnection(remote, reason));
    },
    onOutdated: (version) => handlers.onOutdated?.(version),
    onFull: () => options.log('warn', FULL_WARNING),
    onFault,
  });
}

/** The port at which executors of a former run reconnect; 0 without any. */
function formerPort({ recovered }: FormerRun): number {
  const port = /:(\d+)$/.exec(recovered.endpoint ?? '')?.[1];
  return port === undefined || recovered.frameworks.length === 0 ? 0 : Number(port);
}

/** Listens on the former port if any port is allowed. */
export async function openListener(
  options: AgentOptions,
  former: FormerRun,
  handlers: AgentHandlers,
  onFault: (error: unknown) => void,
): Promise<Listener> {
  const before = formerPort(former);
  if (options.port !== 0 || before === 0) {
    if (before !== 0 && before !== options.port) {
      options.log('warn', 'executors of the former run cannot reconnect: the port has changed', { before });
    }
    return listen(options, options.port, handlers, onFault);
  }
  try {
    return await listen(options, before, handlers, onFault);
  } catch (error) {
    options.log('warn', 'executors of the former run cannot reconnect: the port is in use', { port: before });
    if (!(error instanceof MeteError)) throw error;
    return listen(options, 0, handlers, onFault);
  }
}
