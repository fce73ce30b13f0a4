/** What a server knows about a client on its own machine, from the client's socket. */

export interface LocalPeer {
  /** The account that owns the socket; null if it has no owner, or the system cannot tell. */
  readonly uid: number | null;
  /** The client runs as the server's user or as root, and not in a container. */
  readonly isOperator: boolean;
}

/** Stands for these operators where a name is needed: in tokens and sessions. No invitation can have this name. */
export const LOCAL_OPERATOR = '(operator)';

/**
 * Marks the requests that a master or agent sends to a URL of a user, such as downloads and webhooks. They come from the
 * socket of an operator, and must not get its rights.
 */
export const ON_BEHALF = { 'mete-on-behalf': '1' } as const;

/** Why a client without a credential is refused, and how it gets in. */
export function strangerText(peer: LocalPeer | undefined): string {
  const account = peer?.uid == null ? 'this client' : `the account with uid ${peer.uid}`;
  return `the cluster is closed, and ${account} is no member; ask an operator for an invitation (mete invite NAME)`;
}
