/** Which sandboxes clients are reading. Output and folders take many requests, so a read counts for some time after. */
import type { FileHandle } from 'node:fs/promises';
import { basename } from 'node:path';

interface Read {
  atMs: number;
  /** Files that were open at that time. */
  files: FileHandle[];
}

const isOpen = (file: FileHandle): boolean => file.fd >= 0;

export class SandboxReads {
  /** By the id of the container, which is the name of its sandbox: the path above it may have links. */
  private readonly reads = new Map<string, Read>();

  constructor(
    private readonly holdMs: number,
    private readonly nowMs: () => number,
  ) {}

  /** With a file, the read lasts until that is closed. */
  note(sandbox: string, file?: FileHandle): void {
    const id = basename(sandbox);
    const files = this.reads.get(id)?.files.filter(isOpen) ?? [];
    if (file !== undefined) files.push(file);
    this.reads.set(id, { atMs: this.nowMs(), files });
  }

  isRead(sandbox: string): boolean {
    return this.reads.has(basename(sandbox));
  }

  /** Forgets the reads that are over. */
  expire(): void {
    for (const [id, read] of this.reads) {
      // A file that was open at the last look may have been closed just now.
      if (read.files.length > 0) read.atMs = this.nowMs();
      else if (this.nowMs() - read.atMs >= this.holdMs) this.reads.delete(id);
      read.files = read.files.filter(isOpen);
    }
  }
}
