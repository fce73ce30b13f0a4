/**
 * Leader election. Masters join the election as contenders; all processes watch the leader as detectors. A single
 * master elects itself; several masters use ZooKeeper or etcd.
 *
 * A candidacy is valid for the session timeout after its last confirmation, by the monotonic clock of this machine. The
 * time counts from when the confirmed request was sent, so the servers cannot have elected another master yet. A leader
 * without a valid candidacy must stop acting.
 */
import type { TlsIdentity } from '../tls/tls.js';
import type { LogFunction } from '../../base/core.js';
import type { EnsembleUrl } from '../../base/ensemble-url.js';
import type { MasterInfo } from '../../protocol/messages/framework.js';

export interface Candidacy {
  /** Resolves with the reason when the candidacy ends. */
  readonly lost: Promise<string>;
  /** Whether no other master can be the leader yet. */
  isCertain(): boolean;
  /** Ends the candidacy at once; the next candidate becomes the leader. */
  withdraw(): Promise<void>;
}

export interface Election {
  /** Resolves when the master has joined the election; retries until then. Throws MeteError: FORBIDDEN. */
  contend(info: MasterInfo): Promise<Candidacy>;
  /**
   * Calls the listener with the leader, or null, as soon as it is known and after every change. Returns a function that
   * stops this.
   */
  watch(listener: (leader: MasterInfo | null) => void): () => void;
  /** The masters that contend now. Throws if the servers do not respond. Absent: there are no other masters. */
  candidates?(): Promise<MasterInfo[]>;
  /** By address: whether a server responds and has a quorum. Absent: they are not checked. */
  checkServers?(): Promise<Map<string, boolean>>;
  /** Closes the session, which ends all candidacies at once. */
  close(): Promise<void>;
}

export interface ElectionOptions {
  readonly url: EnsembleUrl;
  readonly sessionTimeoutMs: number;
  readonly log: LogFunction;
  /** Certificates for `zks://` and `etcds://`; absent: the authorities of Node. */
  readonly tls?: TlsIdentity | null;
}

/** Notifies listeners of a new leader. New listeners get the current leader at once. */
export class LeaderNotifier {
  private readonly listeners = new Set<(leader: MasterInfo | null) => void>();
  private last: { readonly leader: MasterInfo | null; readonly key: string } | null = null;

  notify(leader: MasterInfo | null, key = ''): void {
    if (this.last !== null && this.last.key === key && (this.last.leader === null) === (leader === null)) return;
    this.last = { leader, key };
    for (const listener of [...this.listeners]) listener(leader);
  }

  watch(listener: (leader: MasterInfo | null) => void): () => void {
    this.listeners.add(listener);
    if (this.last !== null) listener(this.last.leader);
    return () => this.listeners.delete(listener);
  }
}
