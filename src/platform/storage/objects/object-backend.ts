/** Where the objects of the file store are kept, and under which keys. */
import { createHash, webcrypto } from 'node:crypto';
import { hexOf } from '../../../protocol/file-store.js';

export interface ListedObject {
  readonly key: string;
  readonly bytes: number;
  readonly modifiedMs: number;
}

/** A key is a name, or `FOLDER/NAME`. Methods throw MeteError: UNAVAILABLE, or NOT_AVAILABLE if the disk is full. */
export interface ObjectBackend {
  /** For messages. */
  readonly location: string;
  /** Atomic, and durable when it resolves. */
  put(key: string, content: Uint8Array): Promise<void>;
  /** Null if there is no such object. The caller must iterate the result. */
  read(key: string): Promise<AsyncIterable<Uint8Array> | null>;
  /** Null if there is no such object. */
  sizeOf(key: string): Promise<number | null>;
  remove(key: string): Promise<void>;
  /** The objects in folders, and what interrupted writes have left there. */
  list(): Promise<ListedObject[]>;
  close(): Promise<void>;
}

const ANONYMOUS = 'anonymous';
const OBJECT_KEY = new RegExp(`^(${ANONYMOUS}|[0-9a-f]{32})/[0-9a-f]{64}`);

/** The folder of a principal's objects. Its name is a hash, since that of a principal may be any text. */
export function spaceOf(principal: string | null): string {
  return principal === null ? ANONYMOUS : createHash('sha256').update(principal).digest('hex').slice(0, 32);
}

export function keyOf(space: string, digest: string): string {
  return `${space}/${hexOf(digest)}`;
}

/** Null for the keys of other programs. */
export function spaceOfKey(key: string): string | null {
  return OBJECT_KEY.exec(key)?.[1] ?? null;
}

/** Hashes in another thread, to avoid blocking the event loop. */
export async function digestOf(content: Uint8Array): Promise<string> {
  return `sha256:${Buffer.from(await webcrypto.subtle.digest('SHA-256', content as Uint8Array<ArrayBuffer>)).toString('hex')}`;
}

/** Null if there is no such object. */
export async function readWhole(backend: ObjectBackend, key: string): Promise<Buffer | null> {
  const pieces = await backend.read(key);
  if (pieces === null) return null;

  const all: Uint8Array[] = [];
  for await (const piece of pieces) all.push(piece);
  return Buffer.concat(all);
}

/** Null if the object is missing or corrupted. */
export async function readVerified(backend: ObjectBackend, space: string, digest: string): Promise<Buffer | null> {
  const content = await readWhole(backend, keyOf(space, digest));
  return content !== null && (await digestOf(content)) === digest ? content : null;
}
