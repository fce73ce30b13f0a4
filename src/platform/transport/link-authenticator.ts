/**
 * Authenticates incoming connections. A connection that starts with AUTHENTICATE must complete the authentication.
 * Others are passed on with the name in their certificate, or as unauthenticated, and the inner handlers decide whether
 * to accept them. After that each frame costs one comparison.
 */
import type { Subject } from '../../authorizer/authorizer.js';
import type { Link, LinkHandlers } from '../../base/link.js';
import { type FailureLimit, hostOf, tooManyFailures } from '../../base/failure-limit.js';
import { MeteError } from '../../base/errors.js';
import type { Audit, AuditDetails, AuditResult } from '../../base/audit.js';
import { startTimer } from '../../base/long-timer.js';
import type { Purpose } from '../../base/peer-certificate.js';
import { decodeFrame, encodeFrame, firstOpcode } from '../../protocol/codec/codec.js';
import { commonVersion } from '../../protocol/versions.js';
import { type Message, type MessageOf, OPCODES } from '../../protocol/messages/messages.js';
import { secretChangeOf } from '../tls/live-credentials.js';
import { type Credentials, type Derivation, derivationsOf, type KnownSecret } from '../tls/password-hash.js';
import { type Exchanged, isProof, isProofOfKey, NONCE_BYTES, newNonce, proofOf } from './link-proof.js';

export interface LinkAuthenticatorOptions {
  /** Empty: no principal can authenticate. */
  readonly credentials: Credentials;
  /** Validates tokens: returns the subject, or the reason for rejecting the token. Absent: tokens are not supported. */
  readonly readToken?: (token: string) => Subject | { readonly fault: string };
  /** Timeout of the authentication. */
  readonly timeoutMs: number;
  /** Limits failed authentications; absent: no limit. */
  readonly failures?: FailureLimit | undefined;
  readonly onRefused?: (remote: string, reason: string) => void;
  readonly audit?: Audit | undefined;
}

export const DEFAULT_PROOF_TIMEOUT_MS = 15_000;

/** `purposes`: those of the certificate by which the peer is authenticated, if it states any. */
type Authenticated = (subject: Subject, purposes?: readonly Purpose[]) => void;

/** Wraps the handlers of a connection; `authenticated` is called before they receive anything. */
export type LinkAuthenticator = (inner: LinkHandlers, authenticated: Authenticated) => LinkHandlers;

export function createLinkAuthenticator(options: LinkAuthenticatorOptions): LinkAuthenticator {
  const derivationOf = derivationsOf(options.credentials);
  return (inner, authenticated) => new AuthenticatedLink({ ...options, derivationOf }, inner, authenticated);
}

/** Maximum length of a principal, which is logged if its authentication fails. */
const PRINCIPAL_LENGTH = 1000;

/** Used for unknown principals, so that they are rejected as slowly as wrong secrets. */
const NO_SECRET = '';

const TOKEN_ONLY = 'a client without a certificate must authenticate with its token';

function isRightProof(proof: Uint8Array, secret: KnownSecret, exchanged: Exchanged): boolean {
  if (typeof secret !== 'string') return isProofOfKey(proof, secret, exchanged);
  return isProof(proof, proofOf('client', secret, exchanged));
}

class AuthenticatedLink implements LinkHandlers {
  private isOpen = false;
  private unwatchSecret = (): void => undefined;
  private pending: { readonly exchanged: Exchanged; readonly timer: NodeJS.Timeout } | null = null;

  constructor(
    private readonly options: LinkAuthenticatorOptions & {
      readonly derivationOf: (principal: string) => Derivation | null;
    },
    private readonly inner: LinkHandlers,
    private readonly authenticated: Authenticated,
  ) {}

  frame(link: Link, bytes: Uint8Array): void {
    if (this.isOpen) this.inner.frame(link, bytes);
    else if (this.pending !== null || firstOpcode(bytes) === OPCODES.AUTHENTICATE) this.step(link, bytes);
    else if (link.needsToken === true) this.refuse(link, TOKEN_ONLY);
    else {
      this.isOpen = true;
      const { certificate } = link;
      if (certificate !== undefined) {
        this.record(link, 'ok', certificate.name, { method: 'certificate' });
        this.authenticated(certificate.name, certificate.purposes);
      }
      this.inner.frame(link, bytes);
    }
  }

  drained(link: Link): void {
    this.inner.drained?.(link);
  }

  closed(link: Link, reason: string): void {
    if (this.pending !== null) clearTimeout(this.pending.timer);
    this.unwatchSecret();
    this.inner.closed(link, reason);
  }

  private step(link: Link, bytes: Uint8Array): void {
    let messages: Message[];
    try {
      messages = decodeFrame(bytes);
    } catch (error) {
      if (!(error instanceof MeteError)) throw error;
      return this.refuse(link, error.message);
    }
    const [message] = messages;
    if (messages.length === 1 && message?.type === 'AUTHENTICATE' && this.pending === null) this.begin(link, message);
    else if (messages.length === 1 && message?.type === 'AUTHENTICATION_PROOF') this.finish(link, message.proof);
    else this.refuse(link, 'unexpected message before authentication was complete');
  }

  private begin(link: Link, { principal, nonce, token }: MessageOf<'AUTHENTICATE'>): void {
    const { credentials, readToken, timeoutMs } = this.options;
    if (token !== undefined) {
      if (readToken === undefined) return this.refuse(link, 'tokens are not supported');
      const found = readToken(token);
      if (found !== null && typeof found === 'object' && 'fault' in found) return this.refuse(link, found.fault);
      return this.open(link, found, undefined);
    }
    if (link.needsToken === true) return this.refuse(link, TOKEN_ONLY);
    if (principal === undefined || nonce?.length !== NONCE_BYTES) {
      return this.refuse(link, `a principal and a nonce of ${NONCE_BYTES} bytes, or a token, are required`);
    }
    if (principal.length > PRINCIPAL_LENGTH) {
      return this.refuse(link, `the principal has more than ${PRINCIPAL_LENGTH} characters`);
    }
    if (credentials.size === 0) return this.refuse(link, 'the server has no credentials: start it with --credentials');
    if (this.isDelayed(link, principal)) return;
    const derivation = this.options.derivationOf(principal)?.text;
    const exchanged = { clientNonce: nonce, serverNonce: newNonce(), principal };
    const timer = startTimer(() => this.refuse(link, 'authentication timed out'), timeoutMs);
    this.pending = { exchanged, timer };
    const { serverNonce } = exchanged;
    const how = derivation === undefined ? {} : { derivation };
    const challenge = { type: 'AUTHENTICATION_CHALLENGE', nonce: serverNonce, ...how } as const;
    link.send(encodeFrame([challenge], commonVersion(link.protocolVersion)));
  }

  private finish(link: Link, proof: Uint8Array): void {
    const { exchanged, timer } = this.pending!;
    clearTimeout(timer);
    // Again: other connections may have failed since the challenge.
    if (this.isDelayed(link, exchanged.principal)) return;
    const secret = this.options.credentials.get(exchanged.principal);
    const isRight = isRightProof(proof, secret ?? NO_SECRET, exchanged);
    const address = hostOf(link.remote);
    if (secret === undefined || !isRight) {
      this.options.failures?.failed(performance.now(), address, exchanged.principal);
      return this.refuse(link, `wrong principal or secret (${JSON.stringify(exchanged.principal)})`);
    }
    this.options.failures?.succeeded(address, exchanged.principal);
    const key = typeof secret === 'string' ? secret : secret.serverKey;
    this.watchSecret(link, exchanged.principal);
    this.open(link, exchanged.principal, proofOf('server', key, exchanged));
  }

  private watchSecret(link: Link, principal: string): void {
    const change = secretChangeOf(this.options.credentials, principal);
    const close = (): void => link.close('the secret of the principal was changed or removed');
    change?.addEventListener('abort', close);
    this.unwatchSecret = () => change?.removeEventListener('abort', close);
  }

  /** Refuses an attempt that comes too early after failures. */
  private isDelayed(link: Link, principal: string): boolean {
    const waitMs = this.options.failures?.waitMs(performance.now(), hostOf(link.remote), principal) ?? 0;
    if (waitMs > 0) this.refuse(link, tooManyFailures(waitMs));
    return waitMs > 0;
  }

  private open(link: Link, subject: Subject, proof: Uint8Array | undefined): void {
    this.pending = null;
    this.isOpen = true;
    if (typeof subject === 'string') this.record(link, 'ok', subject, { method: 'password' });
    link.admit?.();
    this.authenticated(subject);
    link.send(encodeFrame([{ type: 'AUTHENTICATED', ...(proof === undefined ? {} : { proof }) }]));
  }

  private record(link: Link, result: AuditResult, principal: string | null, details: AuditDetails): void {
    this.options.audit?.record({ action: 'AUTHENTICATE', principal, remote: link.remote, result, details });
  }

  private refuse(link: Link, reason: string): void {
    if (this.pending !== null) clearTimeout(this.pending.timer);
    this.options.onRefused?.(link.remote, reason);
    this.record(link, 'denied', this.pending?.exchanged.principal ?? null, { reason });
    link.send(encodeFrame([{ type: 'AUTHENTICATION_FAILED', message: reason }]));
    link.close('authentication failed');
  }
}
