/**
 * Configuration of load balancers for services (docs/operate/load-balancers.md). It contains only checked names, IP
 * addresses and numbers, so no text of a user or an agent can add directives.
 */
import { isIP } from 'node:net';
import { ownValue } from '../../../../base/fields.js';
import { hostPort } from '../../../../base/host-port.js';
import type { ListedService } from '../../../../protocol/job-responses.js';

export const BALANCERS = ['nginx', 'haproxy', 'traefik'] as const;
export type Balancer = (typeof BALANCERS)[number];

/** The instances behind one port of a service. */
interface Backend {
  /** `web.http.mete`. nginx prefers it to a host of the same name; the suffix keeps jobs from posing as hosts. */
  readonly name: string;
  readonly servers: readonly { readonly name: string; readonly address: string }[];
}

/** IP addresses by hostname. Instances on other hosts are left out. */
export type Addresses = ReadonlyMap<string, string>;

const BACKEND = /^(?:[A-Za-z0-9][\w-]*\.){2}mete$/;

/** Without a zone, which may be any text. */
function isAddress(ip: string, port: number | undefined): port is number {
  return isIP(ip) !== 0 && !ip.includes('%') && Number.isInteger(port) && port! > 0 && port! < 65_536;
}

/** An update may change the names of the ports; old instances then keep theirs. */
export function portNamesOf({ ports, instances }: ListedService): string[] {
  return [...new Set([...ports, ...instances.flatMap((instance) => Object.keys(instance.ports))])];
}

function backendsOf(service: ListedService, addresses: Addresses): Backend[] {
  return portNamesOf(service).map((portName) => ({
    name: `${service.name}.${portName}.mete`,
    servers: service.instances.flatMap(({ index, hostname, ports }) => {
      const ip = addresses.get(hostname) ?? '';
      const port = ownValue(ports, portName);
      return isAddress(ip, port) ? [{ name: `${service.name}.${Number(index)}`, address: hostPort(ip, port) }] : [];
    }),
  }));
}

/** nginx rejects an upstream without servers; with one that is down it responds with 502. */
function nginxLines({ name, servers }: Backend): string[] {
  const addresses = servers.length === 0 ? ['127.0.0.1:1 down'] : servers.map(({ address }) => address);
  return ['', `upstream ${name} {`, ...addresses.map((address) => `    server ${address};`), '}'];
}

function haproxyLines({ name, servers }: Backend): string[] {
  return ['', `backend ${name}`, ...servers.map((server) => `    server ${server.name} ${server.address}`)];
}

function traefikLines({ name, servers }: Backend): string[] {
  return [
    `    ${name}:`,
    '      loadBalancer:',
    `        servers:${servers.length === 0 ? ' []' : ''}`,
    ...servers.map(({ address }) => `          - url: "http://${address}"`),
  ];
}

const FORMATS: Readonly<Record<Balancer, (backends: readonly Backend[]) => string[]>> = {
  nginx: (backends) => backends.flatMap(nginxLines),
  haproxy: (backends) => backends.flatMap(haproxyLines),
  // Traefik rejects empty sections.
  traefik: (backends) => (backends.length === 0 ? [] : ['http:', '  services:', ...backends.flatMap(traefikLines)]),
};

/** `services`: the oldest first. nginx ignores the case of names and rejects duplicates, so the oldest one wins. */
export function balancerConfiguration(
  balancer: Balancer,
  services: readonly ListedService[],
  addresses: Addresses,
  warn: (text: string) => void,
): string {
  const backends = new Map<string, Backend>();
  for (const backend of services.flatMap((service) => backendsOf(service, addresses))) {
    const key = balancer === 'nginx' ? backend.name.toLowerCase() : backend.name;
    const other = backends.get(key);
    if (!BACKEND.test(backend.name)) warn(`${JSON.stringify(backend.name)} is left out: it is not a valid name`);
    else if (other !== undefined) warn(`${backend.name} is left out: nginx cannot tell it from ${other.name}`);
    else backends.set(key, backend);
  }
  const sorted = [...backends.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
  return ['# Written by mete services; changes are overwritten.', ...FORMATS[balancer](sorted)].join('\n');
}
