/** `/session`: sign-in (POST), sign-out (DELETE) and current principal (GET) of the web UI. */
import { invalid, MeteError } from '../../base/errors.js';
import type { Exchange } from '../../base/exchange.js';
import { type Access, respondTooMany } from './access.js';
import { readBody } from './body.js';
import { parseJsonBody } from './json-body.js';
import { respondJson, respondText } from './responses.js';
import type { Route } from './router.js';
import { isOfUi } from './sessions.js';

const MAX_BYTES = 10_000;

function invalidBody(reason: string): MeteError {
  return invalid('body', undefined, reason, 'send {"principal": "…", "secret": "…"}');
}

async function credentialIn(exchange: Exchange): Promise<{ principal: string; secret: string }> {
  let value: unknown;
  try {
    value = parseJsonBody(await readBody(exchange, MAX_BYTES));
  } catch (error) {
    // The text of a syntax error would repeat the secret.
    throw error instanceof MeteError && error.code === 'INVALID_MESSAGE' ? invalidBody('it is not JSON') : error;
  }
  const { principal, secret } = (value ?? {}) as Readonly<Record<string, unknown>>;
  if (typeof principal === 'string' && typeof secret === 'string') return { principal, secret };
  throw invalidBody('it has no principal and secret');
}

export function sessionRoutes(access: Access): Route[] {
  const { sessions, canSignIn, audit, passwords } = access;
  const signIn = async (exchange: Exchange): Promise<void> => {
    const { request } = exchange;
    // Prevents login CSRF: another page could open a session of another principal.
    if (!isOfUi(request)) return respondText(exchange, 403, '403 Forbidden. Only the web UI has sessions.');
    const { principal, secret } = await credentialIn(exchange);
    const result = await passwords.check(request.remote, { principal, secret });
    if (typeof result === 'number') return respondTooMany(exchange, result);
    if (result === 'wrong') return respondText(exchange, 401, 'Wrong principal or secret.');
    audit.authenticated(request, principal);
    respondJson(exchange, { principal }, 200, { 'set-cookie': sessions.open(request, principal) });
  };
  return [
    { method: 'POST', path: '/session', handle: signIn },
    {
      method: 'GET',
      path: '/session',
      handle: (exchange) => respondJson(exchange, { principal: sessions.principalOf(exchange.request), canSignIn }),
    },
    {
      method: 'DELETE',
      path: '/session',
      handle(exchange) {
        const details = { session: sessions.principalOf(exchange.request) };
        audit.answered(exchange.request, 'ok', { action: 'SIGN_OUT', details });
        exchange.respond(204, { 'set-cookie': sessions.close(exchange.request) });
      },
    },
  ];
}
