/**
 * Requests through the proxy that the environment names, as curl, Docker and Go do: `https_proxy`, `http_proxy`,
 * `all_proxy` and `no_proxy`, also in upper case. Node's own support lacks `all_proxy`, and networks in `no_proxy`.
 */
import { once } from 'node:events';
import { type Agent, request as httpRequest, type OutgoingHttpHeaders, type RequestOptions } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import { BlockList, isIP, isIPv6 } from 'node:net';
import type { Duplex } from 'node:stream';
import { connect as connectTls, type ConnectionOptions } from 'node:tls';
import { ON_BEHALF } from '../../base/local-peer.js';

type Environment = Readonly<Record<string, string | undefined>>;

function variable(environment: Environment, name: string): string {
  return environment[name] || environment[name.toUpperCase()] || '';
}

function isInNetwork(address: string, network: string): boolean {
  const [base = '', bits] = network.split('/');
  if (bits === undefined || !/^\d{1,3}$/.test(bits) || isIP(base) === 0 || isIP(base) !== isIP(address)) return false;
  const list = new BlockList();
  try {
    list.addSubnet(base, Number(bits), isIPv6(base) ? 'ipv6' : 'ipv4');
    return list.check(address, isIPv6(address) ? 'ipv6' : 'ipv4');
  } catch {
    return false;
  }
}

/** Whether an item of `no_proxy` names a host: itself or its domain, with or without a port, or its network. */
function isNamed(item: string, host: string, port: string): boolean {
  if (item === '*' || isInNetwork(host, item)) return true;
  const [, name = item, ofPort = ''] = /^(.*?)(?::(\d+))?$/.exec(item.replace(/^\[(.*)\]/, '$1')) ?? [];
  const domain = (isIPv6(item) ? item : name).replace(/^\*?\./, '');
  const isHost = host === domain || (isIP(host) === 0 && host.endsWith(`.${domain}`));
  return isHost && (ofPort === '' || isIPv6(item) || ofPort === port);
}

/** The proxy for a URL; null: none. This machine is always reached directly. Throws Error for an invalid address. */
export function proxyFor(url: URL, environment: Environment = process.env): URL | null {
  const host = url.hostname.replace(/^\[(.*)\]$/, '$1').toLowerCase();
  const port = url.port || (url.protocol === 'https:' ? '443' : '80');
  if (host === 'localhost' || host === '::1' || /^127\.\d+\.\d+\.\d+$/.test(host)) return null;
  const exceptions = variable(environment, 'no_proxy')
    .toLowerCase()
    .split(/[\s,]+/)
    .filter(Boolean);
  if (exceptions.some((item) => isNamed(item, host, port))) return null;
  const name = `${url.protocol.slice(0, -1)}_proxy`;
  const given = variable(environment, name) || variable(environment, 'all_proxy');
  if (given === '') return null;
  const text = given.includes('://') ? given : `http://${given}`;
  if (URL.canParse(text) && new URL(text).protocol === 'http:') return new URL(text);
  throw new Error(`the proxy in ${name} is not an address such as http://proxy.example:3128`);
}

function authorizationOf({ username, password }: URL): OutgoingHttpHeaders {
  if (username === '') return {};
  const credentials = `${decodeURIComponent(username)}:${decodeURIComponent(password)}`;
  return { 'proxy-authorization': `Basic ${Buffer.from(credentials).toString('base64')}` };
}

const addressOf = (proxy: URL): RequestOptions => ({
  hostname: proxy.hostname.replace(/^\[(.*)\]$/, '$1'),
  port: proxy.port || 80,
});

type Connected = (error: Error | null, socket: Duplex) => void;

/** Connects to HTTPS servers with the method CONNECT of the proxy. */
class TunnelAgent extends HttpsAgent {
  constructor(private readonly proxy: URL) {
    super({ keepAlive: true });
  }

  // Node calls `connected` instead of using the result.
  override createConnection(given: RequestOptions, connected?: Connected): undefined {
    const options = given as ConnectionOptions;
    const { host = '', port = 443 } = options;
    const fail = (reason: string): void => {
      connected?.(new Error(`the proxy ${this.proxy.host} ${reason}`), undefined as never);
    };
    const path = `${isIPv6(host) ? `[${host}]` : host}:${port}`;
    const headers = { host: path, ...authorizationOf(this.proxy) };
    const request = httpRequest({ ...addressOf(this.proxy), method: 'CONNECT', path, headers, agent: false });
    request.once('connect', ({ statusCode }, socket) => {
      if (statusCode !== 200) {
        socket.destroy();
        return fail(`responded with status ${statusCode} to CONNECT ${path}`);
      }

      // Node drops a socket that has unread bytes when a request gets it, as it may during the handshake.
      const secure = connectTls({ ...options, socket });
      once(secure, 'secureConnect').then(
        () => connected?.(null, secure),
        (error: unknown) => connected?.(error as Error, secure),
      );
    });
    request.once('error', ({ message }) => fail(`failed: ${message}`));
    request.end();
    return undefined;
  }
}

const tunnels = new Map<string, Agent>();

/** Options for `request` of node:http and node:https to a URL that a user has named; `agent` is used without a proxy. */
export function routeTo(
  url: URL,
  given: OutgoingHttpHeaders,
  agent: Agent | false,
): Pick<RequestOptions, 'agent' | 'headers' | 'hostname' | 'path' | 'port'> {
  const headers = { ...given, ...ON_BEHALF };
  const proxy = proxyFor(url);
  if (proxy === null) return { headers, agent };
  if (url.protocol === 'http:') {
    const all = { host: url.host, ...headers, ...authorizationOf(proxy) };
    return { ...addressOf(proxy), path: url.href, headers: all, agent };
  }
  const tunnel = tunnels.get(proxy.href) ?? new TunnelAgent(proxy);
  tunnels.set(proxy.href, tunnel);
  return { headers, agent: tunnel };
}
