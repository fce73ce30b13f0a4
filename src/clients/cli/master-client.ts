/** HTTP client of masters for the commands that show the state of a cluster. */
import type { Agent } from 'node:http';
import type { ErrorFacts } from '../../base/error-facts.js';
import { MeteError } from '../../base/errors.js';
import { UI_HEADER } from '../../base/exchange.js';
import { sleep } from '../../base/wait.js';
import { type Credential, TOKEN_HINT } from '../../base/credential.js';
import { authorizationOf } from '../../platform/settings/credentials.js';
import { findMaster } from '../../platform/ha/master-watch.js';
import { type MasterLocator, printServer } from '../../base/ensemble-url.js';
import { clusterPool, type HttpResponse, sendRequest } from '../../platform/tls/fetch.js';
import type { TlsIdentity } from '../../platform/tls/tls.js';
import { explainTls } from '../../platform/tls/tls-errors.js';
import { factsOfResponse } from '../../protocol/error-header.js';
import { hintAtOwnAddress } from './reach-master.js';
import { type Deadline, deadlineAfter, textOf } from './response-deadline.js';
import { printableCell } from './table.js';

const TIMEOUT_MS = 10_000;

/** A request waits for a new leader for this many of its timeouts; by default, that is three session timeouts. */
const ELECTION_TIMEOUTS = 3;
const ELECTION_PAUSE_MS = 250;
/** A new leader may still redirect to the former one. */
const MAX_REDIRECTS = 2;

/**
 * Sends a request to the master and returns its JSON response; null if it is empty. With a body, JSON, a form or bytes, it
 * sends a POST request. Throws MeteError: UNAVAILABLE without a response, NOT_AUTHENTICATED or FORBIDDEN if access is
 * denied, INVALID_ARGUMENT, NOT_FOUND or NOT_AVAILABLE if the master rejects the request.
 *
 * With `read` it returns the result of that function for the chunks of the response, which may be long; they must
 * arrive without long pauses.
 */
export type MasterClient = (path: string, body?: unknown, read?: ReadChunks) => Promise<unknown>;

/** The cause of a rejection that passes: the principal has reached its rate limit. */
export class RateLimitError extends Error {
  constructor(readonly waitMs: number) {
    super('the rate limit is reached');
  }
}

class LostResponse extends Error {}

/** Whether a change of jobs has got no response, so the master may have made it. Repeating it could run work twice. */
export function isResponseLost(error: unknown): boolean {
  return error instanceof MeteError && error.cause instanceof LostResponse;
}

export type ReadChunks = (chunks: AsyncIterable<Uint8Array>) => unknown;

/**
 * A client of the leader among these masters. With an election it finds the leader for the first request, and again
 * when a request fails. Requests wait out a failover. `tls` null: clear text. Aborting `cancel` ends its
 * requests, which then reject with the reason.
 */
export function clientFor(
  place: MasterLocator,
  credential: Credential | null,
  tls: TlsIdentity | null,
  flagName = '--master',
  cancel?: AbortSignal,
  timeoutMs = TIMEOUT_MS,
): MasterClient {
  const pool = tls === null ? undefined : clusterPool(tls, 'master');
  const call = { credential, flagName, timeoutMs, tls, cancel, pool };
  let found: string | null = null;
  const send: MasterClient = async (path, body, read) => {
    if (place.type === 'election') {
      const isKnown = found !== null;
      found ??= await findMaster(place, tls, cancel);
      try {
        return await request(found, path, { ...call, read, isElected: true }, body);
      } catch (error) {
        if (!isUnavailable(error)) throw error;
        found = null;
        // The leader may have changed since the last request.
        if (isKnown && !isResponseLost(error)) return send(path, body, read);
        throw error;
      }
    }

    const addresses = place.addresses.map(printServer);
    const isRepeatable = body === undefined || addresses.length === 1;
    if (isRepeatable) return firstResponse(addresses, (address) => request(address, path, { ...call, read }, body));
    // A change is sent only once, to a master that responds.
    const responding = (address: string): Promise<string> => request(address, '/health', call).then(() => address);
    return request(await firstResponse(addresses, responding), path, { ...call, read }, body);
  };

  return async (path, body, read) => {
    const endMs = performance.now() + ELECTION_TIMEOUTS * timeoutMs;
    for (;;) {
      try {
        return await send(path, body, read);
      } catch (error) {
        if (!isLeaderless(error) || performance.now() >= endMs) throw error;
      }
      await sleep(ELECTION_PAUSE_MS, ...(cancel === undefined ? [] : [cancel]));
      cancel?.throwIfAborted();
    }
  };
}

function isUnavailable(error: unknown): error is MeteError {
  return error instanceof MeteError && error.code === 'UNAVAILABLE';
}

/** Whether the masters are between two leaders, and the request can be repeated. */
function isLeaderless(error: unknown): boolean {
  return isUnavailable(error) && error.facts.kind === 'NO_LEADER';
}

/** Tries the masters in order. If all fail, the error of one that awaits a leader says the most. */
async function firstResponse<T>(
  [address = '', ...others]: readonly string[],
  send: (address: string) => Promise<T>,
): Promise<T> {
  try {
    return await send(address);
  } catch (error) {
    if (others.length === 0 || !isUnavailable(error)) throw error;
    return firstResponse(others, send).catch((later: unknown) => {
      throw isUnavailable(later) && isLeaderless(error) ? error : later;
    });
  }
}

/** A client of the master at `host:port` with its own timeout; `cancel` as above. */
export function clientAt(
  address: string,
  credential: Credential | null,
  timeoutMs: number,
  tls: TlsIdentity | null = null,
  cancel?: AbortSignal,
): MasterClient {
  const call = { credential, flagName: '--master', timeoutMs, tls, cancel };
  return (path, body, read) => request(address, path, { ...call, read }, body);
}

interface ErrorResponse {
  readonly status: number;
  readonly text: string;
  readonly facts: ErrorFacts;
  readonly limit?: RateLimitError | undefined;
}

/** The advice that follows the reason for which a closed cluster refuses a client. */
function admissionHint(credential: Credential | null): string {
  if (credential !== null && 'token' in credential) return TOKEN_HINT;

  const isInTask = process.env['MESOS_SANDBOX'] !== undefined;
  const ofTask = isInTask ? ', or submit this task with mete slurm sbatch, whose jobs get a token' : '';
  return `then run the mete join that it prints${ofTask}`;
}

function accessDenied(
  address: string,
  action: string,
  { status, text, facts }: ErrorResponse,
  { credential, tls }: Pick<RequestOptions, 'credential' | 'tls'>,
): MeteError {
  if (facts.kind === 'CERTIFICATE_REJECTED') {
    const cause = printableCell([facts.cause, facts.hint].filter(Boolean).join('; ').slice(0, 500));
    const reason = `the master at ${address} rejects the certificate: ${cause}`;
    const hint = 'use mete join, or set --tls-cert and --tls-key to a certificate for users';
    return new MeteError('NOT_AUTHENTICATED', { field: '--tls-cert', value: tls?.files?.cert, reason, hint, facts });
  }
  const signIn = 'set --principal and --secret-file (METE_PRINCIPAL, METE_SECRET_FILE), or --credential';
  if (
    facts.kind === 'PRINCIPAL_REQUIRED' &&
    facts.cause !== undefined &&
    (credential === null || 'token' in credential || status !== 401)
  ) {
    const detail = { field: 'master', value: address, reason: printableCell(facts.cause.slice(0, 500)), facts };
    return new MeteError('NOT_AUTHENTICATED', { ...detail, hint: admissionHint(credential) });
  }
  if (status === 401) {
    const reason = `authentication with the master at ${address} failed`;
    if (credential === null || 'token' in credential) {
      const hint = tls === null ? signIn : `set --tls-cert and --tls-key; or ${signIn}`;
      return new MeteError('NOT_AUTHENTICATED', { field: 'master', value: address, reason, hint });
    }
    const value = credential.principal;
    return new MeteError('NOT_AUTHENTICATED', { field: '--principal', value, reason, hint: signIn });
  }
  const given = printableCell(
    text
      .trim()
      .replace(/^403 Forbidden[.:]\s*/, '')
      .slice(0, 500),
  );
  const reason = given === '' ? `it does not permit ${action} (see mete permissions)` : given;
  const isAnonymous = credential === null && tls?.material.identity == null;
  const needsPrincipal =
    isAnonymous && (given === '' || facts.kind === 'ACL_DENIED' || facts.kind === 'PRINCIPAL_REQUIRED');
  const ask = 'change the request, or ask the operator of the cluster';
  const hint = needsPrincipal ? signIn : given === '' ? `${ask} to add you to --operators or to its ACLs` : ask;
  return new MeteError('FORBIDDEN', { field: 'master', value: address, reason, hint, facts });
}

/** The error for a request that the master rejects, with the reason it gives. */
function rejection(address: string, path: string, { status, text, facts, limit }: ErrorResponse): MeteError {
  const conflict = facts.kind === 'JOB_OF_OTHER_PRINCIPAL' ? 'FORBIDDEN' : 'NOT_AVAILABLE';
  const code = status === 404 ? 'NOT_FOUND' : status === 409 ? conflict : 'INVALID_ARGUMENT';
  const reason = printableCell(text.trim().slice(0, 500)) || `HTTP status ${status} for ${path}`;
  // A MeteError of the master has its own field and hint.
  const { field, value, cause = '', hint = '' } = facts;
  if (field !== undefined) {
    const parts = { field: printableCell(field), reason: printableCell(cause), hint: printableCell(hint) };
    return new MeteError(code, { ...parts, value, facts });
  }
  return new MeteError(code, {
    field: 'master',
    value: address,
    reason,
    hint: REJECTION_HINTS[code],
    facts,
    cause: limit,
  });
}

const REJECTION_HINTS = {
  NOT_FOUND: 'the object may be gone',
  NOT_AVAILABLE: 'resolve this conflict, then retry',
  FORBIDDEN: 'to take it over, the principal needs manage_jobs for its role',
  INVALID_ARGUMENT: 'correct the request',
} as const;

interface RequestOptions {
  /** How often standby masters have redirected the request. */
  readonly redirects?: number;
  /** The election servers have named this master as the leader. */
  readonly isElected?: boolean;
  readonly credential: Credential | null;
  /** The flag or context with the address of the master, for errors. */
  readonly flagName: string;
  readonly timeoutMs: number;
  /** Null: clear text. */
  readonly tls: TlsIdentity | null;
  /** Saves commands that poll a handshake for each read. A change gets a new connection, which cannot be stale. */
  readonly pool?: Agent | undefined;
  readonly read?: ReadChunks | undefined;
  readonly cancel?: AbortSignal | undefined;
}

/** The chunks of a response. The time between them is limited, except for that which the reader takes. */
async function* chunksOf(
  response: HttpResponse,
  deadline: Deadline,
  failure: (error: unknown) => MeteError,
): AsyncGenerator<Uint8Array> {
  const reader = response.body[Symbol.asyncIterator]();
  try {
    for (;;) {
      deadline.start();
      const next = await reader.next().catch((error: unknown) => Promise.reject(failure(error)));
      deadline.stop();
      if (next.done === true) return;
      yield next.value;
    }
  } finally {
    deadline.stop();
    deadline.abort();
  }
}

const NOT_CONNECTED = ['ECONNREFUSED', 'EHOSTUNREACH', 'ENETUNREACH'];
const CUT_OFF = ['ECONNRESET', 'EPIPE', 'ETIMEDOUT'];
/** A proxy has forwarded the request, but has no response. */
const BAD_GATEWAY = [502, 504];

const SILENT_HINT = 'check the address, and the log of that master: it may be busy, or have no registry; then retry';

/** Whether a request failed because its master is gone, and had no effect. */
function mayRepeat(error: unknown, body: unknown, { signal }: Deadline): boolean {
  const { code = '' } = error as NodeJS.ErrnoException;
  return NOT_CONNECTED.includes(code) || (body === undefined && (signal.aborted || code === 'ECONNRESET'));
}

async function request(address: string, path: string, options: RequestOptions, body?: unknown): Promise<unknown> {
  const { credential, flagName, timeoutMs, tls, redirects = 0, isElected = false, pool, read, cancel } = options;
  const unavailable = (reason: string, cause?: unknown): MeteError =>
    new MeteError('UNAVAILABLE', {
      field: flagName,
      value: address,
      reason,
      hint: flagName.startsWith('--')
        ? `start a master (mete up), or set ${flagName} or METE_MASTER`
        : 'check that master, or use another one with --context or --master',
      cause,
    });
  const leaderless = (reason: string): MeteError => {
    const hint = 'check the masters and their election servers, then retry';
    return new MeteError('UNAVAILABLE', {
      field: flagName,
      value: address,
      reason,
      hint,
      facts: { kind: 'NO_LEADER' },
    });
  };
  const failure = (error: unknown, ofAddress: string | null = null): MeteError => {
    cancel?.throwIfAborted();
    const cause = error instanceof Error ? (error.cause ?? error) : error;
    const reason = `no response from a master (${cause instanceof Error ? cause.message : String(cause)})`;
    const ofTls = cause instanceof Error ? explainTls(cause, 'server')?.hint : undefined;
    const hint = ofAddress ?? ofTls ?? (deadline.signal.aborted ? SILENT_HINT : undefined);
    if (hint === undefined) return unavailable(reason, error);
    return new MeteError('UNAVAILABLE', { field: flagName, value: address, reason, hint, cause: error });
  };
  const orLost = (failed: MeteError): MeteError => {
    if (body === undefined || !/^\/(?:jobs|apply)\b/.test(path)) return failed;
    const hint = 'the master may have made the change; check that with mete jobs before you retry';
    const { reason } = failed;
    const cause = new LostResponse(reason, { cause: failed });
    return new MeteError('UNAVAILABLE', { field: flagName, value: address, reason, hint, cause });
  };
  const isRaw = body instanceof URLSearchParams || body instanceof Uint8Array;
  const deadline = deadlineAfter(timeoutMs, cancel);
  let response: HttpResponse;
  let text: string;
  try {
    const headers = {
      accept: 'application/json',
      ...(path.startsWith('/session/') ? { [UI_HEADER]: '1' } : {}),
      ...(credential && { authorization: authorizationOf(credential) }),
      ...(body === undefined || isRaw ? {} : { 'content-type': 'application/json' }),
    };
    const call = body === undefined ? { pool } : { method: 'POST', body: isRaw ? body : JSON.stringify(body) };
    deadline.start();
    const { signal } = deadline;
    const url = `${tls === null ? 'http' : 'https'}://${address}${path}`;
    response = await sendRequest(tls, url, { headers, ...call, signal, server: 'master' });
    text = response.ok && read !== undefined ? '' : await textOf(response, deadline);
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    const isRefused = code === 'ECONNREFUSED' && flagName.startsWith('--');
    const failed = failure(error, isRefused ? await hintAtOwnAddress(address) : null);
    // The others name a dead leader until its session has expired.
    const wasLeader = redirects > 0 || isElected;
    if (wasLeader && mayRepeat(error, body, deadline)) throw leaderless(failed.reason);
    throw deadline.signal.aborted || CUT_OFF.includes(code) ? orLost(failed) : failed;
  } finally {
    deadline.stop();
  }
  if (response.ok && read !== undefined) return read(chunksOf(response, deadline, failure));
  const leader = response.headers.location;
  if (response.status === 307 && leader !== undefined && redirects < MAX_REDIRECTS) {
    return request(new URL(leader, `http://${address}`).host, path, { ...options, redirects: redirects + 1 }, body);
  }
  const excerpt = printableCell(text.trim().slice(0, 500).replace(/\s+/g, ' '));
  if (response.ok) {
    try {
      return text === '' ? null : JSON.parse(text);
    } catch (error) {
      throw unavailable(`the response for ${path} is not JSON, so this may be no master: ${excerpt}`, error);
    }
  }
  const limit =
    response.status === 429 ? new RateLimitError(1000 * (Number(response.headers['retry-after']) || 1)) : undefined;
  const refused = { status: response.status, text, facts: factsOfResponse(response.headers), limit };
  if (response.status === 401 || response.status === 403) {
    const { type = path } = (body ?? {}) as { readonly type?: string };
    throw accessDenied(address, type, refused, options);
  }
  if (response.status >= 400 && response.status < 500) throw rejection(address, path, refused);

  // The master runs, but its store or its history does not, so the advice to start one would mislead.
  const { kind, field, value, cause, hint } = refused.facts;
  if (kind === undefined && field !== undefined && cause !== undefined && hint !== undefined) {
    const texts = { field: printableCell(field), reason: printableCell(cause), hint: printableCell(hint) };
    throw new MeteError('UNAVAILABLE', { ...texts, value });
  }

  const reason = `HTTP status ${response.status} for ${path}: ${excerpt}`;
  if (refused.facts.kind === 'NO_LEADER') throw leaderless(reason);
  throw BAD_GATEWAY.includes(response.status) ? orLost(unavailable(reason)) : unavailable(reason);
}

/** The response to a request; null if the master does not know the object, or the path. */
export async function unlessNotFound<T>(response: Promise<T>): Promise<T | null> {
  try {
    return await response;
  } catch (error) {
    if (error instanceof MeteError && error.code === 'NOT_FOUND') return null;
    throw error;
  }
}
