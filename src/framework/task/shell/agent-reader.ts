/**
 * Authenticates a client at an agent. An agent may know neither the client's password nor its account, so the client
 * gets a token from the master, as the web UI does. An agent that rejects the token gets the password.
 */
import { MeteError } from '../../../base/errors.js';
import { StatusError } from '../../../platform/http/read-remote-file.js';
import type { Credential } from '../../../base/credential.js';
import { basicAuthorization } from '../../../platform/settings/credentials.js';
import { isOwnAddress } from '../../../platform/system/own-addresses.js';
import { type TlsIdentity, trusting } from '../../../platform/tls/tls.js';
import type { AgentTokenJson } from '../../../protocol/join.js';

export interface AgentAccess {
  /** An agent gets only a password, and only if it requires authentication. */
  readonly credential: Credential | null;
  /** Null: the client talks to the master in clear text. */
  readonly tls: TlsIdentity | null;
}

/** How to send a request. */
export interface AgentWay {
  readonly authorization?: string | undefined;
  readonly tls: TlsIdentity | null;
}

/** Runs a request, and repeats it in other ways after a StatusError with 401. */
export type AgentReader = <T>(read: (way: AgentWay) => Promise<T>) => Promise<T>;

/** Where the master signs tokens for an agent. */
export function tokenPath(agentId: string): string {
  return `/session/agents/${encodeURIComponent(agentId)}`;
}

/**
 * `requestToken` returns the master's response to `tokenPath`, and throws MeteError UNAVAILABLE if there is none. It is
 * called again when a token has expired.
 */
export function agentReader(
  { credential, tls }: AgentAccess,
  agentIp: string,
  requestToken: () => Promise<unknown>,
): AgentReader {
  const password = credential === null || 'token' in credential ? undefined : basicAuthorization(credential);
  // Only the master can say whether a request to another machine may go in clear text.
  const isFar = tls === null && !isOwnAddress(agentIp);
  const askMaster = async (): Promise<AgentWay> => {
    const response = await requestToken().catch((error: unknown) => {
      if (isFar && error instanceof MeteError && error.code === 'UNAVAILABLE') throw error;
    });
    const { token = null, ca } = (response ?? {}) as Partial<AgentTokenJson>;
    return {
      authorization: token === null ? undefined : `Bearer ${token}`,
      tls: isFar && ca !== undefined ? trusting(ca) : tls,
    };
  };

  let accepted: AgentWay | null = isFar ? null : { tls };
  return async (read) => {
    let way = (accepted ??= await askMaster());
    for (let attempt = 0; ; attempt++) {
      try {
        return await read(way);
      } catch (error) {
        if (!(error instanceof StatusError && error.status === 401)) throw error;
        const next = attempt === 0 ? await askMaster() : { tls: way.tls };
        const authorization = next.authorization ?? password;
        if (authorization === undefined || (attempt > 0 && authorization === way.authorization)) throw error;
        way = accepted = { ...next, authorization };
      }
    }
  };
}
