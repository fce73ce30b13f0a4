/** The clients of an HTTP port that run on its machine, by their sockets or by the key that stands in for those. */
import type { IncomingMessage } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { type LocalPeer, ON_BEHALF } from '../../base/local-peer.js';
import { localPeerOf, type OwnerKey, saveOwnerKey } from '../system/socket-owners.js';

/** Headers by which proxies say that a request is another's. The owner of the socket is then only the proxy's. */
const FORWARDING = [
  ...['forwarded', 'via', 'x-forwarded-for', 'x-forwarded-host', 'x-forwarded-proto', 'x-real-ip'],
  ...Object.keys(ON_BEHALF),
];

const PROXY: LocalPeer = { uid: null, isOperator: false };
const HOLDER_OF_KEY: LocalPeer = { uid: null, isOperator: true };

export class LocalClients {
  private readonly peers = new WeakMap<Socket, LocalPeer | undefined>();
  private key: OwnerKey | null = null;

  /** The port listens. Throws the errors of the file system. */
  open(address: AddressInfo): void {
    this.key = saveOwnerKey(address);
  }

  /** Looks a connection up at once: later, its client may have left its address to another process. */
  add(socket: Socket): void {
    if (!this.peers.has(socket)) this.peers.set(socket, localPeerOf(socket));
  }

  of({ socket, headers }: IncomingMessage): LocalPeer | undefined {
    const peer = this.peers.get(socket);
    if (peer === undefined) return undefined;
    if (FORWARDING.some((name) => headers[name] !== undefined)) return PROXY;
    return this.key?.isIn(headers) === true ? HOLDER_OF_KEY : peer;
  }

  close(): void {
    this.key?.remove();
  }
}
