/** A file, folder or link of this machine that a sandbox gets, and the reasons to skip one. */
import { realpathSync } from 'node:fs';
import { errorMessage, invalid, type MeteError } from '../../../base/errors.js';
import { nameOf, pathOf, shownAs } from '../../../base/file-names.js';

export interface TreeEntry {
  readonly kind: 'file' | 'folder' | 'link';
  /** Its path in the sandbox, with slashes. */
  readonly name: string;
  /** Its absolute path on this machine. */
  readonly path: string;
  readonly mode: number;
  /** When it was listed. */
  readonly bytes: number;
  /** Of a file or folder that the user has sent. */
  readonly mtimeMs?: number;
  /** Of a file that is sent with other bytes than it has here. */
  readonly content?: Buffer;
  /** Yields its bytes in an archive, in place of `tarEntry`. */
  readonly archived?: () => Iterable<Uint8Array>;
  /** Of a link; relative. */
  readonly target?: string;
  /** Reports that it cannot be sent after all. Absent if that is an error, as for a path that the user has named. */
  readonly skip?: ((name: string, reason: string) => void) | undefined;
}

/** A file that exists only in the sandbox. */
export function generatedEntry(name: string, text: string): TreeEntry {
  const content = Buffer.from(text);
  return { kind: 'file', name, path: '', mode: 0o644, bytes: content.length, content };
}

export function bytesOfEntries(entries: readonly Pick<TreeEntry, 'bytes'>[]): number {
  return entries.reduce((sum, { bytes }) => sum + bytes, 0);
}

/** Only the native form keeps names that are not UTF-8. Throws the errors of the file system. */
export function realPathOf(path: string): string {
  return nameOf(realpathSync.native(pathOf(path), 'buffer'));
}

/** An entry has no data to send, such as a socket or a dangling link. */
export class Unsendable extends Error {}

const REASONS: Readonly<Record<string, string>> = {
  ENOENT: 'it has vanished',
  ENOTDIR: 'it has vanished',
  ESTALE: 'it has vanished',
  ELOOP: 'its links form a loop',
};

/** Why an entry has no data to send. Null for other errors: a command must not run on a part of its files. */
export function whyUnsendable(error: unknown): string | null {
  return error instanceof Unsendable ? error.message : (REASONS[(error as NodeJS.ErrnoException).code ?? ''] ?? null);
}

/** Handles an error in reading a file that is listed. Throws MeteError INVALID_ARGUMENT unless it can be skipped. */
export function skipOrThrow({ name, path, skip }: Pick<TreeEntry, 'name' | 'path' | 'skip'>, error: unknown): void {
  const reason = whyUnsendable(error);
  if (reason !== null && skip !== undefined) return skip(name, reason);
  throw unreadableFile(path, error);
}

export function unreadableFile(path: string, cause: unknown): MeteError {
  const hint = 'make it readable, or leave it out with .meteignore';
  return invalid('file', shownAs(path), `it cannot be read: ${errorMessage(cause)}`, hint, cause);
}
