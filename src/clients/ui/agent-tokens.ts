/** How the master lets the principal that is signed in read from an agent: with a token, or through the master. */
import { CHANGED, requestJson } from './http-client.js';

/** Half of the life of a token. */
const RENEW_MS = 5 * 60_000;

export interface AgentGrant {
  /** The value of the Authorization header; null if the master gives no token. */
  readonly authorization: string | null;
  /** The browser cannot read the agent itself, so the master passes requests on. */
  readonly isRelayed: boolean;
}

interface Held {
  readonly grant: Promise<AgentGrant>;
  readonly sinceMs: number;
}

/** By agent id. */
const held = new Map<string, Held>();

// After signing in or out.
addEventListener(CHANGED, () => held.clear());

async function requestGrant(agentId: string): Promise<AgentGrant> {
  try {
    const { token, relay } = await requestJson<{ token: string | null; relay?: true }>(
      `session/agents/${encodeURIComponent(agentId)}`,
    );
    // The master has neither a token nor a relay for an agent that is disconnected, but may have both in a moment.
    if (token === null) held.delete(agentId);
    return { authorization: token === null ? null : `Bearer ${token}`, isRelayed: relay === true };
  } catch {
    held.delete(agentId);
    return { authorization: null, isRelayed: false };
  }
}

export function grantFor(agentId: string): Promise<AgentGrant> {
  const known = held.get(agentId);
  if (known !== undefined && performance.now() - known.sinceMs < RENEW_MS) return known.grant;
  return renewGrant(agentId);
}

/** A new token: the agent has another key after a restart. */
export function renewGrant(agentId: string): Promise<AgentGrant> {
  const grant = requestGrant(agentId);
  held.set(agentId, { grant, sinceMs: performance.now() });
  return grant;
}
