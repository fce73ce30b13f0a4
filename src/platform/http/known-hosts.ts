/**
 * Protection against DNS rebinding: a web page can let its own host name resolve to the address of this process, and is
 * then a page of this process for the browser. The `Host` of its requests still has the foreign name. So requests that
 * need no credentials must name a host that is known. Names that the page's owner cannot have in the DNS are accepted,
 * such as addresses, `localhost` and names without a dot.
 */
import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { type ExchangeRequest, PROGRAM_HEADER } from '../../base/exchange.js';
import { readOrEmpty } from '../system/files.js';

/** Top-level domains that the public DNS does not have (RFC 6761, 6762, 8375; ICANN resolution 2024.07.29.06). */
const PRIVATE = /\.(localhost|local|internal|home\.arpa)$/;

export interface KnownHostsOptions {
  /** Names of this process, as it advertises them. */
  readonly own?: readonly (string | undefined)[];
  /** Further names; `*.example.org` for all names below a domain, `*` for all. */
  readonly allowed?: readonly string[] | undefined;
}

/** Whether a request names a known host, or cannot come from a web page of another. */
export type IsKnownHost = (request: ExchangeRequest) => boolean;

function readLines(path: string): string[][] {
  return readOrEmpty(path, 'utf8')
    .split('\n')
    .map((line) => line.replace(/#.*/, '').trim().split(/\s+/));
}

/** The names of this machine: its own, that with its domain, and those beside it in /etc/hosts. */
export function machineNames(
  name = hostname(),
  hosts: readonly string[][] = readLines('/etc/hosts'),
  resolver: readonly string[][] = readLines('/etc/resolv.conf'),
): string[] {
  const aliases = hosts.filter((names) => names.includes(name, 1)).flatMap((names) => names.slice(1));
  const domains = resolver.filter(([key]) => key === 'search' || key === 'domain').flatMap(([, ...rest]) => rest);
  return [name, ...aliases, ...domains.map((domain) => `${name.split('.')[0]}.${domain}`)];
}

/** The name in a `Host` header, without the port and a final dot. */
export function nameIn(host: string): string {
  return host
    .trim()
    .toLowerCase()
    .replace(/:\d*$/, '')
    .replace(/^\[|\]$/g, '')
    .replace(/\.$/, '');
}

export function createKnownHosts({ own = [], allowed = [] }: KnownHostsOptions, names = machineNames()): IsKnownHost {
  const known = new Set([...names, ...own, ...allowed].map((name) => nameIn(name ?? '')));
  const domains = [...known].filter((name) => name.startsWith('*.')).map((name) => name.slice(1));
  const isKnown = (host: string): boolean => {
    const name = nameIn(host);
    if (!name.includes('.') || isIP(name) !== 0 || known.has(name) || known.has('*')) return true;
    return PRIVATE.test(name) || domains.some((domain) => name.endsWith(domain));
  };

  // Most requests name the same host as the one before.
  let lastKnown = '';
  return ({ headers, isSecure }) => {
    // With TLS, the browser checks that the certificate is for the name.
    if (isSecure === true || headers[PROGRAM_HEADER] !== undefined) return true;

    const host = headers['host'] ?? '';
    if (host !== lastKnown && !isKnown(host)) return false;
    lastKnown = host;
    return true;
  };
}
