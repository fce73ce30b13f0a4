/**
 * WebSocket connections on the npm package `ws`: outbound ones of both drivers, and accepted ones of the `ws` driver.
 *
 * The frames of a tick are corked into one write, which is six times faster than one write for each frame. Pongs are
 * sent by this module, and only while the send buffer is small, so a peer that pings without reading cannot fill the
 * memory. Outbound frames have a masking key of zeros: masking protects proxies from scripts in browsers (RFC 6455,
 * 10.3), but both ends of mete belong to one operator, and masking in JavaScript costs more than all other work for a
 * frame.
 */
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { ClientOptions, RawData, ServerOptions, WebSocket } from 'ws';
import type { LocalPeer } from '../../base/local-peer.js';
import type { PeerCertificate } from '../../base/peer-certificate.js';
import { announcedVersion } from '../../protocol/versions.js';
import { CLOSE } from './close-reason.js';
import { remoteOf } from './exchange-text.js';
import type { LinkEnd, Wire } from './link-end.js';
import { type TransportLimits, VERSION_HEADER } from './transport.js';
import { KEY_BYTES, LENGTH_FOLLOWS, MASKED, takeWholeFrames, WHOLE_BINARY } from './whole-frames.js';

/** Frames over the limit by up to this size are still read, so that the close can have a reason. */
export const FRAME_SLACK_BYTES = 2 ** 20;

/** Timeout of the close handshake. */
const GOODBYE_MS = 2000;

/** No pongs are sent while more than this is buffered. */
const PONG_BYTES = 64 * 1024;

const NO_DATA = Buffer.alloc(0);

/** Frames up to this size are copied behind their header: one write costs more than the copy. */
const COPIED_BYTES = 16 * 1024;

/**
 * Writes a message in one frame. `ws.send` does the same for twice the CPU time, because it writes the header on its
 * own. Both write at once, so their frames stay in order. The masking key of a client is zero.
 */
function writeFrame(socket: Socket, frame: Uint8Array, isClient: boolean): void {
  const { length } = frame;
  const lengthBytes = length < LENGTH_FOLLOWS ? 0 : length < 65_536 ? 2 : 8;
  const headBytes = 2 + lengthBytes + (isClient ? KEY_BYTES : 0);
  const isCopied = length <= COPIED_BYTES;
  const bytes = Buffer.allocUnsafe(headBytes + (isCopied ? length : 0));
  const mask = isClient ? MASKED : 0;
  bytes[0] = WHOLE_BINARY;
  bytes[1] = mask | (lengthBytes === 0 ? length : lengthBytes === 2 ? LENGTH_FOLLOWS : 127);
  if (lengthBytes === 2) bytes.writeUInt16BE(length, 2);
  if (lengthBytes === 8) bytes.writeBigUInt64BE(BigInt(length), 2);
  if (isClient) bytes.fill(0, headBytes - KEY_BYTES, headBytes);
  if (isCopied) bytes.set(frame, headBytes);
  socket.write(bytes);
  if (!isCopied) socket.write(frame);
}

/** Options for both ends. */
export function wsOptions(limits: TransportLimits): ClientOptions & ServerOptions {
  const options = {
    perMessageDeflate: false,
    maxPayload: limits.maxFrameBytes + FRAME_SLACK_BYTES,
    skipUTF8Validation: true,
    autoPong: false,
    closeTimeout: GOODBYE_MS,
  };
  return options;
}

/** What the peer announced in the headers that opened the connection. */
export function versionIn({ headers }: IncomingMessage): number {
  return announcedVersion(headers[VERSION_HEADER]);
}

export interface WsPeer {
  readonly protocolVersion: number;
  readonly certificate?: PeerCertificate | undefined;
  readonly local?: LocalPeer | undefined;
  readonly needsToken?: boolean | undefined;
  /** This end opened the connection. */
  readonly isClient: boolean;
}

export function wsWire(ws: WebSocket, socket: Socket, peer: WsPeer): Wire {
  const { protocolVersion, certificate, local, needsToken, isClient } = peer;
  return {
    remote: remoteOf(socket),
    certificate,
    local,
    needsToken,
    protocolVersion,
    // Less than that is written soon, and no 'drain' follows. With TLS every write takes some time.
    bufferedBytes: () => (socket.writableNeedDrain ? socket.writableLength : 0),
    write: (frames) => {
      if (ws.readyState !== ws.OPEN) return true; // its close event follows
      const isSingle = frames.length === 1 && frames[0]!.length <= COPIED_BYTES;
      if (!isSingle) socket.cork();
      for (const frame of frames) writeFrame(socket, frame, isClient);
      if (!isSingle) socket.uncork();
      return true;
    },
    ping: () => {
      if (ws.readyState === ws.OPEN && socket.writableLength < PONG_BYTES) ws.ping(NO_DATA);
    },
    close: (code, reason) => ws.close(code, reason),
  };
}

/**
 * Ends a connection whose client sends more than `maxBytes` before it is authenticated, in however many frames. `ws`
 * would collect a frame of any permitted size first.
 */
export function limitUnauthenticated(socket: Socket, link: LinkEnd, maxBytes: number): void {
  let bytes = 0;
  const count = (chunk: Buffer): void => {
    if (link.isAdmitted) return void socket.off('data', count);
    bytes += chunk.length;
    if (bytes <= maxBytes) return;
    link.end(CLOSE.TOO_BIG, `received more than ${maxBytes} bytes before authentication`);
    // `ws` closes the socket later, so that the client gets the reason. What arrives until then is dropped.
    socket.removeAllListeners('data').resume();
  };
  socket.prependListener('data', count);
}

/** Forwards the events of a WebSocket to its connection. */
export function wireUp(ws: WebSocket, socket: Socket, link: LinkEnd, limits: TransportLimits, isClient: boolean): void {
  takeWholeFrames(socket, !isClient, (payload) => link.received(payload));
  ws.on('message', (data: RawData, isBinary: boolean) => {
    if (isBinary) link.received(data as Buffer);
    else link.receivedText();
  });
  ws.on('ping', (data: Buffer) => {
    link.receivedPing();
    if (ws.readyState === ws.OPEN && socket.writableLength < PONG_BYTES) ws.pong(data);
  });
  ws.on('pong', () => link.receivedPing());
  ws.on('close', (code: number, reason: Buffer) => link.lost(code, reason.toString()));
  ws.on('error', (error: Error & { code?: string }) => {
    const isTooBig = error.code === 'WS_ERR_UNSUPPORTED_MESSAGE_LENGTH';
    if (isTooBig) link.lost(CLOSE.TOO_BIG, `received a frame over the limit of ${limits.maxFrameBytes} bytes`);
    else link.lost(CLOSE.ABNORMAL_CLOSURE, `invalid WebSocket data (${error.message})`);
  });
  socket.on('drain', () => link.bufferDrained());
}
