/**
 * Authenticates the reads of a client with a password at an agent. Agents of `mete certs` know no passwords, so the
 * client gets a token from the master, as the web UI does. An agent that rejects the token gets the password.
 */
import { basicAuthorization, type PrincipalSecret } from '../../../platform/settings/credentials.js';
import { StatusError } from '../../../platform/http/read-remote-file.js';

/** Runs a read with the value of its Authorization header; repeats it with other values after 401. */
export type AgentReader = <T>(read: (authorization: string | undefined) => Promise<T>) => Promise<T>;

/** Where the master signs tokens for an agent. */
export function tokenPath(agentId: string): string {
  return `/session/agents/${encodeURIComponent(agentId)}`;
}

/** `requestToken` returns the master's response to `tokenPath`. It is called again when a token has expired. */
export function agentReader(credential: PrincipalSecret | null, requestToken: () => Promise<unknown>): AgentReader {
  if (credential === null) return (read) => read(undefined);
  const password = basicAuthorization(credential);
  const newToken = async (): Promise<string> => {
    const response = (await requestToken().catch(() => null)) as { readonly token?: string | null } | null;
    return typeof response?.token === 'string' ? `Bearer ${response.token}` : password;
  };
  let accepted: string | undefined;
  return async (read) => {
    let authorization = accepted;
    for (let attempt = 0; ; attempt++) {
      try {
        return await read(authorization);
      } catch (error) {
        const isRejected = error instanceof StatusError && error.status === 401;
        if (!isRejected || (attempt > 0 && authorization === password)) throw error;
        authorization = accepted = attempt === 0 ? await newToken() : password;
      }
    }
  };
}
