/** The requests of simulated readers. Responses are counted and dropped, because they may have hundreds of megabytes. */
import { errorMessage, MeteError } from '../../../base/errors.js';
import { withTimeout } from '../../../base/wait.js';
import { basicAuthorization, type PrincipalSecret } from '../../../platform/settings/credentials.js';
import { sendRequest } from '../../../platform/tls/fetch.js';
import type { TlsIdentity } from '../../../platform/tls/tls.js';
import type { ReadRequest } from '../../../sim/load/readers.js';

const TIMEOUT_MS = 300_000;

interface Access {
  readonly credential: PrincipalSecret | null;
  readonly tls: TlsIdentity | null;
  /** Aborted when the test has ended. */
  readonly signal: AbortSignal;
}

/** Resolves to the size of the response, which is not compressed. Throws MeteError UNAVAILABLE. */
export async function download(master: string, { path, call }: ReadRequest, access: Access): Promise<number> {
  const { credential, tls, signal } = access;
  const headers = {
    'accept-encoding': 'identity',
    ...(credential && { authorization: basicAuthorization(credential) }),
    ...(call && { 'content-type': 'application/json', accept: call.accept }),
  };
  const post = call && { method: 'POST', body: JSON.stringify({ type: call.type }) };

  const count = async (): Promise<number> => {
    const url = `${tls === null ? 'http' : 'https'}://${master}${path}`;
    const response = await sendRequest(tls, url, { headers, signal, server: 'master', ...post });
    if (!response.ok) throw new Error(`the master responded with status ${response.status}`);

    let bytes = 0;
    for await (const chunk of response.body) bytes += chunk.length;
    return bytes;
  };

  try {
    return await withTimeout(TIMEOUT_MS, count(), () => new Error(`it took more than ${TIMEOUT_MS / 1000} s`));
  } catch (error) {
    const hint = 'see the log of the master, and check that the credentials of the test may read it';
    throw new MeteError('UNAVAILABLE', {
      field: 'request',
      value: call?.type ?? path,
      reason: errorMessage(error),
      hint,
    });
  }
}
