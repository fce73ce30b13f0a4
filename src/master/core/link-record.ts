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
   * Whether the peer has protocol version 1 or 2. The master sends such a peer no newer messages. It also does not
   * store such an agent's principal in the registry: a cluster with an old agent may still have an old master, which
   * could not read that field.
   */
  isOlder: boolean;
  /**
   * Whether the peer has protocol version 4 or lower. Such an agent ignores the FrameworkInfo in a launch if it already
   * knows the framework, so updates must be sent to it separately.
   */
  keepsFrameworkInfo: boolean;
  /** The purposes that the peer's certificate allows: master, agent or user. If absent, all are allowed. */
  purposes?: readonly Purpose[] | undefined;
}
