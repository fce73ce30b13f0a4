/**
 * Checks the passwords of HTTP clients. If the server has only the hash of a password, a check takes some 100 ms of
 * another thread. So it is done before the request is handled, one at a time, and right passwords are remembered.
 */
import { createHash, createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import type { Exchange, ExchangeHandler, ExchangeRequest } from '../../base/exchange.js';
import { type FailureLimit, hostOf } from '../../base/failure-limit.js';
import { derivedFrom } from '../tls/live-credentials.js';
import { type Credentials, type Derivation, derivationsOf, deriveKeys, digestOf } from '../tls/password-hash.js';
import type { RequestAudit } from './request-audit.js';

/** A number: the time in ms until another attempt is examined. */
export type PasswordResult = 'right' | 'wrong' | number;

/** Further checks are refused: they would take too long. */
const MAX_WAITING = 50;
const BUSY_MS = 1000;

interface Given {
  readonly principal: string;
  readonly secret: string;
}

/** Null without Basic authentication. */
function givenIn({ headers }: ExchangeRequest): Given | null {
  const match = /^basic\s+([a-z0-9+/=]+)\s*$/i.exec(headers['authorization'] ?? '');
  if (match === null) return null;
  const text = Buffer.from(match[1]!, 'base64').toString();
  const colon = text.indexOf(':');
  return { principal: text.slice(0, Math.max(0, colon)), secret: text.slice(colon + 1) };
}

/** Compares strings in constant time. */
function isSame(a: string, b: string): boolean {
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest();
  return timingSafeEqual(digest(a), digest(b));
}

export class PasswordChecks {
  private readonly hasHashes: () => boolean;
  private readonly derivationOf: (principal: string) => Derivation | null;
  private readonly key = randomBytes(32);
  /** By hash: keyed digests of the passwords that have matched. */
  private readonly proved = new WeakMap<object, Buffer>();
  private readonly results = new WeakMap<ExchangeRequest, PasswordResult>();
  private queue: Promise<unknown> = Promise.resolve();
  /** By principal and password: the checks that run or wait. */
  private readonly pending = new Map<string, Promise<PasswordResult>>();

  constructor(
    private readonly credentials: Credentials,
    private readonly failures: FailureLimit,
    private readonly audit: RequestAudit,
  ) {
    this.derivationOf = derivationsOf(credentials);
    this.hasHashes = derivedFrom(credentials, () => [...credentials.values()].some((one) => typeof one !== 'string'));
  }

  /** Checks the password of each request before it is handled, if that takes time. */
  before(handle: ExchangeHandler): ExchangeHandler {
    return (exchange) => {
      const given = this.hasHashes() ? givenIn(exchange.request) : null;
      if (given === null) return handle(exchange);
      const result = this.checkNow(exchange.request.remote, given);
      if (result === null) return void this.handleLater(exchange, given, handle);
      this.results.set(exchange.request, result);
      return handle(exchange);
    };
  }

  /** Null: the request has no password. */
  resultOf(request: ExchangeRequest): { readonly principal: string; readonly result: PasswordResult } | null {
    const given = givenIn(request);
    if (given === null) return null;
    const result = this.results.get(request) ?? this.checkNow(request.remote, given) ?? 'wrong';
    return { principal: given.principal, result };
  }

  async check(remote: string, given: Given): Promise<PasswordResult> {
    const result = this.checkNow(remote, given);
    if (result !== null) return result;
    const key = JSON.stringify([given.principal, given.secret]);
    const same = this.pending.get(key);
    // After a failover, many clients of a principal reconnect at once.
    if (same !== undefined) {
      return (await same) === 'wrong' ? this.settled(remote, given.principal, false) : this.check(remote, given);
    }
    if (this.pending.size >= MAX_WAITING) return BUSY_MS;
    const turn = this.queue.then(() => this.checkHash(remote, given)).finally(() => this.pending.delete(key));
    this.queue = turn.catch(() => undefined);
    this.pending.set(key, turn);
    return turn;
  }

  private async handleLater(exchange: Exchange, given: Given, handle: ExchangeHandler): Promise<void> {
    this.results.set(exchange.request, await this.check(exchange.request.remote, given));
    handle(exchange);
  }

  /** Null: the check takes time. */
  private checkNow(remote: string, { principal, secret }: Given): PasswordResult | null {
    // Some clients always send credentials, also to masters without authentication.
    if (this.credentials.size === 0) return 'wrong';
    const waitMs = this.failures.waitMs(performance.now(), hostOf(remote), principal);
    if (waitMs > 0) {
      this.audit.rejected(remote, principal, false);
      return waitMs;
    }
    const known = this.credentials.get(principal);
    if (this.derivationOf(principal) === null) {
      const isRight = isSame(typeof known === 'string' ? known : '', secret); // as slow for unknown principals
      return this.settled(remote, principal, isRight && known !== undefined);
    }
    const before = typeof known === 'object' ? this.proved.get(known) : undefined;
    const isProved = before !== undefined && timingSafeEqual(before, this.digestOf(secret));
    return isProved ? this.settled(remote, principal, true) : null;
  }

  private async checkHash(remote: string, given: Given): Promise<PasswordResult> {
    // Again: others may have failed, or the same client may have succeeded.
    const result = this.checkNow(remote, given);
    if (result !== null) return result;
    const { principal, secret } = given;
    const hash = this.credentials.get(principal);
    const { client } = await deriveKeys(secret, this.derivationOf(principal)!);
    const isCurrent = typeof hash === 'object' && hash === this.credentials.get(principal);
    const isRight = isCurrent && timingSafeEqual(digestOf(client), hash.clientDigest);
    if (isRight) this.proved.set(hash, this.digestOf(secret));
    return this.settled(remote, principal, isRight);
  }

  private settled(remote: string, principal: string, isRight: boolean): PasswordResult {
    const address = hostOf(remote);
    if (isRight) this.failures.succeeded(address, principal);
    else {
      this.failures.failed(performance.now(), address, principal);
      this.audit.rejected(remote, principal, true);
    }
    return isRight ? 'right' : 'wrong';
  }

  private digestOf(secret: string): Buffer {
    return createHmac('sha256', this.key).update(secret).digest();
  }
}
