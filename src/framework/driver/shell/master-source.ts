/** Master detection of a framework: fixed addresses tried in turn, or a leader election. */
import type { LogFunction } from '../../../base/core.js';
import { isEnsembleUrl, type MasterLocator, parseEnsembleUrl } from '../../../base/ensemble-url.js';
import { MeteError } from '../../../base/errors.js';
import { type MasterWatch, watchElection } from '../../../platform/ha/master-watch.js';
import { Tls, type TlsIdentity } from '../../../platform/tls/tls.js';
import { hostPort } from '../../../platform/transport/transport.js';
import { parseMaster } from './addresses.js';

/**
 * `host:port` of masters, with `https://` for TLS; or one URL `zk://…/path` or `etcd://…/path` of an election. A text
 * may have several addresses, separated by commas.
 */
export type Masters = string | readonly string[] | MasterLocator;

export interface MasterSource {
  /** Addresses for the core; empty if the master is elected. */
  readonly addresses: readonly string[];
  /** A host of the cluster, used to determine the local address. */
  readonly towards: string;
  /**
   * Watches the election and reports the leader; resolves when the watch is established. Does nothing for fixed
   * addresses.
   */
  follow(detected: (address: string | null) => void, log: LogFunction): Promise<void>;
  close(): Promise<void>;
  /** The certificates for all connections to the cluster; null: clear text. */
  readonly tls: TlsIdentity | null;
}

/** Default session timeout of the election. */
const SESSION_MS = 10_000;

const CONNECT_MS = 10_000;

/** Throws MeteError INVALID_ARGUMENT. */
export function parseMasters(given: Masters): MasterLocator {
  if (typeof given === 'object' && 'type' in given) return given;
  const isList = typeof given !== 'string' || isEnsembleUrl(given);
  const masters = isList
    ? [given].flat()
    : given
        .split(',')
        .map((text) => text.trim())
        .filter((text) => text !== '');
  const [first] = masters;
  if (first === undefined) {
    const detail = { field: 'master', value: undefined, reason: 'it is missing', hint: 'give the address of a master' };
    throw new MeteError('INVALID_ARGUMENT', detail);
  }
  if (isEnsembleUrl(first) && masters.length === 1) return { type: 'election', url: parseEnsembleUrl(first, 'master') };
  const isSecure = masters.some((text) => text.startsWith('https://'));
  return { type: 'addresses', addresses: masters.map(parseMaster), ...(isSecure ? { isSecure } : {}) };
}

/** How long a client waits for its first master by default. With several masters, that covers an election. */
export function defaultConnectMs(masters: Masters | { readonly type: 'virtual' }): number {
  if (typeof masters === 'object' && 'type' in masters && masters.type === 'virtual') return CONNECT_MS;

  const place = parseMasters(masters);
  return place.type === 'election' || place.addresses.length > 1 ? 3 * SESSION_MS : CONNECT_MS;
}

/** `given`: the certificates to use; absent: those of Node if the addresses require TLS. */
export function createMasterSource(
  masters: Masters,
  sessionTimeoutMs: number = SESSION_MS,
  given?: TlsIdentity,
): MasterSource {
  const place = parseMasters(masters);
  const tls = given ?? (place.type === 'addresses' && place.isSecure === true ? new Tls({}) : null);
  if (place.type === 'addresses') {
    return {
      addresses: place.addresses.map(({ host, port }) => hostPort(host, port)),
      towards: place.addresses[0]!.host,
      tls,
      follow: () => Promise.resolve(),
      close: () => Promise.resolve(),
    };
  }
  let opening: Promise<MasterWatch> | null = null;
  return {
    tls,
    addresses: [],
    towards: place.url.servers[0]!.host,
    async follow(detected, log) {
      opening = watchElection(place.url, sessionTimeoutMs, log, tls);
      (await opening).watch(detected);
    },
    async close() {
      // `follow` reports why it could not be opened.
      const watch = await opening?.catch(() => null);
      await watch?.close();
    },
  };
}
