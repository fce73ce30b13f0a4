/** The client of `POST /join`: it sends a public key to the master, and gets a certificate for it. */
import { createPublicKey } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:tls';
import { errorMessage, MeteError } from '../../base/errors.js';
import { MAX_VALUES, parseLimitedJson } from '../../base/parse-limits.js';
import type { JoinJson, JoinRequest } from '../../protocol/join.js';
import type { ListenerCheck } from '../system/socket-owners.js';
import { pem } from './der.js';
import { sendRequest } from './fetch.js';
import { digestOfAuthority, type JoinToken } from './join-token.js';
import { COMMON_OPTIONS, type TlsIdentity, trusting } from './tls.js';
import { explainTls } from './tls-errors.js';

const TIMEOUT_MS = 10_000;

export interface Applicant extends Pick<JoinRequest, 'kind' | 'hostname' | 'hosts'> {
  /** `host:port` of the master. */
  readonly master: string;
  /** The private key in PEM. */
  readonly key: string;
  /** For a request in clear text. */
  readonly checksListener?: ListenerCheck;
}

function refused(master: string, reason: string, kind: Applicant['kind']): MeteError {
  const hint = `ask an operator for a new token: mete invite ${kind === 'agent' ? '--agent' : 'NAME'}`;
  return new MeteError('NOT_AUTHENTICATED', { field: 'master', value: master, reason, hint });
}

function unreachable(master: string, cause: unknown): MeteError {
  const reason = explainTls(cause as Error, 'server')?.reason ?? errorMessage(cause);
  const hint = 'check the address, and that a master of 0.8.0 or later runs there';
  return new MeteError('UNAVAILABLE', { field: 'master', value: master, reason, hint, cause });
}

/** The last certificate in the chain of a server. Nothing is sent, since the server is not verified yet. */
async function authorityAt(master: string): Promise<string> {
  const { hostname: host, port } = new URL(`tls://${master}`);
  const place = { host: host.replace(/^\[|\]$/g, ''), port: Number(port) };
  const socket = connect({ ...place, ...COMMON_OPTIONS, rejectUnauthorized: false });
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(TIMEOUT_MS) });
    const leaf = socket.getPeerCertificate(true);
    return pem('CERTIFICATE', ((leaf.issuerCertificate as typeof leaf | undefined) ?? leaf).raw);
  } finally {
    // A master logs a connection that ends without a request as a rejection of its certificate.
    socket.on('error', () => undefined).end('GET /health HTTP/1.0\r\n\r\n');
    socket.resume().unref();
    socket.setTimeout(TIMEOUT_MS, () => socket.destroy());
  }
}

/**
 * Requests a certificate. `tls` null: in clear text, where the socket admits an agent. Throws MeteError:
 * NOT_AUTHENTICATED if the master refuses, UNAVAILABLE if another attempt may succeed.
 */
export async function requestCertificate(
  { master, key, checksListener, ...wanted }: Applicant,
  tls: TlsIdentity | null,
  secret?: string,
): Promise<JoinJson> {
  const publicKey = createPublicKey(key).export({ type: 'spki', format: 'pem' });
  const body = JSON.stringify({ ...wanted, secret, public_key: publicKey });
  const url = `${tls === null ? 'http' : 'https'}://${master}/join`;
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const send = async (): Promise<readonly [number, string]> => {
    const response = await sendRequest(tls, url, {
      method: 'POST',
      body,
      signal,
      server: 'master',
      checksListener,
    });
    return [response.status, (await response.text()).trim()];
  };

  const [status, text] = await send().catch((error: unknown) => Promise.reject(unreachable(master, error)));
  if (status === 200) return parseLimitedJson(text, MAX_VALUES.item) as JoinJson;
  throw status < 500 ? refused(master, text, wanted.kind) : unreachable(master, new Error(text));
}

/** Joins with a token. Throws as `requestCertificate`. */
export async function joinCluster(applicant: Applicant, { authority, secret }: JoinToken): Promise<JoinJson> {
  const { master, kind } = applicant;
  const ca = await authorityAt(master).catch((error: unknown) => Promise.reject(unreachable(master, error)));
  if (digestOfAuthority(ca) === authority) return requestCertificate(applicant, trusting(ca), secret);
  throw refused(master, 'the token is of another cluster, or the master has a new authority', kind);
}
