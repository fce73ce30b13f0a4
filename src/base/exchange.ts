/**
 * An HTTP request and its response, independent of the server library. A handler responds once, with `respond` or
 * `stream`. Responses to disconnected clients are dropped.
 */
import type { LocalPeer } from './local-peer.js';
import type { PeerCertificate } from './peer-certificate.js';

export interface ExchangeRequest {
  readonly method: string;
  /** Without the query. The router decodes percent-encoded segments. */
  readonly path: string;
  /** Without the question mark; '' if there is no query. */
  readonly query: string;
  /** Lower-case names. */
  readonly headers: Readonly<Record<string, string>>;
  /** Address of the client. */
  readonly remote: string;
  /** The client's verified certificate. */
  readonly certificate?: PeerCertificate | undefined;
  /** The client runs on this machine, and the listener has looked up its socket. */
  readonly local?: LocalPeer | undefined;
  /** The connection uses TLS. */
  readonly isSecure?: boolean;
}

/** A streamed response. `write` returns false when the buffer is full; then wait for `onDrain`. */
export interface ExchangeStream {
  write(chunk: Uint8Array): boolean;
  /**
   * Sends the next `bytes` bytes as one chunk of the transfer encoding, however many writes they take. If the response
   * ends before that, the connection is aborted.
   */
  beginChunk(bytes: number): void;
  /** Bytes in the send buffer. */
  readonly bufferedBytes: number;
  onDrain(callback: () => void): void;
  end(): void;
  /** Closes the connection at once; buffered data is lost. */
  destroy(): void;
}

/** Its methods use `this`, so a copy lacks them; `withResponses` makes a variant. */
export interface Exchange {
  readonly request: ExchangeRequest;
  /**
   * Delivers the body in pieces, perhaps during this call; `last` is true once. Return false to abort the connection. `isStream`: the client
   * sends data as it gets it, so the body has neither a timeout nor a maximum size.
   */
  onBody(callback: (chunk: Uint8Array, last: boolean) => boolean, isStream?: boolean): void;
  /** Pauses reading the body until `resumeBody`; data that was already read still arrives. */
  pauseBody(): void;
  resumeBody(): void;
  respond(status: number, headers: Readonly<Record<string, string>>, body?: Uint8Array | string): void;
  stream(status: number, headers: Readonly<Record<string, string>>): ExchangeStream;
  /** The client may use this server: its connection is not closed to make room for others. */
  admit?(): void;
  /** Closes the connection if the signal is aborted before the response has ended. */
  abortOn?(signal: AbortSignal): void;
  /** Called once if the client disconnects before the response is complete. */
  onAborted(callback: () => void): void;
}

/** A stream whose chunks have no meaning for the client. */
export type BodyStream = Omit<ExchangeStream, 'beginChunk'>;

/** The part of an exchange that a generated response needs. It may stand for several clients. */
export interface Responder extends Pick<Exchange, 'request' | 'respond' | 'onAborted'> {
  stream(status: number, headers: Readonly<Record<string, string>>): BodyStream;
}

/** The same exchange with other functions for its response. */
export function withResponses(exchange: Exchange, responses: Pick<Exchange, 'respond' | 'stream'>): Exchange {
  return {
    request: exchange.request,
    onBody: (callback, isStream) => exchange.onBody(callback, isStream),
    pauseBody: () => exchange.pauseBody(),
    resumeBody: () => exchange.resumeBody(),
    admit: () => exchange.admit?.(),
    abortOn: (signal) => exchange.abortOn?.(signal),
    onAborted: (callback) => exchange.onAborted(callback),
    ...responses,
  };
}

export type ExchangeHandler = (exchange: Exchange) => void;

/** Programs of mete send this header. Web pages cannot: browsers reserve names with `Sec-` (Fetch standard, 2.2.2). */
export const PROGRAM_HEADER = 'sec-mete-program';

/** A header of all requests of the web UI to its own server; `/session` requires it. */
export const UI_HEADER = 'x-mete-ui';
