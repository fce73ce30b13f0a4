/**
 * Checks that a master accepts connections before a client waits for its response. A wrong address is reported within
 * seconds; a starting master is retried.
 */
import { connect } from 'node:net';
import { MeteError } from '../../base/errors.js';
import { type EnsembleServer, printServer } from '../../base/ensemble-url.js';
import { type Masters, parseMasters } from '../../framework/driver/shell/master-source.js';

/** How long refused connections are retried: a master serves about one second after its start. */
const RETRY_MS = 3_000;
const PAUSE_MS = 100;
/** Connection timeout. After it the client tries the address, with its own timeout. */
const CONNECT_MS = 1_000;

/** The reason why a connection is refused; null if it is accepted or times out. */
function refusalOf({ host, port }: EnsembleServer): Promise<string | null> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: CONNECT_MS });
    const settle = (refusal: string | null): void => {
      socket.destroy();
      resolve(refusal);
    };
    socket.once('connect', () => settle(null));
    socket.once('timeout', () => settle(null));
    socket.once('error', (error: NodeJS.ErrnoException) => settle(error.code ?? error.message));
  });
}

const REASONS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  ENOTFOUND: 'unknown host',
};

/**
 * Resolves when an address accepts connections or times out; immediately for elected masters. Throws MeteError
 * UNAVAILABLE if all addresses refuse connections for `retryMs`.
 */
export async function reachMaster(masters: Masters, retryMs = RETRY_MS, signal?: AbortSignal): Promise<void> {
  const place = parseMasters(masters);
  if (place.type === 'election') return;
  const endMs = performance.now() + retryMs;
  for (;;) {
    const refusals = await Promise.all(place.addresses.map(refusalOf));
    const [first = null] = refusals;
    if (first === null || refusals.includes(null) || signal?.aborted === true) return;
    if (performance.now() >= endMs) {
      throw new MeteError('UNAVAILABLE', {
        field: '--master',
        value: place.addresses.map(printServer).join(','),
        reason: REASONS[first] ?? first,
        hint: 'start a master (mete up), set --master, or wait longer with --connect-timeout',
      });
    }
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  }
}

/**
 * Runs a client. If all masters refuse connections, aborts `cancel` and throws that error, so the client does not wait
 * for its own timeout.
 */
export async function withReachableMaster<T>(
  masters: Masters,
  cancel: AbortController,
  client: () => Promise<T>,
): Promise<T> {
  let refusal: MeteError | null = null;
  const ended = new AbortController();
  void reachMaster(masters, RETRY_MS, ended.signal).catch((error: MeteError) => {
    refusal = error;
    cancel.abort();
  });
  // Stop the retries when the client ends first.
  const result = await client().finally(() => ended.abort());
  if (refusal !== null) throw refusal as MeteError;
  return result;
}
