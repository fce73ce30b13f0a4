/**
 * The registry in a shared store of small cells (ZooKeeper, etcd), as a replicated log with snapshots:
 *
 *     head                 version, writer, location of the snapshot; every write replaces it by compare-and-swap
 *     log-VERSION-PART     the changes of one write; written in the same transaction as the head of its version
 *     snap-VERSION-ID-PART the whole state at VERSION; unused until a head refers to it
 *
 * So a write costs what it changes, however large the registry is, and is atomic. When the log is as large as the
 * snapshot, a new snapshot is written, the head switches to it, and unreferenced cells are removed. A crash leaves the
 * old or the new snapshot, and cells that the next writer removes.
 *
 * Many small writes make a log of many cells long before it is large. Then the latest values of the keys that they have
 * changed are appended to the snapshot, as further parts. A writer appends only to a snapshot of its own, so that a
 * former leader cannot overwrite the parts of the current one.
 *
 * A write that exceeds a transaction stores its later parts first, each with a head of the old version. So only the
 * current writer can store them, and no reader uses them before part 0 and the new head exist.
 *
 * If the response to a write is lost, the write is sent again. It can succeed only once, because its head can replace
 * the old one only once; a head with this writer's id and the version proves that it succeeded. If the store is full,
 * the write is retried until there is space.
 */
import { randomUUID } from 'node:crypto';
import type { LogFunction } from '../../base/core.js';
import { errorMessage, MeteError } from '../../base/errors.js';
import {
  applyWrites,
  type RegistryBackend,
  type RegistryEntry,
  type RegistryImage,
  type RegistryWrite,
} from '../../base/registry-backend.js';
import { sleep } from '../../base/wait.js';
import { conflict } from '../../protocol/stored/registry-conflict.js';
import { decodeWrites, encodeWrites, joinParts, splitParts } from './registry-cells.js';
import { corruptionError, parseHead, type RegistryHead, REGISTRY_LAYOUT } from './registry-head.js';

/**
 * A store of cells by name. Each call is one attempt. Errors are MeteErrors: UNREACHABLE if the call may have taken
 * effect, LIMIT_EXCEEDED if the store is full and it has not. Both can be retried.
 */
export interface CellStore {
  /** Name for error messages. */
  readonly location: string;
  /** Null if there is no head. Reads are linearizable: they include every acknowledged write. */
  readHead(): Promise<StoredHead | null>;
  /**
   * One transaction: replaces the head, if it has this token (null: if there is no head), and creates the cells.
   * Returns the new token. Rejects with REGISTRY_CONFLICT if the head has changed.
   */
  exchange(token: number | null, head: Uint8Array, cells: readonly Cell[]): Promise<number>;
  read(name: string): Promise<Uint8Array | null>;
  /** Creates or replaces a cell. */
  write(name: string, data: Uint8Array): Promise<void>;
  /** Names of all cells but the head. */
  list(): Promise<readonly string[]>;
  remove(names: readonly string[]): Promise<void>;
  /** Called after removals: compacts the history of former cells, if the store keeps one. */
  compactHistory?(): Promise<void>;
  /** The size of a registry for which the store has room. */
  capacityBytes?(): Promise<number>;
  /** Called while the store is full: frees the space of former cells. */
  reclaim?(): Promise<void>;
  close(): Promise<void>;
}

interface StoredHead {
  readonly data: Uint8Array;
  readonly token: number;
}

export type Cell = readonly [name: string, data: Uint8Array];

/** Steps of a write; tests kill the process at each. */
export const LOG_STEPS = [
  'exchanging',
  'exchanged',
  'snapping',
  'snapped-part',
  'snapped',
  'turned',
  'removing',
  'removed',
] as const;
export type LogStep = (typeof LOG_STEPS)[number];

export interface LogRegistryOptions {
  /** Path of the cluster, absolute. */
  readonly path: string;
  /** Name for error messages; default: the path. */
  readonly location?: string;
  /** Reports failures of work in the background. Writes go on after those. */
  readonly log?: LogFunction;
  readonly reached?: (step: LogStep) => void;
  /** Minimum size of the log, in bytes and in writes, before a snapshot is written. */
  readonly compactAtBytes?: number;
  readonly compactAtWrites?: number;
}

/** Maximum size of a cell, and number of cells in one transaction. */
const PART_BYTES = 400 * 1024;
const STEP_PARTS = 2;
/** The first byte of a write has the number of its parts. */
const MAX_PARTS = 255;
const COMPACT_AT_BYTES = 4 * 1024 * 1024;
const COMPACT_AT_WRITES = 500;
/** Parts that are appended to a snapshot before it is written anew; a new leader reads each. */
const MAX_APPENDED_PARTS = 2000;
/** Cells that are read or removed concurrently. */
const AT_ONCE = 100;
const PAUSE_MS = 50;
/** Attempts to read a head that is older than a known one. */
const STALE_READS = 100;
/** Retry delay while the store is full: an operator has to free space. */
const FULL_PAUSE_MS = 500;

interface Known {
  readonly head: RegistryHead;
  readonly token: number;
}

type Snapshot = NonNullable<RegistryHead['snapshot']>;

interface Written {
  readonly snapshot: Snapshot;
  readonly bytes: number;
}

export class LogRegistry implements RegistryBackend {
  readonly location: string;
  private readonly writer = randomUUID();
  private readonly image = new Map<string, Uint8Array>();
  private known: Known | null = null;
  private isLoaded = false;
  private logBytes = 0;
  private snapshotBytes = 0;
  /** What this writer has appended to the snapshot. */
  private appended = { bytes: 0, parts: 0 };
  /** The version of the last change of each key that this writer has changed in the log. */
  private readonly changes = new Map<string, number>();
  private turn: Promise<unknown> = Promise.resolve();
  private compacting: Promise<void> | null = null;
  private isClosed = false;
  /** The last error of each call that is being retried. */
  private readonly retryErrors = new Map<symbol, MeteError>();
  /** The calls that have found the store full, and have not succeeded since. */
  private readonly blocked = new Set<symbol>();
  /** The last error of each step in the background. */
  private readonly warnings = new Map<string, string>();

  constructor(
    private readonly store: CellStore,
    private readonly options: Omit<LogRegistryOptions, 'path' | 'location'> = {},
  ) {
    this.location = store.location;
  }

  retryError(): MeteError | null {
    return [...this.retryErrors.values()].at(-1) ?? null;
  }

  isFull(): boolean {
    return this.blocked.size > 0;
  }

  async capacityBytes(): Promise<number | null> {
    const warn = this.warnOf('the capacity of the registry is unknown, so jobs may fill it');
    return (await this.store.capacityBytes?.().catch(warn)) ?? null;
  }

  load(): Promise<RegistryImage | null> {
    return this.next(async () => {
      await this.read();
      return this.known === null ? null : { version: this.known.head.version, entries: [...this.image] };
    });
  }

  commit(expectedVersion: number, writes: readonly RegistryWrite[]): Promise<number> {
    return this.next(async () => {
      if (!this.isLoaded) await this.read();
      const version = this.known?.head.version ?? 0;
      if (version !== expectedVersion) throw conflict(this.location, expectedVersion, version);
      await this.write(version + 1, writes);
      this.compactIfDue();
      return version + 1;
    });
  }

  /** Removes all cells: for a registry that is unreadable. */
  erase(): Promise<void> {
    return this.next(async () => {
      const names = ['head', ...(await this.retry(() => this.store.list()))];
      await this.removeCells(names);
      this.known = null;
      this.image.clear();
      this.isLoaded = true;
    });
  }

  /** Waits for pending writes; accepts no new ones. */
  async close(): Promise<void> {
    this.isClosed = true;
    await this.turn;
    await this.compacting;
    await this.store.close();
  }

  /** Retries until the call succeeds or fails permanently. */
  private async retry<T>(work: () => Promise<T>): Promise<T> {
    const call = Symbol('call');
    try {
      for (;;) {
        const outcome = await work().then(
          (result) => ({ result }),
          (error: unknown) => ({ error }),
        );
        if ('result' in outcome) return outcome.result;
        const { error } = outcome;
        const code = error instanceof MeteError ? error.code : '';
        if (this.isClosed || (code !== 'UNREACHABLE' && code !== 'LIMIT_EXCEEDED')) throw error;
        this.retryErrors.set(call, error as MeteError);
        if (code === 'LIMIT_EXCEEDED') {
          this.blocked.add(call);
          await this.store.reclaim?.().catch(this.warnOf('failed to free space for the registry'));
        }
        await sleep(code === 'UNREACHABLE' ? PAUSE_MS : FULL_PAUSE_MS);
      }
    } finally {
      this.retryErrors.delete(call);
      this.blocked.delete(call);
    }
  }

  /** Returns a function that logs an error, unless the same step has last failed with the same one. */
  private warnOf(text: string): (error: unknown) => undefined {
    return (cause) => {
      const error = errorMessage(cause);
      if (!this.isClosed && this.warnings.get(text) !== error) this.options.log?.('warn', text, { error });
      this.warnings.set(text, error);
    };
  }

  /** Serializes operations. */
  private next<T>(work: () => Promise<T>): Promise<T> {
    const result = this.turn.then(work);
    this.turn = result.catch(() => undefined);
    return result;
  }

  private async read(): Promise<void> {
    for (;;) {
      const found = await this.retry(() => this.store.readHead());
      this.isLoaded = false;
      this.image.clear();
      if (found === null) {
        const cells = await this.retry(() => this.store.list());
        if (cells.length > 0) throw corruptionError(this.location, 'head', 'missing, but other entries exist');
        this.known = null;
        break;
      }
      const head = parseHead(found.data, this.location);
      const fault = await this.readCells(head).catch((error: unknown) => error as Error);
      if (fault !== null) {
        // Another writer may have removed the cells of this head during the read.
        const again = await this.retry(() => this.store.readHead());
        if (again !== null && again.token === found.token) throw fault;
        continue;
      }
      this.known = { head, token: found.token };
      break;
    }
    this.isLoaded = true;
  }

  /** Reads all cells of a head into the image; returns null. */
  private async readCells({ version, snapshot, logFrom }: RegistryHead): Promise<null> {
    const names = snapshot === null ? [] : partNames(`snap-${snapshot.name}`, snapshot.parts);
    const parts = await this.readAll(names);
    this.snapshotBytes = parts.reduce((sum, part) => sum + part.length, 0);
    if (parts.length > 0) applyWrites(this.image, decodeWrites(joinParts(parts), this.location));
    this.logBytes = 0;
    const firsts: string[] = [];
    for (let at = logFrom; at <= version; at++) firsts.push(logName(at, 0));
    const logs = await this.readAll(firsts);
    for (let i = 0; i < logs.length; i++) {
      const count = logs[i]![0] ?? 0;
      const more = await this.readAll(partNames(logName(logFrom + i, null), count).slice(1));
      const whole = [logs[i]!.subarray(1), ...more];
      this.logBytes += whole.reduce((sum, part) => sum + part.length, 0);
      applyWrites(this.image, decodeWrites(joinParts(whole), this.location));
    }
    return null;
  }

  private async readAll(names: readonly string[]): Promise<Uint8Array[]> {
    const parts: Uint8Array[] = [];
    for (let at = 0; at < names.length; at += AT_ONCE) {
      const some = names.slice(at, at + AT_ONCE);
      const found = await Promise.all(some.map((name) => this.retry(() => this.store.read(name))));
      found.forEach((data, i) => {
        if (data === null) throw corruptionError(this.location, some[i]!, 'missing');
        parts.push(data);
      });
    }
    return parts;
  }

  private async write(version: number, writes: readonly RegistryWrite[]): Promise<void> {
    const bytes = encodeWrites(writes);
    const { snapshot = null, logFrom = 1 } = this.known?.head ?? {};
    const parts = splitParts(bytes, PART_BYTES);
    // A writer that has crashed may have left later parts of this version.
    const isFirst = this.known?.head.writer !== this.writer;
    if (parts.length <= (isFirst ? 1 : MAX_PARTS)) {
      const cells = parts.map((part, i): Cell => {
        return [logName(version, i), i === 0 ? Buffer.concat([Uint8Array.of(parts.length), part]) : part];
      });
      for (let at = STEP_PARTS; at < cells.length; at += STEP_PARTS) {
        await this.exchange({ version: version - 1, snapshot, logFrom, staged: at }, cells.slice(at, at + STEP_PARTS));
      }
      await this.exchange({ version, snapshot, logFrom }, cells.slice(0, STEP_PARTS));
      this.logBytes += bytes.length;
      for (const [key] of writes) this.changes.set(key, version);
      applyWrites(this.image, writes);
      return;
    }
    // Writes everything as a new snapshot, and only the head in the transaction.
    const after = new Map(this.image);
    applyWrites(after, writes);
    const taken = await this.snap(version, [...after]);
    await this.exchange({ version, snapshot: taken.snapshot, logFrom: version + 1 }, []);
    applyWrites(this.image, writes);
    this.logBytes = 0;
    this.changes.clear();
    this.snapshotBytes = taken.bytes;
    this.appended = { bytes: 0, parts: 0 };
    this.removeLater(version);
  }

  /** Replaces the head; resolves when that is certain. */
  private async exchange(change: Omit<RegistryHead, 'layout' | 'writer'>, cells: readonly Cell[]): Promise<void> {
    const head: RegistryHead = { layout: REGISTRY_LAYOUT, writer: this.writer, ...change };
    const data = new TextEncoder().encode(JSON.stringify(head));
    const token = this.known?.token ?? null;
    this.options.reached?.('exchanging');
    try {
      this.known = { head, token: await this.retry(() => this.store.exchange(token, data, cells)) };
    } catch (error) {
      if (!(error instanceof MeteError) || error.code !== 'REGISTRY_CONFLICT') throw error;
      // An attempt whose response was lost may have succeeded: then the stored head equals this one.
      const found = await this.readHeadSince(head.version, token);
      const theirs = found === null ? null : parseHead(found.data, this.location);
      if (found === null || JSON.stringify(theirs) !== JSON.stringify(head)) {
        throw conflict(this.location, head.version - 1, theirs?.version ?? 0);
      }
      this.known = { head, token: found.token };
    }
    this.options.reached?.('exchanged');
  }

  /**
   * Reads the head. A server that has just joined may still return one from before `version`, or the one with `token`,
   * although the store has a later one; then it is read again. If it stays older, an operator has replaced the
   * registry.
   */
  private async readHeadSince(version: number, token: number | null): Promise<StoredHead | null> {
    for (let attempt = 1; ; attempt++) {
      const found = await this.retry(() => this.store.readHead());
      const isStale = found === null || found.token === token || parseHead(found.data, this.location).version < version;
      if (!isStale || attempt === STALE_READS) return found;
      await sleep(PAUSE_MS);
    }
  }

  /** Writes a new snapshot; the current one stays in use. */
  private snap(version: number, entries: readonly RegistryEntry[]): Promise<Written> {
    return this.writeParts({ name: `${version}-${this.writer.slice(0, 8)}`, parts: 0 }, entries);
  }

  /** Writes parts after the last one of a snapshot. No reader uses them until a head counts them. */
  private async writeParts({ name, parts: first }: Snapshot, writes: readonly RegistryWrite[]): Promise<Written> {
    this.options.reached?.('snapping');
    const bytes = encodeWrites(writes);
    const parts = splitParts(bytes, PART_BYTES);
    const names = partNames(`snap-${name}`, first + parts.length).slice(first);
    for (let i = 0; i < parts.length; i++) {
      await this.retry(() => this.store.write(names[i]!, parts[i]!));
      this.options.reached?.('snapped-part');
    }
    this.options.reached?.('snapped');
    return { snapshot: { name, parts: first + parts.length }, bytes: bytes.length };
  }

  private compactIfDue(): void {
    if (this.compacting !== null || this.isClosed) return;

    const { version, logFrom, snapshot } = this.known!.head;
    const { compactAtBytes = COMPACT_AT_BYTES, compactAtWrites = COMPACT_AT_WRITES } = this.options;
    const isLarge = this.logBytes + this.appended.bytes >= Math.max(compactAtBytes, this.snapshotBytes);
    if (!isLarge && version - logFrom + 1 < compactAtWrites) return;

    const isOwn = snapshot?.name.endsWith(`-${this.writer.slice(0, 8)}`) === true;
    const appends = isOwn && !isLarge && this.snapshotBytes > PART_BYTES && this.appended.parts < MAX_APPENDED_PARTS;
    this.compacting = this.compact(version, appends ? snapshot : null)
      // The log is still complete; the next write tries again.
      .catch(this.warnOf('failed to compact the registry'))
      .finally(() => (this.compacting = null));
  }

  /** Replaces the log up to the current version: by further parts of `base`, or without one by a new snapshot. */
  private async compact(version: number, base: Snapshot | null): Promise<void> {
    const { logBytes } = this;
    const { snapshot, bytes } = await (base === null
      ? this.snap(version, [...this.image])
      : this.writeParts(
          base,
          [...this.changes.keys()].map((key) => [key, this.image.get(key) ?? null]),
        ));

    await this.next(async () => {
      const { head } = this.known!;
      // A very large write has written a newer snapshot meanwhile; there is no log before it.
      if (head.logFrom > version + 1) return;
      await this.exchange({ version: head.version, snapshot, logFrom: version + 1 }, []);
      this.options.reached?.('turned');

      this.logBytes -= logBytes;
      for (const [key, changed] of this.changes) if (changed <= version) this.changes.delete(key);
      if (base === null) {
        this.snapshotBytes = bytes;
        this.appended = { bytes: 0, parts: 0 };
      } else {
        this.appended.bytes += bytes;
        this.appended.parts += snapshot.parts - base.parts;
      }
    });
    await this.remove(version);
  }

  private removeLater(version: number): void {
    this.compacting ??= this.remove(version)
      .catch(this.warnOf('failed to compact the registry'))
      .finally(() => (this.compacting = null));
  }

  /** Removes cells that only earlier heads referred to, and cells that no head ever referred to. */
  private async remove(version: number): Promise<void> {
    this.options.reached?.('removing');
    const names = await this.retry(() => this.store.list());
    const { head } = this.known!;
    const kept = head.snapshot === null ? '' : `snap-${head.snapshot.name}-`;
    const old = names.filter((name) => {
      const [kind, of] = name.split('-');
      if (kind === 'log') return Number(of) <= version;
      return kind === 'snap' && Number(of) <= version && !name.startsWith(kept);
    });
    await this.removeCells(old);
    this.options.reached?.('removed');
    await this.store.compactHistory?.();
  }

  private async removeCells(names: readonly string[]): Promise<void> {
    for (let at = 0; at < names.length; at += AT_ONCE) {
      await this.retry(() => this.store.remove(names.slice(at, at + AT_ONCE)));
    }
  }
}

function logName(version: number, part: number | null): string {
  return part === null ? `log-${version}` : `log-${version}-${part}`;
}

function partNames(start: string, count: number): string[] {
  return Array.from({ length: count }, (_, i) => `${start}-${i}`);
}
