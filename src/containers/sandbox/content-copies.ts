/**
 * Limits the disk space of the copies that tasks get of large contents. An array would otherwise leave thousands of
 * them until its sandboxes are removed. Beyond the limit, the oldest ended tasks lose the files that they have not
 * changed; their results stay.
 */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { sleep } from '../../base/wait.js';
import { LARGE_CONTENT_BYTES } from '../../protocol/file-store.js';
import { Semaphore } from '../images/store/concurrency.js';
import type { User } from '../launch/users.js';
import { runTool, type ToolOptions } from './tool.js';

/** In a sandbox: the names of the fetched files. A file whose inode has changed since this was written is a result. */
const LIST_FILE = '.mete-fetched';
const LIST = `rm -f ${LIST_FILE}; find . -type f ! -name ${LIST_FILE} -print0 > ${LIST_FILE}`;
const REMOVE = `xargs -0 sh -c 'find "$@" -maxdepth 0 -type f ! -cnewer ${LIST_FILE} -delete' sh < ${LIST_FILE}`;

/** The least disk space of a file on common file systems. */
const BLOCK_BYTES = 4096;
/** The times of files advance in ticks of up to 10 ms. */
const TICK_MS = 20;
const REMOVALS_AT_ONCE = 4;
const REMOVAL_TIMEOUT_MS = 600_000;

interface Copy {
  readonly directory: string;
  readonly user: User | null;
  readonly bytes: number;
}

/** Whether a sandbox has a large content. */
export function hasLargeContent(sandbox: string): boolean {
  return existsSync(join(sandbox, LIST_FILE));
}

export class ContentCopies {
  private readonly running = new Map<string, Copy>();
  /** From the oldest. */
  private readonly ended: Copy[] = [];
  private endedBytes = 0;
  private readonly removals = new Semaphore(REMOVALS_AT_ONCE);

  constructor(private readonly maxBytes: number) {}

  /** A sandbox has got contents of this size, and its task has not started. Throws the errors of `runTool`. */
  async add(bytes: number, tool: ToolOptions): Promise<void> {
    if (bytes < LARGE_CONTENT_BYTES) return;

    await runTool('sh', ['-c', LIST], tool);
    const names = await readFile(join(tool.directory, LIST_FILE), 'latin1');
    const diskBytes = Math.max(bytes, (names.split('\0').length - 1) * BLOCK_BYTES);
    await sleep(TICK_MS);

    // Backpressure: new copies must not appear faster than old ones are removed.
    await this.removals.run(() => Promise.resolve());
    this.running.set(tool.directory, { directory: tool.directory, user: tool.user, bytes: diskBytes });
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
