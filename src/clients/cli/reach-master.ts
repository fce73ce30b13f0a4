/**
 * Checks that a master accepts connections before a client waits for its response. A wrong address is reported within
 * seconds; a starting master is retried.
 */
import { connect } from 'node:net';
import { networkInterfaces } from 'node:os';
import { MeteError } from '../../base/errors.js';
import { type EnsembleServer, printServer } from '../../base/ensemble-url.js';
import { type Masters, parseMasters } from '../../framework/driver/shell/master-source.js';

/** How long refused connections are retried: a master serves about one second after its start. */
const RETRY_MS = 3_000;
const PAUSE_MS = 100;
/** Connection timeout. After it the client tries the address, with its own timeout. */
const CONNECT_MS = 1_000;

const ACCEPTED = 'accepted';
const TIMED_OUT = 'timed out';

/** One of these two, or the reason why the connection is refused. */
function tryConnection({ host, port }: EnsembleServer): Promise<string> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: CONNECT_MS });
    const settle = (outcome: string): void => {
      socket.destroy();
      resolve(outcome);
    };
    socket.once('connect', () => settle(ACCEPTED));
    socket.once('timeout', () => settle(TIMED_OUT));
    socket.once('error', (error: NodeJS.ErrnoException) => settle(error.code ?? error.message));
  });
}

/**
 * A master that was started with `--ip` does not listen on the loopback address. Returns a hint if `address` is that
 * one, and its port is open on another address of this machine.
 */
export async function hintAtOwnAddress(address: string): Promise<string | null> {
  const [, port] = /^(?:127\.0\.0\.1|localhost):(\d+)$/.exec(address) ?? [];
  if (port === undefined) return null;

  const own = Object.values(networkInterfaces()).flatMap((all = []) => all.filter(({ family }) => family === 'IPv4'));
  const servers = own
    .filter((one) => one.address !== '127.0.0.1')
    .map((one) => ({ host: one.address, port: Number(port) }));
  const outcomes = await Promise.all(servers.map(tryConnection));
  const open = servers[outcomes.indexOf(ACCEPTED)];
  return open === undefined
    ? null
    : `this machine listens on ${printServer(open)}; set --master or METE_MASTER to that`;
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
    const outcomes = await Promise.all(place.addresses.map(tryConnection));
    const [first = ACCEPTED] = outcomes;
    if ([first, ...outcomes].some((one) => one === ACCEPTED || one === TIMED_OUT) || signal?.aborted === true) return;
    if (performance.now() >= endMs) {
      const value = place.addresses.map(printServer).join(',');
      throw new MeteError('UNAVAILABLE', {
        field: '--master',
        value,
        reason: REASONS[first] ?? first,
        hint:
          (await hintAtOwnAddress(value)) ??
          'start a master (mete up), set --master, or wait longer with --connect-timeout',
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
