/**
 * The ways of clients to an agent: a token from the master, and for browsers a relay. A browser knows neither the
 * cluster's authority nor a certificate of it, and its user has accepted only the certificate of the master.
 */
import type { Exchange } from '../../base/exchange.js';
import { hostPort } from '../../base/host-port.js';
import { type Access, authenticatePrincipal, REFUSED } from '../../platform/http/access.js';
import { respondBytes } from '../../platform/http/byte-stream.js';
import { signOperatorToken } from '../../platform/http/operator-tokens.js';
import { respondJson, respondText } from '../../platform/http/responses.js';
import type { Route } from '../../platform/http/router.js';
import { isOfUi } from '../../platform/http/sessions.js';
import { isOwnAddress } from '../../platform/system/own-addresses.js';
import type { Authority } from '../../platform/tls/authority.js';
import { sendRequest } from '../../platform/tls/fetch.js';
import { trusting } from '../../platform/tls/tls.js';
import type { AgentTokenJson } from '../../protocol/join.js';
import type { AgentId } from '../../protocol/schema/schema.js';
import type { Agent, MasterState } from '../core/state.js';
import type { AgentKeys } from './agent-keys.js';

export interface AgentRouteOptions {
  readonly state: MasterState;
  readonly keys: AgentKeys;
  readonly access: Access;
  readonly authority: Authority | undefined;
  readonly nowMs: () => number;
}

const RELAYED = /^(?:state|monitor\/statistics|files\/(?:browse|read|download))$/;
const RESPONSE_HEADERS = /^(?:content-(?:range|disposition|security-policy)|accept-ranges|x-|mete-)/;

/** The files of users must not become pages of the master's origin. */
const INERT = { 'content-security-policy': 'sandbox', 'x-content-type-options': 'nosniff' };

const NO_STORE = { 'cache-control': 'no-store' };

/** Whether an agent has a certificate of the authority. One without a principal runs on the master's machine. */
function servesWithAuthority({ state, access, authority }: AgentRouteOptions, { link }: Agent): boolean {
  const record = link === null ? undefined : state.links.get(link);
  const isLocal = access.isClosed && (record?.principal ?? null) === null;
  return authority !== undefined && (isLocal || record?.purposes?.includes('agent') === true);
}

function tokenFor(
  options: AgentRouteOptions,
  { request }: Exchange,
  principal: string | null,
  agent?: Agent,
): string | null {
  const key = options.keys.of(agent?.link);
  if (agent === undefined || key === undefined) return null;

  // A session of the web UI only reads, and the agents of an open cluster judge a password themselves.
  const { by } = options.access.identityOf(request);
  return signOperatorToken(
    principal,
    agent.id,
    key,
    options.nowMs(),
    by === 'job' || (options.access.isClosed && by !== 'derived') || by === 'socket',
  );
}

function respondToken(options: AgentRouteOptions, exchange: Exchange, id: string): void {
  const { request } = exchange;
  // Other pages could not read the response, but a browser may show a certificate for them.
  if (!isOfUi(request)) return respondText(exchange, 403, '403 Forbidden. Only the web UI has sessions.');
  const principal = authenticatePrincipal(options.access, exchange, 'readonly');
  if (principal === REFUSED) return;

  const agent = options.state.agents.get(id as AgentId);
  const token = tokenFor(options, exchange, principal, agent);
  if (agent === undefined || !servesWithAuthority(options, agent))
    return respondJson(exchange, { token }, 200, NO_STORE);

  const isNear = request.local?.uid != null && request.isSecure !== true && isOwnAddress(agent.ip);
  const json: AgentTokenJson = { token, ca: options.authority!.cert, ...(isNear ? {} : { relay: true }) };
  respondJson(exchange, json, 200, NO_STORE);
}

async function relay(options: AgentRouteOptions, exchange: Exchange, id: string, path: string): Promise<void> {
  const principal = authenticatePrincipal(options.access, exchange, 'readonly');
  if (principal === REFUSED) return;
  const agent = options.state.agents.get(id as AgentId);
  const token = tokenFor(options, exchange, principal, agent);
  if (agent === undefined || token === null || !RELAYED.test(path) || !servesWithAuthority(options, agent)) {
    return respondText(exchange, token === null ? 502 : 404, 'The master cannot read this from the agent.');
  }

  const { query, headers: given } = exchange.request;
  const headers = {
    authorization: `Bearer ${token}`,
    'accept-encoding': 'identity',
    ...(given['range'] && { range: given['range'] }),
  };
  const aborted = new AbortController();
  exchange.onAborted(() => aborted.abort());
  // The token is valid only at this agent, so its name in the certificate adds nothing.
  const tls = { ...trusting(options.authority!.cert), acceptsAnyName: true };
  const url = `https://${hostPort(agent.ip, agent.info.port ?? 0)}/${path}?${query}`;
  const response = await sendRequest(tls, url, { headers, signal: aborted.signal, server: 'agent' }).catch(
    (error: Error) => error,
  );
  if (response instanceof Error) return respondText(exchange, 502, `The agent does not respond: ${response.message}`);

  const passed = Object.entries(response.headers).filter(([name]) => RESPONSE_HEADERS.test(name));
  const head = {
    status: response.status,
    headers: { ...(Object.fromEntries(passed) as Record<string, string>), ...INERT },
  };
  const type = response.headers['content-type'] ?? 'application/octet-stream';
  // An agent that fails cuts the response off, which is all that the client can be told.
  await respondBytes(exchange, type, response.body, head).catch(() => undefined);
}

export function agentRoutes(options: AgentRouteOptions): Route[] {
  return [
    {
      method: 'GET',
      path: '/session/agents/:id',
      handle: (exchange, { id = '' }) => respondToken(options, exchange, id),
    },
    {
      method: 'GET',
      path: '/agents/:id/*',
      handle: (exchange, { id = '', '*': path = '' }) => relay(options, exchange, id, path),
    },
  ];
}
