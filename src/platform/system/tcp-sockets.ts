/**
 * The TCP sockets of this machine's network, with their owners. The addon asks the kernel for one socket. Without the
 * addon, the whole table in /proc is read, which takes longer with each connection.
 */
import { isIPv4 } from 'node:net';
import { endianness } from 'node:os';
import { loadAddon, type NativeAddon } from '../../allocator/native/load-addon.js';
import { addressBytes, plainAddress } from '../../base/host-port.js';
import { readOrEmpty } from './files.js';

export interface SocketEnd {
  readonly address: string;
  readonly port: number;
}

export interface TcpSocket {
  readonly state: 'established' | 'listening' | 'other';
  /** The account that opened it; null if no process has it, as after its close. The kernel then shows uid 0. */
  readonly uid: number | null;
  /** The id of the cgroup (v2) of the process that opened it; 0: unknown. */
  readonly cgroupId: number;
}

/** The numbers of Linux's `TCP_ESTABLISHED` and `TCP_LISTEN`. */
const STATES: Readonly<Record<number, TcpSocket['state']>> = { 1: 'established', 10: 'listening' };

function socketOf(state: number, uid: number, inode: number, cgroupId = 0): TcpSocket {
  return { state: STATES[state] ?? 'other', uid: inode === 0 ? null : uid, cgroupId };
}

let addon: NativeAddon | null | undefined;
const facts = new Float64Array(4);

function askKernel(local: SocketEnd, remote: SocketEnd): TcpSocket | null {
  if (addon === undefined) {
    const loaded = loadAddon();
    addon = 'addon' in loaded ? loaded.addon : null;
  }
  const addresses = Buffer.from(`${local.address}\0${remote.address}\0`);
  if (addon?.findSocket(addresses, local.port, remote.port, facts) !== 0) return null;
  return socketOf(facts[0]!, facts[1]!, facts[2]!, facts[3]);
}

/** An address as /proc prints it: words of 32 bits in the byte order of the machine. */
function printEnd(address: string, port: number): string {
  const bytes = Buffer.from(addressBytes(address));
  const words = endianness() === 'LE' ? bytes.swap32() : bytes;
  return `${words.toString('hex')}:${port.toString(16).padStart(4, '0')}`.toUpperCase();
}

function findRow(table: string, ends: string): TcpSocket | null {
  const at = table.indexOf(`: ${ends} `);
  if (at < 0) return null;

  const [, , , state = '', , , , uid, , inode] = table.slice(at, table.indexOf('\n', at)).split(/ +/);
  return socketOf(parseInt(state, 16), Number(uid), Number(inode));
}

/** As `findTcpSocket`, by the tables of /proc. A socket of IPv6 may have a connection of IPv4, as those of Java do. */
export function findInTables(local: SocketEnd, remote: SocketEnd): TcpSocket | null {
  const isFour = isIPv4(local.address);
  const families = [
    ...(isFour ? [{ file: 'tcp', prefix: '', any: '0.0.0.0' }] : []),
    { file: 'tcp6', prefix: isFour ? '::ffff:' : '', any: '::' },
  ].map((family) => ({ ...family, table: readOrEmpty(`/proc/self/net/${family.file}`, 'latin1') }));

  const find = (ends: (prefix: string, any: string) => string): TcpSocket | null =>
    families.reduce<TcpSocket | null>(
      (found, { table, prefix, any }) => found ?? findRow(table, ends(prefix, any)),
      null,
    );
  const own = (prefix: string): string => printEnd(prefix + local.address, local.port);
  return (
    find((prefix) => `${own(prefix)} ${printEnd(prefix + remote.address, remote.port)}`) ??
    find((prefix, any) => `${own(prefix)} ${printEnd(any, 0)}`) ??
    find((_prefix, any) => `${printEnd(any, local.port)} ${printEnd(any, 0)}`)
  );
}

/** The socket with these ends, or else the one that listens on `local`; null if there is none, or no way to tell. */
export function findTcpSocket(local: SocketEnd, remote: SocketEnd): TcpSocket | null {
  const here = { address: plainAddress(local.address), port: local.port };
  const there = { address: plainAddress(remote.address), port: remote.port };
  return askKernel(here, there) ?? findInTables(here, there);
}

/** The account that listens on an address of this machine; null if none does, or the system cannot tell. */
export function listenerAt(local: SocketEnd): number | null {
  // No connection comes from port 0.
  const found = findTcpSocket(local, { address: local.address, port: 0 });
  return found?.state === 'listening' ? found.uid : null;
}
