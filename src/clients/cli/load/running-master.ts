/** A master that the user runs, as the master under test: finds its leader, also after a failover. */
import { hostname, networkInterfaces } from 'node:os';
import { type MasterLocator, printServer } from '../../../base/ensemble-url.js';
import { findMaster } from '../../../platform/ha/master-watch.js';
import { sendRequest } from '../../../platform/tls/fetch.js';
import type { TlsIdentity } from '../../../platform/tls/tls.js';

export interface RunningMaster {
  /** `host:port` of the leader. */
  readonly address: () => string;
  readonly isRemote: boolean;
  /** As in OutageOptions. */
  readonly findNewLeader: () => Promise<string | null>;
}

const TIMEOUT_MS = 2000;

function isOfThisMachine(address: string): boolean {
  const host = address.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
  const own = Object.values(networkInterfaces()).flatMap((all = []) => all.map((one) => one.address));
  return host.startsWith('127.') || ['localhost', hostname(), ...own].includes(host);
}

/** The leader that a master redirects to. Rejects if it knows none. */
async function leaderAt(address: string, tls: TlsIdentity | null): Promise<string> {
  const url = `${tls === null ? 'http' : 'https'}://${address}/redirect`;
  const response = await sendRequest(tls, url, { server: 'master', signal: AbortSignal.timeout(TIMEOUT_MS) });
  await response.text();

  const [, leader] = /\/\/([^/]+)/.exec(response.headers.location ?? '') ?? [];
  if (leader === undefined) throw new Error(`${address} knows no leader`);
  return leader;
}

/** Throws MeteError UNAVAILABLE if an election has no leader. */
export async function openRunningMaster(
  locator: MasterLocator,
  tls: TlsIdentity | null,
  signal: AbortSignal,
): Promise<RunningMaster> {
  const findLeader = (): Promise<string | null> => {
    if (locator.type === 'election') return findMaster(locator, tls, signal).catch(() => null);
    return Promise.any(locator.addresses.map((server) => leaderAt(printServer(server), tls))).catch(() => null);
  };

  let address = await findMaster(locator, tls, signal);
  // A master may advertise another address than the one that reaches it from here. So a single given one is kept.
  let advertised = locator.type === 'election' ? address : await findLeader();
  if (locator.type === 'addresses' && locator.addresses.length > 1) address = advertised ?? address;

  return {
    address: () => address,
    isRemote: !isOfThisMachine(address),
    async findNewLeader() {
      const leader = await findLeader();
      advertised ??= leader;
      if (leader === null || leader === advertised) return null;

      advertised = leader;
      address = leader;
      return leader;
    },
  };
}
