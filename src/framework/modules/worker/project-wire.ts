/** What a thread asks about the project of its caller, and what the caller answers. Paths are those of the caller. */
import { createHash } from 'node:crypto';
import { closeSync, openSync, readFileSync, readSync, statfsSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { orElse } from '../../../base/or-else.js';
import type { ClientAddress } from './client-address.js';

/** A folder of the caller, with the facts by which an agent recognizes the very same one. */
export interface FolderIdentity {
  readonly path: string;
  readonly machine: string;
  readonly device: number;
  readonly inode: number;
}

/** What a thread knows before it asks. */
export interface Project {
  /** Absent in a driver, which has the answers itself. */
  readonly address?: ClientAddress;
  readonly roots: readonly FolderIdentity[];
  /** The linked packages among the roots, each with its place among the sent packages. */
  readonly packages: readonly (readonly [folder: string, place: string])[];
}

/** `load` reads a module, which must stay at its path. */
export type FileUse = 'test' | 'list' | 'read' | 'load';

export interface Question {
  /** The answer is about the first that exists. A relative one begins in the caller's working directory. */
  readonly paths: readonly string[];
  readonly use: FileUse;
  /** Of the agent's file. */
  readonly digest?: string;
}

export type EntryKind = 'file' | 'folder' | 'link';

export interface FileFacts {
  /** Those of the target of a link. */
  readonly mode: number;
  readonly size: number;
  readonly mtimeMs: number;
  readonly isLink: boolean;
  /** For `list`: those that are not ignored. */
  readonly entries?: readonly (readonly [name: string, kind: EntryKind])[];
  /** For `read` of a small file with settings, in base64. */
  readonly content?: string | undefined;
  /** Undefined: the caller has no digest of it. */
  readonly hasDigest?: boolean | undefined;
}

export interface Answer {
  readonly path: string;
  /** `unlisted`: the caller may have it, but it is outside of the project, or of the stored list of a detached module. */
  readonly found: FileFacts | 'missing' | 'unlisted';
  readonly folder?: FolderIdentity | undefined;
  /** How long ago the caller has started. What an agent has gained since then is taken for the output of calls. */
  readonly ageMs: number;
  /** The answer is as old as that, so a file that has changed since then is not outdated. */
  readonly isStored: boolean;
}

/** Libraries look for these by themselves, also where the result does not depend on them. */
export const SETTINGS = /^(?:\.|package\.json$)/;

/** The types of NFS, CIFS, SMB2, Lustre, GPFS, CephFS and BeeGFS, whose inodes are the same on all machines. */
const NETWORK_FILE_SYSTEMS = [0x6969, 0xff534d42, 0xfe534d42, 0x0bd00bd0, 0x47504653, 0x00c36400, 0x19830326];
const CHUNK_BYTES = 64 * 1024;

let machine: string | undefined;

export function identityOf(path: string): FolderIdentity | undefined {
  machine ??= orElse(() => readFileSync('/proc/sys/kernel/random/boot_id', 'latin1').trim(), hostname());
  const found = orElse(() => statSync(path), undefined);
  return found && { path, machine, device: found.dev, inode: found.ino };
}

/** Machines from one image have the same inode numbers, so these alone prove nothing. */
export function isSameFolder(own: FolderIdentity, other: FolderIdentity): boolean {
  if (own.inode !== other.inode) return false;
  if (own.machine === other.machine && own.device === other.device) return true;
  return orElse(() => NETWORK_FILE_SYSTEMS.includes(statfsSync(own.path).type >>> 0), false);
}

/** Of a regular file. Throws the errors of the file system. */
export function digestOf(path: string): string {
  const hash = createHash('sha256');
  const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
  const file = openSync(path, 'r');
  try {
    for (let count = readSync(file, chunk); count > 0; count = readSync(file, chunk)) {
      hash.update(chunk.subarray(0, count));
    }
  } finally {
    closeSync(file);
  }
  return hash.digest('base64url').slice(0, 22);
}
