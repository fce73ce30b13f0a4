/**
 * Links that sign a browser in, for `mete ui`. A client with a credential of its own gets a code, and the browser that
 * first presents it gets a session of that client.
 */
import { LOCAL_OPERATOR } from '../../base/local-peer.js';
import { Tickets } from '../../base/tickets.js';
import { type Access, authenticatePrincipal, REFUSED } from './access.js';
import { respondJson, respondText } from './responses.js';
import type { Route } from './router.js';
import type { SessionOwner } from './sessions.js';

const PATH = '/session/links';
const VALID_MS = 5 * 60_000;

const NOT_OWN = '403 Forbidden. A session or token gets no link: it could renew itself for ever.';
const USED = 'This link was used, or has expired. Run mete ui for a new one.\n';

/** `secureHost`: where other machines reach this server with TLS, if a client in clear text may be asking for one. */
export function signInLinkRoutes(access: Access, secureHost: string | null): Route[] {
  const codes = new Tickets<SessionOwner>(undefined, VALID_MS);
  return [
    {
      method: 'POST',
      path: PATH,
      handle(exchange) {
        const principal = authenticatePrincipal(access, exchange, 'readwrite');
        if (principal === REFUSED) return;
        const { by, certificateId } = access.identityOf(exchange.request);
        if (by === 'derived' || by === 'job') return respondText(exchange, 403, NOT_OWN);

        const code = codes.issue({ principal: principal ?? LOCAL_OPERATOR, certificateId });
        const { isSecure, headers } = exchange.request;
        const host = (isSecure === true ? null : secureHost) ?? headers['host'] ?? '';
        const url = `${isSecure === true || secureHost !== null ? 'https' : 'http'}://${host}${PATH}/${code}`;
        respondJson(exchange, { url }, 200, { 'cache-control': 'no-store' });
      },
    },
    {
      method: 'GET',
      path: `${PATH}/:code`,
      handle(exchange, { code = '' }) {
        const { request } = exchange;
        const owner = request.method === 'GET' ? codes.redeem(code) : undefined;
        if (owner === undefined) return respondText(exchange, 401, USED);

        const cookie = access.sessions.open(request, owner.principal, owner.certificateId);
        respondText(exchange, 303, '', { location: '../../', 'set-cookie': cookie, 'cache-control': 'no-store' });
      },
    },
  ];
}
