/** Tokens with which the master lets the principal that is signed in read from an agent. */
import { CHANGED, requestJson } from './http-client.js';

/** Half of the life of a token. */
const RENEW_MS = 5 * 60_000;

interface Held {
  readonly authorization: Promise<string | null>;
  readonly sinceMs: number;
}

/** By agent id. */
const held = new Map<string, Held>();

// After signing in or out.
addEventListener(CHANGED, () => held.clear());

async function requestToken(agentId: string): Promise<string | null> {
  try {
    const { token } = await requestJson<{ token: string | null }>(`session/agents/${encodeURIComponent(agentId)}`);
    return token === null ? null : `Bearer ${token}`;
  } catch {
    held.delete(agentId);
    return null;
  }
}

/** The value of the Authorization header for an agent; null if the master gives no token. */
export function tokenFor(agentId: string): Promise<string | null> {
  const known = held.get(agentId);
  if (known !== undefined && performance.now() - known.sinceMs < RENEW_MS) return known.authorization;
  return renewToken(agentId);
}

/** A new token: the agent has another key after a restart. */
export function renewToken(agentId: string): Promise<string | null> {
  const authorization = requestToken(agentId);
  held.set(agentId, { authorization, sinceMs: performance.now() });
  return authorization;
}
