/**
 * URLs of leader elections: `zk://user:password@host1:2181,host2:2181/path`, and the same with `etcd://`; with TLS
 * `zks://` and `etcds://`. Each cluster has its own path; the root path is rejected, because clusters would share it.
 */
import { invalid } from './errors.js';
import { hostPort } from './host-port.js';
import { hidePassword } from './url-passwords.js';

export interface EnsembleServer {
  readonly host: string;
  readonly port: number;
}

export interface EnsembleUrl {
  readonly scheme: 'zk' | 'etcd';
  /** TLS: the URL has an `s` after the scheme. */
  readonly isSecure?: boolean;
  readonly servers: readonly EnsembleServer[];
  /** Absolute, without a slash at the end. */
  readonly path: string;
  readonly credentials: { readonly user: string; readonly password: string } | null;
}

const PORTS = { zk: 2181, etcd: 2379 } as const;
/** ZooKeeper's documentation uses 2281 for its `secureClientPort`. */
const SECURE_PORTS = { zk: 2281, etcd: 2379 } as const;
const EXAMPLE = 'write zk://host1:2181,host2:2181/path, with user:password@ before the hosts for credentials';

/** Whether a text has the scheme of such a URL; the rest may be invalid. */
export function isEnsembleUrl(text: string): boolean {
  return /^(zk|etcd)s?:\/\//.test(text.trim());
}

/** Throws MeteError (INVALID_ARGUMENT) for `field`, without the password. */
export function parseEnsembleUrl(given: string, field: string): EnsembleUrl {
  const text = given.trim();
  const shown = hidePassword(text);
  const refuse = (reason: string, hint = EXAMPLE): never => {
    throw invalid(field, shown, reason, hint);
  };
  const match = /^(zk|etcd)(s?):\/\/([^/]*)(\/.*)?$/.exec(text);
  if (match === null) return refuse('not a URL of ZooKeeper or etcd');
  const scheme = match[1] as EnsembleUrl['scheme'];
  const isSecure = match[2] !== '';
  const authority = match[3]!;
  const at = authority.lastIndexOf('@');
  const servers = authority
    .slice(at + 1)
    .split(',')
    .map((server) => serverOf(server.trim(), (isSecure ? SECURE_PORTS : PORTS)[scheme], refuse));
  const path = (match[4] ?? '').replace(/\/+$/, '');
  if (path === '') return refuse('it has no path', `add one for this cluster: ${shown.replace(/\/+$/, '')}/mete`);
  if (/\/(\/|\.{1,2}(\/|$))|[\s\u0000-\u001f]/.test(path)) {
    return refuse('its path contains an empty segment, a relative segment or whitespace', 'write /name, or /name/name');
  }
  const credentials = at < 0 ? null : credentialsOf(authority.slice(0, at), refuse);
  return { scheme, ...(isSecure ? { isSecure } : {}), servers, path, credentials };
}

type Refuse = (reason: string, hint?: string) => never;

function serverOf(text: string, defaultPort: number, refuse: Refuse): EnsembleServer {
  if (text === '') return refuse('a host is missing');
  const match = /^(?:\[([0-9a-f:.]+)\]|([^:\s[\]]+))(?::(\d+))?$/i.exec(text);
  if (match === null) return refuse(`'${text}' is not host:port`);
  const port = match[3] === undefined ? defaultPort : Number(match[3]);
  if (port < 1 || port > 65_535) return refuse(`the port of '${text}' is not from 1 to 65535`);
  return { host: match[1] ?? match[2]!, port };
}

function credentialsOf(text: string, refuse: Refuse): NonNullable<EnsembleUrl['credentials']> {
  const colon = text.indexOf(':');
  if (colon > 0 && colon < text.length - 1) return { user: text.slice(0, colon), password: text.slice(colon + 1) };
  return refuse('its credentials do not have the form user:password');
}

export function printServer({ host, port }: EnsembleServer): string {
  return hostPort(host, port);
}

function textOf({ scheme, isSecure, servers, path, credentials }: EnsembleUrl, password?: string): string {
  const userInfo = credentials === null ? '' : `${credentials.user}:${password ?? credentials.password}@`;
  return `${scheme}${isSecure === true ? 's' : ''}://${userInfo}${servers.map(printServer).join(',')}${path}`;
}

/** Prints the URL with the password hidden. */
export function printEnsembleUrl(url: EnsembleUrl): string {
  return textOf(url, '***');
}

/** Prints the URL with the password, for programs that parse it again. */
export function ensembleUrlText(url: EnsembleUrl): string {
  return textOf(url);
}

/** How to find the master: fixed addresses, or a leader election. */
export type MasterLocator =
  | {
      readonly type: 'addresses';
      readonly addresses: readonly EnsembleServer[];
      /** The addresses have `https://`. */
      readonly isSecure?: boolean;
    }
  | { readonly type: 'election'; readonly url: EnsembleUrl };
