/**
 * The file store of the leading master. docs/internals/file-store.md has its invariants. Methods throw the errors of
 * the backend besides their own.
 */
import { createHash } from 'node:crypto';
import type { LogFunction } from '../../../base/core.js';
import { errorMessage, invalid, MeteError } from '../../../base/errors.js';
import { RecentMap } from '../../../base/recent-map.js';
import { printRoundBytes } from '../../../base/size.js';
import { KeyedMutex } from '../../../containers/images/store/concurrency.js';
import {
  digestOf,
  keyOf,
  type ObjectBackend,
  readVerified,
  spaceOfKey,
} from '../../../platform/storage/objects/object-backend.js';
import { bytesOfParts, type Grant, hexOf, IN_USE_MS, parseManifest, type Part } from '../../../protocol/file-store.js';
import { Inventory } from './inventory.js';
import type { Reference } from './references.js';
import { Tickets } from './tickets.js';

const COLLECTION_INTERVAL_MS = 60 * 60_000;
const REQUESTS_AT_ONCE = 16;
const REMEMBERED_MANIFESTS = 32;

export interface StoreSettings {
  readonly backend: ObjectBackend;
  /** For each principal. */
  readonly quotaBytes: number;
  /** How long an object that no job needs is kept after its last use; at least `IN_USE_MS`. */
  readonly retentionMs: number;
}

export interface FileStoreOptions extends StoreSettings {
  readonly references: () => readonly Reference[];
  /** False when this master may have lost its leadership, and so does not know all jobs. */
  readonly mayAct: () => boolean;
  readonly nowMs: () => number;
  readonly log: LogFunction;
}

function notStored(digest: string, reason: string): MeteError {
  const hint = 'send the files again with mete run or mete apply';
  return new MeteError('NOT_FOUND', { field: 'files', value: digest, reason, hint });
}

function lost(digest: string): MeteError {
  return notStored(digest, 'a part of them is missing in the store, or was corrupted');
}

export class FileStore {
  private readonly backend: ObjectBackend;
  private readonly tickets: Tickets;
  /** A check, a write and a removal of one object exclude each other. */
  private readonly locks = new KeyedMutex();
  /** The digests of the parts, by the key of their manifest. */
  private readonly manifests = new RecentMap<string, ReadonlySet<string>>(REMEMBERED_MANIFESTS);
  /** The keys of contents that a job was found to have. An agent reads many parts of each. */
  private readonly referenced = new RecentMap<string, true>(REMEMBERED_MANIFESTS);
  private listing: Promise<Inventory> | null = null;
  private timer: NodeJS.Timeout | undefined;

  constructor(private readonly options: FileStoreOptions) {
    this.backend = options.backend;
    this.tickets = new Tickets(options.backend);
  }

  get quotaBytes(): number {
    return this.options.quotaBytes;
  }

  /** This master leads, and has read the registry. */
  start(): void {
    const { references, log } = this.options;
    const warn = (error: unknown): void => log('warn', 'the file store failed', { error: errorMessage(error) });

    if (references().length > 0) this.tickets.load().catch(warn);
    this.timer = setInterval(() => void this.collect().catch(warn), COLLECTION_INTERVAL_MS).unref();
  }

  close(): Promise<void> {
    clearInterval(this.timer);
    return this.backend.close();
  }

  /** The digests of the parts that a space lacks. The others count as used. */
  async missing(space: string, parts: readonly Part[]): Promise<string[]> {
    const missing = new Set<string>();
    const queue = parts.values();
    const work = async (): Promise<void> => {
      for (const [digest, bytes] of queue) if ((await this.use(keyOf(space, digest))) !== bytes) missing.add(digest);
    };

    await Promise.all(Array.from({ length: REQUESTS_AT_ONCE }, work));
    return [...missing];
  }

  /** Throws MeteError: WRONG_DIGEST, LIMIT_EXCEEDED. */
  async put(space: string, digest: string, content: Uint8Array): Promise<void> {
    if ((await digestOf(content)) !== digest) {
      const detail = { field: 'digest', value: digest, reason: 'checksum mismatch', hint: 'send the data again' };
      throw new MeteError('WRONG_DIGEST', detail);
    }

    const { quotaBytes, nowMs } = this.options;
    const key = keyOf(space, digest);
    const inventory = await this.inventory();
    const fits = (): boolean => inventory.bytesIn(space) - inventory.bytesOf(key) + content.length <= quotaBytes;
    if (!fits()) await this.collect(IN_USE_MS, space);

    const write = async (): Promise<void> => {
      if (!fits()) throw this.overQuota(`this principal has ${printRoundBytes(inventory.bytesIn(space))} in the store`);

      // The size counts before the write ends, so that concurrent writes cannot exceed the quota.
      const isNew = inventory.bytesOf(key) === 0;
      inventory.note(key, content.length, nowMs());
      try {
        await this.backend.put(key, content);
      } catch (error) {
        if (isNew) inventory.forget(key);
        throw error;
      }
    };

    try {
      await this.locks.run(key, write);
    } catch (error) {
      const isDiskFull = error instanceof MeteError && error.code === 'NOT_AVAILABLE';
      if (!isDiskFull || (await this.collect(IN_USE_MS)) === 0) throw error;
      await this.locks.run(key, write);
    }
  }

  /** Checks that a content is complete, and counts it as used. Throws MeteError: NOT_FOUND, LIMIT_EXCEEDED. */
  async confirm(space: string, digest: string): Promise<Grant> {
    const parts = (await this.use(keyOf(space, digest))) === null ? null : await this.partsOf(space, digest);
    if (parts === null) throw notStored(digest, 'this principal has not uploaded them, or they were collected');

    // Equal parts are stored once, but agents unpack all.
    const bytes = bytesOfParts(parts);
    if (bytes > this.options.quotaBytes) throw this.overQuota(`they have ${printRoundBytes(bytes)}`);
    if ((await this.missing(space, parts)).length > 0) throw lost(digest);

    await this.tickets.load();
    return this.grant(space, digest);
  }

  /**
   * The space that has a content completely: `space` if that does; null if none does. The versions of a job stay in the
   * spaces of their uploaders, also after a takeover. REQUIRES: a job has the digest, or it is confirmed.
   */
  async locate(space: string, digest: string): Promise<string | null> {
    const inventory = await this.inventory();
    const holders = inventory.spacesWith(digest);
    for (const holder of holders.includes(space) ? new Set([space, ...holders]) : holders) {
      const parts = [...(await this.digestsIn(holder, digest))];
      if (parts.length > 0 && parts.every((part) => inventory.bytesOf(keyOf(holder, part)) > 0)) return holder;
    }
    return null;
  }

  /** The tar archive of a content that a job has, or that is confirmed. Throws MeteError NOT_FOUND. */
  async *archive(space: string, digest: string): AsyncGenerator<Buffer> {
    const holder = await this.locate(space, digest);
    const parts = holder === null ? null : await this.partsOf(holder, digest);
    if (holder === null || parts === null) throw lost(digest);

    for (const [part] of parts) {
      const content = await readVerified(this.backend, holder, part);
      if (content === null) throw lost(digest);
      yield content;
    }
  }

  /** Gives the content of a job to another space. Throws the errors of `put`, and NOT_FOUND. */
  async copy(digest: string, ofJob: string, to: string): Promise<void> {
    const from = (await this.locate(ofJob, digest)) ?? ofJob;
    if (from === to) return;

    const parts = await this.partsOf(from, digest);
    if (parts === null) throw lost(digest);

    for (const object of [...(await this.missing(to, parts)), digest]) {
      const content = await readVerified(this.backend, from, object);
      if (content === null) throw lost(digest);
      await this.put(to, object, content);
    }
  }

  grant(space: string, digest: string): Grant {
    return this.tickets.grant(space, digest);
  }

  /**
   * The manifest of a content, or one of its parts. If the object is corrupted, it is removed, so that the next upload
   * replaces it, and the iteration throws. Throws MeteError: FORBIDDEN, NOT_FOUND.
   */
  async read(grant: Grant, content: string, object: string): Promise<AsyncIterable<Uint8Array>> {
    if (!(await this.tickets.permits(grant, content))) {
      const reason = 'the ticket does not permit reading them';
      throw new MeteError('FORBIDDEN', { field: 'files', value: content, reason, hint: 'start the task again' });
    }

    const readIn = async (space: string | null): Promise<AsyncIterable<Uint8Array> | null> => {
      if (space === null || (object !== content && !(await this.digestsIn(space, content)).has(object))) return null;

      const pieces = await this.backend.read(keyOf(space, object));
      return pieces === null ? null : this.verifying(pieces, space, content, object);
    };

    // The usual case does not wait for a new leader's listing of the store.
    const found = (await readIn(grant.space)) ?? (await readIn(await this.locateForJob(grant.space, content)));
    if (found === null) throw lost(content);
    return found;
  }

  /** Removes the objects that no job needs and that were not used for `ageMs`. Returns their number. */
  async collect(ageMs = this.options.retentionMs, onlySpace?: string): Promise<number> {
    const { references, mayAct, nowMs, log } = this.options;
    const inventory = await this.inventory();
    const isCovered = (space: string | null): boolean => space === (onlySpace ?? space);
    // A job that is accepted from now on has used its objects after this time.
    const sinceMs = nowMs() - ageMs;

    const needed = new Set<string>();
    for (const { space: ofJob, digest } of references()) {
      const holders = [ofJob, ...inventory.spacesWith(digest)];
      if (!holders.some(isCovered)) continue;

      // What is left of an incomplete content stays, so that an upload can complete it.
      const complete = await this.locate(ofJob, digest);
      for (const space of complete === null ? holders : [complete]) {
        for (const object of [digest, ...(await this.digestsIn(space, digest))]) needed.add(keyOf(space, object));
      }
    }

    let count = 0;
    for (const key of inventory.keys().filter((one) => isCovered(spaceOfKey(one)) && !needed.has(one))) {
      await this.locks.run(key, async () => {
        if (!inventory.isUnusedSince(key, sinceMs) || !mayAct()) return;
        await this.remove(key);
        count++;
      });
    }

    if (count > 0) log('info', 'collected unused objects of the file store', { objects: count });
    return count;
  }

  /** As `locate`, but null unless a job of that space has the content: a ticket alone opens no other space. */
  private async locateForJob(space: string, digest: string): Promise<string | null> {
    const key = keyOf(space, digest);
    const isSame = (one: Reference): boolean => one.space === space && one.digest === digest;
    if (this.referenced.get(key) === undefined && !this.options.references().some(isSame)) return null;

    this.referenced.set(key, true);
    return this.locate(space, digest);
  }

  private inventory(): Promise<Inventory> {
    const { nowMs, retentionMs } = this.options;
    this.listing ??= this.backend.list().then(
      (listed) => new Inventory(listed, nowMs() - retentionMs + IN_USE_MS),
      (error: unknown) => {
        this.listing = null;
        throw error;
      },
    );
    return this.listing;
  }

  /** The size of an object; null if it is missing. The backend decides, since a restore or a fault may change it. */
  private async use(key: string): Promise<number | null> {
    const inventory = await this.inventory();
    return this.locks.run(key, async () => {
      const bytes = await this.backend.sizeOf(key);
      if (bytes === null) inventory.forget(key);
      else inventory.note(key, bytes, this.options.nowMs());
      return bytes;
    });
  }

  private async remove(key: string): Promise<void> {
    await this.backend.remove(key);
    this.manifests.delete(key);
    (await this.inventory()).forget(key);
  }

  /** Null if the manifest is missing or corrupted. Throws MeteError INVALID_ARGUMENT for another object. */
  private async partsOf(space: string, digest: string): Promise<Part[] | null> {
    const manifest = await readVerified(this.backend, space, digest);
    if (manifest === null) return null;

    const parts = parseManifest(manifest.toString());
    if (parts === null) throw invalid('files', digest, 'the object is not a manifest', 'give the digest of one');
    return parts;
  }

  private async digestsIn(space: string, content: string): Promise<ReadonlySet<string>> {
    const key = keyOf(space, content);
    const digests = this.manifests.get(key) ?? new Set((await this.partsOf(space, content))?.map(([digest]) => digest));

    if (digests.size > 0) this.manifests.set(key, digests);
    return digests;
  }

  private async *verifying(
    pieces: AsyncIterable<Uint8Array>,
    space: string,
    content: string,
    object: string,
  ): AsyncGenerator<Uint8Array> {
    const hash = createHash('sha256');
    for await (const piece of pieces) {
      hash.update(piece);
      yield piece;
    }
    if (hash.digest('hex') === hexOf(object)) return;

    const key = keyOf(space, object);
    await this.locks.run(key, async () => {
      // An upload may have replaced it meanwhile.
      if ((await readVerified(this.backend, space, object)) !== null) return;
      this.options.log('error', 'removing a corrupted object of the file store', { store: this.backend.location, key });
      await this.remove(key);
    });
    throw lost(content);
  }

  private overQuota(fact: string): MeteError {
    return new MeteError('LIMIT_EXCEEDED', {
      field: '--store-quota',
      value: printRoundBytes(this.options.quotaBytes),
      reason: `the files exceed this limit of the master: ${fact}`,
      hint: 'leave files out with .meteignore, delete jobs that have ended (mete delete), or raise the limit',
    });
  }
}
