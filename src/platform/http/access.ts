/**
 * Authentication and authorization over HTTP. Endpoints belong to realms. In a realm that requires authentication,
 * requests without valid credentials get 401 before any other check. Clients use Basic authentication; executors use a
 * Bearer token. In other realms, a closed server also admits its operators by their sockets, and an open one everybody.
 * An authorizer decides about each action; without one all are allowed. Headers and texts are those of Mesos.
 */
import type { Action } from '../../authorizer/actions.js';
import type { Authorizer, Subject } from '../../authorizer/authorizer.js';
import type { Exchange, ExchangeRequest } from '../../base/exchange.js';
import { FailureLimit, tooManyFailures } from '../../base/failure-limit.js';
import { LOCAL_OPERATOR, strangerText } from '../../base/local-peer.js';
import { type PeerCertificate, purposeRefusal } from '../../base/peer-certificate.js';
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
import { isReadByOtherPage, mayBeScriptOfPage } from './same-origin.js';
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

/** Who a client is, and by what. */
export interface Identity {
  readonly subject: Subject;
  /** `derived`: a session or a token, which a client has got for a credential of its own. `job`: its job's token. */
  readonly by: 'password' | 'certificate' | 'socket' | 'derived' | 'job' | 'nothing';
  /** The id of the certificate whose revocation ends what this client starts. */
  readonly certificateId?: string | undefined;
}

/** An authentication method. */
export interface Authenticator {
  readonly realms: ReadonlySet<Realm>;
  authenticate(request: ExchangeRequest, realm: string): Identity | Challenge;
}

export interface AccessOptions {
  /** The process in realm names: `mesos-master-readonly`. */
  readonly of?: 'master' | 'agent';
  /** Without a credential, only operators on this machine are admitted. Default: false. */
  readonly isClosed?: boolean;
  readonly credentials?: Credentials;
  /** Signs the sessions of the web UI; the same for all masters. Absent: derived from the credentials. */
  readonly sessionKey?: Uint8Array | undefined;
  /** Realms that require authentication. */
  readonly realms?: ReadonlySet<Realm>;
  /** The key that signs tokens of executors; if set, executors must authenticate. */
  readonly tokenKey?: Uint8Array | undefined;
  /** Executors without a token are known by their account instead, and `tokenKey` closes no realm. */
  readonly areTokensOptional?: boolean;
  /** Why a verified certificate is not accepted; null if it is. */
  readonly certificateRefusal?: ((certificate: PeerCertificate) => string | null) | undefined;
  /** Whether the certificate with this id is revoked, which ends its sessions. */
  readonly isRevoked?: ((id: string) => boolean) | undefined;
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
  readonly isClosed: boolean;
  /** Authenticates a request. */
  authenticate(exchange: Exchange, realm: Realm): Subject | typeof REFUSED;
  /** For a request that `authenticate` has accepted. */
  identityOf(request: ExchangeRequest): Identity;
  /** Whether the client belongs to the cluster in any way, if only as an agent; otherwise sends the error response. */
  admitsPeer(exchange: Exchange): boolean;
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

export const OF_CLIENTS: ReadonlySet<Realm> = new Set(['readonly', 'readwrite', 'scheduler']);

const ANONYMOUS: Identity = { subject: null, by: 'nothing' };
const BY_SOCKET: Identity = { subject: null, by: 'socket' };

const NO_SCRIPTS = '403 Forbidden. Pages of other origins could read ?jsonp=; request the JSON without it.';

/** What the authenticators have said of a request that none of them accepts. */
interface Doubts {
  readonly challenges: string[];
  readonly reasons: string[];
  waitMs: number;
}

/** Why a request without a valid credential is refused in a realm that does not require one; null if it is not. */
function anonymousRefusal(
  request: ExchangeRequest,
  realm: Realm,
  isClosed: boolean,
  hasPasswords: boolean,
): string | null {
  if (isReadByOtherPage(request)) return 'pages of other origins need a token';
  if (!isClosed) return null;

  const { headers, certificate, local } = request;
  if (realm === 'executor') {
    return headers['authorization'] === undefined && local?.uid != null ? null : 'the executor needs its token';
  }
  // A server without passwords cannot judge one, so the socket decides.
  const isJudged =
    headers['authorization'] !== undefined && (hasPasswords || !/^basic /i.test(headers['authorization']));
  if (isJudged || certificate !== undefined) return 'the credential is not valid here';
  return local?.isOperator === true ? null : strangerText(local);
}

export function createAccess(options: AccessOptions): Access {
  const { of = 'master', credentials = new Map() as Credentials, realms = new Set(), tokenKey } = options;
  const { authorizer = null, authenticators: others = [], failures = new FailureLimit(), requestLimit } = options;
  const { isClosed = false } = options;
  const sessions = new WebSessions(credentials, () => Date.now(), of, options.sessionKey, options.isRevoked);
  const audit = new RequestAudit(options.audit);
  const passwords = new PasswordChecks(credentials, failures, audit);
  const named: Authenticator = {
    realms: OF_CLIENTS,
    authenticate(request, realm) {
      const session = sessions.find(request);
      if (session === null) return basic(request, realm, passwords);
      return { subject: subjectOfName(session.principal), by: 'derived', certificateId: session.certificateId };
    },
  };
  const authenticators = [named, certificates(options.certificateRefusal), ...others];
  const protectedRealms = new Set(realms);
  if (tokenKey !== undefined) {
    // The operator API can do more than executors.
    if (options.areTokensOptional !== true) protectedRealms.add('executor').add('readwrite');
    authenticators.push(tokens(tokenKey));
  }
  /** A request may be authenticated several times; it counts once for the rate limit. */
  const identities = new WeakMap<ExchangeRequest, Identity>();

  const identify = (request: ExchangeRequest, realm: Realm): Identity | Doubts => {
    const doubts: Doubts = { challenges: [], reasons: [], waitMs: 0 };
    for (const authenticator of authenticators) {
      if (!authenticator.realms.has(realm)) continue;
      const found = authenticator.authenticate(request, `mesos-${of}-${realm}`);
      if ('subject' in found) {
        // The jobs of an open cluster have no principal, and go on after it was closed.
        if (found.subject !== null || found.by === 'job' || !protectedRealms.has(realm)) return found;
        continue;
      }
      doubts.waitMs = Math.max(doubts.waitMs, found.waitMs ?? 0);
      if (found.challenge !== '') doubts.challenges.push(found.challenge);
      if (found.reason !== undefined) doubts.reasons.push(found.reason);
    }
    return doubts;
  };

  const admit = (exchange: Exchange, realm: Realm, identity: Identity): Subject | typeof REFUSED => {
    const { request } = exchange;
    const { subject, by } = identity;
    if (typeof subject === 'string') {
      const isCounted = realm !== 'scheduler' && !identities.has(request);
      const busyMs = isCounted ? (requestLimit?.take(performance.now(), subject) ?? 0) : 0;
      if (busyMs > 0) {
        respondTooMany(exchange, busyMs, 'the rate limit of the principal is reached');
        return REFUSED;
      }
      const change = by !== 'certificate' && credentials.has(subject) && secretChangeOf(credentials, subject);
      if (change instanceof AbortSignal) exchange.abortOn?.(change);
    }
    identities.set(request, identity);
    exchange.admit?.();
    audit.authenticated(request, subject);
    return subject;
  };

  const authenticate: Access['authenticate'] = (exchange, realm) => {
    const { request } = exchange;
    if (mayBeScriptOfPage(request, isClosed)) {
      respondText(exchange, 403, NO_SCRIPTS);
      return REFUSED;
    }
    const found = identify(request, realm);
    if ('subject' in found) return admit(exchange, realm, found);

    const refusal = protectedRealms.has(realm) ? '' : anonymousRefusal(request, realm, isClosed, credentials.size > 0);
    if (refusal === null && options.isKnownHost?.(request) !== false) {
      exchange.admit?.();
      return null;
    }
    if (refusal === null) refuseHost(exchange);
    else if (found.waitMs > 0) respondTooMany(exchange, found.waitMs);
    else respondUnauthorized(exchange, found, refusal);
    return REFUSED;
  };

  return {
    authorizer,
    isClosed,
    authenticate,
    identityOf: (request) => identities.get(request) ?? (request.local?.isOperator === true ? BY_SOCKET : ANONYMOUS),
    admitsPeer(exchange) {
      const { request } = exchange;
      const { certificate, local } = request;
      const isPeer =
        certificate === undefined ? local?.isOperator === true : !options.certificateRefusal?.(certificate);
      if (!isClosed || (isPeer && !isReadByOtherPage(request) && !mayBeScriptOfPage(request, true))) return true;
      return authenticate(exchange, 'readonly') !== REFUSED;
    },
    passwords,
    sessions,
    audit,
    canSignIn: credentials.size > 0,
    approves: (subject, action, object, container) => authorizer?.approves(subject, action, object, container) ?? true,
  };
}

/** The subject of a session or token that has this name. */
export function subjectOfName(name: string): string | null {
  return name === LOCAL_OPERATOR ? null : name;
}

/** The name in a verified client certificate for users. Browsers show no dialogue for it, so there is no challenge. */
function certificates(refusalOf: AccessOptions['certificateRefusal']): Authenticator {
  return {
    realms: OF_CLIENTS,
    authenticate({ certificate }) {
      if (certificate === undefined) return { challenge: '' };
      const reason = purposeRefusal(certificate, 'user') ?? refusalOf?.(certificate) ?? null;
      if (reason !== null) return { challenge: '', reason };
      return { subject: certificate.name, by: 'certificate', certificateId: certificate.id };
    },
  };
}

/** Another web page may have made its own host name resolve to this process (known-hosts.ts). */
function refuseHost(exchange: Exchange): void {
  const name = /^[\w.-]+/.exec(exchange.request.headers['host'] ?? '')?.[0] ?? 'NAME';
  const hint = `If ${name} is a name of this server, start it with --allowed-hosts ${name}, or require authentication.`;
  respondText(exchange, 403, `403 Forbidden. The Host of the request is unknown. ${hint}`);
}

/**
 * Browsers show a dialogue for the usual challenges; the web UI has its own page. `refusal`: why the client is not
 * admitted without a credential; empty if the realm always requires one.
 */
function respondUnauthorized(exchange: Exchange, { challenges, reasons }: Doubts, refusal: string): void {
  const challenge = isOfUi(exchange.request) ? 'Session' : challenges.join(',');
  const cause = reasons.join(': ') || refusal;
  const isOfCertificate = reasons.length > 0 && exchange.request.certificate !== undefined;
  const facts =
    cause === '' ? {} : errorHeader({ kind: isOfCertificate ? 'CERTIFICATE_REJECTED' : 'PRINCIPAL_REQUIRED', cause });
  respondText(exchange, 401, cause === '' ? '401 Unauthorized.' : `401 Unauthorized: ${cause}.`, {
    'www-authenticate': challenge,
    ...facts,
  });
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
  return given.result === 'right' ? { subject: given.principal, by: 'password' } : { challenge, waitMs: given.result };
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
      return Object.keys(claims).length === 0 ? invalid('JWT claims missing') : { subject: { claims }, by: 'derived' };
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
