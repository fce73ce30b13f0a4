/**
 * Wraps node-zookeeper-client and works around its bugs:
 *
 * - It does not detect a silent server. `lastReceivedMs` lets the session detect it; `dropConnection` reconnects.
 * - It prepends half a packet of a lost connection to the data of the next one. The buffer is cleared.
 * - It sends queued requests before the credentials after a reconnect, or never completes them. They fail with a
 *   connection loss.
 * - It creates no error for unknown codes (such as QUOTAEXCEEDED), so the request never completes. Errors of any code
 *   are added.
 * - It throws an uncaught exception for a packet that it cannot parse. The connection is dropped.
 * - It treats version 0 in a transaction as 'any version'. The version is set afterwards.
 * - It has no TLS. Its `connect` is replaced.
 * - It cuts IPv6 addresses at the first colon. The parsed servers are passed in.
 */
import { isIP, type Socket } from 'node:net';
import { connect } from 'node:tls';
import { timerMs } from '../../base/duration.js';
import type { EnsembleServer } from '../../base/ensemble-url.js';
import { startTimer } from '../../base/long-timer.js';
import { explainTls } from '../tls/tls-errors.js';
import { clientOptions, type TlsIdentity } from '../tls/tls.js';
import zookeeper from './zookeeper-package.js';

/** The parts of the library that are not in its types. */
interface Manager {
  state: number;
  socket?: Socket;
  servers: { readonly host: string; readonly port: number }[];
  pendingBuffer: Buffer | null;
  readonly packetQueue: { shift(): { callback?: (error: unknown) => void } | undefined };
  readonly connectTimeout: number;
  connectTimeoutHandler: NodeJS.Timeout | null;
  findNextServer(callback: (server: EnsembleServer) => void): void;
  setState(state: number): void;
  onSocketConnectTimeout(): void;
  onSocketDrain(): void;
  onSocketError(error: Error): void;
  connect(): void;
  onSocketConnected(): void;
  onSocketData(data: Buffer): void;
  onSocketClosed(hasError: boolean): void;
  on(event: 'state', listener: (state: number) => void): void;
}

interface Versioned {
  version?: number;
}

interface Errors {
  create: (code: number, path?: string) => unknown;
}

/** The library creates all server errors with one function, which throws for unknown codes. */
function acceptAllCodes(): void {
  const errors = zookeeper.Exception as unknown as Errors;
  const known = new Set<unknown>(Object.values(zookeeper.Exception));
  const { create } = errors;
  errors.create = (code, path) =>
    known.has(code) ? create(code, path) : Object.assign(new Error(`error ${code}`), { code, getCode: () => code });
}

acceptAllCodes();

const STATES = { DISCONNECTED: 0, CONNECTING: 1, CONNECTED: 2, EXPIRED: -3, AUTH_FAILED: -4 } as const;
/** Maximum delay after all servers have been tried. */
const SPIN_MS = 500;

const NO_RESPONSE = 'no response: check the address and the firewall';

export type ClientState = 'connecting' | 'connected' | 'disconnected' | 'expired' | 'authentication failed';

export interface ZooKeeperClient {
  readonly api: zookeeper.Client;
  /** Time of the last received byte or connection attempt, by `performance.now()`. */
  lastReceivedMs(): number;
  /** Why the last connection failed. */
  lastFailure(): string;
  /** Closes the connection; the library connects to another server. */
  dropConnection(): void;
  /** Closes everything at once; the session expires on the servers. */
  abandon(): void;
  /** Sets the version of the last operation of a transaction. */
  setVersion(transaction: zookeeper.Transaction, version: number): void;
}

/** The library calls `onState` synchronously, before it continues. `tls`: null for clear text. */
export function createZooKeeperClient(
  servers: readonly EnsembleServer[],
  timeoutMs: number,
  onState: (state: ClientState) => void,
  tls: TlsIdentity | null,
): ZooKeeperClient {
  const names = servers.map((_, index) => `server${index}`).join(',');
  const api = zookeeper.createClient(names, { sessionTimeout: timerMs(timeoutMs), spinDelay: SPIN_MS, retries: 0 });
  const manager = (api as unknown as { connectionManager: Manager }).connectionManager;
  manager.servers = shuffled(servers);
  if (tls !== null) manager.connect = () => connectWithTls(manager, tls);
  const lastReceived = { atMs: performance.now() };
  const drop = (): void => {
    lastReceived.atMs = performance.now();
    manager.socket?.destroy();
  };
  let failure = NO_RESPONSE;
  const onSocketError = manager.onSocketError.bind(manager);
  manager.onSocketError = (error) => {
    failure = explainTls(error, 'server')?.reason ?? error.message;
    onSocketError(error);
  };
  const readData = manager.onSocketData.bind(manager);
  manager.onSocketData = (data) => {
    lastReceived.atMs = performance.now();
    try {
      readData(data);
    } catch {
      drop();
    }
  };
  manager.on('state', (state) => {
    if (state === STATES.CONNECTING) {
      lastReceived.atMs = performance.now();
      failure = NO_RESPONSE;
      onState('connecting');
    } else if (state === STATES.CONNECTED) onState('connected');
    else if (state === STATES.EXPIRED) onState('expired');
    else if (state === STATES.AUTH_FAILED) onState('authentication failed');
    else if (state === STATES.DISCONNECTED) {
      manager.pendingBuffer = null;
      failUnsent(manager);
      onState('disconnected');
    }
  });
  return {
    api,
    lastReceivedMs: () => lastReceived.atMs,
    lastFailure: () => failure,
    dropConnection: drop,
    abandon: () => abandon(manager),
    setVersion(transaction, version) {
      const operations = (transaction as unknown as { ops: Versioned[] }).ops;
      operations.at(-1)!.version = version;
    },
  };
}

/** The library's `connect`, with TLS. */
function connectWithTls(manager: Manager, tls: TlsIdentity): void {
  manager.setState(STATES.CONNECTING);
  manager.findNextServer(({ host, port }) => {
    const servername = isIP(host) === 0 ? { servername: host } : {};
    const socket = connect({ host, port, ...servername, ...clientOptions(tls) });
    manager.socket = socket;
    manager.connectTimeoutHandler = startTimer(() => manager.onSocketConnectTimeout(), manager.connectTimeout);
    socket.setNoDelay();
    socket.on('secureConnect', () => manager.onSocketConnected());
    socket.on('data', (data: Buffer) => manager.onSocketData(data));
    socket.on('drain', () => manager.onSocketDrain());
    socket.on('close', (hasError: boolean) => manager.onSocketClosed(hasError));
    socket.on('error', (error: Error) => manager.onSocketError(error));
  });
}

function failUnsent(manager: Manager): void {
  const lost = { getCode: () => zookeeper.Exception.CONNECTION_LOSS };
  for (let packet = manager.packetQueue.shift(); packet !== undefined; packet = manager.packetQueue.shift()) {
    packet.callback?.(lost);
  }
}

/** Disables everything that the library has still scheduled. */
function abandon(manager: Manager): void {
  const nothing = (): void => undefined;
  manager.findNextServer = nothing;
  manager.connect = nothing;
  manager.onSocketConnected = () => void manager.socket?.destroy();
  manager.onSocketData = nothing;
  manager.onSocketClosed = nothing;
  manager.socket?.removeAllListeners('data').destroy();
  // It would keep the process alive.
  if (manager.connectTimeoutHandler !== null) clearTimeout(manager.connectTimeoutHandler);
  failUnsent(manager);
}

function shuffled<T>(items: readonly T[]): T[] {
  return items
    .map((item) => ({ item, order: Math.random() }))
    .sort((a, b) => a.order - b.order)
    .map(({ item }) => item);
}
