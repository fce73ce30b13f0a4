/**
 * Detects the leader by polling `/redirect` of the masters, so that agents need no access to the election servers. An
 * open connection to the leader is no substitute: it stays open when the leader freezes or loses its network.
 */
import { randomInt } from 'node:crypto';
import type { Agent } from 'node:http';
import type { LogFunction } from '../../base/core.js';
import { sleep } from '../../base/wait.js';
import { clusterPool, sendRequest } from '../tls/fetch.js';
import type { TlsIdentity } from '../tls/tls.js';
import type { MasterWatch } from './master-watch.js';

/** Less than the idle timeout of HTTP connections, so that one connection serves all requests. */
const INTERVAL_MS = 2000;
const TIMEOUT_MS = 5000;

/** The leader that a master names. Throws if it names none. */
async function leaderNamedBy(address: string, tls: TlsIdentity | null, pool: Agent): Promise<string> {
  const url = `${tls === null ? 'http' : 'https'}://${address}/redirect`;
  const response = await sendRequest(tls, url, { server: 'master', pool, signal: AbortSignal.timeout(TIMEOUT_MS) });
  const text = await response.text();

  const { location } = response.headers;
  if (response.status === 307 && location?.startsWith('//') === true) return location.slice(2);
  throw new Error(`HTTP status ${response.status}: ${text.trim().slice(0, 200)}`);
}

/**
 * Polls one master until it fails or knows no leader, then the next. The first is random, which spreads the agents over
 * the masters. While no master names a leader, the last one stays in use.
 */
export function pollMasters(
  addresses: readonly string[],
  log: LogFunction,
  tls: TlsIdentity | null,
  intervalMs = INTERVAL_MS,
): MasterWatch {
  const pool = clusterPool(tls, 'master');
  const closing = new AbortController();
  const isClosed = (): boolean => closing.signal.aborted;
  let index = randomInt(addresses.length);
  let hasWarned = false;

  /** Tries each master at most once; null if none names a leader. */
  async function findLeader(): Promise<string | null> {
    const failures: string[] = [];
    while (failures.length < addresses.length) {
      const address = addresses[index]!;
      try {
        const leader = await leaderNamedBy(address, tls, pool);
        hasWarned = false;
        return leader;
      } catch (error) {
        if (isClosed()) return null;
        failures.push(`${address}: ${(error as Error).message}`);
        index = (index + 1) % addresses.length;
      }
    }

    if (!hasWarned) log('warn', 'no master names a leader', { error: failures.join('; ') });
    hasWarned = true;
    return null;
  }

  async function poll(listener: (address: string) => void): Promise<void> {
    let known: string | null = null;
    while (!isClosed()) {
      const leader = await findLeader();
      if (leader !== null && leader !== known && !isClosed()) listener(leader);
      known = leader ?? known;
      await sleep(intervalMs, closing.signal);
    }
  }

  return {
    watch: (listener) => void poll(listener),
    close() {
      closing.abort();
      pool.destroy();
      return Promise.resolve();
    },
  };
}
