/**
 * The keys of agents for tokens of operators, and the route that signs these tokens for the web UI. Keys are kept
 * beside the core, so they are in no journal, snapshot or response.
 */
import type { LinkId } from '../../base/core.js';
import { type Access, authenticatePrincipal, REFUSED } from '../../platform/http/access.js';
import { signOperatorToken } from '../../platform/http/operator-tokens.js';
import { respondJson, respondText } from '../../platform/http/responses.js';
import type { Route } from '../../platform/http/router.js';
import { isOfUi } from '../../platform/http/sessions.js';
import type { AgentId } from '../../protocol/schema/schema.js';
import type { MasterEvent } from '../core/events.js';
import type { MasterState } from '../core/state.js';

export class AgentKeys {
  private readonly keys = new Map<LinkId, Uint8Array>();

  /** Takes the key out of a registration, before the core gets it. */
  take(event: MasterEvent): void {
    if (event.type === 'LinkClosed') this.keys.delete(event.link);
    if (event.type !== 'MessageReceived') return;
    const { link, message } = event;
    if (message.type !== 'REGISTER_AGENT' && message.type !== 'REREGISTER_AGENT') return;
    if (message.agentKey !== undefined) this.keys.set(link, message.agentKey);
    delete message.agentKey;
  }

  /** The key of an agent that the core has admitted on this connection. */
  of(link: LinkId | null | undefined): Uint8Array | undefined {
    return link === null || link === undefined ? undefined : this.keys.get(link);
  }
}

/** `/session/agents/ID`: a token to read from an agent; null for older agents, and without a principal. */
export function agentTokenRoute(state: MasterState, keys: AgentKeys, access: Access, nowMs: () => number): Route {
  return {
    method: 'GET',
    path: '/session/agents/:id',
    handle(exchange, { id }) {
      // Other pages could not read the response, but a browser may show a certificate for them.
      if (!isOfUi(exchange.request)) return respondText(exchange, 403, '403 Forbidden. Only the web UI has sessions.');
      const principal = authenticatePrincipal(access, exchange, 'readonly');
      if (principal === REFUSED) return;
      const agent = state.agents.get(id as AgentId);
      const key = keys.of(agent?.link);
      const canSign = principal !== null && agent !== undefined && key !== undefined;
      const token = canSign ? signOperatorToken(principal, agent.id, key, nowMs()) : null;
      respondJson(exchange, { token }, 200, { 'cache-control': 'no-store' });
    },
  };
}
