/**
 * A network of namespaces on one machine: each host has its own address on a bridge. Packets between hosts, or from a
 * host to some ports, can be dropped silently, as by a broken switch. Needs root.
 */
import { spawnSync } from 'node:child_process';
import { hasProgram, missing } from '../platform/ha/server-process.js';

/** Starts the names of the namespaces, for machines that several people share. */
const PREFIX = process.env['METE_NETNS_PREFIX'] ?? '';

function tryRun(command: readonly string[]): string | null {
  const { status, stderr, error } = spawnSync(command[0]!, command.slice(1), { encoding: 'utf8' });
  return status === 0 ? null : (error?.message ?? stderr).trim();
}

function run(...command: string[]): void {
  const wrong = tryRun(command);
  if (wrong !== null) throw new Error(`${command.join(' ')}: ${wrong}`);
}

function whyNoNetwork(): string | false {
  if (process.getuid?.() !== 0) return missing('only root can make network namespaces');
  const lacking = ['ip', 'iptables'].find((name) => !hasProgram(name));
  if (lacking !== undefined) return missing(`there is no program ${lacking}`);
  const name = `${PREFIX}mete-try-${process.pid}`;
  const wrong = tryRun(['ip', 'netns', 'add', name]);
  if (wrong !== null) return missing(`no network namespace can be made: ${wrong}`);
  tryRun(['ip', 'netns', 'del', name]);
  return false;
}

/** The reason for `skip` if namespaces are unavailable; false if they work. CI requires them. */
export const NO_NETWORK = whyNoNetwork();

export interface Host {
  readonly name: string;
  readonly address: string;
  /** The command prefix that starts a program on this host. */
  readonly through: readonly string[];
  /** Drops all packets between this host and these addresses (default: all), until `heal`. */
  cutFrom(addresses: readonly string[]): void;
  /** Drops all packets to and from those TCP ports of an address. */
  cutFromPorts(address: string, ports: readonly number[]): void;
  heal(): void;
}

export interface Network {
  /** The host of the tests and the servers that they start. */
  readonly address: string;
  host(name: string): Host;
  close(): void;
}

/**
 * Creates a bridge with a subnet that no other network of these tests has. With a given subnet (`10.1.2`) the hosts
 * have its first addresses and are unreachable from the machine itself, which may already use them.
 */
export function openNetwork(given?: string): Network {
  const mark = process.pid % 60_000;
  const bridge = `mete${mark}`;
  const subnet = given ?? `10.${200 + Math.floor(mark / 256 / 8)}.${Math.floor(mark / 8) % 256}`;
  const first = given === undefined ? 2 : 1;
  const hosts: string[] = [];
  const cables: string[] = [];
  run('ip', 'link', 'add', bridge, 'type', 'bridge');
  if (given === undefined) run('ip', 'address', 'add', `${subnet}.1/24`, 'dev', bridge);
  run('ip', 'link', 'set', bridge, 'up');
  const host = (name: string): Host => {
    const namespace = `${PREFIX}${bridge}-${name}`;
    const number = hosts.push(namespace) - 1 + first;
    const [inside, outside] = [`mi${mark}n${number}`, `mo${mark}n${number}`];
    const address = `${subnet}.${number}`;
    const within = ['ip', 'netns', 'exec', namespace];
    run('ip', 'netns', 'add', namespace);
    run('ip', 'link', 'add', outside, 'type', 'veth', 'peer', 'name', inside, 'netns', namespace);
    cables.push(outside);
    run('ip', 'link', 'set', outside, 'master', bridge, 'up');
    run('ip', '-n', namespace, 'address', 'add', `${address}/24`, 'dev', inside);
    run('ip', '-n', namespace, 'link', 'set', inside, 'up');
    run('ip', '-n', namespace, 'link', 'set', 'lo', 'up');
    const drop = (chain: string, ...match: string[]): void =>
      run(...within, 'iptables', '-A', chain, ...match, '-j', 'DROP');
    return {
      name,
      address,
      through: within,
      cutFrom: (addresses) => {
        for (const other of addresses.length === 0 ? [`${subnet}.0/24`] : addresses) {
          drop('INPUT', '-s', other, '!', '-i', 'lo');
          drop('OUTPUT', '-d', other, '!', '-o', 'lo');
        }
      },
      cutFromPorts: (other, ports) => {
        for (const port of ports) {
          drop('INPUT', '-s', other, '-p', 'tcp', '--sport', String(port));
          drop('OUTPUT', '-d', other, '-p', 'tcp', '--dport', String(port));
        }
      },
      heal: () => run(...within, 'iptables', '-F'),
    };
  };
  return {
    address: `${subnet}.1`,
    host,
    close: () => {
      // The kernel removes those of a namespace only later, and the next network of this process has the same names.
      for (const cable of cables) tryRun(['ip', 'link', 'del', cable]);
      for (const namespace of hosts) tryRun(['ip', 'netns', 'del', namespace]);
      tryRun(['ip', 'link', 'del', bridge]);
    },
  };
}
