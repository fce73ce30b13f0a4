/** One copy of a fetched tree: separates what a task has made of it, and repairs it for the next task. */
import { constants, fchmodSync, fstatSync, lstatSync, mkdirSync, realpathSync, renameSync } from 'node:fs';
import type { FileCalls } from '../../allocator/native/load-addon.js';
import { pathOf } from '../../base/file-names.js';
import { LeftProcesses } from './left-processes.js';
import { writeRecord } from './sandbox-view.js';
import { TreeChanges } from './tree-changes.js';
import type { TreeLayout } from './tree-layout.js';
import { cloneTree, copyAttributes, inFolder, linkTree, parentOf, partsIn, removeEntry } from './user-trees.js';

/** A watch costs several scans, so a copy gets one only when it is reused again and again. */
const REPAIRS_BEFORE_WATCH = 2;

export class TooManyResults extends Error {}

export class FolderCopy {
  private readonly changes: TreeChanges;
  private readonly processes: LeftProcesses;
  /** By folder that differs from the original, the names in it that are new, replaced or missing. */
  private readonly differences = new Map<string, Set<string>>();
  private readonly downloaded = new Set<string>();
  private isLeftInUse = false;
  private repairs = 0;

  constructor(
    readonly layout: TreeLayout,
    private readonly calls: Partial<FileCalls>,
  ) {
    this.changes = new TreeChanges(layout, calls);
    this.processes = new LeftProcesses(layout);
  }

  /** Call it when the files are written, before their first task starts. */
  begin(root: string): Promise<void> {
    return this.changes.reset(root, [''], [], false);
  }

  /** A download may still read this file when the next task writes to it, so the repair replaces it. */
  noteDownload(name: string): void {
    if (this.layout.indices.has(name) && !this.layout.folders.has(name)) this.downloaded.add(name);
  }

  /**
   * Builds the folder `to` from hard links to all that the task has added or changed, and a record that leads to the
   * rest. It leaves the copy as it is. Throws TooManyResults, and the errors of the file system.
   */
  async separate(root: string, to: string, original: string, maxFiles: number): Promise<void> {
    const { layout, changes, differences } = this;
    // In the other order, a process could write after the search for changes, and end before this check.
    this.isLeftInUse = await this.processes.areIn(realpathSync.native(root));

    const affected = new Map<string, Set<string>>();
    for (let name of await changes.find(root)) {
      for (; name !== ''; name = parentOf(name)) setIn(affected, parentOf(name)).add(name);
    }

    const hidden: string[] = [];
    let files = 0;
    const count = (): void => {
      if (++files > maxFiles) throw new TooManyResults();
    };

    const visit = async (folder: string, opened: string, descriptor: number): Promise<void> => {
      const sent = layout.folders.get(folder)!;
      const added = partsIn(opened).filter((part) => !sent.has(part));
      const own = setIn(differences, folder);
      mkdirSync(pathOf(to + folder), constants.S_IRWXU);

      for (const name of [...added.map((part) => `${folder}/${part}`), ...(affected.get(folder) ?? [])]) {
        const path = opened + name.slice(folder.length);
        const found = lstatSync(pathOf(path), { throwIfNoEntry: false });
        if (layout.folders.has(name) && found?.isDirectory() === true && found.ino === changes.inodeOf(name)) {
          await inFolder(path, '', (inner, itsDescriptor) => visit(name, inner, itsDescriptor));
          continue;
        }

        own.add(name);
        if (found === undefined || found.isDirectory() || layout.folders.has(name)) hidden.push(name);
        if (found !== undefined) await linkTree(path, to + name, count);
      }

      if (folder === '') writeRecord(to, { original, hidden });
      copyAttributes(fstatSync(descriptor), to + folder);
    };

    differences.clear();
    await inFolder(root, '', (opened, descriptor) => visit('', opened, descriptor));
  }

  /**
   * Makes the copy equal to the original again. If it throws, the copy must be discarded. REQUIRES: `separate` has
   * succeeded, and `root` is now in a folder of the agent. It builds each entry at `scratch`, a path there.
   */
  async repair(root: string, original: string, scratch: string): Promise<void> {
    if (this.isLeftInUse) throw new Error('a process of the former task still uses the copy');

    const { layout, differences, calls } = this;
    for (const name of this.downloaded) setIn(differences, parentOf(name)).add(name);
    this.downloaded.clear();

    const restored: string[] = [];
    for (const [folder, names] of differences) {
      await inFolder(original, folder, (source, model) =>
        inFolder(root, folder, async (opened, descriptor) => {
          if (calls.attributeBytes?.(descriptor) !== calls.attributeBytes?.(model)) {
            throw new Error('a folder has new extended attributes, such as an ACL');
          }

          fchmodSync(descriptor, constants.S_IRWXU);
          for (const name of names) {
            const part = name.slice(folder.length);
            await removeEntry(opened + part);
            if (!layout.indices.has(name)) continue;

            await cloneTree(source + part, scratch);
            renameSync(scratch, pathOf(opened + part));
            restored.push(name);
          }
          copyAttributes(fstatSync(model), opened);
        }),
      );
    }
    await this.changes.reset(root, restored, [...differences.keys()], ++this.repairs >= REPAIRS_BEFORE_WATCH);
  }

  close(): void {
    this.changes.close();
  }
}

function setIn(sets: Map<string, Set<string>>, key: string): Set<string> {
  if (!sets.has(key)) sets.set(key, new Set());
  return sets.get(key)!;
}
