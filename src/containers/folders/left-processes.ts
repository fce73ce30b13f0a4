/**
 * Finds processes that are still in a copy after its task. Without cgroups, a daemon with a session and an environment
 * of its own outlives the task. Its working directory and open files would move to the next task with the copy.
 */
import { readdirSync, readlinkSync } from 'node:fs';
import { nameOf } from '../../base/file-names.js';
import { orElse } from '../../base/or-else.js';
import { readOrEmpty } from '../../platform/system/files.js';
import type { TreeLayout } from './tree-layout.js';
import { pauseIfDue } from './user-trees.js';

/** A daemon forks twice, and its parents may end before they are examined. */
const ROUNDS = 3;

function numbersIn(folder: string): string[] {
  return orElse(() => readdirSync(folder), []).filter((name) => /^\d/.test(name));
}

/** The name in a copy that a link of /proc leads to; null for other places. */
function nameBehind(link: string, root: string): string | null {
  const target = orElse(() => nameOf(readlinkSync(link, 'buffer')), '');
  return `${target}/`.startsWith(`${root}/`) ? target.slice(root.length) : null;
}

export class LeftProcesses {
  /** These ran before the task, so it has not started them. */
  private older = new Set(numbersIn('/proc'));

  constructor(private readonly layout: TreeLayout) {}

  /** `root` is a path without links. */
  async areIn(root: string): Promise<boolean> {
    for (let round = 0; round < ROUNDS; round++) {
      const all = numbersIn('/proc');
      const younger = all.filter((pid) => !this.older.has(pid));
      for (const pid of younger) if (await this.isIn(pid, root)) return true;

      this.older = new Set(all);
      if (younger.length === 0) break;
    }
    return false;
  }

  private async isIn(pid: string, root: string): Promise<boolean> {
    if (nameBehind(`/proc/${pid}/cwd`, root) !== null) return true;
    // A mapping outlasts the descriptor of its file.
    if (readOrEmpty(`/proc/${pid}/maps`, 'utf8').includes(` ${root}/`)) return true;

    for (const descriptor of numbersIn(`/proc/${pid}/fd`)) {
      await pauseIfDue();
      // The runner of a range still has the root and the outputs open.
      const name = nameBehind(`/proc/${pid}/fd/${descriptor}`, root);
      if (name !== null && name !== '' && this.layout.indices.has(name)) return true;
    }
    return false;
  }
}
