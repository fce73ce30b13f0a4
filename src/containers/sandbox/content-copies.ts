/**
 * Limits the disk space of the copies that tasks get of large contents. An array would otherwise leave thousands of
 * them until its sandboxes are removed. Beyond the limit, the oldest ended tasks lose the files that they have not
 * changed; their results stay.
 *
 * Writing and removing thousands of files takes far longer than most indices run. So a copy that an ended task has not
 * changed at all moves on to a later task that needs the same files.
 */
import { rmSync } from 'node:fs';
import { lstat, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { nameOf } from '../../base/file-names.js';
import { sleep } from '../../base/wait.js';
import { LARGE_CONTENT_BYTES, REMOVAL_MARK } from '../../protocol/file-store.js';
import { Semaphore } from '../images/store/concurrency.js';
import type { User } from '../launch/users.js';
import { runTool, type ToolOptions } from './tool.js';
import { stateOfTree, type TreeState } from './tree-state.js';

/** In a sandbox: the names of the fetched files. A file whose inode has changed since this was written is a result. */
const LIST_FILE = '.mete-fetched';
/** Empty output is a result, too: clients report a missing `stdout` as lost. */
const FETCHED = `-type f ! -name ${LIST_FILE} ! -path ./stdout ! -path ./stderr`;
const LIST = `rm -f ${LIST_FILE}; find . ${FETCHED} -print0 > ${LIST_FILE}`;
/**
 * In the sandbox of a range (native/launcher/loan.h): its files were unchanged when this was written, although they have
 * moved. It names the directory of an index that has changed some, and so has kept them.
 */
const RETURN_MARK = '.mete-returned';
const REMOVE = `
list=$PWD/${LIST_FILE}
remove() {
  touch ${REMOVAL_MARK}
  xargs -0 sh -c 'find "$@" -maxdepth 0 -type f ! -cnewer "$0" -delete' "$1" < "$list"
}
if [ ! -f ${RETURN_MARK} ]; then remove "$list"; exit; fi
remove ${RETURN_MARK}
[ -s ${RETURN_MARK} ] && cd "./$(cat ${RETURN_MARK})" && remove "$list"`;
/** Its arguments: the mark in the former sandbox, and the files. A move that fails may have taken some of them. */
const MOVE = 'mark=$1; shift; touch "$mark"; exec mv "$@" .';
/** Removes what a failed move has left in a new sandbox, also within read-only folders. */
const DISCARD = 'find "$@" -type d -exec chmod u+rwx {} \\; ; rm -rf "$@"';

/** The least disk space of a file on common file systems. */
const BLOCK_BYTES = 4096;
/** The times of files advance in ticks of up to 10 ms. */
const TICK_MS = 20;
const REMOVALS_AT_ONCE = 4;
const REMOVAL_TIMEOUT_MS = 600_000;

/** So many ended tasks keep their copies of the same files, if the limit permits. */
const KEPT_COPIES = 8;
/** What a sandbox has before its files are fetched. */
const OWN_NAMES: readonly string[] = ['stdout', 'stderr'];
/** Their paths are arguments of `mv`. */
const MAX_MOVED_NAMES = 1000;

/** A copy as it was before its task started. */
interface Original {
  readonly key: string;
  /** Its entries at the top of the sandbox. */
  readonly names: readonly string[];
  readonly state: TreeState;
}

interface Copy {
  readonly directory: string;
  readonly user: User | null;
  readonly bytes: number;
  /** Null: it cannot move to another task. */
  readonly original: Original | null;
}

export class ContentCopies {
  private readonly running = new Map<string, Copy>();
  /** From the oldest. */
  private readonly ended: Copy[] = [];
  private endedBytes = 0;
  private readonly removals = new Semaphore(REMOVALS_AT_ONCE);

  constructor(private readonly maxBytes: number) {}

  /**
   * Gives a sandbox its files before its task starts. `fetch` writes them, and returns the size of the contents among
   * them. `key` is equal for tasks whose user and files are equal; null if the files may differ from task to task.
   * Throws the errors of `fetch` and `runTool`.
   */
  async fill(key: string | null, tool: ToolOptions, fetch: () => Promise<number>): Promise<void> {
    const { directory, user } = tool;
    const ownKey = key !== null && (await namesIn(directory)).length === 0 ? key : null;

    let copy = ownKey === null ? null : await this.takeOver(ownKey, tool);
    if (copy === null) {
      const bytes = await fetch();
      if (bytes < LARGE_CONTENT_BYTES) return;
      copy = { directory, user, bytes, original: ownKey === null ? null : await originalIn(directory, ownKey) };
    }

    await runTool('sh', ['-c', LIST], tool);
    const list = await readFile(join(directory, LIST_FILE), 'latin1');
    const bytes = Math.max(copy.bytes, (list.split('\0').length - 1) * BLOCK_BYTES);
    await sleep(TICK_MS);

    // Backpressure: new copies must not appear faster than old ones are removed.
    await this.removals.run(() => Promise.resolve());
    this.running.set(directory, { ...copy, bytes });
  }

  /** The task of a sandbox has ended. Resolves when the copies that it displaces are removed. */
  async end(directory: string): Promise<void> {
    const copy = this.running.get(directory);
    if (copy === undefined) return;

    this.running.delete(directory);
    this.ended.push(copy);
    this.endedBytes += copy.bytes;

    // The newest copy stays, for those who look into a failure.
    const removals: Promise<void>[] = [];
    while (this.endedBytes > this.maxBytes && this.ended.length > 1) {
      const oldest = this.ended.shift()!;
      this.endedBytes -= oldest.bytes;
      removals.push(this.removals.run(() => removeUnchanged(oldest)));
    }
    await Promise.all(removals);
  }

  /** Moves the oldest copy of the same files into a sandbox, if it can be spared and is unchanged. */
  private async takeOver(key: string, tool: ToolOptions): Promise<Copy | null> {
    const same = this.ended.filter(({ original }) => original?.key === key);
    const [oldest] = same;
    if (oldest === undefined || same.length === 1) return null;
    if (same.length < KEPT_COPIES && this.endedBytes + oldest.bytes <= this.maxBytes) return null;

    // No other task takes it, and no removal begins, while it is examined.
    const { names, state } = oldest.original!;
    this.ended.splice(this.ended.indexOf(oldest), 1);
    this.endedBytes -= oldest.bytes;

    const now = await stateOfTree(oldest.directory, names, state.entries);
    const isUnchanged = now?.digest === state.digest && (await hasSameTops(oldest.directory, state, now));
    const moved = isUnchanged ? await move(oldest.directory, names, tool) : null;
    if (moved?.digest === state.digest) {
      return { ...oldest, directory: tool.directory, original: { key, names, state: moved } };
    }

    this.ended.unshift({ ...oldest, original: null });
    this.endedBytes += oldest.bytes;
    if (isUnchanged) await runTool('sh', ['-c', DISCARD, 'sh', ...names.map((name) => `./${name}`)], tool);
    return null;
  }
}

/** Exempts a sandbox from the removal of fetched files, because some of their paths now lead into a volume. */
export function keepFetchedFiles(sandbox: string): void {
  rmSync(join(sandbox, LIST_FILE), { force: true, recursive: true });
}

/** Whether no top entry has changed, except by the moves of a range. */
async function hasSameTops(sandbox: string, before: TreeState, now: TreeState): Promise<boolean> {
  const mark = await lstat(join(sandbox, RETURN_MARK)).catch(() => null);
  return now.topCtimes.every((ms, i) => ms === before.topCtimes[i] || (mark !== null && ms <= mark.ctimeMs));
}

async function namesIn(sandbox: string): Promise<string[]> {
  return (await readdir(sandbox, 'buffer')).map(nameOf).filter((name) => !OWN_NAMES.includes(name));
}

async function originalIn(sandbox: string, key: string): Promise<Original | null> {
  const names = await namesIn(sandbox);
  // Arguments must be Unicode.
  if (names.length > MAX_MOVED_NAMES || names.some((name) => /\p{Surrogate}/u.test(name))) return null;

  const state = await stateOfTree(sandbox, names);
  return state === null ? null : { key, names, state };
}

/** Returns the state after the move; null if it has failed, as for a read-only folder or a removed sandbox. */
async function move(from: string, names: readonly string[], tool: ToolOptions): Promise<TreeState | null> {
  try {
    await runTool('sh', ['-c', MOVE, 'sh', ...[REMOVAL_MARK, ...names].map((name) => join(from, name))], tool);
  } catch {
    return null;
  }
  return stateOfTree(tool.directory, names);
}

/** It runs as the user of the task, who may have changed the list. */
async function removeUnchanged({ directory, user }: Copy): Promise<void> {
  const signal = AbortSignal.timeout(REMOVAL_TIMEOUT_MS);
  try {
    await runTool('sh', ['-c', REMOVE], { directory, user, signal });
  } catch {
    // Some files or the whole sandbox are gone. The garbage collection of sandboxes removes the rest.
  }
}
