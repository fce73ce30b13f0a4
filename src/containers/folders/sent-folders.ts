/**
 * Gives each task a writable folder of its own with the sent files, and bounds their disk space.
 * docs/internals/sent-folders.md has the design and its invariants.
 */
import { realpathSync } from 'node:fs';
import type { FileCalls } from '../../allocator/native/load-addon.js';
import type { LogFunction } from '../../base/core.js';
import { orElse } from '../../base/or-else.js';
import type { FolderView } from '../../platform/http/folder-view.js';
import type { ToolOptions } from '../sandbox/tool.js';
import { nativeFiles } from './native-files.js';
import { Originals, type StoredOriginal } from './originals.js';
import { SandboxView } from './sandbox-view.js';
import { type IndexRange, SentTree, type TreeHost, type Unpack } from './sent-tree.js';
import { partsIn } from './user-trees.js';

/** How long the copy of an ended task waits for another task. */
const SPARE_MS = 30_000;

/** The runner of a range creates this folder. It handles a sandbox that has one without the agent. */
const RANGE_FOLDER = '/tasks';

export interface SentFoldersOptions {
  readonly workDir: string;
  /** For the trees that no running task has. */
  readonly maxBytes: number;
  readonly log: LogFunction;
  /** Default: those of the addon. */
  readonly calls?: Partial<FileCalls>;
}

export interface FillRequest extends ToolOptions {
  /** Equal for tasks whose user and files are equal; null if the files may differ from fetch to fetch. */
  readonly key: string | null;
  readonly unpack: Unpack;
  readonly range?: IndexRange | null | undefined;
}

interface Running {
  readonly key: string;
  readonly tree: SentTree;
  readonly sandbox: string;
  stopRange?: () => Promise<void>;
}

export class SentFolders {
  private readonly host: TreeHost;
  /** By key, from the least recently used. */
  private readonly trees = new Map<string, SentTree>();
  /** The originals of former runs, from the oldest. They were not flushed to disk, so only downloads read them. */
  private readonly former: StoredOriginal[];
  private readonly running = new Map<string, Running>();
  private readonly views = new Set<SandboxView>();
  private readonly closing = new AbortController();
  private readonly timer = setInterval(() => void this.tidy(), SPARE_MS).unref();
  private tidying: Promise<void> = Promise.resolve();
  private isTidyQueued = false;
  private evicting: Promise<unknown> | undefined;

  constructor(private readonly options: SentFoldersOptions) {
    const { workDir, log, calls = nativeFiles() } = options;
    const swapped = (folder: string): void => this.views.forEach((view) => view.noteSwap(folder));
    this.host = { originals: new Originals(workDir), calls, log, holders: new Map(), swapped };
    this.former = this.host.originals.recover().sort((a, b) => a.usedMs - b.usedMs);
  }

  /** Gives a sandbox its files before its task starts. `end` must follow, also if it throws the errors of `unpack`. */
  async fill({ directory, user, signal, unpack, range = null, key: given }: FillRequest): Promise<void> {
    const sandbox = realpathSync.native(directory);
    const others = partsIn(sandbox);
    const key = given !== null && others.length === 0 ? given : sandbox;
    const tree = this.trees.get(key) ?? new SentTree(this.host, user, unpack, key === given);
    const running: Running = { key, tree, sandbox };
    this.trees.set(key, tree);
    this.running.set(directory, running);
    tree.users++;

    if (!(await tree.reuse(sandbox, signal))) {
      // Backpressure: new copies must not appear faster than old ones are removed.
      await this.evicting;
      await tree.write(sandbox, signal, others);
    }

    const holder = this.host.holders.get(sandbox);
    if (range === null || holder === undefined || others.length > 0) return;
    if (holder.copy.layout.indices.has(RANGE_FOLDER)) return;
    running.stopRange = await tree.startRange(holder, range, signal);
  }

  /** No process of a sandbox is left. Resolves when the bound on the disk holds again. */
  async end(directory: string): Promise<void> {
    const running = this.running.get(directory);
    if (running === undefined) return;

    const { key, tree, sandbox, stopRange } = running;
    if (stopRange !== undefined) await stopRange();
    this.running.delete(directory);
    tree.users--;
    tree.usedMs = Date.now();
    this.trees.delete(key);
    if (tree.users > 0 || tree.bytes > 0) this.trees.set(key, tree);
    if (tree.bytes === 0) return;

    const holder = this.host.holders.get(sandbox);
    if (holder !== undefined && holder.busy === undefined) tree.ended.set(holder, tree.usedMs);
    this.host.originals.noteUse(tree.id);
    if (tree.users === 0) await this.tidy();
  }

  /** Await it before removing a sandbox. `rm` would otherwise go on in a copy that another task has got. */
  async forget(directory: string): Promise<void> {
    await this.running.get(directory)?.stopRange?.();
    const holder = this.host.holders.get(orElse(() => realpathSync.native(directory), directory));
    if (holder?.busy === undefined) holder?.tree.drop(holder);
    else await holder.busy;
  }

  /** The sandboxes that ended before this time were removed, so their originals are needless. */
  expire(beforeMs: number): Promise<void> {
    return (this.tidying = this.tidying.then(() => this.evictWhile(({ usedMs }) => usedMs < beforeMs)));
  }

  /** `sandbox` is a path without links. */
  viewOf(sandbox: string): FolderView {
    const { originals, holders } = this.host;
    const view: SandboxView = new SandboxView(sandbox, {
      pathOf: (id) => originals.pathForReaders(id),
      closed: (opened = '') => {
        this.views.delete(view);
        const { folder = '', copy } = holders.get(sandbox) ?? {};
        if (opened.startsWith(`${folder}/`)) copy?.noteDownload(opened.slice(folder.length));
      },
    });
    this.views.add(view);
    return view;
  }

  /** Each sandbox keeps what it has. Resolves when nothing more is written. */
  async close(): Promise<void> {
    this.closing.abort();
    clearInterval(this.timer);
    for (const { stopRange } of this.running.values()) await stopRange?.();
    await this.tidying;
    for (const { sandbox } of this.host.holders.values()) await this.forget(sandbox);
  }

  private tidy(): Promise<void> {
    if (this.isTidyQueued) return this.tidying;

    this.isTidyQueued = true;
    return (this.tidying = this.tidying.then(async () => {
      this.isTidyQueued = false;
      // The latest tree stays whatever its size: its array may be between two tasks, or its user about to download.
      const latest = [...this.trees.values()].findLast(({ bytes }) => bytes > 0) ?? this.former.at(-1);
      const isFull = (): boolean => this.idleBytes(latest) > this.options.maxBytes;
      const wasFull = isFull();

      for (const tree of [...this.trees.values()]) {
        await this.retireCopies(
          tree,
          wasFull && tree !== latest && tree.users === 0 ? Infinity : Date.now() - SPARE_MS,
        );
      }
      await this.evictWhile((tree) => tree !== latest && isFull());
    }));
  }

  /** The spare copies of the latest tree are about to be reused or retired, so they displace nothing. */
  private idleBytes(latest: StoredOriginal | undefined): number {
    let sum = this.former.reduce((all, { bytes }) => all + bytes, 0);
    for (const tree of this.trees.values()) {
      const copies = tree === latest ? 1 : tree.ended.size + Number(tree.hasOriginal);
      if (tree.users === 0) sum += copies * tree.bytes;
    }
    return sum;
  }

  /** Replaces the copies that ended before a time by the original, if that saves space. */
  private async retireCopies(tree: SentTree, beforeMs: number): Promise<void> {
    const { signal } = this.closing;
    if (tree.ended.size < 2 && !tree.hasOriginal) return;

    for (const [holder, endedMs] of [...tree.ended]) {
      if (endedMs >= beforeMs || signal.aborted || !(await tree.makeOriginal(signal))) return;
      if (tree.ended.has(holder)) await tree.retire(holder);
    }
  }

  /** Removes the least recently used trees. Their sandboxes keep only the changes of their tasks. */
  private async evictWhile(isSurplus: (oldest: StoredOriginal) => boolean): Promise<void> {
    const { originals } = this.host;
    const goesOn = (oldest?: StoredOriginal): boolean =>
      !this.closing.signal.aborted && oldest !== undefined && isSurplus(oldest);
    while (goesOn(this.former[0])) await (this.evicting = originals.evict(this.former.shift()!.id));

    for (const [key, tree] of this.trees) {
      if (tree.users > 0) continue;
      if (!goesOn(tree)) return;

      this.trees.delete(key);
      const retired = [...tree.ended.keys()].map((holder) => tree.retire(holder));
      await (this.evicting = Promise.all([...retired, originals.evict(tree.id)]));
    }
  }
}
