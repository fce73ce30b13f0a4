/**
 * Tokens with which the web UI reads from an agent as the principal that is signed in at the master. The agent gives
 * the master a key for them when it registers (`agentKey`), so it needs no passwords. The key is new after each start
 * of the agent and signs nothing else: no token of an executor is valid here, and none of these where executors
 * authenticate.
 */
import type { Authenticator } from './access.js';
import { readToken, signToken } from './json-web-token.js';

/** The web UI renews tokens after half of this time. The rest is for clocks that differ. */
const LIFE_SECONDS = 10 * 60;

/** Signs a token for the requests of a principal to an agent. */
export function signOperatorToken(principal: string, agentId: string, key: Uint8Array, nowMs: number): string {
  const exp = Math.floor(nowMs / 1000) + LIFE_SECONDS;
  return signToken({ sub: principal, aud: agentId, exp }, key);
}

/** Accepts the tokens for an agent. They are for reading only: they start no commands. */
export function operatorTokens(
  key: Uint8Array,
  agentId: () => string | undefined,
  nowMs: () => number = Date.now,
): Authenticator {
  return {
    realms: new Set(['readonly']),
    authenticate({ headers: { authorization = '' } }) {
      const token = /^bearer +(\S+)$/i.exec(authorization)?.[1];
      if (token === undefined) return { challenge: '' };
      const claims = readToken(token, key, nowMs());
      if (typeof claims === 'string') return { challenge: '', reason: claims };
      const { sub, aud, exp } = claims;
      const isForAgent = sub !== undefined && exp !== undefined && aud !== undefined && aud === agentId();
      return isForAgent ? { subject: sub } : { challenge: '', reason: 'the token is not for operators of this agent' };
    },
  };
}
