/** The files of a registry's jobs, for `mete registry check`, `backup` and `restore`. */
import { cached } from '../../../base/cached.js';
import { MeteError } from '../../../base/errors.js';
import type { Reference } from '../../../jobs/shell/store/references.js';
import {
  keyOf,
  type ObjectBackend,
  readVerified,
  spaceOfKey,
} from '../../../platform/storage/objects/object-backend.js';
import { hexOf, parseManifest } from '../../../protocol/file-store.js';

export interface VisitedFiles {
  readonly bytes: number;
  /** The jobs that need an object that is missing or corrupted. */
  readonly damagedJobs: readonly string[];
}

/** The folder with the files of a backup. */
export function storeOfBackup(file: string): string {
  return `${file}.store`;
}

/** The spaces that have each object, by the hexadecimal part of its digest. */
async function listHolders(backend: ObjectBackend): Promise<Map<string, string[]>> {
  const holders = new Map<string, string[]>();
  for (const { key } of await backend.list()) {
    const space = spaceOfKey(key);
    if (space === null) continue;

    const hex = key.slice(space.length + 1);
    holders.set(hex, [...(holders.get(hex) ?? []), space]);
  }
  return holders;
}

/**
 * Verifies the objects of the references, and copies them to `to` unless that has them intact. So a copy that is intact
 * is never replaced, and makes up for a damaged original.
 */
export async function visitFiles(
  references: readonly Reference[],
  from: ObjectBackend,
  to?: ObjectBackend,
): Promise<VisitedFiles> {
  /** The sizes by key; null for a damaged object. */
  const sizes = new Map<string, number | null>();
  const damagedJobs = new Set<string>();

  // The files of a job that was taken over are in the spaces of its former principals.
  const holdersIn = cached(listHolders);
  const readInAnySpace = async (digest: string): Promise<Buffer | null> => {
    for (const backend of to === undefined ? [from] : [from, to]) {
      for (const space of (await holdersIn(backend)).get(hexOf(digest)) ?? []) {
        const content = await readVerified(backend, space, digest);
        if (content !== null) return content;
      }
    }
    return null;
  };

  const visit = async (space: string, digest: string): Promise<Buffer | null> => {
    const copied = to === undefined ? null : await readVerified(to, space, digest);
    const content = copied ?? (await readVerified(from, space, digest)) ?? (await readInAnySpace(digest));
    if (copied === null && content !== null) await to?.put(keyOf(space, digest), content);

    sizes.set(keyOf(space, digest), content?.length ?? null);
    return content;
  };

  for (const { space, digest, job } of references) {
    const parts = parseManifest((await visit(space, digest))?.toString() ?? '');
    if (parts === null) damagedJobs.add(job);

    for (const [part] of parts ?? []) {
      if (!sizes.has(keyOf(space, part))) await visit(space, part);
      if (sizes.get(keyOf(space, part)) === null) damagedJobs.add(job);
    }
  }

  const bytes = [...sizes.values()].reduce((sum: number, size) => sum + (size ?? 0), 0);
  return { bytes, damagedJobs: [...damagedJobs] };
}

/** Throws MeteError NOT_FOUND if files are damaged. */
export function requireIntact({ damagedJobs }: VisitedFiles, { location }: ObjectBackend): void {
  if (damagedJobs.length === 0) return;

  const reason = `files of these jobs are missing or corrupted there: ${damagedJobs.join(', ')}`;
  const hint = 'check the location, or send the files again with mete run or mete apply';
  throw new MeteError('NOT_FOUND', { field: 'store', value: location, reason, hint });
}
