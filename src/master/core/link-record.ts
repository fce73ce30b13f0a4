/** What the master knows about a connection. */
import type { LinkId } from '../../base/core.js';
import type { Purpose } from '../../base/peer-certificate.js';

export interface RecordOfLink<Owner> {
  readonly id: LinkId;
  readonly remote: string;
  /** The framework or agent of the connection. */
  owner: Owner | null;
  /** The authenticated principal; null if there is none. */
  principal: string | null;
  /** True after authentication, or if authentication is not required. */
  isAuthenticated: boolean;
  /**
   * Whether the peer has protocol version 1 or 2. The master then avoids newer messages, and does not bind the agent's
   * id to its principal: an equally old master may still be running, and could not read the binding.
   */
  isOlder: boolean;
  /** Up to protocol version 4, an agent ignores the FrameworkInfo of a launch if it knows the framework. */
  keepsFrameworkInfo: boolean;
  /** What the peer's certificate lets it act as: master, agent or user. Absent: no restriction. */
  purposes?: readonly Purpose[] | undefined;
}
