/** The requests by which machines and people join a cluster (docs/operate/security.md). */
import type { InvitedKind } from './stored/members.js';

/** The body of `POST /join`. Without a secret, an agent is admitted by its certificate or by its socket. */
export interface JoinRequest {
  readonly kind: 'agent' | 'client';
  readonly secret?: string;
  /** In PEM. The private key never leaves its machine. */
  readonly public_key: string;
  readonly hostname: string;
  /** The names and addresses at which an agent serves. */
  readonly hosts?: readonly string[];
}

export interface JoinJson {
  readonly name: string;
  readonly kind: InvitedKind;
  /** In PEM, as is the authority. */
  readonly cert: string;
  readonly ca: string;
}

/** The response of `POST /invitations`. */
export interface InvitationJson {
  readonly token: string;
  /** The `host:port` at which other machines reach the master. */
  readonly address: string;
  readonly expires_time: number;
}

/** An element of the response of `GET /members`. */
export interface MemberJson {
  readonly name: string;
  readonly kind: InvitedKind;
  readonly state: 'invited' | 'admitted' | 'removed';
  readonly hostname: string | null;
  /** When it joined, or when its invitation expires. */
  readonly time: number;
}

/** The response of `GET /session/agents/ID`. */
export interface AgentTokenJson {
  /** Null: the agent is not connected. */
  readonly token: string | null;
  /** The agent serves other machines only with TLS, and this authority has signed its certificate. */
  readonly ca?: string;
  /** A browser must read the agent through the master, at `/agents/ID/…`. */
  readonly relay?: true;
}

/** The command that adds a machine. */
export function agentCommand(address: string, token: string): string {
  return `mete agent --master ${address} --token ${token}`;
}
