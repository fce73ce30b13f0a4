/**
 * Sessions of the web UI: a cookie instead of the secret in each request. The cookie names the principal and is signed
 * with a key that all masters have. So a session survives the master that opened it, if the browser reaches the next
 * one by the same host name. It ends at sign-out, after 12 hours, when a secret changes, and when
 * the certificate for which it was opened is revoked.
 *
 * A browser adds the cookie to requests of all pages of this host, whatever their port. So it counts only with a header
 * that other pages cannot add (UI_HEADER), and for downloads, which are links without headers.
 */
import { createHmac, randomBytes, scryptSync, timingSafeEqual } from 'node:crypto';
import { type ExchangeRequest, UI_HEADER } from '../../base/exchange.js';
import { RecentMap } from '../../base/recent-map.js';
import { derivedFrom } from '../tls/live-credentials.js';
import { type Credentials, hasPlainSecrets } from '../tls/password-hash.js';

const LIFE_SECONDS = 12 * 60 * 60;
/** Sign-outs to remember; only clients with a valid cookie can add one. */
const MAX_ENDED = 10_000;
const ID_BYTES = 16;
const KEY_BYTES = 32;
/** Cost of deriving the key: some 10 ms, once. */
const KEY_COST = 2 ** 12;

const DOWNLOAD = /\/files\/download(?:\.json)?$/;

export interface SessionOwner {
  readonly principal: string;
  readonly certificateId?: string | undefined;
}

interface Session extends SessionOwner {
  readonly id: string;
  readonly untilMs: number;
}

/** Whether the request comes from the web UI of this server. */
export function isOfUi({ headers }: ExchangeRequest): boolean {
  return headers[UI_HEADER] !== undefined;
}

/**
 * The key of all masters with these credentials. A slow key derivation (scrypt) protects weak secrets from brute force
 * by the holder of a cookie. If there are hashes instead of secrets, the key is random, since a hash must not be
 * enough to sign a cookie.
 */
export function deriveKey(credentials: Credentials, of: string): Buffer {
  if (!hasPlainSecrets(credentials)) return randomBytes(KEY_BYTES);
  const sorted = [...credentials].sort(([a], [b]) => (a < b ? -1 : 1));
  return scryptSync(JSON.stringify(sorted), `mete ${of} sessions`, KEY_BYTES, { N: KEY_COST });
}

export class WebSessions {
  /** Sessions that were signed out here before their end, with the time of their end. */
  private readonly ended = new RecentMap<string, number>(MAX_ENDED);
  private readonly keyOf: () => Buffer;

  /** `of`: the kind of process; masters accept no sessions of agents. */
  constructor(
    private readonly credentials: Credentials,
    private readonly nowMs: () => number,
    of: 'master' | 'agent' = 'master',
    sessionKey?: Uint8Array,
    private readonly isRevoked: (certificateId: string) => boolean = () => false,
  ) {
    this.keyOf = derivedFrom(credentials, () => {
      if (sessionKey === undefined) return deriveKey(credentials, of);
      return createHmac('sha256', sessionKey).update(`mete ${of} sessions`).digest();
    });
  }

  /** Opens a session for an authenticated principal. Returns the value of `Set-Cookie`. */
  open(request: ExchangeRequest, principal: string, certificateId?: string): string {
    const until = Math.floor(this.nowMs() / 1000) + LIFE_SECONDS;
    const name = Buffer.from(principal).toString('base64url');
    const id = [randomBytes(ID_BYTES).toString('base64url'), certificateId ?? []].flat().join('~');
    const content = `${until}.${id}.${name}`;
    return this.cookie(request, `${content}.${this.sign(content, principal).toString('base64url')}`, LIFE_SECONDS);
  }

  /** The principal of a request; null without a valid session. */
  principalOf(request: ExchangeRequest): string | null {
    return this.find(request)?.principal ?? null;
  }

  find(request: ExchangeRequest): SessionOwner | null {
    return isOfUi(request) || (request.method === 'GET' && DOWNLOAD.test(request.path))
      ? this.sessionOf(request)
      : null;
  }

  /** Ends the session of a request. Returns the `Set-Cookie` that removes its cookie. */
  close(request: ExchangeRequest): string {
    const session = this.sessionOf(request);
    if (session !== null) this.ended.set(session.id, session.untilMs);
    return this.cookie(request, '', 0);
  }

  private sessionOf({ headers }: ExchangeRequest): Session | null {
    if (headers['cookie'] === undefined) return null;
    const name = `${this.cookieName()}=`;
    const cookie = headers['cookie']
      .split(';')
      .map((text) => text.trim())
      .find((text) => text.startsWith(name));
    return cookie === undefined ? null : this.read(cookie.slice(name.length));
  }

  private read(cookie: string): Session | null {
    const [until = '', id = '', name = '', signature = ''] = cookie.split('.');
    const principal = Buffer.from(name, 'base64url').toString();
    const given = Buffer.from(signature, 'base64url');
    const wanted = this.sign(`${until}.${id}.${name}`, principal);
    if (given.length !== wanted.length || !timingSafeEqual(given, wanted)) return null;
    const untilMs = Number(until) * 1000;
    const [, certificateId] = id.split('~');
    const hasEnded = this.ended.has(id) || (certificateId !== undefined && this.isRevoked(certificateId));
    return this.nowMs() < untilMs && !hasEnded ? { id, principal, certificateId, untilMs } : null;
  }

  private sign(content: string, principal: string): Buffer {
    const mac = createHmac('sha256', this.keyOf()).update(`${content}.`);
    const secret = this.credentials.get(principal) ?? '';
    return mac.update(typeof secret === 'string' ? secret : secret.text).digest();
  }

  /** Clusters on one machine need different cookies, which do not depend on the port; masters of one need the same. */
  private cookieName(): string {
    return `mete-session-${createHmac('sha256', this.keyOf()).update('name').digest('hex').slice(0, 8)}`;
  }

  /** The browser names the scheme of the page in `Origin`, also behind a proxy that ends TLS. */
  private cookie(request: ExchangeRequest, value: string, seconds: number): string {
    const isSecure = request.isSecure === true || request.headers['origin']?.startsWith('https:') === true;
    const attributes = `Path=/; Max-Age=${seconds}; HttpOnly; SameSite=Strict${isSecure ? '; Secure' : ''}`;
    return `${this.cookieName()}=${value}; ${attributes}`;
  }
}
