/** The connection of a worker thread to the client that has sent its code. */
import { request } from 'node:http';
import { connect, type Socket } from 'node:net';
import { timerMs } from '../../../base/duration.js';
import { blockWrites } from './blocking-writes.js';

/** A URL of the client, and with TLS its certificate. */
export interface ClientAddress {
  readonly url: string;
  readonly ca?: string | undefined;
}

const CONNECT_MS = 10_000;
/** For `responseMs`: a paused client responds when it resumes. */
export const NO_TIMEOUT = 0;

/**
 * Opens a connection for frames. `responseMs`: the kernel accepts connections also for a client that is paused.
 * `isBlocking`: a write stops the thread while the send buffer is full.
 */
export async function connectTo(
  { url, ca }: ClientAddress,
  responseMs: number = CONNECT_MS,
  isBlocking = false,
): Promise<Socket> {
  const tls = ca === undefined ? null : await import('../../../platform/tls/write-through.js');
  const { host, hostname, port, pathname, protocol } = new URL(url);
  const address = { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port || (protocol === 'http:' ? 80 : 443)) };

  const tcp = connect({ ...address, timeout: CONNECT_MS, noDelay: true });
  tcp.on('connect', () => tcp.setTimeout(timerMs(responseMs))).on('timeout', () => tcp.destroy(new Error('timeout')));
  const socket = tls?.connectWriteThrough(tcp, { ca, checkServerIdentity: () => undefined }) ?? tcp;

  const headers = { host, connection: 'upgrade', upgrade: 'mete-lease' };
  const sent = request({ path: pathname, headers, createConnection: () => socket });
  await new Promise((done, fail) => {
    const failed = (reason: string): void => {
      fail(new Error(`cannot connect to the client at ${host}: ${reason}`));
      sent.destroy();
    };
    sent.on('response', ({ statusCode }) => failed(`status ${statusCode}`));
    sent.on('error', ({ message }) => failed(message));
    sent.on('upgrade', done).end();
  });

  tcp.setTimeout(0);
  if (isBlocking) blockWrites(tcp);
  return socket;
}
