/**
 * The masters of a cluster, for `/masters` and the metrics. The election names them, and the leader requests the release
 * and the digest of the ACLs from each. Standbys read the election, too, so that a new leader knows which master is
 * missing.
 */
import { createHash } from 'node:crypto';
import type { Acls } from '../../authorizer/acls.js';
import { cached } from '../../base/cached.js';
import type { LogFunction } from '../../base/core.js';
import { isObject } from '../../base/fields.js';
import { hostPort } from '../../base/host-port.js';
import { sleep } from '../../base/wait.js';
import { sendRequest } from '../../platform/tls/fetch.js';
import type { TlsIdentity } from '../../platform/tls/tls.js';
import type { MasterJson } from '../../protocol/master-responses.js';
import type { MasterInfo } from '../../protocol/messages/framework.js';
import { masterHostPort } from '../../protocol/stored/master-znode.js';

const INTERVAL_MS = 5000;
const TIMEOUT_MS = 3000;

/** A master that has left the election may be retired, so it is listed only for this time. */
const MISSING_MS = 24 * 3600 * 1000;

/** The response of `/masters/self`. */
export interface MasterReport {
  readonly mete_version?: string;
  readonly acls_digest?: string;
}

export interface RosterOptions {
  readonly self: MasterInfo;
  readonly version: string;
  readonly acls: () => Acls | undefined;
  readonly isLeading: () => boolean;
  readonly candidates: () => Promise<readonly MasterInfo[]>;
  readonly requestReport: (address: string, signal: AbortSignal) => Promise<MasterReport>;
  readonly nowMs: () => number;
  readonly log: LogFunction;
}

interface Peer {
  readonly info: MasterInfo;
  readonly seenMs: number;
  /** Null: it has left the election. Empty: it has not responded. */
  readonly report: MasterReport | null;
}

/** The order of rules matters; that of lists, teams and names does not. */
function sorted(_key: string, value: unknown): unknown {
  if (Array.isArray(value)) return value.every((item) => typeof item === 'string') ? [...value].sort() : value;
  return isObject(value) ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))) : value;
}

const digestOf = cached((acls: Acls) => createHash('sha256').update(JSON.stringify(acls, sorted)).digest('hex'));

function addressOf(info: MasterInfo): string {
  const { host, port } = masterHostPort(info);
  return hostPort(host, port);
}

export async function requestReport(
  tls: TlsIdentity | null,
  address: string,
  signal: AbortSignal,
): Promise<MasterReport> {
  const url = `${tls === null ? 'http' : 'https'}://${address}/masters/self`;
  const response = await sendRequest(tls, url, { server: 'master', signal });
  const text = await response.text();
  return response.ok ? { ...(JSON.parse(text) as MasterReport) } : {};
}

export class MasterRoster {
  /** The other masters by address, since a master has a new id after each start. */
  private readonly peers = new Map<string, Peer>();
  /** When each present candidate was first seen, by its id. */
  private firstSeen = new Map<string, number>();
  private differing = new Set<string>();
  private readonly closing = new AbortController();

  constructor(private readonly options: RosterOptions) {}

  ownReport(): MasterReport {
    const acls = this.options.acls();
    return { mete_version: this.options.version, acls_digest: acls === undefined ? 'none' : digestOf(acls) };
  }

  /** The leader first. REQUIRES: this master leads. */
  list(): MasterJson[] {
    const { self, nowMs, acls } = this.options;
    const own = this.ownReport();
    const view = ({ info, seenMs, report }: Peer): MasterJson => ({
      address: addressOf(info),
      hostname: info.hostname ?? '',
      state: report === null ? 'missing' : 'standby',
      release: report?.mete_version ?? null,
      same_acls: report?.acls_digest === undefined ? null : report.acls_digest === own.acls_digest,
      seen_time: seenMs / 1000,
    });

    const others = [...this.peers.values()].map(view).sort((a, b) => a.address.localeCompare(b.address));
    const leader = view({ info: self, seenMs: nowMs(), report: own });
    const rules = acls();
    return [{ ...leader, state: 'leading', has_acls: rules !== undefined && rules.members === undefined }, ...others];
  }

  /** Since when the oldest of the other masters is known; Infinity if there is none. */
  get standbySinceMs(): number {
    return Math.min(...this.firstSeen.values());
  }

  /** Refreshes the list until `stop`. */
  async watch(): Promise<void> {
    const { signal } = this.closing;
    while (!signal.aborted) {
      // The election logs the failures of its servers. The list stays as it is until they respond again.
      await this.refresh().catch(() => undefined);
      await sleep(INTERVAL_MS, signal);
    }
  }

  stop(): void {
    this.closing.abort();
  }

  async refresh(): Promise<void> {
    const { self, candidates, nowMs } = this.options;
    const others = (await candidates()).filter((info) => addressOf(info) !== addressOf(self));
    const seenMs = nowMs();
    this.firstSeen = new Map(others.map(({ id }) => [id, this.firstSeen.get(id) ?? seenMs]));

    const present = await Promise.all(
      others.map(async (info) => ({ info, seenMs, report: await this.reportOf(info) })),
    );

    for (const [address, peer] of this.peers) {
      if (seenMs - peer.seenMs > MISSING_MS) this.peers.delete(address);
      else this.peers.set(address, { ...peer, report: null });
    }
    for (const peer of present) this.peers.set(addressOf(peer.info), peer);
    this.warnOfOtherAcls();
  }

  private async reportOf(info: MasterInfo): Promise<MasterReport> {
    if (!this.options.isLeading() || this.closing.signal.aborted) return {};
    return this.options.requestReport(addressOf(info), AbortSignal.timeout(TIMEOUT_MS)).catch(() => ({}));
  }

  private warnOfOtherAcls(): void {
    const differing = this.list().flatMap(({ address, same_acls: isSame }) => (isSame === false ? [address] : []));
    for (const master of differing.filter((address) => !this.differing.has(address))) {
      this.options.log('warn', "the ACLs of a standby differ from the leader's; a failover would apply them", {
        master,
      });
    }
    this.differing = new Set(differing);
  }
}
