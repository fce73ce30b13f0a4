/**
 * One ZooKeeper session with reconnects. Requests are queued while there is no connection. Reads are retried after a
 * connection loss; writes whose response was lost fail with UNREACHABLE, since they may have taken effect.
 *
 * The session ends when the servers report a session expiry, when authentication fails, or when there was no connection
 * and no response for the session timeout, by the monotonic clock of this machine. By then the servers have expired the
 * session, or will before they elect another master. A session that has ended does nothing more.
 */
import { printEnsembleUrl } from '../../base/ensemble-url.js';
import { type ErrorCode, invalid, MeteError } from '../../base/errors.js';
import { startInterval } from '../../base/long-timer.js';
import { atMost } from '../../base/wait.js';
import { Tls } from '../tls/tls.js';
import { ConnectFailures } from './connect-failures.js';
import type { CreateOptions, ZnodeStat, ZooKeeperOperation, SessionOptions } from './zookeeper-api.js';
import { type ClientState, createZooKeeperClient, type ZooKeeperClient } from './zookeeper-client.js';
import { ignoreCode, zookeeperCode, zookeeperError } from './zookeeper-errors.js';
import zookeeper from './zookeeper-package.js';

/** Maximum size of a request, in bytes; servers close the connection at slightly more. */
export const MAX_REQUEST_BYTES = 1000 * 1024;
/** Timeout for the servers to confirm a closed session. */
const CLOSE_MS = 1000;
const MAX_QUEUED_REQUESTS = 100_000;

interface Request {
  readonly what: string;
  readonly path: string;
  readonly isRead: boolean;
  readonly send: (done: (error: unknown, ...results: never[]) => void) => void;
  readonly resolve: (results: unknown[]) => void;
  readonly reject: (error: MeteError) => void;
}

/** Errors are MeteErrors: NOT_FOUND, ALREADY_EXISTS, WRONG_VERSION, FORBIDDEN, UNREACHABLE, SESSION_EXPIRED, … */
export class ZooKeeperSession {
  /** Resolves when the session ends: SESSION_EXPIRED, or FORBIDDEN if authentication failed. */
  readonly ended: Promise<MeteError>;
  private readonly client: ZooKeeperClient;
  /** Of znodes that everyone may read. */
  private readonly acls: zookeeper.ACL[];
  private readonly privateAcls: zookeeper.ACL[];
  private readonly ticker: NodeJS.Timeout;
  private readonly failures: ConnectFailures;
  private readonly listeners = new Set<(isConnected: boolean) => void>();
  private waiting: Request[] = [];
  /** Sent requests without a response. */
  private readonly sent = new Set<Request>();
  private phase: 'connecting' | 'connected' | 'closing' | 'ended' = 'connecting';
  private hasSession = false;
  private contactMs = -Infinity;
  private sentMs = -Infinity;
  private attemptMs = -Infinity;
  private end!: (error: MeteError) => void;
  private onClosed: (() => void) | null = null;

  constructor(private readonly options: SessionOptions) {
    const { url, timeoutMs } = options;
    const tls = url.isSecure === true ? (options.tls ?? new Tls({})) : null;
    this.ended = new Promise((resolve) => (this.end = resolve));
    this.failures = new ConnectFailures(options);
    this.client = createZooKeeperClient(url.servers, timeoutMs, (state) => this.onStateChange(state), tls);
    const { ACL, Id, Permission } = zookeeper;
    const anyone = new Id('world', 'anyone');
    if (url.credentials === null) this.acls = this.privateAcls = [new ACL(Permission.ALL, anyone)];
    else {
      const { user, password } = url.credentials;
      this.client.api.addAuthInfo('digest', Buffer.from(`${user}:${password}`));
      this.privateAcls = [new ACL(Permission.ALL, new Id('auth', ''))];
      this.acls = [...this.privateAcls, new ACL(Permission.READ, anyone)];
    }
    this.ticker = startInterval(() => this.tick(), Math.min(1000, Math.max(20, timeoutMs / 12)));
    this.client.api.connect();
  }

  /** The negotiated session timeout. */
  get timeoutMs(): number {
    return this.client.api.getSessionTimeout();
  }

  /** The session id, once connected. */
  get id(): Buffer | null {
    return this.hasSession ? this.client.api.getSessionId() : null;
  }

  /** Calls the listener on every connect and disconnect. */
  onConnection(listener: (isConnected: boolean) => void): void {
    this.listeners.add(listener);
  }

  /** Returns the path of the new znode. With credentials, only their user can change it. */
  async create(path: string, data: Uint8Array, options: CreateOptions = {}): Promise<string> {
    checkSize(path, data.length);
    const { CreateMode } = zookeeper;
    const { ephemeral = false, sequential = false, isPrivate } = options;
    const mode = sequential
      ? ephemeral
        ? CreateMode.EPHEMERAL_SEQUENTIAL
        : CreateMode.PERSISTENT_SEQUENTIAL
      : ephemeral
        ? CreateMode.EPHEMERAL
        : CreateMode.PERSISTENT;
    const { api } = this.client;
    const [made] = await this.submit('create', path, false, (done) =>
      api.create(path, Buffer.from(data), this.aclsFor(isPrivate), mode, done as never),
    );
    return made as string;
  }

  private aclsFor(isPrivate = false): zookeeper.ACL[] {
    return isPrivate ? this.privateAcls : this.acls;
  }

  /** Makes znodes private, except if the first one is private already. Without credentials nothing is private. */
  async hide(paths: readonly string[]): Promise<void> {
    const { api } = this.client;
    if (this.acls === this.privateAcls || paths.length === 0) return;
    const [found] = await this.submit('read the ACL of', paths[0]!, true, (done) =>
      api.getACL(paths[0]!, done as never),
    );
    if (!(found as zookeeper.ACL[]).some(({ id }) => id.scheme === 'world')) return;
    const set = (path: string): Promise<unknown> =>
      this.submit('set the ACL of', path, false, (done) => api.setACL(path, this.privateAcls, -1, done as never)).catch(
        (error: unknown) => ignoreCode(error, 'NOT_FOUND'),
      );
    await Promise.all(paths.slice(1).map(set));
    await set(paths[0]!); // last, so that it is repeated if this process ends before
  }

  /** Creates the missing znodes of a path, without data. */
  async ensurePath(path: string): Promise<void> {
    const parts = path.split('/').slice(1);
    const paths = parts.map((_, index) => `/${parts.slice(0, index + 1).join('/')}`);
    let known = paths.length;
    // Starts at the end of the path: an existing path may not permit creating anything.
    while (known > 0 && (await this.exists(paths[known - 1]!)) === null) known--;
    for (const missing of paths.slice(known)) {
      await this.create(missing, new Uint8Array()).catch((error: unknown) => ignoreCode(error, 'ALREADY_EXISTS'));
    }
  }

  /** Null if there is no such znode. */
  async read(path: string): Promise<{ data: Buffer; stat: ZnodeStat } | null> {
    try {
      const { api } = this.client;
      const [data, stat] = await this.submit('read', path, true, (done) => api.getData(path, done as never));
      return { data: (data as Buffer | undefined) ?? Buffer.alloc(0), stat: statOf(stat) };
    } catch (error) {
      return ignoreCode(error, 'NOT_FOUND');
    }
  }

  /** Null if the znode does not exist. `changed` is called once, when it is created, changed or removed. */
  async exists(path: string, changed?: () => void): Promise<ZnodeStat | null> {
    const { api } = this.client;
    const [stat] = await this.submit('look for', path, true, (done) =>
      changed === undefined ? api.exists(path, done as never) : api.exists(path, changed, done as never),
    );
    return stat === null ? null : statOf(stat);
  }

  /**
   * Names of the children, unordered; null if the znode does not exist. `changed` is called once, when children are
   * added or removed.
   */
  async children(path: string, changed?: () => void): Promise<string[] | null> {
    const { api } = this.client;
    try {
      const [names] = await this.submit('list', path, true, (done) =>
        changed === undefined ? api.getChildren(path, done as never) : api.getChildren(path, changed, done as never),
      );
      return names as string[];
    } catch (error) {
      return ignoreCode(error, 'NOT_FOUND');
    }
  }

  /** Returns the new version. `version` -1: any version. */
  async write(path: string, data: Uint8Array, version: number): Promise<number> {
    checkSize(path, data.length);
    const [stat] = await this.submit('write', path, false, (done) =>
      this.client.api.setData(path, Buffer.from(data), version, done as never),
    );
    return statOf(stat).version;
  }

  async remove(path: string, version: number): Promise<void> {
    await this.submit('remove', path, false, (done) => this.client.api.remove(path, version, done as never));
  }

  /** Applies all operations atomically, in order. */
  async transact(operations: readonly ZooKeeperOperation[]): Promise<void> {
    const paths = operations.map(({ path }) => path).join(' ');
    const sizes = operations.map((one) => one.path.length + 64 + ('data' in one ? one.data.length : 0));
    const bytes = sizes.reduce((sum, size) => sum + size, 0);
    checkSize(paths, bytes);
    await this.submit('do a transaction on', paths, false, (done) => {
      const transaction = this.client.api.transaction();
      for (const operation of operations) this.add(transaction, operation);
      transaction.commit(done as never);
    });
  }

  private add(transaction: zookeeper.Transaction, operation: ZooKeeperOperation): void {
    const { type, path } = operation;
    if (type === 'create') {
      const acls = this.aclsFor(operation.isPrivate);
      transaction.create(path, Buffer.from(operation.data), acls, zookeeper.CreateMode.PERSISTENT);
      return;
    }
    if (type === 'set') transaction.setData(path, Buffer.from(operation.data), operation.version);
    else transaction.check(path, operation.version);
    this.client.setVersion(transaction, operation.version);
  }

  /** Closes the session, which removes its ephemeral znodes. */
  async close(): Promise<void> {
    if (this.phase === 'connected') {
      this.phase = 'closing';
      const closed = new Promise<void>((resolve) => (this.onClosed = resolve));
      this.client.api.close();
      await atMost(CLOSE_MS, closed);
    }
    this.finish('SESSION_EXPIRED', 'the session was closed', 'open a new session');
  }

  private onStateChange(state: ClientState): void {
    if (this.phase === 'ended') return;
    if (state === 'connected') return this.connected();
    if (state === 'expired') return this.finish('SESSION_EXPIRED', 'the session has expired', AGAIN);
    if (state === 'authentication failed') {
      return this.finish('FORBIDDEN', 'authentication failed', 'check user and password in the URL');
    }
    if (state === 'connecting') {
      this.attemptMs = performance.now();
      return;
    }
    // The library never completes requests of a lost connection.
    for (const request of [...this.sent]) this.answered(request, -Infinity, LOSS, []);
    if (this.phase === 'closing') return this.onClosed?.();
    const wasConnected = this.phase === 'connected';
    this.phase = 'connecting';
    if (wasConnected) {
      const servers = printEnsembleUrl(this.options.url);
      this.options.log?.('warn', 'disconnected from ZooKeeper, reconnecting', { servers });
      this.notifyListeners(false);
    } else this.failures.failed(this.client.lastFailure());
    this.checkExpiry();
  }

  private connected(): void {
    const { log, timeoutMs } = this.options;
    if (!this.hasSession && this.timeoutMs !== timeoutMs) {
      log?.('warn', 'ZooKeeper changed the session timeout', { askedMs: timeoutMs, givenMs: this.timeoutMs });
    }
    this.phase = 'connected';
    this.hasSession = true;
    this.failures.connected();
    // The session was requested after the connection attempt began.
    this.contactMs = Math.max(this.contactMs, this.attemptMs);
    const { waiting } = this;
    this.waiting = [];
    // The library has queued credentials and watches already, so they are sent first.
    for (const request of waiting) this.send(request);
    this.notifyListeners(true);
  }

  private notifyListeners(isConnected: boolean): void {
    for (const listener of [...this.listeners]) listener(isConnected);
  }

  /** Sends keep-alives, drops silent connections, and ends the session when it has expired. */
  private tick(): void {
    const nowMs = performance.now();
    const { timeoutMs } = this;
    const silenceLimitMs = this.phase === 'connected' ? (timeoutMs * 2) / 3 : timeoutMs / 3;
    if (nowMs - this.client.lastReceivedMs() > silenceLimitMs) this.client.dropConnection();
    else if (this.phase === 'connected' && nowMs - this.sentMs > timeoutMs / 4) {
      this.exists('/').catch(() => undefined);
    }
    this.checkExpiry();
  }

  private checkExpiry(): void {
    if (!this.hasSession || this.phase !== 'connecting') return;
    const silentMs = performance.now() - this.contactMs;
    if (silentMs < this.timeoutMs) return;
    this.finish('SESSION_EXPIRED', `expired: no server has responded for ${Math.round(silentMs)} ms`, AGAIN);
  }

  private finish(code: ErrorCode, reason: string, hint: string): void {
    if (this.phase === 'ended') return;
    this.phase = 'ended';
    clearInterval(this.ticker);
    this.client.abandon();
    const error = new MeteError(code, { field: 'ZooKeeper', value: printEnsembleUrl(this.options.url), reason, hint });
    this.last = error;
    const open = [...this.sent, ...this.waiting];
    this.sent.clear();
    this.waiting = [];
    for (const request of open) request.reject(error);
    this.notifyListeners(false);
    this.end(error);
  }

  private last: MeteError | null = null;

  private submit(what: string, path: string, isRead: boolean, send: Request['send']): Promise<unknown[]> {
    return new Promise((resolve, reject) => {
      const request = { what, path, isRead, send, resolve, reject };
      if (this.last !== null) reject(this.last);
      else if (this.phase === 'connected') this.send(request);
      else if (this.waiting.length < MAX_QUEUED_REQUESTS) this.waiting.push(request);
      else reject(zookeeperError(request.what, request.path, zookeeper.Exception.CONNECTION_LOSS));
    });
  }

  private send(request: Request): void {
    const sentMs = performance.now();
    this.sentMs = sentMs;
    this.sent.add(request);
    try {
      request.send((error, ...results) => this.answered(request, sentMs, error, results));
    } catch (cause) {
      this.sent.delete(request);
      request.reject(invalid('path of a znode', request.path, (cause as Error).message, 'use a valid path', cause));
    }
  }

  private answered(request: Request, sentMs: number, error: unknown, results: unknown[]): void {
    if (!this.sent.delete(request)) return;
    const code = error === null || error === undefined ? 0 : zookeeperCode(error);
    if (code === zookeeper.Exception.CONNECTION_LOSS) {
      if (request.isRead && this.last === null && this.phase !== 'closing') this.waiting.push(request);
      else request.reject(this.last ?? zookeeperError(request.what, request.path, code));
      return;
    }
    if (code === zookeeper.Exception.SESSION_EXPIRED) {
      this.finish('SESSION_EXPIRED', 'the session has expired', AGAIN);
      request.reject(this.last!);
      return;
    }
    if (sentMs > this.contactMs) this.contactMs = sentMs;
    if (code === 0) request.resolve(results);
    else request.reject(zookeeperError(request.what, request.path, code));
  }
}

const LOSS = { getCode: () => zookeeper.Exception.CONNECTION_LOSS };
const AGAIN = 'open a new session when the servers are reachable';

function statOf(stat: unknown): ZnodeStat {
  const { version, ephemeralOwner: owner } = stat as zookeeper.Stat;
  return { version, owner: owner.every((byte) => byte === 0) ? null : owner };
}

function checkSize(path: string, bytes: number): void {
  if (bytes <= MAX_REQUEST_BYTES) return;
  const reason = `${bytes} bytes exceed the limit of a ZooKeeper request (${MAX_REQUEST_BYTES})`;
  throw new MeteError('LIMIT_EXCEEDED', { field: 'znode', value: path, reason, hint: 'split it' });
}
