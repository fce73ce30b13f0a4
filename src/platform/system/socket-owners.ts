/**
 * Both ends of a connection within one machine know each other by the owners of their sockets. Where the system cannot
 * tell owners, a server saves a key that only its user can read, and commands present that.
 */
import { randomBytes, timingSafeEqual } from 'node:crypto';
import { mkdirSync, rmSync } from 'node:fs';
import type { ClientRequest } from 'node:http';
import type { Socket } from 'node:net';
import { hostname } from 'node:os';
import { dirname, join } from 'node:path';
import type { LocalPeer } from '../../base/local-peer.js';
import { orElse } from '../../base/or-else.js';
import { replaceFile } from '../../base/replace-file.js';
import { isCgroupOfContainer } from './container-cgroups.js';
import { makeOpenDirectory, readOrEmpty } from './files.js';
import { isLocalConnection, isOwnAddress } from './own-addresses.js';
import { stateDirectory } from './state-directory.js';
import { findTcpSocket, listenerAt, type SocketEnd, type TcpSocket } from './tcp-sockets.js';

const KEY_HEADER = 'mete-owner-key';
const KEY_BYTES = 24;

/** The code of the error for a server of another account. */
export const FOREIGN_LISTENER = 'ERR_METE_FOREIGN_LISTENER';

export const TRUST_VARIABLE = 'METE_TRUST_LISTENER';

const isTrusted = (uid: number): boolean => uid === 0 || uid === process.getuid?.();

function farEndOf({ remoteAddress = '', remotePort = 0 }: Socket): SocketEnd {
  return { address: remoteAddress, port: remotePort };
}

function farSocketOf(socket: Socket): TcpSocket | null {
  return findTcpSocket(farEndOf(socket), { address: socket.localAddress ?? '', port: socket.localPort ?? 0 });
}

/**
 * The client of a connection that was just accepted; undefined if it runs on another machine. A client can close its
 * socket and leave its request behind, so only an established socket has an owner.
 */
export function localPeerOf(socket: Socket): LocalPeer | undefined {
  if (socket.remoteAddress === undefined || !isLocalConnection(socket)) return undefined;

  const far = farSocketOf(socket);
  if (far?.state !== 'established' || far.uid === null) return { uid: null, isOperator: false };
  return { uid: far.uid, isOperator: isTrusted(far.uid) && !isCgroupOfContainer(far.cgroupId) };
}

/** The account of the server at the other end; null if that is elsewhere. Until it is accepted, a socket has no owner. */
function serverOf(socket: Socket): number | null {
  return isLocalConnection(socket) ? (farSocketOf(socket)?.uid ?? listenerAt(farEndOf(socket))) : null;
}

/** Whether a client checks the account of a server on its machine; a function also accepts further accounts. */
export type ListenerCheck = boolean | ((uid: number) => boolean);

/**
 * Ends a request before it is sent, if its server runs on this machine under another account than this one, root, or
 * the one that has run sudo. Any account can listen on a free port, and would get the user's data or give orders to an
 * agent.
 */
export function refuseForeignListener(request: ClientRequest, accepts: ListenerCheck = commandsCheckListener()): void {
  if (accepts === false) return;

  const check = (socket: Socket): void => {
    const uid = serverOf(socket);
    if (uid === null || isTrusted(uid) || String(uid) === process.env['SUDO_UID']) return;
    if (accepts !== true && accepts(uid)) return;

    const message = `its port belongs to another account of this machine (uid ${uid})`;
    socket.destroy(Object.assign(new Error(message), { code: FOREIGN_LISTENER }));
  };
  // Node writes the request in a listener for `connect` that it adds after the event `socket`.
  request.once('socket', (socket) => {
    if (socket.connecting) socket.once('connect', () => check(socket));
  });
}

/** Root is an operator of every master on its machine. With the variable, a user accepts the master of anyone. */
function commandsCheckListener(): boolean {
  return process.getuid?.() !== 0 && !['true', '1'].includes(process.env[TRUST_VARIABLE] ?? '');
}

function keyPath(port: number | string): string {
  return join(stateDirectory(process.env), 'owner-keys', `${hostname()}-${port}`);
}

export interface OwnerKey {
  isIn(headers: Readonly<Record<string, unknown>>): boolean;
  remove(): void;
}

/**
 * Saves a new key for a listener whose clients the system cannot tell; null if it can. A key is valid only while its
 * server runs, so an account that takes the port later learns nothing of use.
 */
export function saveOwnerKey(listener: SocketEnd): OwnerKey | null {
  if (listenerAt(listener) !== null) return null;

  const key = Buffer.from(randomBytes(KEY_BYTES).toString('base64url'));
  const path = keyPath(listener.port);
  makeOpenDirectory(stateDirectory(process.env));
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  replaceFile(path, key, { survives: 'process-crash', mode: 0o600 });
  return {
    isIn({ [KEY_HEADER]: given }) {
      const bytes = Buffer.from(typeof given === 'string' ? given : '');
      return bytes.length === key.length && timingSafeEqual(bytes, key);
    },
    remove: () => rmSync(path, { force: true }),
  };
}

/** The header with the key that a server on this machine has saved for this user; empty if it has saved none. */
export function ownerKeyFor(url: string | URL): Record<string, string> {
  const { hostname: host, port } = new URL(url);
  const key = orElse(() => readOrEmpty(keyPath(port), 'latin1'), '');
  const isHere = (): boolean => host === hostname().toLowerCase() || isOwnAddress(host.replace(/^\[|\]$/g, ''));
  return key !== '' && isHere() ? { [KEY_HEADER]: key } : {};
}
