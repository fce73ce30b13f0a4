/**
 * A transport with authentication: a connection is open only after both sides have authenticated each other. Failed
 * attempts are retried with exponential backoff, so a wrong secret causes no flood. Timeouts and backoff are those of
 * `authenticate` in Mesos' agent.
 */
import { backoffMs } from '../../base/backoff.js';
import { MeteError } from '../../base/errors.js';
import type { Link, LinkHandlers } from '../../base/link.js';
import { startTimer } from '../../base/long-timer.js';
import { decodeFrame, encodeFrame } from '../../protocol/codec/codec.js';
import type { AuthenticationMessage, Message } from '../../protocol/messages/messages.js';
import { type Credential, TOKEN_HINT } from '../../base/credential.js';
import type { ConnectOptions, Transport } from './transport.js';
import { NOT_LEADING } from './close-reason.js';
import { printProof } from './link-admission.js';
import { deriveKeys, type PasswordKeys, readDerivation } from '../tls/password-hash.js';
import { admissionProof, type Exchanged, isProof, newNonce, proofOf, proofOfKey } from './link-proof.js';

export interface AuthenticationTimes {
  /** Exponential backoff after failures: a random delay up to this, doubled with each failure. */
  readonly backoffFactorMs: number;
  /** Timeout of an attempt: initial and maximum. */
  readonly timeoutMinMs: number;
  readonly timeoutMaxMs: number;
}

/** The defaults of Mesos' agent. */
export const DEFAULT_TIMES: AuthenticationTimes = { backoffFactorMs: 1000, timeoutMinMs: 5000, timeoutMaxMs: 60_000 };

/** Clock and randomness; tests replace them. */
export interface Runtime {
  /** From 0 to 1. */
  random(): number;
  nowMs(): number;
  pause(ms: number): Promise<void>;
}

const REAL: Runtime = {
  random: () => Math.random(),
  nowMs: () => performance.now(),
  pause: (ms) => new Promise<void>((resolve) => startTimer(resolve, ms).unref()),
};

function failed(url: string, reason: string, credential: Credential): MeteError {
  const hint = 'token' in credential ? TOKEN_HINT : 'check that both sides have the same secret for this principal';
  return new MeteError('NOT_AUTHENTICATED', { field: 'credential', value: url, reason, hint });
}

/** A standby has not judged the secret. Its refusal must cause no backoff, which would delay the next leader, too. */
function refusedByStandby(url: string): MeteError {
  return new MeteError('UNREACHABLE', { field: 'url', value: url, reason: NOT_LEADING, hint: 'connect to the leader' });
}

export function withCredential(
  transport: Transport,
  credential: Credential,
  times?: AuthenticationTimes,
  runtime?: Runtime,
): Transport {
  return {
    name: transport.name,
    listen: (options) => transport.listen(options),
    connect: connectWith((options) => transport.connect(options), credential, times, runtime),
  };
}

/** The same for processes that only open connections. */
export function connectWith(
  connect: Transport['connect'],
  credential: Credential,
  times: AuthenticationTimes = DEFAULT_TIMES,
  runtime: Runtime = REAL,
): Transport['connect'] {
  let failures = 0;
  let notBeforeMs = -Infinity;
  const keys = new DerivedKeys();
  const growth = (): number => backoffMs(failures, times.backoffFactorMs, times.timeoutMaxMs);
  return async (options) => {
    const pauseMs = notBeforeMs - runtime.nowMs();
    if (pauseMs > 0) await runtime.pause(pauseMs);

    const failuresBefore = failures;
    const bonusMs = failures === 0 ? 0 : growth();
    const timeoutMs = Math.min(times.timeoutMinMs + bonusMs, times.timeoutMaxMs);
    try {
      const link = await open(connect, options, credential, keys, timeoutMs);
      failures = 0;
      notBeforeMs = -Infinity;
      return link;
    } catch (error) {
      // Attempts that have waited for the same backoff fail together, and count as one.
      if (error instanceof MeteError && error.code === 'NOT_AUTHENTICATED' && failures === failuresBefore) {
        failures++;
        notBeforeMs = runtime.nowMs() + runtime.random() * growth();
      }
      throw error;
    }
  };
}

async function open(
  connect: Transport['connect'],
  options: ConnectOptions,
  credential: Credential,
  keys: DerivedKeys,
  timeoutMs: number,
): Promise<Link> {
  const attempt = new Attempt(options, credential, keys);
  // A master that takes credentials often runs under an account of its own.
  const link = await connect({ checksListener: false, ...options, ...admissionOf(credential), handlers: attempt });
  const timer = startTimer(() => attempt.fail('the authentication timed out'), timeoutMs);
  attempt.begin(link);
  try {
    await attempt.settled;
    return link;
  } catch (error) {
    link.close('authentication failed');
    throw error;
  } finally {
    clearTimeout(timer);
  }
}

/** What a client presents before its connection is open. */
function admissionOf(credential: Credential): Pick<ConnectOptions, 'proofFor' | 'token'> {
  if ('token' in credential) return { token: credential.token };
  const { principal, secret } = credential;
  return { proofFor: (ticket) => printProof(principal, admissionProof(secret, ticket, principal)) };
}

/** Keys for a server that has only a hash of the secret. Their derivation takes time, and its result is remembered. */
class DerivedKeys {
  private derivation: string | null = null;
  private secret: string | null = null;
  private keys: Promise<PasswordKeys> | null = null;

  /** Null: the server names an unknown or too expensive derivation. */
  of(secret: string, text: string): Promise<PasswordKeys> | null {
    if (this.derivation !== text || this.secret !== secret || this.keys === null) {
      const derivation = readDerivation(text);
      this.keys = derivation === null ? null : deriveKeys(secret, derivation);
      this.derivation = text;
      this.secret = secret;
    }
    return this.keys;
  }
}

/** Handlers of a connection: its own during the authentication, then those of the caller. */
class Attempt implements LinkHandlers {
  readonly settled: Promise<void>;
  private state: 'proving' | 'open' | 'failed' = 'proving';
  private settle!: { resolve: () => void; reject: (error: MeteError) => void };
  private readonly nonce = newNonce();
  private expected: Uint8Array | null = null;
  private isChallenged = false;

  constructor(
    private readonly options: ConnectOptions,
    private readonly credential: Credential,
    private readonly keys: DerivedKeys,
  ) {
    this.settled = new Promise((resolve, reject) => (this.settle = { resolve, reject }));
    this.settled.catch(() => undefined); // the caller awaits it
  }

  begin(link: Link): void {
    const { credential, nonce } = this;
    const message: AuthenticationMessage =
      'token' in credential
        ? { type: 'AUTHENTICATE', token: credential.token }
        : { type: 'AUTHENTICATE', principal: credential.principal, nonce };
    link.send(encodeFrame([message]));
  }

  frame(link: Link, bytes: Uint8Array): void {
    if (this.state === 'open') return this.options.handlers.frame(link, bytes);
    try {
      for (const message of decodeFrame(bytes)) this.step(link, message);
    } catch (error) {
      if (!(error instanceof MeteError)) throw error;
      this.fail(error.message);
    }
  }

  drained(link: Link): void {
    if (this.state === 'open') this.options.handlers.drained?.(link);
  }

  closed(link: Link, reason: string): void {
    if (this.state === 'open') this.options.handlers.closed(link, reason);
    else if (reason === NOT_LEADING) this.reject(refusedByStandby(this.options.url));
    else this.fail(`the peer closed the connection: ${reason}`);
  }

  fail(reason: string): void {
    this.reject(failed(this.options.url, reason, this.credential));
  }

  private reject(error: MeteError): void {
    if (this.state !== 'proving') return;
    this.state = 'failed';
    this.settle.reject(error);
  }

  private step(link: Link, message: Message): void {
    if (this.state !== 'proving') return;
    const { credential, nonce: clientNonce } = this;
    if (message.type === 'AUTHENTICATION_CHALLENGE' && !('token' in credential) && !this.isChallenged) {
      this.isChallenged = true;
      const { principal, secret } = credential;
      const exchanged = { clientNonce, serverNonce: message.nonce, principal };
      if (message.derivation !== undefined) return this.proveWithKeys(link, secret, message.derivation, exchanged);
      this.prove(link, proofOf('client', secret, exchanged), proofOf('server', secret, exchanged));
    } else if (message.type === 'AUTHENTICATED') this.succeed(message.proof);
    else if (message.type === 'AUTHENTICATION_FAILED') this.fail(message.message);
    else this.fail(`unexpected message ${message.type}`);
  }

  private prove(link: Link, proof: Uint8Array, expected: Uint8Array): void {
    this.expected = expected;
    link.send(encodeFrame([{ type: 'AUTHENTICATION_PROOF', proof }]));
  }

  private proveWithKeys(link: Link, secret: string, derivation: string, exchanged: Exchanged): void {
    const derived = this.keys.of(secret, derivation);
    if (derived === null) return this.fail(`the server names an unknown derivation of keys (${derivation})`);
    derived.then(
      ({ client, server }) => {
        if (this.state !== 'proving') return;
        this.prove(link, proofOfKey(client, exchanged), proofOf('server', server, exchanged));
      },
      (error: unknown) => this.fail(`the keys cannot be derived from the secret: ${String(error)}`),
    );
  }

  /** The server must prove that it has the secret; with a token it cannot. */
  private succeed(proof: Uint8Array | undefined): void {
    const { credential, expected } = this;
    const isProved = expected !== null && proof !== undefined && isProof(proof, expected);
    if (!isProved && !('token' in credential)) return this.fail('the server failed to prove that it has the secret');
    this.state = 'open';
    this.settle.resolve();
  }
}
