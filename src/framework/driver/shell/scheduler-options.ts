/** Options of the scheduler driver, and what a framework waits for. */
import type { DemandRequestMessage } from '../../../protocol/messages/demand.js';
import type { FrameworkInfo, OfferConstraintsMessage } from '../../../protocol/messages/framework.js';
import type { TlsFiles, TlsIdentity } from '../../../platform/tls/tls.js';
import type { TransportChoice } from '../../../platform/transport/choose-transport.js';
import type { Resources } from '../../../resources/resources.js';
import type { Masters } from './master-source.js';
import type { VirtualMasters } from './virtual-masters.js';

/**
 * What a framework waits for: a list of requests for its only role, or lists by role. It is offered agents on which a
 * task fits, as many as it needs, and no more of them than its tasks use.
 */
export type Demand = readonly DriverRequest[] | Readonly<Record<string, readonly DriverRequest[]>>;

/** Equal tasks that a framework waits for. Their size is given as plain amounts, or as `Resources`. */
export type DriverRequest = Omit<DemandRequestMessage, 'resources'> & {
  readonly resources: DemandRequestMessage['resources'] | Resources;
};

export interface ReviveOptions {
  /** Absent: the roles of `demand`, or all. */
  readonly roles?: readonly string[];
  /** Replaces the demand of these roles. Absent: everything is offered. An empty list: nothing is wanted. */
  readonly demand?: Demand;
}

export interface SchedulerDriverOptions {
  /**
   * `host:port` of the masters, tried in turn; or one URL `zk://…/path` or `etcd://…/path` of the election's servers.
   */
  readonly masters: Masters | VirtualMasters;
  /** Session timeout of the election. */
  readonly sessionTimeoutMs?: number;
  /** `hostname` defaults to that of this machine. */
  readonly frameworkInfo: FrameworkInfo;
  readonly offerConstraints?: OfferConstraintsMessage;
  readonly suppressedRoles?: readonly string[];
  /** What the framework waits for at first; `reviveOffers` replaces it. Absent: it is offered everything. */
  readonly demand?: Demand;
  /**
   * True (default): a status is acknowledged when `statusUpdate` has returned, and its promise is resolved.
   * False: the framework calls `acknowledge`.
   */
  readonly implicitAcknowledgements?: boolean;
  readonly transport?: TransportChoice;
  /** Certificates for the master (docs/operate/tls.md); absent: clear text, unless its address has `https://`. */
  readonly tls?: TlsFiles | TlsIdentity;
  /** Credentials for the master. */
  readonly credential?: { readonly principal: string; readonly secret: string } | { readonly token: string };
}
