/** The leadership status of a master, and its HTTP responses while it is not the leader. */
import type { Exchange } from '../../base/exchange.js';
import { respondRejection, respondText } from '../../platform/http/responses.js';
import { hostPort } from '../../platform/transport/transport.js';

export type LeadershipStatus =
  | { readonly type: 'leading' }
  /** Elected, but the registry is not read yet. */
  | { readonly type: 'recovering' }
  | { readonly type: 'following'; readonly leader: { readonly hostname: string; readonly port: number } }
  /** No leader is known. */
  | { readonly type: 'leaderless' };

/** The request had no effect, so clients may repeat it. */
const NO_LEADER = { kind: 'NO_LEADER' } as const;

/** The status of a master without an election. */
export const STANDALONE: () => LeadershipStatus = () => ({ type: 'leading' });

/** Whether this master is the leader. If not, the request is answered with a redirect to the leader or with 503. */
export function isLeading(exchange: Exchange, leadershipStatus: LeadershipStatus): boolean {
  const { path, query } = exchange.request;
  switch (leadershipStatus.type) {
    case 'leading':
      return true;
    case 'recovering':
      respondRejection(exchange, 503, { message: 'Master has not finished recovery', facts: NO_LEADER });
      return false;
    case 'leaderless':
      respondRejection(exchange, 503, { message: 'No leader elected', facts: NO_LEADER });
      return false;
    case 'following': {
      const { hostname, port } = leadershipStatus.leader;
      const location = `//${hostPort(hostname, port)}${path}${query === '' ? '' : `?${query}`}`;
      respondText(exchange, 307, '', { location });
      return false;
    }
  }
}

/**
 * Whether this master serves the web UI. Only a master that knows another leader redirects there; without a leader the
 * page shows that itself and keeps polling.
 */
export function canServeWebUi(exchange: Exchange, leadershipStatus: LeadershipStatus): boolean {
  return leadershipStatus.type !== 'following' || isLeading(exchange, leadershipStatus);
}
