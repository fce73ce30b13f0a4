/** What sessions with ZooKeeper offer: requests, their options and results. */
import type { LogFunction } from '../../base/core.js';
import type { EnsembleUrl } from '../../base/ensemble-url.js';
import type { MeteError } from '../../base/errors.js';
import type { TlsIdentity } from '../tls/tls.js';

export interface ZooKeeperOptions {
  readonly url: EnsembleUrl;
  /** Requested session timeout; the servers may grant another (`session.timeoutMs`). */
  readonly timeoutMs: number;
  readonly log?: LogFunction;
  readonly tls?: TlsIdentity | null;
}

/** Metadata of a znode. */
export interface ZnodeStat {
  readonly version: number;
  readonly childCount: number;
  /** Session that owns the ephemeral znode; null: persistent. */
  readonly owner: Buffer | null;
}

export type ZooKeeperOperation =
  | { readonly type: 'create'; readonly path: string; readonly data: Uint8Array; readonly isPrivate?: boolean }
  | { readonly type: 'set'; readonly path: string; readonly data: Uint8Array; readonly version: number }
  | { readonly type: 'remove'; readonly path: string; readonly version: number }
  /** Checks that the znode exists and has this version; -1: any version. */
  | { readonly type: 'check'; readonly path: string; readonly version: number };

export interface CreateOptions {
  /** Ephemeral: removed when the session ends. */
  readonly ephemeral?: boolean;
  /** Sequential: ZooKeeper appends an increasing ten-digit number. */
  readonly sequential?: boolean;
  /** With credentials, only their user can read the znode; otherwise everyone can. */
  readonly isPrivate?: boolean;
}

/** Errors are MeteErrors: NOT_FOUND, ALREADY_EXISTS, WRONG_VERSION, FORBIDDEN, UNREACHABLE, SESSION_EXPIRED, … */
export interface ZooKeeperSession {
  /** The negotiated session timeout. */
  readonly timeoutMs: number;
  readonly isConnected: boolean;
  /** The session id, once connected. */
  readonly id: Buffer | null;
  /** Resolves when the session ends: SESSION_EXPIRED, or FORBIDDEN if authentication failed. */
  readonly ended: Promise<MeteError>;
  /** Send time of the last request that got a response, by `performance.now()`; -Infinity: none yet. */
  lastContactMs(): number;
  /** Calls the listener on every connect and disconnect. Returns a function that removes it. */
  onConnection(listener: (isConnected: boolean) => void): () => void;
  /** Returns the path of the new znode. With credentials, only their user can change it. */
  create(path: string, data: Uint8Array, options?: CreateOptions): Promise<string>;
  /** Creates the missing znodes of a path, without data. */
  ensurePath(path: string): Promise<void>;
  /** Makes znodes private, except if the first one is private already. Without credentials nothing is private. */
  hide(paths: readonly string[]): Promise<void>;
  /** Null if there is no such znode. */
  read(path: string): Promise<{ readonly data: Buffer; readonly stat: ZnodeStat } | null>;
  /** Null if the znode does not exist. `changed` is called once, when it is created, changed or removed. */
  exists(path: string, changed?: () => void): Promise<ZnodeStat | null>;
  /**
   * Names of the children, unordered; null if the znode does not exist. `changed` is called once, when children are
   * added or removed.
   */
  children(path: string, changed?: () => void): Promise<string[] | null>;
  /** Returns the new version. `version` -1: any version. */
  write(path: string, data: Uint8Array, version: number): Promise<number>;
  remove(path: string, version: number): Promise<void>;
  /** Applies all operations atomically, in order. */
  transact(operations: readonly ZooKeeperOperation[]): Promise<void>;
  /** Closes the session, which removes its ephemeral znodes. */
  close(): Promise<void>;
}
