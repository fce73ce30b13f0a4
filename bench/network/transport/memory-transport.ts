/**
 * In-process connections, for tests and as the baseline of the benchmark. They behave like network connections: frames
 * are copied, arrive in order and in a later turn of the event loop, and limits apply. Each `memoryTransport()` is a
 * separate network; host names are ignored. HTTP is not supported.
 */
import { invalid } from '../../../src/base/errors.js';
import type { Link, LinkHandlers } from '../../../src/base/link.js';
import { LinkEnd, ownCopy, type Wire } from '../../../src/platform/transport/link-end.js';
import { LinkTimeouts } from '../../../src/platform/transport/link-timeouts.js';
import { listenError } from '../../../src/platform/transport/listen-error.js';
import {
  checkAddress,
  closeOnce,
  type ConnectOptions,
  limitsWith,
  type Listener,
  type ListenOptions,
  type Transport,
  type TransportLimits,
} from '../../../src/platform/transport/transport.js';
import { checkedUrl, unreachable } from '../../../src/platform/transport/ws-connect.js';

const FIRST_FREE_PORT = 49_152;
const IGNORE = (): void => undefined;

interface MemoryListener {
  readonly limits: TransportLimits;
  readonly watch: LinkTimeouts;
  readonly onFault: (error: unknown) => void;
  readonly onLink: ((link: Link) => LinkHandlers) | undefined;
}

/** Data in transit to one end. */
type Parcel =
  | { readonly type: 'frame'; readonly bytes: Uint8Array }
  | { readonly type: 'ping' }
  | { readonly type: 'close'; readonly code: number; readonly reason: string };

export function memoryTransport(): Transport {
  const listeners = new Map<number, MemoryListener>();
  let nextPort = FIRST_FREE_PORT;
  return {
    name: 'memory',
    listen(options) {
      return Promise.resolve().then(() => {
        checkAddress(options.host, options.port);
        const port = options.port === 0 ? nextPort++ : options.port;
        if (listeners.has(port)) {
          throw listenError(options.host, port, Object.assign(new Error('in use'), { code: 'EADDRINUSE' }));
        }
        return listenAt(listeners, port, options);
      });
    },
    connect: (options) => Promise.resolve().then(() => connectTo(listeners, options)),
  };
}

function listenAt(listeners: Map<number, MemoryListener>, port: number, options: ListenOptions): Listener {
  if (options.onExchange !== undefined) {
    throw invalid('onExchange', options.onExchange, 'the memory transport does not support HTTP', 'leave it out');
  }
  const limits = limitsWith(options.limits);
  const watch = new LinkTimeouts(limits, true);
  listeners.set(port, { limits, watch, onFault: options.onFault ?? IGNORE, onLink: options.onLink });
  return {
    host: options.host,
    port,
    get linkCount() {
      return watch.links.size;
    },
    close: closeOnce(async (reason) => {
      listeners.delete(port);
      watch.endAll(reason);
      await new Promise((resolve) => setImmediate(() => setImmediate(resolve)));
    }),
  };
}

function connectTo(listeners: Map<number, MemoryListener>, options: ConnectOptions): Link {
  const { url, handlers, limits, onFault = IGNORE } = options;
  const { port, host } = checkedUrl(url);
  const listener = listeners.get(Number(port));
  if (listener === undefined) throw unreachable(url, 'connection refused: no listener');
  if (listener.onLink === undefined) throw unreachable(url, 'the peer refused: it accepts no WebSocket connections');
  if (listener.watch.links.size >= listener.limits.maxLinks) {
    throw unreachable(url, 'the peer refused: too many connections');
  }
  const near = limitsWith(limits);
  const watch = new LinkTimeouts(near, false);
  const toFar = memoryWire(host);
  const toNear = memoryWire('memory');
  const link = new LinkEnd({ wire: toFar.wire, limits: near, onFault, onEnd: (end) => watch.delete(end) });
  const far = new LinkEnd({
    wire: toNear.wire,
    limits: listener.limits,
    onFault: listener.onFault,
    onEnd: (end) => listener.watch.delete(end),
  });
  toFar.end = far;
  toNear.end = link;
  watch.add(link);
  listener.watch.add(far);
  link.attach(handlers);
  far.accept(listener.onLink);
  return link;
}

/** Sends to `end`. */
function memoryWire(remote: string): { readonly wire: Wire; end: LinkEnd | null } {
  let parcels: Parcel[] = [];
  const post = (parcel: Parcel): void => {
    if (parcels.push(parcel) === 1) setImmediate(deliver);
  };
  const deliver = (): void => {
    const due = parcels;
    parcels = [];
    for (const parcel of due) deliverParcel(parcel, wired.end!);
  };
  const wired: { readonly wire: Wire; end: LinkEnd | null } = {
    wire: {
      remote,
      bufferedBytes: () => 0,
      write: (frames) => {
        for (const frame of frames) post({ type: 'frame', bytes: ownCopy(frame) });
        return true;
      },
      ping: () => post({ type: 'ping' }),
      close: (code, reason) => post({ type: 'close', code, reason }),
    },
    end: null,
  };
  return wired;
}

function deliverParcel(parcel: Parcel, end: LinkEnd): void {
  if (parcel.type === 'frame') end.received(parcel.bytes);
  else if (parcel.type === 'ping') end.receivedPing();
  else end.lost(parcel.code, parcel.reason);
}
