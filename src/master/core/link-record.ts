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
  /** Whether the peer is a framework of the v1 API. */
  isV1?: boolean | undefined;
  /** Why the peer may neither subscribe nor register. */
  refusal?: string | undefined;
  /** The purposes that the peer's certificate allows: master, agent or user. If absent, all are allowed. */
  purposes?: readonly Purpose[] | undefined;
}
