/**
 * HTTP exchanges on node:http. Connections are never closed for being idle between requests. A response sent before a
 * large request body is complete has `Connection: close`, and the client can still read it.
 */
import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http';
import type { Exchange, ExchangeRequest, ExchangeStream } from '../../base/exchange.js';
import type { LocalPeer } from '../../base/local-peer.js';
import type { PeerCertificate } from '../../base/peer-certificate.js';
import { respondEarly } from './early-response.js';
import { checkHeaders, hasNoBody, isSmall, NO_STREAM, splitTarget } from './exchange-text.js';
import { type BodyCallback, RequestBody, type RequestMessage } from './request-body.js';
import { ResponseStream } from './response-stream.js';
import type { TransportLimits } from './transport.js';

type Headers = Readonly<Record<string, string>>;

const NOTHING = new Uint8Array(0);

/** What the requests of a connection have in common. */
export interface HttpClient {
  readonly limits: TransportLimits;
  readonly remote: string;
  readonly isSecure: boolean;
  /** The verified certificate of the client. */
  readonly certificate: PeerCertificate | undefined;
  readonly local: LocalPeer | undefined;
  readonly onAdmitted: () => void;
}

export class NodeExchange implements Exchange {
  readonly request: ExchangeRequest;
  private readonly body: RequestBody;
  private hasAnswered = false;
  /** The response is complete, but may not be sent yet. */
  private isWhole = false;
  private isSent = false;
  private isGone = false;
  private abortedCallback: (() => void) | null = null;

  constructor(
    private readonly message: RequestMessage,
    private readonly response: ServerResponse,
    private readonly client: HttpClient,
  ) {
    this.request = requestOf(message, client);
    this.body = new RequestBody(message, response, client.limits, this);
    response.on('close', () => this.closed());
  }

  onBody(callback: BodyCallback, isStream: boolean = false): void {
    this.body.read(callback, isStream);
  }

  pauseBody(): void {
    this.body.pause();
  }

  resumeBody(): void {
    this.body.resume();
  }

  respond(status: number, headers: Headers, content: Uint8Array | string = NOTHING): void {
    const { response } = this;
    checkHeaders(headers);
    // An error during a streamed response: abort it, so that the client does not wait for the rest.
    if (this.hasAnswered && !this.isWhole && !response.writableEnded) response.destroy();
    if (!this.beginResponse()) return;

    const bytes = bytesOf(content);
    const fields: OutgoingHttpHeaders = Object.assign({}, headers);
    const statedLength = this.request.method === 'HEAD' ? headers['content-length'] : undefined;
    if (!hasNoBody(status)) fields['content-length'] = statedLength ?? String(bytes.length);
    response.writeHead(status, fields);
    this.finish(status, bytes);
  }

  stream(status: number, headers: Headers): ExchangeStream {
    const { response } = this;
    checkHeaders(headers);
    if (!this.beginResponse()) return NO_STREAM;

    response.writeHead(status, headers);
    if (this.request.method === 'HEAD' || hasNoBody(status)) {
      response.end();
      return NO_STREAM;
    }

    response.flushHeaders();
    const totalBytes = Number(headers['content-length'] ?? Infinity);
    return new ResponseStream(response, totalBytes, this.client.limits.maxBufferedBytes);
  }

  admit(): void {
    this.client.onAdmitted();
  }

  abortOn(signal: AbortSignal): void {
    const { response } = this;
    if (response.closed) return;

    const abort = (): void => void response.destroy();
    if (signal.aborted) return abort();

    signal.addEventListener('abort', abort);
    response.once('close', () => signal.removeEventListener('abort', abort));
  }

  onAborted(callback: () => void): void {
    this.abortedCallback = callback;
    if (this.isGone) process.nextTick(callback);
  }

  /** The body exceeds the limit of the transport. */
  refuseBody(): void {
    this.body.drop();
    if (!this.beginResponse()) return void this.message.socket.destroy();

    const text = Buffer.from(`the request body exceeds the limit of ${this.client.limits.maxBodyBytes} bytes`);
    this.response.writeHead(413, { 'content-type': 'text/plain', 'content-length': text.length });
    this.finish(413, text);
    this.abort();
  }

  private get isEarly(): boolean {
    return !this.message.complete && !isSmall(this.request);
  }

  /** False if there is a response already, or no client. */
  private beginResponse(): boolean {
    if (this.hasAnswered || this.isGone) return false;

    this.hasAnswered = true;
    if (this.isEarly) this.response.setHeader('connection', 'close');
    return true;
  }

  private finish(status: number, bytes: Uint8Array): void {
    const { message, response } = this;
    this.isWhole = true;
    if (this.isEarly && this.request.method !== 'HEAD' && !hasNoBody(status)) {
      this.body.drop();
      respondEarly(message, response, bytes, this.client.limits.maxBodyBytes, () => (this.isSent = true));
    } else {
      // An empty body would be a second write.
      response.end(bytes.length === 0 ? undefined : bytes);
    }
  }

  private closed(): void {
    if (this.response.writableFinished || this.isSent || this.isGone) return this.body.discard();

    this.body.drop();
    this.abort();
  }

  private abort(): void {
    this.isGone = true;
    this.abortedCallback?.();
  }
}

function bytesOf(content: Uint8Array | string): Uint8Array {
  if (typeof content !== 'string') return content;
  return content === '' ? NOTHING : Buffer.from(content);
}

function requestOf(message: IncomingMessage, { remote, certificate, local, isSecure }: HttpClient): ExchangeRequest {
  const { path, query } = splitTarget(message.url ?? '/');
  const method = message.method ?? 'GET';
  return { method, path, query, headers: headersOf(message), remote, certificate, local, isSecure };
}

/** The headers without inherited names. Node joins repeated ones, except Set-Cookie, which is always a list. */
function headersOf({ headers }: IncomingMessage): Headers {
  const cookies = headers['set-cookie'];
  const joined = cookies === undefined ? headers : { ...headers, 'set-cookie': cookies.join(', ') };
  return Object.setPrototypeOf(joined, null) as Headers;
}
