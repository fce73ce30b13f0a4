/**
 * Authentication and authorization over HTTP. Endpoints belong to realms. In a realm that requires authentication,
 * requests without valid credentials get 401 before any other check. Clients use Basic authentication; executors use a
 * Bearer token. In other realms valid credentials are optional. An authorizer decides about each action; without one
 * all are allowed. Headers and texts are those of Mesos (libprocess).
 */
import type { Action } from '../../authorizer/actions.js';
import type { Authorizer, Subject } from '../../authorizer/authorizer.js';
import type { Exchange, ExchangeRequest } from '../../base/exchange.js';
import { FailureLimit, tooManyFailures } from '../../base/failure-limit.js';
import { purposeRefusal } from '../../base/peer-certificate.js';
import type { Audit } from '../../base/audit.js';
import type { RequestLimit } from '../../base/request-limit.js';
import { errorHeader } from '../../protocol/error-header.js';
import { secretChangeOf } from '../tls/live-credentials.js';
import type { Credentials } from '../tls/password-hash.js';
import { respondText } from './responses.js';
import { readToken } from './json-web-token.js';
import type { IsKnownHost } from './known-hosts.js';
import { PasswordChecks } from './password-checks.js';
import { RequestAudit } from './request-audit.js';
import { isOfUi, WebSessions } from './sessions.js';

export type { Action } from '../../authorizer/actions.js';
export type { Authorizer, Subject } from '../../authorizer/authorizer.js';

/** Endpoints with common authentication: `scheduler` of the master, `executor` of the agent, the others of both. */
export type Realm = 'readonly' | 'readwrite' | 'scheduler' | 'executor';

interface Challenge {
  /** For `WWW-Authenticate`. */
  readonly challenge: string;
  /** The credentials were not examined because of earlier failures. */
  readonly waitMs?: number;
  /** Why the credentials are not accepted. */
  readonly reason?: string;
}

/** An authentication method. */
export interface Authenticator {
  readonly realms: ReadonlySet<Realm>;
  authenticate(request: ExchangeRequest, realm: string): { readonly subject: Subject } | Challenge;
}

export interface AccessOptions {
  /** The process in realm names: `mesos-master-readonly`. */
  readonly of?: 'master' | 'agent';
  readonly credentials?: Credentials;
  /** Signs the sessions of the web UI; the same for all masters. Absent: derived from the credentials. */
  readonly sessionKey?: Uint8Array | undefined;
  /** Realms that require authentication. */
  readonly realms?: ReadonlySet<Realm>;
  /** The key that signs tokens of executors; if set, executors must authenticate. */
  readonly tokenKey?: Uint8Array | undefined;
  readonly authorizer?: Authorizer | null;
  /** Additional authentication methods. */
  readonly authenticators?: readonly Authenticator[];
  /** Failed authentications, shared with native connections. */
  readonly failures?: FailureLimit;
  /** Limits the requests of principals. */
  readonly requestLimit?: RequestLimit | undefined;
  /** Requests without credentials must name a known host; absent: any. */
  readonly isKnownHost?: IsKnownHost | undefined;
  readonly audit?: Audit | undefined;
}

/** Returned instead of a principal after a 401 response. */
export const REFUSED = Symbol('refused');

export interface Access {
  /** Null: all actions are allowed. */
  readonly authorizer: Authorizer | null;
  /** Authenticates a request. */
  authenticate(exchange: Exchange, realm: Realm): Subject | typeof REFUSED;
  approves(subject: Subject, action: Action, object?: string, container?: string): boolean;
  readonly passwords: PasswordChecks;
  readonly sessions: WebSessions;
  readonly audit: RequestAudit;
  /** Whether there are principals. */
  readonly canSignIn: boolean;
}

/** Sends 429 with the time to wait. */
export function respondTooMany(exchange: Exchange, waitMs: number, text = tooManyFailures(waitMs)): void {
  const seconds = String(Math.ceil(waitMs / 1000));
  respondText(exchange, 429, `429 Too Many Requests: ${text}.`, { 'retry-after': seconds });
}

export function createAccess(options: AccessOptions): Access {
  const { of = 'master', credentials = new Map() as Credentials, realms = new Set(), tokenKey } = options;
  const { authorizer = null, authenticators: others = [], failures = new FailureLimit(), requestLimit } = options;
  const sessions = new WebSessions(credentials, () => Date.now(), of, options.sessionKey);
  const audit = new RequestAudit(options.audit);
  const passwords = new PasswordChecks(credentials, failures, audit);
  const named: Authenticator = {
    realms: new Set(['readonly', 'readwrite', 'scheduler']),
    authenticate(request, realm) {
      const principal = sessions.principalOf(request);
      return principal === null ? basic(request, realm, passwords) : { subject: principal };
    },
  };
  const authenticators = [named, CERTIFICATES, ...others];
  /** A request may be authenticated several times; it counts once. */
  const counted = new WeakSet<ExchangeRequest>();
  const excessOf = (request: ExchangeRequest, subject: Subject): number => {
    if (requestLimit === undefined || typeof subject !== 'string' || counted.has(request)) return 0;
    counted.add(request);
    return requestLimit.take(performance.now(), subject);
  };
  const protectedRealms = new Set(realms);
  if (tokenKey !== undefined) {
    // The operator API can do more than executors.
    protectedRealms.add('executor').add('readwrite');
    authenticators.push(tokens(tokenKey));
  }
  return {
    authorizer,
    authenticate(exchange, realm) {
      const name = `mesos-${of}-${realm}`;
      const challenges: string[] = [];
      const reasons: string[] = [];
      let waitMs = 0;
      for (const authenticator of authenticators) {
        if (!authenticator.realms.has(realm)) continue;
        const found = authenticator.authenticate(exchange.request, name);
        if ('subject' in found) {
          const busyMs = realm === 'scheduler' ? 0 : excessOf(exchange.request, found.subject);
          if (busyMs === 0) {
            const { subject } = found;
            const change =
              authenticator === named && typeof subject === 'string' && secretChangeOf(credentials, subject);
            if (change instanceof AbortSignal) exchange.abortOn?.(change);
            exchange.admit?.();
            audit.authenticated(exchange.request, found.subject);
            return found.subject;
          }
          respondTooMany(exchange, busyMs, 'the rate limit of the principal is reached');
          return REFUSED;
        }
        waitMs = Math.max(waitMs, found.waitMs ?? 0);
        if (found.challenge !== '') challenges.push(found.challenge);
        if (found.reason !== undefined) reasons.push(found.reason);
      }
      if (!protectedRealms.has(realm)) {
        if (options.isKnownHost?.(exchange.request) === false) {
          refuseHost(exchange);
          return REFUSED;
        }
        exchange.admit?.();
        return null;
      }
      if (waitMs > 0) respondTooMany(exchange, waitMs);
      else respondUnauthorized(exchange, challenges, reasons);
      return REFUSED;
    },
    passwords,
    sessions,
    audit,
    canSignIn: credentials.size > 0,
    approves: (subject, action, object, container) => authorizer?.approves(subject, action, object, container) ?? true,
  };
}

/**
 * The name in a verified client certificate for users. Browsers show no dialogue for it, so there is no challenge.
 */
const CERTIFICATES: Authenticator = {
  realms: new Set(['readonly', 'readwrite', 'scheduler']),
  authenticate({ certificate }) {
    if (certificate === undefined) return { challenge: '' };
    const reason = purposeRefusal(certificate, 'user');
    return reason === null ? { subject: certificate.name } : { challenge: '', reason };
  },
};

/** Another web page may have made its own host name resolve to this process (known-hosts.ts). */
function refuseHost(exchange: Exchange): void {
  const name = /^[\w.-]+/.exec(exchange.request.headers['host'] ?? '')?.[0] ?? 'NAME';
  const hint = `If ${name} is a name of this server, start it with --allowed-hosts ${name}, or require authentication.`;
  respondText(exchange, 403, `403 Forbidden. The Host of the request is unknown. ${hint}`);
}

/** Browsers show a dialogue for the usual challenges; the web UI has its own page. */
function respondUnauthorized(exchange: Exchange, challenges: readonly string[], reasons: readonly string[]): void {
  const challenge = isOfUi(exchange.request) ? 'Session' : challenges.join(',');
  const text = ['401 Unauthorized', ...reasons].join(': ');
  // Only certificates are rejected with a reason.
  const facts = reasons.length === 0 ? {} : errorHeader({ kind: 'CERTIFICATE_REJECTED', cause: reasons.join(': ') });
  respondText(exchange, 401, `${text}.`, { 'www-authenticate': challenge, ...facts });
}

/** Basic authentication. */
function basic(
  request: ExchangeRequest,
  realm: string,
  passwords: PasswordChecks,
): ReturnType<Authenticator['authenticate']> {
  const challenge = `Basic realm="${realm}"`;
  const given = passwords.resultOf(request);
  if (given === null || given.result === 'wrong') return { challenge };
  return given.result === 'right' ? { subject: given.principal } : { challenge, waitMs: given.result };
}

/** Token authentication of executors, which may also call the operator API of the agent. */
function tokens(key: Uint8Array): Authenticator {
  return {
    realms: new Set(['executor', 'readwrite']),
    authenticate({ headers: { authorization } }, realm) {
      const challenge = `Bearer realm="${realm}"`;
      if (authorization === undefined) return { challenge };
      const invalid = (why: string): { challenge: string } => {
        const description = why.replace(/[^\x20-\x7e]|["\\]/g, "'");
        return { challenge: `${challenge}, error="invalid_token", error_description="${description}"` };
      };
      const [scheme, token, ...more] = authorization.split(' ');
      if (token === undefined || more.length > 0) return invalid("Malformed 'Authorization' header");
      if (scheme !== 'Bearer') return invalid(`Scheme '${scheme}' unsupported`);
      const claims = readToken(token, key, Date.now());
      if (typeof claims === 'string') return invalid(`Invalid JWT: ${claims}`);
      return Object.keys(claims).length === 0 ? invalid('JWT claims missing') : { subject: { claims } };
    },
  };
}

/** Mesos' response to a principal with claims but without a name. */
export const NO_NAME =
  "The request's authenticated principal contains claims, but no value string. " +
  'The master currently requires that principals have a value';

/**
 * The principal of a request. REFUSED: a 401 response was sent, or 403 for a principal with claims but without a name.
 */
export function authenticatePrincipal(
  access: Access,
  exchange: Exchange,
  realm: Realm,
): string | null | typeof REFUSED {
  const subject = access.authenticate(exchange, realm);
  if (subject === null || typeof subject !== 'object') return subject;
  respondText(exchange, 403, NO_NAME);
  return REFUSED;
}

/** Whether a request is authorized for an action; otherwise sends the error response. */
export function authorizeRequest(
  access: Access,
  exchange: Exchange,
  realm: Realm,
  action: Action,
  object?: string,
): boolean {
  const subject = access.authenticate(exchange, realm);
  if (subject === REFUSED) return false;
  if (access.approves(subject, action, object)) return true;
  respondText(exchange, 403, '403 Forbidden.');
  return false;
}

/** Whether a request may change the logging level by `/logging/toggle`; otherwise sends the error response. */
export function mayToggleLevel(access: Access, exchange: Exchange): boolean {
  if (!authorizeRequest(access, exchange, 'readwrite', 'GET_ENDPOINT_WITH_PATH', '/logging/toggle')) return false;
  return authorizeRequest(access, exchange, 'readwrite', 'SET_LOG_LEVEL');
}
