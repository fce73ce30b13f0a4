/**
 * The folder in which an agent keeps the originals of sent files: `ID` has the tree, and `ID.size` its bytes and, as its
 * time, the last use. Other entries are temporary. No task can enter the folder.
 */
import { randomUUID } from 'node:crypto';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { orElse } from '../../base/or-else.js';
import { namesIn, readOrEmpty } from '../../platform/system/files.js';
import { REMOVAL_MARK } from '../../protocol/file-store.js';
import { removeEntry } from './user-trees.js';

/** The placeholder for evicted originals. It contains only the eviction marker, which clients read. */
const EVICTED = 'evicted';
const SIZE = '.size';

export interface StoredOriginal {
  readonly id: string;
  readonly bytes: number;
  readonly usedMs: number;
}

export class Originals {
  private readonly directory: string;
  private reflinks: boolean | undefined;

  /** `workDir` exists. The folder is created with its first entry, so that an agent also starts on a full disk. */
  constructor(workDir: string) {
    this.directory = join(fs.realpathSync(workDir), 'folders');
  }

  /** Those of former runs. It also removes what these have left unfinished. */
  recover(): StoredOriginal[] {
    return namesIn(this.directory).flatMap((id) => {
      const note = this.pathOf(id) + SIZE;
      const found = fs.statSync(note, { throwIfNoEntry: false });
      if (found !== undefined) return { id, bytes: Number(readOrEmpty(note)) || 0, usedMs: found.mtimeMs };

      if (id !== EVICTED && !id.endsWith(SIZE)) void this.discard(this.pathOf(id));
      return [];
    });
  }

  pathOf(id: string): string {
    return join(this.directory, id);
  }

  has(id: string): boolean {
    return fs.existsSync(this.pathOf(id));
  }

  pathForReaders(id: string): string {
    return this.pathOf(this.has(id) ? id : EVICTED);
  }

  /** A path at which nothing exists yet. */
  scratch(): string {
    const mark = join(this.directory, EVICTED, REMOVAL_MARK);
    if (!fs.existsSync(mark)) {
      fs.mkdirSync(this.pathOf(EVICTED), { recursive: true, mode: 0o700 });
      fs.writeFileSync(mark, '');
    }
    return this.pathOf(`new-${randomUUID()}`);
  }

  /** `write` creates the tree at a path. */
  async add(id: string, bytes: number, write: (path: string) => Promise<unknown>): Promise<void> {
    const path = this.scratch();
    try {
      await write(path);
      fs.writeFileSync(this.pathOf(id) + SIZE, String(bytes));
      fs.renameSync(path, this.pathOf(id));
    } finally {
      await this.discard(path);
    }
  }

  noteUse(id: string): void {
    orElse(() => fs.utimesSync(this.pathOf(id) + SIZE, new Date(), new Date()), undefined);
  }

  async evict(id: string): Promise<void> {
    // Readers must find the whole tree or none.
    const path = this.pathOf(`old-${id}`);
    orElse(() => fs.renameSync(this.pathOf(id), path), undefined);
    await this.discard(this.pathOf(id) + SIZE);
    await this.discard(path);
  }

  /** Never rejects: the next start removes what is left. */
  discard(path: string): Promise<void> {
    return removeEntry(path).catch(() => undefined);
  }

  hasReflinks(): boolean {
    if (this.reflinks !== undefined) return this.reflinks;

    const [from, to] = [this.scratch(), this.scratch()];
    this.reflinks = orElse(() => {
      fs.writeFileSync(from, Buffer.alloc(4096));
      fs.copyFileSync(from, to, fs.constants.COPYFILE_FICLONE_FORCE);
      return true;
    }, false);
    for (const path of [from, to]) fs.rmSync(path, { force: true });
    return this.reflinks;
  }
}
