/** Explains failed TLS handshakes and rejected certificates: the codes of OpenSSL and Node. */
import type { LogFields } from '../../base/core.js';
import { FOREIGN_LISTENER, TRUST_VARIABLE } from '../system/socket-owners.js';
import { WRONG_PURPOSE } from './purposes.js';
import { causeOfAlert } from './rejected-identity.js';

interface Explanation {
  /** `%` stands for the peer whose certificate it is: `server` or `client`. */
  readonly reason: string;
  readonly hint: string;
}

const UNTRUSTED: Explanation = {
  reason: 'the certificate of the % is not signed by a trusted authority',
  hint:
    'join this cluster with a new token (mete invite), or set --tls-ca to its ca.crt on both sides; if an intermediate authority has issued the ' +
    'certificate, append the certificate of that authority to the file of --tls-cert',
};
const NO_TLS: Explanation = {
  reason: 'the % does not use TLS on this port',
  hint:
    'to connect without TLS, use http:// or remove the --tls flags; to use TLS, start the other side with --tls-cert ' +
    'and --tls-key',
};
const OLD: Explanation = { reason: 'the % does not support TLS 1.2 or later', hint: 'use TLS 1.2 or later' };

const EXPLANATIONS: Readonly<Record<string, Explanation>> = {
  DEPTH_ZERO_SELF_SIGNED_CERT: UNTRUSTED,
  SELF_SIGNED_CERT_IN_CHAIN: UNTRUSTED,
  UNABLE_TO_GET_ISSUER_CERT: UNTRUSTED,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNTRUSTED,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNTRUSTED,
  CERT_SIGNATURE_FAILURE: UNTRUSTED,
  UNABLE_TO_GET_CRL: {
    reason: 'there is no revocation list (CRL) for the CA that issued the certificate of the %',
    hint: 'add one to the file of --tls-ca, or remove the other lists',
  },
  CRL_HAS_EXPIRED: { reason: 'the revocation list has expired', hint: 'renew the list in the file of --tls-ca' },
  CERT_HAS_EXPIRED: {
    reason: 'the certificate of the % has expired',
    hint: 'renew it: mete certs issue NAME --renew',
  },
  CERT_NOT_YET_VALID: {
    reason: 'the certificate of the % is not valid yet',
    hint: 'compare the clocks of both machines',
  },
  CERT_REVOKED: {
    reason: 'the certificate of the % is revoked',
    hint: 'it takes a new token (mete invite), or a new certificate (mete certs issue NAME --renew)',
  },
  INVALID_PURPOSE: {
    reason: 'the certificate of the % is not meant for this use',
    hint: 'issue it for both server and client authentication (extended key usage), as `mete certs issue` does',
  },
  ERR_SSL_WRONG_VERSION_NUMBER: NO_TLS,
  ERR_SSL_PACKET_LENGTH_TOO_LONG: NO_TLS,
  ERR_SSL_HTTP_REQUEST: NO_TLS,
  ERR_SSL_UNSUPPORTED_PROTOCOL: OLD,
  ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION: OLD,
  ERR_SSL_VERSION_TOO_LOW: OLD,
  ERR_SSL_NO_SHARED_CIPHER: {
    reason: 'the % supports none of the cipher suites that are accepted here',
    hint: 'use TLS 1.3, or TLS 1.2 with ECDHE and AES-GCM or ChaCha20-Poly1305',
  },
};

const NAMES = /^Hostname\/IP does not match certificate's altnames: (.*)$/s;

/** The cause of a failed connection or rejected certificate; null if it has nothing to do with TLS. */
export function explainTls(
  error: { readonly code?: string | undefined; readonly message: string; readonly wanted?: string },
  peer: 'server' | 'client',
): Explanation | null {
  const { message } = error;
  // Errors of writes have the text of OpenSSL only: `…:SSL routines:FUNCTION:wrong version number:…`.
  const [, text] = /:SSL routines:[^:]*:([^:]+):/.exec(message) ?? [];
  const code = text === undefined ? error.code : `ERR_SSL_${text.toUpperCase().replaceAll(' ', '_')}`;
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') {
    const detail = NAMES.exec(message)?.[1] ?? message;
    return {
      reason: `the certificate of the ${peer} has another name: ${detail}`,
      hint: 'connect to a name in the certificate, or reissue it for this name: mete certs issue NAME=HOST --renew',
    };
  }
  if (code === FOREIGN_LISTENER) {
    const hint = `ask its owner for an invitation (mete invite NAME); if it runs with --insecure, set ${TRUST_VARIABLE}=1`;
    return { reason: message, hint };
  }
  if (code === WRONG_PURPOSE) {
    return { reason: message, hint: `issue one for it: mete certs issue NAME --renew --for ${error.wanted}` };
  }
  const cause = causeOfAlert(code);
  if (cause !== null) {
    return {
      reason: `the ${peer} rejects the certificate of --tls-cert${cause}`,
      hint: `compare it with the authorities, clock and log of the ${peer}`,
    };
  }
  const found = EXPLANATIONS[code ?? ''];
  return found === undefined ? null : { reason: found.reason.replace('%', peer), hint: found.hint };
}

/** Why a server has rejected this client's certificate, from the fields of the driver's log; null if it has not. */
export function rejectionIn(fields: LogFields = {}): Explanation | null {
  const { kind, cause = '', hint = 'use a certificate for users' } = fields;
  return kind === 'CERTIFICATE_REJECTED' ? { reason: String(cause), hint: String(hint) } : null;
}
