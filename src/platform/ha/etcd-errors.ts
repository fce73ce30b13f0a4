/** Converts errors of etcd to MeteError. */
import { type ErrorCode, errorMessage, MeteError } from '../../base/errors.js';
import { etcd } from './etcd-package.js';

/**
 * Texts of etcd's rpctypes: the database has reached `--quota-backend-bytes`; the auth token has expired, or users or
 * roles have changed.
 */
const FULL = 'database space exceeded';
const STALE_TOKEN = /invalid auth token|revision of auth store is old|revision in header is old/;

/** Since 3.6 its code is that of permanent errors, FailedPrecondition. Another server can take the call. */
const LEARNER = 'rpc not supported for learner';

/** gRPC reports a failed TLS handshake as an unreachable server, with the text of OpenSSL or Node. */
const BAD_CERTIFICATE = /certificate|alert unknown ca/i;

export function isCompacted(error: unknown): boolean {
  return errorMessage(error).includes('required revision has been compacted');
}

/** Whether authenticating again can help. */
export function isStaleToken(error: unknown): boolean {
  return error instanceof Error && STALE_TOKEN.test(error.message);
}

/**
 * UNREACHABLE: the call may have taken effect, or can be retried. LIMIT_EXCEEDED: the database is full and the call had
 * no effect; a retry can succeed later. FORBIDDEN: authentication or authorization failed. UNAVAILABLE: permanent
 * errors.
 */
export function etcdError(field: string, value: string, cause: unknown): MeteError {
  const reason = errorMessage(cause);
  const [code, hint] = classOf(cause, reason);
  return new MeteError(code, { field, value, reason, hint, cause });
}

function classOf(cause: unknown, reason: string): readonly [ErrorCode, string] {
  if (reason.includes(FULL)) {
    return ['LIMIT_EXCEEDED', 'run `etcdctl compact REVISION`, `etcdctl defrag` and `etcdctl alarm disarm`'];
  }
  if (cause instanceof etcd.EtcdAuthenticationFailedError || cause instanceof etcd.EtcdPermissionDeniedError) {
    return ['FORBIDDEN', 'check user and password in the URL'];
  }
  if (reason.includes(LEARNER)) return ['UNREACHABLE', 'add a voting member to the URL, or promote the learner'];
  // The connection of a call may be replaced before the call is sent.
  const isReplaced = cause instanceof etcd.ClientClosedError;
  const isPassing = isReplaced || isStaleToken(cause) || (cause instanceof Error && etcd.isRecoverableError(cause));
  if (isPassing && BAD_CERTIFICATE.test(reason)) {
    const hint = 'give --tls-ca, --tls-cert and --tls-key that etcd accepts, as in --config /etc/mete/master.json';
    return ['UNREACHABLE', `the TLS handshake failed: ${hint}`];
  }
  if (isPassing) return ['UNREACHABLE', 'check that the etcd servers are running and reachable'];
  return ['UNAVAILABLE', 'see the log of the etcd servers'];
}
