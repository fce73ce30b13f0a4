/** The connection of a worker thread to the client that has sent its code. */
import { type ClientRequest, request as httpRequest, type RequestOptions } from 'node:http';
import type { Socket } from 'node:net';
import { timerMs } from '../../../base/duration.js';

/** A URL of the client, and with TLS its certificate. */
export interface ClientAddress {
  readonly url: string;
  readonly ca?: string | undefined;
}

const CONNECT_MS = 10_000;
/** For `responseMs`: a paused client responds when it resumes. */
export const NO_TIMEOUT = 0;

async function open({ url, ca }: ClientAddress, options: RequestOptions): Promise<ClientRequest> {
  const request = ca === undefined ? httpRequest : (await import('node:https')).request;
  const pin = ca === undefined ? {} : { ca, checkServerIdentity: () => undefined };
  const sent = request(url, { agent: false, ...pin, ...options });
  return sent.on('timeout', () => sent.destroy(new Error('timeout')));
}

function failure({ url }: ClientAddress, reason: string): Error {
  return new Error(`cannot connect to the client at ${new URL(url).host}: ${reason}`);
}

/** Opens a connection for frames. `responseMs`: the kernel accepts connections also for a client that is paused. */
export async function connectTo(address: ClientAddress, responseMs: number = CONNECT_MS): Promise<Socket> {
  const sent = await open(address, { headers: { connection: 'upgrade', upgrade: 'mete-lease' }, timeout: CONNECT_MS });

  return new Promise((done, fail) => {
    sent.on('socket', (socket) => socket.once('connect', () => socket.setTimeout(timerMs(responseMs))));
    sent.on('upgrade', (_response, socket) => done(socket.setTimeout(0).setNoDelay(true)));
    sent.on('response', ({ statusCode }) => {
      fail(failure(address, `status ${statusCode}`));
      sent.destroy();
    });
    sent.on('error', ({ message }) => fail(failure(address, message)));
    sent.end();
  });
}
