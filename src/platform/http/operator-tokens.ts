/**
 * Tokens with which a client of the master uses an agent as the same principal, without a credential for it. The agent gives
 * the master a key for them when it registers (`agentKey`), so it needs no passwords. The key is new after each start
 * of the agent and signs nothing else: no token of an executor is valid here, and none of these where executors
 * authenticate.
 */
import { LOCAL_OPERATOR } from '../../base/local-peer.js';
import { type Authenticator, subjectOfName } from './access.js';
import { readToken, signToken } from './json-web-token.js';

/** The web UI renews tokens after half of this time. The rest is for clocks that differ. */
const LIFE_SECONDS = 10 * 60;

/** Signs a token for the requests of a principal to an agent. Only one that `mayWrite` starts commands or sends input. */
export function signOperatorToken(
  principal: string | null,
  agentId: string,
  key: Uint8Array,
  nowMs: number,
  mayWrite = false,
): string {
  const exp = Math.floor(nowMs / 1000) + LIFE_SECONDS;
  return signToken(
    { sub: principal ?? LOCAL_OPERATOR, aud: agentId, exp, ...(mayWrite ? { scope: 'write' } : {}) },
    key,
  );
}

/** Accepts the tokens for an agent. */
export function operatorTokens(
  key: Uint8Array,
  agentId: () => string | undefined,
  nowMs: () => number = Date.now,
): Authenticator {
  return {
    realms: new Set(['readonly', 'readwrite']),
    authenticate({ headers: { authorization = '' } }, realm) {
      const token = /^bearer +(\S+)$/i.exec(authorization)?.[1];
      if (token === undefined) return { challenge: '' };
      const claims = readToken(token, key, nowMs());
      const isRead = realm.endsWith('readonly');
      // Executors have tokens for the other realm, too.
      if (typeof claims === 'string') return isRead ? { challenge: '', reason: claims } : { challenge: '' };
      const { sub, aud, exp, scope } = claims;
      if (!isRead && scope !== 'write') return { challenge: '' };

      const isForAgent = sub !== undefined && exp !== undefined && aud !== undefined && aud === agentId();
      if (isForAgent) return { subject: subjectOfName(sub), by: 'derived' };
      return { challenge: '', reason: 'the token is not for operators of this agent' };
    },
  };
}
