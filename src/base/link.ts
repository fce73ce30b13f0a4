/** A connection that carries frames in both directions, independent of the transport. */
import type { LocalPeer } from './local-peer.js';
import type { PeerCertificate } from './peer-certificate.js';

/** Result of a send: sent, buffered, or dropped because the buffer is full. */
export type SendResult = 'sent' | 'buffered' | 'dropped';

export interface Link {
  /** Address of the peer, for logs. */
  readonly remote: string;
  /** The peer's verified certificate. */
  readonly certificate?: PeerCertificate | undefined;
  /** The peer runs on this machine, and the listener has looked up its socket. */
  readonly local?: LocalPeer | undefined;
  /** A token stood in for the peer's certificate, so the peer may authenticate only with a token. */
  readonly needsToken?: boolean | undefined;
  /** Protocol version that the peer announced; absent: the same as ours. */
  readonly protocolVersion?: number | undefined;
  /** Bytes in the send buffer. */
  readonly bufferedBytes: number;
  /** This side has closed the connection because the peer was silent. */
  readonly hasTimedOut?: boolean;
  /** The peer has closed the connection as a refusal. */
  readonly isRefused?: boolean;
  send(frame: Uint8Array): SendResult;
  /** The peer is authenticated: the limits of unauthenticated clients end. Absent: there are none. */
  admit?(): void;
  /**
   * Closes the connection; the peer receives the reason (at most 120 bytes). Later calls do nothing. `isRefusal`: the
   * cause is the peer, not a passing state of this side.
   */
  close(reason: string, isRefusal?: boolean): void;
}

export interface LinkHandlers {
  /** A frame was received; the receiver owns the bytes. */
  frame(link: Link, bytes: Uint8Array): void;
  /** The send buffer is empty again after `send` returned 'buffered'. */
  drained?(link: Link): void;
  /** Called once, whichever side closed the connection. */
  closed(link: Link, reason: string): void;
}
