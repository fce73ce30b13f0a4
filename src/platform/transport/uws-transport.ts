/**
 * The transport on uWebSockets.js. WebSocket connections in clear text use a native port of their own, which the HTTP
 * listener (http-listener.ts) names to clients that support it. The HTTP listener serves HTTP, connections with TLS,
 * and WebSocket clients that cannot reach the native port.
 *
 * Behaviour of the library: it closes a connection silently for a frame over `maxPayloadLength` (the peer sees code
 * 1006), so slightly larger frames are accepted and rejected with a reason; it writes uncorked while another socket is
 * read, so responses are combined (link-end.ts); it answers pings itself, limited by `maxBackpressure`; its timeouts
 * have a resolution of four seconds, so idle timeouts are checked here and its own only remove sockets that stay after
 * a close. In a worker thread the listener must be closed before the thread is terminated, otherwise the process
 * aborts.
 */
import type { HttpResponse, TemplatedApp, WebSocket } from 'uWebSockets.js';
import type { LocalPeer } from '../../base/local-peer.js';
import { sleep } from '../../base/wait.js';
import { announcedVersion, PROTOCOL_VERSION, versionRefusal } from '../../protocol/versions.js';
import { NO_PAGES } from './exchange-text.js';
import { LinkEnd, ownCopy, type Wire } from './link-end.js';
import { loadUwsLibrary, type Uws } from './load-uws.js';
import {
  LINK_PATH,
  OWNER_HEADER,
  PROOF_HEADER,
  TICKET_HEADER,
  type TransportLimits,
  type TransportLoad,
  VERSION_HEADER,
} from './transport.js';
import { addressText } from './uws-text.js';
import { connect } from './ws-connect.js';
import { listen, type NativeOptions, type NativePort, type OpenNative } from './ws-transport.js';
import { FRAME_SLACK_BYTES } from './ws-wire.js';

type NativeSocket = WebSocket<LinkData>;
type ListenSocket = Parameters<Uws['us_socket_local_port']>[0];

interface LinkData {
  /** null while the socket is not open. */
  link: LinkEnd | null;
  wire: UwsWire | null;
  readonly protocolVersion: number;
  readonly local: LocalPeer | undefined;
}

/** Option of the library for exclusive use of a port; by default it can be shared. */
const EXCLUSIVE_PORT = 1;

/** Results of the library's `send`: sent, and dropped. */
const GONE = 1;
const DROPPED = 2;

/** How long a closing listener waits for close handshakes. */
const CLOSING_MS = 200;

/** Limits of the library's own idle timeout, in seconds. */
const MIN_IDLE_S = 8;
const MAX_IDLE_S = 960;

/** Loads the native module, or returns why it cannot be loaded. */
export function loadUws(): TransportLoad {
  const found = loadUwsLibrary();
  if ('reasons' in found) return found;
  const open: OpenNative = (options) => openNative(found.uws, options);
  return { transport: { name: 'uws', listen: (options) => listen(options, open), connect } };
}

/** null if the library cannot listen; the HTTP listener then reports the reason, or serves the connections. */
async function openNative(uws: Uws, options: NativeOptions): Promise<NativePort | null> {
  const { host, limits } = options;
  const app = uws.App();
  /** Connections before the WebSocket handshake. */
  let silent = 0;
  let hadLinks = false;
  app.filter((response, change) => {
    silent += change;
    if (change > 0 && silent > limits.maxUnauthenticated) response.close();
  });
  app.any('/*', (response) => refuse(response, '421 Misdirected Request', 'WebSocket connections only'));
  serveLinks(app, options, () => {
    silent--;
    hadLinks = true;
  });
  const socket = await new Promise<ListenSocket | false>((resolve) => listenAt(app, host, resolve));
  if (socket === false) {
    app.close();
    return null;
  }
  return {
    port: uws.us_socket_local_port(socket),
    stopListening: () => uws.us_listen_socket_close(socket),
    async linger() {
      if (hadLinks) await sleep(CLOSING_MS);
    },
    close: () => void app.close(),
  };
}

/** The package's types lack `listen` with host and options. */
function listenAt(app: TemplatedApp, host: string, done: (socket: ListenSocket | false) => void): void {
  type Listen = (host: string, port: number, options: number, done: (socket: ListenSocket | false) => void) => void;
  (app.listen as unknown as Listen).call(app, host, 0, EXCLUSIVE_PORT, done);
}

function serveLinks(
  app: TemplatedApp,
  { onLink, limits, watch, onFault, admission, owners }: NativeOptions,
  onUpgraded: () => void,
): void {
  const receivedPing = (ws: NativeSocket): void => ws.getUserData().link?.receivedPing();
  app.ws<LinkData>(LINK_PATH, {
    maxPayloadLength: limits.maxFrameBytes + FRAME_SLACK_BYTES,
    maxBackpressure: limits.maxBufferedBytes + FRAME_SLACK_BYTES,
    idleTimeout: Math.min(MAX_IDLE_S, MIN_IDLE_S + Math.ceil(limits.idleTimeoutMs / 500)),
    sendPingsAutomatically: false,
    upgrade(response, request, context) {
      const isFull = watch.links.size >= limits.maxLinks;
      if (isFull) return refuse(response, '503 Service Unavailable', 'too many connections');
      if (request.getHeader('origin') !== '') return refuse(response, '403 Forbidden', NO_PAGES);
      const local = owners.redeem(request.getHeader(OWNER_HEADER));
      if (admission !== undefined && local === undefined) {
        const ticket = request.getHeader(TICKET_HEADER);
        const proof = request.getHeader(PROOF_HEADER);
        const isAdmitted = admission.admits(addressText(response.getRemoteAddress()), ticket, proof);
        if (!isAdmitted) return refuse(response, '403 Forbidden', 'authenticate at the HTTP port');
      }
      const key = request.getHeader('sec-websocket-key');
      const protocolVersion = announcedVersion(request.getHeader(VERSION_HEADER));
      const outdated = versionRefusal(protocolVersion);
      if (outdated !== null) return refuse(response, '426 Upgrade Required', outdated);
      onUpgraded();
      response.writeStatus('101 Switching Protocols').writeHeader(VERSION_HEADER, String(PROTOCOL_VERSION));
      response.upgrade<LinkData>({ link: null, wire: null, protocolVersion, local }, key, '', '', context);
    },
    open(ws) {
      const data = ws.getUserData();
      const wire = (data.wire = new UwsWire(ws, data.protocolVersion, data.local));
      const link = new LinkEnd({ wire, limits, onFault, onEnd: (end) => watch.delete(end) });
      data.link = link;
      watch.add(link);
      link.accept(onLink);
    },
    message(ws, bytes, isBinary) {
      const { link } = ws.getUserData();
      if (isBinary) link?.received(ownCopy(new Uint8Array(bytes)));
      else link?.receivedText();
    },
    drain(ws) {
      const data = ws.getUserData();
      // Deferred: the library does not continue writing data that is sent inside this handler and does not fit.
      setImmediate(() => data.link?.bufferDrained());
    },
    ping: receivedPing,
    pong: receivedPing,
    close(ws, code, reason) {
      const data = ws.getUserData();
      const { link, wire } = data;
      data.link = null;
      if (wire !== null) wire.isOpen = false;
      link?.lost(code, closeText(code, Buffer.from(reason).toString(), limits));
    },
  });
}

/** The library has its own reasons for connections that it closes itself. */
function closeText(code: number, text: string, limits: TransportLimits): string {
  if (code !== 1006) return text;
  const isTooBig = text === 'Received too big message';
  if (isTooBig) return `received a frame over the limit of ${limits.maxFrameBytes} bytes`;
  return text.startsWith('Received TCP FIN') || text === '' ? '' : `invalid WebSocket data (${text})`;
}

function refuse(response: HttpResponse, status: string, text: string): void {
  response.cork(() => response.writeStatus(status).writeHeader('Content-Type', 'text/plain').end(text, true));
}

/** A class: with closures, a write to one of thousands of connections would miss the cache several times more. */
class UwsWire implements Wire {
  readonly remote: string;
  /** False after the socket is closed; it must not be used then. */
  isOpen = true;
  /** False if frames were dropped: pongs for a peer that pings without reading can fill the buffer. */
  private areTaken = true;
  /** The buffer is known to be empty, so the library is not queried. */
  private isClear = true;

  constructor(
    private readonly ws: NativeSocket,
    readonly protocolVersion: number,
    readonly local: LocalPeer | undefined,
  ) {
    this.remote = addressText(ws.getRemoteAddress());
  }

  bufferedBytes(): number {
    return !this.isOpen || this.isClear ? 0 : this.ws.getBufferedAmount();
  }

  write(frames: readonly Uint8Array[]): boolean {
    if (!this.isOpen) return true;
    if (frames.length === 1) this.writeOne(frames[0]!);
    else {
      this.ws.cork(() => frames.forEach((frame) => this.writeOne(frame)));
      this.isClear = false; // corked data is written now, and may be buffered
    }
    return this.areTaken;
  }

  ping(): void {
    if (this.isOpen) this.ws.ping();
  }

  close(code: number, reason: string): void {
    if (this.isOpen) this.ws.end(code, reason);
  }

  private writeOne(frame: Uint8Array): void {
    const result = this.ws.send(frame, true);
    this.areTaken &&= result !== DROPPED;
    this.isClear = result === GONE;
  }
}
