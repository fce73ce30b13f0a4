/** A file store in a temporary folder, with a clock and references that the test sets. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { FileStore, type FileStoreOptions } from '../../../../src/jobs/shell/store/file-store.js';
import type { Reference } from '../../../../src/jobs/shell/store/references.js';
import { FolderObjects } from '../../../../src/platform/storage/objects/folder-objects.js';
import { digestOf } from '../../../../src/platform/storage/objects/object-backend.js';
import { type Part, printManifest } from '../../../../src/protocol/file-store.js';

export const DAY_MS = 24 * 60 * 60_000;

export function temporaryFolder(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'mete-store-test-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

export function openStore(folder: string, more: Partial<FileStoreOptions> = {}) {
  const world = { nowMs: Date.now(), references: [] as Reference[], isLeading: true };
  const store = new FileStore({
    backend: new FolderObjects(folder),
    quotaBytes: 10_000,
    retentionMs: DAY_MS,
    references: () => world.references,
    mayAct: () => world.isLeading,
    nowMs: () => world.nowMs,
    log: () => undefined,
    ...more,
  });
  return { store, world };
}

export async function putText(store: FileStore, space: string, text: string): Promise<Part> {
  const digest = await digestOf(Buffer.from(text));
  await store.put(space, digest, Buffer.from(text));
  return [digest, Buffer.byteLength(text)];
}

/** Stores a content with these parts. */
export async function putContent(store: FileStore, space: string, ...texts: string[]) {
  const parts = await Promise.all(texts.map((text) => putText(store, space, text)));
  const [digest] = await putText(store, space, printManifest(parts));
  return { digest, parts };
}
