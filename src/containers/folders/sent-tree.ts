/** The copies that the tasks of one user have of the same files, and their original. */
import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, renameSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { FileCalls } from '../../allocator/native/load-addon.js';
import type { LogFunction } from '../../base/core.js';
import { errorMessage } from '../../base/errors.js';
import { LARGE_CONTENT_BYTES } from '../../protocol/file-store.js';
import type { RangeIds } from '../../protocol/messages/ranges.js';
import { createDirectory } from '../sandbox/sandbox.js';
import type { ToolOptions } from '../sandbox/tool.js';
import { FolderCopy, TooManyResults } from './folder-copy.js';
import { exchange } from './native-files.js';
import type { Originals } from './originals.js';
import { serveRange } from './range-socket.js';
import { TreeLayout } from './tree-layout.js';
import { timesShowWrites } from './unseen-writes.js';
import { cloneTree, inFolder } from './user-trees.js';

/** Writes the files into a folder, with times from `startMs` on. Returns the size of the contents among them. */
export type Unpack = (tool: ToolOptions, startMs: number) => Promise<number>;

export type IndexRange = RangeIds & { readonly last: number };

export interface TreeHost {
  readonly originals: Originals;
  readonly calls: Partial<FileCalls>;
  readonly log: LogFunction;
  /** By sandbox. */
  readonly holders: Map<string, Holder>;
  readonly swapped: (folder: string) => void;
  /** Whether the times of files show all writes in the work directory; absent before the first copy. */
  trustsTimes?: boolean;
}

/** A sandbox that has a copy. */
export interface Holder {
  readonly tree: SentTree;
  readonly copy: FolderCopy;
  readonly sandbox: string;
  /** The sandbox itself, or the folder of an index in it. */
  folder: string;
  /** Resolves when the agent no longer works in the sandbox. */
  busy?: Promise<unknown>;
}

/** A task does not wait for a copy whose former task has left more results than twice its entries and these. */
const SPARE_RESULTS = 1000;

export class SentTree {
  readonly id = randomUUID();
  /** The sandboxes that are being filled, or whose tasks run. */
  users = 0;
  usedMs = Date.now();
  /** Of one copy; 0 if the copies are too small to be worth managing. */
  bytes = 0;
  /** The holders whose tasks have ended, from the oldest, with the time of the end. */
  readonly ended = new Map<Holder, number>();
  hasOriginal = false;
  private readonly startMs = Date.now();
  private layout: TreeLayout | undefined;
  private making: Promise<boolean> | undefined;
  private retiring: Promise<void> | undefined;

  /** `isRepeatable`: each call of `unpack` writes the same files. */
  constructor(
    private readonly host: TreeHost,
    private readonly user: ToolOptions['user'],
    private readonly unpack: Unpack,
    private readonly isRepeatable: boolean,
  ) {}

  /** Gives an empty sandbox the repaired copy of an ended task. Returns false if there is none. */
  async reuse(sandbox: string, signal: AbortSignal): Promise<boolean> {
    if (this.ended.size === 0 || !(await this.makeOriginal(signal))) return false;

    const [former] = this.ended.keys();
    return former !== undefined && this.passOn(former, { tree: this, copy: former.copy, sandbox, folder: sandbox });
  }

  /** Writes a new copy. `others`: the entries that the sandbox has already. Throws the errors of `unpack`. */
  async write(sandbox: string, signal: AbortSignal, others: readonly string[]): Promise<void> {
    const { host, user } = this;
    if (!(await this.reflink(sandbox, signal))) {
      if ((await this.unpack({ directory: sandbox, user, signal }, this.startMs)) < LARGE_CONTENT_BYTES) return;
    }

    try {
      host.trustsTimes ??= await timesShowWrites(host.originals.scratch(), host.calls);
      const layout = this.layout ?? (await TreeLayout.read(sandbox, others, !host.trustsTimes));
      const copy = new FolderCopy((this.layout ??= layout), host.calls);
      await copy.begin(sandbox);
      this.bytes = layout.bytes;
      host.holders.set(sandbox, { tree: this, copy, sandbox, folder: sandbox });
    } catch (error) {
      this.warn(sandbox, error);
    }
  }

  /** Moves the copy of a sandbox to the first index of its range, and later to the others. The result stops that. */
  async startRange(holder: Holder, range: IndexRange, signal: AbortSignal): Promise<() => Promise<void>> {
    const { originals, holders } = this.host;
    const { sandbox, copy } = holder;
    let index = range.first;
    const below = (): string => `tasks/${range.prefix}${index}${range.suffix}`;

    if (this.isRepeatable) await this.makeOriginal(signal);
    else await this.addOriginal((path) => cloneTree(sandbox, path));

    // The user gets the new sandbox last, and so cannot redirect these paths.
    const aside = `${sandbox}.files`;
    renameSync(sandbox, aside);
    mkdirSync(join(sandbox, 'tasks'), { recursive: true, mode: 0o700 });
    holder.folder = join(sandbox, below());
    renameSync(aside, holder.folder);
    for (const folder of [dirname(holder.folder), sandbox]) createDirectory(folder, this.user);

    return serveRange(sandbox, this.user, async () => {
      const former = holders.get(sandbox);
      if (former === undefined || ++index > range.last || !originals.has(this.id)) return false;
      return this.passOn(former, { tree: this, copy, sandbox, folder: join(sandbox, below()) });
    });
  }

  /** Returns whether the original exists. A tree with only one task never needs it, so it is written late. */
  makeOriginal(signal: AbortSignal): Promise<boolean> {
    const { host, user, id } = this;
    if (host.originals.has(id) || !this.isRepeatable) return Promise.resolve(host.originals.has(id));

    const write = (directory: string): Promise<number> => {
      createDirectory(directory, user);
      return this.unpack({ directory, user, signal }, this.startMs);
    };
    // After a failure, the task unpacks a copy of its own, and reports the cause.
    this.making ??= succeeds(this.addOriginal(write)).finally(() => (this.making = undefined));
    return this.making;
  }

  /** Removes the copy of an ended task, whose sandbox keeps its changes. Never rejects. */
  async retire(holder: Holder): Promise<void> {
    const path = await this.takeFrom(holder, Infinity).catch((error: unknown) => this.warn(holder.folder, error));
    this.drop(holder);
    if (typeof path === 'string') await this.host.originals.discard(path);
  }

  /** Leaves a copy to its sandbox. */
  drop(holder: Holder): void {
    if (this.host.holders.get(holder.sandbox) === holder) this.host.holders.delete(holder.sandbox);
    this.ended.delete(holder);
    holder.copy.close();
  }

  private async addOriginal(write: (path: string) => Promise<unknown>): Promise<void> {
    await this.host.originals.add(this.id, this.bytes, write);
    this.hasOriginal = true;
  }

  private async reflink(sandbox: string, signal: AbortSignal): Promise<boolean> {
    const { originals } = this.host;
    if (this.bytes === 0 || !originals.hasReflinks() || !(await this.makeOriginal(signal))) return false;

    const path = originals.scratch();
    const isCloned = await succeeds(cloneTree(originals.pathOf(this.id), path).then(() => renameSync(path, sandbox)));
    await originals.discard(path);
    return isCloned;
  }

  /** Swaps a copy for a folder with only the changes of its task. Returns where the copy is now. */
  private takeFrom(holder: Holder, maxResults: number): Promise<string> {
    const { originals, holders, swapped } = this.host;
    this.ended.delete(holder);

    const taking = atFolder(holder, async (folder) => {
      const path = originals.scratch();
      try {
        await holder.copy.separate(folder, path, this.id, maxResults);
        exchange(path, folder);
      } catch (error) {
        await originals.discard(path);
        throw error;
      }
      holders.delete(holder.sandbox);
      swapped(holder.folder);
      return path;
    });
    holder.busy = succeeds(taking);
    return taking;
  }

  private async passOn(former: Holder, next: Holder): Promise<boolean> {
    const { originals, holders } = this.host;
    let path: string | undefined;

    try {
      path = await this.takeFrom(former, 2 * next.copy.layout.names.length + SPARE_RESULTS);
      await next.copy.repair(path, originals.pathOf(this.id), `${path}.entry`);
      await atFolder(next, (folder) => renameSync(path!, folder));
      holders.set(next.sandbox, next);
      return true;
    } catch (error) {
      if (error instanceof TooManyResults) {
        // Backpressure: new copies must not appear faster than such copies are removed.
        const earlier = this.retiring;
        this.retiring = this.retire(former);
        await earlier;
        return false;
      }

      this.drop(former);
      if (path === undefined) this.warn(former.folder, error);
      else for (const left of [path, `${path}.entry`]) await originals.discard(left);
      return false;
    }
  }

  private warn(folder: string, error: unknown): void {
    if (!existsSync(folder)) return;
    this.host.log('warn', 'a sandbox keeps its whole copy of the sent files', { folder, error: errorMessage(error) });
  }
}

function succeeds(work: Promise<unknown>): Promise<boolean> {
  return work.then(
    () => true,
    () => false,
  );
}

/** Gives `work` a path to the folder of a holder whose parents the user of the task cannot replace. */
async function atFolder<T>({ sandbox, folder }: Holder, work: (path: string) => T | Promise<T>): Promise<T> {
  if (folder === sandbox) return work(sandbox);
  return inFolder(sandbox, '/tasks', (tasks) => work(join(tasks, basename(folder))));
}
