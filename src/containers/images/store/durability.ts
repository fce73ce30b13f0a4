/**
 * After a power failure, files of new layers may be empty, although their names exist. So a new layer has a mark until
 * the disk has all of it; a layer whose mark is of an earlier boot is removed. Writes do not wait for the disk.
 */
import { execFile } from 'node:child_process';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ifPresent, removeFolder } from './store-files.js';

const MARK = 'unsynced';

const run = promisify(execFile);

/** Identifies the boot of the machine; '' where it is unknown. */
async function bootId(): Promise<string> {
  return (await ifPresent(readFile('/proc/sys/kernel/random/boot_id', 'utf8')))?.trim() ?? '';
}

/** `folder`: of a new layer. */
export async function markUnsynced(folder: string): Promise<void> {
  await writeFile(join(folder, MARK), await bootId());
}

/** Paths and content of all marks. */
async function marksIn(root: string): Promise<readonly { readonly layer: string; readonly boot: string }[]> {
  const folder = join(root, 'layers');
  const marks = await Promise.all(
    (await readdir(folder)).map(async (name) => {
      const layer = join(folder, name);
      const boot = await ifPresent(readFile(join(layer, MARK), 'utf8'));
      return boot === null ? [] : [{ layer, boot }];
    }),
  );
  return marks.flat();
}

/** Removes layers that a power failure may have damaged. */
export async function removeDamaged(root: string): Promise<void> {
  const current = await bootId();
  for (const { layer, boot } of await marksIn(root)) if (boot !== current) await removeFolder(root, layer);
}

/** Writes the store to disk, then removes the marks of the layers that it had. Marks stay if that is not possible. */
export async function syncLayers(root: string): Promise<void> {
  const marks = await marksIn(root);
  if (marks.length === 0) return;
  await run('sync', ['--file-system', root]);
  for (const { layer } of marks) await rm(join(layer, MARK), { force: true });
}
