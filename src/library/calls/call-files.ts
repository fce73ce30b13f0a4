/**
 * The `files` of `run` and `map`. Threads share the working directory of their process, so the files are those of an
 * executor. Calls with the same files share one archive, and so their executors.
 */
import { createHash } from 'node:crypto';
import type { FileServer, SharedFiles } from '../../framework/task/shell/file-server.js';
import type { TreeEntry } from '../../framework/task/shell/tree-entry.js';
import { sentFiles, shareArchive } from './exec-files.js';

/** So many archives stay after their last call, for later calls with the same files. */
const MAX_IDLE = 8;

interface Archive {
  readonly shared: Promise<SharedFiles>;
  calls: number;
}

interface Listing {
  readonly key: string;
  readonly entries: readonly TreeEntry[];
}

export class CallFiles {
  /** By the key of their listing, from the least recently used. */
  private readonly archives = new Map<string, Archive>();
  private readonly listings = new Map<string, Listing>();

  /** Serves the files as they are now, until they are released. Throws MeteError INVALID_ARGUMENT. */
  async share(server: FileServer, paths: readonly string[]): Promise<SharedFiles> {
    const { key, entries } = this.listingOf(paths);
    const archive = this.archives.get(key) ?? { shared: shareArchive(server, entries), calls: 0 };
    this.archives.delete(key);
    this.archives.set(key, archive);
    archive.calls++;

    const { uris } = await archive.shared.catch((error: unknown) => {
      if (this.archives.get(key) === archive) this.archives.delete(key);
      throw error;
    });
    const release = (): void => {
      if (--archive.calls > 0) return;
      const idle = [...this.archives].filter(([, { calls }]) => calls === 0);
      for (const [old] of idle.slice(0, -MAX_IDLE)) void this.remove(old);
    };
    return { uris, release };
  }

  async close(): Promise<void> {
    await Promise.all([...this.archives.keys()].map((key) => this.remove(key)));
  }

  private async remove(key: string): Promise<void> {
    const { shared } = this.archives.get(key)!;
    this.archives.delete(key);
    await shared.then((files) => files.release()).catch(() => undefined);
  }

  /** The calls that one loop makes at once list their folders only once. */
  private listingOf(paths: readonly string[]): Listing {
    const given = JSON.stringify([process.cwd(), paths]);
    const known = this.listings.get(given);
    if (known !== undefined) return known;

    const entries = sentFiles(paths);
    // The time of a folder also changes with files that are ignored.
    const facts = entries.map((entry) => (entry.kind === 'folder' ? [entry.name, entry.mode] : entry));
    const listing = { key: createHash('sha256').update(JSON.stringify(facts)).digest('hex'), entries };
    if (this.listings.size === 0) queueMicrotask(() => this.listings.clear());
    this.listings.set(given, listing);
    return listing;
  }
}
