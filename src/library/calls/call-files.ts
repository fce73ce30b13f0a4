/**
 * The option `files` of `run`, `map` and `exec`. Each call checks its files, so an edit before it always arrives.
 * Unchanged files are neither listed nor packed again. They keep their URI, and so calls keep their executors.
 */
import { MIB } from '../../base/size.js';
import { pathsFile } from '../../framework/modules/shell/sent-files.js';
import type { FileServer, SharedFiles } from '../../framework/task/shell/file-server.js';
import { readTree } from '../../framework/task/shell/local-tree.js';
import { missingPackages } from '../../framework/task/shell/node-packages.js';
import { PathStamps } from '../../framework/task/shell/path-stamps.js';
import { bytesOfEntries, type TreeEntry } from '../../framework/task/shell/tree-entry.js';
import { withFrozen } from './frozen-files.js';
import { warnOnce } from './leases/role-framework.js';
import { checkPaths } from './task-options.js';

/** So many contents stay after their last call, for later calls with the same files. The latest may have any size. */
const MAX_IDLE = 8;
const MAX_IDLE_BYTES = 1024 * MIB;

type Use = 'function' | 'command';

export interface SharedEntries extends SharedFiles {
  readonly entries: readonly TreeEntry[];
}

interface Snapshot {
  readonly entries: readonly TreeEntry[];
  readonly bytes: number;
  readonly shared: Promise<SharedFiles>;
  stamps: PathStamps;
  calls: number;
}

/** Throws MeteError INVALID_ARGUMENT. */
export function sentFiles(paths: readonly string[], options?: Parameters<typeof readTree>[1]): TreeEntry[] {
  checkPaths(paths);
  const sources = paths.map((path) => ({ field: 'files', path, base: '.' }));
  return [...readTree(sources, options)];
}

/** The time of a folder also changes with files that are ignored, so it does not count. */
function factsOf(entries: readonly TreeEntry[]): string {
  return JSON.stringify(entries.map((entry) => (entry.kind === 'folder' ? [entry.name, entry.mode] : entry)));
}

export class CallFiles {
  /** The latest snapshot of each list of paths, from the least recently used. */
  private readonly latest = new Map<string, Snapshot>();
  private readonly log = warnOnce();

  constructor(private readonly serve: FileServer['share']) {}

  /** Serves the files as they are now, until they are released. Throws MeteError INVALID_ARGUMENT. */
  async share(paths: readonly string[], use: Use): Promise<SharedEntries> {
    checkPaths(paths);
    if (paths.length === 0) return { ...(await this.serve([])), entries: [] };

    const key = JSON.stringify([process.cwd(), paths, use]);
    const former = this.latest.get(key);
    const snapshot = former?.stamps.changes() === 'none' ? former : this.list(paths, use, former);
    snapshot.calls++;
    this.forget(key);
    this.latest.set(key, snapshot);

    const { uris } = await snapshot.shared.catch((error: unknown) => {
      snapshot.stamps.close();
      if (this.latest.get(key) === snapshot) this.forget(key);
      throw error;
    });
    let isReleased = false;
    const release = (): void => {
      if (isReleased) return;

      isReleased = true;
      if (--snapshot.calls > 0) return;
      if (this.latest.get(key) === snapshot) this.trim();
      else discard(snapshot);
    };
    return { uris, release, entries: snapshot.entries };
  }

  close(): void {
    for (const { stamps } of this.latest.values()) stamps.close();
  }

  private list(paths: readonly string[], use: Use, former: Snapshot | undefined): Snapshot {
    const stamps = new PathStamps();
    const warn = (text: string): void => this.log('warn', text);
    const tree = sentFiles(paths, { warn, observe: (path) => stamps.add(path) });
    const entries = use === 'command' ? tree : [...tree, ...pathsFile(paths)];

    // The former stamps are checked after the new ones were taken, so that no edit falls between them.
    if (former !== undefined && former.stamps.changes() !== 'files' && factsOf(former.entries) === factsOf(entries)) {
      former.stamps.close();
      former.stamps = stamps;
      return former;
    }

    former?.stamps.close();
    const missing = missingPackages(tree);
    if (missing !== null) warn(missing);

    return {
      entries,
      bytes: bytesOfEntries(entries),
      shared: withFrozen(entries, stamps, (frozen) => this.serveAfter(former, frozen)),
      stamps,
      calls: 0,
    };
  }

  /** Packing needs megabytes of buffers. A loop may make hundreds of versions at once, so they are packed in turn. */
  private async serveAfter(former: Snapshot | undefined, entries: readonly TreeEntry[]): Promise<SharedFiles> {
    if (former !== undefined) await Promise.allSettled([former.shared]);

    return this.serve(entries);
  }

  /** A snapshot that calls still use is discarded after the last of them. */
  private forget(key: string): void {
    const snapshot = this.latest.get(key);
    this.latest.delete(key);
    if (snapshot?.calls === 0) discard(snapshot);
  }

  private trim(): void {
    const idle = [...this.latest].filter(([, { calls }]) => calls === 0).reverse();
    let bytes = 0;
    for (const [i, [key, snapshot]] of idle.entries()) {
      if (i > 0) bytes += snapshot.bytes;
      if (i >= MAX_IDLE || bytes > MAX_IDLE_BYTES) this.forget(key);
    }
  }
}

function discard({ shared, stamps }: Snapshot): void {
  stamps.close();
  shared.then((files) => files.release()).catch(() => undefined);
}
