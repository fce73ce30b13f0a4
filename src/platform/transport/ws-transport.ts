/** The transport on node:http and the npm package `ws`: works wherever Node runs. */
import type { LocalPeer } from '../../base/local-peer.js';
import { Tickets } from '../../base/tickets.js';
import { type HttpListenerOptions, openHttpListener } from './http-listener.js';
import { LinkTimeouts } from './link-timeouts.js';
import { checkAddress, closeOnce, limitsWith, type Listener, type ListenOptions, type Transport } from './transport.js';
import { connect } from './ws-connect.js';

export const wsTransport: Transport = { name: 'ws', listen, connect };

export type NativeOptions = Omit<HttpListenerOptions, 'nativePort'> & Required<Pick<ListenOptions, 'onLink'>>;

/** The native port of a listener (uws-transport.ts). */
export interface NativePort {
  readonly port: number;
  stopListening(): void;
  /** Resolves after the time for close handshakes. */
  linger(): Promise<void>;
  /** Closes all remaining sockets. */
  close(): void;
}

export type OpenNative = (options: NativeOptions) => Promise<NativePort | null>;

/** Opens the HTTP port, and with `openNative` a second one for WebSocket connections in clear text. */
export async function listen(given: ListenOptions, openNative?: OpenNative): Promise<Listener> {
  const { host, port, onLink, tls, onFault = () => undefined } = given;
  checkAddress(host, port);
  const limits = limitsWith(given.limits);
  const watch = new LinkTimeouts(limits, true);
  const options = { ...given, limits, watch, onFault, owners: new Tickets<LocalPeer>() };
  // uWebSockets.js contains a TLS implementation of its own, which is not used (docs/adr/0013).
  const isNative = openNative !== undefined && onLink !== undefined && (tls?.supportsDowngrade ?? true);
  const native = isNative ? await openNative({ ...options, onLink }) : null;
  const http = await openHttpListener({ ...options, nativePort: native?.port ?? null }).catch((error: unknown) => {
    native?.close();
    throw error;
  });
  return {
    host,
    port: http.port,
    get linkCount() {
      return watch.links.size;
    },
    // uWebSockets.js does not check its pointers: a second close would access freed memory.
    close: closeOnce(async (reason) => {
      native?.stopListening();
      watch.endAll(reason);
      await http.close();
      await native?.linger();
      native?.close();
    }),
  };
}
