/**
 * HTTP health checks like Mesos' `curl -s -S -L -k -g`: they follow redirects, do not verify certificates, and tolerate
 * malformed responses. Facts: `httpCheckCommand` of Mesos' checker.
 */
import type { IncomingMessage } from 'node:http';
import { ON_BEHALF } from '../../base/local-peer.js';
import { requestResponse } from '../../platform/tls/http-request.js';

/** The limit of curl. */
const MAX_REDIRECTS = 50;

/** The limit of curl. */
const MAX_HEADER_BYTES = 300 * 1024;

/** Some servers reject requests without these. */
const HEADERS = { accept: '*/*', 'user-agent': 'mete-health-check' };

/** The status code of the last response; a redirect among `final` is not followed. Rejects if there is none. */
export async function requestStatus(address: string, final: readonly number[], signal: AbortSignal): Promise<number> {
  let url = new URL(address);
  for (let redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
    const { statusCode = 0, headers } = await request(url, signal);
    const isFollowed = statusCode >= 300 && statusCode < 400 && !final.includes(statusCode);
    if (!isFollowed || headers.location === undefined) return statusCode;
    url = new URL(headers.location, url);
  }
  throw new Error(`more than ${MAX_REDIRECTS} redirects`);
}

async function request(url: URL, signal: AbortSignal): Promise<IncomingMessage> {
  const options = {
    signal,
    agent: false,
    headers: { ...HEADERS, ...ON_BEHALF },
    rejectUnauthorized: false,
    insecureHTTPParser: true,
    maxHeaderSize: MAX_HEADER_BYTES,
  } as const;
  return (await requestResponse(url, options)).destroy();
}
