/** Whom a master admits: the rules of its listener, its connections and its routes (docs/operate/security.md). */
import { isLoopback } from '../base/host-port.js';
import type { Link } from '../base/link.js';
import { strangerText } from '../base/local-peer.js';
import type { DriverTokens } from '../jobs/shell/driver-tokens.js';
import type { MasterConfig } from '../master/core/config.js';
import type { Membership } from '../master/shell/members/membership.js';
import type { AccessOptions } from '../platform/http/access.js';
import { isPublicPath } from '../platform/http/endpoints.js';
import type { Authority } from '../platform/tls/authority.js';
import type { TlsIdentity } from '../platform/tls/tls.js';
import { createLinkAdmission } from '../platform/transport/link-admission.js';
import type { ListenOptions } from '../platform/transport/transport.js';

export interface AdmissionOptions {
  /** Address to listen on. */
  readonly host: string;
  /** The certificates of the transport; jobs of revoked ones stop starting instances. */
  readonly tls?: TlsIdentity | null;
  /** The master's built-in certificate authority, which has issued `tls`. Without one, join tokens do not work. */
  readonly authority?: Authority | undefined;
  /** Whether other machines may connect in clear text; default: true. */
  readonly allowsClearText?: boolean;
  /** Authentication and authorization over HTTP; absent: everything is allowed. */
  readonly access?: AccessOptions;
  readonly core: Pick<MasterConfig, 'authenticateAgents' | 'authenticateFrameworks'>;
}

type Listening = Pick<ListenOptions, 'admission' | 'trustsOwner' | 'allowsClearText' | 'tls'>;

export function listenerRules({ core, access = {}, authority, allowsClearText }: AdmissionOptions): Listening {
  const { isClosed = false, credentials = new Map(), failures } = access;
  const needsCredentials = core.authenticateAgents === true && core.authenticateFrameworks === true;
  return {
    // Clients have small limits until they authenticate.
    admission: isClosed || needsCredentials ? createLinkAdmission({ credentials, failures }) : undefined,
    // An open master must know its operators, too: they invite the agents that close the cluster.
    trustsOwner: isClosed || authority !== undefined ? ({ isOperator }) => isOperator && !needsCredentials : undefined,
    allowsClearText: allowsClearText === false ? isPublicPath : undefined,
    ...(authority === undefined ? {} : { tls: authority.tls }),
  };
}

/** Why a connection is not admitted until it presents a password or a token; null if it is. */
export function linkRefusal(
  { access }: AdmissionOptions,
  membership: Membership | null,
  { certificate, local }: Link,
): string | null {
  if (certificate !== undefined) return membership?.refusalOf(certificate) ?? null;
  return access?.isClosed === true && local?.isOperator !== true ? strangerText(local) : null;
}

export function routeAccess(
  { access, tls }: AdmissionOptions,
  membership: Membership | null,
  tokens: DriverTokens,
): AccessOptions {
  return {
    ...access,
    authenticators: [...(access?.authenticators ?? []), tokens.authenticator],
    certificateRefusal: membership?.refusalOf,
    isRevoked: (id) => tls?.revoked?.has(id) === true,
  };
}

/** The authority that the clients in tasks must trust; null if they connect in clear text. */
export function authorityOfTasks({ authority, host }: Pick<AdmissionOptions, 'authority' | 'host'>): Authority | null {
  return authority === undefined || isLoopback(host) ? null : authority;
}
